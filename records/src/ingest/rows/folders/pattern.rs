//! Finds the paths of a pattern.
//!
//! The search of the crate `glob` takes a folder that it cannot enter for an empty one, which would remove records. So only its matching of names is used.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use glob::{MatchOptions, Pattern};
use hollowcast::Result;

use super::tree::Tree;

/// Returns the paths that match a path or a pattern, by name. If there are none, the pattern itself, which is reported as a missing file.
pub(super) fn matches(tree: &mut Tree<'_>, pattern: &Path) -> Result<Vec<PathBuf>> {
    let (base, mut found) = (base_of(pattern), Vec::new());
    let parts: Vec<_> = pattern.iter().skip(base.iter().count()).collect();
    if !parts.is_empty() && tree.has(&base)? {
        search(tree, &base, &parts, &mut found)?;
    }
    found.sort();
    found.dedup();
    Ok(if found.is_empty() { vec![pattern.to_owned()] } else { found })
}

/// Returns the parts of a pattern before the first one with a wildcard.
pub(super) fn base_of(pattern: &Path) -> PathBuf {
    pattern.iter().take_while(|part| as_pattern(part).is_none()).collect()
}

/// Adds what `parts` match below `path`, which exists or is empty.
fn search(tree: &mut Tree<'_>, path: &Path, parts: &[&OsStr], found: &mut Vec<PathBuf>) -> Result<()> {
    let Some((&part, rest)) = parts.split_first() else {
        found.push(path.to_owned());
        return Ok(());
    };
    if !tree.is_folder(path)? {
        return Ok(());
    }
    let named = path.join(part);
    let pattern = match (tree.has(&named), as_pattern(part)) {
        (Ok(true), _) => return search(tree, &named, rest, found),
        (_, Some(pattern)) => pattern,
        (absent, None) => return absent.map(drop),
    };
    let is_recursive = part == "**";
    if is_recursive {
        search(tree, path, rest, found)?;
    }
    // As in a shell. Hidden files are mostly those of editors and unfinished copies.
    let options = MatchOptions { require_literal_leading_dot: true, ..MatchOptions::new() };
    for name in tree.names(path)? {
        if pattern.matches_with(&name.to_string_lossy(), options) {
            search(tree, &path.join(name), if is_recursive { parts } else { rest }, found)?;
        }
    }
    Ok(())
}

/// Returns `None` for a part that can only be a name.
fn as_pattern(part: &OsStr) -> Option<Pattern> {
    let text = part.to_str().filter(|text| text.contains(['*', '?', '[']))?;
    Pattern::new(if text == "**" { "*" } else { text }).ok()
}

#[cfg(test)]
mod tests {
    use std::fs;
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

    fn matches(pattern: &Path) -> Result<Vec<PathBuf>> {
        super::matches(&mut Tree::default(), pattern)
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
            let error = matches(&folder.path().join(pattern)).unwrap_err().to_string();
            assert!(error.starts_with(&format!("{}: cannot be listed", link.display())), "{error}");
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
