//! `man` prints manual pages.

use std::path::PathBuf;

use anyhow::Result;
use clap::{Args, CommandFactory};
use hollowcast_cli_common::manual;

use crate::command_line::CommandLine;

/// Print the manual page, or write one for each command
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast man > hollowcast.1
  hollowcast man --out ~/.local/share/man/man1")]
pub(crate) struct ManPage {
    /// Write a main page and a page for each command to this folder: hollowcast.1, hollowcast-get.1 and so on
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
}

impl ManPage {
    /// Prints or writes the pages.
    pub(crate) fn run(&self) -> Result<u8> {
        manual::pages(CommandLine::command(), self.out.as_deref())
    }
}
