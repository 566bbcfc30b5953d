//! Somebody without the key writes to the log, the hints and the reports (rules R12 and R13).

use std::fs;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use hollowcast::ErrorKind::{Invalid, Untrusted};
use hollowcast::announce::Announcement;
use hollowcast::consumer::LogEntry;
use hollowcast::identifiers::{Nonce, Sequence};
use hollowcast::internal::loader::{Chain, VersionLoader};
use hollowcast::internal::prelude::*;
use hollowcast::internal::store::ObjectName;
use hollowcast::producer::{Compression, Memory, SnapshotBuilder};
use hollowcast::rollout::{Controller, RolloutState};
use hollowcast::{Consumer, Operator, Retention, RetentionPolicy, Version, signing};

use super::site::{OWNER, STRANGER, Site, consumer, entry, fails, producer, publish, served, sign_again};
use crate::rules::fixture::Events;
use crate::support::cities::upsert;
use crate::support::waiting::Polling;

/// Expects that `running` stays at "two", that all writers stop without a trace, and that all errors have these `texts`.
async fn everyone_refuses(site: &Site, running: &Consumer, texts: &[&str]) {
    let (dataset, objects) = (site.signing(OWNER), site.paths().await);
    fails(running.refresh().await, Untrusted, texts);
    assert_eq!(served(running), "two");
    fails(site.verify().await, Untrusted, texts);
    fails(site.publish("laundered").await, Untrusted, texts);
    fails(site.operator().pin("", Version(1), "why").await, Untrusted, texts);
    fails(site.signer(OWNER).renew().await, Untrusted, texts);
    fails(site.signer(OWNER).adopt().await, Untrusted, texts);
    fails(site.signer(OWNER).turn_off().await, Untrusted, texts);
    fails(Controller::new(&dataset, "steer").step().await, Untrusted, texts);
    let policy = RetentionPolicy { versions: 1, max_age: Duration::ZERO };
    fails(Retention::new(&dataset, "keeper", policy).run(&()).await, Untrusted, texts);
    let loader = VersionLoader::open(&dataset, &Memory::Heap).unwrap();
    fails(
        SnapshotBuilder::new(loader, "builder", Compression::default()).build(None).await,
        Untrusted,
        texts,
    );
    assert_eq!(site.paths().await, objects);
}

#[tokio::test]
async fn a_version_under_the_name_of_the_producer_reaches_nobody_semantics_36() {
    let site = Site::new().await;
    let running = site.start("a").await.unwrap();
    site.forge().await;
    assert_eq!(served(&consumer(&site.keyless()).start().await.unwrap()), "forged");
    everyone_refuses(&site, &running, &["log entry 7 is not signed", "hollowcast sign URL --from"]).await;

    let events = Arc::new(Events::default());
    let new = consumer(&site.checked()).listener(Arc::clone(&events) as _).start().await.unwrap();
    assert_eq!((served(&new).as_str(), new.signed().unwrap().entry), ("two", Sequence(5)));
    assert!(events.failures()[0].contains("log entry 7"), "{:?}", events.failures());
    let listed = signing::entries(&site.checked(), 3).await.unwrap();
    let refusals: Vec<_> = listed.iter().map(|entry| entry.refusal.as_deref()).collect();
    assert_eq!(refusals, [None, Some("is not signed"), Some("is not signed")]);
    assert_eq!(listed[0].signed.as_ref().unwrap().key_name.as_deref(), Some("key-1"));
}

#[tokio::test]
async fn a_running_producer_does_not_commit_on_top_of_a_forged_entry_r13() {
    let site = Site::new().await;
    let mut running = producer(&site.signing(OWNER)).start().await.unwrap();
    site.forge().await;
    let outcome = running.incremental(|writer| upsert(writer, &[(1, "three")])).await;
    fails(outcome, Untrusted, &["log entry 8"]);
    assert_eq!(site.tail().await.sequence, Sequence(8));
}

#[tokio::test]
async fn a_forged_pin_and_a_skipped_canary_move_nobody() {
    for skips_canary in [false, true] {
        let site = Site::new().await;
        site.operator().set_policy(Some("canary:1h,100%".parse().unwrap())).await.unwrap();
        site.publish("three").await.unwrap();
        let (running, signed) = (site.start("a").await.unwrap(), site.get(entry(8)).await);
        site.strip().await;
        let mut forger = Operator::new(&site.keyless(), "ops");
        let forged =
            if skips_canary { forger.promote("fine").await } else { forger.pin("", Version(1), "old").await };
        assert_ne!(forged.unwrap().entry.target("").version(), Version(2));
        site.put(entry(8), signed).await;
        everyone_refuses(&site, &running, &["log entry 9 is not signed"]).await;
        assert_eq!(served(&site.start("new").await.unwrap()), "two");
    }
}

