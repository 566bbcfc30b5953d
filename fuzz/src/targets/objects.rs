//! Targets that replace one object of the sample.

use std::time::Duration;

use anyhow::{Context, Result, bail};
use hollowcast::announce::Announcement;
use hollowcast::fleet::Fleet;
use hollowcast::identifiers::Sequence;
use hollowcast::internal::loader::Chain;
use hollowcast::internal::log::{LogEntry, LogError};
use hollowcast::internal::store::{ObjectKind, ObjectName};
use hollowcast::producer::{Memory, TakeoverPolicy};
use hollowcast::rollout::{Controller, Status};
use hollowcast::tools::{Refusal, VerifyError, VerifyOptions, verify};
use hollowcast::{Dataset, Operator, Producer, Retention, RetentionPolicy, Schema, Version};

use super::labelled;
use crate::reading::{consumer, travel};
use crate::sample::{RING, SAMPLE, TYPE};

pub(super) fn log_entry(input: &[u8]) -> Result<()> {
    // The object gets the name that the entry states.
    let Err(LogError::Malformed { field: "sequence", found, .. }) =
        LogEntry::decode(input.to_vec().into(), Sequence(0))
    else {
        bail!("no sequence");
    };
    let entry = LogEntry::decode(input.to_vec().into(), Sequence(found.parse()?))?.entry;
    let _ = entry.held_versions();
    let sample = SAMPLE.with(entry.name(), input);
    sample.run(operate).and(sample.run(maintain))
}

pub(super) fn manifest(input: &[u8]) -> Result<()> {
    let sample = SAMPLE.with(SAMPLE.last(ObjectKind::Manifests).0, input);
    sample.manifest(Version(2))?;
    sample.run(travel).and(sample.run(maintain))
}

pub(super) fn blob(input: &[u8]) -> Result<()> {
    SAMPLE.with_blob(input.to_vec())?.run(travel)
}

pub(super) fn announcement(input: &[u8]) -> Result<()> {
    let announcement = Announcement::decode(input)?;
    assert_eq!(Announcement::decode(&announcement.encode()?).ok(), Some(announcement));
    SAMPLE.with(ObjectName::AnnouncedHint, input).run(async |dataset| {
        let consumer = consumer(dataset).start().await.expect("an announcement cannot stop a consumer");
        tokio::time::sleep(Duration::from_secs(5)).await;
        assert_eq!(consumer.read().version(), Version(2));
        Ok(())
    })
}

pub(super) fn report(input: &[u8]) -> Result<()> {
    SAMPLE.with(ObjectName::Report(1), input).run(async |dataset| {
        let mut fleet = Fleet::open(dataset)?;
        fleet.members().await?.first().context("the report is left out")?;
        let survey = fleet.survey(Chain::open(dataset).await?.entry()).await?;
        Controller::new(dataset, "fuzz").step().await?;
        let _ = survey.consumers.first().context("the report is of another dataset")?.last_error();
        Ok(())
    })
}

/// Heartbeats, refusals and assessments.
pub(super) fn notes(input: &[u8]) -> Result<()> {
    let (name, bytes) = labelled(input)?;
    let name = ObjectName::parse(name).context("no object")?;
    SAMPLE.with(name, bytes).run(async |dataset| match name {
        ObjectName::HeartbeatHint => producer(dataset, TakeoverPolicy::Refuse).await.map(drop),
        ObjectName::ControllerHint => Status::read(dataset).await?.assessment.map(drop).context("left out"),
        _ => Refusal::newest(dataset, 1).await?.pop().map(drop).context("left out"),
    })
}

/// Takes each step of an operator, whether or not the one before it was refused.
async fn operate(dataset: &Dataset) -> Result<()> {
    let stepped = Controller::new(dataset, "fuzz").step().await;
    let mut operator = Operator::new(dataset, "fuzz");
    let _ = operator.halt("").await;
    let _ = operator.promote("").await;
    let _ = operator.take_back("").await;
    let _ = operator.start_rollout(None).await;
    let _ = operator.pin(RING, Version(1), "").await;
    let _ = operator.unpin("").await;
    Ok(stepped.map(drop)?)
}

/// Verifies the dataset, publishes a version and deletes the old ones.
async fn maintain(dataset: &Dataset) -> Result<()> {
    let verified = verify(dataset, VerifyOptions::default()).await;
    let published = publish(dataset).await;
    Retention::new(dataset, "fuzz", RetentionPolicy { versions: 1, max_age: Duration::ZERO })
        .run(&())
        .await?;
    match verified {
        // The sample has only the tail of its log, so this gap is no damage.
        Err(error) if !matches!(error.downcast_ref(), Some(VerifyError::LogGap { .. })) => Err(error.into()),
        _ => published,
    }
}

async fn publish(dataset: &Dataset) -> Result<()> {
    let mut producer = producer(dataset, TakeoverPolicy::TakeOver).await?;
    producer.incremental(|writer| writer.delete_key(TYPE, "a")).await?;
    Ok(())
}

async fn producer(dataset: &Dataset, takeover: TakeoverPolicy) -> Result<Producer> {
    Ok(Producer::builder(dataset, Schema::default())
        .allow_shrink()
        .allow_missing("*")
        .memory(Memory::Heap)
        .takeover(takeover)
        .start()
        .await?)
}
