//! Adds the command that works to the refusal of a first file.

use std::env;

use hollowcast::advice::command_line;
use hollowcast::advice::{Message, escaped};
use hollowcast::internal::log::last_entries;
use hollowcast::internal::prelude::*;
use hollowcast::{Error, ErrorKind, Version};
use hollowcast_records::internal::FileSearch;
use hollowcast_records::internal::proposal::{Attempt, FlagAndValue, Proposal};
use hollowcast_records::internal::shell::quoted;

use super::Publish;
use crate::arguments::Common;
use crate::output::redacted;

/// Number of characters that are shown of the first record.
const SHOWN_CHARACTERS: usize = 160;

/// The flags whose values name columns and cells, which are no secrets.
const ABOUT_DATA: [&str; 15] = [
    "--column",
    "--comment",
    "--fill",
    "--include",
    "--json-null",
    "--key",
    "--max-field-change",
    "--names",
    "--no-overlap",
    "--null",
    "--omit",
    "--parent-field",
    "--records",
    "--require",
    "--unique",
];

/// The flag whose values may be secrets under any name.
const STORE_OPTION: &str = "--store-option";

impl Publish {
    /// Adds a command that publishes the refused file, if one is found.
    pub(super) async fn with_proposal(&self, mut error: anyhow::Error, common: &Common) -> anyhow::Error {
        if let Some(inner) = error.downcast_mut::<Error>().filter(|it| it.kind() == ErrorKind::Invalid)
            && let Some(text) = self.proposal(common, inner.message()).await
        {
            let message = inner.message() + Message::new(text).into_data();
            *inner = std::mem::replace(inner, Error::new(ErrorKind::Invalid, "")).with_message(message);
        }
        error
    }

    async fn proposal(&self, common: &Common, refusal: Message) -> Option<String> {
        let [file] = &self.files[..] else { return None };
        // A stream cannot be read again. The path may lead into an archive.
        let stored = file.value.ancestors().find_map(|path| path.metadata().ok())?;
        let is_inferred = self.schema.is_none() && self.declare.is_none();
        if !is_inferred || common.json || !stored.is_file() {
            return None;
        }
        let options = common.borrowed_store_options();
        let search = FileSearch::new(
            self.files.iter().cloned(),
            self.marker.clone(),
            self.dataset.as_os_str(),
            &options,
        )
        .ok()?;
        let entries = last_entries(&search.open_dataset().ok()?, 1).await.ok()?;
        if entries.iter().any(|entry| entry.latest_version() != Version::NONE) {
            return None;
        }
        let words = env::args_os().skip(1).map(|word| word.into_string().ok()).collect::<Option<Vec<_>>>()?;
        let flags = words.iter().take_while(|word| *word != "--").map(|word| flag_of(word).to_owned());
        let given = Attempt::new(
            self.input_options(None),
            self.text_options(),
            self.delimiter,
            self.version.rules.clone(),
            flags.collect(),
        );
        let found = Proposal::find(given, &|| search.list()?.open(self.format))?;
        let note = found.note.filter(|note| note.to_string() != refusal.to_string());
        let mut note = note.map_or_default(|note| format!("\nnote: {}", note.worded(command_line)));
        if found.options.is_empty() {
            return Some(note);
        }
        let count = match (found.records, found.repeated) {
            (1, 0) => "1 record".to_owned(),
            (records, 0) => format!("{records} records"),
            (records, repeated) => {
                format!("{records} of {} records (the others are exact duplicates)", records + repeated)
            }
        };
        let first = match found.first.char_indices().nth(SHOWN_CHARACTERS) {
            Some((end, _)) => format!("{}…", &found.first[..end]),
            None => found.first.clone(),
        };
        let shown = without_secrets(&words, &file.to_string());
        let command = Some(command(&shown, &found.options)).filter(|command| escaped(command) == *command)?;
        if !found.skipped.is_empty() {
            note += &format!("\nnote: the command below leaves out {}", escaped(&found.skipped.join(", ")));
            note += "\nnote: to give each record such a member, add --parent-field with its name or path";
        }
        if shown != words {
            note += "\nnote: the command below hides secrets; put them back in place of the dots";
        }
        Some(format!(
            "{note}\nthe command below publishes {count}; check the first one: {first}\n  {command}"
        ))
    }
}

/// Hides the secrets in the words of a command. `file` was opened, so it is none.
fn without_secrets(words: &[String], file: &str) -> Vec<String> {
    let flags_before = std::iter::once("").chain(words.iter().map(String::as_str));
    let shown = |(word, before): (&String, &str)| {
        if before == STORE_OPTION {
            "...".to_owned()
        } else if flag_of(word) == STORE_OPTION && word != STORE_OPTION {
            format!("{STORE_OPTION}=...")
        } else if word == file || ABOUT_DATA.contains(&before) || ABOUT_DATA.contains(&flag_of(word)) {
            word.clone()
        } else {
            redacted(word)
        }
    };
    words.iter().zip(flags_before).map(shown).collect()
}

/// Returns the command with all `given` words and the `added` options, for a shell.
fn command(given: &[String], added: &[FlagAndValue]) -> String {
    let added = added.iter().map(|(flag, value)| match value {
        None => (*flag).to_owned(),
        // The value must not look like another flag.
        Some(value) if value.starts_with('-') => format!("{flag}={}", quoted(value)),
        Some(value) => format!("{flag} {}", quoted(value)),
    });
    let mut words: Vec<_> = given.iter().map(|word| quoted(word)).collect();
    let end = words.iter().position(|word| word == "--").unwrap_or(words.len());
    words.splice(end..end, added);
    format!("hollowcast {}", words.join(" "))
}

fn flag_of(word: &str) -> &str {
    word.split_once('=').map_or(word, |(flag, _)| flag)
}
