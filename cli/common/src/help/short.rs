//! Shortens the help of a command for `-h`.
//!
//! A description that is too long for its line ends after the last clause that fits. So the doc comment of an option or a
//! command begins with a short clause that makes sense alone.

use std::collections::HashMap;
use std::mem::take;

use clap::builder::PossibleValue;
use clap::{Arg, ArgAction, Command};

use super::{GLOBAL_OPTIONS, WIDTH};

/// The spaces before a name and after it.
const MARGINS: usize = 4;
const BETWEEN_CLAUSES: [&str; 5] = ["; ", ". ", ": ", ", such as ", ", which "];
const EXAMPLES: usize = 3;

/// Returns `command` with one line for each of its options and commands, and with only its first examples.
pub(super) fn shortened(mut command: Command) -> Command {
    let width = width_of_names(&command);
    for inner in command.get_subcommands_mut() {
        let summary = summary(inner, width);
        *inner = take(inner).about(summary);
    }
    if let Some(text) = command.get_after_help().map(ToString::to_string) {
        let heading = text.lines().take_while(|line| *line != "Examples:").count();
        command =
            command.after_help(text.lines().take(heading + 1 + EXAMPLES).collect::<Vec<_>>().join("\n"));
    }
    command = with_common_options(command);
    // Clap aligns the descriptions of each section by its longest name.
    let section = |option: &Arg| (option.is_positional(), option.get_help_heading().map(str::to_owned));
    let mut widths = HashMap::new();
    for option in
        command.get_arguments().filter(|option| !option.is_hide_set() && !option.is_hide_short_help_set())
    {
        let short_flag = if option.is_positional() { "" } else { "-x, " };
        let width = widths.entry(section(option)).or_insert(0);
        *width = (short_flag.len() + option.to_string().chars().count()).max(*width);
    }
    command.mut_args(|option| {
        let width = widths.get(&section(&option)).copied().unwrap_or_default();
        let line = description(&option, WIDTH.saturating_sub(width + MARGINS));
        option.help(line).hide_env(true).hide_default_value(true).hide_possible_values(true)
    })
}

/// If `-h` shows only some options of a heading, puts all that it shows under one heading, and points to the rest.
fn with_common_options(command: Command) -> Command {
    let is_own = |option: &Arg| {
        !option.is_positional() && !option.is_hide_set() && option.get_help_heading() != Some(GLOBAL_OPTIONS)
    };
    let (rare, common): (Vec<&Arg>, Vec<&Arg>) = command
        .get_arguments()
        .filter(|option| is_own(option))
        .partition(|option| option.is_hide_short_help_set());
    let shares_heading =
        |option: &&Arg| common.iter().any(|other| other.get_help_heading() == option.get_help_heading());
    if !rare.iter().any(shares_heading) {
        return command;
    }
    let name = command.get_bin_name().unwrap_or(command.get_name());
    let pointer = format!("`{name} --help` lists {} more options.", rare.len());
    let end = command.get_after_help().map_or(pointer.clone(), |examples| format!("{examples}\n\n{pointer}"));
    command
        .after_help(end)
        .mut_args(|option| if is_own(&option) { option.help_heading("Common options") } else { option })
}

/// Returns the length of the longest name of a command below `command`.
pub(super) fn width_of_names(command: &Command) -> usize {
    command.get_subcommands().map(|inner| inner.get_name().len()).max().unwrap_or_default()
}

/// Returns what `command` does, to be printed beside names of this `width`.
pub(super) fn summary(command: &Command, width: usize) -> String {
    let text = command.get_about().map_or_default(ToString::to_string);
    fitted(&text, &[], WIDTH.saturating_sub(width + MARGINS))
}

fn description(option: &Arg, room: usize) -> String {
    if matches!(option.get_action(), ArgAction::Help) {
        return "Print help; --help explains each option".to_owned();
    }
    let help = option.get_help().map_or_default(ToString::to_string);
    let (text, stated_default) = help.split_at(help.find(" [default: ").unwrap_or(help.len()));
    let mut notes = vec![stated_default.to_owned()];
    if option.get_action().takes_values() {
        if let ([value], false) = (option.get_default_values(), option.is_hide_default_value_set()) {
            notes.push(format!(" [default: {}]", value.display()));
        }
        let values = option.get_possible_values();
        if !values.is_empty() {
            let names: Vec<_> = values.iter().map(PossibleValue::get_name).collect();
            notes.insert(0, format!(" [{}]", names.join(", ")));
        }
    }
    fitted(text, &notes, room)
}

/// Returns the first clause of `text`, with each note that fits into `room`, and then with as many more clauses as fit.
fn fitted(text: &str, notes: &[String], room: usize) -> String {
    let ends = BETWEEN_CLAUSES.iter().flat_map(|between| text.match_indices(between)).map(|(at, _)| at);
    let mut beginnings: Vec<_> = ends.chain([text.len()]).map(|end| &text[..end]).collect();
    beginnings.sort_unstable();
    let fits = |parts: &[&str]| parts.concat().chars().count() <= room;
    let (first, mut kept) = (beginnings[0], String::new());
    for note in notes {
        if fits(&[first, &kept, note]) {
            kept += note;
        }
    }
    let longest = beginnings.into_iter().rfind(|beginning| fits(&[beginning, &kept]));
    format!("{}{kept}", longest.unwrap_or(first))
}

#[cfg(test)]
mod tests {
    use super::fitted;

    #[test]
    fn a_description_ends_after_the_last_clause_that_fits() {
        let text = "The ring, such as canary; can be repeated";
        assert_eq!(fitted(text, &[], 41), text);
        assert_eq!(fitted(text, &[], 40), "The ring, such as canary");
        assert_eq!(fitted(text, &[], 23), "The ring");
        assert_eq!(fitted(text, &[], 3), "The ring");
    }

    #[test]
    fn a_default_is_kept_before_a_second_clause() {
        let (text, default) = ("The ring; can be repeated", [" [default: all]".to_owned()]);
        assert_eq!(fitted(text, &default, 30), "The ring [default: all]");
        assert_eq!(fitted(text, &default, 22), "The ring");
    }
}
