//! `completions` prints completion scripts for shells.

use anyhow::Result;
use clap::{Args, CommandFactory};
use hollowcast_cli_common::manual::{self, Shell};

use crate::command_line::CommandLine;

/// Print a completion script for a shell
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast completions bash > ~/.local/share/bash-completion/completions/hollowcast
  hollowcast completions zsh > ~/.zfunc/_hollowcast
  hollowcast completions fish > ~/.config/fish/completions/hollowcast.fish")]
pub(crate) struct Completions {
    /// The shell
    shell: Shell,
}

impl Completions {
    /// Prints the script.
    pub(crate) fn run(&self) -> Result<u8> {
        manual::completions(CommandLine::command(), self.shell)
    }
}
