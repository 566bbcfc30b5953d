//! A publication as the source of a feed.

use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use futures::stream::BoxStream;
use futures::{StreamExt, TryFutureExt};
use hollowcast::internal::unfilled::FieldsByType;
use hollowcast::internal::wire::RecordBuilder;
use hollowcast::producer::{ChangeWriter, Writer};
use hollowcast::{Error, ErrorKind, State};
use hollowcast_runtime::feed::{
    Batch, ChangeSource, CopyAgain, Description, FullCopy, Preparation, SourceContext,
};
use rayon::prelude::*;
use tokio::sync::watch;
use tokio::task::JoinSet;
use xxhash_rust::xxh3::xxh3_64;

use crate::PostgresConfiguration;
use crate::backlog::Backlog;
use crate::catalogue::Catalogue;
use crate::changes::{self, Change};
use crate::copy::{Page, Snapshot};
use crate::database::{Database, Purpose};
use crate::encoder::{Cell, Encoder};
use crate::guard::{Guard, SlotMetrics};
use crate::hazards;
use crate::mapping::Mapping;
use crate::marked::{self, Marked, Pings};
use crate::new_slot::NewSlot;
use crate::position::{LastChange, Position};
use crate::problems::{Server, refuse};
use crate::routine::Routine;
use crate::setbacks::Setbacks;
use crate::slot::Slot;
use crate::stream::Stream;

const POSITION_TAG: &str = "postgres.position";
const LAST_CHANGE_TAG: &str = "postgres.last_change";
const CATALOGUE_TAG: &str = "postgres.catalogue";
const DATABASE_TAG: &str = "postgres.database";
/// The time after which the catalogue is read although no version is due.
const CATALOGUE_EVERY: Duration = Duration::from_secs(5);
/// A thread encodes at least this many rows of a page.
const ROWS_PER_TASK: usize = 512;

/// The tables of a publication, as the source of a feed.
pub struct PostgresSource {
    database: Database,
    configuration: PostgresConfiguration,
    context: SourceContext,
    metrics: SlotMetrics,
    /// The name of the slot; empty until the dataset exists.
    slot: String,
    guard: JoinSet<()>,
    /// Whether this is the active producer, and has ended the sessions of the one before.
    is_active: bool,
    /// The cluster and the database that were last allowed to continue the dataset.
    admitted: (u64, String),
    tables: Option<Tables>,
    /// The position of the newest version.
    committed: Option<Position>,
    /// The fields that the newest version does not fill.
    unfilled: FieldsByType,
    acknowledged: watch::Sender<u64>,
    /// The LSN that the stream has reached.
    read: Arc<AtomicU64>,
    setbacks: Setbacks,
}

/// The tables that are copied or followed.
struct Tables {
    catalogue: Arc<Catalogue>,
    /// None until a version is described, which shows the stored schema.
    mapping: Option<Mapping>,
    control: Marked,
    _pings: Pings,
    /// Whether the slot is [hidden](NewSlot::Hidden).
    is_slot_hidden: bool,
    routine: Routine,
    /// The position up to which the catalogue is known to hold, and when that was found.
    checked: (Position, Instant),
}

/// A connection for replication, and what its server says of itself.
pub(crate) struct Identified {
    replication: Marked,
    end: Position,
    database: String,
}

impl ChangeSource for PostgresSource {
    const NAME: &'static str = "PostgreSQL";

    type Position = Position;
    type Record = Page;
    type Change = Change;

    fn copy_every(&self) -> Option<Duration> {
        self.configuration.copy_every
    }

    async fn admit(&mut self, newest: hollowcast::Result<Option<&State>>) -> Result<()> {
        self.tables = None;
        self.attach(newest?, false).await.map(drop)
    }

