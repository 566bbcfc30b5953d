//! The types and the settings of openraft.

mod convert;
mod disks;
mod network;

use std::fmt;
use std::time::Duration;

use bytes::Bytes;
use hollowcast_kv_client::{Result, Written};
use openraft::{Config, EmptyNode, SnapshotPolicy, alias};
use prost::Message;

use crate::proto::Command;
use crate::proto::command::Action;
use crate::store::{Contents, Machine};
pub(crate) use disks::{FollowerDisks, Shortage};
pub(crate) use network::{Network, peer};

openraft::declare_raft_types!(pub Types: D = Commands, R = Vec<Result<Written>>, Node = EmptyNode);

pub(crate) type Raft = openraft::Raft<Types, Machine>;
pub(crate) type Entry = alias::EntryOf<Types>;
pub(crate) type LogId = alias::LogIdOf<Types>;
pub(crate) type Vote = alias::VoteOf<Types>;
pub(crate) type Membership = openraft::Membership<u64, EmptyNode>;
pub(crate) type StoredMembership = alias::StoredMembershipOf<Types>;
pub(crate) type Snapshot = alias::SnapshotOf<Types, Contents>;
pub(crate) type SnapshotMeta = alias::SnapshotMetaOf<Types>;

/// The commands of an entry, each after its length. They are encoded once and then shared by the log and all followers.
#[derive(Clone, Debug)]
pub struct Commands(pub(crate) Bytes);

impl From<Action> for Commands {
    fn from(action: Action) -> Self {
        Self(Command { action: Some(action) }.encode_length_delimited_to_vec().into())
    }
}

impl fmt::Display for Commands {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} bytes", self.0.len())
    }
}

pub(crate) fn config(election_timeout: Duration) -> anyhow::Result<Config> {
    let percent = |share: u64| election_timeout.as_millis() as u64 * share / 100;
    let config = Config {
        // A follower waits for the maximum, which is the lease of the leader, and then for a time between the two.
        election_timeout_min: percent(45),
        election_timeout_max: percent(70),
        // As long as possible, because openraft ignores an answer that takes longer.
        heartbeat_interval: percent(33),
        enable_pre_vote: Some(true),
        // The committed index is not stored, so a restarted leader has to learn it in an election.
        enable_leader_restore: Some(false),
        // `Upkeep` decides about snapshots and purges, because openraft does not count bytes.
        snapshot_policy: SnapshotPolicy::Never,
        max_in_snapshot_log_to_keep: u64::MAX,
        max_payload_entries: 2048,
        ..Config::default()
    };
    Ok(config.validate()?)
}
