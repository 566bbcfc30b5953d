//! Reads the topics on a thread of its own, and notices when it may have missed messages.

use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Result, bail, ensure};
use futures::StreamExt;
use futures::stream::BoxStream;
use hollowcast::internal::tasks;
use hollowcast_runtime::feed::CopyAgain;
use rdkafka::consumer::{BaseConsumer, Consumer};
use rdkafka::error::{KafkaError, RDKafkaErrorCode};
use rdkafka::{Message as _, Offset};
use tokio::runtime::Handle;
use tokio::sync::mpsc;

use super::avro::STACK_BYTES;
use super::cluster::for_source;
use super::decoder::Decoder;
use super::message::Message;
use super::moves::Halves;
use super::position::Position;
use super::setup::Setup;
use super::snapshots::Snapshots;
use crate::client::KafkaClient;
use crate::events::Events;

/// The longest wait for a message.
const PAUSE: Duration = Duration::from_millis(200);
/// The time between two requests for the ends of the partitions.
const SURVEY_EVERY: Duration = Duration::from_secs(1);
/// The time for which these requests may fail.
const LONGEST_SILENCE: Duration = Duration::from_secs(30);
/// The time without progress after which the log names the partition that is waited for.
const STALL: Duration = Duration::from_secs(10);
const MAX_READING_BYTES: usize = 1 << 20;
/// The limits of a reading that waits for messages which belong to the same version.
const MAX_HELD_BYTES: usize = 16 << 20;
const LONGEST_HOLD: Duration = Duration::from_secs(2);
const QUEUED_READINGS: usize = 4;

/// Messages that have arrived together, if any.
pub(super) struct Reading {
    pub(super) messages: Vec<Message>,
    pub(super) bytes: usize,
    /// The position after the messages.
    pub(super) position: Position,
    /// The number of further offsets.
    pub(super) behind: u64,
    /// Whether the reader has passed the ends that the partitions had when it began.
    pub(super) has_caught_up: bool,
    /// What all messages of the reader so far show about Debezium's snapshots.
    pub(super) snapshots: Snapshots,
}

/// Reads after a position, or from the beginning, until the stream is dropped. `retention` is the life of tombstones.
pub(super) fn read(
    setup: &Arc<Setup>,
    after: Option<Position>,
    retention: Duration,
) -> BoxStream<'static, Result<Reading>> {
    let (sender, mut receiver) = mpsc::channel(QUEUED_READINGS);
    let (setup, runtime, failures) = (Arc::clone(setup), Handle::current(), sender.clone());
    let send_all = move || {
        let mut reader = Reader::new(&setup, runtime, after, retention)?;
        while sender.blocking_send(Ok(reader.read()?)).is_ok() {}
        Ok(())
    };
    let run = move || {
        if let Err(error) =
            tasks::catch_blocking("kafka-reads", send_all).map_err(anyhow::Error::from).flatten()
        {
            let _ = failures.blocking_send(Err(error));
        }
    };
    match std::thread::Builder::new().name("kafka-reads".to_owned()).stack_size(STACK_BYTES).spawn(run) {
        Ok(_) => futures::stream::poll_fn(move |context| receiver.poll_recv(context)).boxed(),
        Err(error) => futures::stream::iter([Err(error.into())]).boxed(),
    }
}

struct Reader<'s> {
    setup: &'s Setup,
    consumer: Arc<BaseConsumer<Events>>,
    decoder: Decoder<'s>,
    retention: Duration,
    position: Position,
    /// The ends of the partitions at the last survey.
    ends: Position,
    /// Earlier ends, which stay until they are reached. A busy topic never lets a reader reach the newest ones.
    goal: Position,
    has_caught_up: bool,
    /// Whether each reading may become a version. A replay orders all its messages itself.
    follows: bool,
    /// Whether a partition has come nearer to the goal since the last survey.
    is_approaching: bool,
    surveyed_at: Instant,
    /// The time of the last message. It is cleared when a stall is logged.
    progressed_at: Option<Instant>,
}

impl<'s> Reader<'s> {
    fn new(setup: &'s Setup, runtime: Handle, after: Option<Position>, retention: Duration) -> Result<Self> {
        let follows = after.is_some();
        let mut position = after.map_or_else(|| setup.cluster.survey(Offset::Beginning), Ok)?;
        let ends = setup.cluster.survey(Offset::End)?;
        align(setup, &mut position, &ends, follows)?;
        Ok(Self {
            setup,
            consumer: setup.cluster.read_from(&position)?,
            decoder: Decoder::new(setup, runtime, follows),
            retention,
            position,
            goal: ends.clone(),
            ends,
            has_caught_up: false,
            follows,
            is_approaching: true,
            surveyed_at: Instant::now(),
            progressed_at: Some(Instant::now()),
        })
    }