    async fn resume(&mut self, newest: Option<&State>) -> Result<Option<Position>> {
        self.tables = None;
        let (control, end) = self.attach(newest, true).await?;
        let Some((newest, position)) = newest.and_then(|newest| Some((newest, position_of(newest)?))) else {
            return Ok(None);
        };
        let is_known =
            |catalogue: &Catalogue| newest.tags().get(CATALOGUE_TAG) == Some(&self.stamp(catalogue));
        let doubt = match Catalogue::read(&control, &self.database.exclusions).await?.filter(is_known) {
            _ if !position.leads_to(end) => "the database has failed over, or was restored".to_owned(),
            None => {
                tracing::info!(
                    "a table was altered or truncated, or source.fill or source.columns has changed"
                );
                return Ok(None);
            }
            Some(catalogue) => match Slot::start(&control, &self.slot, position.lsn).await? {
                Err(CopyAgain(gap)) => gap,
                Ok(_) => {
                    self.tables = Some(Tables::new(catalogue, control, position));
                    return Ok(Some(position));
                }
            },
        };
        tracing::warn!("{doubt}");
        Ok(None)
    }

    async fn prepare_copy(&mut self, committed: &Position) -> Result<Preparation> {
        let tables = self.tables.as_mut().context("the tables are not known yet")?;
        tables.routine.prepare((&self.database, &self.slot), &tables.catalogue, *committed).await
    }

    async fn copy(&mut self) -> Result<FullCopy<Self>> {
        let (database, publication) = (&self.database, &self.database.publication);
        let message = format!("copy of the publication {publication}");
        let begins = || tracing::info!("copying the tables of the publication {publication} from {database}");
        if let Some(tables) = &mut self.tables
            && let Some((snapshot, lsn)) = tables.routine.ready.take()
            && let Some(position) = self.committed.filter(|committed| committed.lsn == lsn)
        {
            begins();
            tables.checked = (position, Instant::now());
            return Ok(FullCopy { position, message, pages: snapshot.pages() });
        }
        self.tables = None;
        let control = Marked::open(database, Purpose::Queries, &self.slot).await?;
        let _pings = control.keep_alive();
        let (server, catalogue) =
            (Server::read(&control).await?, Catalogue::read(&control, &database.exclusions).await?);
        refuse(&server.problems(Some(&self.slot)))?;
        refuse(&server.problems_of(publication, catalogue.as_ref()))?;
        let catalogue = catalogue.expect("a missing publication is a problem");
        let Identified { replication, end, database: name } = self.identify().await?;
        ensure!((end.system, name) == self.admitted, "{database} is another server than a moment ago");
        begins();
        hazards::log(&catalogue);
        let is_slot_hidden =
            self.committed.is_some_and(|committed| end.lsn < committed.lsn && end.leads_to(committed));
        let slot = if is_slot_hidden { NewSlot::Hidden(&self.slot) } else { NewSlot::Replacing(&self.slot) };
        let (snapshot, position) = Snapshot::take(replication, &control, slot, &catalogue, end).await?;
        self.tables = Some(Tables { is_slot_hidden, ..Tables::new(catalogue, control, position) });
        Ok(FullCopy { position, message, pages: snapshot.pages() })
    }

