//! Asks git about the sources.

use std::path::Path;
use std::process::Command;

/// The folders of the programs, from the root of this project.
const PROGRAMS: [&str; 2] = ["cli/", "kv/cli/"];

/// A checkout of this project.
pub(crate) struct Checkout<'a> {
    folder: &'a Path,
}

impl<'a> Checkout<'a> {
    /// Returns `None` without git, outside of a repository, and if the sources only lie inside another repository.
    pub(crate) fn of_program(folder: &'a Path) -> Option<Self> {
        git(folder, &["ls-files", "--error-unmatch", "Cargo.toml"])?;
        let from_root = git(folder, &["rev-parse", "--show-prefix"])?;
        PROGRAMS.contains(&from_root.as_str()).then_some(Self { folder })
    }

    pub(crate) fn commit(&self) -> Option<String> {
        git(self.folder, &["rev-parse", "--short=8", "HEAD"])
    }

    /// Returns the paths of files of which at least one changes with the commit.
    pub(crate) fn files_that_name_the_commit(&self) -> Vec<String> {
        let branch = git(self.folder, &["symbolic-ref", "--quiet", "HEAD"]);
        // A packed branch has no file, but the log of HEAD grows when it moves.
        let names = ["HEAD", "logs/HEAD", "reftable/tables.list"].into_iter().chain(branch.as_deref());
        let paths = names.filter_map(|name| git(self.folder, &["rev-parse", "--git-path", name]));
        let files = paths.map(|path| self.folder.join(path)).filter(|path| path.is_file());
        files.filter_map(|file| file.into_os_string().into_string().ok()).collect()
    }
}

fn git(folder: &Path, arguments: &[&str]) -> Option<String> {
    let mut git = Command::new("git");
    // In a hook of git, these variables can name another repository.
    git.env_remove("GIT_DIR").env_remove("GIT_WORK_TREE").env_remove("GIT_INDEX_FILE");
    let output =
        git.current_dir(folder).args(arguments).output().ok().filter(|output| output.status.success())?;
    Some(String::from_utf8(output.stdout).ok()?.trim_end().to_owned())
}

#[cfg(test)]
mod tests {
    use std::fs;

    use tempfile::TempDir;

    use super::*;

    fn commit(root: &Path) {
        let settings =
            ["-c", "user.name=test", "-c", "user.email=test@example.com", "-c", "commit.gpgsign=false"];
        git(root, &[&settings[..], &["commit", "--allow-empty", "--message", "test"]].concat()).unwrap();
    }

    /// Creates a repository whose first commit has a manifest in `folder`.
    fn repository_with(folder: &str) -> TempDir {
        let root = tempfile::tempdir().unwrap();
        git(root.path(), &["init"]).expect("this test needs git: install it");
        fs::create_dir_all(root.path().join(folder)).unwrap();
        fs::write(root.path().join(folder).join("Cargo.toml"), "").unwrap();
        git(root.path(), &["add", "."]).unwrap();
        commit(root.path());
        root
    }

    #[test]
    fn a_checkout_names_its_commit() {
        for program in ["cli", "kv/cli"] {
            let root = repository_with(program);
            let hash = git(root.path(), &["log", "--format=%H"]).unwrap();
            assert_eq!(
                Checkout::of_program(&root.path().join(program)).unwrap().commit().unwrap(),
                hash[..8]
            );
        }
    }

    #[test]
    fn the_commit_of_another_repository_is_not_taken() {
        let root = repository_with("vendor/hollowcast/cli");
        assert!(Checkout::of_program(&root.path().join("vendor/hollowcast/cli")).is_none());
        let untracked = root.path().join("cli");
        fs::create_dir(&untracked).unwrap();
        fs::write(untracked.join("Cargo.toml"), "").unwrap();
        assert!(Checkout::of_program(&untracked).is_none());
    }

    #[test]
    fn a_new_commit_changes_one_of_the_files_also_if_the_branch_is_packed() {
        let root = repository_with("cli");
        let folder = root.path().join("cli");
        for before in [&["status"][..], &["pack-refs", "--all"], &["checkout", "--detach"]] {
            git(root.path(), before).unwrap();
            let files = Checkout::of_program(&folder).unwrap().files_that_name_the_commit();
            let contents = || files.iter().map(|file| fs::read(file).unwrap()).collect::<Vec<_>>();
            let old = contents();
            commit(root.path());
            assert_ne!(contents(), old, "after git {before:?}");
        }
    }
}
