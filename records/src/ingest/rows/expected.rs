//! What the dataset and the options expect of the columns of a table.

use std::collections::{BTreeSet, HashMap};

use hollowcast::schema::{Field, FieldKind, Logical, Schema, StructDefinition, TimeUnit, Type, TypeIndex};

use super::DatePattern;

/// The values that a column must have.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::ingest) enum Kind {
    Bool,
    Integer,
    /// An integer that may be spelled as `25:10:00` or `PT25H10M`.
    Duration(TimeUnit),
    Float,
    /// Numbers that keep all their digits.
    Decimal,
    /// Plain texts.
    Text,
    /// Any texts, in a field with a label that does not check them.
    Unchecked,
    Date,
    /// Texts that only the encoder understands, such as addresses and the names of an enum.
    Other,
}

impl Kind {
    pub(in crate::ingest) fn has_fractions(self) -> bool {
        matches!(self, Self::Float | Self::Decimal)
    }

    pub(in crate::ingest) fn is_number(self) -> bool {
        self.has_fractions() || self.is_integer()
    }

    pub(in crate::ingest) fn is_integer(self) -> bool {
        matches!(self, Self::Integer | Self::Duration(_))
    }

    fn of<S, E>(value_type: &Type<S, E>, label: Option<&Logical>) -> Self {
        if let Some(Logical::Duration(unit)) = label {
            return Self::Duration(*unit);
        }
        match value_type {
            Type::Text | Type::Float64 if label.is_some_and(Logical::is_decimal) => Self::Decimal,
            Type::Bool => Self::Bool,
            Type::Float32 | Type::Float64 => Self::Float,
            Type::Int8
            | Type::Int16
            | Type::Int32
            | Type::Int64
            | Type::UInt8
            | Type::UInt16
            | Type::UInt32
            | Type::UInt64 => Self::Integer,
            Type::Text if label.is_none() => Self::Text,
            Type::Text if matches!(label, Some(Logical::Utf8 | Logical::JsonText)) => Self::Unchecked,
            Type::Text if label == Some(&Logical::Date) => Self::Date,
            _ => Self::Other,
        }
    }

    fn of_field(schema: &Schema, parent: &StructDefinition, field: &Field) -> Self {
        match &field.kind {
            FieldKind::Slot { value_type, .. } => Self::of(value_type, schema.logical(parent, field)),
            FieldKind::Group(group) => schema
                .optional_value(*group)
                .map_or(Self::Other, |value| Self::of_field(schema, schema.structure(*group), value)),
        }
    }
}

/// Returns the cell that a row has in the column with a name.
pub(crate) type CellOf<'c> = &'c dyn Fn(&str) -> Option<String>;

