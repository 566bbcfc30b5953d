//! The topics as the source of a feed.

use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, anyhow, bail, ensure};
use futures::stream::{self, BoxStream};
use futures::{StreamExt, TryStreamExt};
use hollowcast::internal::format::Tags;
use hollowcast::internal::unfilled::FieldsByType;
use hollowcast::producer::{ChangeWriter, Writer};
use hollowcast::{Error, ErrorKind, State};
use hollowcast_runtime::feed::{Batch, ChangeSource, CopyAgain, Description, FullCopy, SourceContext};
use rayon::prelude::*;
use rdkafka::Offset;
use tokio::task::{block_in_place, spawn_blocking};

use super::backlog::Backlog;
use super::draft::{Draft, Page, Sink};
use super::message::Message;
use super::metrics::TopicMetrics;
use super::position::{CLUSTER_TAG, Position, offsets_of};
use super::protobuf::TYPES_TAG;
use super::reader::{self, Reading};
use super::setup::Setup;
use super::snapshots::unfinished;
use super::trail::{Tips, Trail};

/// A shutdown waits for no more pages than these.
const PAGES_AT_ONCE: usize = 16;

pub(super) struct TopicSource {
    setup: Arc<Setup>,
    context: SourceContext,
    metrics: Arc<[TopicMetrics]>,
    copy_every: Option<Duration>,
    /// The cluster that was last allowed to continue the dataset.
    cluster: String,
    /// The shortest life of tombstones.
    retention: Duration,
    /// The version that was copied or described last, until it is committed.
    draft: Option<Draft>,
    /// Whether changes were lost, which the tags cannot show if a topic is filled again.
    needs_replay: bool,
    /// What the newest version has seen of each topic.
    trails: Vec<Trail>,
    /// The fields that the newest version does not fill.
    unfilled: FieldsByType,
    /// What each version states about the message types of Protobuf; empty for other formats.
    protobuf_tags: Tags,
}

impl TopicSource {
    pub(super) fn new(setup: Arc<Setup>, context: SourceContext, copy_every: Option<Duration>) -> Self {
        let topics = setup.topics.iter().map(|topic| topic.name.as_str());
        Self {
            metrics: TopicMetrics::of_topics(&context.metrics, context.dataset.name(), topics).into(),
            trails: vec![Trail::default(); setup.topics.len()],
            setup,
            context,
            copy_every,
            cluster: String::new(),
            retention: Duration::MAX,
            draft: None,
            needs_replay: false,
            unfilled: FieldsByType::default(),
            protobuf_tags: Tags::new(),
        }
    }

    /// Checks the topics, and that their cluster and the settings may continue the newest version.
    async fn attach(&mut self, newest: Option<&State>) -> Result<()> {
        self.draft = None;
        let setup = Arc::clone(&self.setup);
        let inspect =
            move || anyhow::Ok((setup.cluster.survey(Offset::End)?, setup.cluster.tombstone_retention()?));
        let (Position { cluster, .. }, retention) =
            spawn_blocking(inspect).await?.map_err(|error| self.note_loss(error))?;
        if let Some(newest) = newest
            && let Some(old) = newest.tags().get(CLUSTER_TAG).filter(|old| **old != cluster)
        {
            let (version, dataset) = (newest.version(), &self.context.dataset);
            bail!(Error::new(
                ErrorKind::Conflict,
                format!(
                    "version {version} of {dataset} is from the Kafka cluster {old}, and this is {cluster}: check kafka.url, \
                 or set source.replace_version = {version} to replace all its records"
                )
            ));
        }
        (self.cluster, self.retention) = (cluster, retention);
        let continued = newest.filter(|newest| !self.context.replaces(newest));
        self.setup.unconverted.continue_from(continued.map(State::tags));
        self.setup.fill.continue_from(continued);
        if let Some(protobuf) = &self.setup.protobuf {
            self.protobuf_tags = protobuf.tags_after(continued, &self.setup)?;
            protobuf.framings.continue_from(continued.map(State::tags));
        }
        self.setup.omitted.refresh(&self.context.dataset, &self.setup).await
    }

    /// Makes [`CopyAgain`] an ordinary error, where a copy cannot begin at once.
    fn note_loss(&mut self, error: anyhow::Error) -> anyhow::Error {
        if !error.is::<CopyAgain>() {
            return error;
        }
        self.needs_replay = true;
        anyhow!("{error}")
    }

