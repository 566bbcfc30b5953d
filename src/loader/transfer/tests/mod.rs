mod download;
#[path = "../../../../tests/library/rules/store.rs"]
mod scripted;
mod sinks;
mod upload;

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use scripted::ScriptedStore;

use crate::format::samples::{blob, bytes_of, snapshot_sections};
use crate::format::{BlobKind, BlobReference, Compression, FinishedBlob};
use crate::identifiers::{Attempt, Version};
use crate::progress::{Progress, Stage};
use crate::store::objects::DatasetObjects;
use crate::store::{Dataset, ObjectName, faulty};

const NAME: ObjectName = ObjectName::Snapshot { version: Version(7), attempt: Attempt(1) };
const ZSTD: Compression = Compression::Zstd { level: 1 };

/// A dataset in a [`ScriptedStore`]. Must be called within a runtime.
fn dataset() -> (Arc<ScriptedStore>, Dataset) {
    let store = Arc::new(ScriptedStore::taking_turns(20));
    let dataset = faulty::dataset(&store, "movies", faulty::environment(1));
    (store, dataset)
}

/// A snapshot with six sections of about `length` decoded bytes each.
fn snapshot(length: usize, compression: Compression) -> FinishedBlob {
    blob(BlobKind::Snapshot, compression, &snapshot_sections(length))
}

/// Stores a blob without the code under test.
async fn place(dataset: &Dataset, blob: &FinishedBlob) -> BlobReference {
    dataset.put(&NAME, bytes_of(blob)).await.expect("puts");
    blob.reference(NAME.to_string())
}

/// Adds up the reported progress.
#[derive(Default)]
struct Sum(AtomicU64);

impl Sum {
    fn shared() -> (Arc<Self>, Arc<dyn Progress>) {
        let sum = Arc::new(Self::default());
        (Arc::clone(&sum), sum)
    }

    fn total(&self) -> u64 {
        self.0.load(Ordering::SeqCst)
    }
}

impl Progress for Sum {
    fn stage(&self, _: Stage<'_>) {
        panic!("transfers do not begin stages");
    }

    fn advance(&self, amount: u64) {
        self.0.fetch_add(amount, Ordering::SeqCst);
    }
}
