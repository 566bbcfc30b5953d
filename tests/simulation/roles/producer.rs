//! Stands by or takes over, and publishes random content: in full cycles, incremental cycles and rollbacks.

use std::time::Duration;

use hollowcast::producer::{
    Candidate, ChangeWriter, Check, Compression, CycleOptions, CycleOutcome, Deltas, Finding, Memory,
    Standby, TakeoverPolicy, Writer,
};
use hollowcast::rollout::Staging;
use hollowcast::{Error, ErrorKind, Producer, Result};

use super::operator::{any_named_version, any_plan};
use crate::judge::{Intent, Quality};
use crate::model::content::Content;
use crate::model::editions::SchemaForm;
use crate::model::kind::Growth;
use crate::model::record::{KeyShape, Record};
use crate::process::Process;

pub(super) async fn play(process: &Process) {
    // A producer with the other edition of the schema publishes a break.
    let form = SchemaForm { edition: usize::from(process.world.chance(10)), growth: Growth::FULL };
    if let Err(error) = (Publisher { process, form }).run().await {
        process.judge().failed(&process.name, &error);
    }
}

struct Publisher<'p> {
    process: &'p Process,
    form: SchemaForm,
}

impl Publisher<'_> {
    async fn run(&self) -> Result<()> {
        let (world, standby) = (&self.process.world, self.stand_by()?);
        let mut producer = if world.chance(20) { standby.start() } else { standby.take_over() }.await?;
        while world.is_calm() || !world.chance(2) {
            if !world.rest(world.settings.cycle_seconds).await {
                tokio::time::sleep(Duration::from_secs(1)).await;
            }
            if self.process.judge().has_last_version() {
                continue;
            }
            if self.cycle(&mut producer).await.is_err_and(|error| error.kind() == ErrorKind::Fenced) {
                producer = producer.stand_by().await.take_over().await?;
            }
        }
        producer.stop().await;
        Ok(())
    }

    fn stand_by(&self) -> Result<Standby> {
        let Process { world, dataset, name, .. } = self.process;
        let schema = self.process.judge().editions.encoder(self.form).schema().clone();
        let validate = |candidate: &Candidate<'_>| {
            Vec::from_iter(Quality::Invalid.is_in(candidate.after().tags()).then(|| Finding::new("invalid")))
        };
        let builder = Producer::builder(dataset, schema)
            .allow_shrink()
            .allow_missing("*")
            .writer(name)
            .memory(Memory::Heap)
            .compression(if world.chance(10) { Compression::default() } else { Compression::Plain })
            .takeover(TakeoverPolicy::TakeOver)
            .snapshot_every(world.pick(&[2, 5, 32]))
            .deltas(world.pick(&[Deltas::Rows, Deltas::Fields]))
            .packed_snapshots(world.chance(20))
            .background_snapshots(world.chance(40))
            .validator(Check::new("quality", validate));
        if world.chance(70) { builder.bus(&world.bus) } else { builder }.stand_by()
    }

    async fn cycle(&self, producer: &mut Producer) -> Result<CycleOutcome> {
        let (world, options) = (&self.process.world, self.any_options());
        let outcome = match world.below(20) {
            0 => self.roll_back(producer, &options).await,
            1..10 => producer.incremental_with(options.clone(), |writer| self.change(writer, &options)).await,
            _ => producer.cycle_with(options.clone(), |writer| self.populate(writer, &options)).await,
        };
        self.process.judge().cycle_ended(&self.process.name, &options.message, &outcome);
        outcome
    }

    fn any_options(&self) -> CycleOptions {
        let world = &self.process.world;
        let quality = match world.below(25) {
            _ if world.is_calm() => Quality::Last,
            0 => Quality::Invalid,
            1 => Quality::Unacceptable,
            2 => Quality::Harmful,
            _ => Quality::Good,
        };
        let has_plan = world.settings.has_rollouts && world.chance(25);
        let message = self.process.judge().label("cycle");
        CycleOptions {
            tags: quality.tags(&message),
            message,
            publish_tags: world.is_calm(),
            allow_empty: true,
            accept_break: true,
            hold_back: (!has_plan && world.chance(2)).then(|| "held back".to_owned()),
            staging: if has_plan { Staging::Plan(any_plan(world)) } else { Staging::ByPolicy },
            ..CycleOptions::default()
        }
    }

    async fn roll_back(&self, producer: &mut Producer, options: &CycleOptions) -> Result<CycleOutcome> {
        let version = any_named_version(self.process).await?;
        let old = self.process.judge().current(version).map(|old| (old.form, old.content.clone()));
        let (form, content) = old.ok_or_else(|| Error::new(ErrorKind::Invalid, "there is no version yet"))?;
        self.process.judge().intend(Intent { form, content, options: options.clone() });
        producer.rollback_with(version, options.clone()).await
    }

    fn populate(&self, writer: &Writer, options: &CycleOptions) -> Result<()> {
        let before = self.content_of(writer.parent());
        let before =
            before.unwrap_or_else(|| self.process.judge().editions.edition(self.form).without_records());
        for (number, records) in self.intend(before, options).0.iter().enumerate() {
            let index = writer.type_index(&self.type_name(number))?;
            records.values().try_for_each(|record| writer.add_words(index, &self.encode(number, record)))?;
        }
        Ok(())
    }

    fn change(&self, writer: &ChangeWriter, options: &CycleOptions) -> Result<()> {
        let before = self.content_of(writer.parent());
        let before = before.ok_or_else(|| Error::new(ErrorKind::Invalid, "a full cycle must come first"))?;
        let after = self.intend(before.clone(), options);
        for (number, (before, after)) in before.0.iter().zip(&after.0).enumerate() {
            let index = writer.type_index(&self.type_name(number))?;
            for key in before.keys().filter(|key| !after.contains_key(*key)) {
                writer.delete_bytes(index, key)?;
            }
            for (_, record) in after.iter().filter(|(key, record)| before.get(*key) != Some(*record)) {
                writer.upsert_words(index, &self.encode(number, record))?;
            }
        }
        Ok(())
    }

    /// Returns the content that `parent` should have; `None` if the next version does not continue it.
    fn content_of(&self, parent: &hollowcast::State) -> Option<Content> {
        let judge = self.process.judge();
        judge
            .current(parent.version())
            .filter(|known| known.form == self.form)
            .map(|known| known.content.clone())
    }

    /// Changes some records of `content`, or none, and tells the judge that the result is about to be published.
    fn intend(&self, mut content: Content, options: &CycleOptions) -> Content {
        let (mut judge, mut choices) = (self.process.judge(), self.process.world.choices());
        let types = &judge.editions.edition(self.form).shape.types;
        for _ in 0..*choices.pick(&[0, 1, 2, 3, 8]) {
            let number = choices.below(types.len());
            let (shape, records) = (&types[number], &mut content.0[number]);
            let key = choices.below(shape.keys as usize) as u32;
            let record = shape.record(&mut choices, key, Growth::FULL);
            match shape.key != KeyShape::Keyless && choices.chance(30) {
                true => records.remove(&shape.key.identity(&record)),
                false => records.insert(shape.key.identity(&record), record),
            };
        }
        judge.intend(Intent { form: self.form, content: content.clone(), options: options.clone() });
        content
    }

    fn type_name(&self, number: usize) -> String {
        self.process.judge().editions.edition(self.form).shape.types[number].name.clone()
    }

    fn encode(&self, number: usize, record: &Record) -> Vec<u64> {
        let editions = &self.process.judge().editions;
        let shape = &editions.edition(self.form).shape.types[number];
        editions.encoder(self.form).words(&shape.name, &shape.padded(record, Growth::FULL))
    }
}
