//! Finds the containers of a document that could be read as records, in bounded memory.

use std::cmp::Reverse;
use std::collections::HashSet;

use hollowcast::schema::infer::MAX_MEMBERS;

use super::scanner::{Container, Scanner};
use crate::ingest::bytes::InputError;
use crate::ingest::rows::has_word;

/// Number of levels that are searched.
const LEVELS: usize = 8;

/// Number of entries of a container that are examined. The others are only counted.
const SAMPLE: u64 = 128;

/// Number of characters that are kept of a name.
const NAME_LENGTH: usize = 256;

/// Number of paths that a message shows.
const SHOWN: usize = 4;

/// Number of members from which the names in an object are taken for keys, even if its entries differ.
const MANY_MEMBERS: u64 = 16;

/// Words in the names of members that describe a document.
const METADATA: [&str; 12] = [
    "version",
    "date",
    "updated",
    "generated",
    "timestamp",
    "count",
    "total",
    "status",
    "comment",
    "description",
    "source",
    "license",
];

/// A place that could be read as records.
#[derive(Clone, Default)]
pub(super) struct Candidate {
    /// Each name follows a dot.
    path: String,
    pub(super) count: u64,
    /// Whether only a sample was counted.
    has_more: bool,
    /// Whether the entries are similar objects or rows.
    pub(super) is_table: bool,
    pub(super) has_key: bool,
    pub(super) form: Form,
    /// The number of entries within the entries, if these are groups of one kind.
    grouped: u64,
    /// The alphabetically first member of the entries, which tells different tables apart.
    first_name: Option<String>,
}

/// What a candidate needs besides its path.
#[derive(Clone, Default, PartialEq)]
pub(super) enum Form {
    #[default]
    Plain,
    /// The records are the members of an object. After a wildcard, that object would be one record.
    Members,
    /// A wildcard matches the members of an object, whose names need a field.
    Groups,
    /// The entries have too many different members for fields, or differ in type.
    Whole,
    /// The records are arrays.
    Rows,
    /// These members are no records.
    Beside(Vec<String>),
    /// This member of each record has the key.
    KeyInside(String),
    /// The entries are the columns of a table, which cannot be streamed.
    Columns,
}

impl Candidate {
    pub(super) fn path(&self) -> &str {
        match self.path.strip_prefix('.') {
            Some(rest) if !rest.starts_with('.') => rest,
            Some(_) => &self.path,
            None => ".",
        }
    }

    pub(super) fn size(&self) -> String {
        format!("{}{}", if self.has_more { "at least " } else { "" }, self.count)
    }
}

/// What a value looks like.
#[derive(Default)]
pub(super) struct Outline {
    /// The best ones first, with their paths from this value.
    pub(super) candidates: Vec<Candidate>,
    /// The names of its first members, or of the members of its elements.
    names: HashSet<String>,
    count: u64,
    has_only_objects: bool,
    /// The member that has the columns of the key.
    key_holder: Option<String>,
}

impl Outline {
    /// Reads the next value, as far as the limit of the scanner allows.
    pub(super) fn read(scanner: &mut Scanner<'_>, key: &[String], level: usize) -> Result<Self, InputError> {
        let Some(mut container) = (if level < LEVELS { scanner.enter()? } else { None }) else {
            return scanner.pass_value(None).map(|()| Self::default());
        };
        let mut entries = Entries::default();
        match entries.read(scanner, &mut container, key, level) {
            Err(error) if !scanner.is_at_limit() => return Err(error),
            _ => {}
        }
        let mut candidates = entries.candidates(&container, key, level == 0);
        candidates.sort_by_key(|it| {
            Reverse((it.has_key, it.count.max(it.grouped) * if it.is_table { 8 } else { 1 }))
        });
        candidates.truncate(SHOWN);
        for own in candidates.iter_mut().filter(|it| it.path.is_empty() || it.path.starts_with(".*")) {
            own.has_more |= scanner.is_at_limit();
        }
        let has_only_objects = entries.kinds.iter().all(|kind| *kind == b'{');
        let names = match container.is_object {
            true => entries.first.into_iter().map(|(name, _)| name).collect(),
            false => entries.names.into_iter().take(SAMPLE as usize).collect(),
        };
        Ok(Self {
            candidates,
            names,
            count: container.count,
            has_only_objects,
            key_holder: entries.key_holder,
        })
    }
}

