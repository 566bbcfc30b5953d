//! Compares the pages with the code, and checks their links.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use crate::support::documents::texts;

/// The documentation of the crate contains the same program as a test. Its lines that begin with `# ` are hidden.
#[test]
fn the_program_on_the_page_for_rust_is_tested() {
    let crate_docs = include_str!("../../src/lib.rs").lines().map_while(|line| line.strip_prefix("//!"));
    let crate_docs: Vec<&str> = crate_docs.map(|line| line.strip_prefix(' ').unwrap_or(line)).collect();
    let shown = |line: &&str| !line.starts_with("# ");
    let compiled: Vec<&str> = block(&crate_docs, "```standalone_crate").into_iter().filter(shown).collect();
    let page: Vec<&str> = include_str!("../../docs/reference/rust.md")
        .lines()
        .skip_while(|line| *line != "## With generated code")
        .collect();
    assert_eq!(block(&page, "```rust"), compiled);
    assert!(compiled.len() > 10, "{compiled:?}");
}

/// The lines of the code block that begins with `fence`.
fn block<'a>(lines: &[&'a str], fence: &str) -> Vec<&'a str> {
    let inside = lines.iter().skip_while(|line| **line != fence).skip(1);
    inside.take_while(|line| **line != "```").copied().collect()
}

/// Every word of the sources, and all dependencies.
fn names() -> BTreeSet<String> {
    let mut names = BTreeSet::new();
    for (_, source) in
        ["src", "adapters", "cli/src", "cli/common/src", "kv", "records/src", "runtime/src", "service/src"]
            .into_iter()
            .flat_map(texts)
    {
        let words = source.split(|letter: char| !letter.is_alphanumeric() && letter != '_');
        names.extend(words.map(str::to_owned));
    }
    let manifest = fs::read_to_string("Cargo.toml").unwrap();
    names.extend(manifest.lines().filter_map(|line| Some(line.split([' ', '.', '=']).next()?.to_owned())));
    names
}

/// The modules of each layer in ARCHITECTURE.md, from the lowest layer up.
fn layers(page: &str) -> Vec<Vec<&str>> {
    let line = page.lines().find_map(|line| line.strip_prefix("Layers point one way: ")).unwrap();
    line.split('←').map(|layer| layer.split('`').skip(1).step_by(2).collect()).collect()
}

/// The code of a module without its tests.
fn code_of(module: &Path) -> String {
    if module.is_dir() {
        let parts = fs::read_dir(module).unwrap().map(|entry| entry.unwrap().path());
        let parts = parts.filter(|part| part.file_stem().is_none_or(|stem| stem != "tests"));
        return parts.map(|part| code_of(&part)).collect();
    }
    let Ok(text) = fs::read_to_string(module) else { return String::new() };
    let code = text.split("#[cfg(test)]\nmod tests {").next().unwrap();
    code.lines().filter(|line| !line.trim_start().starts_with("//")).flat_map(|line| [line, "\n"]).collect()
}

#[test]
fn layers_point_one_way() {
    let page = fs::read_to_string("ARCHITECTURE.md").unwrap();
    let mut below: BTreeSet<&str> = BTreeSet::new();
    let layers = layers(&page);
    let all: BTreeSet<&str> = layers.iter().flatten().copied().collect();
    for layer in &layers {
        for module in layer {
            let paths = [format!("src/{module}"), format!("src/{module}.rs")];
            let code: String = paths.iter().map(|path| code_of(Path::new(path))).collect();
            assert!(!code.is_empty(), "there is no module {module}");
            for used in code.split("crate::").skip(1) {
                let used =
                    used.split(|letter: char| !letter.is_alphanumeric() && letter != '_').next().unwrap();
                let is_above = used != *module && all.contains(used) && !below.contains(used);
                assert!(!is_above, "{module} uses {used}, which is not in a lower layer");
            }
        }
        below.extend(layer);
    }
    // All other modules are below the lowest layer.
    let folder = fs::read_dir("src").unwrap().map(|entry| entry.unwrap().path());
    for path in folder.filter(|path| !path.ends_with("lib.rs") && !path.ends_with("generated")) {
        let name = path.file_stem().unwrap().to_str().unwrap();
        let is_used = |module: &&&str| code_of(&path).contains(&format!("crate::{module}"));
        let used = all.iter().filter(|_| !all.contains(name)).find(is_used);
        assert!(used.is_none(), "{name} has no layer and uses {used:?}");
    }
}

