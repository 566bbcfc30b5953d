//! Describes the fields that a Rust type needs beyond those of a stored schema. Stored fields keep their types.

use std::collections::HashMap;

use super::binder::Binder;
use super::plan::{Node, REPLACE};
use super::private::Mapped;
use super::scalar::{problem, within};
use super::shape::{Compound, Description, Member, Origin, SOME, Shape};
use crate::error::Result;
use crate::schema::extension::extended;
use crate::schema::extension::wanted::{WantedField, WantedSchema, WantedStep, WantedType};
use crate::schema::infer::struct_name;
use crate::schema::{CollectionDeclaration, DeclaredType, Logical, Schema, StructIndex, Type, limits};

/// Returns the schema with which a producer continues `stored`: that of the type `own`, and of the types in `others`.
pub fn continued(stored: &Schema, own: &Description, others: &Schema) -> Result<Schema> {
    let mut new = NewFields { wanted: WantedSchema::of(stored), ..NewFields::default() };
    let remedy = if let Some(index) = stored.find_type(own.name) {
        let mut binder = Binder::new(stored, own);
        binder.lacking = Some(Vec::new());
        binder.record(stored.record_type(index))?;
        binder.lacking.into_iter().flatten().try_for_each(|lacking| new.add_to_stored(stored, &lacking))?;
        format!(", or {REPLACE}")
    } else {
        let (name, key) = (own.name.to_owned(), own.names(own.key).into_iter().map(str::to_owned).collect());
        new.wanted.structs.entry(name.clone()).or_default();
        new.open.push((name.clone(), Shape::Struct((own.fields)())));
        new.wanted.tables.push(WantedType { structure: name.clone(), name, key, omitted: Vec::new() });
        String::new()
    };
    while let Some((name, shape)) = new.open.pop() {
        new.owner = name;
        new.fill(shape).map_err(|error| within(error, &new.owner))?;
    }
    let schema =
        extended(stored, &new.wanted).map_err(|reasons| problem(reasons.join("; ") + &remedy))?.schema;
    Ok(schema.with_types(|name| name == own.name || others.find_type(name).is_some())?)
}

/// A member that a stored struct or group lacks.
#[derive(Clone)]
pub(super) struct Lacking {
    holder: StructIndex,
    member: Member,
    is_in_union: bool,
}

impl Binder<'_> {
    /// Notes the members of `own` that a stored struct or group lacks, and follows the others.
    pub(super) fn note_lacking(&mut self, own: &Compound, is_enum: bool, holder: StructIndex) -> Mapped {
        if self.known.insert((own.origin, holder), 0).is_some() {
            return Ok(());
        }
        let (schema, parent, members) = (self.schema, self.schema.structure(holder), own.flattened()?);
        let stored = |member: &Member| {
            member.names().find_map(|name| parent.fields.iter().find(|it| it.shown_name() == name))
        };
        let is_in_union = is_enum && parent.discriminant_offset.is_some();
        if is_enum && !is_in_union && members.iter().all(|variant| stored(variant).is_none()) {
            return Err(problem(format_args!("the stored struct has no variant of this enum; {REPLACE}")));
        }
        for member in members {
            if let Some(field) = stored(&member) {
                self.member(&member, Node::field(schema, parent, field))?;
            } else if is_in_union || !(member.shape)().is_unit() {
                self.lacking.get_or_insert_default().push(Lacking { holder, member, is_in_union });
            }
        }
        Ok(())
    }
}

#[derive(Default)]
struct NewFields {
    wanted: WantedSchema,
    /// The new structs that have no fields yet.
    open: Vec<(String, Shape)>,
    /// The new struct of each Rust type.
    created: HashMap<Origin, String>,
    /// The struct that takes the next field.
    owner: String,
}

impl NewFields {
    fn add_to_stored(
        &mut self,
        stored: &Schema,
        Lacking { holder, member, is_in_union }: &Lacking,
    ) -> Mapped {
        // A group is named after its struct, and only the names of structs begin with a capital letter.
        let parts = stored.structure(*holder).name.split('.');
        let (owner, groups): (Vec<_>, Vec<_>) = parts.partition(|part| part.starts_with(char::is_uppercase));
        self.owner = owner.join(".");
        let mut all =
            self.wanted.structs[&self.owner].iter().filter_map(|field| field.steps.get(..groups.len()));
        let around = all.find(|steps| steps.iter().map(|step| &step.identifier).eq(&groups));
        let around = around.expect("a group has a field").to_vec();
        self.add(around, member.name, *is_in_union, (member.shape)())
            .map_err(|error| within(error, &self.owner))
    }

    /// Describes the fields of a new struct.
    fn fill(&mut self, shape: Shape) -> Mapped {
        if matches!(shape, Shape::Optional(_)) {
            return self.add(Vec::new(), SOME, false, shape);
        }
        let is_enum = matches!(shape, Shape::Enum(_));
        let members = compound(&shape).map_or(Ok(Vec::new()), Compound::flattened)?;
        for member in members.iter().filter(|member| is_enum || !(member.shape)().is_unit()) {
            self.add(Vec::new(), member.name, is_enum, (member.shape)())?;
        }
        // A union needs two members.
        if is_enum && members.len() == 1 {
            self.add(Vec::new(), "noVariant", true, Shape::unit())?;
        }
        Ok(())
    }

    /// Describes a field within the groups that `steps` lead to.
    fn add(&mut self, mut steps: Vec<WantedStep>, name: &str, is_in_union: bool, shape: Shape) -> Mapped {
        let (shape, is_optional) = match shape {
            Shape::Optional(inner) => (inner(), true),
            other => (other, false),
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
        let step = WantedStep { is_in_union, ..WantedStep::new(name) };
        let (value_type, label) =
            self.new_type(&step.identifier, shape, 0).map_err(|error| within(error, name))?;
        steps.push(step);
        let mut field = WantedField::new(steps, value_type);
        (field.is_optional, field.label, field.collection) = (is_optional, label, sorted);
        self.wanted.structs.entry(self.owner.clone()).or_default().push(field);
        Ok(())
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
        let is_taken =
            |name: String| self.wanted.structs.contains_key(&name) || self.wanted.enums.contains_key(&name);
        let name = nested(&struct_name(field, |name| is_taken(nested(name))));
        self.wanted.structs.insert(name.clone(), Vec::new());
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
