//! The dataset in `sample/`, into which targets put their input.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::pin::Pin;
use std::sync::{Arc, LazyLock};
use std::time::{Duration, SystemTime};

use anyhow::{Context, Result};
use hollowcast::environment::{Environment, PausableClock, SeededRandom};
use hollowcast::identifiers::ContentHash;
use hollowcast::internal::format::{
    BlobHeader, BlobKind, BlobReference, Manifest, ManifestReference, PREAMBLE_LENGTH, Preamble, head_length,
};
use hollowcast::internal::prelude::*;
use hollowcast::internal::store::{ObjectKind, ObjectName};
use hollowcast::{Dataset, Store, Version};

/// The only type.
pub(crate) const TYPE: &str = "Thing";
/// The ring that has version 2. All others have version 1.
pub(crate) const RING: &str = "canary";

/// Readers begin with this many bytes of a blob.
const FIRST_REQUEST: u64 = 64 << 10;
/// Simulated time after which a target counts as hanging.
const PATIENCE: Duration = Duration::from_secs(3600);

pub(crate) static SAMPLE: LazyLock<Sample> = LazyLock::new(|| Sample::read().expect("the sample is intact"));

/// The objects of a dataset with two versions and a running rollout.
#[derive(Clone)]
pub(crate) struct Sample(BTreeMap<ObjectName, Vec<u8>>);

impl Sample {
    fn read() -> Result<Self> {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("sample");
        let mut objects = BTreeMap::new();
        for folder in fs::read_dir(&root)? {
            for file in fs::read_dir(folder?.path())? {
                let path = file?.path();
                let name = ObjectName::parse(&path.strip_prefix(&root)?.to_string_lossy());
                objects.insert(name.context("a file is no object")?, fs::read(path)?);
            }
        }
        Ok(Self(objects))
    }

    /// Returns the newest object of a kind.
    pub(crate) fn last(&self, kind: ObjectKind) -> (ObjectName, &[u8]) {
        let (name, bytes) = self.0.iter().rfind(|(name, _)| name.kind() == kind).expect("the sample has one");
        (*name, bytes)
    }

    /// Returns a copy with another object, and with its hash wherever the old one was referenced.
    pub(crate) fn with(&self, name: ObjectName, bytes: &[u8]) -> Self {
        let mut sample = self.clone();
        // A newer entry would hide this one.
        sample.0.retain(|other, _| [name.kind(), other.kind()] != [ObjectKind::Log; 2]);
        match sample.0.insert(name, bytes.to_vec()) {
            Some(old) => sample.referring(name, &ContentHash::of(&old).0, &ContentHash::of(bytes).0),
            None => sample,
        }
    }

    /// Returns a copy with another blob, whose hashes, length, counts and fingerprints the log and the manifests confirm.
    ///
    /// A number in the last word of the preamble, which is reserved, lets them claim a greater length.
    pub(crate) fn with_blob(&self, mut blob: Vec<u8>) -> Result<Self> {
        let reserved =
            blob.get_mut(..PREAMBLE_LENGTH).and_then(<[u8]>::last_chunk_mut::<8>).context("no preamble")?;
        let length = u64::from_le_bytes(std::mem::take(reserved)).max(blob.len() as u64);
        blob.resize(blob.len().max(length.min(FIRST_REQUEST) as usize), 0);
        let preamble = Preamble::parse(&blob, "input")?;
        let header = blob.get(PREAMBLE_LENGTH..preamble.header_end() as usize).context("a short header")?;
        let sealed = Preamble::of(preamble.kind, header).encode();
        blob[..PREAMBLE_LENGTH].copy_from_slice(&sealed);
        let (name, old) = self.last(match preamble.kind {
            BlobKind::Snapshot => ObjectKind::Snapshots,
            BlobKind::Delta => ObjectKind::Deltas,
            BlobKind::ReverseDelta => ObjectKind::Reverse,
        });
        let (new, old) = (header_with(&blob, length)?, header_of(old)?);
        let sample = self.with(name, &blob).referring(name, &old.hash().0, &new.hash().0).referring(
            name,
            &old.blob_length().to_le_bytes(),
            &new.blob_length().to_le_bytes(),
        );
        let (name, mut manifest) = sample.manifest(old.description().to_version)?;
        for (summary, transition) in manifest.types.iter_mut().zip(&new.description().types) {
            (summary.records, summary.fingerprint) = (transition.records, transition.to_fingerprint);
        }
        Ok(sample.with(name, &manifest.encode()?))
    }

    /// Replaces a hash or length of `object` in the log and the manifests.
    fn referring(mut self, object: ObjectName, old: &[u8], new: &[u8]) -> Self {
        for kind in [ObjectKind::Manifests, ObjectKind::Log] {
            let (name, bytes) = self.last(kind);
            let changed = replaced(bytes, old, new);
            if name != object && changed != bytes {
                self = self.with(name, &changed);
            }
        }
        self
    }

    pub(crate) fn manifest(&self, wanted: Version) -> Result<(ObjectName, Manifest)> {
        let found = self.0.iter().find_map(|(name, bytes)| match *name {
            ObjectName::Manifest { version, attempt } if version == wanted => {
                Some((ManifestReference { version, attempt, hash: ContentHash::of(bytes) }, bytes))
            }
            _ => None,
        });
        let (reference, bytes) = found.expect("the sample has the version");
        Ok((reference.name(), Manifest::decode(bytes, &reference)?))
    }

    /// Writes the objects to a store in memory.
    pub(crate) async fn dataset(&self) -> Result<Dataset> {
        // Before all times in the objects, so that none of them has expired.
        let clock = Arc::new(PausableClock::starting_at(SystemTime::UNIX_EPOCH));
        let environment = Environment { clock, random: Arc::new(SeededRandom::new(1)) };
        let dataset = Store::memory().dataset("things")?.with_environment(environment);
        for (name, bytes) in &self.0 {
            dataset.put(name, bytes.clone()).await?;
        }
        Ok(dataset)
    }

    /// Runs `work` on the dataset, on one thread and on simulated time.
    pub(crate) fn run(&self, work: impl AsyncFnOnce(&Dataset) -> Result<()> + Send) -> Result<()> {
        hollowcast::internal::workers::on_one_thread(|| {
            let work = Box::pin(async { work(&self.dataset().await?).await });
            finish(work)
        })
    }
}

/// Not generic, so that the runtime is compiled once.
fn finish(work: Pin<Box<dyn Future<Output = Result<()>> + '_>>) -> Result<()> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build()?;
    runtime.block_on(async { tokio::time::timeout(PATIENCE, work).await.expect("the target does not hang") })
}

pub(crate) fn header_of(blob: &[u8]) -> Result<BlobHeader> {
    header_with(blob, blob.len() as u64)
}

fn header_with(blob: &[u8], length: u64) -> Result<BlobHeader> {
    let hash = ContentHash::of(&blob[..head_length(blob, "input")? as usize]);
    Ok(BlobHeader::parse(blob, &BlobReference { name: "input".to_owned(), length, hash })?)
}

/// Replaces each `old` with `new`, which has the same length.
pub(crate) fn replaced(bytes: &[u8], old: &[u8], new: &[u8]) -> Vec<u8> {
    let mut changed = bytes.to_vec();
    memchr::memmem::find_iter(bytes, old).for_each(|at| changed[at..][..old.len()].copy_from_slice(new));
    changed
}