/// The numbers after each `mark` in the files of `folders`, in forms such as `1`, `16, 17`, `1–6`, `19 and 24`, `_19_24`.
fn numbers(folders: &[&str], mark: &str) -> BTreeSet<u32> {
    let mut found = BTreeSet::new();
    for (_, source) in folders.iter().flat_map(texts) {
        // A comment may continue on the next line.
        let text = source.replace("\n//! ", " ").replace("\n/// ", " ").replace("\n    /// ", " ");
        for rest in text.split(mark).skip(1) {
            let list =
                rest.chars().take_while(|letter| letter.is_ascii_digit() || " ,–_and".contains(*letter));
            let list: String = list.collect();
            for item in list.split(|letter: char| !letter.is_ascii_digit() && letter != '–') {
                let bounds: Vec<u32> = item.split('–').filter_map(|bound| bound.parse().ok()).collect();
                if let (Some(first), Some(last)) = (bounds.first(), bounds.last()) {
                    found.extend(*first..=*last);
                }
            }
        }
    }
    found
}

#[test]
fn every_guarantee_has_a_module_and_a_test() {
    let page = fs::read_to_string("docs/semantics.md").unwrap();
    let rules = page.lines().filter_map(|line| line.split_once(". ")?.0.parse::<u32>().ok());
    let (kept, tested) =
        (numbers(&["src", "cli/src"], "semantics "), numbers(&["src", "cli", "tests"], "semantics_"));
    let tested: BTreeSet<u32> =
        tested.union(&numbers(&["src", "cli", "tests"], "Keeps semantics ")).copied().collect();
    let rules: Vec<u32> = rules.collect();
    assert_eq!(rules.len(), 38);
    for rule in rules {
        assert!(kept.contains(&rule), "no module says that it keeps semantics {rule}");
        assert!(tested.contains(&rule), "no test has the ending _semantics_{rule}");
    }
}

/// The documentation of `log` lists the rules with the code that keeps them.
#[test]
fn every_rule_of_the_commit_protocol_has_code_and_a_test() {
    let page = fs::read_to_string("docs/internals/commit-protocol.md").unwrap();
    let rules = page.lines().filter_map(|line| line.strip_prefix("| R")?.split_once(' ')?.0.parse().ok());
    let kept = fs::read_to_string("src/log/mod.rs").unwrap();
    let tested = numbers(&["src", "cli", "tests"], "_r");
    let rules: Vec<u32> = rules.collect();
    assert_eq!(rules, (1..=13).collect::<Vec<_>>());
    for rule in rules {
        assert!(kept.contains(&format!("| R{rule} |")), "src/log/mod.rs does not list R{rule}");
        assert!(tested.contains(&rule), "no test has the ending _r{rule}");
    }
}

/// All text files of the repository, without build output and hidden folders.
fn repository(folder: &Path) -> Vec<(PathBuf, String)> {
    let mut found = Vec::new();
    for entry in fs::read_dir(folder).unwrap().map(Result::unwrap) {
        let (path, name) = (entry.path(), entry.file_name().to_string_lossy().into_owned());
        if name.starts_with('.') || name == "target" {
            continue;
        }
        if entry.file_type().unwrap().is_dir() {
            found.extend(repository(&path));
        } else if let Ok(text) = fs::read_to_string(&path) {
            found.push((path, text));
        }
    }
    found
}

/// A page without its code blocks.
fn prose(page: &str) -> String {
    page.split("```").step_by(2).collect()
}

