//! Follows a source from the position of the newest version, until something fails.

mod routine;

use std::convert::Infallible;
use std::time::Duration;

use anyhow::{Context, Result};
use futures::TryStreamExt;
use hollowcast::internal::fleet::Demand;
use hollowcast::internal::prelude::*;
use hollowcast::internal::tasks::log_fields::with_version;
use hollowcast::producer::{ChangeWriter, CycleOptions, CycleOutcome, Writer};
use hollowcast::{Error, ErrorKind, Producer, Schema};
use hollowcast_records::publication::mark_fed;
use tokio::runtime::Handle;
use tokio::task::block_in_place;
use tokio::time::{Instant, sleep_until};

use super::copies::{Copies, Occasion};
use super::refusal::{self, Refusal};
use super::{Batch, ChangeSource, CopyAgain, Description, Feed, FullCopy, pace};
use crate::producing::{Outage, described, kept, log_refusal, retention};

/// The time after which an idle feed reads the log, which tells whether another producer has taken over.
const CONFIRMATION: Duration = Duration::from_secs(15);

/// The work of a feed in one turn.
pub(super) struct Session<'f, S> {
    feed: &'f Feed,
    source: &'f mut S,
    producer: &'f mut Producer,
    copies: Copies,
    has_policy: bool,
}

impl<'f, S: ChangeSource> Session<'f, S> {
    pub(super) fn new(feed: &'f Feed, source: &'f mut S, producer: &'f mut Producer) -> Self {
        Self { copies: Copies::new(source.copy_every()), has_policy: false, feed, source, producer }
    }

    /// Restores the newest version. Then publishes changes, and a copy whenever they are not enough.
    pub(super) async fn run(&mut self, outage: &mut Outage) -> Result<Infallible> {
        let mut resumed = self.resume().await?;
        if let Some(safeguards) = self.feed.safeguards.as_ref().filter(|_| !self.has_policy) {
            (safeguards.set_policy)().await?;
            self.has_policy = true;
        }
        // A feed that may not continue the dataset deletes nothing of it either.
        let _retention =
            retention::begin(&self.feed.dataset, &self.feed.retention, &self.feed.health.producer);
        loop {
            let occasion = match resumed.take() {
                Some(position) => {
                    let occasion = self.follow(position, outage).await.or_else(copy_again)?;
                    // A feed that was frozen may have a successor, whose stream a copy would end.
                    self.confirm().await?;
                    occasion
                }
                None => Occasion::Needed,
            };
            if self.feed.safeguards.is_some() {
                self.copies.rested().await;
            }
            let began = Instant::now();
            let copied = self.copy(occasion).await;
            self.copies.ended(copied.is_ok());
            match copied {
                Ok(position) => resumed = Some(position),
                Err(error) => {
                    self.refuse(error).await.inspect_err(|_| self.copies.failed())?;
                    let next_attempt = self.copies.refused(began.elapsed());
                    // The changes have led to a version that passed, so a refused comparison differs from it.
                    let is_needed = matches!(occasion, Occasion::Needed | Occasion::Comparison);
                    if is_needed {
                        sleep_until(next_attempt).await;
                    }
                    resumed = self.resume().await?.filter(|_| !is_needed);
                }
            }
        }
    }

    /// Returns the position of the newest version, unless a copy is needed.
    async fn resume(&mut self) -> Result<Option<S::Position>> {
        // Before the first version, the dataset would seem to have the schema of the last attempt.
        self.producer.set_schema(Schema::default());
        self.producer.restore().await?;
        let newest = (!self.producer.version().is_none()).then_some(&**self.producer.state());
        let newest = self.feed.continued::<S>(Ok(newest))?;
        self.source.resume(newest).await
    }

