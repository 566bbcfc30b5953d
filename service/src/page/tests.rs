//! Views of made-up answers that are hard to cause with real datasets.

use std::collections::BTreeMap;
use std::sync::Arc;

use hollowcast_records::Field;
use hollowcast_runtime::status::Diagnosis;
use serde_json::value::RawValue;

use super::subject::Subject;
use super::visit::Parameters;
use super::words::Clock;
use super::{difference, record, timeline};
use crate::read::Signers;
use crate::read::answers::{
    Change, ChangeCounts, DatasetStatus, Difference, Event, EventKind, Hold, HoldReason, KeyedChange,
    Problem, RecordChange, RecordHistory, Rollout, RolloutState, Time, Timeline, TypeDifference, TypeSummary,
    VersionSummary,
};
use crate::read::links::{Links, Referrers, Targets};

const HOSTILE: &str = "\"><script>alert(1)</script>&lt;\u{202e}";

fn time(text: &str) -> Time {
    Time(humantime::parse_rfc3339(text).unwrap())
}

fn raw(value: serde_json::Value) -> Box<RawValue> {
    serde_json::value::to_raw_value(&value).unwrap()
}

fn version(number: u64, created_at: &str, changed: u64) -> VersionSummary {
    let changes = Some(ChangeCounts { added: 0, removed: 0, changed });
    VersionSummary {
        version: number,
        created_at: Some(time(created_at)),
        writer: "importer@jobs-2".to_owned(),
        message: format!("Release {number}"),
        tags: BTreeMap::new(),
        is_break: false,
        types: vec![TypeSummary { name: "Airport".to_owned(), records: 28_291, changes }],
        delta_bytes: Some(1_024),
        snapshot_bytes: None,
        restores: None,
    }
}

/// Version 15 restored version 13. Readers were held at 13 before.
fn timeline_with_undo() -> Timeline {
    let mut undo = version(15, "2026-12-15T17:15:31Z", 26_886);
    undo.restores = Some(13);
    let hold = Hold {
        ring: String::new(),
        version: 13,
        by: "operator@desk-7".to_owned(),
        why: "elevations are in metres".to_owned(),
        reason: HoldReason::Pinned,
        is_held_back: false,
    };
    let until = Some(time("2026-12-15T17:16:11Z"));
    let versions =
        vec![undo, version(14, "2026-12-15T16:48:21Z", 26_886), version(13, "2026-12-15T02:10:08Z", 186)];
    Timeline {
        dataset: status(versions[0].clone()),
        events: vec![Event { at: time("2026-12-15T17:06:02Z"), what: EventKind::Held { hold, until } }],
        versions,
        oldest: 1,
        served: [("02:10:08", 13), ("16:48:21", 14), ("17:06:02", 13), ("17:16:11", 15)]
            .map(|(at, version)| (time(&format!("2026-12-15T{at}Z")), vec![version]))
            .into(),
    }
}

fn status(current: VersionSummary) -> DatasetStatus {
    DatasetStatus {
        name: "airports".to_owned(),
        url: "s3://refdata/prod/airports".to_owned(),
        newest: current.version,
        target: current.version,
        current: Some(current),
        hold: None,
        other_holds: Vec::new(),
        rollout: None,
        memory_bytes: 4_089_446,
        confirmed_at: Some(time("2026-12-17T07:27:00Z")),
        problem: None,
        retired_states: 0,
        refusal: None,
    }
}

fn subject(dataset: DatasetStatus) -> Subject {
    Subject::new(dataset, None, true, Clock(time("2026-12-17T07:30:00Z").0))
}

