//! The layout of the help.
//!
//! The help of a program groups its commands by task. The help of a command has its own options first, and the global ones
//! last. `--help` prints the whole doc comment of an option, and `-h` the part that fits on one line.
//! A command with many options shows only the common options in `-h`.

mod check;
mod short;

use std::ffi::OsString;
use std::mem::take;

use clap::error::{ContextKind, ErrorKind};
use clap::{ArgAction, ArgMatches, Command};
use hollowcast_runtime::output::{message, redacted};

pub use check::faults_of_layout;

/// The number of columns that `-h` is made for.
const WIDTH: usize = 100;
const GLOBAL_OPTIONS: &str = "Global options";

/// A heading in the help of a program, with the names of the commands below it.
pub type Group = (&'static str, &'static [&'static str]);

/// Parses a command line, whose first word is the name of the program. As in clap, help is returned as an error.
pub fn parse(
    program: impl Fn() -> Command,
    groups: &[Group],
    line: &[OsString],
) -> Result<ArgMatches, clap::Error> {
    // The layout builds all commands, which would slow down each start. So it is made only when help is asked for.
    let result = program().try_get_matches_from(line);
    let is_short = match result.as_ref().map_err(clap::Error::kind) {
        Err(ErrorKind::DisplayHelp) => line.iter().any(|word| word == "-h"),
        Err(ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand) => true,
        _ => return result,
    };
    laid_out(program(), groups, is_short).try_get_matches_from(line)
}

/// Prints the help or a usage error, without the secrets that it may quote, and exits.
pub fn exit(error: &clap::Error) -> ! {
    let text = error.to_string();
    let mut shown = text.clone();
    // A malformed option of a store may be a bare secret.
    if let (Some(flag), Some(value)) =
        (error.get(ContextKind::InvalidArg), error.get(ContextKind::InvalidValue))
        && flag.to_string().ends_with("-option <KEY=VALUE>")
    {
        shown = shown.replace(&format!(" '{value}'"), "");
    }
    let shown = redacted(&shown);
    if !error.use_stderr() || shown == text {
        error.exit();
    }
    message(shown.trim_end());
    std::process::exit(error.exit_code())
}

fn laid_out(program: Command, groups: &[Group], is_short: bool) -> Command {
    let program = with_global_options_last(program);
    let (name, style) = (program.get_name(), program.get_styles().get_header());
    let end = if is_short {
        format!("`{name} COMMAND -h` lists the options of a command; `{name} --help` has the rest.")
    } else {
        format!("{style}{GLOBAL_OPTIONS}:{style:#}\n{{options}}{{after-help}}")
    };
    let template = format!("{{about}}\n\n{{usage-heading}} {{usage}}\n\n{}{end}", grouped(&program, groups));
    let program = program.help_template(template);
    if is_short { with_each_command(program, short::shortened) } else { program }
}

/// Lists the commands of each group. Those that the program was built without are left out.
fn grouped(program: &Command, groups: &[Group]) -> String {
    let (header, literal) = (program.get_styles().get_header(), program.get_styles().get_literal());
    let width = short::width_of_names(program);
    let mut text = String::new();
    for (heading, names) in groups {
        text += &format!("{header}{heading}:{header:#}\n");
        for command in names.iter().filter_map(|name| program.find_subcommand(name)) {
            let (name, summary) = (command.get_name(), short::summary(command, width));
            text += &format!("  {literal}{name:width$}{literal:#}  {summary}\n");
        }
        text.push('\n');
    }
    text
}

/// Gives the global options of each command a heading of their own, which comes last.
pub(crate) fn with_global_options_last(mut program: Command) -> Command {
    // This appends the global options and --help to the own options of each command.
    program.build();
    with_each_command(program, |command| {
        let mut position = 0;
        command.mut_args(|option| {
            position += 1;
            let is_built_in = matches!(option.get_action(), ArgAction::Help | ArgAction::Version);
            let is_global = is_built_in || option.is_global_set();
            let option = option.display_order(position);
            if is_global { option.help_heading(GLOBAL_OPTIONS) } else { option }
        })
    })
}

/// Changes `command` and all commands below it.
pub(crate) fn with_each_command(command: Command, change: fn(Command) -> Command) -> Command {
    let mut command = change(command);
    for inner in command.get_subcommands_mut() {
        *inner = with_each_command(take(inner), change);
    }
    command
}
