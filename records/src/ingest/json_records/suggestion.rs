//! Finds the path at which a document seems to have its records.

use std::cmp::Reverse;
use std::collections::HashSet;

use hollowcast::advice::{Advice, Message, escaped};

use super::reader::{A_CONTAINER, NO_OBJECT};
use super::scanner::Scanner;
use crate::ingest::json_objects::AN_OBJECT;
use crate::ingest::{InputError, Source};

/// Number of levels that are searched.
const LEVELS: usize = 8;

/// Number of entries of a container that are examined. The others are only counted.
const SAMPLE: u64 = 128;

/// Number of characters that are kept of a name.
const NAME_LENGTH: usize = 256;

/// Number of paths that a message shows.
const SHOWN: usize = 4;

/// The place where a document most likely has its records.
pub(crate) struct Suggestion {
    /// Whether the entries are similar objects, or too many for the members of a record.
    pub(crate) is_likely: bool,
    /// Whether the entries have the key column.
    pub(crate) has_key: bool,
    /// Whether they are the whole document.
    pub(crate) is_root: bool,
    pub(crate) advice: Message,
}

/// A container that could be read as records.
struct Candidate {
    path: String,
    count: u64,
    has_similar_objects: bool,
    has_key: bool,
}

/// The names of the first members of a value, and the best candidates in it.
#[derive(Default)]
struct Outline {
    names: Vec<String>,
    candidates: Vec<Candidate>,
}

impl Suggestion {
    /// Reads the first document of a source. No other reader of it may be open.
    pub(crate) fn of(source: &Source) -> Option<Self> {
        let key = source.table().expected.key.first().and_then(|column| column.split('.').next());
        let candidates = outline(&mut Scanner::new(source, &|_| {}).ok()?, key, "", 0).ok()?.candidates;
        let (Candidate { path, count, has_similar_objects, has_key }, others) = candidates.split_first()?;
        let place = if path == "." { "the document".to_owned() } else { format!("`{}`", escaped(path)) };
        let mut advice = Message::new(format!("if the records are the entries of {place} ({count}), "))
            + Advice::Records(path.clone());
        for other in others.iter().filter(|other| other.has_similar_objects || !has_similar_objects) {
            advice = advice + format!("; `{}` has {}", escaped(&other.path), other.count);
        }
        Some(Self {
            is_likely: *has_similar_objects || *count >= 32,
            has_key: *has_key,
            is_root: path == ".",
            advice,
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
        Some(found) if found.advice.advice().next() != given.as_ref() => error.advising(found.advice),
        _ => error,
    }
}

/// Reads the next value. Each name in `path` follows a dot.
fn outline(
    scanner: &mut Scanner<'_>,
    key: Option<&str>,
    path: &str,
    level: usize,
) -> Result<Outline, InputError> {
    let mut own = Outline::default();
    let Some(mut container) = (if level < LEVELS { scanner.enter()? } else { None }) else {
        return scanner.pass_value(None).map(|()| own);
    };
    let (mut kinds, mut inner_names, mut inner_members) = (HashSet::new(), HashSet::new(), 0);
    while scanner.next_in(&mut container)? {
        kinds.extend(scanner.peek()?.and_then(kind));
        if container.count > SAMPLE {
            scanner.pass_value(None)?;
            continue;
        }
        let name: String = scanner.name_in(&container).chars().take(NAME_LENGTH).collect();
        let inner = outline(scanner, key, &format!("{path}.{name}"), level + 1)?;
        inner_members += inner.names.len();
        inner_names.extend(inner.names);
        own.candidates.extend(inner.candidates);
        own.names.extend(container.is_object.then_some(name));
    }
    let has_only = |kind: u8| kinds.len() == 1 && kinds.contains(&kind);
    // The records of an object repeat their names; the parts of a wrapper do not.
    let repeats_names = inner_members > 0 && 5 * inner_members >= 8 * inner_names.len();
    let has_similar_objects = has_only(b'{') && (repeats_names || !container.is_object);
    let is_matrix = has_only(b'[') && !container.is_object;
    // The path of one entry would lose the others.
    if (has_similar_objects || is_matrix) && container.count > 1 {
        own.candidates.clear();
    }
    let needs_no_path = level == 0 && !container.is_object && has_only(b'{');
    if kinds.len() == 1 && !is_matrix && !needs_no_path && (container.count > 1 || has_only(b'{')) {
        let path = match path.strip_prefix('.') {
            Some(rest) if !rest.starts_with('.') => rest,
            Some(_) => path,
            None => ".",
        };
        let has_key = has_similar_objects && key.is_some_and(|key| inner_names.contains(key));
        own.candidates.insert(
            0,
            Candidate { path: path.to_owned(), count: container.count, has_similar_objects, has_key },
        );
    }
    own.candidates
        .sort_by_key(|it| Reverse((it.has_key, it.count * if it.has_similar_objects { 8 } else { 1 })));
    own.candidates.truncate(SHOWN);
    Ok(own)
}

/// Returns one byte for all values of the type that begins with `first`, and `None` for null.
fn kind(first: u8) -> Option<u8> {
    match first {
        b'n' => None,
        b'{' | b'[' | b'"' => Some(first),
        b't' | b'f' => Some(b't'),
        _ => Some(b'0'),
    }
}
