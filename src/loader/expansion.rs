//! Applies deltas with patches. They are expanded in the order of the route, because each one needs the rows of the version before.

use std::sync::Arc;

use rayon::prelude::*;

use super::blob::{Blob, BlobError};
use super::fetch::fetch_sections;
use super::transfer::RemoteBlob;
use crate::cache::{CacheError, SegmentStore};
use crate::format::sections::patches::Patches;
use crate::format::{SectionEntry, SectionKind};
use crate::state::{ExpandError, Expansion, Section, State, Step, Table};
use crate::workers;

/// Larger patches are not read only to tell a size, because a host that lacks disk space often lacks memory too.
const LARGEST_MEASURED: u64 = 2 << 20;

/// A patches section, the table that it changes, and the position of that type in the step.
type Pending = (Arc<Section>, Arc<Table>, usize);

impl Blob {
    /// Applies a delta or reverse delta to `state`. The outer error is one of this host, the inner one is the blob's.
    pub(super) fn expand_and_apply(
        &self,
        state: &mut State,
        segments: &SegmentStore,
    ) -> Result<Result<(), BlobError>, CacheError> {
        let step = match self.step_from(state, segments)? {
            Ok(step) => step,
            Err(error) => return Ok(Err(error)),
        };
        let pending = self.pending(state, &step);
        let found = pending.par_iter().map(|(patches, table, _)| Expansion::find(table, patches, segments));
        let found = found.collect::<Result<Vec<_>, _>>()?;
        if found.iter().any(Option::is_some) {
            let mut trial = state.clone();
            match apply(&mut trial, step.clone(), &pending, found, segments)? {
                Ok(()) => {
                    *state = trial;
                    return Ok(Ok(()));
                }
                // The state directory may be to blame.
                Err(error) => tracing::warn!(object = self.name, %error, "expanding the patches again"),
            }
        }
        apply(state, step, &pending, pending.iter().map(|_| None).collect(), segments)
    }

    /// Lists the patches in the order of types and parts. Leaves out those of partial types, and those that do not belong to `state`, which
    /// [`State::apply`] reports.
    fn pending(&self, state: &State, step: &Step) -> Vec<Pending> {
        if !self.fetched.sections.keys().any(|id| id.kind == SectionKind::Patches)
            || step.seed != state.seed()
        {
            return Vec::new();
        }
        // Rows are as wide as the schema of the new version says.
        let with_new_schema =
            step.schema.as_ref().map(|schema| state.clone().with_schema(Arc::clone(schema)));
        let tables = with_new_schema.as_ref().unwrap_or(state).tables();
        let types = step.types.iter().enumerate().filter_map(|(at, change)| {
            let table = tables.iter().find(|table| table.name() == change.name && table.part().is_none())?;
            let parts = self.parts(&change.name, SectionKind::Patches).into_iter();
            (table.fingerprint() == change.from).then(|| parts.map(move |part| (part, Arc::clone(table), at)))
        });
        types.flatten().collect()
    }
}

/// Expands the patches whose expansion was not `found`, and applies the step. Only then does the host learn of the new expansions.
fn apply(
    state: &mut State,
    mut step: Step,
    pending: &[Pending],
    found: Vec<Option<Expansion>>,
    segments: &SegmentStore,
) -> Result<Result<(), BlobError>, CacheError> {
    let largest = pending.iter().map(|(patches, ..)| Patches::memory_bytes(patches.words())).max();
    let parts: Vec<_> = pending.iter().zip(found).collect();
    let threads = workers::threads_for(largest.unwrap_or(0));
    let expanded = workers::map_few_at_once(&parts, threads, |((patches, table, _), found)| {
        found.clone().map_or_else(|| Expansion::compute(table, patches, segments), Ok)
    });
    let expanded = match expanded {
        Ok(expanded) => expanded,
        Err(ExpandError::Patches(error)) => return Ok(Err(error.into())),
        Err(ExpandError::Cache(error)) => return Err(error),
    };
    for ((.., at), expansion) in pending.iter().zip(&expanded) {
        step.types[*at].sections.push(Arc::clone(expansion.section()));
    }
    let applied = state.apply(step);
    if applied.is_ok() {
        expanded.iter().for_each(|expansion| expansion.share(segments));
    }
    Ok(applied.map_err(BlobError::from))
}

/// Returns the space that the expansion of a section takes: 0 unless it has patches, and `None` if these cannot be read.
pub(super) async fn expanded_bytes(remote: &RemoteBlob, entry: SectionEntry) -> Option<u64> {
    if entry.id.kind != SectionKind::Patches {
        return Some(0);
    }
    if entry.plain_length > LARGEST_MEASURED {
        return Some(entry.plain_length);
    }
    let section =
        fetch_sections(remote, vec![entry], &SegmentStore::heap()).await.ok()?.sections.remove(&entry.id)?;
    let seed = remote.header().description().key_seed;
    workers::run(move || Some(Patches::open(section.words(), seed).ok()?.expanded_bytes())).await
}
