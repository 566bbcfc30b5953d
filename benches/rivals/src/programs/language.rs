//! Hollowcast's reader for another language. It follows the dataset of its form, and takes its own times.
//!
//! Its process gets the dataset as its argument, and prints its version when it has packed its rows, if it packs them. Then it answers lines:
//!
//! | command | reply |
//! |---|---|
//! | `refresh` | the versions before and after, and nanoseconds |
//! | `Key ID…`, `KeyText ID…` | the sum of the answers, nanoseconds, and allocated bytes |
//! | `Whole ID…` | the same for all fields; only in Go and Java |

use std::env::join_paths;
use std::fs;
use std::path::{Path, PathBuf, absolute};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use hollowcast_measure::generator::Movie;

use super::process::Process;
use super::{hollowcast, jvm};
use crate::figure::Figure;
use crate::form::Form;
use crate::program::{Answer, Column, Program};
use crate::workload::{Changes, Question, Questions};

const BINDINGS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../bindings");

/// A reader, with the program `hollowcast` or the addon that it needs.
#[derive(Clone)]
pub(super) enum Language {
    Go { agent: PathBuf },
    Java { agent: PathBuf },
    Node { addon: PathBuf },
}

impl Language {
    /// Returns the command that runs the reader, and what must be installed for it. Compiled code goes into `folder`.
    fn command(&self, folder: &Path) -> Result<(Command, &'static str)> {
        let bindings = Path::new(BINDINGS);
        match self {
            Self::Go { agent } => {
                let mut go = Command::new("go");
                go.current_dir(bindings.join("go")).args(["run", "./internal/rivals"]);
                go.env("HOLLOWCAST_PROGRAM", absolute(agent)?);
                Ok((go, "Go 1.27 or newer"))
            }
            Self::Java { agent } => {
                let source = bindings.join("java/src/test/java/hollowcast/Rivals.java");
                let mut java = java_with_reader(folder, &source, &[], "hollowcast.Rivals")?;
                java.env("HOLLOWCAST_PROGRAM", absolute(agent)?);
                Ok((java, jvm::JDK))
            }
            Self::Node { addon } => {
                let mut node = Command::new("node");
                node.arg("--expose-gc").arg(bindings.join("node/benches/rivals.mjs"));
                node.env("HOLLOWCAST_ADDON", absolute(addon)?);
                Ok((node, "Node.js 26 or newer"))
            }
        }
    }
}

/// Compiles `source` and Hollowcast's reader into `folder`, and returns the command that runs `class`.
pub(crate) fn java_with_reader(folder: &Path, source: &Path, jars: &[&Path], class: &str) -> Result<Command> {
    let (mut javac, mut java) = (Command::new("javac"), Command::new("java"));
    let class_path = join_paths([&[folder], jars].concat())?;
    javac.arg("-d").arg(folder).arg("-cp").arg(&class_path).arg(source);
    for source in fs::read_dir(Path::new(BINDINGS).join("java/src/main/java/hollowcast"))? {
        javac.arg(source?.path());
    }
    let status = javac.status().with_context(|| format!("cannot start javac: install {}", jvm::JDK))?;
    ensure!(status.success(), "javac cannot compile the reader");
    java.args(["-Xms1g", "-Xmx1g"]).args(jvm::COLLECTOR).arg("-cp").arg(class_path).arg(class);
    Ok(java)
}

pub(super) struct Follower {
    language: Language,
    form: Form,
    process: Option<Process>,
}

impl Follower {
    pub(super) fn new(language: Language, form: Form) -> Self {
        Self { language, form, process: None }
    }

    fn call<const N: usize>(&mut self, line: &str) -> Result<[u64; N]> {
        self.process.as_mut().expect("the program has begun").call(line.as_bytes())
    }

    fn ask(&mut self, command: &str, ids: &[u32]) -> Result<Answer> {
        let ids: Vec<_> = ids.iter().map(u32::to_string).collect();
        let [sum, nanoseconds, bytes] = self.call(&format!("{command} {}\n", ids.join(" ")))?;
        Ok(Answer { sum, time: Duration::from_nanos(nanoseconds), allocated_bytes: Some(bytes) })
    }
}

impl Program for Follower {
    fn name(&self) -> &'static str {
        match self.language {
            Language::Go { .. } => "Go",
            Language::Java { .. } => "Java",
            Language::Node { .. } => "Node",
        }
    }

    fn is_follower(&self) -> bool {
        true
    }

    fn begin(&mut self, folder: &Path, _: &[Movie], _: &mut Column) -> Result<()> {
        self.process = None;
        let (mut command, needed) = self.language.command(folder)?;
        command
            .arg(hollowcast::dataset_beside(folder, self.form))
            .env("HOLLOWCAST_STATE_DIR", folder.join("consumer"));
        command.env("HOLLOWCAST_PACKED", self.form.is_packed().to_string());
        command.env_remove("HOLLOWCAST_AGENT").env_remove("HOLLOWCAST_BUS");
        self.process = Some(Process::start(&mut command, needed)?);
        self.call("").map(|[_version]| ())
    }

    fn change(&mut self, _: &Changes, column: &mut Column) -> Result<()> {
        let [before, after, nanoseconds] = self.call("refresh\n")?;
        ensure!(after == before + 1, "the measured refresh went from version {before} to {after}");
        column.add(Figure::Refresh, nanoseconds as f64 / 1e6);
        Ok(())
    }

    fn answer(&mut self, questions: &Questions) -> Result<Option<Answer>> {
        if !Question::BY_LANGUAGE.contains(&questions.kind) {
            return Ok(None);
        }
        self.ask(&format!("{:?}", questions.kind), &questions.ids).map(Some)
    }

    fn read_whole(&mut self, ids: &[u32]) -> Result<Option<Answer>> {
        self.ask("Whole", ids).map(Some)
    }
}