#[tokio::test]
async fn a_signature_that_is_stripped_altered_replaced_or_moved_is_refused_r12() {
    let site = Site::new().await;
    let running = site.start("a").await.unwrap();
    site.publish("three").await.unwrap();
    let signed = site.get(entry(7)).await;
    site.strip().await;
    let flipped = |at: usize| {
        let mut bytes = signed.clone();
        bytes[at] ^= 1;
        bytes
    };
    let mut replaced = signed.clone();
    sign_again(&mut replaced, STRANGER);
    let writer = signed.windows(8).position(|bytes| bytes == b"importer").unwrap();
    for (bytes, reason) in [
        (site.get(entry(7)).await, "is not signed"),
        (flipped(signed.len() - 9), "does not fit its signature"),
        (flipped(signed.len() - 104), "does not fit its signature"),
        (flipped(writer), "does not fit its signature"),
        (replaced, "is signed with MCowBQYD"),
        (site.get(entry(3)).await, "does not fit its signature"),
        (b"garbage".to_vec(), "is not signed"),
        (vec![0; 70_000], "is not signed"),
    ] {
        site.put(entry(7), bytes).await;
        everyone_refuses(&site, &running, &[&format!("log entry 7 {reason}")]).await;
        assert_eq!(served(&consumer(&site.checked()).start().await.unwrap()), "two");
        assert!(signing::entries(&site.checked(), 1).await.unwrap()[0].refusal.is_some());
    }
    site.put(entry(7), signed).await;
    running.refresh().await.unwrap();
    assert_eq!(served(&running), "three");
}

#[tokio::test]
async fn the_highest_number_blocks_the_log_only_until_it_is_deleted() {
    let site = Site::new().await;
    let (running, highest) = (site.start("a").await.unwrap(), 1 << 53);
    let (sequence, recent) = (Sequence(highest), vec![Nonce::default(); 256]);
    let forged = LogEntry { sequence, recent, signatures: Vec::new(), ..site.tail().await };
    site.put(entry(highest), forged.encode().unwrap().bytes.to_vec()).await;
    everyone_refuses(&site, &running, &["log entry 9007199254740992"]).await;
    assert_eq!(served(&site.start("new").await.unwrap()), "two");
    let repaired = site.signer(OWNER).repair(Sequence(5), None).await;
    fails(repaired, Invalid, &["delete log/00009007199254740992"]);

    site.delete_entries([highest]).await;
    site.publish("three").await.unwrap();
    running.refresh().await.unwrap();
    assert_eq!(served(&running), "three");
}

#[tokio::test]
async fn an_old_log_takes_no_host_back_that_has_seen_a_newer_one_semantics_36() {
    let site = Site::new().await;
    let running = site.start("a").await.unwrap();
    publish(producer(&site.signing(OWNER)).memory(site.host("writer")), "three").await.unwrap();
    running.refresh().await.unwrap();
    site.delete_entries(6..=7).await;
    let texts = ["log entry 5 does not build on entry 7", "--above 7"];
    fails(running.refresh().await, Untrusted, &texts);
    drop(running);
    let restarted = site.start("a").await.unwrap();
    fails(restarted.refresh().await, Untrusted, &texts);
    assert_eq!((served(&restarted).as_str(), restarted.signed().unwrap().entry), ("three", Sequence(7)));
    fails(producer(&site.signing(OWNER)).memory(site.host("writer")).start().await, Untrusted, &texts);

    let new = site.start("new").await.unwrap();
    assert_eq!((served(&new).as_str(), new.signed().unwrap().at), ("two", site.tail().await.at));
    site.keyless().delete(&ObjectName::AnnouncedHint).await.unwrap();
    site.verify().await.unwrap();
    site.trust(&[OWNER], 6);
    fails(site.start("newer").await, Untrusted, &["below min_entry = 6"]);
    fails(site.verify().await, Untrusted, &["below min_entry = 6"]);
}

#[tokio::test]
async fn the_position_is_recorded_before_the_program_sees_a_version() {
    let site = Site::new().await;
    let (folder, seen) = (site.folder.path().join("a/signed/positions"), Arc::new(Mutex::new(Vec::new())));
    let position = move || fs::read(fs::read_dir(&folder).unwrap().next().unwrap().unwrap().path()).unwrap();
    let (read, note) = (position.clone(), Arc::clone(&seen));
    let builder = consumer(&site.checked()).memory(site.host("a")).accept(move |_, _| {
        note.lock().unwrap().push(read());
        Ok(())
    });
    let running = builder.start().await.unwrap();
    let first = position();
    site.publish("three").await.unwrap();
    running.refresh().await.unwrap();
    assert_ne!(first, position());
    assert_eq!(*seen.lock().unwrap(), [first, position()]);
}

