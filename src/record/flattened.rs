//! Matches a member with `#[serde(flatten)]` with a schema.
//!
//! The fields of a struct are always among those of its parent. The derive stores any other value in a field
//! of its own, because a map has no fixed fields. A dataset from JSON has no such field.

use super::binder::{Binder, is_json};
use super::plan::{Form, Node};
use super::private::Mapped;
use super::scalar::{problem, within};
use super::shape::{Member, Shape, Tagging};
use crate::schema::{Field, Logical, Schema, StructIndex, Type};

impl Binder<'_> {
    /// Tells whether the struct has the field that the derive gives a flattened member.
    pub(super) fn has_own_field(&self, member: &Member, index: StructIndex) -> bool {
        let (schema, parent, shape) = (self.schema, self.schema.structure(index), (member.shape)());
        let field = member.names().find_map(|name| parent.fields.iter().find(|it| it.shown_name() == name));
        !matches!(shape, Shape::Struct(_))
            && field.is_some_and(|field| is_derived(schema, &shape, &Node::field(schema, parent, field)))
    }

    /// Binds a member to the fields of the struct around it.
    pub(super) fn flattened(&mut self, member: &Member, index: StructIndex) -> Mapped<Node> {
        self.among_fields((member.shape)(), member.name, index).map_err(|error| within(error, member.name))
    }

    fn among_fields(&mut self, shape: Shape, name: &'static str, index: StructIndex) -> Mapped<Node> {
        let (schema, parent) = (self.schema, self.schema.structure(index));
        let place = Node::element(Type::Struct(index), None);
        let place = Node { name: name.into(), is_group: true, is_flattened: true, ..place };
        let form = match shape {
            Shape::Optional(inner) => {
                let fields = names_of_content(&inner())?.map(|names| {
                    let fields = parent.fields.iter().filter(|field| names.contains(&field.shown_name()));
                    fields
                        .map(|field| Node { form: Form::Scalar, ..Node::field(schema, parent, field) })
                        .collect()
                });
                // Each record reads as `None`, which is reported as for any option that the schema lacks.
                if fields.as_ref().is_some_and(Vec::is_empty) {
                    self.used.entry(index).or_default().insert(name.to_owned());
                }
                let content = self.or_unreadable(place.clone(), |it| it.among_fields(inner(), name, index));
                Form::FlattenedOption { content: content.into(), fields }
            }
            Shape::Map(_) => {
                self.collectors.push((index, name));
                Form::Object(Node::element(Type::Text, None).into(), Vec::new())
            }
            Shape::Scalar(_, Some(Logical::Json)) => {
                self.collectors.push((index, name));
                Form::Missing
            }
            Shape::Enum(ref own) if matches!(own.tagging, Tagging::Untagged | Tagging::PartlyUntagged) => {
                return Err(problem(
                    "a flattened enum that is untagged cannot be read from separate fields; publish the records \
                     with the derive, or read them with `deserialize`",
                ));
            }
            // Serde leaves the fields of such an enum to a flattened map too.
            Shape::Enum(ref own) if matches!(own.tagging, Tagging::Internal(_)) => {
                let claimed = self.claimed.clone();
                let node = self.bind(shape, place);
                self.claimed = claimed;
                return node;
            }
            _ => return self.bind(shape, place),
        };
        Ok(Node { form, ..place })
    }

    /// Refuses stored fields that serde would put into a flattened map, which would read as empty.
    pub(super) fn refuse_unclaimed_fields(&self) -> Mapped {
        for &(index, member) in &self.collectors {
            let parent = self.schema.structure(index);
            let names = parent.fields.iter().map(Field::shown_name);
            let names: Vec<_> = names.filter(|&name| !self.claimed.contains(&(index, name))).collect();
            if !names.is_empty() {
                let error = problem(format_args!(
                    "the flattened value would lack the stored fields {names:?}; declare them in the struct, \
                     publish the records with the derive, or mark the field #[hollowcast(skip)]"
                ));
                return Err(within(within(error, member), &parent.name));
            }
        }
        Ok(())
    }
}

/// Tells a field that the derive has added from one in JSON that has the same name, such as a tag.
fn is_derived(schema: &Schema, shape: &Shape, stored: &Node) -> bool {
    match (shape, &stored.value_type) {
        (Shape::Optional(inner), _) => is_derived(schema, &inner(), stored),
        (Shape::Enum(_), Type::Text) => shape.is_plain_text(),
        (Shape::Enum(_), Type::Struct(index)) => schema.structure(*index).discriminant_offset.is_some(),
        (Shape::Enum(_), _) => false,
        (Shape::Map(_), own) => matches!(own, Type::List(_)),
        (Shape::Struct(_), own) => matches!(own, Type::Struct(_)),
        (Shape::Scalar(_, Some(Logical::Json)), _) => is_json(stored),
        _ => true,
    }
}

/// Returns the fields of which a flattened option needs one, or `None` if serde reads it as `Some` without any.
fn names_of_content(content: &Shape) -> Mapped<Option<Vec<&'static str>>> {
    let is_optional = |it: &Member| it.has_default || matches!((it.shape)(), Shape::Optional(_));
    Ok(match content {
        Shape::Struct(own) => {
            let members = own.flattened()?;
            let is_always_read = members.iter().all(is_optional) || members.iter().any(|it| it.is_flattened);
            (!is_always_read).then(|| members.iter().flat_map(Member::names).collect())
        }
        Shape::Enum(own) => match own.tagging {
            Tagging::External => Some(own.members.iter().flat_map(Member::names).collect()),
            Tagging::Internal(tag) | Tagging::Adjacent(tag, _) => Some(vec![tag]),
            Tagging::Untagged | Tagging::PartlyUntagged => None,
        },
        _ => None,
    })
}
