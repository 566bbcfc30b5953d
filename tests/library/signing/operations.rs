//! Adoption, renewal, repair, rotation, revocation and the end of signing.

use std::fs;
use std::time::Duration;

use hollowcast::ErrorKind::{Conflict, Fenced, Invalid, NotFound, Untrusted};
use hollowcast::consumer::RefreshRoute;
use hollowcast::identifiers::Sequence;
use hollowcast::internal::loader::Chain;
use hollowcast::producer::TakeoverPolicy;
use hollowcast::signing::Signer;
use hollowcast::tools::{VerifyOptions, verify};
use hollowcast::{Operator, Retention, RetentionPolicy, Version};

use super::site::{OWNER, SECOND, STRANGER, Site, consumer, entry, fails, producer, publish, served};
use crate::rules::fixture::grow;
use crate::support::cities::{cities, upsert};
use crate::support::releases::release_newest;

#[tokio::test]
async fn an_adoption_signs_the_newest_version_while_consumers_without_keys_follow() {
    let site = Site::empty();
    for name in ["one", "two"] {
        publish(producer(&site.keyless()), name).await.unwrap();
    }
    let keyless = consumer(&site.keyless()).start().await.unwrap();
    let mut signer = Signer::new(&site.keyless().with_signing_key(site.key(OWNER)), "ops");
    let mut operator = Operator::new(&site.keyless(), "ops");
    operator.pin("canary", Version(1), "why").await.unwrap();
    fails(signer.adopt().await, Conflict, &["a pin"]);
    operator.unpin("canary").await.unwrap();

    let (first, again) = (signer.adopt().await.unwrap(), signer.adopt().await.unwrap());
    assert_eq!(
        (first.is_new, again.is_new, &first.table, &first.entry),
        (true, false, &again.table, &again.entry)
    );
    let stranger = site.keyless().with_signing_key(site.key(STRANGER));
    fails(Signer::new(&stranger, "ops").adopt().await, Untrusted, &["is signed with"]);
    fs::write(site.trust_file(), first.table).unwrap();
    let checked = site.start("a").await.unwrap();
    assert_eq!((checked.read().version(), cities(&checked.read())), (Version(3), cities(&keyless.read())));

    site.publish("four").await.unwrap();
    for consumer in [&keyless, &checked] {
        consumer.refresh().await.unwrap();
        assert_eq!(served(consumer), "four");
    }
    assert_eq!(site.verify().await.unwrap().versions, 2);
    assert_eq!(verify(&site.keyless(), VerifyOptions::default()).await.unwrap().versions, 4);
    fails(checked.pin(Version(2)).await, NotFound, &["before the dataset was signed"]);
    fails(site.operator().pin("", Version(1), "why").await, NotFound, &["before the dataset was signed"]);
    keyless.pin(Version(1)).await.unwrap();
    let young = RetentionPolicy { versions: 1, ..RetentionPolicy::default() };
    assert_eq!(
        Retention::new(&site.signing(OWNER), "keeper", young).run(&()).await.unwrap().oldest,
        Version(1)
    );
}

#[tokio::test]
async fn a_repair_voids_forged_entries_for_consumers_with_and_without_keys() {
    let site = Site::new().await;
    let mut old = producer(&site.signing(OWNER)).start().await.unwrap();
    let (running, keyless) =
        (site.start("a").await.unwrap(), consumer(&site.keyless()).start().await.unwrap());
    site.forge().await;
    keyless.refresh().await.unwrap();
    assert_eq!(served(&keyless), "forged");

    let mut signer = site.signer(OWNER);
    fails(signer.repair(Sequence(8), None).await, Untrusted, &["log entry 8 is not signed"]);
    fails(signer.repair(Sequence(20), None).await, NotFound, &["no log entry 20"]);
    assert_eq!(signer.valid_entry(Sequence(6)).await.unwrap().latest_version(), Version(2));
    assert_eq!(signer.repair(Sequence(6), None).await.unwrap().sequence, Sequence(9));
    fails(old.incremental(|writer| upsert(writer, &[(1, "late")])).await, Fenced, &["log entry 9"]);
    for consumer in [&running, &keyless] {
        consumer.refresh().await.unwrap();
        assert_eq!(served(consumer), "two");
    }
    site.publish("three").await.unwrap();
    assert_eq!(running.refresh().await.unwrap().route, Some(RefreshRoute::Delta));
    assert_eq!(served(&running), "three");
    site.verify().await.unwrap();
}

#[tokio::test]
async fn a_repair_must_be_above_all_that_hosts_have_accepted() {
    let site = Site::new().await;
    let running = site.start("a").await.unwrap();
    site.delete_entries(4..=5).await;
    site.signer(OWNER).repair(Sequence(3), None).await.unwrap();
    fails(running.refresh().await, Untrusted, &["--above 5"]);
    site.signer(OWNER).repair(Sequence(3), Some(Sequence(5))).await.unwrap();
    // The next producer need not wait, and the host sees the repair only through later entries.
    publish(producer(&site.signing(OWNER)).takeover(TakeoverPolicy::Refuse), "new").await.unwrap();
    running.refresh().await.unwrap();
    assert_eq!((running.read().version(), served(&running).as_str()), (Version(2), "new"));
}

