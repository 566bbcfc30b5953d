//! A host with a state directory and random settings, and the checks of each state that its consumer shows.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use std::{fmt, fs};

use hollowcast::consumer::{CompactionThresholds, Memory, PollOptions, RefreshListener, StateChange, Wait};
use hollowcast::internal::prelude::*;
use hollowcast::state::{IndexDefinition, IndexValue, RowBuffer};
use hollowcast::{Consumer, Dataset, Error, State};
use tokio::time::{Instant, sleep};

use super::SOON;
use super::site::{CITIES, LABEL, Site, Versions};
use crate::mirroring::Judge;
use crate::model::choices::Choices;

pub(super) const PACE: Duration = Duration::from_secs(300);
/// Enough for a refresh, but not for all the states that a consumer would like to keep.
const LIMIT_BYTES: u64 = 512 << 10;

#[derive(Clone, Copy, Debug)]
struct Settings {
    ring: &'static str,
    pace: Option<Duration>,
    limit_bytes: Option<u64>,
    /// One of two parts.
    part: Option<u32>,
    has_index: bool,
    is_packed: bool,
    compacts_often: bool,
    kept_states: usize,
}

pub(super) struct Host {
    settings: Settings,
    state_directory: tempfile::TempDir,
    process: Option<(Consumer, Arc<Witness>)>,
}

impl Host {
    pub(super) fn new(ring: &'static str, judge: &Judge, choices: &mut Choices) -> Self {
        let (part, compacts_often, kept_states) =
            (choices.below(2) as u32, choices.chance(50), *choices.pick(&[0, 3, 20]));
        let mut has = |event| choices.chance(50).then(|| judge.count(event)).is_some();
        let mut settings = Settings {
            ring,
            pace: has("host: pace").then_some(PACE),
            limit_bytes: has("host: disk limit").then_some(LIMIT_BYTES),
            part: has("host: part").then_some(part),
            has_index: has("host: index"),
            is_packed: has("host: packed rows"),
            compacts_often,
            kept_states,
        };
        // An index has a second copy of the names, and half of the usual limit goes to folders, small files and the reserve.
        if settings.has_index {
            settings.limit_bytes = settings.limit_bytes.map(|bytes| 2 * bytes);
        }
        // The usual folder for temporary files may be in memory, where packing is refused.
        let folder =
            if settings.is_packed { env!("CARGO_TARGET_TMPDIR").into() } else { std::env::temp_dir() };
        fs::create_dir_all(&folder).unwrap();
        Self { settings, state_directory: tempfile::tempdir_in(folder).unwrap(), process: None }
    }

    /// Replaces the consumer by one of `dataset`, which may show only the versions of `site`.
    pub(super) async fn start(&mut self, dataset: &Dataset, site: &Site) {
        self.check();
        self.process = None;
        sleep(Duration::from_secs(1)).await;
        let (settings, versions) = (self.settings, Arc::clone(&site.versions));
        let witness = Arc::new(Witness { settings, versions, seen: Mutex::default() });
        let mut builder = Consumer::builder(dataset)
            .memory(Memory::Mapped(Some(self.state_directory.path().into())))
            .name("reader")
            .host("host")
            .ring(settings.ring)
            .wait(Wait::AtMost(SOON))
            .poll(PollOptions { interval: Duration::from_secs(10), ..PollOptions::default() })
            .pace(settings.pace.unwrap_or_default())
            .packed(settings.is_packed)
            .unpacks_lookups()
            .kept_states(settings.kept_states)
            .listener(Arc::clone(&witness) as _);
        if let Some(bytes) = settings.limit_bytes {
            builder = builder.state_limit(bytes);
        }
        if let Some(part) = settings.part {
            builder = builder.part(part, 2, ["City"]);
        }
        if settings.has_index {
            builder = builder.index(IndexDefinition::sorted("names", "City", ["name"]));
        }
        if settings.compacts_often {
            builder = builder.compaction(CompactionThresholds {
                base_share: 2,
                base_records: 1,
                sections: 2,
                steps: 3,
                files: 1,
            });
        }
        let consumer =
            builder.start().await.unwrap_or_else(|error| panic!("a host does not start: {error}: {self}"));
        self.process = Some((consumer, witness));
    }

