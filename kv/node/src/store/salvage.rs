//! Reads the keys of a data folder without its cluster, also if the folder is damaged.
//!
//! Opening a database changes it, and the folder may be the last one. So all work happens on a copy.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::{fs, io};

use anyhow::Context;
use hollowcast_kv_client::{Entry, GroupId, Slot, Topology, group_name};

use super::database::Database;
use super::journal::Journal;
use super::machine::State;
use super::recovery::{self, Role};
use super::{Machine, decode, failed, keys, read, require_known_format};
use crate::proto::{Identity, LogEntry, Recipient};

const CACHE_BYTES: u64 = 32 << 20;

/// The replicas of a data folder, with all entries of their logs applied. Its methods block.
#[non_exhaustive]
pub struct Salvage {
    /// The newest topology that the node knew.
    pub topology: Topology,
    /// The damage that was passed over.
    pub warnings: Vec<String>,
    /// The replica that has each slot.
    owners: BTreeMap<Slot, Arc<State>>,
    _records: Arc<Database>,
}

/// What the copy of a database keeps after a broken batch.
#[derive(Clone, Copy, PartialEq, Eq)]
enum AfterDamage {
    Nothing,
    IntactBatches,
}

impl Salvage {
    /// Opens a copy of the folder `data`, which it makes in the empty folder `scratch`.
    pub fn open(data: &Path, scratch: &Path) -> anyhow::Result<Self> {
        let format = fs::read_to_string(data.join("format"))
            .context("expected the data folder of a node, which has the file `format`")?;
        require_known_format(&format)?;
        let [log_folder, records_folder] =
            [Role::Log, Role::Records].map(|role| data.join(role.folder_name()));
        let _lock = recovery::lock(&log_folder).context("cannot lock it; stop its node first")?;

        let (logs, mut warnings) = open_copy(&log_folder, &scratch.join("log"), AfterDamage::IntactBatches)?;
        let identity: Identity = read(&logs.own, keys::IDENTITY)?.unwrap_or_default();
        let topology = identity.topology.clone().context("its node has never been part of a cluster")?;

        // Replaying the logs restores every write. Passing over a broken batch loses it, so that comes second.
        let copy = scratch.join("records");
        let (mut records, damage) = open_copy(&records_folder, &copy, AfterDamage::Nothing)?;
        if recovery::require_replayable(&logs, &records, &identity).is_err() {
            drop(records);
            fs::remove_dir_all(&copy)?;
            records = open_copy(&records_folder, &copy, AfterDamage::IntactBatches)?.0;
            warnings.extend(damage);
        }
        let records = Arc::new(records);
        let mut salvage =
            Self { topology, warnings, owners: BTreeMap::new(), _records: Arc::clone(&records) };
        for replica in identity.replicas() {
            if let Err(error) = salvage.add_replica(&logs, Arc::clone(&records), replica) {
                salvage.warnings.push(format!("{} is incomplete: {error}", group_name(replica.group)));
            }
        }
        Ok(salvage)
    }

    /// Counts, for each shard, the slots that the folder does not have.
    #[must_use]
    pub fn missing_slots(&self) -> BTreeMap<GroupId, usize> {
        let mut missing = BTreeMap::new();
        for (slot, shard) in (0..).zip(&self.topology.slots) {
            if !self.owners.contains_key(&slot) {
                *missing.entry(*shard).or_default() += 1;
            }
        }
        missing
    }

    /// Returns the entries of a slot. After an error, the rest of the slot cannot be read.
    pub fn entries(&self, slot: Slot) -> impl Iterator<Item = io::Result<Entry>> {
        let pairs = self.owners.get(&slot).map(|state| state.keyspace.prefix(keys::slot(slot)));
        pairs.into_iter().flatten().map(|pair| {
            let (key, stored) = pair.into_inner().map_err(failed)?;
            Ok(keys::entry(self.topology.cluster, &key, &stored))
        })
    }

    fn add_replica(&mut self, logs: &Database, records: Arc<Database>, replica: Recipient) -> io::Result<()> {
        let machine = Machine::open(records, replica, u64::MAX)?;
        let replayed = replay(logs, &machine, replica);
        let state = Arc::new(machine.state.blocking_read().clone());
        if let Some(newer) = state.topology.as_ref().filter(|newer| newer.version > self.topology.version) {
            self.topology = Topology::clone(newer);
        }
        // Both sides of a move can have a slot. The one that has ended the later move has the newer values.
        let ended_move = |state: &State| state.ownership.as_ref().map(|ownership| ownership.ended_move);
        for slot in state.ownership.iter().flat_map(|ownership| &ownership.slots) {
            if self.owners.get(slot).is_none_or(|other| ended_move(other) < ended_move(&state)) {
                self.owners.insert(*slot, Arc::clone(&state));
            }
        }
        replayed
    }
}

/// Applies the rest of the log. A node cannot know alone which of these entries were acknowledged.
fn replay(logs: &Database, machine: &Machine, replica: Recipient) -> io::Result<()> {
    let log = keys::LogKeys::new(replica.group, replica.replica);
    let mut next = machine.progress().applied.map_or(0, |entry| entry.index + 1);
    let mut first_missing = None;
    for pair in logs.own.range(log.entry(next)..log.entry(u64::MAX)) {
        let entry = crate::raft::Entry::from(decode::<LogEntry>(pair.value().map_err(failed)?)?);
        if entry.log_id.index != next {
            first_missing.get_or_insert(next);
        }
        next = entry.log_id.index + 1;
        machine.apply_together(vec![Ok((entry, None))])?;
    }
    first_missing
        .map_or(Ok(()), |index| Err(recovery::damage(format!("its Raft log has a gap at entry {index}"))))
}

/// Returns the copy of a database, and a warning for each damaged journal.
fn open_copy(from: &Path, to: &Path, kept: AfterDamage) -> anyhow::Result<(Database, Vec<String>)> {
    copy_folder(from, to).with_context(|| format!("cannot copy {} to {}", from.display(), to.display()))?;
    let mut warnings = Vec::new();
    for path in Journal::paths(to) {
        let journal = Journal::read(&path)?;
        match kept {
            AfterDamage::Nothing if !warnings.is_empty() => fs::remove_file(&path)?,
            AfterDamage::Nothing => fs::write(&path, journal.batches_before_damage())?,
            AfterDamage::IntactBatches => fs::write(&path, journal.batches_around_damage())?,
        }
        if !journal.is_intact() {
            let original = from.join(path.file_name().unwrap_or_default());
            let (name, offset) = (original.display(), journal.intact_bytes);
            warnings.push(format!("{name} is damaged at byte {offset}, so some writes may be missing"));
        }
    }
    let database = Database::open_unchecked(to, CACHE_BYTES)
        .with_context(|| format!("cannot read {}", from.display()))?;
    Ok((database, warnings))
}

/// The copies are writable, also if the originals are not.
fn copy_folder(from: &Path, to: &Path) -> io::Result<()> {
    fs::create_dir(to)?;
    for child in fs::read_dir(from)? {
        let child = child?;
        let (original, copy) = (child.path(), to.join(child.file_name()));
        if original.is_dir() {
            copy_folder(&original, &copy)?;
        } else {
            io::copy(&mut fs::File::open(original)?, &mut fs::File::create_new(copy)?)?;
        }
    }
    Ok(())
}