/// The records that the dataset has of a type. They tell what is usual in its files.
pub(crate) trait StoredRecords: Sync {
    /// Whether a record has the key whose columns have these cells.
    fn has_key(&self, cell_of: CellOf<'_>) -> bool;

    /// Returns the text that the record with such a key has in a field, unless it is empty.
    fn text_of(&self, cell_of: CellOf<'_>, field: &str) -> Option<String>;

    /// Whether a text of a field passes a test. Empty texts are left out.
    fn any_text(&self, field: &str, test: &mut dyn FnMut(&str) -> bool) -> bool;
}

/// The columns that are known before a table is read.
#[derive(Debug, Default)]
pub(crate) struct Expected {
    fields: HashMap<String, Kind>,
    /// The names of the fields by their [`folded`] form; `None` if several have the same.
    folded: HashMap<String, Option<String>>,
    /// The columns whose types the options state.
    given: HashMap<String, Kind>,
    /// The fields of text in a type that is replaced. They keep their type.
    pub(crate) kept_texts: BTreeSet<String>,
    /// How earlier files have spelled their numbers and dates, as `COLUMN=SPELLING`.
    pub(crate) spellings: BTreeSet<String>,
    /// Whether the records are changes, and not all of their type.
    pub(crate) has_changes: bool,
    /// Whether a row of empty cells is a record: it selects the `Void` member of a union, in a type without a key.
    pub(in crate::ingest) has_empty_record: bool,
    /// The columns of the key.
    pub(crate) key: Vec<String>,
    /// The columns whose dates or times have a stated spelling. Other formats than tables use them too.
    pub(crate) patterns: Vec<(String, DatePattern)>,
}

impl Expected {
    /// Expects the fields and the key of a type.
    pub(crate) fn of(schema: &Schema, index: TypeIndex) -> Self {
        let mut expected = Self { key: schema.key_names(index), ..Self::default() };
        let definition = schema.structure(schema.record_type(index).structure);
        for field in &definition.fields {
            let is_void_member = field.discriminant.is_some() && field.value_type() == Some(&Type::Void);
            expected.has_empty_record |= is_void_member && expected.key.is_empty();
            let name = field.shown_name().to_owned();
            let entry = expected.folded.entry(folded(&name));
            entry.and_modify(|known| *known = None).or_insert_with(|| Some(name.clone()));
            expected.fields.insert(name, Kind::of_field(schema, definition, field));
        }
        expected
    }

    /// States the type of a column.
    pub(crate) fn give<S, E>(&mut self, column: &str, value_type: &Type<S, E>, label: Option<&Logical>) {
        self.given.insert(column.to_owned(), Kind::of(value_type, label));
    }

    pub(in crate::ingest) fn kind(&self, column: &str) -> Option<Kind> {
        let kept = || self.kept_texts.contains(column).then_some(Kind::Text);
        self.given.get(column).or_else(|| self.fields.get(column)).copied().or_else(kept)
    }

    /// Whether no field and no option asks for a number or a bool.
    pub(in crate::ingest) fn takes_text(&self, column: &str) -> bool {
        matches!(self.kind(column), None | Some(Kind::Text | Kind::Unchecked | Kind::Date | Kind::Other))
    }

    pub(crate) fn has_fields(&self) -> bool {
        !self.fields.is_empty()
    }

    pub(in crate::ingest) fn field_names(&self) -> impl Iterator<Item = &String> {
        self.fields.keys()
    }

    pub(in crate::ingest) fn is_given(&self, column: &str) -> bool {
        self.given.contains_key(column)
    }

    /// Whether a column has exactly this name.
    pub(in crate::ingest) fn has(&self, column: &str) -> bool {
        self.kind(column).is_some() || self.key.iter().any(|name| name == column)
    }

    /// Returns the one field, or else the column of the key, whose name has the same [`folded`] form.
    pub(in crate::ingest) fn similar(&self, column: &str) -> Option<&str> {
        let in_key = || self.key.iter().find(|name| is_same_name(name, column)).map(String::as_str);
        let column = Some(folded(column)).filter(|column| !column.is_empty())?;
        self.folded.get(&column).map_or_else(in_key, Option::as_deref)
    }

    /// Whether the dataset remembers this spelling of a column.
    pub(in crate::ingest) fn remembers(&self, column: &str, spelling: &str) -> bool {
        self.spellings.contains(&format!("{column}={spelling}"))
    }

    /// Whether the dataset remembers any pattern of dates for a column.
    pub(in crate::ingest) fn remembers_dates(&self, column: &str) -> bool {
        let start = format!("{column}=%");
        self.spellings.iter().any(|spelling| spelling.starts_with(&start))
    }
}

/// Returns a name in lower case, without whitespace, `_` and `-`.
pub(in crate::ingest) fn folded(name: &str) -> String {
    letters(name).collect()
}

/// Whether two names have the same [`folded`] form.
pub(in crate::ingest) fn is_same_name(one: &str, other: &str) -> bool {
    one == other || letters(one).next().is_some() && letters(one).eq(letters(other))
}

fn letters(name: &str) -> impl Iterator<Item = char> {
    name.chars()
        .filter(|it| !it.is_whitespace() && !matches!(it, '_' | '-' | '\u{feff}'))
        .flat_map(char::to_lowercase)
}
