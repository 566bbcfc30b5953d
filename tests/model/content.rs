//! The content of a version in plain maps, and everything else known about the version.

use std::collections::BTreeMap;

use hollowcast::identifiers::Fingerprint;
use hollowcast::internal::format::{ManifestReference, Tags};
use hollowcast::internal::unfilled::FieldsByType;

use super::choices::Choices;
use super::editions::SchemaForm;
use super::kind::Growth;
use super::record::Record;

/// For each type, its records by their identity (see `KeyShape::identity`).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Content(pub(crate) Vec<BTreeMap<Vec<u8>, Record>>);

impl Content {
    /// Whether there are no records.
    pub(crate) fn is_empty(&self) -> bool {
        self.0.iter().all(BTreeMap::is_empty)
    }
}

/// Numbers of added, removed and changed records.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Counts {
    pub(crate) added: u64,
    pub(crate) removed: u64,
    pub(crate) changed: u64,
}

impl Counts {
    /// The changes from `before` to `after`.
    pub(crate) fn between(before: &BTreeMap<Vec<u8>, Record>, after: &BTreeMap<Vec<u8>, Record>) -> Self {
        let added = after.keys().filter(|key| !before.contains_key(*key)).count() as u64;
        let removed = before.keys().filter(|key| !after.contains_key(*key)).count() as u64;
        let changed = after.iter().filter(|(key, record)| before.get(*key).is_some_and(|is| is != *record));
        Self { added, removed, changed: changed.count() as u64 }
    }
}

/// Everything known about a published version.
pub(crate) struct KnownVersion {
    pub(crate) number: u64,
    pub(crate) content: Content,
    /// Form of the dataset's schema.
    pub(crate) form: SchemaForm,
    /// The growth of each type; `None` if the version lacks it. It differs from that of `form` after a rollback has dropped the type.
    pub(crate) growths: Vec<Option<Growth>>,
    /// Whether the version has no delta.
    pub(crate) is_break: bool,
    /// Whether the store still has everything that the version needs.
    pub(crate) is_readable: bool,
    /// Whether the log names a snapshot of the version.
    pub(crate) has_snapshot: bool,
    pub(crate) tags: Tags,
    pub(crate) unfilled: FieldsByType,
    pub(crate) reference: ManifestReference,
    pub(crate) fingerprint: Fingerprint,
    /// For each type; the default for types that were added later.
    pub(crate) type_fingerprints: Vec<Fingerprint>,
}

/// Place of a random version, from `oldest` on, that can be read.
pub(crate) fn any_readable(versions: &[KnownVersion], oldest: usize, choices: &mut Choices) -> Option<usize> {
    let readable: Vec<usize> =
        (oldest..versions.len()).filter(|place| versions[*place].is_readable).collect();
    (!readable.is_empty()).then(|| *choices.pick(&readable))
}
