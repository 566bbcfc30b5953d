//! Sections that a host computes from other sections, such as the runs of an index.
//!
//! A process knows the inputs of such a section, but not its content. A note in `derived/` leads from the hash of the inputs, the **recipe**, to the
//! name of the section. The section itself is sealed, verified and evicted like any other.
//!
//! A note is one line: the recipe, a space, and the name of the section.

use std::fs;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};

use super::{CacheError, PendingSeal, SectionName, SectionWriter, SegmentStore, StateDirectory};
use crate::identifiers::ContentHash;
use crate::segment::{MappedFile, Segment};

/// The derived sections that were mapped through one [`StateDirectory`] and its clones.
#[derive(Debug, Default)]
pub(super) struct MappedDerived(Mutex<Vec<(SectionName, Weak<MappedFile>)>>);

impl MappedDerived {
    /// Locks the list, without the sections that are no longer mapped.
    fn list(&self) -> MutexGuard<'_, Vec<(SectionName, Weak<MappedFile>)>> {
        let mut list = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        list.retain(|(_, file)| file.strong_count() > 0);
        list
    }
}

/// Returns the recipe for the packed form of a rows section. The number is the format of packed sections.
pub(crate) fn packing_recipe(rows: SectionName) -> ContentHash {
    ContentHash::of(format!("packed 1 {rows}").as_bytes())
}

/// Returns the recipe for the plain form of packed rows that a snapshot had.
pub(crate) fn unpacking_recipe(packed: SectionName) -> ContentHash {
    ContentHash::of(format!("unpacked 1 {packed}").as_bytes())
}

impl SegmentStore {
    /// Returns the section that a process of the host has computed by `recipe`, or `None` if it is missing or damaged.
    pub(crate) fn find_derived(&self, recipe: ContentHash) -> Result<Option<Segment>, CacheError> {
        let Some(name) = self.derived_name(recipe) else { return Ok(None) };
        Ok(self.find(&name)?.inspect(|segment| self.track_derived(name, segment)))
    }

    /// Returns the name of the section that was computed by `recipe`. The section may be gone.
    pub(crate) fn derived_name(&self, recipe: ContentHash) -> Option<SectionName> {
        read_note(&self.state_directory()?.note_path(recipe))
    }

    /// Stores the section that was computed by `recipe`.
    pub(crate) fn store_derived(&self, recipe: ContentHash, bytes: &[u8]) -> Result<Segment, CacheError> {
        let (name, segment) = self.store(bytes)?;
        self.note_derived(recipe, name);
        Ok(segment)
    }

    /// As [`SegmentStore::store_derived`], for a section that was written piece by piece.
    pub(crate) fn finish_derived(
        &self,
        recipe: ContentHash,
        writer: SectionWriter,
    ) -> Result<Segment, CacheError> {
        let (segment, seal) = writer.finish(None)?.split();
        if let Some(name) = seal.name() {
            seal.seal_if_possible();
            self.note_derived(recipe, name);
            self.track_derived(name, &segment);
        }
        Ok(segment)
    }

    fn track_derived(&self, name: SectionName, segment: &Segment) {
        if let Some((directory, file)) = self.state_directory().zip(segment.file()) {
            directory.derived().list().push((name, Arc::downgrade(file)));
        }
    }

    /// Stores a section that was computed from sections that are not verified yet. The caller seals it afterwards.
    pub(crate) fn store_unsealed(
        &self,
        bytes: &[u8],
    ) -> Result<(SectionName, Segment, PendingSeal), CacheError> {
        let mut writer = self.create(bytes.len() as u64)?;
        writer.write_all(bytes).map_err(CacheError::of_section)?;
        let (segment, seal) = writer.finish(None)?.split();
        Ok((seal.name().unwrap_or_else(|| SectionName::of(bytes)), segment, seal))
    }

    /// Notes that `recipe` results in the stored section `name`.
    pub(crate) fn note_derived(&self, recipe: ContentHash, name: SectionName) {
        if let Some(directory) = self.state_directory() {
            let note = format!("{recipe} {name}\n");
            let noted = directory
                .ensure_exists()
                .and_then(|()| directory.write_file(&directory.note_path(recipe), note.as_bytes()));
            if let Err(error) = noted {
                tracing::warn!(%error, "cannot note a computed section; the next start will compute it again");
            }
        }
    }
}

impl StateDirectory {
    /// Returns the sections of the indexes that were found or built through this value, and are still mapped.
    pub(crate) fn mapped_derived(&self) -> Vec<SectionName> {
        let mut names: Vec<_> = self.derived().list().iter().map(|(name, _)| *name).collect();
        names.sort_unstable();
        names.dedup();
        names
    }

    /// Removes the notes whose sections are gone. Errors are ignored, because such a note costs only its space.
    pub(super) fn remove_stale_notes(&self) {
        self.remove_stale_checks();
        for entry in fs::read_dir(self.path().join("derived")).into_iter().flatten().flatten() {
            if !read_note(&entry.path()).is_some_and(|name| self.segment_path(name).exists()) {
                let _ = fs::remove_file(entry.path());
            }
        }
    }

    /// Returns the name of the other form of plain or packed rows, if the host has computed it.
    pub(super) fn other_form(&self, rows: SectionName) -> Option<SectionName> {
        let recipes = [packing_recipe(rows), unpacking_recipe(rows)];
        recipes.into_iter().find_map(|recipe| read_note(&self.note_path(recipe)))
    }

    fn note_path(&self, recipe: ContentHash) -> PathBuf {
        self.path().join("derived").join(recipe.to_string())
    }
}

/// Returns `None` for a note that is missing, incomplete, or of another recipe.
fn read_note(path: &Path) -> Option<SectionName> {
    let note = fs::read_to_string(path).ok()?;
    let (recipe, name) = note.strip_suffix('\n')?.split_once(' ')?;
    SectionName::parse(name).filter(|_| path.ends_with(recipe))
}
