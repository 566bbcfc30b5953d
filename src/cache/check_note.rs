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

use std::fs;
use std::path::PathBuf;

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

/// The place of the notes of a base: `checks/<first keys section>.<hash of the format, the type and all sections>`.
#[derive(Clone, Debug)]
pub(crate) struct CheckFile {
    directory: StateDirectory,
    path: PathBuf,
}

impl CheckFile {
    /// Returns the file for a base of the type `type_name`; `None` without shards or without a state directory.
    pub(crate) fn of(segments: &SegmentStore, type_name: &str, base: &[ServedShard]) -> Option<Self> {
        let (directory, first) = (segments.reusable()?.clone(), base.first()?.keys);
        let mut inputs = format!("check 2 {VERIFIER_VERSION} {type_name}").into_bytes();
        inputs.extend(base.iter().flat_map(|shard| [shard.rows.hash.0, shard.keys.hash.0]).flatten());
        let path = directory.checks_folder().join(format!("{first}.{}", ContentHash::of(&inputs)));
        Some(Self { directory, path })
    }

    /// Returns `None` if the note is missing or damaged.
    pub(crate) fn read(&self) -> Option<CheckNote> {
        CheckNote::parse(&fs::read_to_string(&self.path).ok()?)
    }

    /// Replaces the note. A failure is only logged.
    pub(crate) fn write(&self, snapshot: &str, progress: CheckProgress) {
        let (directory, note) = (&self.directory, CheckNote { snapshot: snapshot.to_owned(), progress });
        let written = directory
            .ensure_exists()
            .and_then(|()| directory.create_folder(&directory.checks_folder()))
            .and_then(|()| directory.write_file(&self.path, note.text().as_bytes()));
        if let Err(error) = written {
            tracing::warn!(%error, "cannot note the check of a snapshot; the next start may need the store");
        }
    }
}

impl CheckNote {
    fn text(&self) -> String {
        let progress = match self.progress {
            CheckProgress::Summed { shards, sum } => format!("summed {shards} {:032x}", sum.0),
            CheckProgress::Failed => "failed".to_owned(),
        };
        let lines = format!("hollowcast check 2\nsnapshot {}\n{progress}\n", self.snapshot);
        format!("{lines}hash {}\n", ContentHash::of(lines.as_bytes()))
    }

    fn parse(text: &str) -> Option<Self> {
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
        (note.text() == text).then_some(note)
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
        let parse = CheckNote::parse;
        for (text, progress) in SAMPLES {
            assert_eq!(parse(text), Some(CheckNote { snapshot: "snapshots/7".to_owned(), progress }));
            for at in 0..text.len() {
                let mut flipped = text.as_bytes().to_vec();
                flipped[at] ^= 1;
                assert_eq!(parse(str::from_utf8(&flipped).unwrap()), None, "byte {at}");
                assert_eq!(parse(&text[..at]), None, "{at} bytes");
            }
        }
    }
}
