//! The measured programs.

mod file;
mod hash_map;
mod hollow;
mod hollowcast;
mod language;
mod lmdb;
mod process;
mod sqlite;

use std::path::PathBuf;

use anyhow::Result;
use clap::Args;

use self::hollowcast::{Hollowcast, Order};
use crate::program::Program;
use file::FileInBucket;
use language::{Follower, Language};

pub(crate) use hollow::NAME as HOLLOW;

/// The programs that take part.
#[derive(Args, Default)]
pub(crate) struct Choice {
    /// The library of Netflix Hollow, which is left out without it
    #[arg(long, value_name = "JAR")]
    hollow: Option<PathBuf>,
    /// The built program hollowcast, as the agent of Go and Java, which are left out without it
    #[arg(long, value_name = "PROGRAM")]
    agent: Option<PathBuf>,
    /// The built addon for Node, which is left out without it
    #[arg(long, value_name = "LIBRARY")]
    addon: Option<PathBuf>,
    /// Measure and write only the table of languages
    #[arg(long)]
    pub(crate) only_languages: bool,
}

impl Choice {
    /// Returns the programs in the order of their columns, without the readers in other languages.
    pub(crate) fn rivals(&self) -> Result<Vec<Box<dyn Program>>> {
        let mut programs: Vec<Box<dyn Program>> = vec![Box::new(Hollowcast::new(Order::Hashed)?)];
        if !self.only_languages {
            programs.push(Box::new(Hollowcast::new(Order::Sorted)?));
        }
        if let Some(library) = &self.hollow {
            programs.push(Box::new(hollow::Hollow::start(library)?));
        }
        if !self.only_languages {
            programs.push(Box::new(FileInBucket::<sqlite::Sqlite>::new()));
            programs.push(Box::new(FileInBucket::<lmdb::Lmdb>::new()));
            programs.push(Box::new(hash_map::Maps::default()));
        }
        Ok(programs)
    }

    /// Returns the readers in other languages. They must take their turns after the first of the rivals.
    pub(crate) fn languages(&self) -> Vec<Box<dyn Program>> {
        let languages = [
            self.agent.clone().map(|agent| Language::Go { agent }),
            self.agent.clone().map(|agent| Language::Java { agent }),
            self.addon.clone().map(|addon| Language::Node { addon }),
        ];
        languages.into_iter().flatten().map(|language| Box::new(Follower::new(language)) as _).collect()
    }
}
