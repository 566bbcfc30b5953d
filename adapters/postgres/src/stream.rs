//! Reads the slot, and tells the server what it may forget.
//!
//! This runs on a thread of its own, so the server gets its status messages also while the feed uploads a version.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Result, anyhow, bail, ensure};
use futures::stream::{BoxStream, try_unfold};
use futures::{FutureExt, StreamExt};
use hollowcast::internal::tasks;
use hollowcast_runtime::feed::Batch;
use pg_walstream::{LogicalReplicationParser, parse_keepalive_message};
use prometheus::Gauge;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use crate::PostgresSource;
use crate::catalogue::Catalogue;
use crate::client::Session;
use crate::database::{Database, Purpose, identifier};
use crate::mailbox::Mailbox;
use crate::marked::Marked;
use crate::position::Position;
use crate::progress::Progress;
use crate::setbacks::Setbacks;
use crate::slot::Slot;
use crate::synchronous::Standbys;
use crate::transactions::{Transaction, Transactions};

/// The longest time between two status messages.
const STATUS_EVERY: Duration = Duration::from_secs(10);
/// The time between two tests whether a status message or a version without changes is due.
const TICK: Duration = Duration::from_millis(500);
/// The bytes of an `XLogData` message before its content.
const HEADER_BYTES: usize = 25;

/// The changes of a slot after a position.
pub(crate) struct Stream {
    pub(crate) database: Database,
    pub(crate) slot: String,
    pub(crate) catalogue: Arc<Catalogue>,
    pub(crate) after: Position,
    /// The LSN of a prepared copy, at which the stream ends.
    pub(crate) until: Option<u64>,
    /// Learns how far the WAL is read.
    pub(crate) read: Arc<AtomicU64>,
    pub(crate) setbacks: Setbacks,
    /// The LSN of the newest committed version; 0 until that is known.
    pub(crate) acknowledged: watch::Receiver<u64>,
    pub(crate) retained_bytes: Gauge,
}

impl Stream {
    /// Starts the thread, which ends when the result is dropped.
    pub(crate) fn start(self) -> BoxStream<'static, Result<Batch<PostgresSource>>> {
        let (mailbox, stop) = (Arc::new(Mailbox::default()), CancellationToken::new());
        let (filled, stopped, until) = (Arc::clone(&mailbox), stop.clone(), self.until);
        let thread = std::thread::Builder::new().name("postgres stream".to_owned()).spawn(move || {
            let ended = tasks::catch_blocking("postgres stream", || self.run(&filled, &stopped));
            if let Err(error) = ended.unwrap_or_else(|panic| Err(anyhow!(panic))) {
                filled.fail(error);
            }
        });
        if let Err(error) = thread {
            mailbox.fail(error.into());
        }
        let next = move |running: Option<(Arc<Mailbox>, _)>| async move {
            let Some(running) = running else { return Ok(None) };
            let batch = running.0.take().await?;
            let running = (Some(batch.position.lsn) != until).then_some(running);
            Ok(Some((batch, running)))
        };
        try_unfold(Some((mailbox, stop.drop_guard())), next).boxed()
    }

    fn run(self, mailbox: &Mailbox, stop: &CancellationToken) -> Result<()> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let reading = async {
            let mut session = self.database.connect(Purpose::Replication).await?;
            let control = Marked::open(&self.database, Purpose::Queries, &self.slot).await?;
            let (progress, end) = self.begin(&mut session, &control).await?;
            let mut reader = Reader { stream: self, session: &mut session, control, mailbox, progress };
            let Err(error) = reader.read().await else { return Ok(()) };
            let is_suspect =
                reader.progress.read.lsn < end && Standbys::exclude_us(&reader.control).await.is_ok();
            Err(reader.stream.setbacks.judge(error, reader.stream.after.lsn, is_suspect))
        };
        runtime.block_on(stop.run_until_cancelled(reading.boxed_local())).unwrap_or(Ok(()))
    }

    /// Returns where the stream begins, and the LSN at which the WAL ends now.
    async fn begin(&self, session: &mut Session, control: &Marked) -> Result<(Progress, u64)> {
        let Self { database, slot, after, .. } = self;
        let identity = session.exec("IDENTIFY_SYSTEM").await.map_err(|error| database.error(&error))?;
        let end = Position::of_server(&identity)?;
        ensure!(after.leads_to(end), "{database} is another server than a moment ago");
        Slot::free(control, slot).await?;
        // Commands of replication know no `E'…'`.
        let publication = identifier(&database.publication).replace('\'', "''");
        let options = format!("proto_version '1', publication_names '{publication}', messages 'true'");
        let command = format!("START_REPLICATION SLOT {slot} LOGICAL 0/0 ({options})");
        session.exec(&command).await.map_err(|error| database.error(&error))?;
        // From here on, nobody else can move the slot.
        let start = Slot::start(control, slot, after.lsn).await??;
        Ok((Progress::new(start, *after, self.until)?, end.lsn))
    }
}

