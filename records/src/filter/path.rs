//! Finds fields by their dotted names, also within lists and behind references.

use hollowcast::internal::state::{MAX_REFERENCES, ReferenceField};
use hollowcast::schema::{
    Field, FieldKind, FieldPath, Logical, RecordType, Schema, StructDefinition, StructIndex, Type,
};

use super::FilterError;

/// The largest number of names in a path. A struct that contains itself has paths of any length.
const MAX_NAMES: usize = 128;
/// The least similarity of a name that is suggested, from 0 to 1.
const SIMILAR: f64 = 0.8;

/// The fields that lead from a record to a value.
pub(super) struct Path<'s> {
    pub(super) schema: &'s Schema,
    /// The references that lead to `record`. Only [`Path::follow`] finds any.
    pub(super) crossed: Vec<ReferenceField>,
    /// The type in which the steps begin.
    pub(super) record: &'s RecordType,
    /// Each field with its struct or group. The group of an optional field is followed by its value.
    pub(super) steps: Vec<(&'s StructDefinition, &'s Field)>,
    /// The names as a printed record has them.
    pub(super) names: Vec<Name>,
    /// The keys of the chosen entries of maps, each after the index of the step to its map.
    pub(super) keys: Vec<(usize, String)>,
}

/// A part of a path.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Name {
    pub(super) text: String,
    /// Whether this is `key` or `value` in all entries of a map, which a printed record does not name.
    pub(super) is_of_entries: bool,
}

impl<'s> Path<'s> {
    fn empty(schema: &'s Schema, record: &'s RecordType) -> Self {
        Self { schema, crossed: Vec::new(), record, steps: Vec::new(), names: Vec::new(), keys: Vec::new() }
    }

    /// Finds a field of the record itself by names in files or in the schema. Names in files may contain dots; the
    /// longest matching name wins.
    pub(super) fn find(schema: &'s Schema, record: &'s RecordType, text: &str) -> Result<Self, FilterError> {
        let path = Self::follow(schema, record, text)?;
        match path.crossed.first() {
            Some(first) => {
                Err(FilterError::BehindReference { path: path.name(), reference: first.name.clone() })
            }
            None => Ok(path),
        }
    }

    /// As [`Path::find`], but a name that a record lacks is sought in the target of the reference before it.
    pub(super) fn follow(schema: &'s Schema, first: &'s RecordType, text: &str) -> Result<Self, FilterError> {
        let (mut crossed, mut record, mut rest) = (Vec::new(), first, text);
        while crossed.len() <= MAX_REFERENCES {
            let error = match Self::within(schema, record, rest, (first, text)) {
                Ok(path) => return Ok(Self { crossed, ..path }),
                Err(error) => error,
            };
            let reference =
                schema.find_type(&record.name).and_then(|at| ReferenceField::first(schema, at, rest));
            let Some((reference, Some(behind))) = reference else { return Err(error) };
            (record, rest) = (schema.record_type(reference.target), behind);
            crossed.push(reference);
        }
        Err(FilterError::Malformed { text: text.to_owned(), expected: "a path through at most 8 references" })
    }

    /// Finds the `rest` of a path in one record. An error names the `first` type and the whole `text`.
    fn within(
        schema: &'s Schema,
        record: &'s RecordType,
        mut rest: &str,
        (first, text): (&RecordType, &str),
    ) -> Result<Self, FilterError> {
        let (mut path, mut parent) = (Self::empty(schema, record), schema.structure(record.structure));
        while path.names.len() < MAX_NAMES {
            let is_of_entries = path.label() == Some(&Logical::Map);
            let (field, behind, name) = match first_field(schema, parent, rest) {
                Some((field, behind)) => {
                    (field, behind, Name { text: field.shown_name().into(), is_of_entries })
                }
                None if is_of_entries => {
                    let (key, behind) = split_key(schema, parent, rest);
                    path.keys.push((path.steps.len() - 1, key.to_owned()));
                    (&parent.fields[1], behind, Name { text: key.into(), is_of_entries: false })
                }
                None => return Err(unknown(first, parent, text, rest)),
            };
            path.names.push(name);
            path.steps.push((parent, field));
            path.steps.extend(optional_value(schema, field));
            let Some(behind) = behind.strip_prefix('.') else { return Ok(path) };
            // Otherwise the field is a reference, which the caller may follow.
            let Some(inner) = inner_struct(schema, field) else {
                return Err(match path.keys[..] {
                    [] => unknown(first, parent, text, rest),
                    _ => FilterError::Malformed {
                        text: text.to_owned(),
                        expected: "`value` instead of the key of the map, because a filter can only follow the \
                                   references of all its entries",
                    },
                });
            };
            (parent, rest) = (schema.structure(inner), behind);
        }
        Err(FilterError::Malformed { text: text.to_owned(), expected: "a path of at most 128 names" })
    }

