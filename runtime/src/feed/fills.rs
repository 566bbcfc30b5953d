//! Decides which fields the columns of a streaming source fill under `source.fill`.
//!
//! Unlike with files, a field keeps its own column while that exists: a migration may add the new column long before
//! it has copied the values. Once the field has switched to the new column, it stays there, because a later column with
//! the old name holds something else. Each source records that switch in its tags.

use std::fmt;
use std::str::FromStr;

use hollowcast::schema::{StructIndex, Type};
use hollowcast::{Error, ErrorKind, Schema};

/// An entry of `source.fill`: `FIELD=COLUMN`, or `TYPE=FIELD=COLUMN`. Both names are dotted within objects.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Fill {
    /// The type, if the entry names one.
    pub type_name: Option<String>,
    /// The field.
    pub field: String,
    /// The column that fills the field if the source has none of the field's name.
    pub column: String,
}

impl FromStr for Fill {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        let parts: Vec<_> = text.splitn(3, '=').collect();
        match &parts[..] {
            [type_name @ .., field, column] if !parts.contains(&"") => Ok(Self {
                type_name: type_name.first().map(|name| (*name).to_owned()),
                field: (*field).to_owned(),
                column: (*column).to_owned(),
            }),
            _ => Err(Error::new(
                ErrorKind::Invalid,
                format!("expected a field and the column that fills it, such as price=net, found `{text}`"),
            )),
        }
    }
}

impl fmt::Display for Fill {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(type_name) = &self.type_name {
            write!(out, "{type_name}=")?;
        }
        write!(out, "{}={}", self.field, self.column)
    }
}

/// The entries of `source.fill` that apply to one type.
#[derive(Clone, Debug, Default)]
pub struct TypeFills {
    /// Each field with a column, in the order of the setting.
    pairs: Vec<(String, String)>,
    /// The key fields of the stored type.
    key: Vec<String>,
    /// Each field that has switched, with the column that fills it whenever that column exists.
    pub switched: Vec<(String, String)>,
}

impl TypeFills {
    /// Selects the entries for a type of a dataset with the schema `stored`.
    ///
    /// An entry without a type applies to the types that have its field, or to all if none has it.
    #[must_use]
    pub fn new(fills: &[Fill], type_name: &str, stored: &Schema) -> Self {
        let types_with = |field: &str| -> Vec<&str> {
            let types = stored.types().iter().filter(|known| has_field(stored, known.structure, field));
            types.map(|known| known.name.as_str()).collect()
        };
        let mut pairs = Vec::new();
        for fill in fills {
            let types = fill.type_name.as_deref().map_or_else(|| types_with(&fill.field), |name| vec![name]);
            let pair = (fill.field.clone(), fill.column.clone());
            if (types.is_empty() || types.contains(&type_name)) && !pairs.contains(&pair) {
                pairs.push(pair);
                if types_with(&fill.column).contains(&type_name) {
                    pairs.push((fill.column.clone(), fill.column.clone()));
                }
            }
        }
        Self {
            pairs,
            switched: Vec::new(),
            key: stored.find_type(type_name).map_or_default(|index| stored.key_names(index)),
        }
    }

    /// Lists the pairs of field and column below `prefix`, which is empty, or the path of an object with a final dot.
    pub fn within<'f>(&'f self, prefix: &str) -> impl Iterator<Item = (&'f str, &'f str)> {
        self.pairs
            .iter()
            .filter_map(move |(field, column)| field.strip_prefix(prefix).zip(column.strip_prefix(prefix)))
    }

    /// Lists those `columns` of the row or object at `prefix` that could fill `field`. Without a switch, the first counts.
    #[must_use]
    pub fn candidates<'f>(&'f self, prefix: &str, field: &'f str, columns: &[&str]) -> Vec<&'f str> {
        let others = self.within(prefix).filter(|(known, other)| *known == field && *other != field);
        let all = std::iter::once(field).chain(others.map(|(_, other)| other));
        all.filter(|column| columns.contains(column)).collect()
    }

    /// Returns the column that fills `field`.
    #[must_use]
    pub fn column_of<'f>(&'f self, prefix: &str, field: &'f str, columns: &[&str]) -> Option<&'f str> {
        let candidates = self.candidates(prefix, field, columns);
        let switched = self.switched.iter().find(|(known, _)| known.strip_prefix(prefix) == Some(field));
        let switched = switched.and_then(|(_, column)| column.strip_prefix(prefix));
        switched.filter(|column| candidates.contains(column)).or(candidates.first().copied())
    }

    /// Returns the fields that `column` fills, as one of the `columns` of the row or object at `prefix`.
    ///
    /// A column that an entry names gets no new field of its own.
    #[must_use]
    pub fn fields_of<'f>(&'f self, prefix: &str, column: &'f str, columns: &[&str]) -> Vec<&'f str> {
        let mut fields: Vec<_> =
            self.within(prefix).filter(|(_, other)| *other == column).map(|(field, _)| field).collect();
        let has_own_field = fields.is_empty() || self.within(prefix).any(|(field, _)| field == column);
        fields.retain(|field| *field != column);
        fields.extend(has_own_field.then_some(column));
        if !self.pairs.is_empty() {
            fields.retain(|field| self.column_of(prefix, field, columns) == Some(column));
        }
        fields
    }

    /// Returns the one field that stands for `column` in the key.
    #[must_use]
    pub fn key_field_of<'f>(&'f self, column: &'f str, columns: &[&str]) -> &'f str {
        let fields = self.fields_of("", column, columns);
        let stored = fields.iter().find(|field| self.key.iter().any(|name| name == **field));
        stored.or(fields.first()).copied().unwrap_or(column)
    }
}

/// Tells whether a struct has the field at `path`, such as `offers[].price`.
fn has_field(schema: &Schema, structure: StructIndex, path: &str) -> bool {
    schema.structure(structure).fields.iter().any(|field| {
        let Some(rest) = path.strip_prefix(field.shown_name()) else { return false };
        match (rest.trim_start_matches("[]").strip_prefix('.'), field.value_type().map(Type::innermost)) {
            (Some(member), Some(Type::Struct(inner))) => has_field(schema, *inner, member),
            _ => rest.is_empty(),
        }
    })
}

/// Advises `source.fill` for the `lost` columns of a type. It names the pair if one column went, and one is `new`.
#[must_use]
pub fn fill_advice(type_name: &str, lost: &[&str], new: &[&str]) -> String {
    let (field, column) = match (lost, new) {
        ([field], [column]) => (*field, *column),
        ([field], _) => (*field, "COLUMN"),
        _ => ("FIELD", "COLUMN"),
    };
    format!("if it was renamed, add {:?} to source.fill", format!("{type_name}={field}={column}"))
}
