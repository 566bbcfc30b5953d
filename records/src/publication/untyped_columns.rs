//! Names all columns whose types cannot be inferred in one error, although inference stops at the first.

use hollowcast::Error;
use hollowcast::advice::{Advice, Message};
use hollowcast::schema::infer::{ColumnLabel, InferenceError, InferenceOptions, Observed, infer_with_labels};
use hollowcast::schema::{DeclaredType, Schema};

use super::column::has_member;
use crate::ingest::{Source, null_words};

/// The largest number of columns that an error names.
const MAX_COLUMNS: usize = 128;

/// If more columns of one object need a type, the whole object is advised as JSON.
const MAX_NESTED_COLUMNS: usize = 8;

/// Repeats the inference of a new type with the advice of each error, and adds all that advice to the first one.
pub(super) fn naming_all(
    error: Error,
    observed: &Observed<'_>,
    schema: Option<&Schema>,
    mut options: InferenceOptions,
    mut labels: Vec<(String, ColumnLabel)>,
) -> Error {
    let (mut found, mut message) = (Vec::<(String, String)>::new(), error.message());
    let mut has_whole_object = false;
    while found.len() < MAX_COLUMNS {
        let Some((mut column, mut to)) = advised_types(&message).into_iter().next() else { break };
        let object = column.split_once('.').map_or_default(|(object, _)| object.to_owned());
        let is_inside = |name: &String| name.starts_with(&format!("{object}."));
        if found.iter().filter(|(name, _)| is_inside(name)).count() == MAX_NESTED_COLUMNS
            && !observed.key.iter().any(is_inside)
            && has_member(observed.records, &object)
        {
            found.retain(|(name, _)| !is_inside(name));
            (column, to, has_whole_object) = (object, "json".to_owned(), true);
        }
        if options.columns.iter().any(|(given, _)| *given == column) {
            break;
        }
        options.columns.push((column.clone(), DeclaredType::Text));
        if to != "Text" {
            let Ok(label) = to.parse() else { break };
            labels.push((column.clone(), label));
        }
        found.push((column, to));
        let Err(next) = infer_with_labels(observed, schema, &options, &labels) else { break };
        message = next.message();
    }
    let mut message = error.message();
    if found.len() > 1 || has_whole_object {
        let count = if has_whole_object { "many".to_owned() } else { found.len().to_string() };
        let facts = format!("{count} columns need a type; to keep all their values, ");
        let advice = found.into_iter().map(|(column, to)| Advice::ColumnType { column, to });
        message = Message::new(facts) + all_of(advice) + "; the first is in " + message;
    }
    error.with_message(message.on_one_line())
}

/// Advises words for null for the columns of JSON that an error names. Columns that they do not mend keep the error's advice.
pub(super) fn null_advice(error: &Error, sources: &[Source]) -> Option<Message> {
    let Some(InferenceError::Value { file, field, .. }) = error.downcast_ref() else { return None };
    let source = sources.iter().find(|source| source.name() == file)?;
    let types = advised_types(&error.message());
    let columns = match types.len() {
        0 | 1 => vec![field.as_str()],
        _ => types.iter().map(|(column, _)| column.as_str()).collect(),
    };
    let (mut cited, mut advice) = (Vec::new(), Vec::new());
    for (at, words) in null_words(source, &columns)?.into_iter().enumerate() {
        if words.is_empty() {
            advice.extend(types.get(at).cloned().map(|(column, to)| Advice::ColumnType { column, to }));
        }
        for word in words {
            cited.push(format!("{word:?} in {}", columns[at]));
            advice.push(Advice::JsonNull(format!("{}={word}", columns[at])));
        }
    }
    let verb = if cited.len() == 1 { "stands" } else { "stand" };
    let facts = format!("{file}: if {} {verb} for no value, ", cited.join(" and "));
    (!cited.is_empty()).then(|| Message::new(facts) + all_of(advice))
}

/// Returns each column of a message with the first type that it advises.
fn advised_types(message: &Message) -> Vec<(String, String)> {
    let mut types = Vec::<(String, String)>::new();
    for advice in message.advice() {
        let (column, to) = match advice {
            Advice::ColumnAsText(column) => (column, "Text"),
            Advice::ColumnType { column, to } => (column, to.as_str()),
            _ => continue,
        };
        if types.iter().all(|(known, _)| known != column) {
            types.push((column.clone(), to.to_owned()));
        }
    }
    types
}

fn all_of(advice: impl IntoIterator<Item = Advice>) -> Message {
    advice.into_iter().map(Message::from).reduce(|all, next| all + " and " + next).unwrap_or_default()
}