/// The entries of a container.
#[derive(Default)]
struct Entries {
    first: Vec<(String, Outline)>,
    /// The names inside the first ones.
    names: HashSet<String>,
    /// Each [`kind`] once.
    kinds: Vec<u8>,
    /// The names of the first few that are neither objects nor null.
    other_than_objects: Vec<String>,
    /// The first one that has the columns of the key.
    key_holder: Option<String>,
}

impl Entries {
    /// Reads up to the end of a container that the scanner has entered.
    fn read(
        &mut self,
        scanner: &mut Scanner<'_>,
        container: &mut Container,
        key: &[String],
        level: usize,
    ) -> Result<(), InputError> {
        while scanner.next_in(container)? {
            let kind = scanner.peek()?.and_then(kind);
            let name = || scanner.name_in(container).chars().take(NAME_LENGTH).collect::<String>();
            self.kinds.extend(kind.filter(|kind| !self.kinds.contains(kind)));
            if kind.is_some_and(|kind| kind != b'{') && self.other_than_objects.len() < SHOWN {
                self.other_than_objects.push(name());
            }
            if container.count > SAMPLE {
                scanner.pass_value(None)?;
                continue;
            }
            let name = name();
            let inner = Outline::read(scanner, key, level + 1)?;
            if kind == Some(b'{') && !key.is_empty() && key.iter().all(|column| inner.names.contains(column))
            {
                self.key_holder.get_or_insert_with(|| name.clone());
            }
            self.names.extend(inner.names.iter().cloned());
            self.first.push((name, inner));
        }
        Ok(())
    }

    /// Returns the container or the candidates in it. Of similar entries, no single one is offered, because the others would be lost.
    fn candidates(&self, container: &Container, key: &[String], is_root: bool) -> Vec<Candidate> {
        let Container { is_object, count } = *container;
        let column = key.first().and_then(|column| column.split('.').next());
        let has_key = column.is_some_and(|column| self.names.contains(column));
        let is_key_an_entry = self.first.iter().any(|(name, _)| Some(name.as_str()) == column);
        let table = |form| Candidate {
            count,
            is_table: true,
            has_key,
            form,
            first_name: self.names.iter().min().cloned(),
            ..Candidate::default()
        };
        if is_key_an_entry && self.are_columns() {
            return vec![table(Form::Columns)];
        }
        if self.are_all(b'[') && count > 1 {
            if self.repeat_names()
                && self.first.iter().all(|(_, inner)| inner.has_only_objects || inner.count == 0)
            {
                let groups = Candidate {
                    path: ".*".to_owned(),
                    count: self.first.iter().map(|(_, inner)| inner.count).sum(),
                    has_more: count > SAMPLE,
                    ..table(if is_object { Form::Groups } else { Form::Plain })
                };
                // A key of the name alone asks for one record with a list.
                return vec![if is_object && key.len() == 1 && !has_key {
                    table(Form::Members)
                } else {
                    groups
                }];
            } else if !is_object {
                return vec![Candidate { is_table: self.have_one_length(), ..table(Form::Rows) }];
            } else if !is_key_an_entry
                && self.first.iter().filter(|(_, inner)| inner.count > 0).count() > 1
                && !self.inner_candidates().any(|it| it.is_table || it.form == Form::Rows)
            {
                let is_table = count >= MANY_MEMBERS;
                return vec![Candidate { is_table, ..table(Form::Members) }];
            }
        }
        let mut found = Vec::new();
        let others = &self.other_than_objects;
        if self.are_all(b'{') && (self.repeat_names() || !is_object) {
            let holder = self.first.iter().find_map(|(_, inner)| inner.key_holder.clone());
            let form = if is_object {
                self.form_of_members()
            } else {
                holder.filter(|_| !has_key).map_or(Form::Plain, Form::KeyInside)
            };
            found.extend((is_object || !is_root).then(|| table(form)));
            // The coordinates of a single geographic feature are no table.
            if count > 1 || self.names.contains("geometry") {
                found.extend(self.joined(container).filter(|inner| inner.has_key && !has_key && !is_object));
                return found;
            }
        } else if is_object && count >= MANY_MEMBERS && !is_key_an_entry && self.are_containers_without_key()
        {
            return vec![table(self.form_of_members())];
        } else if self.kinds.len() == 1 {
            let form = if is_object { Form::Members } else { Form::Plain };
            found.extend((count > 1 || self.are_all(b'{')).then(|| Candidate {
                count,
                form,
                ..Candidate::default()
            }));
        } else if is_object && !is_key_an_entry && self.are_records_with_metadata(count) {
            return vec![Candidate {
                count: count - others.len() as u64,
                ..table(Form::Beside(others.clone()))
            }];
        } else if count >= MANY_MEMBERS
            && !is_key_an_entry
            && !self.inner_candidates().any(|it| it.has_key || (it.is_table && it.count > count))
        {
            return vec![Candidate { count, form: Form::Whole, ..Candidate::default() }];
        }
        if let Some(groups) = self.groups(container).filter(|_| !is_key_an_entry) {
            found = vec![groups];
        }
        for (name, inner) in &self.first {
            let below = |it: &Candidate| Candidate { path: format!(".{name}{}", it.path), ..it.clone() };
            found.extend(inner.candidates.iter().map(below));
        }
        found
    }

