//! Runs every command in the README, the tutorial and the pages on the command line, and compares the output. The pages shorten
//! the output; `cli/tests/transcripts` has it in full, in the same notation.
//!
//! A code block with a file name (`csv monday.csv`) is written to that file. In a `console` block, the shell runs each line that begins with `$ `, and the
//! lines after it are the expected output. A line `...` stands for any number of lines. Times, sizes, durations, hashes and the padding of columns
//! are not compared. The command of a block `sh background` runs until the end of the page. Plain `sh`, `json`, `js` and `pycon` blocks are skipped. An `export` lasts until
//! the end of the page.

#![cfg(unix)]

use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};

use crate::support::service::Service;
use crate::support::waiting::WithDeadline;
use crate::support::{Sandbox, hollowcast};

pub(crate) fn page(path: &str) -> String {
    fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(path)).unwrap()
}

/// A code block: the words after its fence, and its lines.
struct Block<'g> {
    info: Vec<&'g str>,
    lines: Vec<&'g str>,
}

fn blocks(page: &str) -> Vec<Block<'_>> {
    let mut blocks = Vec::new();
    let mut lines = page.lines();
    while let Some(line) = lines.next() {
        if let Some(info) = line.strip_prefix("```") {
            let lines = lines.by_ref().take_while(|line| *line != "```").collect();
            blocks.push(Block { info: info.split(' ').collect(), lines });
        }
    }
    blocks
}

/// The commands of a block, each with its expected output.
fn commands<'g>(block: &Block<'g>) -> Vec<(&'g str, Vec<&'g str>)> {
    let mut commands: Vec<(&str, Vec<&str>)> = Vec::new();
    for line in &block.lines {
        match (line.strip_prefix("$ "), commands.last_mut()) {
            (Some(command), _) => commands.push((command, Vec::new())),
            (None, Some((_, output))) => output.push(line),
            (None, None) => panic!("{line} is the output of no command"),
        }
    }
    commands
}

/// A shell in a folder, with the exit status of its last command.
struct Shell<'f> {
    folder: &'f Path,
    status: i32,
    /// The commands that have set variables, each with a semicolon.
    exports: String,
}

impl Shell<'_> {
    fn command(&self, command: &str) -> Command {
        let program = hollowcast();
        let programs = Path::new(program.get_program()).parent().unwrap().display().to_string();
        let path =
            format!("{}/bin:{programs}:{}", self.folder.display(), std::env::var("PATH").unwrap_or_default());
        let mut shell = Command::new("sh");
        shell
            .args(["-c", &format!("exec 2>&1; {} (exit {}); {command}", self.exports, self.status)])
            .current_dir(self.folder)
            .envs([("PATH", path.as_str()), ("USER", "ada"), ("HOLLOWCAST_HOST", "jobs-2")])
            .env("HOLLOWCAST_STATE_DIR", self.folder.join("state"))
            .env_remove("RUST_LOG")
            .stdin(Stdio::null());
        shell
    }

    /// Runs a command. Returns its standard output and standard error.
    fn run(&mut self, command: &str) -> String {
        let output = self.command(command).run_to_end();
        self.status = output.status.code().expect("an exit status");
        if command.starts_with("export ") {
            self.exports.extend([command, ";"]);
        }
        String::from_utf8(output.stdout).unwrap()
    }
}

/// Replaces everything in a line that differs between runs.
fn comparable(line: &str) -> String {
    let line = match line.split_once("\"elapsed_ms\":") {
        Some((before, behind)) => {
            format!(
                "{before}\"elapsed_ms\":#{}",
                behind.trim_start_matches(|letter: char| letter.is_ascii_digit())
            )
        }
        None => line.to_owned(),
    };
    let mut words: Vec<String> = line.split_whitespace().map(without_times_and_hashes).collect();
    for at in 1..words.len() {
        let (number, unit) = (words[at - 1].clone(), words[at].trim_end_matches([',', ';']).to_owned());
        if number.parse::<f64>().is_ok() && ["B", "KiB", "MiB", "s", "ms"].contains(&unit.as_str()) {
            words[at - 1] = "#".to_owned();
            words[at] = words[at].replace(&unit, if unit.ends_with('s') { "duration" } else { "size" });
        }
        // The size of packed rows depends on the random seed of the keys.
        if words[at..].iter().take(4).eq(["bytes", "a", "record;", "packed"]) {
            words[at - 1] = "#".to_owned();
        }
    }
    words.join(" ")
}