    fn read(&self, after: Option<Position>) -> BoxStream<'static, Result<Reading>> {
        let (metrics, setup) = (Arc::clone(&self.metrics), Arc::clone(&self.setup));
        let count = move |reading: &Reading| {
            reading.messages.iter().for_each(|message| metrics[message.topic].read.inc());
            let unknown = setup.protobuf.iter().flat_map(|protobuf| protobuf.take_warnings(&setup.topics));
            unknown.for_each(|warning| tracing::warn!("{warning}"));
        };
        reader::read(&self.setup, after, self.retention).inspect_ok(count).boxed()
    }

    fn draft_of(&self, changes: &[Message], position: &Position) -> Result<Draft> {
        let (mut backlog, mut tips) = (Backlog::new(&self.setup), vec![Tips::default(); self.trails.len()]);
        for message in changes {
            backlog.push(message)?;
            tips[message.topic].note(message);
        }
        backlog.order_overtaken()?;
        let mut draft = Draft::new(&self.setup, backlog, position.clone(), false);
        draft.trails.clone_from(&self.trails);
        for ((trail, offsets), tips) in draft.trails.iter_mut().zip(&position.offsets).zip(&tips) {
            trail.advance(offsets, tips);
        }
        Ok(draft)
    }

    fn write(&self, pages: &[Page], sink: Sink<'_>) -> hollowcast::Result<()> {
        let draft = self.draft.as_ref().expect("the version was described");
        let write = |page| draft.write(page, sink);
        // Two spellings of a key are refused in a replay, but among changes their order counts.
        let written = if draft.is_replay {
            pages.par_iter().try_for_each(write)
        } else {
            pages.iter().try_for_each(write)
        };
        written.map_err(|error| {
            error.downcast().unwrap_or_else(|error| Error::new(ErrorKind::Unavailable, format!("{error:#}")))
        })
    }
}

impl ChangeSource for TopicSource {
    const NAME: &'static str = "Kafka";

    type Position = Position;
    type Record = Page;
    type Change = Message;

    fn copy_every(&self) -> Option<Duration> {
        self.copy_every
    }

    async fn admit(&mut self, newest: hollowcast::Result<Option<&State>>) -> Result<()> {
        self.attach(newest?).await
    }

    async fn resume(&mut self, newest: Option<&State>) -> Result<Option<Position>> {
        self.attach(newest).await?;
        let tags = newest.map(State::tags).cloned().unwrap_or_default();
        self.trails = Trail::all_of(&tags, &self.setup.topics, self.setup.skips);
        let has_same_types = tags.get(TYPES_TAG) == self.protobuf_tags.get(TYPES_TAG);
        Ok(newest
            .filter(|_| !self.needs_replay && has_same_types && self.setup.fill.is_stated_in(&tags))
            .and_then(|newest| Position::of(newest.tags(), &self.setup.topics)))
    }

    async fn copy(&mut self) -> Result<FullCopy<Self>> {
        tracing::info!("replaying the topics from their beginning");
        self.draft = None;
        self.setup.unconverted.begin_replay();
        let (mut readings, mut backlog) = (self.read(None), Backlog::new(&self.setup));
        let (mut seen, mut tips) = (self.trails.clone(), vec![Tips::default(); self.trails.len()]);
        let position = loop {
            let reading = readings.try_next().await.map_err(|error| self.note_loss(error))?;
            let Reading { messages, position, has_caught_up, snapshots, .. } =
                reading.context("the reader has ended")?;
            block_in_place(|| messages.iter().try_for_each(|message| backlog.push(message)))?;
            for message in &messages {
                tips[message.topic].note(message);
                if seen[message.topic].is_foreign(message) {
                    let place = message.place(&self.setup);
                    tracing::warn!(
                        "{place}: the producer has passed this offset without seeing this message, so the topic was created anew"
                    );
                    seen[message.topic] = Trail::default();
                }
            }
            let published = |topic: usize| match seen[topic].exceeds(&position.offsets[topic]) {
                true => &[][..],
                false => &seen[topic].offsets,
            };
            if has_caught_up && let Some(topic) = snapshots.unfinished(self.retention, published) {
                return Err(self.note_loss(unfinished(&self.setup.topics[topic]).into()));
            }
            if has_caught_up && snapshots.are_within(&position) {
                break position;
            }
        };
        ensure!(
            position.cluster == self.cluster,
            "cluster {} has replaced cluster {}",
            position.cluster,
            self.cluster
        );
        self.setup.fill.ensure_in_order().map_err(|again| self.note_loss(again.into()))?;
        self.setup.unconverted.end_replay();
        block_in_place(|| backlog.order_overtaken())?;
        let draft =
            self.draft.insert(block_in_place(|| Draft::new(&self.setup, backlog, position.clone(), true)));
        for (at, (seen, ends)) in seen.into_iter().zip(&position.offsets).enumerate() {
            draft.trails[at].advance(ends, &tips[at]);
            if !seen.exceeds(ends) {
                draft.seen[at] = seen;
            }
        }
        let pages = stream::iter(draft.pages()).chunks(PAGES_AT_ONCE).map(Ok).boxed();
        Ok(FullCopy { position, message: "replay of Kafka's topics".to_owned(), pages })
    }

