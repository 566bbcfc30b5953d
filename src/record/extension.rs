//! Adds to a stored schema what it lacks of a Rust type. Stored fields never change.

use std::collections::{HashMap, HashSet};

use super::binder::is_number;
use super::plan::REPLACE;
use super::private::Mapped;
use super::scalar::{problem, within};
use super::shape::{Compound, Description, Member, Origin, SOME, Shape};
use crate::error::Result;
use crate::schema::MemberDeclaration::{self as Declared, Field, Group, Union};
use crate::schema::declaration::MemberInternals;
use crate::schema::infer::{field_name, struct_name};
use crate::schema::{
    CollectionDeclaration, DeclaredType, Logical, Schema, SchemaDeclaration, StructIndex, Type, limits,
};

/// Returns the schema with which a producer continues `stored`: that of the type `own`, and of the types in `others`.
pub fn continued(stored: &Schema, own: &Description, others: &Schema) -> Result<Schema> {
    let mut extension = Extension { schema: stored.to_declaration(), ..Extension::default() };
    let name = match stored.find_type(own.name) {
        Some(index) => stored.structure(stored.record_type(index).structure).name.clone(),
        None => {
            extension.schema.add_type(own.name, &own.names(own.key), Vec::new());
            own.name.to_owned()
        }
    };
    extension.open.push((name, Shape::Struct((own.fields)())));
    extension.extend_all()?;
    let mut schema = Schema::from_declaration(&extension.schema)?.with_labels(&stored.labels);
    for (owner, path, label) in extension.labels {
        let index = schema.structs().iter().position(|known| known.name == owner).expect("it was declared");
        schema.set_logical(StructIndex(index as u32), &path, label)?;
    }
    Ok(schema.with_types(|name| name == own.name || others.find_type(name).is_some())?)
}

#[derive(Default)]
struct Extension {
    schema: SchemaDeclaration,
    /// The structs to extend.
    open: Vec<(String, Shape)>,
    /// The new struct of each Rust type.
    created: HashMap<Origin, String>,
    /// The struct, the path and the logical type of new fields.
    labels: Vec<(String, String, Logical)>,
    /// The struct that is being extended.
    owner: String,
    /// Whether stored records lack its new fields.
    is_stored: bool,
    next_ordinal: u16,
}

impl Extension {
    fn extend_all(&mut self) -> Mapped {
        let mut done = HashSet::new();
        while let Some((name, shape)) = self.open.pop() {
            if compound(&shape).is_some_and(|own| !done.insert((name.clone(), own.origin))) {
                continue;
            }
            let at =
                self.schema.structs.iter().position(|known| known.name == name).expect("it was declared");
            let mut members = std::mem::take(&mut self.schema.structs[at].members);
            (self.owner, self.is_stored, self.next_ordinal) =
                (name, !members.is_empty(), Declared::ordinals(&members) as u16);
            self.extend(&mut members, "", shape).map_err(|error| within(error, &self.owner))?;
            if members.is_empty() {
                members.push(Declared::no_fields());
            }
            self.schema.structs[at].members = members;
        }
        Ok(())
    }

    /// Extends a struct, or its group whose path is `prefix`.
    fn extend(&mut self, members: &mut Vec<Declared>, prefix: &str, shape: Shape) -> Mapped {
        let is_enum = matches!(shape, Shape::Enum(_));
        let own = match shape {
            Shape::Optional(_) if members.is_empty() => {
                members.push(self.declare(SOME, SOME, prefix, shape)?);
                return Ok(());
            }
            Shape::Optional(inner) => {
                return match &mut members[..] {
                    [only] if only.names() == [SOME] => self.follow(only, prefix, inner()),
                    _ => self.extend(members, prefix, inner()),
                };
            }
            // The value of an entry may have any name, and an inferred map has a field for each key.
            Shape::Map(entry) if !members.is_empty() => {
                return members.iter_mut().try_for_each(|member| {
                    let own = entry.members[usize::from(member.names() != ["key"])];
                    self.follow(member, prefix, (own.shape)())
                });
            }
            _ => compound(&shape).map_or(Ok(Vec::new()), Compound::flattened)?,
        };
        if is_enum && members.is_empty() {
            members.push(Union { members: Vec::new() });
        }
        let union = members.iter().position(|member| is_enum && matches!(member, Union { .. }));
        if is_enum && union.is_none() && own.iter().all(|variant| stored_name(members, variant).is_none()) {
            return Err(problem(format_args!("the stored struct has no variant of this enum; {REPLACE}")));
        }
        for member in &own {
            let shape = (member.shape)();
            if let Some(stored) = stored_name(members, member).and_then(|name| find(members, name)) {
                self.follow(stored, prefix, shape)?;
            } else if union.is_some() || !shape.is_unit() {
                let new = self.declare(&free_name(members, member.name, &own), member.name, prefix, shape)?;
                match union.map(|at| &mut members[at]) {
                    Some(Union { members }) => members.push(new),
                    _ => members.push(new),
                }
            }
        }
        // A union needs two members.
        if let Some(Union { members }) = union.map(|at| &mut members[at])
            && members.len() == 1
        {
            members.push(self.declare("noVariant", "noVariant", prefix, Shape::unit())?);
        }
        Ok(())
    }

    /// Extends the structs within a stored member.
    fn follow(&mut self, member: &mut Declared, prefix: &str, shape: Shape) -> Mapped {
        match member {
            Field { value_type, .. } => self.follow_type(value_type, shape),
            Group { name, members, .. } => {
                let is_optional = Declared::are_optional(members);
                match find(members, "value").filter(|_| is_optional) {
                    Some(value) => self.follow(value, prefix, shape)?,
                    None => self.extend(members, &format!("{prefix}{name}."), shape)?,
                }
            }
            Union { .. } => {}
        }
        Ok(())
    }