struct Reader<'r> {
    stream: Stream,
    session: &'r mut Session,
    control: Marked,
    mailbox: &'r Mailbox,
    progress: Progress,
}

impl Reader<'_> {
    async fn read(&mut self) -> Result<()> {
        let mut parser = LogicalReplicationParser::with_protocol_version(1);
        let mut transactions = Transactions::new(Arc::clone(&self.stream.catalogue));
        let (mut ticks, mut reported_at) = (tokio::time::interval(TICK), Instant::now());
        let mut has_room = true;
        loop {
            if self.progress.is_complete() {
                self.deliver(Transaction::default());
                return Ok(());
            }
            tokio::select! {
                biased;
                changed = self.stream.acknowledged.changed() => {
                    changed?;
                    self.acknowledge().await?;
                }
                _ = ticks.tick() => {
                    self.stream.read.store(self.progress.read.lsn, Ordering::Relaxed);
                    Standbys::exclude_us(&self.control).await?;
                    // The query may take longer than a tick, and ticks come before changes.
                    ticks.reset();
                    if self.progress.is_version_due(self.stream.retained_bytes.get() as u64) {
                        has_room = self.deliver(Transaction { writes: 1, ..Transaction::default() });
                    }
                    if reported_at.elapsed() >= STATUS_EVERY {
                        reported_at = Instant::now();
                        self.acknowledge().await?;
                    }
                }
                () = self.mailbox.emptied.notified(), if !has_room => has_room = self.mailbox.has_room(),
                data = self.session.copy_data(), if has_room => {
                    let data = data.map_err(|error| self.stream.database.error(&error))?;
                    match data.first() {
                        Some(b'k') => self.keep_alive(&data, transactions.is_open()).await?,
                        Some(b'w') if data.len() > HEADER_BYTES => {
                            let message = parser.parse_wal_message_bytes(data.slice(HEADER_BYTES..))?.message;
                            if let Some((transaction, end)) = transactions.take(message)?
                                && self.progress.takes(&transaction, end)?
                            {
                                has_room = self.deliver(transaction);
                            }
                        }
                        _ => bail!("PostgreSQL sent an unknown message in the stream"),
                    }
                }
            }
        }
    }

    /// Returns whether there is room for more.
    fn deliver(&mut self, transaction: Transaction) -> bool {
        self.mailbox.add(transaction, self.progress.deliver())
    }

    async fn keep_alive(&mut self, data: &[u8], is_in_transaction: bool) -> Result<()> {
        let message = parse_keepalive_message(data)?;
        if !is_in_transaction {
            self.progress.passes(message.wal_end)?;
        }
        // A server that shuts down waits until all is confirmed as flushed, or, if the reply states no such position, as received.
        if message.reply_requested { self.report(0).await } else { Ok(()) }
    }

    /// The server counts a client as a synchronous standby only while its last message states a flushed position. So that is taken back at once,
    /// and a later change of the setting finds none.
    async fn acknowledge(&mut self) -> Result<()> {
        let committed = *self.stream.acknowledged.borrow();
        if self.progress.is_proven() {
            Standbys::exclude_us(&self.control).await?;
            self.report(committed).await?;
        }
        self.report(0).await
    }

    /// Sends a status message. The server forgets the changes before `flushed`.
    async fn report(&mut self, flushed: u64) -> Result<()> {
        let sent = self.session.report(self.progress.read.lsn, flushed).await;
        sent.map_err(|error| self.stream.database.error(&error))
    }
}
