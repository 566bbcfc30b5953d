//! Names a revision of the rules in manifests and signed log entries, so that its loss is noticed.

use super::Revision;
use crate::digest::Digest;
use crate::error::Result;
use crate::format::Tags;
use crate::identifiers::Version;
use crate::loader::Chain;
use crate::log::signature::Annex;
use crate::log::{LogEntry, Seal, Tail};

/// The tag of a manifest that has the seal. Blobs lack it, so that consumers and feeds see only the tags of their own.
pub const TAG: &str = "hollowcast.rules";

impl Seal {
    /// Returns the value of the tag for a version.
    pub(crate) fn to_tag(self, is_checked: bool) -> String {
        format!("{} {} {}", self.revision, self.digest, if is_checked { "checked" } else { "unchecked" })
    }

    /// Returns the seal in the tags of a manifest, and whether these rules have checked its version.
    pub(crate) fn of_tags(tags: &Tags) -> Option<(Self, bool)> {
        let mut words = tags.get(TAG)?.split(' ');
        let revision = words.next()?.parse().ok()?;
        let digest = Digest(blake3::Hash::from_hex(words.next()?).ok()?.into());
        Some((Self { revision, digest }, words.next()? == "checked"))
    }

    /// Returns the seal of the last known tail.
    pub(crate) fn of_tail(tail: &Tail) -> Option<Self> {
        Annex::of(&tail.known()?.bytes)?.rules()
    }

    /// Finds the tail, and returns it with its seal and that of the newest version, if its manifest can be read.
    pub(super) async fn of_dataset(tail: &mut Tail) -> Result<(LogEntry, Vec<Self>)> {
        let chain = Chain::read(tail).await?;
        let mut seals = Vec::from_iter(Self::of_tail(tail));
        if let Some(latest) = &chain.entry().latest {
            match chain.manifest(latest).await {
                Err(error) if error.is_loss() => {}
                manifest => seals.extend(Self::of_tags(&manifest?.tags).map(|(seal, _)| seal)),
            }
        }
        Ok((chain.entry().clone(), seals))
    }
}

/// Tells whether the dataset had rules when `version` was published, and they have not checked it. `tags` are those of its manifest.
///
/// `revisions` are the known ones, the oldest first.
#[must_use]
pub fn is_unchecked(revisions: &[Revision], version: Version, tags: &Tags) -> bool {
    let sealed = Seal::of_tags(tags);
    match revisions.iter().rfind(|revision| revision.after < version) {
        Some(due) => {
            !due.rules.is_empty()
                && !sealed.is_some_and(|(seal, is_checked)| is_checked && seal.revision >= due.number)
        }
        None => sealed.is_some_and(|(_, is_checked)| !is_checked),
    }
}
