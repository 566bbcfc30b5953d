//! Finds the path at which a document seems to have its records.

use hollowcast::advice::{Advice, Message, Term, escaped};

use super::outline::{Form, Outline};
use super::reader::NO_OBJECT;
use super::scanner::Scanner;
use super::walker::A_CONTAINER;
use super::{ENTRIES, key_field};
use crate::ingest::bytes::InputError;
use crate::ingest::rows::json_lines::MAX_LINE;
use crate::ingest::rows::{AN_OBJECT, Source};

/// Number of bytes of a document that are examined. A few megabytes of gzip can hold gigabytes.
const EXAMINED_BYTES: u64 = 2 * MAX_LINE as u64;

/// The place where a document most likely has its records.
pub(crate) struct Suggestion {
    /// Whether the entries are similar objects, or too many for the members of a record.
    pub(crate) is_likely: bool,
    /// Whether the entries have the key column.
    pub(crate) has_key: bool,
    /// Whether they are the whole document.
    pub(crate) is_root: bool,
    pub(crate) advice: Message,
    /// The advice for a type that needs a key. It names the key if the records are the members of an object.
    pub(crate) advice_with_key: Message,
}

impl Suggestion {
    /// Reads the first document of a source. No other reader of it may be open.
    pub(crate) fn of(source: &Source) -> Option<Self> {
        Self::of_beginning(source, EXAMINED_BYTES)
    }

    pub(in crate::ingest) fn of_beginning(source: &Source, bytes: u64) -> Option<Self> {
        let key = &source.table().expected.key;
        let mut scanner = Scanner::new(source, &|_| {}).ok()?.limited_to(bytes);
        let candidates = Outline::read(&mut scanner, key, 0).ok()?.candidates;
        let (best, others) = candidates.split_first()?;
        let path = best.path();
        let place = if path == "." { "the document".to_owned() } else { format!("`{}`", escaped(path)) };
        let records = Message::new(format!("if the records are the entries of {place} ({}), ", best.size()))
            + Advice::Records(format!("{path}{}", if best.form == Form::Whole { ENTRIES } else { "" }));
        let advice = match &best.form {
            Form::Groups if best.has_key => records + " and " + Advice::RecordsKey("group".to_owned()),
            Form::Plain | Form::Members | Form::Groups | Form::Whole => records,
            Form::Rows => records + " and " + Advice::Names,
            Form::Beside(names) => {
                names.iter().fold(records, |all, name| all + " and " + Advice::Omit(name.clone()))
            }
            Form::KeyInside(member) => {
                let columns = key.iter().map(|column| format!("{}.{column}", escaped(member))).collect();
                records + " with " + Term::Key { type_name: None, columns }
            }
            Form::Columns => Message::new(format!(
                "if the entries of {place} are columns, write an object for each record instead (in pandas, with orient=\"records\")"
            )),
        };
        let mut with_key = advice.clone();
        if matches!(best.form, Form::Members | Form::Beside(_) | Form::Whole) {
            let columns = [key_field(source).to_owned()].into();
            with_key = with_key + " with " + Term::Key { type_name: None, columns };
        }
        let mut rest = Message::default();
        for other in others
            .iter()
            .filter(|other| other.is_table || (!best.is_table && other.count > 2) || other.count > best.count)
        {
            rest = rest + format!("; `{}` has {}", escaped(other.path()), other.size());
        }
        if scanner.is_at_limit() {
            rest = rest + format!("; only the first {} MiB were examined", bytes >> 20);
        }
        Some(Self {
            is_likely: best.is_table || best.count >= 32,
            has_key: best.has_key,
            is_root: path == ".",
            advice: advice + rest.clone(),
            advice_with_key: with_key + rest,
        })
    }
}

/// Adds the path of the records to an error that a wrong or missing path explains.
pub(in crate::ingest) fn with_suggestion(source: &Source, error: InputError) -> InputError {
    let is_explained = match &error {
        InputError::TooLong { .. } => true,
        InputError::Syntax { expected, .. } => {
            [AN_OBJECT, NO_OBJECT, A_CONTAINER].iter().any(|it| expected.starts_with(it))
        }
        _ => false,
    };
    let given = source.records_path().map(|path| Advice::Records(path.to_owned()));
    match is_explained.then(|| Suggestion::of(source)).flatten() {
        Some(found) if found.advice.advice().ne(&given) => error.advising(found.advice),
        _ => error,
    }
}
