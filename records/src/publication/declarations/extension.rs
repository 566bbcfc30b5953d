//! Gives declared fields their places in a stored schema.

use std::collections::{HashMap, HashSet};

use hollowcast::internal::prelude::*;
use hollowcast::internal::unfilled::{StoredField, fields_of};
use hollowcast::schema::MemberDeclaration::{self as Member, Group, Union};
use hollowcast::schema::infer::field_name;
use hollowcast::schema::{
    DeclaredType, Logical, Schema, SchemaDeclaration, SchemaError, StructIndex, Type, TypeDeclaration,
};

use super::widening::{copy_labels, is_wider, make_optional};
use super::{Declarations, Field};

/// A copy of the stored schema that takes the declared types and fields. What differs is overwritten, so that a
/// comparison of both schemas finds it.
pub(super) struct Extension<'d> {
    declared: &'d Declarations,
    stored: &'d Schema,
    /// The fields of the stored types, by their names.
    stored_fields: HashMap<String, StoredField<'d>>,
    schema: SchemaDeclaration,
    /// Structs to extend: the name in the schema, and the declared one.
    open: Vec<(String, &'d str)>,
    /// Whether stored fields take wider declared types. Otherwise they keep theirs.
    widens: bool,
    breaks: Vec<String>,
    wider: Vec<String>,
}

/// The result of an [`Extension`].
pub(super) struct Extended {
    pub(super) schema: Schema,
    /// The reasons for a break that a comparison would not find.
    pub(super) breaks: Vec<String>,
    /// Describes the declared fields that hold more values than the stored ones.
    pub(super) wider: Vec<String>,
}

impl<'d> Extension<'d> {
    pub(super) fn new(declared: &'d Declarations, stored: &'d Schema, widens: bool) -> Self {
        let fields = stored.types().iter().flat_map(|record_type| fields_of(stored, &record_type.name));
        Self {
            declared,
            stored,
            stored_fields: fields.map(|field| (field.name.clone(), field)).collect(),
            schema: stored.to_declaration(),
            open: Vec::new(),
            widens,
            breaks: Vec::new(),
            wider: Vec::new(),
        }
    }

    pub(super) fn finish(mut self) -> Result<Extended, SchemaError> {
        let declared = self.declared;
        for table in &declared.tables {
            let is_named = |name: &str| name.rsplit('.').next() == Some(table.name.as_str());
            let at = self.schema.types.iter().position(|known| is_named(&known.name)).unwrap_or_else(|| {
                let name = if is_named(&table.structure) { &table.structure } else { &table.name };
                self.schema.types.push(TypeDeclaration { name: name.clone(), key: Vec::new() });
                self.schema.types.len() - 1
            });
            self.schema.types[at].key.clone_from(&table.key);
            self.open.push((self.schema.types[at].name.clone(), table.structure.as_str()));
        }
        let (mut seen, mut labels) = (HashSet::new(), Vec::new());
        while let Some((name, origin)) = self.open.pop() {
            if let Some(fields) = declared.structs.get(origin).filter(|_| seen.insert((name.clone(), origin)))
            {
                self.extend(&name, fields);
                // A refused label may not fit the stored type, and that error would hide the reason.
                let fitting = fields.iter().filter(|field| self.mixes_duration(&name, field).is_none());
                labels.extend(fitting.filter_map(|it| Some((name.clone(), &it.name, it.label.clone()?))));
            }
        }
        let mut schema = Schema::from_declaration(&self.schema)?;
        if self.widens {
            copy_labels(self.stored, &mut schema);
        }
        for (name, path, label) in labels {
            if let Some(index) = schema.structs().iter().position(|known| known.name == name) {
                schema.set_logical(StructIndex(index as u32), path, label)?;
            }
        }
        Ok(Extended { schema, breaks: self.breaks, wider: self.wider })
    }

