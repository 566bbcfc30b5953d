//! The deltas of the oldest kept version, which can have values of the deleted version before it (keeps semantics 14).

use crate::error::Result;
use crate::format::ManifestLink;
use crate::identifiers::Version;
use crate::loader::Chain;
use crate::store::ObjectName;

/// The deltas at the floor that neither a dataset nor its mirrors keep.
///
/// The reverse delta consists of the old records. Patches name removed records by their keys, and can reveal old values.
/// A delta of whole rows has only hashes of those keys. It stays, and spares a consumer that is one version behind a snapshot.
pub(crate) struct Remnants {
    floor: Version,
    keeps_delta: bool,
}

impl Remnants {
    /// Costs a request if `floor` is among `links`. A delta whose manifest is lost may have patches.
    pub(crate) async fn at(floor: Version, chain: &Chain, links: &[ManifestLink]) -> Result<Self> {
        let mut keeps_delta = false;
        if let Some(link) = links.iter().find(|link| link.version == floor) {
            keeps_delta = match chain.manifest(&link.manifest_reference()).await {
                Err(error) if error.is_loss() => false,
                manifest => !manifest?.has_patches_to(floor),
            };
        }
        Ok(Self { floor, keeps_delta })
    }

    pub(crate) fn contains(&self, name: &ObjectName) -> bool {
        match *name {
            ObjectName::ReverseDelta { from, .. } => from == self.floor,
            ObjectName::Delta { to, .. } => to == self.floor && !self.keeps_delta,
            _ => false,
        }
    }
}
