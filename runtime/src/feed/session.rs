//! Follows a source from the position of the newest version, until something fails.

use std::convert::Infallible;
use std::time::Duration;

use anyhow::{Context, Result};
use futures::TryStreamExt;
use futures::stream::BoxStream;
use hollowcast::producer::{ChangeWriter, CycleOptions, CycleOutcome, Writer};
use hollowcast::{Error, ErrorKind, Producer};
use hollowcast_records::publication::mark_fed;
use tokio::runtime::Handle;
use tokio::task::block_in_place;
use tokio::time::{Instant, timeout_at};

use super::{Batch, ChangeSource, CopyAgain, Description, Feed, FullCopy, Health, pace};
use crate::producing::{Outage, retention};

/// With this many bytes of changes in memory, a version is published before the interval has passed.
const MAX_PENDING_BYTES: usize = 64 << 20;
/// The time after which an idle feed asks its source for a new description, such as one with a further type.
const IDLE: Duration = Duration::from_secs(1);
/// The time after which an idle feed reads the log, which tells whether another producer has taken over.
const CONFIRMATION: Duration = Duration::from_secs(15);

pub(super) struct Session<'f, S> {
    pub(super) feed: &'f Feed,
    pub(super) source: &'f mut S,
    pub(super) producer: &'f mut Producer,
}

impl<S: ChangeSource> Session<'_, S> {
    /// Restores the newest version. Then publishes changes, and a copy whenever they are not enough.
    pub(super) async fn run(mut self, outage: &mut Outage) -> Result<Infallible> {
        self.producer.restore().await?;
        let newest = (!self.producer.version().is_none()).then_some(&**self.producer.state());
        let mut resumed = self.source.resume(newest).await?;
        // A feed that may not continue the dataset deletes nothing of it either.
        let _retention =
            retention::begin(&self.feed.dataset, &self.feed.retention, &self.feed.health.producer);
        loop {
            let position = match resumed.take() {
                Some(position) => position,
                None => self.copy().await?,
            };
            let Err(error) = self.follow(position, outage).await;
            if !error.is::<CopyAgain>() {
                return Err(error);
            }
            tracing::warn!("{error}");
        }
    }

    /// Publishes a copy as the whole dataset, and returns its position.
    async fn copy(&mut self) -> Result<S::Position> {
        self.feed.health.lags(0);
        let FullCopy { position, message, mut pages } = self.source.copy().await?;
        let Description { schema, tags } = self.describe(&position, &[]).await?;
        let types = self.producer.state().tables().iter().map(|table| table.name().to_owned());
        let drop_types = types.filter(|name| schema.find_type(name).is_none()).collect();
        let options = CycleOptions { message, tags, drop_types, accept_break: true, ..options() };
        let mut next_page = || {
            let page = self.feed.shutdown.run_until_cancelled(pages.try_next());
            let page = block_in_place(|| Handle::current().block_on(page)).context("the feed is ending");
            page.flatten().map_err(|error| Error::new(ErrorKind::Unavailable, error))
        };
        let populate = |writer: &Writer| {
            while let Some(page) = next_page()? {
                self.source.write_records(writer, &page)?;
            }
            Ok(())
        };
        self.producer.set_schema(schema);
        let outcome = self.producer.cycle_with(options, populate).await?;
        self.feed.health.producer.succeeded(&outcome, self.producer.state());
        Ok(position)
    }

    /// Publishes the changes after `committed`, which is the position of the newest version.
    async fn follow(&mut self, mut committed: S::Position, outage: &mut Outage) -> Result<Infallible> {
        tracing::info!("following the changes after version {} ({committed})", self.producer.version());
        let mut batches = self.source.follow(&committed);
        let (mut due, mut confirmed_at) = (Instant::now(), Instant::now());
        loop {
            self.source.acknowledge(&committed).await?;
            let pending = collect(&mut batches, committed, due, &self.feed.health).await?;
            let began = Instant::now();
            let outcome = self.publish(&pending).await?;
            committed = pending.position;
            if matches!(outcome, CycleOutcome::Published(_)) {
                (due, confirmed_at) = (began + self.feed.interval.max(pace::pause(self.producer)), began);
            } else if confirmed_at.elapsed() > CONFIRMATION {
                self.confirm().await?;
                confirmed_at = began;
            }
            self.feed.health.producer.succeeded(&outcome, self.producer.state());
            self.feed.health.works(pending.behind);
            outage.ends();
        }
    }

    /// Reads the log. Fails if its newest version has another position, as after a restore from a backup: the next changes would leave a gap.
    async fn confirm(&mut self) -> Result<()> {
        let tags = self.producer.state().tags().clone();
        self.producer.restore().await?;
        if *self.producer.state().tags() != tags {
            return Err(Error::new(ErrorKind::Conflict, "the store has another newest version").into());
        }
        Ok(())
    }

    /// Publishes a version if the position or another tag has changed.
    async fn publish(&mut self, Batch { changes, position, .. }: &Batch<S>) -> Result<CycleOutcome> {
        let Description { schema, tags } = self.describe(position, changes).await?;
        let parent = self.producer.version();
        if tags == *self.producer.state().tags() {
            return Ok(CycleOutcome::Unchanged(parent));
        }
        let change = |writer: &ChangeWriter| match writer.parent().version() == parent {
            true => self.source.write_changes(writer, changes),
            false => Err(Error::new(ErrorKind::Conflict, "another version was published meanwhile")),
        };
        self.producer.set_schema(schema);
        Ok(self.producer.incremental_with(CycleOptions { tags, ..options() }, change).await?)
    }

    async fn describe(&mut self, position: &S::Position, changes: &[S::Change]) -> Result<Description> {
        let mut description = self.source.describe(self.producer.state(), position, changes).await?;
        mark_fed(&mut description.tags, S::NAME);
        Ok(description)
    }
}

/// Receives changes until `due`, and then those that have already arrived. Without any, it waits a while longer for the first one.
async fn collect<S: ChangeSource>(
    batches: &mut BoxStream<'static, Result<Batch<S>>>,
    after: S::Position,
    due: Instant,
    health: &Health,
) -> Result<Batch<S>> {
    let mut pending = Batch::<S> { changes: Vec::new(), position: after, bytes: 0, writes: 0, behind: 0 };
    let mut deadline = Instant::now() + IDLE;
    while pending.bytes < MAX_PENDING_BYTES
        && let Ok(next) = timeout_at(deadline, batches.try_next()).await
    {
        let next = next?.context("the stream of changes has ended")?;
        pending.changes.extend(next.changes);
        pending.bytes += next.bytes;
        pending.writes += next.writes;
        (pending.position, pending.behind) = (next.position, next.behind);
        if pending.writes > 0 {
            deadline = due;
            health.lags(pending.writes + pending.behind);
        }
    }
    Ok(pending)
}

/// A new position is published also without a changed record, and a source may become empty.
fn options() -> CycleOptions {
    CycleOptions { publish_tags: true, allow_empty: true, ..CycleOptions::default() }
}
