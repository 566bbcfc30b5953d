//! Compares deep changes with a walk forwards through the models of both states.

use std::collections::BTreeSet;
use std::sync::Arc;

use hollowcast::consumer::StateChange;
use hollowcast::schema::MemberDeclaration;
use hollowcast::schema::Type::UInt32;
use hollowcast::state::KeyValues;
use hollowcast::{State, Version};

use super::catalogue::{Catalogue, SourceKey, differing, reference, schema};
use super::published_catalogue;
use crate::rules::fixture::Fixture;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Record {
    Package(u32),
    Source(SourceKey),
    Maintainer(u32),
}

/// Returns the keys that references lead to from a package, including the dangling ones.
fn reached(model: &Catalogue, id: u32, follows_depends: bool) -> BTreeSet<Record> {
    let (mut seen, mut open) = (BTreeSet::new(), vec![Record::Package(id)]);
    while let Some(record) = open.pop() {
        match record {
            _ if !seen.insert(record) => {}
            Record::Package(id) => {
                let Some(package) = model.packages.get(&id) else { continue };
                open.extend(package.source.map(Record::Source));
                open.extend(
                    package.depends.iter().filter(|_| follows_depends).map(|id| Record::Package(*id)),
                );
            }
            Record::Source(key) => {
                let Some(source) = model.sources.get(&key) else { continue };
                open.extend(
                    source.uploaders.iter().chain(&source.maintainer).map(|id| Record::Maintainer(*id)),
                );
            }
            Record::Maintainer(id) => {
                open.extend(model.maintainers.get(&id).and_then(|it| it.mentor).map(Record::Maintainer));
            }
        }
    }
    seen
}

/// Returns the added, removed and changed packages.
fn deep(previous: &Arc<State>, state: &Arc<State>) -> [Vec<u32>; 3] {
    let change = StateChange { previous: Arc::clone(previous), state: Arc::clone(state) };
    let keys = change.deep_keys("Package").unwrap();
    [keys.added, keys.removed, keys.changed].map(|keys| {
        let mut ids: Vec<u32> =
            keys.iter().map(|key: &KeyValues<'_>| key.to_string().parse().unwrap()).collect();
        ids.sort_unstable();
        ids
    })
}

/// Returns the number of packages that count as changed only because of a reference.
pub(super) fn check(
    (previous, old): (&Arc<State>, &Catalogue),
    (state, new): (&Arc<State>, &Catalogue),
    follows_depends: bool,
) -> usize {
    let own = differing(&old.packages, &new.packages);
    let mut differs: BTreeSet<_> = own.iter().copied().map(Record::Package).collect();
    differs.extend(differing(&old.sources, &new.sources).into_iter().map(Record::Source));
    differs.extend(differing(&old.maintainers, &new.maintainers).into_iter().map(Record::Maintainer));
    let only = |one: &Catalogue, other: &Catalogue| {
        one.packages.keys().filter(|id| !other.packages.contains_key(id)).copied().collect::<Vec<_>>()
    };
    let is_changed =
        |id: &u32| [old, new].iter().any(|it| !reached(it, *id, follows_depends).is_disjoint(&differs));
    let changed: Vec<_> =
        new.packages.keys().copied().filter(|id| old.packages.contains_key(id) && is_changed(id)).collect();
    let indirect = changed.iter().filter(|id| !own.contains(id)).count();
    let versions = (previous.version(), state.version());
    assert_eq!(deep(previous, state), [only(new, old), only(old, new), changed], "{versions:?}");
    indirect
}

#[tokio::test]
async fn all_records_count_as_changed_only_if_the_references_differ() {
    let fixture = Fixture::new();
    let (mut producer, model) = published_catalogue(&fixture).await;
    let consumer = fixture.quiet_consumer().track_references("Package").start().await.unwrap();
    let (first, untracked) = (consumer.state(), fixture.consumer().await.state());
    assert_eq!(deep(&untracked, &first), [[0; 0]; 3]);

    let stars = MemberDeclaration::field("stars", 5, UInt32);
    producer.set_schema(schema(vec![stars.clone()]));
    model.publish(&model, &mut producer).await;
    consumer.refresh().await.unwrap();
    assert_eq!(deep(&first, &consumer.state()), [[0; 0]; 3]);

    producer.set_schema(schema(vec![stars, reference("sponsor", 6, UInt32, "Maintainer")]));
    model.publish(&model, &mut producer).await;
    consumer.refresh().await.unwrap();
    let (third, all) = (consumer.state(), [vec![], vec![], model.packages.keys().copied().collect()]);
    assert_eq!(deep(&first, &third), all);
    assert_eq!(deep(&untracked, &third), all);

    // Only the start needs the excluded reference.
    let without = fixture.quiet_consumer().track_references_except("Package", ["Source.sponsor"]);
    let without = without.start().await.unwrap();
    assert_eq!(deep(&first, &without.state()), [[0; 0]; 3]);
    without.pin(Version(1)).await.unwrap();
    assert_eq!(deep(&first, &without.state()), [[0; 0]; 3]);
}

#[tokio::test]
async fn tracking_skips_the_types_that_are_not_loaded() {
    let fixture = Fixture::new();
    let (mut producer, old) = published_catalogue(&fixture).await;
    let builder = fixture.quiet_consumer().types(["Package", "Source"]).track_references("Package");
    let consumer = builder.start().await.unwrap();
    let (previous, mut new) = (consumer.state(), old.clone());
    new.maintainers.values_mut().for_each(|person| person.name = Some("Renamed"));
    new.sources.retain(|key, _| key.0 != "c");
    new.publish(&old, &mut producer).await;
    consumer.refresh().await.unwrap();
    new.maintainers = old.maintainers.clone();
    assert!(check((&previous, &old), (&consumer.state(), &new), true) > 0);
}
