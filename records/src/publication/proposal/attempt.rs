//! The options of one attempt to read a file, and how they differ from the user's.

use hollowcast::advice::{Advice, Message, Term};

use super::command_line::{FlagAndValue, KEY_FLAGS, REPEATABLE};
use crate::ingest::{Delimiter, Duplicates, IDENTIFIERS, TextOptions, has_word};
use crate::publication::{InputOptions, NoOverlap, Rules, Typed};

/// An option that the user has not given.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Amendment {
    /// The option that this advice names.
    Advised(Advice),
    /// The names of the columns.
    Names(Vec<String>),
}

/// All options that settle how a file is read.
#[derive(Clone, Debug)]
pub struct Attempt {
    pub(super) options: InputOptions,
    pub(super) text: TextOptions,
    pub(super) delimiter: Option<Delimiter>,
    pub(super) rules: Rules,
    /// The flags that the user has given. No amendment replaces their values.
    given_flags: Vec<String>,
    pub(super) amendments: Vec<Amendment>,
}

impl Attempt {
    /// Begins with the options of the user.
    #[must_use]
    pub fn new(
        options: InputOptions,
        text: TextOptions,
        delimiter: Option<Delimiter>,
        rules: Rules,
        given_flags: Vec<String>,
    ) -> Self {
        Self { options, text, delimiter, rules, given_flags, amendments: Vec::new() }
    }

    /// Returns the options to add. Of two values for one flag, the later one counts.
    pub(super) fn added_options(&self) -> Vec<FlagAndValue> {
        let mut added = Vec::<FlagAndValue>::new();
        for (flag, value) in self.amendments.iter().filter_map(Amendment::option) {
            added.retain(|(earlier, _)| *earlier != flag || REPEATABLE.contains(&flag));
            added.push((flag, value));
        }
        added
    }

    /// Whether the user has named the key, or has said that there is none.
    pub(super) fn has_given_key(&self) -> bool {
        KEY_FLAGS.iter().any(|flag| self.is_given(flag))
    }

    fn is_given(&self, flag: &str) -> bool {
        self.given_flags.iter().any(|given| given == flag)
    }

    pub(super) fn key(&self) -> &[String] {
        self.options.keys.first().map_or(&[], |key| &key.value)
    }

    /// Whether a column of the key is an end of the ranges that a given rule checks.
    fn is_end_in_key(&self, column: &str) -> bool {
        let mut ranges = self.rules.no_overlap.iter().filter_map(NoOverlap::ends);
        self.key().iter().any(|it| it == column)
            && ranges.any(|ends| [ends.first, ends.last].contains(&column))
    }

    /// Follows the first advice of a message, and that for further columns. Returns `None` if nothing changes.
    pub(super) fn follow(&mut self, message: &Message) -> Option<()> {
        let mut all = message.advice();
        let first = all.next()?;
        self.advise(first.clone())?;
        let mut columns = vec![column_of(first)];
        for advice in all.take_while(|it| column_of(first).is_some() && column_of(it).is_some()) {
            // A second type for a column is an alternative.
            if matches!(advice, Advice::JsonNull(_)) || !columns.contains(&column_of(advice)) {
                columns.push(column_of(advice));
                self.advise(advice.clone());
            }
        }
        Some(())
    }

    pub(super) fn advise(&mut self, advice: Advice) -> Option<()> {
        let advice = match advice {
            // The ends of a range are amounts, which texts would put in another order.
            Advice::ColumnAsText(column) if self.is_end_in_key(&column) => {
                Advice::ColumnType { column, to: "decimal".to_owned() }
            }
            Advice::ColumnType { column, to } if to == "Text" && self.is_end_in_key(&column) => {
                Advice::ColumnType { column, to: "decimal".to_owned() }
            }
            // Text would turn `false` into "false". Only a key needs it.
            Advice::ColumnAsText(column)
                if !self.key().contains(&column) && !has_word(&column, &IDENTIFIERS) =>
            {
                Advice::ColumnType { column, to: "json".to_owned() }
            }
            other => other,
        };
        self.amend(Amendment::Advised(advice))
    }

    /// Adds an option. Returns `None` if it was given or added before, or if only the user can decide on it.
    pub(super) fn amend(&mut self, amendment: Amendment) -> Option<()> {
        let (flag, _) = amendment.option()?;
        match &amendment {
            _ if self.is_given(flag) && !REPEATABLE.contains(&flag) => return None,
            _ if self.amendments.contains(&amendment) => return None,
            Amendment::Advised(advice) => self.apply(advice.clone())?,
            Amendment::Names(names) if names.is_empty() => return None,
            Amendment::Names(names)
                if names.iter().any(|name| name.contains([',', '\n', char::REPLACEMENT_CHARACTER])) =>
            {
                return None;
            }
            Amendment::Names(names) => self.text.names.clone_from(names),
        }
        self.amendments.push(amendment);
        Some(())
    }

    /// Sets the key, which is empty for a type without one.
    pub(super) fn set_key(&mut self, columns: Vec<String>) {
        self.amendments
            .retain(|it| !matches!(it, Amendment::Advised(Advice::NoKey | Advice::Term(Term::Key { .. }))));
        self.options.no_key = columns.is_empty();
        self.options.keys = vec![Typed { type_name: None, value: columns.clone() }];
        let advice = if columns.is_empty() {
            Advice::NoKey
        } else {
            Advice::Term(Term::Key { type_name: None, columns })
        };
        self.amendments.push(Amendment::Advised(advice));
    }

    fn apply(&mut self, advice: Advice) -> Option<()> {
        let Self { options, text, .. } = self;
        let has_type =
            column_of(&advice).is_some_and(|column| options.columns.iter().any(|it| it.column == column));
        match advice {
            Advice::ColumnAsText(column) if !has_type => {
                options.columns.push(format!("{column}=Text").parse().ok()?);
            }
            Advice::ColumnType { column, to } if !has_type => {
                options.columns.push(format!("{column}={to}").parse().ok()?);
            }
            Advice::Duplicates => text.duplicates = Some(Duplicates::First),
            Advice::JsonNull(word) => text.json_nulls.push(word),
            Advice::Omit(column) => text.omit.push(column),
            Advice::Records(path) => text.records = Some(path),
            Advice::RecordsKey(field) => text.records_key = Some(field),
            Advice::ShortRows => text.short_rows = true,
            Advice::Term(Term::Type(name)) => options.type_name = Some(name),
            _ => return None,
        }
        Some(())
    }
}

/// Returns the column whose type some advice concerns.
fn column_of(advice: &Advice) -> Option<&str> {
    match advice {
        Advice::ColumnAsText(column) | Advice::ColumnType { column, .. } => Some(column),
        Advice::JsonNull(word) => Some(word.split_once('=')?.0),
        _ => None,
    }
}
