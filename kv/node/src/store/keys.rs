//! The keys and records in fjall. Numbers are big-endian, so that a log, a history and a slot are each one range.

use bytes::{Buf, Bytes};
use fjall::Slice;
use hollowcast_kv_client::{Entry, GroupId, ReplicaId, Slot, Token, slot_of};

// In the own keyspace of a database.
pub(super) const IDENTITY: &[u8] = b"identity";
pub(super) const SYNCS: &[u8] = b"syncs";

// In the keyspace of a replica.
pub(super) const OWNERSHIP: &[u8] = b"ownership";
pub(super) const PROGRESS: &[u8] = b"progress";
pub(super) const TOPOLOGY: &[u8] = b"topology";

const SLOT_BYTES: usize = 3;
const REVISION_BYTES: usize = 12;

/// The keys of one Raft log.
pub(super) struct LogKeys(Vec<u8>);

impl LogKeys {
    pub(super) fn new(group: GroupId, replica: ReplicaId) -> Self {
        Self([b"L", &group.to_be_bytes()[..], &replica.to_be_bytes()].concat())
    }

    pub(super) fn all(&self) -> &[u8] {
        &self.0
    }

    pub(super) fn entry(&self, index: u64) -> Vec<u8> {
        [self.all(), b"E", &index.to_be_bytes()].concat()
    }

    pub(super) fn purged(&self) -> Vec<u8> {
        [self.all(), b"purged"].concat()
    }

    pub(super) fn vote(&self) -> Vec<u8> {
        [self.all(), b"vote"].concat()
    }
}

pub(super) fn event(index: u64) -> Vec<u8> {
    [b"H", &index.to_be_bytes()[..]].concat()
}

/// The beginning of the keys of all records in a slot.
pub(super) fn slot(slot: Slot) -> [u8; SLOT_BYTES] {
    let [.., high, low] = slot.to_be_bytes();
    [b'R', high, low]
}

/// Returns `None` for a key that is not that of a record.
pub(super) fn slot_of_record(key: &[u8]) -> Option<Slot> {
    let [b'R', high, low, ..] = *key else { return None };
    Some(u16::from_be_bytes([high, low]).into())
}

/// The beginning of the keys of those records in a slot whose own keys begin with `prefix`.
pub(super) fn records(in_slot: Slot, namespace: &str, prefix: &[u8]) -> Vec<u8> {
    [&slot(in_slot), namespace.as_bytes(), b"\0", prefix].concat()
}

pub(super) fn record(namespace: &str, key: &[u8]) -> Vec<u8> {
    records(slot_of(namespace, key), namespace, key)
}

pub(super) fn record_value(revision: Token, value: &[u8]) -> Slice {
    [&revision.shard.to_be_bytes()[..], &revision.index.to_be_bytes(), value].concat().into()
}

pub(super) fn revision(cluster: u32, mut stored: &[u8]) -> Token {
    Token { cluster, shard: stored.get_u32(), index: stored.get_u64() }
}

/// The bytes of the user's key and value.
pub(super) fn record_size(key: &[u8], stored: &[u8]) -> u64 {
    (split(key).1.len() + stored.len() - REVISION_BYTES) as u64
}

pub(super) fn entry(cluster: u32, key: &[u8], stored: &[u8]) -> Entry {
    let (namespace, key) = split(key);
    Entry {
        namespace: String::from_utf8_lossy(namespace).into_owned(),
        key: Bytes::copy_from_slice(key),
        value: Bytes::copy_from_slice(&stored[REVISION_BYTES..]),
        revision: Some(revision(cluster, stored)),
    }
}

/// Splits the key of a record into its namespace and the user's key.
fn split(key: &[u8]) -> (&[u8], &[u8]) {
    let mut parts = key[SLOT_BYTES..].splitn(2, |byte| *byte == 0);
    (parts.next().unwrap_or_default(), parts.next().unwrap_or_default())
}
