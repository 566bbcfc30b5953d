//! The measured programs.

mod file;
mod hash_map;
mod hollowcast;
mod java;
mod jvm;
mod language;
mod lmdb;
mod process;
mod rkyv;
mod sqlite;

use std::path::{Path, PathBuf, absolute};
use std::process::Command;

use anyhow::{Context, Result};
use clap::Args;

use self::hollowcast::Hollowcast;
use crate::command_line::BASELINE;
use crate::form::Form;
use crate::program::{Downloaded, Program};
use file::FileInBucket;
use java::{Java, Library};
use language::{Follower, Language};

pub(crate) use self::hollowcast::{Order, answer_from, finish_start, indexed_consumer};
pub(crate) use java::HOLLOW;
pub(crate) use jvm::Jvm;
pub(crate) use language::java_with_reader;
pub(crate) use process::Process;

/// The programs and libraries that are not linked into this one.
#[derive(Args, Default)]
pub(crate) struct Tools {
    /// The built program hollowcast; only movies, network and Node do without it
    #[arg(long, value_name = "PROGRAM")]
    program: Option<PathBuf>,
    /// Another program hollowcast, such as an older one, to compare with in starts, network, stream, files and
    /// releases; the pages do not get its figures
    #[arg(long, value_name = "PROGRAM")]
    pub(crate) baseline: Option<PathBuf>,
    /// The built addon for Node, which is left out without it
    #[arg(long, value_name = "LIBRARY")]
    pub(crate) addon: Option<PathBuf>,
    /// The built extension for Python, which everyday needs
    #[arg(long, value_name = "LIBRARY")]
    pub(crate) extension: Option<PathBuf>,
    /// The folder in which scripts/servers.sh has installed hollow, cities and releases, which everyday needs
    #[arg(long, value_name = "FOLDER")]
    pub(crate) servers: Option<PathBuf>,
    /// The library of Netflix Hollow, which is left out without it
    #[arg(long, value_name = "JAR")]
    pub(crate) hollow: Option<PathBuf>,
    /// A folder with the jars of Sparkey, which is left out without it
    #[arg(long, value_name = "FOLDER")]
    sparkey: Option<PathBuf>,
    /// A folder with the Python package duckdb, which files need
    #[arg(long, value_name = "FOLDER")]
    pub(crate) duckdb: Option<PathBuf>,
    /// A folder with the files geoip and geoip6 of tor-geoipdb, which addresses need
    #[arg(long, value_name = "FOLDER")]
    pub(crate) geoip: Option<PathBuf>,
    /// The library maxmind-db for Java, which addresses need
    #[arg(long, value_name = "JAR")]
    pub(crate) maxmind: Option<PathBuf>,
}

/// A program `hollowcast` with a form of rows, which has a column in a table.
#[derive(Clone, Copy)]
pub(crate) struct Contender<'t> {
    pub(crate) name: &'static str,
    pub(crate) program: &'t Path,
    pub(crate) form: Form,
}

impl Tools {
    pub(crate) fn program(&self) -> Result<&Path> {
        self.program.as_deref().context("this part needs --program")
    }

