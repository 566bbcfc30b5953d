//! The columns that a version leaves out: those that the options name, and those that the dataset remembers.
//!
//! The dataset remembers the words for null and the spellings of numbers and dates along with them.

use std::collections::BTreeSet;

use hollowcast::Result;
use hollowcast::advice::{Advice, Message};
use hollowcast::internal::omitted::Omissions;
use hollowcast::internal::producer::Remembered;
use hollowcast::schema::Schema;

use super::types::TypeInput;
use super::{InputOptions, OptionsError};
use crate::ingest::Source;

/// The omitted columns of one type.
#[derive(Clone, Debug, Default)]
pub(super) struct TypeOmissions {
    pub(super) type_name: String,
    /// What comes before a column in advice: `TYPE=` if the version has several types.
    pub(super) prefix: String,
    /// All that are left out.
    pub(super) columns: BTreeSet<String>,
    /// Those that the input has.
    pub(super) seen: BTreeSet<String>,
    /// The columns that the user wants published.
    included: BTreeSet<String>,
    /// The words for null that replace the remembered ones.
    nulls: Option<BTreeSet<String>>,
    /// All spellings that the columns have had, as `COLUMN=SPELLING`.
    pub(super) spellings: BTreeSet<String>,
}

impl TypeOmissions {
    /// Joins the options with what the dataset remembers.
    pub(super) fn new(
        (type_name, prefix): (&str, &str),
        given: BTreeSet<String>,
        included: BTreeSet<String>,
        remembered: &Omissions,
    ) -> Result<Self> {
        if let Some(column) = given.intersection(&included).next() {
            return Err(OptionsError(format!("{column} is both omitted and included: choose one")).into());
        }
        let mut columns = given;
        columns.extend(remembered.columns.get(type_name).into_iter().flat_map(|it| it - &included));
        let (type_name, prefix) = (type_name.to_owned(), prefix.to_owned());
        Ok(Self { type_name, prefix, columns, included, ..Self::default() })
    }

    pub(super) fn contains(&self, column: &str) -> bool {
        self.columns.contains(column)
    }

    /// Returns the columns that the user wants published, each after its type.
    pub(super) fn inclusions(&self) -> impl Iterator<Item = String> {
        self.included.iter().map(|column| format!("{}={column}", self.type_name))
    }

    /// Says what is left out, and which omissions end.
    pub(super) fn notes(&self, remembered: &Omissions) -> Vec<Message> {
        let (Self { type_name, prefix, .. }, mut notes) = (self, Vec::new());
        if let Some(first) = self.seen.first() {
            let columns = self.seen.iter().map(String::as_str).collect::<Vec<_>>().join(", ");
            let facts = format!(
                "left out of {type_name}: {columns}; the dataset remembers that; to publish a column again, "
            );
            let advice = Advice::Include(format!("{prefix}{first}"));
            notes.push(Message::new(facts) + advice);
        }
        let ended = self.included.iter().filter(|column| remembered.columns.contains(type_name, column));
        notes.extend(
            ended.map(|column| Message::new(format!("column {column} of {type_name} is no longer left out"))),
        );
        notes
    }

    fn apply_to(&self, next: &mut Omissions) {
        let name = &self.type_name;
        self.columns.iter().for_each(|column| next.columns.insert(name, column));
        if let Some(columns) = next.columns.0.get_mut(name) {
            columns.retain(|column| !self.included.contains(column));
        }
        next.included.0.insert(name.clone(), self.included.clone());
        next.nulls.0.extend(self.nulls.clone().map(|nulls| (name.clone(), nulls)));
        if !self.spellings.is_empty() {
            next.spellings.0.insert(name.clone(), self.spellings.clone());
        }
        next.nulls.0.retain(|_, words| !words.is_empty());
    }
}

/// The omissions of all types that a version writes.
#[derive(Debug)]
pub(super) struct VersionOmissions {
    /// What was known when the input was read.
    pub(super) remembered: Remembered,
    pub(super) types: Vec<TypeOmissions>,
}

