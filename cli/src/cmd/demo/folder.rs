//! The folder of the tour.

use std::fs;
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail};

/// Four releases of the airports, described in `airports/README.md`.
const RELEASES: [(&str, &[u8]); 4] = [
    ("01.csv.zst", include_bytes!("../../../airports/01.csv.zst")),
    ("02.csv.zst", include_bytes!("../../../airports/02.csv.zst")),
    ("03.csv.zst", include_bytes!("../../../airports/03.csv.zst")),
    ("04.csv.zst", include_bytes!("../../../airports/04.csv.zst")),
];

/// The paths of a tour.
pub(super) struct Tour {
    /// The releases, as files.
    pub(super) releases: PathBuf,
    /// The dataset in the store.
    pub(super) dataset: PathBuf,
    /// The state directory of the producer's host.
    pub(super) producer_state: PathBuf,
}

impl Tour {
    /// Returns the paths in `folder`.
    pub(super) fn of(folder: &Path) -> Self {
        Self {
            releases: folder.join("releases"),
            dataset: folder.join("store/airports"),
            producer_state: folder.join("producer"),
        }
    }

    /// Writes the releases.
    pub(super) fn unpack(&self) -> Result<()> {
        let cannot = || format!("cannot write the releases to {}", self.releases.display());
        fs::create_dir_all(&self.releases).with_context(cannot)?;
        for (name, bytes) in RELEASES {
            fs::write(self.releases.join(name), bytes).with_context(cannot)?;
        }
        Ok(())
    }

    /// Finds the file of the delta to `version`.
    pub(super) fn delta_to(&self, version: u64) -> Result<PathBuf> {
        let infix = format!("-{version:020}-");
        let folder = self.dataset.join("deltas");
        for entry in fs::read_dir(&folder).with_context(|| format!("cannot read {}", folder.display()))? {
            let entry = entry?;
            if entry.file_name().to_string_lossy().contains(&infix) {
                return Ok(entry.path());
            }
        }
        bail!("the store has no delta to version {version}")
    }
}

/// Inverts the byte in the middle of a file and returns its offset. A second call repairs the file.
pub(super) fn invert_middle_byte(path: &Path) -> io::Result<u64> {
    let mut file = fs::OpenOptions::new().read(true).write(true).open(path)?;
    let middle = file.metadata()?.len() / 2;
    let mut byte = [0];
    file.seek(SeekFrom::Start(middle))?;
    file.read_exact(&mut byte)?;
    file.seek(SeekFrom::Start(middle))?;
    file.write_all(&[!byte[0]])?;
    Ok(middle)
}
