//! `completions` prints completion scripts for shells.

use anyhow::Result;
use clap::{Args, CommandFactory};
use hollowcast_cli_common::manual::{self, Shell};

use crate::arguments::Arguments;

/// Print a completion script for a shell
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast-kv completions bash > ~/.local/share/bash-completion/completions/hollowcast-kv
  hollowcast-kv completions zsh > ~/.zfunc/_hollowcast-kv
  hollowcast-kv completions fish > ~/.config/fish/completions/hollowcast-kv.fish")]
pub(crate) struct Completions {
    /// The shell
    shell: Shell,
}

impl Completions {
    /// Prints the script.
    pub(crate) fn run(&self) -> Result<u8> {
        manual::completions(Arguments::command(), self.shell)
    }
}
