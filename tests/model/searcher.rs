//! A consumer with random indexes, which follows the log, pins itself and restarts.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use hollowcast::consumer::{Memory, RefreshRoute, Wait};
use hollowcast::state::{IndexDefinition, IndexKind};
use hollowcast::{Consumer, State, Version};

use super::chain::environment;
use super::choices::Choices;
use super::consumers::{Compactions, any_thresholds, builder_in};
use super::content::{KnownVersion, any_readable};
use super::index_answers::Answers;
use super::index_keys::{Column, any_index, keys};
use super::kind::Growth;
use super::observer::Context;
use super::tally::Tally;
use super::value::Value;

/// Checks that indexes answer like scans, and that exactly the versions that do not fit them are refused.
pub(crate) struct Searcher {
    choices: Choices,
    mapped: Memory,
    indexes: Vec<IndexDefinition>,
    consumer: Option<Consumer>,
    compactions: Arc<Compactions>,
}

impl Searcher {
    pub(crate) fn new(choices: Choices, mapped: Memory) -> Self {
        Self { choices, mapped, indexes: Vec::new(), consumer: None, compactions: Arc::default() }
    }

    /// Moves to the target or to a random version, and checks the indexes.
    pub(crate) async fn turn(&mut self, context: &Context<'_>, tally: &mut Tally) {
        let target = &context.versions[context.targets.everyone.place.expect("there is a version")];
        let consumer = match self.consumer.take().filter(|_| !self.choices.chance(10)) {
            Some(consumer) => consumer,
            None => self.start(context, target).await,
        };
        let pinned = any_readable(context.versions, context.oldest, &mut self.choices);
        let (version, moved) =
            match pinned.filter(|_| self.choices.chance(30)).map(|place| &context.versions[place]) {
                Some(version) => (version, consumer.pin(Version(version.number)).await),
                None => (target, consumer.unpin().await),
            };
        let all_fit = self.indexes.iter().all(|index| fits(index, context, version));
        assert_eq!(moved.is_ok(), all_fit, "{moved:?} with {:?}", self.indexes);
        tally.count(match moved.map(|refresh| refresh.route) {
            Ok(Some(RefreshRoute::Delta)) => "indexed a delta",
            Ok(Some(RefreshRoute::ReverseDelta)) => "indexed a reverse delta",
            Ok(Some(RefreshRoute::Snapshot)) => "indexed a snapshot",
            Ok(_) => "indexed before",
            Err(_) => "refused by an index",
        });
        if self.compactions.0.swap(0, Ordering::Relaxed) > 0 {
            tally.count("indexed a compaction");
        }
        self.check(&consumer.state(), context);
        self.consumer = (all_fit || self.choices.chance(50)).then_some(consumer);
    }

    /// Starts with the indexes of the last start, as far as they fit, so that their files are used again.
    async fn start(&mut self, context: &Context<'_>, target: &KnownVersion) -> Consumer {
        let (choices, growth) = (&mut self.choices, target.form.growth);
        let types = context.editions.edition(target.form).shape.types.iter();
        let types: Vec<_> = types.filter(|shape| shape.since <= growth).collect();
        self.indexes.retain(|index| choices.chance(80) && fits(index, context, target));
        for kind in [IndexKind::Unique, IndexKind::Hash, IndexKind::Sorted] {
            let shape = types[choices.below(types.len())];
            // A rollback can drop a later type, which may come back with fewer fields than the structs that it shares with others.
            let growth = if shape.since == Growth::NONE { growth } else { shape.since };
            let index = any_index(kind, shape, growth, choices);
            if self.indexes.iter().all(|index| index.kind != kind) && fits(&index, context, target) {
                self.indexes.push(index);
            }
        }
        let dataset = context.dataset.clone().with_environment(environment(context.clock, choices));
        let builder =
            builder_in(&dataset, if choices.chance(30) { Memory::Heap } else { self.mapped.clone() })
                .kept_states(choices.below(2))
                .compaction(any_thresholds(choices))
                .listener(Arc::clone(&self.compactions) as _)
                .wait(Wait::Never);
        let builder = self.indexes.iter().fold(builder, |builder, index| builder.index(index.clone()));
        builder.start().await.expect("the indexes fit the target")
    }

    fn check(&mut self, state: &State, context: &Context<'_>) {
        let KnownVersion { form, unfilled, .. } = &context.versions[state.version().0 as usize - 1];
        let shape = &context.editions.edition(*form).shape;
        for index in &self.indexes {
            let columns =
                Column::of(index, &shape.types[shape.find(&index.type_name)], form.growth, unfilled).unwrap();
            Answers::scan(state, state.index(&index.name).unwrap(), columns).check(&mut self.choices);
        }
    }
}

/// Whether the version has the fields of the index, and no duplicates if the index is unique.
fn fits(index: &IndexDefinition, context: &Context<'_>, version: &KnownVersion) -> bool {
    let types = context.editions.edition(version.form).shape.types.iter().zip(&version.content.0);
    let found = types.zip(&version.growths).find(|((shape, _), _)| shape.name == index.type_name);
    let Some(((shape, records), &Some(growth))) = found else { return false };
    let Some(columns) = Column::of(index, shape, growth, &version.unfilled) else { return false };
    let mut keys =
        records.values().flat_map(|record| keys(&columns, &Vec::from_iter(&shape.padded(record, growth))));
    let mut seen = BTreeSet::new();
    index.kind != IndexKind::Unique || keys.all(|key| key.contains(&Value::Null) || seen.insert(key))
}
