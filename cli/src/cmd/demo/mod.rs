//! `demo` is a guided tour with real data.
//!
//! The tour runs commands as a user would, follows the dataset with a consumer in another process (`consumer`), and lets a standby producer take over from a
//! live one (`producer`). All printed figures are measured during the tour.

mod bad_release;
mod consumer;
mod folder;
mod process;
mod producer;
mod story;

use std::path::PathBuf;

use anyhow::{Context, Result};
use clap::Args;

use crate::arguments::Common;
use crate::exit::{self, Usage};

/// Take a guided tour on real data: publish, follow, look up, survive a damaged file, roll back, take over, stop a bad release
///
/// Publishes four releases of the world's airports to a new folder, while a consumer in another process follows them. The folder is kept, so that you can
/// explore it. The tour takes about 15 seconds.
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast demo
  hollowcast demo --dir ./tour")]
pub(crate) struct Demo {
    /// A new or empty folder [default: a new temporary folder]
    #[arg(long)]
    dir: Option<PathBuf>,
    /// Run the consumer of the tour that has this name
    #[arg(long, hide = true, value_name = "NAME")]
    consumer: Option<String>,
    /// Run a producer of the tour that publishes this release
    #[arg(long, hide = true, value_name = "RELEASE")]
    producer: Option<String>,
}

impl Demo {
    /// Runs the tour or one of its processes.
    pub(crate) async fn run(&self, _common: &Common) -> Result<u8> {
        let folder = self.folder()?;
        match (&self.producer, &self.consumer) {
            (Some(release), _) => Box::pin(producer::run(&folder, release)).await?,
            (None, Some(name)) => consumer::run(&folder, name).await?,
            (None, None) => story::run_tour(&folder).await?,
        }
        Ok(exit::DONE)
    }

    fn folder(&self) -> Result<PathBuf> {
        let Some(folder) = &self.dir else {
            return Ok(tempfile::Builder::new().prefix("hollowcast-demo-").tempdir()?.keep());
        };
        let cannot = || format!("cannot use the folder {}", folder.display());
        std::fs::create_dir_all(folder).with_context(cannot)?;
        let is_subprocess = self.consumer.is_some() || self.producer.is_some();
        if !is_subprocess && std::fs::read_dir(folder).with_context(cannot)?.next().is_some() {
            let advice = "pass an empty or a new folder";
            return Err(Usage(format!("the folder {} is not empty: {advice}", folder.display())).into());
        }
        Ok(folder.clone())
    }
}