/// The anchors of a page: its `<a id>`s, and its headings as GitHub spells them.
fn anchors(page: &str) -> BTreeSet<String> {
    let prose = prose(page);
    let headings = prose.lines().filter(|line| line.starts_with('#')).map(|line| {
        let heading = line.trim_start_matches('#').trim().to_lowercase().replace(' ', "-");
        heading.chars().filter(|letter| letter.is_alphanumeric() || "-_".contains(*letter)).collect()
    });
    let ids = prose.split("<a id=\"").skip(1).filter_map(|rest| rest.split('"').next());
    headings.chain(ids.map(str::to_owned)).collect()
}

#[test]
fn the_links_of_all_pages_lead_to_files_and_anchors() {
    let mut checked = 0;
    for (page, text) in repository(Path::new(".")) {
        if page.extension().is_none_or(|extension| extension != "md") {
            continue;
        }
        let prose = prose(&text);
        let links = prose.split("](").skip(1).filter_map(|rest| rest.split(')').next());
        for link in links.filter(|link| !link.contains("://")) {
            let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
            let target = if file.is_empty() { page.clone() } else { page.with_file_name(file) };
            let has_anchor = || anchors(&fs::read_to_string(&target).unwrap()).contains(anchor);
            let exists = target.exists() && (anchor.is_empty() || has_anchor());
            assert!(exists, "{} links to {link}, which does not exist", page.display());
            checked += 1;
        }
    }
    assert!(checked > 100, "{checked} links");
}

/// The pages used `sha256sum` and `timeout`, which macOS lacks. Units of systemd name their programs by a path.
#[test]
fn the_commands_on_the_pages_exist_on_macos() {
    const ONLY_ON_LINUX: [&str; 9] =
        ["sha256sum", "sha1sum", "md5sum", "timeout", "nproc", "tac", "shuf", "getent", "wget"];
    let mut checked = 0;
    for (page, text) in repository(Path::new(".")) {
        if page.extension().is_none_or(|extension| extension != "md") {
            continue;
        }
        let blocks = text.split("```").skip(1).step_by(2).filter_map(|block| block.split_once('\n'));
        let lines = blocks.flat_map(|(language, block)| {
            block
                .lines()
                .filter_map(move |line| if language == "sh" { Some(line) } else { line.strip_prefix("$ ") })
        });
        // A command after `||` is a fallback.
        for line in lines.map(|line| line.replace("|| ", "or ")) {
            let mut programs =
                line.split(['|', '(', ';', '&']).filter_map(|part| part.split_whitespace().next());
            let missing = programs.find(|program| ONLY_ON_LINUX.contains(program));
            assert_eq!(missing, None, "{} needs a program that macOS lacks: {line}", page.display());
            checked += 1;
        }
    }
    assert!(checked > 100, "{checked} lines");
}

mod busy {
    use super::*;

    #[test]
    fn the_names_in_the_architecture_exist() {
        let paths = ["ARCHITECTURE.md", "docs/internals/library.md", "docs/internals/crates.md"];
        let page = paths.map(|path| fs::read_to_string(path).unwrap()).concat();
        let names = names();
        let quoted = page.split('`').skip(1).step_by(2);
        let mut checked = 0;
        for quoted in quoted.filter(|quoted| !quoted.contains(char::is_whitespace)) {
            let is_path = Path::new(quoted).exists();
            let parts = quoted.split(|letter: char| !letter.is_alphanumeric() && letter != '_');
            let is_named = parts.filter(|part| !part.is_empty()).all(|part| names.contains(part));
            assert!(is_path || is_named, "{paths:?} name `{quoted}`, which the sources do not contain");
            checked += 1;
        }
        assert!(checked > 60, "{checked} names");
    }

    #[test]
    fn the_pages_that_code_and_configuration_name_exist() {
        let mut checked = 0;
        for (file, text) in repository(Path::new(".")) {
            let words =
                text.split(|letter: char| !letter.is_ascii_alphanumeric() && !"/-_.".contains(letter));
            for word in words.map(|word| Path::new(word.trim_end_matches('.'))) {
                if word.starts_with("docs") && word.extension().is_some_and(|extension| extension == "md") {
                    assert!(
                        word.exists(),
                        "{} names {}, which does not exist",
                        file.display(),
                        word.display()
                    );
                    checked += 1;
                }
            }
        }
        assert!(checked > 30, "{checked} names");
    }
}
