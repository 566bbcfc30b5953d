//! Consumers of packed rows.

use hollowcast::Consumer;
use hollowcast::consumer::Packing;
use hollowcast::internal::prelude::*;

use super::waiting::until;

/// A folder on a disk. The usual one for temporary files may be in memory, where packing is refused.
pub(crate) const DISK: &str = env!("CARGO_TARGET_TMPDIR");

pub(crate) fn folder_on_disk() -> tempfile::TempDir {
    std::fs::create_dir_all(DISK).unwrap();
    tempfile::tempdir_in(DISK).unwrap()
}

/// Waits until a consumer has nothing left to pack or to check.
pub(crate) async fn packed(consumer: Consumer) -> Consumer {
    until(|| consumer.packing() != Some(Packing::Running) && !consumer.is_unpacking()).await;
    consumer
}