    fn read(&mut self) -> Result<Reading> {
        if self.surveyed_at.elapsed() >= SURVEY_EVERY {
            self.survey()?;
        }
        self.decoder.formats.look_back()?;
        let (mut messages, mut halves, begun) = (Vec::new(), Halves::default(), Instant::now());
        let mut bytes = 0;
        loop {
            let known = messages.len();
            bytes += self.poll(&mut messages)?;
            self.advance()?;
            if !self.follows || bytes >= MAX_HELD_BYTES || begun.elapsed() >= LONGEST_HOLD {
                break;
            }
            // Only within a version do the times of messages order a key that is in several partitions.
            let is_starting = !self.has_caught_up && !messages.is_empty();
            messages[known..].iter().for_each(|message| halves.note(message));
            if !is_starting && !halves.lacks_arrival() {
                break;
            }
        }
        let behind = self.position.distances(&self.ends).map(|(.., distance)| distance.max(0) as u64).sum();
        Ok(Reading {
            messages,
            bytes,
            position: self.position.clone(),
            behind,
            has_caught_up: self.has_caught_up,
            snapshots: self.decoder.snapshots.clone(),
        })
    }

    /// Adds the messages that have arrived, and returns their bytes.
    fn poll(&mut self, messages: &mut Vec<Message>) -> Result<usize> {
        let (mut bytes, mut pause) = (0, PAUSE);
        while bytes < MAX_READING_BYTES
            && let Some(event) = self.consumer.poll(std::mem::take(&mut pause))
        {
            match event {
                Ok(received) => {
                    let topic = self.setup.topics.iter().position(|topic| topic.name == received.topic());
                    let message = self.decoder.decode(topic.expect("the topic is assigned"), &received)?;
                    bytes += message.bytes();
                    messages.push(message);
                }
                Err(error) => self.judge(&error)?,
            }
        }
        Ok(bytes)
    }

    /// Learns the ends of the partitions. A change of their leaders does not end a replay.
    fn survey(&mut self) -> Result<()> {
        let ends = self.setup.cluster.survey(Offset::End);
        self.surveyed_at = Instant::now();
        let knows_no_broker = self.consumer.knows_no_broker();
        if knows_no_broker {
            self.consumer = self.setup.cluster.read_from(&self.position)?;
        }
        if knows_no_broker || ends.is_err() {
            // The brokers are the cause of this wait, and no open transaction.
            self.progressed_at = self.progressed_at.map(|_| Instant::now());
        }
        let is_brief = self.ends.caught_up.elapsed().is_ok_and(|silence| silence < LONGEST_SILENCE);
        self.ends = match ends {
            Err(error) if is_brief && !error.is::<CopyAgain>() => return Ok(()),
            ends => ends?,
        };
        // The survey may have passed with newer credentials than the client has.
        let (events, behind_for) =
            (self.consumer.events(), self.position.caught_up.elapsed().unwrap_or_default());
        let is_stuck =
            !self.is_approaching && events.failure().is_some() && events.needs_replacement(behind_for);
        if align(self.setup, &mut self.position, &self.ends, self.follows)? || is_stuck {
            self.consumer = self.setup.cluster.read_from(&self.position)?;
        }
        if !std::mem::take(&mut self.is_approaching) {
            self.pass_empty_tails();
            self.surveyed_at = Instant::now();
        }
        Ok(())
    }

    /// Moves to the end of each partition whose remaining offsets compaction has removed.
    fn pass_empty_tails(&mut self) {
        for (at, topic) in self.setup.topics.iter().enumerate() {
            let offsets = &mut self.position.offsets[at];
            let partitions = (0..).zip(offsets.iter().copied()).zip(&self.goal.offsets[at]);
            let starts: Vec<_> =
                partitions.filter(|((_, offset), goal)| offset < *goal).map(|(start, _)| start).collect();
            if starts.is_empty() {
                continue;
            }
            match self.setup.cluster.empty_tails(&topic.name, &starts) {
                Ok(ends) => ends.into_iter().for_each(|(partition, end)| offsets[partition as usize] = end),
                // The client that reads the messages meets the same trouble, and judges it.
                Err(error) => tracing::debug!("cannot look at the end of the topic {}: {error}", topic.name),
            }
        }
    }