    /// Publishes a copy as the whole dataset, and returns its position.
    async fn copy(&mut self, occasion: Occasion) -> Result<S::Position> {
        self.feed.health.copies();
        let FullCopy { position, message, mut pages } = self.source.copy().await?;
        let Description { schema, mut tags } = self.describe(&position, &[]).await?;
        self.copies.stamp(&mut tags);
        let (parent, safeguards) = (self.producer.state(), self.feed.safeguards.as_ref());
        let unfilled = self.producer.unfilled_fields();
        let drops_all =
            safeguards.map_or(Ok(false), |guards| guards.judge_schema(parent, &unfilled, &schema))?;
        let types = parent.tables().iter().map(|table| table.name().to_owned());
        let drop_types = types.filter(|name| drops_all || schema.find_type(name).is_none()).collect();
        let message = if self.feed.message.is_empty() { message } else { self.feed.message.clone() };
        let options = CycleOptions { message, tags, drop_types, accept_break: true, ..options() };
        let mut next_page = || {
            let page = self.feed.shutdown.run_until_cancelled(pages.try_next());
            let page = block_in_place(|| Handle::current().block_on(page)).context("the feed is ending");
            page.flatten().map_err(|error| match Refusal::of(&error) {
                Some(refusal) => Error::advising(ErrorKind::Invalid, refusal.reason),
                None => Error::new(ErrorKind::Unavailable, error),
            })
        };
        let mut is_writing = false;
        let populate = |writer: &Writer| {
            is_writing = true;
            while let Some(page) = next_page()? {
                self.source.write_records(writer, &page)?;
            }
            is_writing = false;
            Ok(())
        };
        self.producer.set_schema(schema);
        let outcome = self.producer.cycle_with(options, populate).await;
        let outcome = outcome.map_err(|error| refusal::of_cycle(error, is_writing))?;
        with_version(outcome.version().0, || {
            tracing::info!("copied the source: {}", described(&outcome));
        });
        self.feed.health.producer.succeeded(&outcome, self.producer.state());
        self.report_differences(occasion, &outcome);
        Ok(position)
    }

    /// Publishes the changes after `committed`, which is the position of the newest version, until a copy is due.
    async fn follow(&mut self, mut committed: S::Position, outage: &mut Outage) -> Result<Occasion> {
        with_version(self.producer.version().0, || {
            tracing::info!("following the changes after version {} ({committed})", self.producer.version());
        });
        let mut batches = self.source.follow(&committed);
        let mut pending = Batch::<S>::empty(committed.clone());
        let (mut due, mut confirmed_at) = (Instant::now(), Instant::now());
        let (mut refusals, mut has_invalid_change) = (None, false);
        let mut is_preparing = false;
        self.source.acknowledge(&committed).await?;
        let occasion = loop {
            let collected = pending.collect(&mut batches, due, &self.feed.health).await;
            let has_writes = collected.map_err(|error| self.unreadable_change(error))?;
            // The next version could pass the position of a copy that has become ready.
            if is_preparing && let Some(occasion) = self.prepare(&committed, &mut is_preparing).await? {
                break occasion;
            }
            let began = Instant::now();
            if has_writes || refusals.is_none() {
                match self.publish(&pending).await {
                    Ok(outcome) => {
                        if matches!(outcome, CycleOutcome::Published(_)) {
                            let pause = pace::pause(self.producer, self.feed.snapshot_every);
                            (due, confirmed_at) = (began + self.feed.interval.max(pause), began);
                            with_version(outcome.version().0, || {
                                tracing::debug!("{}", described(&outcome));
                            });
                        }
                        self.feed.health.producer.succeeded(&outcome, self.producer.state());
                        self.feed.health.works(pending.behind);
                        outage.ends();
                        refusals = None;
                        (committed, has_invalid_change) = (pending.position, false);
                        pending = Batch::empty(committed.clone());
                    }
                    Err(error) => {
                        has_invalid_change = !self.refuse(error).await?.is_by_check;
                        let is_first = refusals.is_none();
                        due = Instant::now()
                            + refusals.get_or_insert_with(refusal::pauses).next().unwrap_or_default();
                        if is_first {
                            self.copies.postpone_repair(due);
                        }
                    }
                }
            }
            if pending.is_full() {
                return Err(CopyAgain("too many refused changes to keep them in memory".to_owned()).into());
            }
            if began.duration_since(confirmed_at) > CONFIRMATION {
                self.confirm().await?;
                if refusals.is_some()
                    && (self.producer.notices_new_pin() || self.producer.has_new_rules().await)
                {
                    refusals = None;
                }
                confirmed_at = began;
            }
            self.source.acknowledge(&committed).await?;
            let occasion = match self.copies.due(self.producer.state().tags(), has_invalid_change) {
                Some(Occasion::Routine) => self.prepare(&committed, &mut is_preparing).await?,
                other => other,
            };
            if let Some(occasion) = occasion {
                break occasion;
            }
        };
        drop((batches, pending));
        if occasion == Occasion::Comparison { self.catch_up(committed).await } else { Ok(occasion) }
    }