    /// Returns the path of a field of the key.
    pub(super) fn of_key(schema: &'s Schema, record: &'s RecordType, key: &FieldPath) -> Self {
        let mut path = Self::empty(schema, record);
        let mut parent = schema.structure(record.structure);
        for index in &key.0 {
            let field = &parent.fields[usize::from(*index)];
            path.names.push(Name { text: field.shown_name().into(), is_of_entries: false });
            path.steps.push((parent, field));
            parent = held_struct(field).map_or(parent, |inner| schema.structure(inner));
        }
        path
    }

    /// Returns the dotted name in files and output.
    pub(super) fn name(&self) -> String {
        let references = self.crossed.iter().map(|reference| reference.name.as_str());
        references.chain(self.names.iter().map(|name| name.text.as_str())).collect::<Vec<_>>().join(".")
    }

    /// Returns the reference at which the path ends, if that is a struct with the fields of a key.
    pub(super) fn composite_reference(&self) -> Option<ReferenceField> {
        let is_struct = matches!(self.value_type(), Type::Struct(_)) && self.keys.is_empty();
        let record_type = self.schema.find_type(&self.record.name).filter(|_| is_struct)?;
        let name = self.names.iter().map(|name| name.text.as_str()).collect::<Vec<_>>().join(".");
        ReferenceField::first(self.schema, record_type, &name).map(|(reference, _)| reference)
    }

    /// Returns the name of the column in files, with `[]` for the elements of a list and the entries of a map.
    pub(super) fn column(&self) -> String {
        let (mut names, mut steps) = (Vec::new(), self.steps.iter());
        while let Some(&(_, field)) = steps.next() {
            let value =
                optional_value(self.schema, field).and_then(|_| steps.next()).map_or(field, |step| step.1);
            let levels = std::iter::successors(value.value_type(), |level| match level {
                Type::List(element) => Some(element.as_ref()),
                _ => None,
            });
            names.push(field.shown_name().to_owned() + &"[]".repeat(levels.skip(1).count()));
        }
        names.join(".")
    }

    pub(super) fn label(&self) -> Option<&'s Logical> {
        let (parent, field) = self.steps.last()?;
        self.schema.logical(parent, field)
    }

    /// Returns the logical type of the values, if they are texts.
    pub(super) fn text_label(&self) -> Option<Logical> {
        self.label().filter(|_| self.value_type() == Type::Text).cloned()
    }

    /// Whether the values are texts that have no other meaning, so that their letter case can be ignored.
    pub(super) fn has_plain_texts(&self) -> bool {
        self.value_type() == Type::Text && matches!(self.label(), None | Some(Logical::Utf8))
    }

    /// Returns the name of the type of the values, for errors.
    pub(super) fn type_name(&self) -> String {
        self.text_label().map_or_else(|| self.schema.type_name(&self.value_type()), |label| label.to_string())
    }

    /// Returns the key of the entry that is chosen from the map at a step.
    pub(super) fn key_at(&self, step: usize) -> Option<&str> {
        self.keys.iter().find(|(at, _)| *at == step).map(|(_, key)| key.as_str())
    }

    /// Returns the type of the field, or of its elements. A group counts as a struct.
    pub(super) fn value_type(&self) -> Type {
        element_type(self.steps.last().expect("a path is not empty").1)
    }

    /// Whether a record can have several values at this path.
    pub(super) fn is_in_list(&self) -> bool {
        self.steps.iter().enumerate().any(|(step, (_, field))| match field.value_type() {
            Some(Type::List(element)) => self.key_at(step).is_none() || matches!(**element, Type::List(_)),
            _ => false,
        })
    }
}

