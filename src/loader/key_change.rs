//! Finds the effect of one delta on one key, without loading a state.

use std::sync::Arc;

use super::blob::{BlobError, schema_of};
use super::fetch::{BLOB_LENGTH, fetch_sections};
use super::transfer::{RemoteBlob, Requests};
use super::{LoadError, VersionLoader};
use crate::error::Result;
use crate::format::sections::changes::Changes;
use crate::format::sections::patches::Patches;
use crate::format::sections::sharding::Sharding;
use crate::format::{BlobReference, SectionEntry, SectionKind};
use crate::identifiers::{KeyHash, TypeId};
use crate::schema::Schema;
use crate::state::Section;
use crate::wire::{KeyPlan, gather};
use crate::workers;

/// The effect of a delta or reverse delta on one key of one type.
#[derive(Debug, Default)]
pub(crate) struct KeyChange {
    /// The new schema, if the delta changes it.
    pub(crate) schema: Option<Schema>,
    /// Whether the delta changes a record with the hash of the key. Another key can have the same hash.
    pub(crate) is_changed: bool,
    /// The canonical message of the new record with this hash, if there is one. Patches do not tell it; reverse deltas have none.
    pub(crate) record: Option<Vec<u64>>,
}

impl VersionLoader {
    /// Finds the effect of the delta or reverse delta `blob` on the key with these bytes.
    ///
    /// Fetches only the header and the section for the hash of the key: one request, or two if the section is not within the first 64 KiB.
    pub(crate) async fn key_change(
        &self,
        blob: &BlobReference,
        type_name: &str,
        key: &[u8],
    ) -> Result<KeyChange> {
        let change = self.find_key_change(blob, type_name, key).await;
        change.map_err(|error| LoadError::for_object(&blob.name, error))
    }

    async fn find_key_change(&self, blob: &BlobReference, type_name: &str, key: &[u8]) -> Result<KeyChange> {
        let requests = Requests::new(self.options(), Arc::new(()));
        let remote = RemoteBlob::open(&self.dataset, blob, BLOB_LENGTH, &requests).await?;
        let invalid = |source: BlobError| LoadError::Blob { object: blob.name.clone(), source };
        let description = remote.header().description();
        let hash = KeyPlan::hash(description.key_seed, key);
        let schema = schema_of(description).map_err(|error| invalid(error.into()))?;
        let is_of_key = |entry: &&SectionEntry| {
            matches!(entry.id.kind, SectionKind::Changes | SectionKind::Patches)
                && Sharding::of_parts(entry.id.parts).is_some_and(|parts| parts.shard(hash) == entry.id.part)
        };
        let entry = remote.header().sections_of(TypeId::of(type_name)).find(is_of_key).copied();
        let Some(entry) = entry else { return Ok(KeyChange { schema, ..KeyChange::default() }) };
        let fetched = fetch_sections(&remote, vec![entry], &self.segments).await?;
        let section = Arc::clone(&fetched.sections[&entry.id]);
        let seed = description.key_seed;
        let find = move || match entry.id.kind {
            SectionKind::Patches => Ok((Patches::open(section.words(), seed)?.contains(hash), None)),
            _ => find_change(&section, hash),
        };
        let (is_changed, record) = workers::run(find).await.map_err(invalid)?;
        Ok(KeyChange { schema, is_changed, record })
    }
}

/// Tells whether a changes section contains `hash`, and returns the new record with it.
fn find_change(section: &Section, hash: KeyHash) -> Result<(bool, Option<Vec<u64>>), BlobError> {
    let words = section.words();
    let changes = Changes::open(words)?;
    let Ok(row) = changes.hashes(words).binary_search(&hash.0) else {
        return Ok((changes.removed(words).binary_search(&hash.0).is_ok(), None));
    };
    let mut message = Vec::new();
    gather(changes.rows.row(words, row as u32), &mut message)?;
    Ok((true, Some(message)))
}