    /// Returns the container if its entries are groups of one kind, and none has most of the data.
    fn groups(&self, container: &Container) -> Option<Candidate> {
        let all: Vec<_> = self.first.iter().filter_map(|(_, inner)| inner.candidates.first()).collect();
        let largest = all.iter().max_by_key(|it| it.count)?;
        let grouped = container.count + all.iter().map(|it| it.count.saturating_sub(1)).sum::<u64>();
        let are_alike = all
            .iter()
            .all(|it| !it.has_key && it.form == largest.form && it.first_name == largest.first_name);
        let is_wrapper = all.len() == 1 && (container.is_object || largest.is_table);
        (are_alike && !is_wrapper && 3 * largest.count < 2 * grouped).then(|| Candidate {
            count: container.count,
            is_table: largest.is_table,
            form: Form::Whole,
            grouped,
            ..Candidate::default()
        })
    }

    /// Returns the path with a wildcard for the tables that all elements of an array have in one place.
    fn joined(&self, container: &Container) -> Option<Candidate> {
        let mut tables = self.first.iter().filter_map(|(_, inner)| inner.candidates.first());
        let first = tables.next().filter(|it| it.is_table && it.form == Form::Plain)?;
        Some(Candidate {
            path: format!(".*{}", first.path),
            count: tables
                .try_fold(first.count, |count, it| (it.path == first.path).then_some(count + it.count))?,
            has_more: first.has_more || container.count > SAMPLE,
            form: Form::Plain,
            ..first.clone()
        })
    }

    fn form_of_members(&self) -> Form {
        let is_wide = self.names.len() > MAX_MEMBERS
            || self.first.iter().any(|(_, inner)| inner.count > MAX_MEMBERS as u64);
        if is_wide && self.are_all(b'{') { Form::Whole } else { Form::Members }
    }

    fn inner_candidates(&self) -> impl Iterator<Item = &Candidate> {
        self.first.iter().flat_map(|(_, inner)| &inner.candidates)
    }

    fn are_all(&self, kind: u8) -> bool {
        self.kinds == [kind]
    }

    fn are_containers_without_key(&self) -> bool {
        (self.are_all(b'[') || self.are_all(b'{')) && !self.inner_candidates().any(|it| it.has_key)
    }

    /// Records repeat their names; the parts of a wrapper do not.
    fn repeat_names(&self) -> bool {
        let all: usize = self.first.iter().map(|(_, inner)| inner.names.len()).sum();
        all > 0 && 5 * all >= 8 * self.names.len()
    }

    fn have_one_length(&self) -> bool {
        self.first.iter().all(|(_, inner)| inner.count > 1 && inner.count == self.first[0].1.count)
    }

    /// Whether they are arrays of values, or objects with the numbers of rows.
    fn are_columns(&self) -> bool {
        self.have_one_length() && self.names.iter().all(|name| name.parse::<u64>().is_ok())
    }

    /// Whether a few plain values, such as a version, are among similar objects.
    fn are_records_with_metadata(&self, count: u64) -> bool {
        let plain = self.other_than_objects.len();
        let is_metadata = |name: &String| name.starts_with(['$', '_', '/', '@']) || has_word(name, &METADATA);
        self.other_than_objects.iter().all(is_metadata)
            && plain < SHOWN
            && count > 2 * plain as u64
            && !self.kinds.contains(&b'[')
            && self.repeat_names()
    }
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