#[tokio::test]
async fn keys_rotate_without_a_restart() {
    let site = Site::new().await;
    let (running, key) = (site.start("a").await.unwrap(), site.folder.path().join("current.pem"));
    fs::copy(site.key(OWNER), &key).unwrap();
    let mut producer = producer(&site.checked().with_signing_key(&key)).start().await.unwrap();
    fails(site.signer(SECOND).renew().await, Invalid, &["does not list this writer's key"]);

    site.trust(&[OWNER, SECOND], 0);
    fs::copy(site.key(SECOND), &key).unwrap();
    assert_eq!(site.signer(SECOND).renew_if_older(Duration::from_secs(3600)).await.unwrap(), None);
    site.signer(SECOND).renew_if_older(Duration::ZERO).await.unwrap().unwrap();
    assert_eq!(running.refresh().await.unwrap().route, None);
    assert_eq!(running.signed().unwrap().key_name.as_deref(), Some("key-2"));

    site.trust(&[SECOND], 0);
    producer.incremental(|writer| upsert(writer, &[(1, "three")])).await.unwrap();
    running.refresh().await.unwrap();
    assert_eq!([served(&running), served(&site.start("new").await.unwrap())], ["three", "three"]);
    site.verify().await.unwrap();
}

#[tokio::test]
async fn a_revoked_key_loses_its_versions_and_its_positions() {
    let site = Site::new().await;
    for name in ["stolen", "stolen again"] {
        site.publish(name).await.unwrap();
    }
    let running = site.start("a").await.unwrap();
    drop(site.start("b").await.unwrap());
    site.trust(&[OWNER, SECOND], 0);
    let with_both = site.folder.path().join("both.toml");
    fs::copy(site.trust_file(), &with_both).unwrap();

    site.trust(&[SECOND], 0);
    let restarted = site.start("b").await.unwrap();
    for consumer in [&running, &restarted] {
        fails(consumer.refresh().await, Untrusted, &["log entry 9 is signed with"]);
        assert_eq!(served(consumer), "stolen again");
    }
    // The repair is below the entry that the hosts have accepted from the thief.
    site.delete_entries(6..=9).await;
    Signer::new(&site.signing(SECOND).with_trust(with_both), "ops").repair(Sequence(5), None).await.unwrap();
    site.trust(&[SECOND], 6);
    for consumer in [&running, &restarted] {
        consumer.refresh().await.unwrap();
        assert_eq!(served(consumer), "two");
    }
    drop(restarted);
    site.delete_entries([6]).await;
    assert_eq!(served(&site.start("b").await.unwrap()), "two");
}

#[tokio::test]
async fn after_a_repair_no_state_from_before_is_used_even_if_its_hashes_fit() {
    let site = Site::new().await;
    let running = site.start("a").await.unwrap();
    site.signer(OWNER).repair(Sequence(5), None).await.unwrap();
    assert_eq!(running.refresh().await.unwrap().route, Some(RefreshRoute::Snapshot));
    assert_eq!(running.refresh().await.unwrap().route, None);
}

#[tokio::test]
async fn signing_ends_only_on_purpose() {
    let site = Site::new().await;
    let running = site.start("a").await.unwrap();
    fails(publish(producer(&site.keyless()), "x").await, Invalid, &["is signed", "HOLLOWCAST_SIGNING_KEY"]);
    site.signer(OWNER).turn_off().await.unwrap();
    publish(producer(&site.keyless()), "three").await.unwrap();
    fails(running.refresh().await, Untrusted, &["is not signed"]);

    fs::write(site.trust_file(), "[places]\nunsigned = true\n").unwrap();
    fails(running.refresh().await, Untrusted, &["restart"]);
    assert_eq!([served(&running), served(&site.start("a").await.unwrap())], ["two", "three"]);
    site.publish("four").await.unwrap();
    assert_eq!(site.get(entry(10)).await[..4], [0; 4], "an unsigned entry has one segment");
}

mod busy {
    use super::*;

    #[tokio::test]
    async fn all_writers_carry_the_digests_along_a_long_chain() {
        let site = Site::new().await;
        let builder = producer(&site.signing(OWNER)).background_snapshots(true).snapshot_every(100);
        let mut producer = builder.start().await.unwrap();
        grow(&mut producer, 270).await;
        producer.rollback(Version(1)).await.unwrap();
        producer.stop().await;
        let running = site.start("a").await.unwrap();
        assert_eq!(served(&running), "one");

        site.operator().pin("", Version(2), "why").await.unwrap();
        running.refresh().await.unwrap();
        assert_eq!(served(&running), "two");
        release_newest(&mut site.operator()).await;
        let old = site.tail().await.snapshots[0].version;
        let chain = Chain::open(&site.keyless()).await.unwrap();
        let reference = chain.find(Some(old)).await.unwrap();
        assert_eq!(Chain::open(&site.checked()).await.unwrap().readable([reference]).await.len(), 1);

        let policy = RetentionPolicy { versions: 30, max_age: Duration::ZERO };
        let report = Retention::new(&site.signing(OWNER), "keeper", policy).run(&()).await.unwrap();
        assert!(report.floor > old);
        running.refresh().await.unwrap();
        assert_eq!(served(&running), "one");
        site.verify().await.unwrap();
    }
}

#[tokio::test(start_paused = true)]
async fn an_adoption_keeps_the_hold_of_a_rollback_semantics_21() {
    let site = Site::empty();
    for name in ["good", "bad"] {
        publish(producer(&site.keyless()), name).await.unwrap();
    }
    producer(&site.keyless()).start().await.unwrap().rollback(Version(1)).await.unwrap();
    site.adopt().await;
    site.publish("bad").await.unwrap();
    assert_eq!(served(&site.start("a").await.unwrap()), "good");
}