    fn follow(&mut self, after: &Position) -> BoxStream<'static, Result<Batch<Self>>> {
        self.acknowledged = watch::Sender::new(0);
        let tables = self.tables.as_mut().expect("a position comes with tables");
        let prepared = tables.routine.ready.as_ref();
        let pings = prepared.map(|(snapshot, _)| snapshot.connection.keep_alive());
        let stream = Stream {
            database: self.database.clone(),
            slot: self.slot.clone(),
            catalogue: Arc::clone(&tables.catalogue),
            after: *after,
            until: prepared.map(|(_, lsn)| *lsn),
            read: Arc::clone(&self.read),
            setbacks: self.setbacks.clone(),
            acknowledged: self.acknowledged.subscribe(),
            retained_bytes: self.metrics.retained_bytes.clone(),
        };
        if std::mem::take(&mut tables.is_slot_hidden) {
            return Slot::reveal(&tables.control, &self.slot)
                .map_ok(|()| stream.start())
                .try_flatten_stream()
                .boxed();
        }
        // The prepared snapshot lives as long as the feed reads on.
        stream.start().inspect(move |_| _ = pings.as_ref()).boxed()
    }

    async fn describe(&mut self, parent: &State, position: &Position, _: &[Change]) -> Result<Description> {
        let tables = self.tables.as_mut().context("the tables are not known yet")?;
        // A copy has just read the catalogue.
        let is_due = tables.checked.0 != *position || tables.checked.1.elapsed() >= CATALOGUE_EVERY;
        if is_due && tables.routine.ready.is_none() {
            let is_current = tables.catalogue.is_current(&tables.control).await?;
            ensure!(is_current, CopyAgain("the tables or their publication were altered".to_owned()));
            tables.checked = (*position, Instant::now());
        }
        let mapping = match &mut tables.mapping {
            Some(mapping) => mapping,
            unknown @ None => {
                unknown.insert(Mapping::after(parent, &self.unfilled, &tables.catalogue, &self.context)?)
            }
        };
        let (schema, catalogue) = (mapping.schema.clone(), Arc::clone(&tables.catalogue));
        let fill_tags = mapping.fill_tags.clone();
        let tags = [
            (POSITION_TAG, position.to_string()),
            (CATALOGUE_TAG, self.stamp(&catalogue)),
            (DATABASE_TAG, self.admitted.1.clone()),
        ];
        let is_last_known = *position != position.copied_at(position.lsn);
        let tags =
            tags.into_iter().chain(is_last_known.then(|| (LAST_CHANGE_TAG, position.last.to_string())));
        Ok(Description {
            schema,
            tags: tags.map(|(name, value)| (name.to_owned(), value)).chain(fill_tags).collect(),
        })
    }

    fn set_unfilled_fields(&mut self, unfilled: FieldsByType) {
        self.unfilled = unfilled;
    }

    fn lacking_fields(&self) -> FieldsByType {
        let mapping = self.tables.as_ref().and_then(|tables| tables.mapping.as_ref());
        mapping.map_or_default(|mapping| mapping.lacking.clone())
    }

    fn write_records(&self, writer: &Writer, pages: &[Page]) -> hollowcast::Result<()> {
        pages.iter().try_for_each(|Page { table, rows }| {
            let encoder = &self.encoders()[*table];
            let index = writer.type_index(&encoder.type_name)?;
            let all = (0..rows.ntuples()).into_par_iter().with_min_len(ROWS_PER_TASK);
            all.try_for_each_init(RecordBuilder::new, |builder, row| {
                let cell = |column: usize| rows.get_bytes(row, column as i32).map_or(Cell::Null, Cell::Text);
                encoder.encode(builder, cell)?;
                writer.add_words(index, builder.words()).map_err(|error| encoder.refused(error, &cell))
            })
        })
    }

    fn write_changes(&self, writer: &ChangeWriter, changes: &[Change]) -> hollowcast::Result<()> {
        changes::write(writer, self.encoders(), changes)
    }

    async fn acknowledge(&mut self, position: &Position) -> Result<()> {
        self.committed = Some(*position);
        self.acknowledged.send_if_modified(|lsn| std::mem::replace(lsn, position.lsn) != position.lsn);
        Ok(())
    }
}

impl PostgresSource {
    /// Creates the source and registers its metrics. It connects when the feed needs it.
    #[must_use]
    pub fn new(database: Database, configuration: PostgresConfiguration, context: &SourceContext) -> Self {
        Self {
            database,
            configuration,
            context: context.clone(),
            metrics: SlotMetrics::new(&context.metrics, context.dataset.name()),
            slot: String::new(),
            guard: JoinSet::new(),
            is_active: false,
            admitted: (0, String::new()),
            tables: None,
            committed: None,
            unfilled: FieldsByType::default(),
            acknowledged: watch::Sender::new(0),
            read: Arc::default(),
            setbacks: Setbacks::default(),
        }
    }

