//! The first lines of a reader: its format, and the options of its consumer.

use std::sync::Arc;
use std::time::Duration;

use super::lines::{Input, Output, next};
use crate::consumer::builder::ConsumerBuilderInternals;
use crate::consumer::builder::settings::ApplySettings;
use crate::consumer::{ConsumerBuilder, ConsumerSettings, Meter};
use crate::error::{Error, ErrorKind, Result};
use crate::identifiers::Version;
use crate::state::{DeclaredIndex, PACKED_ROWS, PARTIAL_TYPES, REFERENCES};

/// The format of views and conversation.
const FORMAT: &str = "1";
/// What a reader may need.
const FEATURES: [&str; 5] = [PARTIAL_TYPES, PACKED_ROWS, REFERENCES, "intervals", "ignore-case"];
/// The most lines before `start`.
const MOST_LINES: usize = 10_000;

#[derive(Default)]
pub(super) struct Hello {
    pub(super) dataset: String,
    /// Names the build of the program.
    pub(super) program: String,
    /// The content that the reader shows, if it had an agent before.
    pub(super) have: Option<String>,
    pub(super) pinned: Option<Version>,
    /// `None` unless the reader asks for metrics.
    pub(super) meter: Option<Arc<Meter>>,
    /// All other lines.
    options: Vec<Vec<String>>,
}

impl Hello {
    /// Reads up to the line `start`. Returns `None` if the reader ends before.
    pub(super) async fn read(input: &mut Input<'_>, output: &Output) -> Result<Option<Self>> {
        let Some(first) = next(input, output).await else { return Ok(None) };
        if !first.starts_with(&["hello".to_owned(), FORMAT.to_owned()]) {
            return Err(invalid(format!(
                "this agent expects `hello {FORMAT}`, but the client library began with `{}`; use the hollowcast CLI of the library's release",
                first.join(" ")
            )));
        }
        let mut hello = Self::default();
        while let Some(line) = next(input, output).await {
            match (line[0].as_str(), &line[1..]) {
                ("start", _) if hello.dataset.is_empty() => {
                    return Err(invalid("the reader named no dataset".to_owned()));
                }
                ("start", _) => return Ok(Some(hello)),
                ("dataset", [url, ..]) => hello.dataset = url.clone(),
                ("program", [build, ..]) => hello.program = build.clone(),
                ("have", [content, ..]) => hello.have = Some(content.clone()),
                ("metrics", label) => hello.meter = Some(Meter::new(label.first().map(String::as_str))),
                ("leave" | "detach", _) => return Ok(None),
                ("pinned", _) => hello.pinned = Some(Version(number(&line)?)),
                _ if hello.options.len() == MOST_LINES => {
                    return Err(invalid(format!("the reader has more than {MOST_LINES} options")));
                }
                _ => hello.options.push(line),
            }
        }
        Ok(None)
    }

    /// Passes the options to `builder`. Unknown ones are skipped, unless the reader says that it needs them.
    pub(super) fn apply(&self, builder: ConsumerBuilder) -> Result<ConsumerBuilder> {
        let mut settings = ConsumerSettings { pinned: self.pinned, ..ConsumerSettings::default() };
        for line in &self.options {
            let time = || number(line).map(Duration::from_millis);
            match (line[0].as_str(), &line[1..]) {
                ("name", [name, ..]) => settings.name = Some(name.clone()),
                ("ring", [ring, ..]) => settings.ring = Some(ring.clone()),
                ("host", [host, ..]) => settings.host = Some(host.clone()),
                ("type", [name, ..]) => settings.types.get_or_insert_default().push(name.clone()),
                ("index", rest) => settings.indexes.push(self.index(rest)?),
                ("track", [name, excluded @ ..]) => settings.tracked.push((name.clone(), excluded.to_vec())),
                ("track", []) => {
                    return Err(invalid(
                        "expected `track TYPE EXCLUDED…`, but the reader named no type".to_owned(),
                    ));
                }
                ("range", rest) if self.says("needs", PARTIAL_TYPES) => settings.part = Some(part(rest)?),
                ("range", _) => {
                    return Err(invalid(format!(
                        "a reader that sends `range` must send `needs {PARTIAL_TYPES}`"
                    )));
                }
                ("wait", _) => settings.wait = Some(time()?),
                ("report", _) => settings.report_interval = Some(time()?),
                ("pace", _) => settings.pace = Some(time()?),
                ("poll", _) => settings.poll = Some(time()?),
                ("needs", [feature, ..]) if FEATURES.contains(&feature.as_str()) => {}
                ("needs", features) => {
                    return Err(invalid(format!(
                        "the client library needs the feature `{}`, which this agent lacks; use the hollowcast CLI of the library's release",
                        features.join(" ")
                    )));
                }
                _ => {}
            }
        }
        let is_packed = self.says("packed", "yes");
        if is_packed || self.says("packed", "no") {
            settings.packed = Some(is_packed);
        }
        let builder = self.options.iter().fold(builder, |builder, line| match &line[..] {
            [verb, type_name, fields @ ..] if verb == "key" => builder.known_key(type_name, fields),
            _ => builder,
        });
        Ok(builder.settings(settings).unpacks_lookups())
    }

    fn index(&self, words: &[String]) -> Result<DeclaredIndex> {
        let [name, kind, type_name, fields @ ..] = words else {
            return Err(invalid(format!(
                "expected `index NAME unique|hash|sorted|interval TYPE FIELD…`, but the reader sent `index {}`",
                words.join(" ")
            )));
        };
        Ok(DeclaredIndex::parse(name, kind, type_name, fields, self.says("ignore-case", name))?)
    }

    /// Tells whether an option begins with these two words.
    fn says(&self, verb: &str, word: &str) -> bool {
        self.options
            .iter()
            .any(|line| matches!(&line[..], [first, second, ..] if first == verb && second == word))
    }
}

fn part(words: &[String]) -> Result<(u32, u32, Vec<String>)> {
    if let [index, count, types @ ..] = words
        && let (Ok(index), Ok(count)) = (index.parse(), count.parse())
        && !types.is_empty()
    {
        return Ok((index, count, types.to_vec()));
    }
    Err(invalid(format!(
        "a part needs an index from 0, a count and at least one type, but the reader sent `range {}`",
        words.join(" ")
    )))
}

/// Reads the second word of a line.
pub(super) fn number(line: &[String]) -> Result<u64> {
    let number = line.get(1).and_then(|word| word.parse().ok());
    number.ok_or_else(|| invalid(format!("expected a number, but the reader sent `{}`", line.join(" "))))
}

fn invalid(text: String) -> Error {
    Error::new(ErrorKind::Invalid, text)
}
