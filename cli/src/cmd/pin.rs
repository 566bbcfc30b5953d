//! `pin` and `unpin` hold and release consumers.

use anyhow::Result;
use clap::Args;
use hollowcast::Version;
use hollowcast::log::Target;
use hollowcast::operator::OperatorOutcome;
use serde_json::json;

use super::holds::{DEFAULT_RING, author_of, is_pinned};
use crate::arguments::{Common, DatasetUrl};
use crate::bus;
use crate::exit;
use crate::output::{print, print_json};
use crate::session::operator;

/// Hold all consumers at a version
///
/// Consumers move to the version at once, also to an older one, and stay there until `unpin`. Versions that are published in the meantime
/// are not visible to them.
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast pin ./data/airports 41 --message 'prices of 42 are wrong'
  hollowcast pin ./data/airports 40 --json")]
pub struct Pin {
    /// The dataset
    #[arg(value_name = "URL")]
    dataset: DatasetUrl,
    /// The version
    version: u64,
    /// Why consumers are held; `log` and `publish` show it
    #[arg(long, alias = "why", default_value = "", hide_default_value = true, value_name = "WHY")]
    message: String,
}

/// Release the consumers, which move to the newest version and follow again
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast unpin ./data/airports --message 'prices are correct again'")]
pub struct Unpin {
    /// The dataset
    #[arg(value_name = "URL")]
    dataset: DatasetUrl,
    /// Why consumers are released; `log` shows it
    #[arg(long, default_value = "", hide_default_value = true, value_name = "WHY")]
    message: String,
}

impl Pin {
    /// Pins the consumers.
    pub async fn run(&self, common: &Common) -> Result<u8> {
        let dataset = self.dataset.open(common)?;
        let mut operator = operator(&dataset).bus(&bus::open(common)?);
        let decided = operator.pin(DEFAULT_RING, Version(self.version), &self.message).await?;
        bus::warn_if_missing(common, &dataset);
        report(&decided, common, |target, is_new| {
            let already = match &target.hold {
                Some(hold) if !is_new => format!(" already {}", author_of(hold)),
                _ => String::new(),
            };
            format!("pinned at version {}{already}; `hollowcast unpin` releases it\n", target.version())
        })
    }
}

impl Unpin {
    /// Releases the consumers.
    pub async fn run(&self, common: &Common) -> Result<u8> {
        let dataset = self.dataset.open(common)?;
        let mut operator = operator(&dataset).message(&self.message)?.bus(&bus::open(common)?);
        let decided = operator.unpin(DEFAULT_RING).await?;
        bus::warn_if_missing(common, &dataset);
        report(&decided, common, |target, is_new| match is_new {
            true => format!("released; consumers go to version {}\n", target.version()),
            false => format!("nothing was pinned; consumers follow version {}\n", target.version()),
        })
    }
}

fn report(decided: &OperatorOutcome, common: &Common, text: impl Fn(&Target, bool) -> String) -> Result<u8> {
    let target = decided.entry.target(DEFAULT_RING);
    if common.json {
        print_json(&json!({
            "changed": decided.is_new,
            "target": target.version().0,
            "pinned": is_pinned(target),
            "entry": decided.entry.sequence.0,
        }))?;
    } else {
        print(text(target, decided.is_new).as_bytes())?;
    }
    Ok(exit::DONE)
}