    fn follow_type(&mut self, stored: &DeclaredType, shape: Shape) {
        let is_wrapper = |name: &String| {
            let mut structs = self.schema.structs.iter();
            structs.any(|it| it.name == *name && it.members.iter().flat_map(Declared::names).eq([SOME]))
        };
        match (stored, shape) {
            (Type::Struct(name), shape @ Shape::Optional(_)) if is_wrapper(name) => {
                self.open.push((name.clone(), shape));
            }
            (_, Shape::Optional(inner)) => self.follow_type(stored, inner()),
            (Type::List(stored), Shape::List(inner) | Shape::Set(inner)) => self.follow_type(stored, inner()),
            (Type::List(stored), shape @ Shape::Map(_)) => self.follow_type(stored, shape),
            (Type::Struct(name), shape) => self.open.push((name.clone(), shape)),
            _ => {}
        }
    }

    /// Declares a new field. In a stored struct it is optional, so that older records do not read as 0.
    fn declare(&mut self, name: &str, shown: &str, prefix: &str, shape: Shape) -> Mapped<Declared> {
        let (shape, is_optional) = match shape {
            Shape::Optional(inner) => (inner(), true),
            other => (other, self.is_stored),
        };
        let sorted = match &shape {
            Shape::Set(element) => element().has_order().then_some(CollectionDeclaration::Set),
            Shape::Map(entry) => {
                let key = (entry.members[0].shape)();
                (key.has_order() && !key.is_plain_text())
                    .then(|| CollectionDeclaration::Map { key: "key".into() })
            }
            _ => None,
        };
        let (value_type, label) = self.new_type(name, shape, 0).map_err(|error| within(error, shown))?;
        self.labels.extend(label.map(|label| (self.owner.clone(), format!("{prefix}{name}"), label)));
        let mut member = match is_optional && (is_number(&value_type) || value_type == Type::Bool) {
            true => Declared::optional(name, self.next_ordinal, value_type),
            false => Declared::field(name, self.next_ordinal, value_type),
        };
        if let Field { collection, .. } = &mut member {
            *collection = sorted;
        }
        member.set_original_name(shown);
        self.next_ordinal += Declared::ordinals(std::slice::from_ref(&member)) as u16;
        Ok(member)
    }

    /// Returns the type and the logical type for values within so many `lists`.
    fn new_type(
        &mut self,
        field: &str,
        shape: Shape,
        lists: usize,
    ) -> Mapped<(DeclaredType, Option<Logical>)> {
        let is_pointer = |shape: Shape| {
            shape.is_plain_text()
                || matches!(
                    shape,
                    Shape::Scalar(Type::Text | Type::Data, _)
                        | Shape::List(_)
                        | Shape::Set(_)
                        | Shape::Map(_)
                )
        };
        Ok(match shape {
            _ if lists > limits::NESTING => {
                return Err(problem("a list contains itself; use a struct with named fields"));
            }
            _ if shape.is_plain_text() => (Type::Text, None),
            Shape::Scalar(own, label) => (own, label),
            Shape::Optional(inner) if lists > 0 && is_pointer(inner()) => {
                self.new_type(field, inner(), lists)?
            }
            Shape::List(element) if element().is_byte() => (Type::Data, None),
            Shape::List(element) | Shape::Set(element) => {
                let (element, label) = self.new_type(field, element(), lists + 1)?;
                (Type::List(element.into()), label)
            }
            Shape::Map(ref entry) => {
                let label = if (entry.members[0].shape)().is_plain_text() {
                    Logical::Map
                } else {
                    Logical::MapEntries
                };
                (Type::List(self.new_struct(field, shape).into()), Some(label))
            }
            _ => (self.new_struct(field, shape), None),
        })
    }

    /// Names a struct after its first field, so that the names of Rust types can change.
    fn new_struct(&mut self, field: &str, shape: Shape) -> DeclaredType {
        let origin = compound(&shape).map(|own| own.origin);
        if let Some(name) = origin.and_then(|origin| self.created.get(&origin)) {
            return Type::Struct(name.clone());
        }
        let nested = |name: &str| format!("{}.{name}", self.owner);
        let taken =
            self.schema.structs.iter().map(|it| &it.name).chain(self.schema.enums.iter().map(|it| &it.name));
        let name = nested(&struct_name(field, |name| taken.clone().any(|known| *known == nested(name))));
        self.schema.add_struct(&name, Vec::new());
        self.created.extend(origin.map(|origin| (origin, name.clone())));
        self.open.push((name.clone(), shape));
        Type::Struct(name)
    }
}

fn compound(shape: &Shape) -> Option<&Compound> {
    match shape {
        Shape::Map(own) | Shape::Struct(own) | Shape::Tuple(own) | Shape::Enum(own) => Some(own),
        _ => None,
    }
}

fn stored_name(members: &mut [Declared], own: &Member) -> Option<&'static str> {
    own.names().find(|name| find(members, name).is_some())
}

/// Finds a member by its name in files.
fn find<'m>(members: &'m mut [Declared], shown: &str) -> Option<&'m mut Declared> {
    members.iter_mut().find_map(|member| match member {
        Union { members } => find(members, shown),
        _ => (member.names().last() == Some(&shown)).then_some(member),
    })
}

/// Returns a name in the schema for a new field that files call `shown`.
fn free_name(members: &[Declared], shown: &str, own: &[Member]) -> String {
    let others = own.iter().map(|member| member.name).filter(|name| *name != shown);
    let mut taken: HashSet<&str> = others.collect();
    taken.extend(members.iter().flat_map(Declared::names));
    let mut name = field_name(shown);
    while taken.contains(name.as_str()) {
        name.push_str("Alt");
    }
    name
}