    /// Converts an error of the stream. An invalid change would come again after each restart, so only a copy gets past it.
    fn unreadable_change(&self, error: anyhow::Error) -> anyhow::Error {
        match self.feed.safeguards.as_ref().zip(Refusal::of(&error)) {
            Some((guards, refusal)) => CopyAgain(refusal.reason.worded(guards.wording).to_string()).into(),
            None => error,
        }
    }

    /// Reports a refusal to log, metrics, health and store. Fails with any other error.
    async fn refuse(&mut self, error: anyhow::Error) -> Result<Refusal> {
        let Some((safeguards, refusal)) = self.feed.safeguards.as_ref().zip(Refusal::of(&error)) else {
            return Err(error);
        };
        let mut reason = refusal.reason.clone().worded(safeguards.wording).to_string();
        // The producer has named the readers in its own refusals.
        if let Some(lost) = refusal.lost_fields.as_ref().filter(|_| !refusal.is_by_check)
            && let Some(readers) = Box::pin(Demand::read(&self.feed.dataset)).await.describe(lost)
        {
            reason = format!("{reason}; {readers}");
        }
        self.feed.health.refuses(&reason);
        if !refusal.is_by_check {
            self.producer.record_refusal(self.feed.message.clone(), vec![reason.clone()]).await;
        }
        with_version(self.producer.version().0, || {
            log_refusal(&format!("{reason}; {} until the source changes", kept(self.producer.version())));
        });
        Ok(refusal)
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
        let Description { schema, mut tags } = self.describe(position, changes).await?;
        Copies::carry_stamp(self.producer.state().tags(), &mut tags);
        let parent = self.producer.version();
        if tags == *self.producer.state().tags() {
            return Ok(CycleOutcome::Unchanged(parent));
        }
        let mut is_from_source = false;
        let change = |writer: &ChangeWriter| match writer.parent().version() == parent {
            true => self.source.write_changes(writer, changes).inspect_err(|_| is_from_source = true),
            false => Err(Error::new(ErrorKind::Conflict, "another version was published meanwhile")),
        };
        self.producer.set_schema(schema);
        let options = CycleOptions { message: self.feed.message.clone(), tags, ..options() };
        let outcome = self.producer.incremental_with(options, change).await;
        outcome.map_err(|error| match error.downcast_ref() {
            Some(CopyAgain(reason)) => CopyAgain(reason.clone()).into(),
            None => refusal::of_cycle(error, is_from_source),
        })
    }

    async fn describe(&mut self, position: &S::Position, changes: &[S::Change]) -> Result<Description> {
        self.source.set_unfilled_fields(self.producer.unfilled_fields());
        let mut description = self.source.describe(self.producer.state(), position, changes).await?;
        let mut lacking = self.source.lacking_fields();
        // A type without an entry would keep what it lacked in an earlier description.
        for record_type in description.schema.types() {
            lacking.0.entry(record_type.name.clone()).or_default();
        }
        self.producer.set_lacking_fields(lacking);
        mark_fed(&mut description.tags, S::NAME);
        if let Some(safeguards) = &self.feed.safeguards {
            self.producer.set_caveats(safeguards.caveats());
            description.schema = safeguards.with_references(description.schema)?;
        }
        Ok(description)
    }
}

/// Logs a demand for a copy. Fails with any other error.
fn copy_again(error: anyhow::Error) -> Result<Occasion> {
    if !error.is::<CopyAgain>() {
        return Err(error);
    }
    tracing::warn!("{error}");
    Ok(Occasion::Needed)
}

/// A new position is published also without a changed record, and a source may become empty.
fn options() -> CycleOptions {
    CycleOptions { publish_tags: true, allow_empty: true, ..CycleOptions::default() }
}