    pub(super) fn serves(&self, label: &str) -> bool {
        self.process.as_ref().is_some_and(|(consumer, _)| consumer.read().tags()[LABEL] == label)
    }

    pub(super) fn complain(&self) {
        self.process.as_ref().unwrap().0.report_problem("harmful");
    }

    /// Checks the states so far, the current one, which may have been compacted or packed since, and the disk.
    pub(super) fn check(&self) {
        let Some((consumer, witness)) = &self.process else { return };
        let fault = witness.seen.lock().unwrap().fault;
        if let Some(fault) = fault.or_else(|| witness.fault_in(&consumer.read())) {
            panic!("a host shows {fault}: {self}");
        }
        assert_eq!(consumer.listener_panics(), 0, "{self}");
        let fits = |limit| bytes_in(self.state_directory.path()) <= limit;
        assert!(self.settings.limit_bytes.is_none_or(fits), "a state directory exceeds its limit: {self}");
    }

    /// Checks the times between the versions since `began`, none of which was urgent.
    pub(super) fn check_pace(&self, began: Instant) {
        let times = self.process.as_ref().unwrap().1.seen.lock().unwrap().times.clone();
        // A state from the state directory does not begin a pace.
        for pair in times[1..].windows(2).filter(|pair| pair[1] > began) {
            let time = pair[1] - pair[0];
            assert!(
                self.settings.pace.is_none_or(|pace| time >= pace),
                "a host moves twice in {time:?}: {self}"
            );
        }
    }
}

impl fmt::Display for Host {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let error =
            self.process.as_ref().and_then(|(_, witness)| witness.seen.lock().unwrap().last_error.clone());
        write!(out, "{:?}, last error: {error:?}", self.settings)
    }
}

/// Checks each state at once, because holding it would take space in the state directory.
struct Witness {
    settings: Settings,
    versions: Versions,
    seen: Mutex<Seen>,
}

#[derive(Default)]
struct Seen {
    times: Vec<Instant>,
    fault: Option<&'static str>,
    last_error: Option<String>,
}

impl Witness {
    fn fault_in(&self, state: &State) -> Option<&'static str> {
        let Some(mut expected) = self.versions.lock().unwrap().get(&state.tags()[LABEL]).cloned() else {
            return Some("a version that its URL has never had");
        };
        let table = match state.part("City") {
            Some(part) => part.held(),
            None => state.table("City").unwrap(),
        };
        let is_held = |id: &u32| {
            self.settings.part.is_none_or(|part| table.part_of(&id.to_le_bytes(), 2).index() == part)
        };
        expected.retain(|id, _| is_held(id));
        let mut buffer = RowBuffer::new();
        let rows = (0..CITIES).filter(is_held).filter_map(|id| table.get_bytes(&id.to_le_bytes()));
        let found = rows.map(|row| {
            let record = buffer.read(row);
            (record.u32(0), record.text(0).unwrap().unwrap().to_owned())
        });
        if found.collect::<BTreeMap<_, _>>() != expected || table.rows().count() != expected.len() {
            return Some("other records than those of its version");
        }
        let index = self.settings.has_index.then(|| state.index("names").unwrap())?;
        let finds = |(id, name): (&u32, &String)| {
            index.find(&[IndexValue::Text(name)]).unwrap().map(|row| buffer.read(row).u32(0)).eq([*id])
        };
        let is_right = expected.iter().all(finds) && index.rows().unwrap().count() == expected.len();
        (!is_right).then_some("an index that differs from its records")
    }
}

impl RefreshListener for Witness {
    fn changed(&self, change: &StateChange) {
        let fault = self.fault_in(&change.state);
        let mut seen = self.seen.lock().unwrap();
        seen.times.push(Instant::now());
        seen.fault = seen.fault.or(fault);
    }

    fn failed(&self, error: &Error) {
        self.seen.lock().unwrap().last_error = Some(error.to_string());
    }
}

/// Returns the size of all files, in whole blocks.
fn bytes_in(path: &Path) -> u64 {
    match fs::read_dir(path) {
        Ok(entries) => entries.map(|entry| bytes_in(&entry.unwrap().path())).sum(),
        Err(_) => fs::metadata(path).unwrap().len().next_multiple_of(4096),
    }
}
