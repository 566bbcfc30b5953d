//! Compares `docs/defaults.md` with the code: options with their `Default`, constants with the text of their definition.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use hollowcast::RetentionPolicy;
use hollowcast::consumer::{
    CompactionThresholds, Memory, PollOptions, StateDirectoryOptions, TransferOptions, Wait,
};
use hollowcast::producer::{Compression, DEFAULT_SNAPSHOT_EVERY, TakeoverPolicy};
use hollowcast::store::{RetryOptions, Writers};

use crate::support::documents::{rows, texts};

const PAGE: &str = include_str!("../../docs/defaults.md");

const OPTIONS: &str = "| what | value | set by | flag |";
const CHOICES: &str = "| what | default | set by | flag |";
const CONSTANTS: &str = "| default or limit | value |";

/// The value in a row. Sizes are in bytes and times in milliseconds.
fn value(row: &[&str]) -> u128 {
    let (number, unit) = row[1].split_once(' ').unwrap_or((row[1], ""));
    let radix = if number.starts_with('0') { 8 } else { 10 };
    let number = u128::from_str_radix(number, radix).unwrap_or_else(|_| panic!("{row:?} has no number"));
    let factor = match unit {
        "KiB" => 1 << 10,
        "MiB" => 1 << 20,
        "GiB" => 1 << 30,
        "s" => 1000,
        "days" => 24 * 60 * 60 * 1000,
        _ => 1,
    };
    number * factor
}

/// The patterns name every field, so a new field does not compile until the page has a row for it.
#[test]
fn the_page_has_the_defaults_of_all_options() {
    let StateDirectoryOptions { budget_bytes, budget_sections, directory_mode, file_mode, group } =
        StateDirectoryOptions::default();
    let PollOptions { interval, unprompted } = PollOptions::default();
    let RetentionPolicy { versions, max_age } = RetentionPolicy::default();
    let TransferOptions { requests, range_length } = TransferOptions::default();
    let RetryOptions { limit, first_delay, longest_delay } = RetryOptions::default();
    assert_eq!(group, None);
    let CompactionThresholds { base_share, base_records, sections, steps, files } =
        CompactionThresholds::default();
    let expected: [(&str, u128); 20] = [
        ("consumer::StateDirectoryOptions::budget_bytes", budget_bytes.into()),
        ("consumer::StateDirectoryOptions::budget_sections", budget_sections.into()),
        ("consumer::StateDirectoryOptions::directory_mode", directory_mode.into()),
        ("consumer::StateDirectoryOptions::file_mode", file_mode.into()),
        ("announce::PollOptions::interval", interval.as_millis()),
        ("announce::PollOptions::beside_a_bus", PollOptions::beside_a_bus().interval.as_millis()),
        ("announce::PollOptions::unprompted", unprompted.as_millis()),
        ("retention::RetentionPolicy::versions", versions.into()),
        ("retention::RetentionPolicy::max_age", max_age.as_millis()),
        ("consumer::TransferOptions::requests", requests as u128),
        ("consumer::TransferOptions::range_length", range_length.into()),
        ("store::RetryOptions::limit", limit.as_millis()),
        ("store::RetryOptions::first_delay", first_delay.as_millis()),
        ("store::RetryOptions::longest_delay", longest_delay.as_millis()),
        ("producer::ProducerBuilder::snapshot_every", DEFAULT_SNAPSHOT_EVERY.into()),
        ("consumer::CompactionThresholds::base_share", base_share.into()),
        ("consumer::CompactionThresholds::base_records", base_records.into()),
        ("consumer::CompactionThresholds::sections", sections as u128),
        ("consumer::CompactionThresholds::steps", steps as u128),
        ("consumer::CompactionThresholds::files", files as u128),
    ];
    let found: Vec<_> =
        rows(PAGE, OPTIONS).iter().map(|row| (row[2].trim_matches('`'), value(row))).collect();
    assert_eq!(found, expected);
}

#[test]
fn the_page_has_the_default_choices() {
    let rows = rows(PAGE, CHOICES);
    let default = |path: &str| {
        let row = rows.iter().find(|row| row[2] == format!("`{path}`"));
        row.unwrap_or_else(|| panic!("the page has no row for {path}"))[1].trim_matches('`')
    };
    if cfg!(unix) {
        assert_eq!(default("consumer::Memory"), format!("{:?}", Memory::default()));
    }
    assert_eq!(default("consumer::Wait"), format!("{:?}", Wait::default()));
    assert_eq!(default("producer::TakeoverPolicy"), format!("{:?}", TakeoverPolicy::default()));
    assert_eq!(default("store::Writers"), format!("{:?}", Writers::default()));
    assert_eq!(default("producer::Compression"), format!("{:?}", Compression::default()));
    let sources = sources("src");
    for row in &rows {
        let name = row[2].trim_matches('`').rsplit("::").next().unwrap();
        assert!(sources.iter().any(|(_, text)| text.contains(name)), "the sources do not contain {name}");
    }
}