    fn extend(&mut self, name: &str, fields: &'d [Field]) {
        let at = self.schema.structs.iter().position(|known| known.name == name).unwrap_or_else(|| {
            self.schema.add_struct(name, Vec::new());
            self.schema.structs.len() - 1
        });
        let mut members = std::mem::take(&mut self.schema.structs[at].members);
        for field in fields {
            let is_optional = field.is_optional
                && !matches!(field.value_type, Type::Void | Type::Text | Type::Data)
                && !matches!(field.value_type, Type::List(_) | Type::Struct(_));
            let is_new = find(&mut members, &field.name, false).is_none();
            let place = format!("field `{name}.{}`", field.name);
            if is_new {
                if let Some(stored) = members.iter().find_map(|member| other_spelling(member, &field.name)) {
                    self.breaks.push(format!("{place}: the dataset spells it `{stored}`, and cannot have both names; keep that spelling"));
                    continue;
                }
                self.add(&mut members, field, fields, is_optional);
            }
            if let Some(reason) = self.mixes_duration(name, field) {
                self.breaks.push(format!("{place}: {reason}"));
            }
            let next_ordinal = Member::ordinals(&members) as u16;
            let Some((member, is_in_union)) = find(&mut members, &field.name, false) else {
                self.breaks.push(format!("{place}: a group has this name"));
                continue;
            };
            let Member::Field { value_type, collection, references, .. } = &mut *member else { continue };
            let declared = self.resolved(&field.value_type, (!is_new).then_some(&*value_type));
            if is_wider(&declared, value_type) && !self.widens {
                self.wider.push(format!("{place}: type changed from {value_type} to {declared}"));
            } else if !is_wider(value_type, &declared) {
                *value_type = declared;
            }
            // Generated code states no collection beside this label.
            if field.collection.is_some() || field.label != Some(Logical::Map) {
                collection.clone_from(&field.collection);
            }
            *references = field.references.clone().or(references.take());
            if is_optional && !is_in_union && *value_type != Type::Text {
                self.wider.push(format!("{place}: changed from required to optional"));
                if self.widens {
                    make_optional(member, next_ordinal);
                }
            }
        }
        if members.is_empty() {
            members.push(Member::no_fields());
        }
        self.schema.structs[at].members = members;
    }

    /// Says why a field cannot continue the stored one of the struct `owner`, if only one of them has a unit of time.
    ///
    /// Both are stored as numbers, and a logical type may come or stay, so no comparison of schemas finds this.
    fn mixes_duration(&self, owner: &str, field: &Field) -> Option<String> {
        let stored =
            self.stored_fields.get(&format!("{owner}.{}", field.name)).filter(|_| field.is_written)?;
        match (stored.label, &field.label) {
            (Some(unit @ Logical::Duration(_)), None) => Some(format!(
                "changed from {unit} to a number without a unit; keep the duration, or give the field a new name"
            )),
            (None, Some(unit @ Logical::Duration(_))) => Some(format!(
                "changed from {} to {unit}, so consumers would get other values; keep the type, or give the field a new name",
                self.stored.type_name(stored.field.value_type()?)
            )),
            _ => None,
        }
    }

    /// Adds a field that has no type yet, and the groups around it.
    fn add(&self, mut members: &mut Vec<Member>, field: &Field, all: &[Field], is_optional: bool) {
        let ordinal = Member::ordinals(members).min(usize::from(u16::MAX - 1)) as u16;
        let is_text =
            matches!(&field.value_type, Type::Enum(name) if !self.declared.enums.contains_key(name));
        // Earlier generators wrote `price.net` beside `price` as if it were in a group.
        let is_one_name = all.iter().any(|other| other.name == field.steps[0]);
        let steps = if is_one_name { std::slice::from_ref(&field.name) } else { &field.steps[..] };
        for (depth, step) in steps.iter().enumerate() {
            let is_group =
                |it: &Member| matches!(it, Group { .. }) && it.names().last() == Some(&step.as_str());
            let is_last = depth + 1 == steps.len();
            let at = members.iter().position(is_group).filter(|_| !is_last).unwrap_or_else(|| {
                let name = self.identifier(members, step, all);
                let mut member = match (is_last, is_optional && !is_text) {
                    (false, _) => Member::group(&name, Vec::new()),
                    (true, true) => Member::optional(&name, ordinal, Type::Bool),
                    (true, false) => Member::field(&name, ordinal, Type::Bool),
                };
                member.set_original_name(step);
                members.push(member);
                members.len() - 1
            });
            let Group { members: inner, .. } = &mut members[at] else { return };
            members = inner;
        }
    }

