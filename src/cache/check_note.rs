//! The files in `checks/`: the progress of checking the slots and the fingerprint of a base that is served already.
//!
//! A note lets a restart use sections that have no seal yet (keeps semantics 24). A note stays as long as its first
//! section, because a slower process may still record deltas without seals.
//!
//! | line | meaning |
//! |---|---|
//! | `hollowcast check 2` | the format |
//! | `snapshot <object>` | the snapshot that the base comes from |
//! | `summed <shards> <fingerprint>` | the first shards have the right slots, and this sum in hex; or else `failed` |
//! | `hash <hash>` | the xxh3-128 of the lines before |
//!
//! # Older releases in the same directory
//!
//! Format 1 has the same lines, in a file of its own. Releases up to 0.2.3 write it after they have verified all
//! slots. If they find such a note for *any* type of a recorded state, they sum up the fingerprints of all types,
//! and seal their sections. Only a note that says `failed` stops them.
//!
//! So a base with unverified slots gets a **barrier**: a failed note of format 1 that names no snapshot. An older
//! release then opens the snapshot anew, which verifies its slots. The result of a check replaces the barrier.

use std::fs;
use std::path::{Path, PathBuf};

use super::{SectionName, SegmentStore, ServedShard, StateDirectory, VERIFIER_VERSION};
use crate::identifiers::{ContentHash, Fingerprint};

/// What the host knows about the check of one base.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct CheckNote {
    /// The name of the snapshot.
    pub(crate) snapshot: String,
    pub(crate) progress: CheckProgress,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum CheckProgress {
    /// The first `shards` have the right slots, and their fingerprints add up to `sum`.
    Summed {
        shards: usize,
        sum: Fingerprint,
    },
    Failed,
}

impl CheckProgress {
    pub(crate) const NOT_BEGUN: Self = Self::Summed { shards: 0, sum: Fingerprint(0) };
}

/// What the check behind a note covers.
#[derive(Clone, Copy, Debug)]
enum Format {
    Fingerprints = 1,
    SlotsAndFingerprints = 2,
}

/// Takes the place of the snapshot's name in a barrier.
const NO_SNAPSHOT: &str = "none";

/// The place of the notes of a base: `checks/<first keys section>.<hash of the format, the type and all sections>`.
#[derive(Clone, Debug)]
pub(crate) struct CheckFile {
    directory: StateDirectory,
    path: PathBuf,
    /// The note that older releases read and write.
    older_path: PathBuf,
}

impl CheckFile {
    /// Returns the file for a base of the type `type_name`; `None` without shards or without a state directory.
    pub(crate) fn of(segments: &SegmentStore, type_name: &str, base: &[ServedShard]) -> Option<Self> {
        let (directory, first) = (segments.reusable()?.clone(), base.first()?.keys);
        let [path, older_path] = ["check 2 ", ""].map(|format| {
            let mut inputs = format!("{format}{VERIFIER_VERSION} {type_name}").into_bytes();
            inputs.extend(base.iter().flat_map(|shard| [shard.rows.hash.0, shard.keys.hash.0]).flatten());
            directory.checks_folder().join(format!("{first}.{}", ContentHash::of(&inputs)))
        });
        Some(Self { directory, path, older_path })
    }

    /// Returns `None` if the note is missing or damaged. A check of an older release begins again, unless it has
    /// failed.
    pub(crate) fn read(&self) -> Option<CheckNote> {
        match self.read_as(Format::Fingerprints).filter(|older| older.snapshot != NO_SNAPSHOT) {
            Some(older) if older.progress == CheckProgress::Failed => Some(older),
            older => self
                .read_as(Format::SlotsAndFingerprints)
                .or(older.map(|older| CheckNote { progress: CheckProgress::NOT_BEGUN, ..older })),
        }
    }

    /// Notes a base whose slots may be unverified. Returns false if older releases cannot be kept from sealing it.
    #[must_use]
    pub(crate) fn begin(&self, snapshot: &str, progress: CheckProgress) -> bool {
        // An existing note is a barrier, or proves that the slots were verified.
        let is_safe = self.read_as(Format::Fingerprints).is_some()
            || self.write_as(Format::Fingerprints, NO_SNAPSHOT, CheckProgress::Failed);
        self.write(snapshot, progress);
        is_safe
    }