#[tokio::test]
async fn all_users_of_a_dataset_refuse_an_old_log_that_one_of_them_would() {
    let site = Site::new().await;
    let dataset = site.signing(OWNER);
    publish(producer(&dataset), "three").await.unwrap();
    site.delete_entries(6..=7).await;
    let texts = ["log entry 5 does not build on entry 7"];
    fails(Chain::open(&dataset).await, Untrusted, &texts);
    fails(Retention::new(&dataset, "keeper", RetentionPolicy::default()).run(&()).await, Untrusted, &texts);
    fails(signing::Signer::new(&dataset, "ops").renew().await, Untrusted, &texts);
}

#[tokio::test]
async fn withheld_entries_show_in_the_signed_time() {
    let site = Site::new().await;
    let running = site.start("a").await.unwrap();
    let (before, hint) = (running.signed().unwrap(), site.get(ObjectName::AnnouncedHint).await);
    site.publish("three").await.unwrap();
    site.delete_entries(6..=7).await;
    site.put(ObjectName::AnnouncedHint, hint).await;
    running.refresh().await.unwrap();
    site.verify().await.unwrap();
    assert_eq!((served(&running).as_str(), running.signed().as_ref()), ("two", Some(&before)));
    assert_eq!(signing::newest(&site.checked()).await.unwrap(), Some(before));
    assert_eq!(signing::newest(&site.keyless()).await.unwrap(), None);
}

#[tokio::test]
async fn another_dataset_is_refused_even_with_the_same_key() {
    let (unsigned, same_key) = (Site::empty(), Site::new().await);
    publish(producer(&unsigned.keyless()), "other").await.unwrap();
    same_key.publish("other").await.unwrap();
    for other in [unsigned, same_key] {
        let site = Site::new().await;
        let running = site.start("a").await.unwrap();
        let ids = [site.tail().await.dataset.to_string(), other.tail().await.dataset.to_string()];
        site.replace_by(&other).await;
        everyone_refuses(&site, &running, &[&ids[0], &ids[1]]).await;
        fails(site.start("new").await, Untrusted, &ids);
    }
}

#[tokio::test]
async fn a_forged_announcement_only_leads_to_the_log() {
    let site = Site::new().await;
    let mut forged = Announcement::last(&site.keyless()).await.unwrap().unwrap();
    forged.target = Version(1);
    for sequence in [3, 99] {
        forged.sequence = Sequence(sequence);
        site.put(ObjectName::AnnouncedHint, forged.encode().unwrap()).await;
        let events = Arc::new(Events::default());
        let new = consumer(&site.checked()).listener(Arc::clone(&events) as _).start().await.unwrap();
        assert_eq!((served(&new).as_str(), events.failures()), ("two", Vec::new()));
    }
}

#[tokio::test]
async fn a_forged_report_can_only_make_the_controller_take_a_version_back() {
    let site = Site::new().await;
    site.operator().set_policy(Some("canary:1h,100%".parse().unwrap())).await.unwrap();
    site.publish("three").await.unwrap();
    let canary = consumer(&site.checked()).ring("canary").start().await.unwrap();
    assert_eq!(served(&canary), "three");
    let forger = consumer(&site.keyless()).name("shop").ring("canary").start().await.unwrap();
    forger.report_problem("made up");

    let mut controller = Controller::new(&site.signing(OWNER), "steer");
    let taken_back = Polling::every_ms(20).until(async || {
        let state = controller.step().await.unwrap().entry.rollout.unwrap().state;
        if state == RolloutState::TakenBack { Ok(()) } else { Err(state) }
    });
    taken_back.await.expect("the version is taken back");
    canary.refresh().await.unwrap();
    assert_eq!(served(&canary), "two");
    site.verify().await.unwrap();
}

mod busy {
    use super::*;

    #[tokio::test]
    async fn a_deleted_take_back_is_missed_by_those_who_saw_it_even_after_a_restart() {
        let site = Site::new().await;
        let (saw_it, slept) = (site.start("a").await.unwrap(), site.start("b").await.unwrap());
        // This entry moves no consumer, so only the position records it.
        site.operator().pin("", Version(2), "no further").await.unwrap();
        saw_it.refresh().await.unwrap();
        drop(saw_it);
        site.delete_entries([6]).await;
        site.publish("three").await.unwrap();
        site.verify().await.unwrap();

        let saw_it = site.start("a").await.unwrap();
        fails(saw_it.refresh().await, Untrusted, &["log entry 7 does not build on entry 6"]);
        slept.refresh().await.unwrap();
        assert_eq!([served(&saw_it), served(&slept)], ["two", "three"]);

        let mut signer = site.signer(OWNER);
        for _ in 0..LogEntry::RECENT {
            signer.renew().await.unwrap();
        }
        fails(saw_it.refresh().await, Untrusted, &["log entry 263 does not build on entry 6"]);
        drop(saw_it);
        fails(site.start("a").await.unwrap().refresh().await, Untrusted, &["log entry 263"]);
    }
}
