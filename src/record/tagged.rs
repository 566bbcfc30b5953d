//! Matches an enum with `#[serde(tag)]` with a struct that was inferred from its JSON.
//!
//! The derive stores each enum as a union or a text, whatever its attributes, so only reading needs this.

use super::binder::Binder;
use super::plan::{Form, Node, REPLACE};
use super::private::Mapped;
use super::scalar::{problem, within};
use super::shape::{Compound, Member, Shape, Tagging};
use crate::schema::{StructIndex, Type};
use crate::wire::mapping::MappingError;

impl Binder<'_> {
    /// Binds an enum by its tag. Returns `None` if the fields of the struct are the variants instead.
    pub(super) fn tagged(&mut self, own: &Compound, index: StructIndex) -> Mapped<Option<Form>> {
        let parent = self.schema.structure(index);
        let has = |name: &str| parent.fields.iter().any(|field| field.shown_name() == name);
        let (tag, content) = match own.tagging {
            _ if parent.discriminant_offset.is_some() => return Ok(None),
            Tagging::External => return Ok(None),
            Tagging::Internal(tag) => (tag, None),
            Tagging::Adjacent(tag, content) => (tag, Some(content)),
            Tagging::Untagged => return Err(unreadable_enum("is untagged")),
            Tagging::PartlyUntagged => return Err(unreadable_enum("has an untagged variant")),
        };
        if !has(tag) {
            return match own.members.iter().flat_map(Member::names).any(has) {
                true => Ok(None),
                false => Err(problem(format_args!(
                    "the dataset lacks the tag `{tag}`; check its name, or {REPLACE}"
                ))),
            };
        }
        let outer = std::mem::replace(&mut self.is_in_tagged_variant, true);
        let tag = self.field(&Member::of::<String>(tag), index, false)?.into();
        let variants = *self.known.entry((own.origin, index)).or_insert(self.members.len());
        if variants == self.members.len() {
            self.members.push(Vec::new());
            for variant in &own.members {
                // The dataset lacks the fields of a variant that no record has.
                let place = Node::element(Type::Void, None);
                let node = self.or_unreadable(place, |binder| binder.data(variant, content, index));
                self.members[variants].push(node);
            }
        }
        self.is_in_tagged_variant = outer;
        let names = own.members.iter().zip(0..).flat_map(|(it, at)| it.names().map(move |name| (name, at)));
        Ok(Some(Form::Tagged { tag, names: names.collect(), variants }))
    }

    /// Binds the data of a variant to the field `content`, or else to the fields beside the tag.
    fn data(&mut self, variant: &Member, content: Option<&'static str>, index: StructIndex) -> Mapped<Node> {
        let node = match ((variant.shape)(), content) {
            (shape, _) if shape.is_unit() => Ok(Node::element(Type::Void, None)),
            (_, Some(name)) => {
                self.field(&Member { name, aliases: &[], has_default: false, ..*variant }, index, false)
            }
            (shape @ Shape::Struct(_), None) => {
                self.bind(shape, Node { is_group: true, ..Node::element(Type::Struct(index), None) })
            }
            (_, None) => Err(unreadable_enum("has a tag beside data that is no struct")),
        };
        node.map_err(|error| within(error, variant.name))
    }
}

/// Refuses an enum that only serde can read from its JSON.
pub(super) fn unreadable_enum(reason: &str) -> Box<MappingError> {
    problem(format_args!(
        "the enum {reason}, so only serde can read its JSON; publish the column with the logical type json and \
         mark the field #[hollowcast(json)], or {REPLACE}"
    ))
}
