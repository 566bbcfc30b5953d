//! Reads the keys of data folders without their cluster, also if the folders are damaged.
//!
//! A deleted key leaves no trace, so the union of several folders would bring it back. Each shard therefore comes
//! from its newest replica alone.

mod database_copy;
mod folder;
mod replica;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::{fs, io};

use anyhow::{Context, ensure};
use hollowcast_kv_client::internal::listed;
use hollowcast_kv_client::{DEFAULT_NAMESPACE, Entry, GroupId, Namespace, Position, SLOTS, Slot, Topology};

use folder::SalvagedFolder;
use replica::SalvagedReplica;

/// The shards in some data folders of one cluster. Its methods block.
#[non_exhaustive]
pub struct Salvage {
    /// The newest topology that a node knew. If all have lost it, this has only the default namespace.
    pub topology: Topology,
    /// The damage that was passed over, and what is missing.
    pub warnings: Vec<String>,
    /// The replicas of each shard, the newest first.
    shards: BTreeMap<GroupId, Vec<SalvagedReplica>>,
}

impl Salvage {
    /// Opens copies of the data folders, which it makes in the folder `scratch`.
    pub fn open(data: &[PathBuf], scratch: &Path) -> anyhow::Result<Self> {
        let mut folders = Vec::new();
        for (number, path) in data.iter().enumerate() {
            let copy = scratch.join(number.to_string());
            fs::create_dir(&copy).with_context(|| format!("cannot create {}", copy.display()))?;
            let folder = SalvagedFolder::open(path, &copy);
            folders.push(folder.with_context(|| format!("cannot salvage {}", path.display()))?);
        }
        let mut salvage =
            Self { topology: newest_topology(&folders)?, warnings: Vec::new(), shards: BTreeMap::new() };
        for folder in folders {
            salvage.warnings.extend(folder.warnings);
            for replica in folder.shards {
                salvage.shards.entry(replica.group()).or_default().push(replica);
            }
        }
        ensure!(
            !salvage.shards.is_empty(),
            "found no readable shard in {}; keep all folders, and add those of other nodes{}",
            listed(data.iter().map(|path| path.display())),
            salvage.warnings.iter().flat_map(|warning| ["\n  ", warning]).collect::<String>()
        );
        for replicas in salvage.shards.values_mut() {
            replicas.sort_by_key(|replica| std::cmp::Reverse((replica.last_entry(), replica.is_intact)));
            salvage.warnings.extend(damage_warning(replicas));
        }
        salvage.warn_of_slots();
        Ok(salvage)
    }

    /// The folder that each shard comes from.
    #[must_use]
    pub fn sources(&self) -> BTreeMap<GroupId, &Path> {
        self.newest_replicas().map(|replica| (replica.group(), replica.folder.as_path())).collect()
    }

    /// The last write of each shard.
    #[must_use]
    pub fn position(&self) -> Position {
        let shards = self.newest_replicas().map(|replica| (replica.group(), replica.last_write()));
        Position { cluster: self.topology.cluster, shards: shards.collect() }
    }

    /// Counts, for each shard, the slots that no folder has.
    #[must_use]
    pub fn missing_slots(&self) -> BTreeMap<GroupId, usize> {
        let mut missing = BTreeMap::new();
        for (slot, shard) in (0..).zip(&self.topology.slots) {
            if self.owner(slot).is_none() {
                *missing.entry(*shard).or_default() += 1;
            }
        }
        missing
    }

    /// Returns the entries of a slot. After an error, the rest of the slot cannot be read.
    pub fn entries(&self, slot: Slot) -> impl Iterator<Item = io::Result<Entry>> {
        self.owner(slot).into_iter().flat_map(move |owner| {
            // A damaged replica can have lost a deletion that an older one has.
            let older = intact_alternative(&self.shards[&owner.group()]);
            owner.entries(slot).filter_map(move |entry| match (entry, older) {
                (Ok(entry), Some(older)) => older.correct(entry, owner).transpose(),
                (entry, _) => Some(entry),
            })
        })
    }

    fn newest_replicas(&self) -> impl Iterator<Item = &SalvagedReplica> {
        self.shards.values().map(|replicas| &replicas[0])
    }

    /// Both sides of a move can have a slot. The one that has ended the later move has the newer values.
    fn owner(&self, slot: Slot) -> Option<&SalvagedReplica> {
        self.newest_replicas()
            .filter(|replica| replica.has_slot(slot))
            .max_by_key(|replica| replica.last_move())
    }

    fn warn_of_slots(&mut self) {
        for (shard, missing) in self.missing_slots() {
            let total = self.topology.slots_of(shard).count();
            self.warnings.push(format!(
                "the export lacks shard {shard} ({missing} of its {total} slots); salvage again, and add a \
                 folder that has it"
            ));
        }
        let missing = (0..SLOTS).filter(|slot| self.owner(*slot).is_none()).count();
        if self.topology.slots.is_empty() && missing > 0 {
            self.warnings.push(format!(
                "the export lacks {missing} of {SLOTS} slots; salvage again, and add the folders of other nodes"
            ));
        }
    }
}

/// Fails if the folders are from different clusters.
fn newest_topology(folders: &[SalvagedFolder]) -> anyhow::Result<Topology> {
    let known = folders.iter().filter_map(|folder| Some((&folder.path, folder.topology.as_ref()?)));
    let Some((newest_path, newest)) = known.clone().max_by_key(|(_, topology)| topology.version) else {
        let default = Namespace { name: DEFAULT_NAMESPACE.to_owned(), ..Namespace::default() };
        return Ok(Topology { namespaces: [(default.name.clone(), default)].into(), ..Topology::default() });
    };
    for (path, topology) in known {
        ensure!(
            topology.cluster == newest.cluster,
            "{} is from cluster {:08x}, but {} is from cluster {:08x}; pass the folders of one cluster",
            path.display(),
            topology.cluster,
            newest_path.display(),
            newest.cluster
        );
    }
    Ok(newest.clone())
}

/// Returns the newest intact replica of a shard whose newest replica is damaged.
fn intact_alternative(replicas: &[SalvagedReplica]) -> Option<&SalvagedReplica> {
    if replicas[0].is_intact { None } else { replicas.iter().find(|replica| replica.is_intact) }
}

fn damage_warning(replicas: &[SalvagedReplica]) -> Option<String> {
    let newest = replicas.first().filter(|newest| !newest.is_intact)?;
    let advice = match intact_alternative(replicas) {
        Some(older) => format!("; to use the intact but older one in {older}, leave the damaged folder out"),
        None => String::new(),
    };
    let shard = newest.group();
    Some(format!(
        "shard {shard} comes from the damaged replica in {newest}, which can lack writes and deletions{advice}"
    ))
}
