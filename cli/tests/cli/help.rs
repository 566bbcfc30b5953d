//! The help with its examples, and `--version`.

use crate::support::waiting::WithDeadline;
use crate::support::{RunResult, hollowcast};

/// The command lines in a help text, without other programs in a pipe and without redirections.
fn examples(help: &str) -> Vec<Vec<String>> {
    let part = |line: &str| {
        let line = &line[line.find("hollowcast ")?..];
        let line = line.split(' ').take_while(|word| !["|", ">", ">>"].contains(word));
        Some(line.collect::<Vec<_>>().join(" "))
    };
    help.lines().skip_while(|line| *line != "Examples:").filter_map(part).map(|line| words(&line)).collect()
}

/// Splits a line into words as a shell does. Only single quotes are supported.
fn words(line: &str) -> Vec<String> {
    let mut words = vec![String::new()];
    for (at, part) in line.split('\'').enumerate() {
        let is_quoted = at % 2 == 1;
        let mut pieces = if is_quoted { vec![part] } else { part.split(' ').collect() }.into_iter();
        words.last_mut().unwrap().push_str(pieces.next().unwrap());
        words.extend(pieces.map(str::to_owned));
    }
    words
}

#[test]
fn a_line_is_split_as_by_a_shell() {
    assert_eq!(words("get ./d '3039154,\"Ehl, Tarter\"' --type City").len(), 5);
}

#[test]
fn the_arguments_are_consistent() {
    hollowcast_cli::command().debug_assert();
}

fn run(arguments: &[&str]) -> RunResult {
    RunResult::from(hollowcast().args(arguments).run_to_end())
}

#[test]
fn the_short_help_groups_the_commands_and_the_long_one_adds_the_rest() {
    let (short, long) = (run(&["-h"]).succeeds().stdout, run(&["--help"]).succeeds().stdout);
    assert!(short.lines().count() <= 51, "{short}");
    for help in [&short, &long] {
        assert!(help.contains("\nRead records:\n  get "), "{help}");
    }
    for part in ["\nGlobal options:\n", "--signing-key", "\nExit status:\n", "\nExamples:\n"] {
        assert!(long.contains(part) && !short.contains(part), "{part}");
    }
    let without_command = run(&[]);
    assert_eq!((without_command.code, without_command.stderr), (2, short));
}

#[test]
fn the_long_help_of_a_command_has_what_the_short_one_leaves_out() {
    let (short, long) =
        (run(&["publish", "-h"]).succeeds().stdout, run(&["publish", "--help"]).succeeds().stdout);
    for part in ["Keys and references are never widened", "[env: HOLLOWCAST_BUS", "--drop-type City"] {
        assert!(long.contains(part) && !short.contains(part), "{part}");
    }
    assert_eq!(run(&["help", "publish"]).succeeds().stdout, long);
}

#[test]
fn the_short_help_of_a_writer_has_its_common_options_on_one_screen() {
    let options = |help: &str| -> Vec<String> {
        let own = help.split("\nGlobal options:").next().unwrap();
        let flags = own.lines().filter_map(|line| line.strip_prefix("      --")?.split([' ', '[']).next());
        flags.map(str::to_owned).collect()
    };
    let of_edits = "type message tag dry-run hold-back plan now wait";
    for (verb, expected) in [
        ("publish", "type key column schema upsert delete format null omit message dry-run plan"),
        ("set", of_edits),
        ("delete", of_edits),
    ] {
        let (short, long) = (run(&[verb, "-h"]).succeeds().stdout, run(&[verb, "--help"]).succeeds().stdout);
        let (mut common, all) = (options(&short), options(&long));
        let mut expected: Vec<_> = expected.split(' ').collect();
        common.sort_unstable();
        expected.sort_unstable();
        assert_eq!(common, expected, "{short}");
        assert!(short.lines().count() <= 40 && short.contains("\nCommon options:\n"), "{short}");
        assert!(common.iter().all(|option| all.contains(option)), "{long}");
        assert!(long.contains("\nValidation:\n") && !long.contains("Common options"), "{long}");
        let pointer = format!("`hollowcast {verb} --help` lists {} more options.", all.len() - common.len());
        assert!(short.trim_end().ends_with(&pointer), "{short}");
    }
}

#[test]
fn the_version_is_the_number_and_the_commit_if_that_is_known() {
    let printed = run(&["--version"]).succeeds().stdout;
    let rest = printed.strip_prefix(concat!("hollowcast ", env!("CARGO_PKG_VERSION"))).unwrap().trim_end();
    let commit = rest.strip_prefix(" (").and_then(|rest| rest.strip_suffix(')'));
    match option_env!("HOLLOWCAST_COMMIT").filter(|given| !given.is_empty()) {
        Some(given) => assert_eq!(commit, Some(given)),
        None => assert!(
            rest.is_empty() || commit.is_some_and(|hash| u64::from_str_radix(hash, 16).is_ok()),
            "{printed}"
        ),
    }
}

mod busy {
    use super::*;

    #[test]
    fn every_command_has_valid_examples() {
        let mut program = hollowcast_cli::command();
        program.build();
        let mut helps = vec![("hollowcast".to_owned(), program.render_long_help().to_string())];
        for verb in program.get_subcommands_mut().filter(|verb| verb.get_name() != "help") {
            helps.push((verb.get_name().to_owned(), verb.render_long_help().to_string()));
            for inner in verb.get_subcommands().filter(|inner| inner.get_name() != "help") {
                helps.push((verb.get_name().to_owned(), inner.clone().render_long_help().to_string()));
            }
        }
        assert!(helps.len() > 11);
        for (verb, help) in helps {
            let examples = examples(&help);
            assert!(!examples.is_empty(), "{verb} has no examples");
            for example in examples {
                assert!(verb == "hollowcast" || example[1] == verb, "{example:?} in {verb}");
                if let Err(error) = hollowcast_cli::command().try_get_matches_from(&example) {
                    panic!("{example:?} in {verb}: {error}");
                }
            }
        }
    }
}
