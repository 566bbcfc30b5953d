//! Processes that end before their packed snapshot is checked.

use std::fs;
use std::path::PathBuf;

use hollowcast::ErrorKind;
use hollowcast::consumer::Wait;
use hollowcast::identifiers::ContentHash;
use hollowcast::internal::prelude::*;

use super::Site;
use crate::rules::store::Answer;
use crate::support::cities::cities;
use crate::support::flawed_snapshots::{Flaw, spoil_newest_snapshot};
use crate::support::packing::packed;

impl Site {
    /// Starts a consumer, and ends it before any of its tasks has run.
    pub(super) async fn run_short_job(&self) {
        assert!(self.front_end().wait(Wait::Never).start().await.unwrap().is_unpacking());
        assert!(!self.sections().iter().any(|path| is_packed_and_sealed(path)));
    }

    pub(super) fn check_notes(&self) -> Vec<PathBuf> {
        let files = fs::read_dir(self.fixture.folder.path().join("checks")).unwrap();
        files.map(|file| file.unwrap().path()).collect()
    }
}

/// Replaces a note by one that has a wrong sum for the first shard.
fn note_wrong_sum(path: &std::path::Path) {
    let lines = format!("hollowcast check 2\nsnapshot snapshots/1\nsummed 1 {:032x}\n", 7);
    fs::remove_file(path).unwrap();
    fs::write(path, format!("{lines}hash {}\n", ContentHash::of(lines.as_bytes()))).unwrap();
}

pub(super) fn is_packed_and_sealed(path: &std::path::Path) -> bool {
    super::without_plain_rows::has_packed_rows(path) && path.with_extension("seal").exists()
}

#[tokio::test(start_paused = true)]
async fn any_program_restarts_without_the_store_after_short_jobs_semantics_24() {
    for choice in 0..3 {
        let mut site = Site::with(200, |builder| {
            builder.packed_snapshots(true).deltas(hollowcast::producer::Deltas::Rows)
        })
        .await;
        site.change(1, 0..5, false).await;
        site.run_short_job().await;
        site.fixture.store.answer("", Answer::Fail);
        site.run_short_job().await;
        let builder = match choice {
            0 => site.front_end(),
            1 => site.builder(),
            _ => site.builder().packed(false),
        };
        let consumer = builder.wait(Wait::Never).start().await.unwrap();
        assert_eq!(consumer.is_unpacking(), choice == 0, "Rust consumers check before their first state");
        site.check(&packed(consumer).await.read());
        assert!(site.is_sealed(), "choice {choice}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_restart_hashes_files_without_a_seal() {
    let site = Site::packed(200).await;
    site.run_short_job().await;
    let path = site.sections().swap_remove(0);
    let mut bytes = fs::read(&path).unwrap();
    let middle = bytes.len() / 2;
    bytes[middle] ^= 1;
    fs::remove_file(&path).unwrap();
    fs::write(&path, bytes).unwrap();
    site.fixture.store.answer("", Answer::Fail);
    assert!(site.front_end().wait(Wait::Never).start().await.is_err());
}

/// A wrong sum shows that the shard is not read again. A failure is then checked from the start.
#[tokio::test(start_paused = true)]
async fn a_check_continues_with_the_noted_sum() {
    let site = Site::packed(200).await;
    site.run_short_job().await;
    note_wrong_sum(&site.check_notes()[0]);
    let consumer = site.front_end().start().await.unwrap();
    let first = consumer.state();
    drop(packed(consumer).await);
    assert!(!first.is_intact());
    let restarted = packed(site.front_end().start().await.unwrap()).await;
    assert!(restarted.read().is_intact() && site.is_sealed());
}

#[tokio::test(start_paused = true)]
async fn a_failed_check_is_remembered_semantics_22() {
    let site = Site::packed(200).await;
    spoil_newest_snapshot(&site.fixture.dataset(), Flaw::Value).await.unwrap();
    site.run_short_job().await;
    assert!(!packed(site.front_end().start().await.unwrap()).await.read().is_intact());
    assert_eq!(site.front_end().start().await.err().unwrap().kind(), ErrorKind::Corrupt);
    site.fixture.store.answer("", Answer::Fail);
    assert!(site.front_end().wait(Wait::Never).start().await.is_err());
}

#[tokio::test(start_paused = true)]
async fn a_rust_consumer_never_shows_the_wrong_record_of_a_short_job_semantics_22() {
    let site = super::snapshots::flawed(Flaw::Value).await;
    site.run_short_job().await;
    assert_eq!(cities(&site.builder().packed(false).start().await.unwrap().read()), site.cities);
}
