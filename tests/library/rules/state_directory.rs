//! Which state directory a consumer uses, and which files stay in it while no process runs.

use std::fs;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::Command;

use hollowcast::consumer::{ConsumerBuilder, StateDirectoryOptions, Wait};
use hollowcast::state::IndexDefinition;
use hollowcast::{Consumer, Version};

use super::fixture::{Fixture, grow};
use crate::support::cities::{add_many, schema};
use crate::support::published;

pub(super) fn sections(directory: &Path) -> Vec<PathBuf> {
    let files = fs::read_dir(directory.join("segments")).into_iter().flatten();
    let files = files.map(|file| file.unwrap().path());
    files.filter(|path| path.extension().is_some_and(|extension| extension == "seg")).collect()
}

/// Writes so many sections of another dataset that all unused sections from before are evicted.
async fn displace_unused(fixture: &Fixture) {
    // The runtime frees the states of aborted tasks.
    tokio::task::yield_now().await;
    let segments = fixture.mapped().open(StateDirectoryOptions::default(), &fixture.environment).unwrap();
    tokio::time::sleep(std::time::Duration::from_secs(1)).await;
    let earlier = sections(fixture.folder.path()).len();
    for number in 0..200_u64 {
        let mut writer = segments.create(16).unwrap();
        writer.write_all([1 << 32, number].map(u64::to_le_bytes).as_flattened()).unwrap();
        writer.finish(None).unwrap().seal().unwrap();
    }
    assert!(sections(fixture.folder.path()).len() < earlier + 100, "nothing was evicted");
}

/// Checks that all sections but the `earlier` ones count as in use.
pub(super) async fn assert_sections_stay(fixture: &Fixture, earlier: &[PathBuf]) {
    let mut before = sections(fixture.folder.path());
    before.retain(|path| !earlier.contains(path));
    assert!(!before.is_empty());
    displace_unused(fixture).await;
    let gone: Vec<_> = before.iter().filter(|path| !path.exists()).collect();
    assert!(gone.is_empty(), "{gone:?}");
}

fn job(fixture: &Fixture) -> ConsumerBuilder {
    fixture.quiet_consumer().memory(fixture.mapped()).wait(Wait::Forever)
}

#[tokio::test(start_paused = true)]
async fn the_indexes_of_a_job_stay_until_its_next_run() {
    let fixture = Fixture::new();
    fixture.producer_with(&[(1, "Oslo"), (2, "Lima")]).await;
    // The second job finds a record, and does not write it again.
    drop(job(&fixture).start().await.unwrap());
    let index = IndexDefinition::sorted("order", "City", ["name"]);
    drop(job(&fixture).index(index).start().await.unwrap());
    assert_sections_stay(&fixture, &[]).await;
}

#[tokio::test(start_paused = true)]
async fn the_version_of_a_job_that_pins_itself_stays_until_its_next_run() {
    let fixture = Fixture::new();
    grow(&mut fixture.producer_with(&[(1, "Oslo")]).await, 2).await;
    drop(job(&fixture).pinned(Version(2)).start().await.unwrap());
    assert_sections_stay(&fixture, &[]).await;
}

/// Runs the current test again in a child process, whose home is a new folder, with `HOLLOWCAST_STATE_DIR` set to
/// `volume` in that folder. Returns the user's cache and the volume in the child, and `None` in the parent.
fn in_child_process() -> Option<(PathBuf, PathBuf)> {
    if let Some(home) = std::env::var_os("HOME_OF_CHILD").map(PathBuf::from) {
        return Some((home.join(".cache/hollowcast"), home.join("volume")));
    }
    let home = tempfile::tempdir().unwrap();
    let mut child = Command::new(std::env::current_exe().unwrap());
    child.args(["--exact", std::thread::current().name().unwrap()]).env_remove("XDG_CACHE_HOME");
    child.env("HOME", home.path()).env("HOME_OF_CHILD", home.path());
    let output = child.env("HOLLOWCAST_STATE_DIR", home.path().join("volume")).output().unwrap();
    assert!(String::from_utf8_lossy(&output.stdout).contains("ok. 1 passed"), "{output:?}");
    None
}

/// A consumer whose program says nothing about its memory.
fn service(fixture: &Fixture) -> ConsumerBuilder {
    Consumer::builder(&fixture.dataset()).wait(Wait::Never)
}

#[tokio::test(start_paused = true)]
async fn a_consumer_uses_the_directory_of_the_variable_unless_its_code_sets_another() {
    let Some((cache, volume)) = in_child_process() else { return };
    let fixture = Fixture::new();
    fixture.producer_with(&[(1, "Oslo")]).await;
    service(&fixture).memory(fixture.mapped()).start().await.unwrap();
    assert!(!volume.exists());
    service(&fixture).start().await.unwrap();
    assert!(!sections(&volume).is_empty() && !cache.exists());
}

#[tokio::test(start_paused = true)]
async fn a_consumer_fails_if_it_cannot_write_to_the_directory_of_the_variable() {
    let Some((cache, volume)) = in_child_process() else { return };
    let fixture = Fixture::new();
    fixture.producer_with(&[(1, "Oslo")]).await;
    // Permissions would not stop root.
    fs::write(&volume, "").unwrap();
    let error = service(&fixture).start().await.err().unwrap().to_string();
    assert!(error.contains(volume.to_str().unwrap()) && !cache.exists(), "{error}");
}

mod busy {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_publisher_that_runs_from_cron_keeps_its_base_and_few_other_files_semantics_24() {
        let fixture = Fixture::new();
        let start = || fixture.producer_builder(schema()).memory(fixture.mapped()).snapshot_every(4).start();
        published(start().await.unwrap().cycle(|writer| add_many(writer, 100)).await);
        for _ in 0..80 {
            grow(&mut start().await.unwrap(), 1).await;
            let found = sections(fixture.folder.path()).len();
            assert!(found <= 100, "{found} sections");
        }
        drop(start().await.unwrap().incremental(|_| Ok(())).await.unwrap());
        let is_of_dataset = |path: &PathBuf| path.metadata().unwrap().len() > 16;
        displace_unused(&fixture).await;
        let kept: Vec<_> = sections(fixture.folder.path()).into_iter().filter(is_of_dataset).collect();
        let _producer = start().await.unwrap();
        let mut written = sections(fixture.folder.path());
        written.retain(|path| is_of_dataset(path) && !kept.contains(path));
        assert!(written.is_empty(), "{written:?}");
    }
}
