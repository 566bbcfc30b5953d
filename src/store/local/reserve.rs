//! Keeps space for the log of a local dataset.
//!
//! Retention writes a log entry before it deletes anything (rule R6), which a full disk would prevent. So the folder `reserve` has files that
//! make way for this entry. There are several, because another program may take the space of the first.

use std::path::{Path, PathBuf};
use std::{fs, io};

use crate::environment::{Random, SeededRandom};
use crate::store::{Dataset, ObjectKind};

/// The number of files.
const FILES: u64 = 4;
/// The size of each file. Together they have twice the size of the largest log entry.
const FILE_BYTES: u64 = 32 << 10;

impl Dataset {
    /// Completes the reserve as far as there is space. The dataset works without it, so a failure is only logged.
    pub(crate) fn fill_reserve(&self) {
        if let Some(Err(error)) = self.reserve().map(|folder| fill(&folder)) {
            tracing::debug!(dataset = %self, %error, "the reserve for the log is not complete");
        }
    }

    /// Deletes a file of the reserve. Returns `false` if there is none.
    pub(crate) fn draw_on_reserve(&self) -> bool {
        let Some(folder) = self.reserve() else { return false };
        (1..=FILES).rev().any(|number| fs::remove_file(folder.join(number.to_string())).is_ok())
    }

    /// Returns the folder of the reserve, if the dataset is local and exists.
    fn reserve(&self) -> Option<PathBuf> {
        let folder = self.store().is_local.then(|| PathBuf::from(self.to_string()))?;
        folder.join(ObjectKind::Log.folder()).is_dir().then(|| folder.join("reserve"))
    }
}

fn fill(folder: &Path) -> io::Result<()> {
    fs::create_dir_all(folder)?;
    for number in 1..=FILES {
        let path = folder.join(number.to_string());
        if !fs::metadata(&path).is_ok_and(|file| file.len() == FILE_BYTES) {
            // Zeros would take no space on a file system that compresses.
            let random = SeededRandom::new(number);
            let noise = (0..FILE_BYTES / 8).flat_map(|_| random.next_u64().to_le_bytes());
            fs::write(path, noise.collect::<Vec<_>>())?;
        }
    }
    Ok(())
}