    fn follow(&mut self, after: &Position) -> BoxStream<'static, Result<Batch<Self>>> {
        let (setup, retention, offsets) = (Arc::clone(&self.setup), self.retention, after.offsets.clone());
        let batch = move |Reading { messages, bytes, position, behind, snapshots, .. }: Reading| {
            if let Some(topic) = snapshots.unfinished(retention, |topic| &offsets[topic]) {
                bail!(unfinished(&setup.topics[topic]));
            }
            Ok(Batch { writes: messages.len() as u64, changes: messages, position, bytes, behind })
        };
        // A reader that hangs, or whose brokers do, learns of no further messages.
        let (health, began) = (Arc::clone(&self.context.health), Instant::now());
        health.has_unread(Some(began));
        let note = move |reading: &Reading| {
            let age = reading.position.caught_up.elapsed().unwrap_or_default();
            health.has_unread(Some(began + began.elapsed().saturating_sub(age)));
        };
        self.read(Some(after.clone())).inspect_ok(note).map(move |reading| reading.and_then(&batch)).boxed()
    }

    async fn describe(
        &mut self,
        parent: &State,
        position: &Position,
        changes: &[Message],
    ) -> Result<Description> {
        self.setup.fill.ensure_in_order()?;
        let parent =
            Some(parent).filter(|parent| !parent.version().is_none() && !self.context.replaces(parent));
        let replay = self.draft.take().filter(|draft| draft.is_replay && draft.position == *position);
        let mut draft = block_in_place(|| {
            let mut draft = replay.map_or_else(|| self.draft_of(changes, position), Ok)?;
            // A trail tells nothing about the records of another version.
            for (seen, topic) in draft.seen.iter_mut().zip(&self.setup.topics) {
                if parent.and_then(|parent| offsets_of(parent.tags(), topic)).as_ref() != Some(&seen.offsets)
                {
                    *seen = Trail::default();
                }
            }
            draft.build_on(parent, &self.unfilled).map(|()| draft)
        })?;
        if draft.schema.types().is_empty() {
            let reason = draft.rejections.first().map(|reason| format!("; skipped {reason}"));
            bail!("waiting for the first record: the topics have none{}", reason.unwrap_or_default());
        }
        // An idle feed renews the time only now and then, because that takes a version.
        let is_recent = |stored: &Position| {
            position.caught_up.duration_since(stored.caught_up).unwrap_or_default() < self.retention / 4
        };
        let stored = parent.and_then(|parent| Position::of(parent.tags(), &self.setup.topics));
        let stored = stored
            .filter(|stored| !draft.is_replay && stored.offsets == position.offsets && is_recent(stored));
        let mut tags = stored.as_ref().unwrap_or(position).tags(&self.setup.topics);
        tags.extend(draft.evolution.tags(&draft.schema));
        tags.extend(self.protobuf_tags.clone());
        self.setup.protobuf.iter().for_each(|protobuf| protobuf.framings.state(&mut tags));
        self.setup.fill.state(&mut tags);
        self.setup.unconverted.state(&mut tags);
        draft.rejections.mark(&mut draft.trails);
        Trail::state_all(&draft.trails, &self.setup.topics, &mut tags);
        Ok(Description { schema: self.draft.insert(draft).schema.clone(), tags })
    }

    fn set_unfilled_fields(&mut self, unfilled: FieldsByType) {
        self.unfilled = unfilled;
    }

    fn lacking_fields(&self) -> FieldsByType {
        self.draft.as_ref().map_or_default(|draft| draft.lacking.clone())
    }

    fn write_records(&self, writer: &Writer, pages: &[Page]) -> hollowcast::Result<()> {
        self.write(pages, Sink::All(writer))
    }

    fn write_changes(&self, writer: &ChangeWriter, _: &[Message]) -> hollowcast::Result<()> {
        self.write(&self.draft.as_ref().map_or_default(Draft::pages), Sink::Changes(writer))
    }

    /// Kafka keeps its messages whatever has been read of them.
    async fn acknowledge(&mut self, position: &Position) -> Result<()> {
        if let Some(mut draft) = self.draft.take().filter(|draft| draft.position == *position) {
            draft.rejections.report(&self.metrics);
            self.needs_replay &= !draft.is_replay;
            // The encoder may have skipped further messages. The next version states them.
            draft.rejections.mark(&mut draft.trails);
            self.trails = draft.trails;
        }
        Ok(())
    }
}