/// Replaces a time or a hash in a word.
fn without_times_and_hashes(word: &str) -> String {
    let bare = word.trim_end_matches([',', ':', ';']);
    if bare.len() == 20 && bare.ends_with('Z') && bare[..4].parse::<u32>().is_ok() {
        return word.replace(bare, "TIME");
    }
    let is_hash = |part: &&str| part.len() >= 12 && part.chars().all(|letter| letter.is_ascii_hexdigit());
    let hashes = word.split(|letter: char| !letter.is_ascii_alphanumeric());
    let hashes = hashes.map(|part| part.strip_prefix("0x").unwrap_or(part)).filter(is_hash);
    hashes.fold(word.to_owned(), |word, hash| word.replace(hash, "HASH"))
}

/// Whether `actual` matches `expected`, in which `...` stands for any number of lines.
pub(crate) fn matches(expected: &[String], actual: &[String]) -> bool {
    match expected.split_first() {
        None => actual.is_empty(),
        Some((first, rest)) if first == "..." => {
            (0..=actual.len()).any(|skipped| matches(rest, &actual[skipped..]))
        }
        Some((first, rest)) => {
            actual.split_first().is_some_and(|(line, more)| line == first && matches(rest, more))
        }
    }
}

/// Returns a page that publishes good prices, and then bad ones with `options`.
pub(crate) fn incident(options: &str) -> String {
    format!(
        "```csv prices.csv\nid,price\ntea,3\nmilk,1\n```\n\
         ```console\n$ hollowcast publish ./data/prices prices.csv --type Price --key id\n...\n\
         $ hollowcast set ./data/prices tea price=0 {options}\n...\n```\n"
    )
}

/// The example has its own test.
#[test]
fn the_code_for_serde_is_in_the_example() {
    let example: Vec<&str> = include_str!("../../../examples/airports.rs").lines().map(str::trim).collect();
    let page = page("docs/reference/rust.md");
    let blocks = blocks(page.split_once("## With serde").unwrap().1);
    assert!(!blocks.is_empty());
    for block in blocks {
        let shown: Vec<&str> = block.lines.iter().map(|line| line.trim()).collect();
        assert!(example.windows(shown.len()).any(|lines| lines == shown), "{shown:#?}");
    }
}

#[test]
fn the_readme_leads_to_a_dataset_and_a_lookup_in_50_lines() {
    follow(&page("README.md").split_inclusive('\n').take(50).collect::<String>());
}

#[test]
fn the_output_in_the_tutorial_is_right() {
    follow(&page("docs/guide.md"));
}

#[test]
fn the_output_on_the_page_on_how_it_works_is_right() {
    follow(&page("docs/how-it-works.md"));
}

#[test]
#[cfg_attr(not(feature = "parquet"), ignore = "needs the feature parquet")]
fn the_output_on_the_pages_on_files_checks_and_filters_is_right() {
    for path in ["docs/files.md", "docs/tables.md", "docs/checks.md", "docs/filters.md"] {
        follow(&page(path));
    }
}

#[test]
#[cfg_attr(not(feature = "parquet"), ignore = "needs the feature parquet")]
fn commands_print_what_the_transcript_says() {
    follow(&page("cli/tests/transcripts/commands.txt"));
}

#[test]
#[ignore = "needs capnp"]
fn the_output_on_the_page_on_schemas_is_right_with_capnp() {
    follow(&page("docs/schemas.md"));
    follow(&page("cli/tests/transcripts/schema-file.txt"));
}

#[test]
fn the_output_in_the_guide_to_columns_is_right() {
    follow(&page("docs/columns.md"));
}

#[test]
fn the_output_in_the_recipes_for_lookups_is_right() {
    follow(page("docs/indexes.md").split_once("## Indexes in Rust").unwrap().0);
}

#[test]
fn the_output_on_the_pages_on_rules_and_references_is_right() {
    follow(page("docs/checks.md").split_once("## Stored rules").unwrap().1);
    let schemas = page("docs/schemas.md");
    let (_, references) = schemas.split_once("## References").unwrap();
    follow(references.split_once("## Schema evolution").unwrap().0);
}

/// Does what the blocks of a page say, in an empty folder.
fn follow(page: &str) {
    follow_in(&Sandbox::new(), page, || {});
}

/// Does what the blocks of a page say, and calls `after_step` after each command and each file. Programs in `bin` of the sandbox replace others.
pub(crate) fn follow_in(sandbox: &Sandbox, page: &str, after_step: impl FnMut()) {
    follow_with(sandbox, page, |run| matches(&run.shown, &run.printed), after_step);
}

/// A command of a page that has run. Both outputs are without their varying parts.
pub(crate) struct Run<'p> {
    pub(crate) command: &'p str,
    pub(crate) status: i32,
    pub(crate) shown: Vec<String>,
    pub(crate) printed: Vec<String>,
}

