//! Timelines, events and histories.

use std::sync::Arc;

use hollowcast::announce::{Bus, InProcessBus};
use hollowcast::consumer::Memory;
use hollowcast::producer::{CycleOptions, MinimumCount};
use hollowcast::rollout::Staging;
use hollowcast::{Operator, Producer, Schema, Version};

use super::answers::{Change, Event, EventKind};
use super::*;

mod busy {
    use super::*;

    #[tokio::test]
    async fn a_timeline_has_all_versions_even_if_the_store_is_gone() {
        let airports = airports();
        let folder = tempfile::tempdir().unwrap();
        let dataset = airports.copy(folder.path());
        let options = Options {
            sources: vec![Source::Dataset(dataset)],
            state_directory: Some(folder.path().join("state")),
            ..Options::default()
        };
        let datasets = Datasets::start(options.clone()).unwrap();
        let followed = datasets.get("airports").unwrap();
        until(|| followed.current().is_ok()).await;
        until(|| datasets.events(10).len() == 4).await;
        std::fs::rename(folder.path().join("airports"), folder.path().join("gone")).unwrap();
        let timeline = followed.timeline(None, 3).await.unwrap();
        let records = timeline
            .versions
            .iter()
            .map(|version| (version.version as usize, version.types[0].records as usize));
        let expected = [4, 3, 2].map(|version| (version, airports.release(version).len()));
        assert_eq!(records.collect::<Vec<_>>(), expected);
        let older = followed.timeline(Some(2), 3).await.unwrap();
        assert_eq!(older.versions.iter().map(|version| version.version).collect::<Vec<_>>(), [1]);
        assert!(older.versions[0].snapshot_bytes.is_some() && older.versions[0].delta_bytes.is_none());
        assert_eq!((older.oldest, older.dataset.newest), (1, 4));
        // After a restart, only the version in the state directory is known.
        drop((datasets, followed));
        let datasets = Datasets::start(options).unwrap();
        let followed = datasets.get("airports").unwrap();
        until(|| followed.current().is_ok()).await;
        assert!(followed.current().unwrap().record("Airport", "EDDF").unwrap().is_some());
        let timeline = followed.timeline(None, 3).await.unwrap();
        assert_eq!(timeline.versions.iter().map(|version| version.version).collect::<Vec<_>>(), [4]);
        until(|| followed.status().problem.is_some()).await;
    }

    #[tokio::test]
    async fn holds_are_events_with_an_end() {
        let folder = tempfile::tempdir().unwrap();
        let dataset = airports().copy(folder.path());
        let bus: Arc<dyn Bus> = Arc::new(InProcessBus::new());
        let mut operator = Operator::new(&dataset, "ada").bus(&bus);
        operator.pin("", Version(2), "wrong elevations").await.unwrap();
        let options = Options {
            sources: vec![Source::Dataset(dataset)],
            state_directory: Some(folder.path().join("state")),
            bus: Some(Arc::clone(&bus)),
            ..Options::default()
        };
        let datasets = Datasets::start(options).unwrap();
        let followed = datasets.get("airports").unwrap();
        until(|| followed.current().is_ok_and(|view| view.version() == 2)).await;
        until(|| followed.status().newest == 4).await;
        let status = followed.status();
        let hold = status.hold.unwrap();
        assert_eq!((hold.version, hold.by.as_str(), hold.why.as_str()), (2, "ada", "wrong elevations"));
        assert_eq!((status.target, status.current.unwrap().version), (2, 2));
        let mut refreshes = followed.refreshes();
        operator.unpin_at("", Version(4), Staging::ByPolicy).await.unwrap();
        let mut next = async || tokio::time::timeout(PATIENCE, refreshes.recv()).await.unwrap().unwrap();
        let mut refreshed = next().await;
        if refreshed.from == 0 {
            refreshed = next().await;
        }
        assert_eq!((refreshed.from, refreshed.version), (2, 4));
        assert_eq!(followed.current().unwrap().version(), 4);
        assert_eq!(followed.status().hold, None);
        let events = followed.timeline(None, 10).await.unwrap().events;
        let [released, held] = &events[..] else { panic!("{events:?}") };
        assert!(matches!(&released.what, EventKind::Released { version: 4, by, .. } if by == "ada"));
        assert!(
            matches!(&held.what, EventKind::Held { hold: held, until } if *held == hold && *until == Some(released.at))
        );
    }

    #[tokio::test]
    async fn a_history_tells_what_changed_in_a_record() {
        let airports = airports();
        let (_state, _datasets, followed) = service(&airports).await;
        let (older, newer) = (airports.release(1), airports.release(2));
        let (code, before) =
            older.iter().find(|(code, row)| newer.get(*code).is_some_and(|after| after != *row)).unwrap();
        let history = followed.history("Airport", code, soon()).await.unwrap();
        assert!(history.is_complete);
        let Some((oldest, changes)) = history.changes.split_last() else { panic!("no changes") };
        assert!(
            matches!(&oldest.change, Change::Added { record } if airports::is_equal(&json(record), before))
        );
        let changed = changes.last().unwrap();
        assert_eq!((oldest.version, changed.version), (1, 2));
        let Change::Changed { fields } = &changed.change else { panic!("{changed:?}") };
        for field in fields {
            let value = json(field.to.as_ref().unwrap());
            let after = &newer[code][&field.field];
            assert!(
                value.as_str() == Some(after) || value.as_f64() == after.parse().ok(),
                "{field:?} is not {after}"
            );
        }
        let error = followed.history("Airport", "no such code", soon()).await.unwrap_err();
        assert_eq!(
            error.to_string(),
            "no kept version has a record of type Airport with the key no such code"
        );
    }

    #[tokio::test]
    async fn a_refused_publish_is_shown_until_the_next_version() {
        let folder = tempfile::tempdir().unwrap();
        let dataset = airports().copy(folder.path());
        let producer =
            Producer::builder(&dataset, Schema::default()).memory(Memory::Heap).writer("importer@jobs-2");
        let mut producer = producer.validator(MinimumCount::new(5)).start().await.unwrap();
        let options = CycleOptions {
            message: "nightly import".to_owned(),
            allow_empty: true,
            ..CycleOptions::default()
        };
        producer.set_schema(Schema::clone(producer.state().schema()));
        producer.cycle_with(options, |_| Ok(())).await.unwrap_err();
        producer.stop().await;
        let options = Options {
            sources: vec![Source::Dataset(dataset)],
            state_directory: Some(folder.path().join("state")),
            ..Options::default()
        };
        let datasets = Datasets::start(options).unwrap();
        let followed = datasets.get("airports").unwrap();
        until(|| followed.status().refusal.is_some()).await;
        let refusal = followed.status().refusal.unwrap();
        assert_eq!(
            (refusal.writer.as_str(), refusal.message.as_str()),
            ("importer@jobs-2", "nightly import")
        );
        assert!(refusal.reasons[0].contains('5'), "{refusal:?}");
        let events = followed.timeline(None, 1).await.unwrap().events;
        assert!(
            matches!(&events[..], [Event { what: EventKind::Refused(found), .. }] if *found == refusal),
            "{events:?}"
        );
    }
}
