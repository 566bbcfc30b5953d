//! Opening a database changes it, and its folder may be the last one. So all work happens on a repaired copy.

use std::io::ErrorKind;
use std::path::Path;
use std::{fs, io};

use anyhow::Context;

use crate::store::database::Database;
use crate::store::journal::Journal;

const CACHE_BYTES: u64 = 32 << 20;
/// The contents of the file `version` of fjall.
const ENGINE_VERSION: &[u8] = b"FJL\x03";

/// What the copy of a database keeps after a broken batch.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum AfterDamage {
    Nothing,
    IntactBatches,
}

/// Returns the copy of a database, and a warning for each loss. The copy of an unreadable database is empty.
pub(super) fn open_copy(
    from: &Path,
    to: &Path,
    kept: AfterDamage,
) -> anyhow::Result<(Database, Vec<String>)> {
    let empty = |reason: &str| {
        Ok((Database::open_unchecked(to, CACHE_BYTES)?, vec![format!("{} {reason}", from.display())]))
    };
    if !from.try_exists()? {
        return empty("is missing");
    }
    copy_folder(from, to).with_context(|| format!("cannot copy {} to {}", from.display(), to.display()))?;
    // These files are the same in each database of this format, so their damage loses nothing.
    fs::write(to.join("version"), ENGINE_VERSION)?;
    fs::write(to.join("lock"), "")?;
    let warnings = repair_journals(from, to, kept)?;
    match Database::open_unchecked(to, CACHE_BYTES) {
        Ok(database) => Ok((database, warnings)),
        Err(error) if is_damage(&error) => {
            fs::remove_dir_all(to)?;
            empty(&format!("cannot be read ({error})"))
        }
        Err(error) => Err(error).with_context(|| format!("cannot open the copy of {}", from.display())),
    }
}

/// Tells damage from failures of this machine, such as a full disk.
fn is_damage(error: &io::Error) -> bool {
    matches!(error.kind(), ErrorKind::InvalidData | ErrorKind::NotFound | ErrorKind::UnexpectedEof)
}

fn repair_journals(original: &Path, copy: &Path, kept: AfterDamage) -> io::Result<Vec<String>> {
    let (paths, mut warnings) = (Journal::paths(copy), Vec::new());
    if paths.is_empty() {
        fs::write(copy.join("0.jnl"), "")?;
        warnings.push(format!("{} has lost its journal, so some writes may be missing", original.display()));
    }
    for path in paths {
        let journal = Journal::read(&path)?;
        match kept {
            AfterDamage::Nothing if !warnings.is_empty() => fs::remove_file(&path)?,
            AfterDamage::Nothing => fs::write(&path, journal.batches_before_damage())?,
            AfterDamage::IntactBatches => fs::write(&path, journal.batches_around_damage())?,
        }
        if !journal.is_intact() {
            let damaged = original.join(path.file_name().unwrap_or_default());
            let (name, offset) = (damaged.display(), journal.intact_bytes);
            warnings.push(format!("{name} is damaged at byte {offset}, so some writes may be missing"));
        }
    }
    Ok(warnings)
}

/// The copies are writable, also if the originals are not.
fn copy_folder(from: &Path, to: &Path) -> io::Result<()> {
    fs::create_dir(to)?;
    for child in fs::read_dir(from)? {
        let child = child?;
        let (original, copy) = (child.path(), to.join(child.file_name()));
        if original.is_dir() {
            copy_folder(&original, &copy)?;
        } else {
            io::copy(&mut fs::File::open(original)?, &mut fs::File::create_new(copy)?)?;
        }
    }
    Ok(())
}