    /// Returns a free name in the schema for a field that files call `shown`.
    fn identifier(&self, members: &[Member], shown: &str, declared: &[Field]) -> String {
        // A struct that references a type must repeat the names that the schema has for its key.
        let mut keys = self.stored.types().iter().flat_map(|known| {
            known.key.iter().flat_map(|path| self.stored.fields_along(known.structure, path))
        });
        let of_key = keys.find(|field| field.shown_name() == shown);
        let wanted = of_key.map_or_else(|| field_name(shown), |field| field.name.clone());
        let is_taken = |name: &String| {
            members.iter().flat_map(Member::names).any(|known| known == name.as_str())
                || name != shown && declared.iter().any(|other| other.steps.contains(name))
        };
        let (mut name, mut number) = (wanted.clone(), 1);
        while is_taken(&name) {
            number += 1;
            name = format!("{wanted}{number}");
        }
        name
    }

    /// Returns the type in the schema for a declared one, and extends its struct or enum.
    fn resolved(&mut self, declared: &'d DeclaredType, stored: Option<&DeclaredType>) -> DeclaredType {
        // The names of nested structs are made up, by inference or by a producer, so they do not count.
        // Neither does the old name of a renamed class.
        let is_renamed = match (declared, stored) {
            (Type::Struct(_), Some(Type::Struct(name))) => !self.declared.structs.contains_key(name),
            (Type::Enum(_), Some(Type::Enum(name))) => !self.declared.enums.contains_key(name),
            _ => false,
        };
        let name_of = |own: &String| match stored {
            Some(Type::Struct(name) | Type::Enum(name))
                if is_renamed || name.contains('.') || own.contains('.') =>
            {
                name.clone()
            }
            _ => own.clone(),
        };
        match (declared, stored) {
            (Type::List(element), Some(Type::List(stored))) => {
                Type::List(self.resolved(element, Some(stored)).into())
            }
            (Type::List(element), _) => Type::List(self.resolved(element, None).into()),
            (Type::Struct(own), _) => {
                self.open.push((name_of(own), own.as_str()));
                Type::Struct(name_of(own))
            }
            (Type::Enum(own), Some(Type::Enum(_))) => self.enumeration(name_of(own), own),
            (Type::Enum(own), None) if self.declared.enums.contains_key(own) => {
                self.enumeration(own.clone(), own)
            }
            (Type::Enum(_), _) => Type::Text,
            (plain, _) => plain.clone(),
        }
    }

    /// Adds the enumerants of the declared enum `own` to the one called `name`.
    fn enumeration(&mut self, name: String, own: &str) -> DeclaredType {
        let at = self.schema.enums.iter().position(|known| known.name == name).unwrap_or_else(|| {
            self.schema.add_enum(&name, &[]);
            self.schema.enums.len() - 1
        });
        let enumerants = &mut self.schema.enums[at].enumerants;
        let known: HashSet<_> = enumerants.iter().cloned().collect();
        let declared = self.declared.enums.get(own).into_iter().flatten();
        enumerants.extend(declared.filter(|enumerant| !known.contains(*enumerant)).cloned());
        Type::Enum(name)
    }
}

/// Returns the name in files of a member that the schema calls `identifier`, if the two differ.
fn other_spelling<'m>(member: &'m Member, identifier: &str) -> Option<&'m String> {
    match member {
        Member::Field { name, original_name, .. } | Group { name, original_name, .. } => {
            original_name.as_ref().filter(|_| name == identifier)
        }
        Union { .. } => None,
    }
}

/// Finds a field by its dotted name in files, and tells whether it is in a union. An optional group stands for its value.
fn find<'m>(members: &'m mut [Member], path: &str, is_in_union: bool) -> Option<(&'m mut Member, bool)> {
    members.iter_mut().find_map(|member| {
        let rest = match &*member {
            Member::Field { name, original_name, .. } | Group { name, original_name, .. } => {
                path.strip_prefix(original_name.as_ref().unwrap_or(name).as_str())?
            }
            Union { .. } => path,
        };
        match member {
            Member::Field { .. } => rest.is_empty().then_some((member, is_in_union)),
            Union { members } => find(members, rest, true),
            Group { members, .. } => {
                let is_optional = rest.is_empty() && Member::are_optional(members);
                find(members, if is_optional { "value" } else { rest.strip_prefix('.')? }, is_in_union)
            }
        }
    })
}