    /// Checks that this database may continue the newest version. Returns a connection, and the end of the WAL.
    async fn attach(&mut self, newest: Option<&State>, is_active: bool) -> Result<(Marked, Position)> {
        self.committed = newest.and_then(position_of);
        self.guard_slot(is_active && self.is_active).await?;
        let mark = if is_active { self.slot.as_str() } else { "" };
        let control = Marked::open(&self.database, Purpose::Queries, mark).await?;
        if is_active && !self.is_active {
            if let Err(error) = marked::end_others(&control, &self.slot).await {
                tracing::warn!("cannot end the sessions of the previous producer: {error}");
            }
            self.guard_slot(true).await?;
        }
        refuse(&Server::read(&control).await?.problems(Some(&self.slot)))?;
        let server = self.identify().await?;
        newest.map_or(Ok(()), |newest| server.may_continue(newest, &self.context))?;
        let Identified { end, database, .. } = server;
        self.admitted = (end.system, database);
        Ok((control, end))
    }

    /// Finds the name of the slot, and starts its guard.
    async fn guard_slot(&mut self, is_active: bool) -> Result<()> {
        let slot = Slot::name_of(&self.context.dataset).await?;
        if let Some(slot) = slot.filter(|slot| *slot != self.slot || is_active != self.is_active) {
            let guard = Guard {
                database: self.database.clone(),
                slot: slot.clone(),
                limit_bytes: self.configuration.max_retained_wal,
                metrics: self.metrics.clone(),
                health: Arc::clone(&self.context.health),
                backlog: is_active.then(|| Backlog::new(Arc::clone(&self.read))),
            };
            (self.slot, self.guard, self.is_active) = (slot, JoinSet::new(), is_active);
            self.guard.spawn(guard.run());
        }
        Ok(())
    }

    async fn identify(&self) -> Result<Identified> {
        let mark = if self.is_active { self.slot.as_str() } else { "" };
        Identified::open(&self.database, mark).await
    }

    /// Returns a text that changes with everything that decides what record a row becomes.
    fn stamp(&self, catalogue: &Catalogue) -> String {
        let mut settings = format!("{:?}", self.context.columns);
        settings.extend(self.context.fill.iter().map(|fill| format!("\n{fill}")));
        let columns = xxh3_64(settings.as_bytes());
        format!("{:032x}", catalogue.hash ^ u128::from(columns))
    }

    fn encoders(&self) -> &[Encoder] {
        let mapping = self.tables.as_ref().and_then(|tables| tables.mapping.as_ref());
        &mapping.expect("a version is described before it is written").encoders
    }
}

impl Identified {
    /// Connects with the [mark](Marked::open) of a slot.
    pub(crate) async fn open(database: &Database, mark: &str) -> Result<Self> {
        let replication = Marked::open(database, Purpose::Replication, mark).await?;
        let answer = replication.query("IDENTIFY_SYSTEM".to_owned()).await?;
        let (end, database) = (Position::of_server(&answer)?, answer.get_value(0, 3).unwrap_or_default());
        Ok(Self { replication, end, database })
    }

    /// Fails unless the newest version is from this database.
    pub(crate) fn may_continue(&self, newest: &State, context: &SourceContext) -> hollowcast::Result<()> {
        let Self { end, database, .. } = self;
        let system = position_of(newest).map_or(0, |position| position.system);
        let name = newest.tags().get(DATABASE_TAG).map_or("", String::as_str);
        if (system, name) == (end.system, database) {
            return Ok(());
        }
        let (version, dataset) = (newest.version(), &context.dataset);
        let reason = format!(
            "version {version} of {dataset} is from the database {name} of cluster {system}, but this is {database} of cluster {}; \
             check postgres.url, or set source.replace_version = {version} to replace all its records",
            end.system
        );
        Err(Error::new(ErrorKind::Conflict, reason))
    }
}

impl Tables {
    fn new(catalogue: Catalogue, control: Marked, position: Position) -> Self {
        Self {
            catalogue: Arc::new(catalogue),
            mapping: None,
            _pings: control.keep_alive(),
            control,
            is_slot_hidden: false,
            routine: Routine::default(),
            checked: (position, Instant::now()),
        }
    }
}

fn position_of(version: &State) -> Option<Position> {
    let position = Position::parse(version.tags().get(POSITION_TAG)?)?;
    let last = version.tags().get(LAST_CHANGE_TAG).and_then(|text| LastChange::parse(text));
    Some(Position { last: last.unwrap_or(position.last), ..position })
}
