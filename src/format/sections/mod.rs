//! The content of sections: rows and keys of a shard, changes and patches of a type, and the slot bits and index runs that only a state directory stores.

pub(crate) mod cells;
pub(crate) mod changes;
pub(crate) mod guide;
pub(crate) mod index;
pub(crate) mod message;
pub(crate) mod packed;
pub(crate) mod patches;
pub(crate) mod rows;
pub(crate) mod shard;
pub(crate) mod sharding;
pub(crate) mod slots;
