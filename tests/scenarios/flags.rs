//! A thread evaluates two flags that belong together, while they are flipped, pinned and rolled back.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use hollowcast::announce::InProcessBus;
use hollowcast::collections::{MapView, SetView};
use hollowcast::consumer::{Memory, Refresh, RefreshListener, RefreshRoute};
use hollowcast::producer::ChangedRecords;
use hollowcast::rollout::Staging;
use hollowcast::state::TypedTable;
use hollowcast::{Consumer, Operator, Producer, Result, Schema, State, Store, Version};

use crate::generated::flags_capnp::{flag, override_};
use crate::reader::Reader;

/// Gives the new checkout to `percent` of the users, and the old one to the others. Each percent adds an override.
async fn publish(producer: &mut Producer, percent: u8) -> Result<Version> {
    let cycle = producer.incremental(|writer| {
        [("new", 0..percent), ("old", percent..100)].into_iter().try_for_each(|(name, share)| {
            writer.upsert::<flag::Owned>(|mut flag| {
                flag.set_name(name);
                flag.set_from_percent(share.start);
                flag.set_to_percent(share.end);
                flag.set_segments(&["staff", "beta"]).unwrap();
                let mut overrides = flag.init_overrides(percent.into());
                for (at, user) in (0..).zip((0..percent).rev()) {
                    overrides.reborrow().get(at).set_user(user.into());
                    overrides.reborrow().get(at).set_is_on(user % 2 == 0);
                }
            })
        })
    });
    Ok(cycle.await?.version())
}

/// Checks that both flags are from one call of [`publish`], and returns its `percent`.
fn percent_in(flags: &TypedTable<flag::Owned, String>, state: &State) -> u8 {
    let percent = flags.get(state, "new").unwrap().get_to_percent();
    assert_eq!(flags.len(state), 2);
    for (name, share) in [("new", 0..percent), ("old", percent..100)] {
        let flag = flags.get(state, name).unwrap();
        assert_eq!(flag.get_from_percent()..flag.get_to_percent(), share, "each user has one checkout");
        let segments = SetView::new(flag.get_segments().unwrap());
        assert_eq!(
            ["beta", "others", "staff"].map(|name| segments.contains(name).unwrap()),
            [true, false, true]
        );
        let overrides = MapView::new(flag.get_overrides().unwrap(), |entry| Ok(entry.get_user()));
        for user in 0..=100_u64 {
            let expected = (user < percent.into()).then_some(user % 2 == 0);
            assert_eq!(overrides.get(&user).unwrap().map(override_::Reader::get_is_on), expected);
        }
    }
    percent
}

/// The route and the fetched bytes of the latest move to each version.
#[derive(Default)]
struct Moves(Mutex<BTreeMap<Version, (RefreshRoute, u64)>>);

impl RefreshListener for Moves {
    fn refreshed(&self, refresh: &Refresh) {
        self.0
            .lock()
            .unwrap()
            .extend(refresh.route.map(|route| (refresh.to, (route, refresh.fetched_bytes))));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_reader_never_mixes_versions_during_flips_a_pin_and_a_rollback() {
    let (dataset, bus) = (Store::memory().dataset("flags").unwrap(), InProcessBus::new());
    let is_gradual = ChangedRecords::new("no flag goes from 0 to 100 %", "Flag", |change| {
        let ends =
            [change.before(), change.after()].map(|row| Some(row?.typed::<flag::Owned>().get_to_percent()));
        ends != [Some(0), Some(100)]
    });
    let producer = Producer::builder(&dataset, Schema::of::<flag::Owned>().unwrap()).memory(Memory::Heap);
    let mut producer = producer.bus(&bus).validator(is_gradual).start().await.unwrap();
    let first = publish(&mut producer, 0).await.unwrap();
    let refusal = publish(&mut producer, 100).await.unwrap_err().to_string();
    assert!(refusal.contains("no flag goes from 0 to 100 %") && producer.version() == first, "{refusal}");

    let moves = Arc::new(Moves::default());
    let consumer = Consumer::builder(&dataset).memory(Memory::Heap).bus(&bus).listener(moves.clone());
    let consumer = consumer.start().await.unwrap();
    let (flags, of_thread) = (consumer.table().unwrap(), consumer.table().unwrap());
    let reader = Reader::start(consumer, move |state| _ = percent_in(&of_thread, state));
    let serves = async |version: Version, percent: u8| {
        reader.reaches(version).await;
        assert_eq!(percent_in(&flags, &reader.consumer.read()), percent, "version {version}");
    };
    for percent in [80, 20, 81, 21, 82] {
        serves(publish(&mut producer, percent).await.unwrap(), percent).await;
    }

    let good = producer.version();
    serves(publish(&mut producer, 60).await.unwrap(), 60).await;
    let mut operator = Operator::new(&dataset, "release desk").bus(&bus);
    operator.pin("", good, "the checkout is broken").await.unwrap();
    serves(good, 82).await;
    let fixed = publish(&mut producer, 5).await.unwrap();
    assert_eq!(reader.consumer.refresh().await.unwrap().to, good);
    assert_eq!(moves.0.lock().unwrap()[&good], (RefreshRoute::Kept, 0));
    operator.unpin_at("", fixed, Staging::ByPolicy).await.unwrap();
    serves(fixed, 5).await;

    serves(producer.rollback(first).await.unwrap().version(), 0).await;
    assert!(moves.0.lock().unwrap().keys().copied().eq((1..=9).map(Version)), "each version was served");
    reader.stop();
}
