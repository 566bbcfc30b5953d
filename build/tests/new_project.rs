//! A new project outside the repository, made of the files in `docs/reference/rust.md`, built and run without `capnp`.

use std::env;
use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};
use std::sync::mpsc::channel;
use std::time::Duration;

/// Longer than a build from nothing takes on a busy machine.
const LONGEST_BUILD: Duration = Duration::from_mins(20);

const REPOSITORY: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/..");

#[test]
fn the_project_on_the_page_builds_and_runs() {
    let project = Project::new();
    let (printed, messages) = project.cargo(&["run"]);
    assert_eq!(printed, "Solaris in version 1\n", "{messages}");

    // Cargo runs the build script again, which reports the place of an error.
    let schema = project.read("schemas/movies.capnp");
    project.write("schemas/movies.capnp", &schema.replace(":Text", ":Txet"));
    let (_, messages) = project.cargo(&["run"]);
    let line = schema.lines().take_while(|line| !line.contains(":Text")).count() + 1;
    assert!(messages.contains(&format!("schemas/movies.capnp:{line}:13-17: error: ")), "{messages}");
}

struct Project {
    folder: tempfile::TempDir,
}

impl Project {
    /// The files of the page, with what `cargo new` writes.
    fn new() -> Self {
        let project = Self { folder: tempfile::tempdir().unwrap() };
        for (name, text) in page_files() {
            project.write(&name, &text);
        }
        // With the same versions and profile, many dependencies are those that were built for the tests of the repository.
        project.write("Cargo.lock", include_str!("../../Cargo.lock"));
        let profile = "[profile.dev]\ndebug = false\nlto = \"off\"\n";
        let dependencies = project.read("Cargo.toml");
        let dependencies = dependencies.replace("../hollowcast", REPOSITORY);
        let manifest = format!(
            "[package]\nname = \"hollowcast-example\"\nedition = \"2024\"\n\n{dependencies}\n{profile}"
        );
        project.write("Cargo.toml", &manifest);
        // Takes the place of an installed `capnp`.
        symlink("/usr/bin/false", project.path("capnp")).unwrap();
        project
    }

    fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    fn read(&self, name: &str) -> String {
        fs::read_to_string(self.path(name)).unwrap()
    }

    fn write(&self, name: &str, text: &str) {
        let path = self.path(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }

    /// Runs Cargo. Returns what it writes to standard output and to standard error.
    fn cargo(&self, arguments: &[&str]) -> (String, String) {
        let path = env::var_os("PATH").unwrap();
        let folders = [self.folder.path().to_owned()].into_iter().chain(env::split_paths(&path));
        let mut cargo = Command::new(env!("CARGO"));
        cargo
            .args(arguments)
            .args(["--offline", "--quiet"])
            .current_dir(self.folder.path())
            .env("PATH", env::join_paths(folders).unwrap())
            .env("CARGO_TARGET_DIR", Path::new(env!("CARGO_TARGET_TMPDIR")).parent().unwrap())
            .env("XDG_CACHE_HOME", self.path("cache"));
        let (sender, ended) = channel();
        std::thread::spawn(move || sender.send(cargo.output().unwrap()));
        let Output { stdout, stderr, .. } = ended.recv_timeout(LONGEST_BUILD).expect("Cargo ends");
        (String::from_utf8(stdout).unwrap(), String::from_utf8(stderr).unwrap())
    }
}

impl Drop for Project {
    /// Removes what was built of the project itself, which the next run builds at another path.
    fn drop(&mut self) {
        self.cargo(&["clean", "--package", "hollowcast-example"]);
    }
}

/// The names and texts of the files on the page: blocks that begin with the name in a comment.
fn page_files() -> Vec<(String, String)> {
    // integration/last-release runs this test with the manual of the last release.
    let manual = env::var("HOLLOWCAST_LAST_MANUAL").unwrap_or_else(|_| REPOSITORY.to_owned());
    let page = fs::read_to_string(format!("{manual}/docs/reference/rust.md")).unwrap();
    let blocks =
        page.split("```").skip(1).step_by(2).filter_map(|block| block.split_once('\n')?.1.split_once('\n'));
    let files = blocks.filter_map(|(first, text)| {
        let name = first.strip_prefix("// ").or(first.strip_prefix("# "))?;
        Some((name.to_owned(), text.to_owned()))
    });
    files.collect()
}