    /// Fails unless the client recovers from the error without losing messages.
    fn judge(&self, error: &KafkaError) -> Result<()> {
        use RDKafkaErrorCode as Code;
        match error.rdkafka_error_code() {
            Some(Code::AutoOffsetReset | Code::OffsetOutOfRange) => {
                Err(CopyAgain("Kafka no longer has the messages after the newest version".to_owned()).into())
            }
            Some(Code::UnknownTopicOrPartition | Code::UnknownTopic | Code::UnknownPartition) => {
                Err(CopyAgain("a topic was deleted".to_owned()).into())
            }
            // A survey fails if the brokers stay away. Nothing joins the group.
            None
            | Some(
                Code::AllBrokersDown
                | Code::BrokerTransportFailure
                | Code::Resolve
                | Code::OperationTimedOut
                | Code::GroupAuthorizationFailed,
            ) => Ok(()),
            Some(Code::TopicAuthorizationFailed | Code::Authentication | Code::SSL) => {
                let events = self.consumer.events();
                Err(for_source(events.refusal().unwrap_or_else(|| events.explain_error(error))))
            }
            Some(code) => bail!("Kafka's messages cannot be read: {code}"),
        }
    }

    /// Takes the position from the client, which also passes the markers of transactions.
    fn advance(&mut self) -> Result<()> {
        let reached = self.consumer.position()?;
        let to_goal = |position: &Position| {
            position.distances(&self.goal).map(|(.., distance)| distance.max(0)).sum::<i64>()
        };
        let before = to_goal(&self.position);
        for (topic, offsets) in self.setup.topics.iter().zip(&mut self.position.offsets) {
            for (partition, offset) in (0..).zip(offsets) {
                let found = reached.find_partition(&topic.name, partition).map(|found| found.offset());
                if let Some(Offset::Offset(next)) = found
                    && next > *offset
                {
                    (*offset, self.progressed_at) = (next, Some(Instant::now()));
                }
            }
        }
        let left = to_goal(&self.position);
        self.is_approaching |= left < before || left == 0;
        if self.position.caught_up.elapsed().unwrap_or_default() > self.retention / 2 {
            let reason = "the producer was behind for more than half of delete.retention.ms, so it may have missed deletions";
            return Err(CopyAgain(reason.to_owned()).into());
        }
        let unread = self.position.distances(&self.goal).find(|(.., distance)| *distance > 0);
        match unread {
            None => {
                (self.position.caught_up, self.has_caught_up) = (self.goal.caught_up, true);
                (self.goal, self.progressed_at) = (self.ends.clone(), Some(Instant::now()));
            }
            Some((topic, partition, _))
                if self.progressed_at.take_if(|at| at.elapsed() > STALL).is_some() =>
            {
                let (name, offset) =
                    (&self.setup.topics[topic].name, self.position.offsets[topic][partition]);
                tracing::warn!(
                    "waiting for topic {name}, partition {partition}, offset {offset}: a transaction may be open"
                );
            }
            Some(_) => {}
        }
        Ok(())
    }
}

/// Checks that `position` lies in the topics that have these `ends`, and adds new partitions to it. Returns whether there are any.
fn align(setup: &Setup, position: &mut Position, ends: &Position, follows: bool) -> Result<bool> {
    ensure!(
        position.cluster == ends.cluster,
        "cluster {} has replaced cluster {}",
        ends.cluster,
        position.cluster
    );
    let mut has_grown = false;
    for (at, (topic, ends)) in setup.topics.iter().zip(&ends.offsets).enumerate() {
        let (name, offsets) = (&topic.name, &mut position.offsets[at]);
        if ends.len() < offsets.len() || offsets.iter().zip(ends).any(|(offset, end)| offset > end) {
            return Err(CopyAgain(format!("the topic {name} was created anew, or has lost messages")).into());
        }
        if ends.len() > offsets.len() {
            let (old, new) = (offsets.len(), ends.len());
            let news = format!(
                "the topic {name} has grown from {old} to {new} partitions: keys move, and only the times of their messages tell their order"
            );
            // An unread message of a key could otherwise overwrite a later one from its new partition.
            if follows && offsets.iter().zip(ends).any(|(offset, end)| offset < end) {
                return Err(CopyAgain(news).into());
            }
            tracing::warn!("{news}");
            offsets.extend(setup.cluster.survey(Offset::Beginning)?.offsets[at].iter().skip(old));
            has_grown = true;
        }
    }
    Ok(has_grown)
}
