//! Mirrors of signed datasets.

use std::sync::Arc;

use hollowcast::announce::{Bus, InProcessBus};
use hollowcast::identifiers::Sequence;
use hollowcast::internal::mirror::{Mirror, promote};
use hollowcast::internal::prelude::*;
use hollowcast::internal::rules::{self, Rule};
use hollowcast::internal::store::ObjectKind;
use hollowcast::signing::Signer;
use hollowcast::tools::{VerifyOptions, verify};
use hollowcast::{ErrorKind, Store};

use super::site::{OWNER, Site, consumer, entry, fails, producer, publish, served};

#[tokio::test]
async fn a_mirror_copies_only_what_is_signed_follows_a_repair_and_is_promoted_by_one_r12() {
    let site = Site::empty();
    publish(producer(&site.keyless()), "unsigned").await.unwrap();
    rules::change(&site.keyless(), "ops", "", &|_| Ok(vec![Rule::from("min-count 1")])).await.unwrap();
    site.adopt().await;
    let to = Store::memory().dataset("places").unwrap();
    let checked = || to.clone().with_trust(site.trust_file());
    let mut mirror = Mirror::new(&site.checked(), &to).unwrap();
    let first = mirror.copy().await.unwrap();
    assert_eq!(to.list(ObjectKind::Manifests, None).await.unwrap().len(), 1);
    assert_eq!(to.find(&entry(2), 1 << 16).await.unwrap(), None);
    assert_eq!(rules::read(&checked()).await.unwrap().unwrap().rules, [Rule::from("min-count 1")]);
    verify(&checked(), VerifyOptions::default()).await.unwrap();

    site.forge().await;
    let forged = site.tail().await.sequence;
    fails(mirror.copy().await, ErrorKind::Untrusted, &["entry"]);
    fails(
        Mirror::new(&site.checked(), &to).unwrap().accept_replaced(true).copy().await,
        ErrorKind::Untrusted,
        &["entry"],
    );
    site.signer(OWNER).repair(first.entry.sequence, None).await.unwrap();
    let repaired = mirror.copy().await.unwrap();
    assert!(repaired.is_replaced && repaired.generation > first.generation);
    assert_eq!(to.find(&entry(forged.0), 1 << 16).await.unwrap(), None);

    // A host has seen entries that the mirror lacks.
    site.signer(OWNER).renew().await.unwrap();
    let seen = site.tail().await.sequence;
    let (bus, signing): (Arc<dyn Bus>, _) =
        (Arc::new(InProcessBus::new()), checked().with_signing_key(site.key(OWNER)));
    for lacks_key in [to.clone(), checked()] {
        assert_eq!(promote(&lacks_key, "ops", None, &bus).await.unwrap_err().kind(), ErrorKind::Invalid);
    }
    fails(
        Signer::new(&signing, "ops").repair(repaired.entry.sequence, Some(Sequence(1 << 30))).await,
        ErrorKind::Invalid,
        &["is a mirror"],
    );
    let running = consumer(&checked()).start().await.unwrap();
    let promotion = promote(&signing, "ops", None, &bus).await.unwrap().entry.sequence;
    let entries = hollowcast::signing::entries(&checked(), 1).await.unwrap();
    assert!(promotion > seen && entries[0].is_repair && entries[0].refusal.is_none());
    running.refresh().await.unwrap();
    assert_eq!((served(&running), running.signed().unwrap().entry), ("unsigned".to_owned(), promotion));
    verify(&checked(), VerifyOptions::default()).await.unwrap();
    assert_eq!(mirror.copy().await.unwrap_err().kind(), ErrorKind::Fenced);
}

#[tokio::test]
async fn a_signed_mirror_follows_a_promoted_copy_unasked_only_if_it_loses_nothing() {
    let site = Site::empty();
    publish(producer(&site.keyless()), "shared").await.unwrap();
    site.adopt().await;
    let new = || Store::memory().dataset("places").unwrap().with_trust(site.trust_file());
    let (staging, level, ahead) = (new().with_signing_key(site.key(OWNER)), new(), new());
    for to in [&staging, &level] {
        Mirror::new(&site.checked(), to).unwrap().copy().await.unwrap();
    }
    publish(producer(&site.checked().with_signing_key(site.key(OWNER))), "production").await.unwrap();
    Mirror::new(&site.checked(), &ahead).unwrap().copy().await.unwrap();
    promote(&staging, "ops", None, &(Arc::new(InProcessBus::new()) as Arc<dyn Bus>)).await.unwrap();
    publish(producer(&staging), "staging").await.unwrap();

    Mirror::new(&staging, &level).unwrap().copy().await.unwrap();
    for from in [&staging, &level] {
        fails(Mirror::new(from, &ahead).unwrap().copy().await, ErrorKind::Conflict, &["does not continue"]);
    }
    let running = consumer(&ahead).start().await.unwrap();
    assert_eq!(served(&running), "production");
    Mirror::new(&staging, &ahead).unwrap().accept_replaced(true).copy().await.unwrap();
    running.refresh().await.unwrap();
    assert_eq!(served(&running), "staging");
    verify(&ahead, VerifyOptions::default()).await.unwrap();
}
