//! The rules of the layout, for the tests of both programs. They judge the text that is printed.

use std::ffi::OsString;

use clap::Command;

use super::{GLOBAL_OPTIONS, Group, WIDTH, parse};

const LINES_OF_A_SCREEN: usize = 51;
const OPTIONS_UNDER_A_HEADING: usize = 15;

/// Returns a sentence for each way in which the help of `program` or of one of its commands breaks a rule.
#[must_use]
pub fn faults_of_layout(program: fn() -> Command, groups: &[Group]) -> Vec<String> {
    let help = |line: &str| {
        let words: Vec<_> = line.split(' ').map(OsString::from).collect();
        parse(|| program().term_width(WIDTH), groups, &words).expect_err("help is an error").to_string()
    };
    let mut built = program();
    built.build();
    let mut faults = faults_of_overview(&built, &help(&format!("{} -h", built.get_name())));
    let mut pending = vec![&built];
    while let Some(outer) = pending.pop() {
        for command in outer.get_subcommands().filter(|command| command.get_name() != "help") {
            let name = command.get_bin_name().expect("the program is built");
            let (short, long) = (help(&format!("{name} -h")), help(&format!("{name} --help")));
            let found =
                [faults_of_lines(&short), faults_of_order(command, &short), faults_of_order(command, &long)];
            faults.extend(found.concat().iter().map(|fault| format!("{name}: {fault}")));
            pending.push(command);
        }
    }
    faults
}

fn faults_of_overview(program: &Command, help: &str) -> Vec<String> {
    let too_wide = help.lines().filter(|line| line.chars().count() > WIDTH);
    let mut faults: Vec<_> = too_wide.map(|line| format!("this line is too long: {line}")).collect();
    if help.lines().count() > LINES_OF_A_SCREEN {
        faults.push(format!("the list of commands has {} lines", help.lines().count()));
    }
    for name in program.get_subcommands().filter(|command| !command.is_hide_set()).map(Command::get_name) {
        let count = help.lines().filter(|line| line.starts_with(&format!("  {name} "))).count();
        if count != 1 {
            faults.push(format!("{name} is in {count} groups"));
        }
    }
    faults
}

fn faults_of_lines(help: &str) -> Vec<String> {
    let mut faults = Vec::new();
    for section in help.split("\n\n") {
        // Clap indents a description further than any flag where it continues on another line.
        if let Some(rest) = section.lines().find(|line| line.starts_with("       ")) {
            faults.push(format!("a description needs a shorter first clause, at or after: {}", rest.trim()));
        }
        if section.lines().filter_map(flag_of).count() > OPTIONS_UNDER_A_HEADING {
            faults.push(format!("too many options share a heading:\n{section}"));
        }
    }
    faults
}

fn faults_of_order(command: &Command, help: &str) -> Vec<String> {
    let Some((first, last)) = help.split_once(&format!("\n{GLOBAL_OPTIONS}:\n")) else {
        return vec!["the global options have no heading".to_owned()];
    };
    let mut faults = Vec::new();
    for option in command.get_arguments().filter(|option| !option.is_hide_set()) {
        let Some(flag) = option.get_long() else { continue };
        let is_in = |part: &str| part.lines().filter_map(flag_of).any(|listed| listed == flag);
        let is_global = option.is_global_set() || flag == "help";
        let (right, wrong) = if is_global { (last, first) } else { (first, last) };
        if is_in(wrong) || !(is_in(right) || option.is_hide_short_help_set()) {
            faults.push(format!("--{flag} is missing or in the wrong place"));
        }
    }
    faults
}

/// Returns `out` for lines such as `      --out <DIR>` and `  -o, --out <DIR>`.
fn flag_of(line: &str) -> Option<&str> {
    line.strip_prefix("  ")?.get(4..)?.strip_prefix("--")?.split([' ', '[']).next()
}