/// Returns the text that people see, with single spaces.
fn text(markup: maud::Html) -> String {
    let html = markup.into_string();
    let without_tags: String =
        html.split('<').map(|part| part.split_once('>').map_or("", |(_, text)| text)).collect();
    without_tags.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
fn an_undone_version_says_how_long_readers_had_it() {
    let timeline = timeline_with_undo();
    let subject = subject(timeline.dataset.clone());
    let shown = text(timeline::page(
        &subject,
        &timeline,
        &Diagnosis::default(),
        &Signers::default(),
        &Ok(None),
        &timeline::Marks::default(),
        None,
    ));
    assert!(shown.contains("Version 15 is 38 hours old. Consumers follow the newest version."), "{shown}");
    assert!(shown.contains("Release 14 Undone after 17 min"), "{shown}");
    assert!(shown.contains("Pinned at version 13 for 10 min: elevations are in metres"), "{shown}");
    assert!(!shown.contains("Release 13 Undone"), "{shown}");
}

#[test]
fn a_version_that_was_taken_back_does_not_wait_for_an_unpin() {
    let mut timeline = timeline_with_undo();
    let [plan, ring, by, why] = ["canary:1m,100%", "canary", "controller", "too slow"].map(str::to_owned);
    let hold = Hold {
        ring: String::new(),
        version: 14,
        by: by.clone(),
        why: why.clone(),
        reason: HoldReason::TakenBack,
        is_held_back: false,
    };
    let rollout =
        Rollout { number: 40, version: 15, before: 14, plan, ring, state: RolloutState::TakenBack, by, why };
    timeline.dataset =
        DatasetStatus { hold: Some(hold), rollout: Some(rollout), ..status(timeline.versions[1].clone()) };
    let shown = text(timeline::page(
        &subject(timeline.dataset.clone()),
        &timeline,
        &Diagnosis::default(),
        &Signers::default(),
        &Ok(None),
        &timeline::Marks::default(),
        None,
    ));
    assert!(shown.contains("The rollout of a newer version was aborted."), "{shown}");
    assert!(shown.contains("Release 15 Aborted") && !shown.contains("unpin"), "{shown}");
}

#[test]
fn a_silent_store_is_told_with_its_time() {
    let mut dataset = timeline_with_undo().dataset;
    let since = time("2026-12-17T07:27:02Z");
    dataset.problem =
        Some(Problem { message: "connection refused".to_owned(), is_damaged: false, is_empty: false, since });
    let timeline = Timeline { dataset, ..timeline_with_undo() };
    let shown = text(timeline::page(
        &subject(timeline.dataset.clone()),
        &timeline,
        &Diagnosis::default(),
        &Signers::default(),
        &Ok(None),
        &timeline::Marks::default(),
        None,
    ));
    assert!(shown.contains("Version 15 is 38 hours old, and was the newest 3 minutes ago."), "{shown}");
    assert!(shown.contains("connection refused"), "{shown}");
}

#[test]
fn a_single_changed_field_is_named() {
    let fields = vec![Field {
        field: "elevation".to_owned(),
        from: Some(raw(364.into())),
        to: Some(raw(110.9.into())),
    }];
    let airports = TypeDifference {
        name: "Airport".to_owned(),
        key: vec!["icao".to_owned()],
        key_change: None,
        counts: ChangeCounts { added: 0, removed: 0, changed: 26_886 },
        compared: 26_886,
        fields: vec![crate::read::answers::FieldCount { field: "elevation".to_owned(), records: 26_886 }],
        changed: vec![KeyedChange { key: "EDDF".to_owned(), change: Change::Changed { fields } }],
        added: Vec::new(),
        removed: Vec::new(),
        next: None,
    };
    let difference = Difference { from: 13, to: 14, types: vec![airports], _memory: Arc::default() };
    let timeline = timeline_with_undo();
    let (subject, excerpt) =
        (&subject(timeline.dataset.clone()), &difference::excerpt(&Parameters::default()));
    let shown = text(
        difference::Comparison { subject, difference: &difference, excerpt, skipped: 0 }.page(&timeline),
    );
    assert!(shown.contains("Only elevation changed, in 26,886 of 28,291 records."), "{shown}");
    assert!(
        shown.contains("Version 14 was undone by version 15. Consumers served it for 17 minutes."),
        "{shown}"
    );
}

#[test]
fn hostile_records_stay_text() {
    let record = raw(serde_json::json!({
        HOSTILE: HOSTILE, "name": HOSTILE, "list": [{ HOSTILE: HOSTILE }], "link": "javascript:alert(1)",
    }));
    let field = Field { field: HOSTILE.to_owned(), from: Some(record.clone()), to: None };
    let change = |version, change| RecordChange {
        version,
        at: time("2026-12-15T17:06:02Z"),
        writer: HOSTILE.to_owned(),
        message: HOSTILE.to_owned(),
        change,
    };
    let changes = vec![
        change(15, Change::Changed { fields: vec![field] }),
        change(14, Change::Added { record: record.clone() }),
    ];
    let history = RecordHistory { changes, oldest: 1, is_complete: true, _memory: Arc::default() };
    let hostile = || HOSTILE.to_owned();
    let links = Links {
        targets: vec![Targets {
            field: hostile(),
            type_name: hostile(),
            keys: vec![(hostile(), true)],
            more: 1,
        }],
        referrers: vec![Referrers { field: hostile(), type_name: hostile(), filter: hostile() }],
    };
    let shown = record::Record {
        type_name: HOSTILE,
        key: HOSTILE,
        version: 15,
        content: Some(&record),
        links: &links,
        history: &history,
        history_error: None,
    };
    let html = shown.page(&subject(timeline_with_undo().dataset), maud::html! {}).into_string();
    // The page has one script of its own.
    assert_eq!(html.matches("<script").count(), 1, "{html}");
    assert!(!html.contains("alert(1)</script"), "{html}");
    assert!(!html.contains("href=\"javascript"), "{html}");
}

#[test]
fn examples_of_filters_prefer_short_values_outside_the_key() {
    let record = r#"{"id":1,"a.b":2,"note":"far too long to be shown as a hint","tags":[],"last name":"De Wit","kg":7.5,"pet":null}"#;
    let filters = super::examples::filters(serde_json::from_str(record).unwrap(), &["id".to_owned()]);
    let filters: Vec<_> = filters.iter().map(ToString::to_string).collect();
    assert_eq!(filters, [r#""last name"="De Wit""#, "kg>=7.5", "pet=null"]);
}