    /// Replaces the note. A failure is only logged.
    pub(crate) fn write(&self, snapshot: &str, progress: CheckProgress) {
        self.write_as(Format::SlotsAndFingerprints, snapshot, progress);
    }

    /// Notes the `result` of the whole check, also for older releases.
    pub(crate) fn finish(&self, snapshot: &str, result: CheckProgress) {
        self.write(snapshot, result);
        self.write_as(Format::Fingerprints, snapshot, result);
    }

    fn path_of(&self, format: Format) -> &Path {
        match format {
            Format::Fingerprints => &self.older_path,
            Format::SlotsAndFingerprints => &self.path,
        }
    }

    fn read_as(&self, format: Format) -> Option<CheckNote> {
        CheckNote::parse(format, &fs::read_to_string(self.path_of(format)).ok()?)
    }

    /// Returns whether the note was written.
    fn write_as(&self, format: Format, snapshot: &str, progress: CheckProgress) -> bool {
        let (directory, note) = (&self.directory, CheckNote { snapshot: snapshot.to_owned(), progress });
        let written = directory
            .ensure_exists()
            .and_then(|()| directory.create_folder(&directory.checks_folder()))
            .and_then(|()| directory.write_file(self.path_of(format), note.text(format).as_bytes()));
        if let Err(error) = &written {
            tracing::warn!(%error, "cannot note the check of a snapshot; the next start may need the store");
        }
        written.is_ok()
    }
}

impl CheckNote {
    fn text(&self, format: Format) -> String {
        let progress = match self.progress {
            CheckProgress::Summed { shards, sum } => format!("summed {shards} {:032x}", sum.0),
            CheckProgress::Failed => "failed".to_owned(),
        };
        let lines = format!("hollowcast check {}\nsnapshot {}\n{progress}\n", format as u8, self.snapshot);
        format!("{lines}hash {}\n", ContentHash::of(lines.as_bytes()))
    }

    fn parse(format: Format, text: &str) -> Option<Self> {
        let lines: Vec<&str> = text.lines().collect();
        let [_format, snapshot, progress, _hash] = lines[..] else { return None };
        let progress = if progress == "failed" {
            CheckProgress::Failed
        } else {
            let (shards, sum) = progress.strip_prefix("summed ")?.split_once(' ')?;
            let sum = Fingerprint(u128::from_str_radix(sum, 16).ok()?);
            CheckProgress::Summed { shards: shards.parse().ok()?, sum }
        };
        let note = Self { snapshot: snapshot.strip_prefix("snapshot ")?.to_owned(), progress };
        (note.text(format) == text).then_some(note)
    }
}

impl StateDirectory {
    fn checks_folder(&self) -> PathBuf {
        self.path().join("checks")
    }

    /// Removes the notes of bases that are gone. Errors are ignored, because such a note costs only its space.
    pub(super) fn remove_stale_checks(&self) {
        for entry in fs::read_dir(self.checks_folder()).into_iter().flatten().flatten() {
            let path = entry.path();
            let section = path.file_stem().and_then(|stem| SectionName::parse(stem.to_str()?));
            if !section.is_some_and(|name| self.segment_path(name).exists()) {
                let _ = fs::remove_file(path);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SAMPLES: [(&str, CheckProgress); 2] = [
        (
            include_str!("../../tests/golden/check-2/summed"),
            CheckProgress::Summed { shards: 3, sum: Fingerprint(511) },
        ),
        (include_str!("../../tests/golden/check-2/failed"), CheckProgress::Failed),
    ];

    #[test]
    fn a_note_is_four_lines_and_any_damage_voids_it() {
        let parse = |text: &str| CheckNote::parse(Format::SlotsAndFingerprints, text);
        for (text, progress) in SAMPLES {
            assert_eq!(parse(text), Some(CheckNote { snapshot: "snapshots/7".to_owned(), progress }));
            assert_eq!(CheckNote::parse(Format::Fingerprints, text), None);
            for at in 0..text.len() {
                let mut flipped = text.as_bytes().to_vec();
                flipped[at] ^= 1;
                assert_eq!(parse(str::from_utf8(&flipped).unwrap()), None, "byte {at}");
                assert_eq!(parse(&text[..at]), None, "{at} bytes");
            }
        }
    }
}
