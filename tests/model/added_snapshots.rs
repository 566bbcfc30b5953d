//! Snapshots that are added after their version was published, by a builder or in the background of a producer.

use hollowcast::internal::loader::VersionLoader;
use hollowcast::operator::LogEntry;
use hollowcast::producer::{Compression, SnapshotBuilder, SnapshotOutcome};
use hollowcast::{ErrorKind, Version};

use super::chain::Chain;

impl Chain {
    /// Adds a snapshot to a random version, unless it has one.
    pub(crate) async fn build_snapshot(&mut self) {
        let Some(place) = self.any_kept() else { return };
        let memory = self.any_memory();
        let loader = VersionLoader::open(&self.dataset, &memory).expect("the memory is opened");
        let mut builder = SnapshotBuilder::new(loader, "builder", Compression::default());
        let version = Version(self.versions[place].number);
        let was_named = names(&self.entry().await, version);
        let built = builder.build(Some(version)).await.expect("the snapshot is built");
        assert_eq!(built.snapshot().version, version);
        assert!(names(&self.entry().await, version));
        if let SnapshotOutcome::Added(_) = built {
            assert!(!was_named && !self.versions[place].has_snapshot);
            self.versions[place].has_snapshot = true;
            self.tally.count("added snapshot");
        }
        let beyond = builder.build(Some(Version(self.newest() + 1))).await;
        assert_eq!(beyond.expect_err("there is no such version").kind(), ErrorKind::NotFound);
    }

    /// Compares the snapshots in the log with the expected ones. Others were built in the background.
    pub(crate) async fn check_snapshots(&mut self) {
        let entry = self.entry().await;
        for known in self.versions.iter().filter(|known| known.number >= entry.floor.0) {
            let is_named = names(&entry, Version(known.number));
            assert!(is_named || !known.has_snapshot, "of version {}: {:?}", known.number, entry.snapshots);
            if is_named && !known.has_snapshot {
                self.tally.count("background snapshot");
            }
        }
    }
}

fn names(entry: &LogEntry, version: Version) -> bool {
    entry.snapshots.iter().any(|snapshot| snapshot.version == version)
}