/// Like [`follow_in`], but `is_right` judges each command.
pub(crate) fn follow_with(
    sandbox: &Sandbox,
    page: &str,
    is_right: fn(&Run) -> bool,
    mut after_step: impl FnMut(),
) {
    let mut shell = Shell { folder: sandbox.folder(), status: 0, exports: String::new() };
    let (mut run, mut background) = (0, Vec::new());
    for block in blocks(page) {
        match block.info[..] {
            ["console"] => {
                for (command, output) in commands(&block) {
                    let came = shell.run(command);
                    let shown = output.iter().map(|line| comparable(line)).collect();
                    let (status, printed) = (shell.status, came.lines().map(comparable).collect());
                    assert!(
                        is_right(&Run { command, status, shown, printed }),
                        "$ {command}\n{came}\nwith the status {status} is not\n{}",
                        output.join("\n")
                    );
                    run += 1;
                    after_step();
                }
            }
            ["sh" | "json" | "js" | "pycon"] => {}
            ["sh", "background"] => {
                let mut command = shell.command(&format!("exec {}", block.lines[0]));
                background.push(Service::spawn(sandbox, "background", &mut command));
            }
            [_, name] => {
                sandbox.file(name, block.lines.join("\n") + "\n");
                after_step();
            }
            _ => panic!("a block needs a file name or `console`: {:?}", block.info),
        }
    }
    assert!(run >= 3, "{run} commands");
}

/// Runs the commands of the production checklist. Folders stand in for the buckets. `serve` is left out, because it
/// never ends.
pub(crate) fn follow_checklist(page: &str) {
    let sandbox = Sandbox::new();
    sandbox.file("airports.csv", "icao,name,elevation,zip,opened\nEDDF,Frankfurt,364,60547,1936-07-08\n");
    let mut shell = Shell { folder: sandbox.folder(), status: 0, exports: String::new() };
    let mut succeed = |command: &str| {
        let output = shell.run(command);
        assert_eq!(shell.status, 0, "$ {command}\n{output}");
    };
    let checklist = page.replace("\\\n", "").replace("s3://", "./");
    let commands: Vec<&str> = blocks(&checklist)
        .into_iter()
        .flat_map(|block| block.lines)
        .filter(|line| line.starts_with("hollowcast ") && !line.starts_with("hollowcast serve "))
        .collect();
    assert!(commands.len() >= 10, "{commands:?}");
    for command in commands {
        succeed(command);
        if command.starts_with("hollowcast publish ") {
            // The rehearsal needs a second version.
            succeed("hollowcast set ./acme-data/airports EDDF name=Rhein-Main");
        }
    }
}

#[test]
fn varying_parts_are_not_compared() {
    let line = |text: &str| comparable(text);
    assert_eq!(line("version 2, 2026-03-04T05:06:07Z: changed"), "version 2, TIME: changed");
    assert_eq!(line("delta 566 B, 0.06 s"), "delta # size, # duration");
    assert_eq!(line("  3   495 B  2b53ce7dd5f7  target"), "3 # size HASH target");
    assert_eq!(line("struct A @0xa6b85ded9502c15e $key"), "struct A @0xHASH $key");
    assert_eq!(line("{\"elapsed_ms\":29,\"version\":7}"), "{\"elapsed_ms\":#,\"version\":7}");
    assert_ne!(line("Airport: 5 records"), line("Airport: 4 records"));
    let lines = |text: &str| -> Vec<String> { text.split(' ').map(str::to_owned).collect() };
    assert!(matches(&lines("a ... c"), &lines("a b b c")) && matches(&lines("a ... c"), &lines("a c")));
    assert!(!matches(&lines("a ... c"), &lines("a b")) && !matches(&lines("a"), &lines("a b")));
}

mod busy {
    use super::*;

    #[cfg(feature = "services")]
    #[test]
    fn the_output_in_the_guide_to_rollouts_is_right() {
        follow(&page("docs/rollouts.md"));
        follow(&page("cli/tests/transcripts/rollouts.txt"));
    }

    #[test]
    fn the_commands_of_the_production_checklist_succeed() {
        follow_checklist(&page("docs/production.md"));
    }
}

mod slow {
    use super::*;

    #[test]
    fn the_output_on_the_page_on_sizing_is_right() {
        let (sandbox, airports) = (Sandbox::new(), Path::new(env!("CARGO_MANIFEST_DIR")).join("airports"));
        for name in ["03.csv.zst", "04.csv.zst"] {
            fs::copy(airports.join(name), sandbox.folder().join(name)).unwrap();
        }
        follow_in(&sandbox, &page("docs/sizing.md"), || {});
    }
}
