//! A new host starts from a packed snapshot that has the right hashes, but a wrong record.

use std::fs;

use hollowcast::Consumer;
use hollowcast::consumer::{Memory, Wait};
use hollowcast::environment::Environment;
use hollowcast::internal::prelude::*;
use hollowcast::rollout::Staging;
use tokio::time::sleep;

use super::SOON;
use super::site::Site;
use crate::model::choices::Choices;
use crate::support::cities::cities;
use crate::support::flawed_snapshots::{Flaw, spoil_newest_snapshot};

/// The host must leave the wrong state for the older snapshot and its delta, and a restart must not return to it.
pub(super) async fn play(environment: &Environment, choices: &mut Choices) {
    let mut site = Site::new(environment, choices);
    // Turning the setting on makes a snapshot.
    for has_packed_snapshots in [false, true] {
        site.has_packed_snapshots = has_packed_snapshots;
        site.publish(Staging::ByPolicy, choices).await;
    }
    spoil_newest_snapshot(&site.dataset, Flaw::Value).await.unwrap();
    fs::create_dir_all(env!("CARGO_TARGET_TMPDIR")).unwrap();
    let folder = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    for _ in 0..2 {
        let builder = Consumer::builder(&site.dataset).memory(Memory::Mapped(Some(folder.path().into())));
        let consumer = builder.unpacks_lookups().wait(Wait::AtMost(SOON)).start().await.unwrap();
        sleep(SOON).await;
        assert!(
            cities(&consumer.read()) == site.cities,
            "a host keeps the wrong record of a packed snapshot"
        );
    }
}