#[test]
fn the_flags_of_the_page_exist() {
    let cli: String =
        ["cli/src", "cli/common/src"].into_iter().flat_map(sources).map(|(_, text)| text).collect();
    let mut checked = 0;
    for row in [OPTIONS, CHOICES].iter().flat_map(|header| rows(PAGE, header)) {
        for flag in row[3].split('`').skip(1).step_by(2).filter_map(|flag| flag.strip_prefix("--")) {
            let field = flag.replace('-', "_");
            assert!(has_field(&cli, &field), "no command has the flag --{flag}");
            checked += 1;
        }
    }
    assert!(checked > 8, "{checked} flags");
    let RetentionPolicy { versions, max_age } = RetentionPolicy::default();
    for default in [versions.to_string(), humantime::format_duration(max_age).to_string()] {
        assert!(cli.contains(&format!("[default: {default}, or more if remembered]")), "{default}");
    }
    assert!(PAGE.contains("| `warn` | | `--log`, `RUST_LOG` |") && cli.contains("unwrap_or(\"warn\")"));
    assert!(
        PAGE.contains("`--poll` (`watch`: 2 s)")
            && cli.contains("const POLL: Duration = Duration::from_secs(2)")
    );
}

/// Whether a struct in `sources` declares `field`. Expressions that set a field are indented further.
fn has_field(sources: &str, field: &str) -> bool {
    let mut members = sources.lines().filter_map(|line| line.strip_prefix("    "));
    members.any(|member| {
        let named = member.trim_start_matches("pub(crate) ").trim_start_matches("pub ");
        named.strip_prefix(field).is_some_and(|rest| rest.starts_with(": "))
    })
}

/// The page leaves out the waiting times that users cannot set, so the code has to explain them.
#[test]
fn each_duration_has_a_comment() {
    let mut found = 0;
    for (path, text) in sources("src") {
        let lines: Vec<&str> = without_tests(&text).lines().map(str::trim).collect();
        for pair in lines.windows(2) {
            if pair[1].contains("const ") && pair[1].contains(": Duration = ") {
                assert!(pair[0].starts_with("//"), "{}: no comment on {}", path.display(), pair[1]);
                found += 1;
            }
        }
    }
    assert!(found > 12, "{found} durations");
}

/// A source without its test module.
fn without_tests(text: &str) -> &str {
    text.split("#[cfg(test)]\nmod tests {").next().unwrap_or(text)
}

/// The sources below `folder`, without tests and generated code.
fn sources(folder: &str) -> Vec<(PathBuf, String)> {
    let is_source = |path: &Path| {
        let is_excluded = |part: &OsStr| ["tests", "tests.rs", "generated"].iter().any(|name| part == *name);
        path.extension().is_some_and(|extension| extension == "rs") && !path.iter().any(is_excluded)
    };
    texts(folder).into_iter().filter(|(path, _)| is_source(path)).collect()
}

/// The module of a source: `log::liveness` for `src/log/liveness.rs`, `retention` for `src/retention/mod.rs`.
fn module_of(path: &Path) -> String {
    let path = path.strip_prefix("src").unwrap().with_extension("");
    let parts = path.iter().map(|part| part.to_str().unwrap());
    parts.filter(|part| *part != "mod").collect::<Vec<_>>().join("::")
}

/// The source that defines the constant at `path`, and the constant's name. Types in the path are not modules.
fn source_of(path: &str) -> (String, &str) {
    let (way, name) = path.rsplit_once("::").unwrap();
    let module = match way.rsplit_once("::") {
        Some((module, last)) if last.starts_with(char::is_uppercase) => module,
        _ => way,
    };
    let found = sources("src").into_iter().find(|(path, _)| module_of(path) == module);
    (found.unwrap_or_else(|| panic!("{path}: there is no module {module}")).1, name)
}

/// The value of a constant by its definition, with times in milliseconds.
fn defined(text: &str, name: &str) -> Option<u128> {
    let (_, rest) = text.split_once(&format!("const {name}: "))?;
    let expression = rest.split_once(" = ")?.1.split(';').next()?;
    for (unit, milliseconds) in [("Duration::from_secs(", 1000), ("Duration::from_millis(", 1)] {
        if let Some(inner) = expression.strip_prefix(unit) {
            return Some(evaluated(text, inner.strip_suffix(')')?)? * milliseconds);
        }
    }
    evaluated(text, expression)
}

/// Evaluates shifts, sums and products of numbers and of constants in the same source.
fn evaluated(text: &str, expression: &str) -> Option<u128> {
    let expression = expression.trim();
    for (operator, apply) in OPERATORS {
        if let Some((left, right)) = split_outside(expression, operator) {
            return Some(apply(evaluated(text, left)?, evaluated(text, right)?));
        }
    }
    if let Some(inner) = expression.strip_prefix('(') {
        return evaluated(text, inner.strip_suffix(')')?);
    }
    expression.replace('_', "").parse().ok().or_else(|| defined(text, expression))
}

type Operator = fn(u128, u128) -> u128;

const OPERATORS: [(&str, Operator); 4] = [
    (" << ", |left, right| left << right),
    (" + ", |left, right| left + right),
    (" / ", |left, right| left / right),
    (" * ", |left, right| left * right),
];

/// Both sides of the last `operator` outside parentheses.
fn split_outside<'a>(expression: &'a str, operator: &str) -> Option<(&'a str, &'a str)> {
    let balanced = |side: &str| side.matches('(').count() == side.matches(')').count();
    expression.rmatch_indices(operator).find_map(|(at, _)| {
        let (left, right) = (&expression[..at], &expression[at + operator.len()..]);
        (balanced(left) && balanced(right)).then_some((left, right))
    })
}

mod busy {
    use super::*;

    #[test]
    fn the_page_has_the_values_of_constants() {
        for row in rows(PAGE, CONSTANTS) {
            let path = row[2].trim_matches('`');
            let (text, name) = source_of(path);
            assert_eq!(Some(value(&row)), defined(&text, name), "{path}");
        }
    }
}
