//! The whole command line of the program.

use clap::{Arg, Args, Parser};
use hollowcast_cli_common::help::Group;

use crate::arguments::Common;
use crate::cmd::Command;
use crate::signing::SigningFlags;
use crate::state_directory::StateFlags;

/// Distributes read-only, in-memory datasets to fleets of services.
#[derive(Debug, Parser)]
#[command(name = "hollowcast", version, max_term_width = 110, after_help = EXIT_STATUS)]
#[command(args = [global::<StateFlags>(), global::<SigningFlags>()].concat())]
pub(crate) struct CommandLine {
    #[command(flatten)]
    pub(crate) common: Common,
    #[command(subcommand)]
    pub(crate) command: Command,
}

/// Returns the flags of `A` for all commands of the program.
fn global<A: Args>() -> Vec<Arg> {
    A::augment_args(clap::Command::new("")).get_arguments().map(|flag| flag.clone().global(true)).collect()
}

/// Leaves an option out of `-h`, unless its long name is in `common`.
pub(crate) fn hidden_unless(common: &'static [&'static str]) -> impl Fn(Arg) -> Arg {
    move |option| {
        let is_rare = option.get_long().is_some_and(|name| !common.contains(&name));
        option.hide_short_help(is_rare)
    }
}

/// Makes an empty variable for the state directory count as unset, as it does in the libraries.
pub(crate) fn without_empty_variable(flag: Arg) -> Arg {
    let is_empty = flag.get_env().and_then(std::env::var_os).is_some_and(|value| value.is_empty());
    if is_empty && flag.get_id() == "state_dir" { flag.env(None) } else { flag }
}

/// The commands by task, in the order of the help.
pub(crate) const GROUPS: &[Group] = &[
    ("Publish records", &["publish", "set", "delete", "produce", "rules", "sign"]),
    ("Read records", &["get", "find", "export", "watch", "serve", "agent", "generate"]),
    (
        "Inspect datasets",
        &["status", "ls", "versions", "diff", "history", "log", "schema", "stats", "verify"],
    ),
    (
        "Manage consumers and datasets",
        &["fleet", "rollout", "pin", "unpin", "rollback", "retain", "snapshot", "mirror"],
    ),
    ("Get started", &["demo", "check", "bench", "completions", "man", "help"]),
];

const EXIT_STATUS: &str = "Exit status:
  0 success                  4 not found (dataset, version, type, key)
  1 other error              5 conflict with another producer
  2 wrong usage              6 store unavailable, after retries
  3 invalid input            7 stored data is damaged, missing or not trusted
  8 and 9: see `rollout run --help`
  10 and 11: see `status --help`
  12: see `pin --help`
  13: published, but an abort or a rollback holds the version until `unpin`

Examples:
  hollowcast demo
  hollowcast publish ./data/airports airports.csv --type Airport --key icao
  hollowcast get ./data/airports EDDF
  hollowcast watch s3://bucket/path/airports";

#[cfg(test)]
mod tests {
    use clap::CommandFactory;
    use hollowcast_cli_common::help::faults_of_layout;

    use super::*;

    mod busy {
        use super::*;

        #[test]
        fn the_help_of_each_command_keeps_the_layout() {
            let faults = faults_of_layout(CommandLine::command, GROUPS);
            assert!(faults.is_empty(), "{}", faults.join("\n"));
        }
    }
}