    /// Returns the program with each form, and then the baseline with packed rows.
    pub(crate) fn contenders(&self) -> Result<Vec<Contender<'_>>> {
        let program = self.program()?;
        let own = Form::ALL.map(|form| Contender { name: form.name(), program, form });
        let baseline =
            self.baseline.as_deref().map(|program| Contender { name: BASELINE, program, form: Form::Packed });
        Ok(own.into_iter().chain(baseline).collect())
    }

    /// Returns the programs in the order of their columns: `all`, or only those that the readers in other languages are compared with.
    pub(crate) fn rivals(&self, all: bool) -> Result<Vec<Box<dyn Program>>> {
        let mut programs: Vec<Box<dyn Program>> =
            vec![Box::new(Hollowcast::new(Form::Packed, Order::Hashed)?)];
        if all {
            programs.push(Box::new(Hollowcast::new(Form::Packed, Order::Sorted)?));
            programs.push(Box::new(Hollowcast::new(Form::Plain, Order::Hashed)?));
        }
        if let Some(jar) = &self.hollow {
            programs.push(Box::new(Java::start(Library::Hollow, jar, &[])?));
        }
        if all {
            programs.push(Box::new(FileInBucket::<sqlite::Sqlite>::new()));
            programs.push(Box::new(FileInBucket::<lmdb::Lmdb>::new()));
            if let Some(folder) = &self.sparkey {
                programs.push(Box::new(Java::start(Library::Sparkey, &folder.join("*"), &[])?));
            }
            programs.push(Box::new(FileInBucket::<rkyv::Rkyv>::new()));
            programs.push(Box::new(hash_map::Maps::default()));
        }
        Ok(programs)
    }

    /// Returns the rivals that can start from a bucket: `all`, or only the first, which is `SQLite`.
    pub(crate) fn downloaded(&self, all: bool) -> Result<Vec<Box<dyn Downloaded>>> {
        let mut programs: Vec<Box<dyn Downloaded>> = vec![Box::new(FileInBucket::<sqlite::Sqlite>::new())];
        if !all {
            return Ok(programs);
        }
        programs.push(Box::new(FileInBucket::<lmdb::Lmdb>::new()));
        programs.push(Box::new(FileInBucket::<rkyv::Rkyv>::new()));
        if let Some(folder) = &self.sparkey {
            programs.push(Box::new(Java::start(Library::Sparkey, &folder.join("*"), &[])?));
        }
        if let Some(jar) = &self.hollow {
            programs.push(Box::new(Java::start(Library::Hollow, jar, &[])?));
        }
        Ok(programs)
    }

    /// Starts a reader in Go or Java, which runs an agent of its own.
    pub(crate) fn start_reader(&self, command: &mut Command, state_directory: &Path) -> Result<Process> {
        command
            .env("HOLLOWCAST_STATE_DIR", state_directory)
            .env("HOLLOWCAST_PROGRAM", absolute(self.program()?)?);
        Process::start(command.env_remove("HOLLOWCAST_AGENT").env_remove("HOLLOWCAST_BUS"), "Go and a JDK")
    }

    /// Returns the producers for Java: Hollowcast's, and Hollow's.
    pub(crate) fn producers(&self) -> Result<Vec<Box<dyn Program>>> {
        let jar = self.hollow.as_deref().context("producers need --hollow")?;
        let own = Java::start(Library::Hollowcast, jar, &[&self.program()?.to_string_lossy()])?;
        Ok(vec![Box::new(own), Box::new(Java::start(Library::Hollow, jar, &[])?)])
    }

    pub(crate) fn hollow(&self) -> Result<Box<dyn Program>> {
        let jar = self.hollow.as_deref().context("this part needs --hollow")?;
        Ok(Box::new(Java::start(Library::Hollow, jar, &[])?))
    }

    /// Returns the readers in Go and Java, each first with packed rows and then with plain ones.
    pub(crate) fn forms(&self) -> Result<Vec<Box<dyn Program>>> {
        let agent = self.program()?.to_owned();
        let languages = [Language::Go { agent: agent.clone() }, Language::Java { agent }];
        let forms = |language: Language| Form::ALL.map(|form| Follower::new(language.clone(), form));
        Ok(languages.into_iter().flat_map(forms).map(|follower| Box::new(follower) as _).collect())
    }

    /// Returns the readers in other languages. They must take their turns after the first of the rivals.
    pub(crate) fn languages(&self) -> Vec<Box<dyn Program>> {
        let languages = [
            self.program.clone().map(|agent| Language::Go { agent }),
            self.program.clone().map(|agent| Language::Java { agent }),
            self.addon.clone().map(|addon| Language::Node { addon }),
        ];
        languages
            .into_iter()
            .flatten()
            .map(|language| Box::new(Follower::new(language, Form::Packed)) as _)
            .collect()
    }
}
