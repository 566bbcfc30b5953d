//! The zip archive of a workbook, whose parts are read within limits.

use std::collections::HashMap;
use std::fs::File;
use std::io::BufReader;

use zip::ZipArchive;
use zip::result::ZipResult;

use super::part::Part;
use super::{damaged, exceeded};
use crate::ingest::bytes::{InputError, MAX_ENTRIES, stated_parts};
use crate::ingest::rows::{Meter, Source};

/// The largest size of the sheets that are read, and of a sheet as CSV.
pub(super) const MAX_SHEET_BYTES: u64 = 1 << 30;

/// The largest size of the parts that stay in memory: the texts that the sheets share, the styles, and the lists of parts.
pub(super) const MAX_SHARED_BYTES: u64 = 128 << 20;

/// The parts of a workbook.
pub(super) struct Package<'p> {
    pub(super) source: &'p Source,
    meter: &'p Meter<'p>,
    archive: ZipArchive<BufReader<File>>,
    /// The index of each part by its [`resolved`] name.
    parts: HashMap<String, usize>,
    shared_bytes: u64,
}

impl<'p> Package<'p> {
    pub(super) fn open(source: &'p Source, file: File, meter: &'p Meter<'p>) -> Result<Self, InputError> {
        // The crate `zip` reserves memory for all parts at once.
        if stated_parts(&file).map_err(|error| damaged(source, error))? > MAX_ENTRIES as u64 {
            return Err(exceeded(source, "its parts", MAX_ENTRIES));
        }
        let archive = ZipArchive::new(BufReader::new(file)).map_err(|error| damaged(source, error))?;
        let parts = archive.file_names().zip(0..).map(|(name, index)| Ok((resolved("", &name?), index)));
        let parts = parts.collect::<ZipResult<_>>().map_err(|error| damaged(source, error))?;
        Ok(Self { source, meter, archive, parts, shared_bytes: 0 })
    }

    pub(super) fn has(&self, path: &str) -> bool {
        self.parts.contains_key(path)
    }

    /// Opens a part whose content stays in memory.
    pub(super) fn shared(&mut self, path: &str) -> Result<Part<'_>, InputError> {
        let size = self.part(path)?.size;
        self.shared_bytes = self.shared_bytes.saturating_add(size);
        if self.shared_bytes > MAX_SHARED_BYTES {
            return Err(too_large(self.source, "its texts and styles", MAX_SHARED_BYTES));
        }
        self.part(path)
    }

    /// Opens a part. The caller checks its size.
    pub(super) fn part(&mut self, path: &str) -> Result<Part<'_>, InputError> {
        let source = self.source;
        let index = self.parts.get(path).ok_or_else(|| damaged(source, "a part is missing"))?;
        let file = self.archive.by_index(*index).map_err(|error| damaged(source, error))?;
        Ok(Part::new(source, self.meter, file))
    }
}

pub(super) fn too_large(source: &Source, what: &str, limit: u64) -> InputError {
    exceeded(source, what, format_args!("{} MiB", limit >> 20))
}

/// Returns the name of the part that `target` means in `folder`. Letter case and the direction of slashes do not count.
pub(super) fn resolved(folder: &str, target: &str) -> String {
    let mut path = if target.starts_with(['/', '\\']) { String::new() } else { folder.to_owned() };
    for name in target.split(['/', '\\']) {
        match name {
            "" | "." => {}
            ".." => path.truncate(path.rfind('/').unwrap_or(0)),
            _ => path.extend(["/", name]),
        }
    }
    path.to_ascii_lowercase()
}
