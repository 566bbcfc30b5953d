//! Indexes along paths, deep changes and searches, compared with scans.

mod catalogue;
mod changes;
mod forms;
mod refusals;
mod searches;

use std::sync::Arc;

use hollowcast::consumer::CompactionThresholds;
use hollowcast::environment::SeededRandom;
use hollowcast::{Producer, Version};

use crate::rules::fixture::{Events, Fixture};
use crate::support::packing::packed;
use crate::support::waiting::until;
pub(crate) use catalogue::reference;
use catalogue::{Catalogue, Dice, schema, with_indexes};

/// Publishes a small catalogue as version 1.
async fn published_catalogue(fixture: &Fixture) -> (Producer, Catalogue) {
    let mut producer = fixture.producer_builder(schema(Vec::new())).parts(2).start().await.unwrap();
    let mut model = Catalogue::default();
    model.change(&Dice(SeededRandom::new(1)), 120, 60);
    model.publish(&Catalogue::default(), &mut producer).await;
    (producer, model)
}

#[tokio::test]
async fn paths_and_words_name_only_fields_that_exist() {
    let fixture = Fixture::new();
    published_catalogue(&fixture).await;
    let consumer = with_indexes(fixture.quiet_consumer()).start().await.unwrap();
    assert_eq!(consumer.status().unfilled_fields, [""; 0]);
    let state = consumer.read();
    let names = ["maintainer", "needs word"].map(|name| state.index(name).unwrap().fields()[0].name());
    assert_eq!(names, ["source.maintainer.name", "depends.summary:words"]);
}

mod busy {
    use super::*;

    #[tokio::test]
    async fn histories_give_the_answers_of_a_scan() {
        for (seed, most, base_share, steps) in [(1, 8, 8, 2), (2, 60, 0, 3), (3, 120, 8, 4)] {
            let (fixture, dice) = (Fixture::new(), Dice(SeededRandom::new(seed)));
            let (events, follows_depends) = (Arc::new(Events::default()), seed != 2);
            let mut producer = fixture.producer_builder(schema(Vec::new())).start().await.unwrap();
            // Without a share, a compaction merges only the changes.
            let thresholds = CompactionThresholds { base_share, steps, ..CompactionThresholds::default() };
            let start = || {
                let excluded = (!follows_depends).then_some("Package.depends");
                let builder = fixture.quiet_consumer().memory(fixture.mapped()).compaction(thresholds);
                let builder = builder.kept_states(1).track_references_except("Package", excluded);
                with_indexes(builder.listener(Arc::clone(&events) as _)).start()
            };
            let (mut history, mut seen, mut consumer) = (vec![Catalogue::default()], Vec::new(), None);
            let mut indirect = 0;
            for version in 1..=14 {
                let mut model = history[version - 1].clone();
                model.change(&dice, if version == 1 { 2 * most } else { 1 + most / 20 }, most);
                model.publish(&history[version - 1], &mut producer).await;
                history.push(model);
                if version == 1 || version == 10 {
                    drop(consumer.take());
                    consumer = Some(start().await.unwrap());
                }
                let consumer = consumer.as_ref().unwrap();
                let back = (version % 4 == 0).then(|| version - 1 - dice.below(3) as usize);
                for shown in [version].into_iter().chain(back) {
                    consumer.pin(Version(shown as u64)).await.unwrap();
                    // So a way back and further deltas begin at a compacted state.
                    until(|| shown < 8 || !events.compactions().is_empty()).await;
                    let state = consumer.state();
                    searches::check(&state, &history[shown], &dice, 25).unwrap();
                    seen.push((Arc::clone(&state), shown));
                    for at in [seen.len().saturating_sub(2), dice.below(seen.len() as u32) as usize] {
                        let old = (&seen[at].0, &history[seen[at].1]);
                        indirect += changes::check(old, (&state, &history[shown]), follows_depends);
                    }
                }
                consumer.unpin().await.unwrap();
            }
            assert!(indirect > 0, "seed {seed} has no change that follows a reference");
            assert_eq!(events.failed_compactions(), [""; 0]);
        }
    }

    /// Here, many searches have too many matches to sort them.
    #[tokio::test]
    async fn packed_rows_and_many_matches_give_the_answers_of_a_scan() {
        let (fixture, dice) = (Fixture::on_disk(), Dice(SeededRandom::new(4)));
        let mut producer = fixture.producer_builder(schema(Vec::new())).start().await.unwrap();
        let mut old = Catalogue::default();
        old.change(&dice, 7000, 4000);
        old.publish(&Catalogue::default(), &mut producer).await;
        let builder = with_indexes(fixture.quiet_consumer().memory(fixture.mapped()).packed(true));
        let builder = builder.track_references_except("Package", ["Package.depends"]);
        let consumer = packed(builder.start().await.unwrap()).await;
        let (previous, mut new) = (consumer.state(), old.clone());
        searches::check(&previous, &old, &dice, 30).unwrap();
        new.change(&dice, 20, 4000);
        new.publish(&old, &mut producer).await;
        consumer.refresh().await.unwrap();
        searches::check(&consumer.state(), &new, &dice, 30).unwrap();
        assert!(changes::check((&previous, &old), (&consumer.state(), &new), false) > 0);
    }
}
