//! Runs a class of the folder `java`.

use std::env::join_paths;
use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::{Context, Result};
use tempfile::TempDir;

use super::process::Process;
use crate::cost;

pub(super) const JDK: &str = "a JDK 25 or newer";
/// The options that all Java processes share.
pub(super) const COLLECTOR: [&str; 2] = ["-XX:+AlwaysPreTouch", "-XX:+UseParallelGC"];
const SOURCES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/java");
const OWN_LIBRARY: &str =
    concat!(env!("CARGO_MANIFEST_DIR"), "/../../bindings/java/src/main/java/hollowcast");

pub(crate) struct Jvm {
    pub(crate) process: Process,
    _classes: TempDir,
}

impl Jvm {
    /// Compiles and starts `class`, with `library` in its class path.
    pub(crate) fn start(library: &Path, class: &str, arguments: &[&str]) -> Result<Self> {
        let (classes, mut javac, mut java) =
            (tempfile::tempdir()?, Command::new("javac"), Command::new("java"));
        javac.args(["-sourcepath", SOURCES, "-cp"]).arg(library).arg("-d").arg(classes.path());
        if class == "HollowcastMovies" {
            for source in fs::read_dir(OWN_LIBRARY)? {
                javac.arg(source?.path());
            }
        }
        cost::run(javac.arg(format!("{SOURCES}/{class}.java")))
            .with_context(|| format!("{class} needs {JDK}"))?;
        // Only Hollow keeps a dataset on the heap. The producer that is compared with it gets the same heap.
        let initial_share = if matches!(class, "HollowMovies" | "HollowcastMovies") { 20 } else { 5 };
        java.arg(format!("-XX:InitialRAMPercentage={initial_share}"))
            .arg("-XX:MaxRAMPercentage=40")
            .args(COLLECTOR);
        java.arg("-cp").arg(join_paths([library, classes.path()])?).arg(class).args(arguments);
        Ok(Self { process: Process::start(&mut java, JDK)?, _classes: classes })
    }
}
