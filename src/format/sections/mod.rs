//! The content of sections: rows and keys of a shard, changes and patches of a type, and the slot bits and index runs that only a state directory stores.

pub(crate) mod cells;
pub mod changes;
pub(crate) mod guide;
pub(crate) mod index;
pub mod message;
pub mod packed;
pub mod patches;
pub mod rows;
pub mod shard;
pub mod sharding;
pub mod slots;
