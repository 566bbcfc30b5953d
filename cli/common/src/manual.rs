//! Manual pages and completion scripts.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result};
use clap::Command;
pub use clap_complete::Shell;
use clap_mangen::Man;
use hollowcast_runtime::exit;
use hollowcast_runtime::output::print;

use crate::help::{with_each_command, with_global_options_last};

/// Writes a page for `program` and for each of its commands to `folder`. Without a folder, prints the page of the program.
pub fn pages(program: Command, folder: Option<&Path>) -> Result<u8> {
    // clap_mangen would list an option that `-h` hides, but without its description.
    let program =
        with_each_command(program, |command| command.mut_args(|option| option.hide_short_help(false)));
    let program = with_global_options_last(program.disable_help_subcommand(true));
    if let Some(folder) = folder {
        fs::create_dir_all(folder)
            .and_then(|()| clap_mangen::generate_to(program, folder))
            .with_context(|| format!("cannot write manual pages to {}", folder.display()))?;
    } else {
        let mut page = Vec::new();
        Man::new(program).render(&mut page)?;
        print(&page)?;
    }
    Ok(exit::DONE)
}

/// Prints the script with which `shell` completes the commands and flags of `program`.
pub fn completions(mut program: Command, shell: Shell) -> Result<u8> {
    let (name, mut script) = (program.get_name().to_owned(), Vec::new());
    clap_complete::generate(shell, &mut program, &name, &mut script);
    let mut script = String::from_utf8(script)?;
    if shell == Shell::Bash {
        // clap_complete spells a hyphen in the program's name in two ways, so that no subcommand would ever match.
        script = script.replace(&name.replace('-', "__subcmd__"), &name.replace('-', "__"));
    }
    print(script.as_bytes())?;
    Ok(exit::DONE)
}