/// Splits a path in a map into a key, which may contain dots, and the path in its value.
fn split_key<'p>(schema: &Schema, entry: &StructDefinition, path: &'p str) -> (&'p str, &'p str) {
    let value = &entry.fields[1];
    let leads_on = |dot: &usize| {
        let has_field = |inner| first_field(schema, schema.structure(inner), &path[dot + 1..]).is_some();
        schema.logical(entry, value) == Some(&Logical::Map) || structs_behind(schema, value).any(has_field)
    };
    path.split_at(path.match_indices('.').map(|(dot, _)| dot).find(leads_on).unwrap_or(path.len()))
}

/// Finds the field with which `path` begins. Returns it with the rest of the path.
fn first_field<'s, 'p>(
    schema: &Schema,
    parent: &'s StructDefinition,
    path: &'p str,
) -> Option<(&'s Field, &'p str)> {
    let in_files = parent.fields.iter().map(|field| (field, field.shown_name()));
    let in_schema = parent.fields.iter().map(|field| (field, field.name.as_str()));
    let found = in_files.chain(in_schema).filter_map(|(field, name)| {
        let rest = path.strip_prefix(name)?;
        (rest.is_empty() || rest.starts_with('.') && structs_behind(schema, field).next().is_some())
            .then_some((field, rest))
    });
    found.min_by_key(|(_, rest)| rest.len())
}

/// Returns the group and the value of an optional field.
fn optional_value<'s>(schema: &'s Schema, field: &Field) -> Option<(&'s StructDefinition, &'s Field)> {
    let FieldKind::Group(group) = field.kind else { return None };
    Some((schema.structure(group), schema.optional_value(group)?))
}

/// Returns the struct or group in which a path continues behind the name of `field`.
fn inner_struct(schema: &Schema, field: &Field) -> Option<StructIndex> {
    held_struct(optional_value(schema, field).map_or(field, |(_, value)| value))
}

/// Returns the struct or group of `field`, and that of the type to which it refers.
fn structs_behind(schema: &Schema, field: &Field) -> impl Iterator<Item = StructIndex> + use<> {
    let value = optional_value(schema, field).map_or(field, |(_, value)| value);
    let target = value.references.as_ref().and_then(|name| schema.find_type(name));
    held_struct(value).into_iter().chain(target.map(|target| schema.record_type(target).structure))
}

fn held_struct(field: &Field) -> Option<StructIndex> {
    if let Type::Struct(inner) = element_type(field) { Some(inner) } else { None }
}

fn element_type(field: &Field) -> Type {
    match &field.kind {
        FieldKind::Group(group) => Type::Struct(*group),
        FieldKind::Slot { value_type, .. } => value_type.innermost().clone(),
    }
}

/// Returns the error that `parent` has no field for `rest`, the end of `path`.
fn unknown(record: &RecordType, parent: &StructDefinition, path: &str, rest: &str) -> FilterError {
    let before = &path[..path.len() - rest.len()];
    let (wrong, behind) = rest.split_at(rest.find('.').unwrap_or(rest.len()));
    let names = parent.fields.iter().map(Field::shown_name);
    let similarity = |name: &str| strsim::jaro_winkler(&wrong.to_lowercase(), &name.to_lowercase());
    let nearest =
        names.clone().map(|name| (similarity(name), name)).max_by(|left, right| left.0.total_cmp(&right.0));
    let similar = nearest.filter(|(similarity, name)| *similarity >= SIMILAR && *name != wrong);
    FilterError::UnknownField {
        type_name: record.name.clone(),
        path: path.to_owned(),
        similar: similar.map(|(_, name)| format!("{before}{name}{behind}")),
        end: names.clone().any(|name| name == wrong).then(|| format!("{before}{wrong}")),
        known: names.map(|name| format!("{before}{name}")).collect(),
    }
}
