//! Finds the files of a pattern.
//!
//! The search of the crate `glob` takes a folder that it cannot enter for an empty one, which would remove records. So only its matching of names is used.

use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};
use std::{fs, io};

use glob::{MatchOptions, Pattern};
use hollowcast::error::{Classify, ErrorKind};

/// A folder may have files of the source, but does not show them.
#[derive(Clone, Debug, PartialEq, thiserror::Error)]
#[error("{}: cannot be listed: {reason}; make it readable, or leave it out of source.files", folder.display())]
pub(super) struct Unlisted {
    folder: PathBuf,
    reason: String,
}

impl Unlisted {
    fn new(folder: &Path, error: io::Error) -> Self {
        Self { folder: or_current(folder).to_owned(), reason: error.to_string() }
    }
}

impl Classify for Unlisted {
    fn kind(&self) -> ErrorKind {
        ErrorKind::Unavailable
    }
}

/// Returns the files that match a path or a pattern, by name. If there are none, the pattern itself, which is reported as a missing file.
pub(super) fn matches(pattern: &Path) -> Result<Vec<PathBuf>, Unlisted> {
    let mut found = Vec::new();
    search(Path::new(""), &pattern.iter().collect::<Vec<_>>(), &mut found)?;
    found.sort();
    found.dedup();
    Ok(if found.is_empty() { vec![pattern.to_owned()] } else { found })
}

/// Adds what `parts` match below `path`, which exists or is empty.
fn search(path: &Path, parts: &[&OsStr], found: &mut Vec<PathBuf>) -> Result<(), Unlisted> {
    let Some((&part, rest)) = parts.split_first() else {
        found.push(path.to_owned());
        return Ok(());
    };
    let unlisted = |error| Unlisted::new(path, error);
    // This fails for a link that leads nowhere, such as one to a volume that is not mounted.
    if !path.as_os_str().is_empty() && !fs::metadata(path).map_err(unlisted)?.is_dir() {
        return Ok(());
    }
    let named = path.join(part);
    let pattern = match (fs::symlink_metadata(&named), as_pattern(part)) {
        (Ok(_), _) => return search(&named, rest, found),
        (Err(_), Some(pattern)) => pattern,
        (Err(error), None) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
        (Err(error), None) => return Err(unlisted(error)),
    };
    let is_recursive = part == "**";
    if is_recursive {
        search(path, rest, found)?;
    }
    // As in a shell. Hidden files are mostly those of editors and unfinished copies.
    let options = MatchOptions { require_literal_leading_dot: true, ..MatchOptions::new() };
    for name in names_in(path).map_err(unlisted)? {
        // Many volumes have this folder, which only root can list.
        if name != "lost+found" && pattern.matches_with(&name.to_string_lossy(), options) {
            search(&path.join(name), if is_recursive { parts } else { rest }, found)?;
        }
    }
    Ok(())
}

/// Returns `None` for a part that can only be a name.
fn as_pattern(part: &OsStr) -> Option<Pattern> {
    let text = part.to_str().filter(|text| text.contains(['*', '?', '[']))?;
    Pattern::new(if text == "**" { "*" } else { text }).ok()
}

fn names_in(folder: &Path) -> io::Result<Vec<OsString>> {
    let entries = fs::read_dir(or_current(folder))?;
    let mut names = entries.map(|entry| Ok(entry?.file_name())).collect::<io::Result<Vec<_>>>()?;
    // Of several errors, each look reports the same one.
    names.sort();
    Ok(names)
}

fn or_current(folder: &Path) -> &Path {
    if folder.as_os_str().is_empty() { Path::new(".") } else { folder }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::symlink;

    use tempfile::TempDir;

    use super::*;

    fn folder_with(files: &[&str]) -> TempDir {
        let folder = tempfile::tempdir().unwrap();
        for file in files {
            let path = folder.path().join(file);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, "").unwrap();
        }
        folder
    }

    fn found(folder: &TempDir, pattern: &str) -> Vec<String> {
        let files = matches(&folder.path().join(pattern)).unwrap();
        files.iter().map(|file| file.strip_prefix(folder.path()).unwrap().display().to_string()).collect()
    }

    #[test]
    fn patterns_match_as_in_a_shell() {
        let folder =
            folder_with(&["z.csv", "a/1.csv", "a/.2.csv", "a/b/3.csv", "c/4.csv", "c/5.txt", ".d/1.csv"]);
        assert_eq!(found(&folder, "*/*.csv"), ["a/1.csv", "c/4.csv"]);
        assert_eq!(found(&folder, "*/1.csv"), ["a/1.csv"]);
        assert_eq!(found(&folder, "[bc]/?.*"), ["c/4.csv", "c/5.txt"]);
        assert_eq!(found(&folder, "**/*.csv"), ["a/1.csv", "a/b/3.csv", "c/4.csv", "z.csv"]);
        assert_eq!(found(&folder, "e/*.csv"), ["e/*.csv"]);
        // Tests run in the folder of their package.
        assert_eq!(matches(Path::new("Cargo.t?ml")).unwrap(), [Path::new("Cargo.toml")]);
    }

    #[test]
    fn a_name_that_exists_is_no_pattern() {
        let folder = folder_with(&["a[1].csv", "a1.csv", "b?.csv", "b2.csv", "[cd]/3.csv", "c/4.csv"]);
        assert_eq!(found(&folder, "a[1].csv"), ["a[1].csv"]);
        assert_eq!(found(&folder, "b?.csv"), ["b?.csv"]);
        assert_eq!(found(&folder, "[cd]/*.csv"), ["[cd]/3.csv"]);
    }

    #[test]
    fn a_link_to_a_missing_folder_is_an_error() {
        let folder = folder_with(&["north/shops.csv", "lost+found/shops.csv"]);
        assert_eq!(found(&folder, "*/shops.csv"), ["north/shops.csv"]);
        let link = folder.path().join("south");
        symlink("unmounted", &link).unwrap();
        for pattern in ["*/*.csv", "*/shops.csv", "**/*.csv"] {
            assert_eq!(matches(&folder.path().join(pattern)).unwrap_err().folder, link, "{pattern}");
        }
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn a_name_need_not_be_utf8() {
        use std::os::unix::ffi::OsStrExt;

        let folder = folder_with(&[]);
        let file = folder.path().join(OsStr::from_bytes(b"k\xf6ln.csv"));
        fs::write(&file, "").unwrap();
        assert_eq!(matches(&folder.path().join("*.csv")).unwrap(), [file]);
    }
}