impl VersionOmissions {
    /// Returns what the dataset is to remember. `now` is given if that may have changed since the input was read.
    pub(super) fn next(&self, now: Option<&Remembered>) -> Omissions {
        let mut next = now.unwrap_or(&self.remembered).omissions.clone();
        self.types.iter().for_each(|own| own.apply_to(&mut next));
        next
    }
}

impl TypeInput {
    /// Makes the files leave out what the dataset remembers, too. `known` has the types that options may name.
    pub(super) fn recall_omissions(&mut self, remembered: &Omissions, known: Option<&Schema>) -> Result<()> {
        let Some(first) = self.sources.first() else { return Ok(()) };
        // Such an option is for a type that has no file this time.
        let is_own = |column: &&str| {
            column.split_once('=').is_none_or(|(name, _)| known.is_none_or(|it| it.find_type(name).is_none()))
        };
        let given = self.sources.iter().flat_map(Source::given_omissions).map(|(column, _)| column);
        let given = given.filter(is_own).map(str::to_owned).collect();
        let included = first.inclusions().map(str::to_owned).collect();
        let mut omissions =
            TypeOmissions::new((&self.name, &self.with_type("")), given, included, remembered)?;
        // A member stays omitted within each field that its object fills.
        for (one, other) in
            self.fills().iter().flat_map(|one| self.fills().iter().map(move |other| (one, other)))
        {
            let within = |column: &String| {
                let rest = column.strip_prefix(&one.field).or_else(|| column.strip_prefix(&one.column))?;
                (one.column == other.column && rest.starts_with(['.', '[']))
                    .then(|| format!("{}{rest}", other.field))
            };
            let members: Vec<_> = omissions.columns.iter().filter_map(within).collect();
            omissions.columns.extend(members);
        }
        let columns: Vec<_> = omissions.columns.iter().cloned().collect();
        self.sources.iter_mut().for_each(|source| source.omit_also(&columns));
        self.omissions = omissions;
        Ok(())
    }

    /// Gives the tables the remembered spellings, and the remembered words for null unless the options have some.
    pub(super) fn recall_spellings(&mut self, options: &InputOptions, remembered: &Omissions) {
        self.omissions.spellings = remembered.spellings.get(&self.name).cloned().unwrap_or_default();
        for given in options.columns.iter().filter(|given| given.is_for(&self.name)) {
            self.omissions
                .spellings
                .extend(given.pattern.iter().map(|it| format!("{}={}", given.column, it.written)));
        }
        if options.nulls.is_empty() {
            let nulls: Vec<_> = remembered.nulls.get(&self.name).into_iter().flatten().cloned().collect();
            self.sources = self.sources.drain(..).map(|source| source.with_nulls(&nulls)).collect();
        } else if !self.is_json() {
            self.omissions.nulls =
                Some(options.nulls.iter().filter(|word| !word.is_empty()).cloned().collect());
        }
    }

    /// Notes which omitted columns and which spellings the inspected files have.
    pub(super) fn settle_omissions(&mut self) {
        self.omissions.spellings.extend(self.spellings.get().into_iter().flatten().cloned());
        let seen = self.sources.iter().flat_map(seen_in).filter(|column| self.omissions.contains(column));
        self.omissions.seen = seen.map(str::to_owned).collect();
    }

    pub(super) fn include_advice(&self, column: &str) -> Advice {
        Advice::Include(self.with_type(column))
    }
}

/// Returns a note for each column to include that nothing omits, and that no file has.
pub(super) fn unused_inclusions(types: &[TypeInput], remembered: &Remembered) -> BTreeSet<String> {
    let is_known = |column: &str| {
        remembered.knows_column(column)
            || types.iter().any(|input| input.has_column(column) || input.is_renamed(column))
    };
    let unused = types.iter().flat_map(|input| &input.omissions.included).filter(|column| !is_known(column));
    unused.map(|column| format!("there is no column `{column}` to include: check its spelling")).collect()
}

fn seen_in(source: &Source) -> impl Iterator<Item = &str> {
    source.omitted().filter(|(_, is_seen)| *is_seen).map(|(column, _)| column)
}
