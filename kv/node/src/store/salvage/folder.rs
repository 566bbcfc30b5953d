//! Finds the replicas in one data folder. Either of its two databases is enough for that.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::{Context, bail, ensure};
use hollowcast_kv_client::internal::group_name;
use hollowcast_kv_client::{GroupId, ReplicaId, Topology};

use super::database_copy::{AfterDamage, open_copy};
use super::replica::SalvagedReplica;
use crate::proto::{Identity, Recipient};
use crate::store::database::Database;
use crate::store::recovery::{self, Role};
use crate::store::{FORMAT, keys, read, require_known_format};

pub(super) struct SalvagedFolder {
    pub(super) path: PathBuf,
    /// The newest one that the node knew.
    pub(super) topology: Option<Topology>,
    pub(super) shards: Vec<SalvagedReplica>,
    pub(super) warnings: Vec<String>,
}

/// The copies of the databases of a folder.
struct Databases {
    logs: Database,
    records: Arc<Database>,
    /// Whether broken batches in the middle of the records were passed over.
    has_holes: bool,
}

impl SalvagedFolder {
    /// Opens a copy of the folder `data`, which it makes in the empty folder `scratch`.
    pub(super) fn open(data: &Path, scratch: &Path) -> anyhow::Result<Self> {
        let [log_folder, records_folder] =
            [Role::Log, Role::Records].map(|role| data.join(role.folder_name()));
        let mut warnings = Vec::from_iter(check_format(data)?);
        ensure!(
            log_folder.join("keyspaces").try_exists()? || records_folder.join("keyspaces").try_exists()?,
            "expected the data folder of a node, which has the databases `log` and `records`"
        );
        let _locks = [lock(&log_folder)?, lock(&records_folder)?];

        let (logs, damage) = open_copy(&log_folder, &scratch.join("log"), AfterDamage::IntactBatches)?;
        warnings.extend(damage);
        let identity: Identity = read(&logs.own, keys::IDENTITY).ok().flatten().unwrap_or_default();
        let is_log_lost = identity.topology.is_none();
        if is_log_lost {
            let name = log_folder.display();
            warnings.push(format!("{name} does not name its replicas, so their last writes may be missing"));
        }

        // Replaying the logs restores every write. Passing over a broken batch loses it, so that comes second.
        let copy = scratch.join("records");
        let (mut records, damage) = open_copy(&records_folder, &copy, AfterDamage::Nothing)?;
        let has_holes = !damage.is_empty()
            && (is_log_lost || recovery::require_replayable(&logs, &records, &identity).is_err());
        if has_holes {
            drop(records);
            fs::remove_dir_all(&copy)?;
            records = open_copy(&records_folder, &copy, AfterDamage::IntactBatches)?.0;
            warnings.extend(damage);
        }

        let replicas = replica_ids(&identity, &records)?;
        let databases = Databases { logs, records: Arc::new(records), has_holes };
        let mut folder =
            Self { path: data.to_owned(), topology: identity.topology, shards: Vec::new(), warnings };
        for (group, replica) in replicas {
            if let Err(error) = folder.add_replica(&databases, group, replica) {
                let (name, path) = (group_name(group), data.display());
                folder.warnings.push(format!("{name} in {path} is incomplete: {error}"));
            }
        }
        if folder.topology.is_none() {
            let path = data.display();
            folder
                .warnings
                .push(format!("{path} does not name its cluster; check that it is the right folder"));
        }
        Ok(folder)
    }

    /// After an error, the replica may have been added with what could be read.
    fn add_replica(&mut self, databases: &Databases, group: GroupId, replica: ReplicaId) -> io::Result<()> {
        let cluster = self.topology.as_ref().map(|topology| topology.cluster);
        let recipient = Recipient { cluster: cluster.unwrap_or_default(), group, replica };
        let mut replica = SalvagedReplica::open(&self.path, Arc::clone(&databases.records), recipient)?;
        if databases.has_holes {
            replica.recover_slots(self.topology.as_ref());
        }
        // Without the id of the cluster, each compare-and-set in the log would fail.
        let replayed = if cluster.is_some() { replica.replay(&databases.logs) } else { Ok(()) };
        let outcome = replayed.and(replica.count_keys());
        replica.is_intact = outcome.is_ok() && !databases.has_holes;

        let topologies = self.topology.take().into_iter().chain(replica.topology());
        self.topology = topologies.max_by_key(|topology| topology.version);
        if replica.is_founded_shard() {
            self.shards.push(replica);
        }
        outcome
    }
}

/// Lists the replicas of a folder. The metadata group comes first, because shards may need its topology.
fn replica_ids(identity: &Identity, records: &Database) -> io::Result<BTreeSet<(GroupId, ReplicaId)>> {
    // Damage can have left an older identity, or none.
    let stored =
        records.replica_keyspaces(|_, _| true)?.into_iter().map(|(group, replica, _)| (group, replica));
    Ok(identity.replicas().into_iter().map(|named| (named.group, named.replica)).chain(stored).collect())
}

/// Fails for a newer format, and returns a warning if the format is unknown.
fn check_format(data: &Path) -> anyhow::Result<Option<String>> {
    let path = data.join("format");
    match fs::read_to_string(&path).ok().and_then(|text| text.trim().parse().ok()) {
        Some(format) => require_known_format(format).map(|()| None),
        None => Ok(Some(format!(
            "{} is missing or damaged; the folder is read as format {FORMAT}",
            path.display()
        ))),
    }
}

fn lock(database: &Path) -> anyhow::Result<Option<File>> {
    match recovery::lock(database) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        Err(error) if error.kind() == ErrorKind::ResourceBusy => bail!("{error}; stop its node first"),
        other => other.map(Some).with_context(|| format!("cannot lock {}", database.display())),
    }
}
