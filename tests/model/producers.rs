//! The producer of a chain: its starts, its schemas and its ends.

use hollowcast::Producer;
use hollowcast::producer::{ProducerBuilder, TakeoverPolicy};

use super::chain::Chain;
use super::editions::{EDITIONS, SchemaForm};
use super::kind::Growth;

impl Chain {
    /// The producer.
    pub(crate) fn producer(&mut self) -> &mut Producer {
        self.producer.as_mut().expect("a producer is open between steps")
    }

    /// Compares the producer's state with the newest version.
    pub(crate) fn check_producer(&self, when: &str) {
        let producer = self.producer.as_ref().expect("a producer is open between steps");
        match self.versions.last() {
            Some(newest) if newest.is_readable => self.editions.check(producer.state(), newest, when),
            _ => assert!(producer.version().0 == self.newest() && producer.state().is_empty(), "{when}"),
        }
    }

    /// Ends the producer, and starts one with another schema.
    pub(crate) async fn reopen_producer(&mut self) {
        self.end_producer().await;
        self.form = self.next_form();
        if self.choices.chance(30) {
            self.memory = self.any_memory();
        }
        self.open_producer().await;
        self.check_producer("restoring");
        self.tally.count("restored");
    }

    /// Stops the producer, or drops it.
    pub(crate) async fn end_producer(&mut self) {
        let producer = self.producer.take().expect("a producer is open between steps");
        match self.choices.chance(50) {
            true => producer.stop().await,
            false => drop(producer),
        }
    }

    /// The schema of the next producer: the same one, one with more or fewer fields, or one that is a break.
    pub(crate) fn next_form(&mut self) -> SchemaForm {
        let SchemaForm { edition, growth } = self.form;
        let any = Growth(self.choices.below(usize::from(Growth::FULL.0) + 1) as u8);
        match self.choices.below(20) {
            0..8 => SchemaForm { edition, growth: Growth((growth.0 + 1).min(Growth::FULL.0)) },
            8..10 => SchemaForm { edition, growth: growth.min(any) },
            10..13 => SchemaForm { edition: (edition + 1) % EDITIONS, growth: any },
            _ => self.form,
        }
    }

    pub(crate) async fn open_producer(&mut self) {
        let producer = self.producer_builder(self.form).start().await;
        self.producer = Some(producer.expect("a producer starts"));
    }

    /// The settings of a producer with a schema of `form`.
    pub(crate) fn producer_builder(&mut self, form: SchemaForm) -> ProducerBuilder {
        let schema = self.editions.encoder(form).schema().clone();
        Producer::builder(&self.reseeded_dataset(), schema)
            .allow_shrink()
            .allow_missing("*")
            .memory(self.memory.clone())
            .spool_folder(self.folder.path())
            .takeover(TakeoverPolicy::TakeOver)
            .snapshot_every(self.snapshot_every)
            .deltas(self.deltas)
            .packed_snapshots(self.has_packed_snapshots)
            .background_snapshots(self.choices.chance(35))
    }
}
