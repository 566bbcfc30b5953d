//! Reads the fields of compiled structs.

use capnp::schema_capnp::{field, node, type_};

use super::read::{Reader, name_of};
use super::{Context, defaults};
use crate::schema::declaration::{CollectionDeclaration, DeclaredType, MemberDeclaration, with_union};
use crate::schema::error::SchemaError;
use crate::schema::{annotations, limits};

/// Annotations of fields.
const OF_FIELDS: [u64; 5] =
    [annotations::NAME, annotations::REFERENCES, annotations::SET, annotations::MAP, annotations::LOGICAL];

impl Reader<'_, '_> {
    /// Reads the members of a struct or group, in code order.
    pub(super) fn members(
        &mut self,
        structure: node::struct_::Reader<'_>,
        name: &str,
        nesting: usize,
    ) -> Result<Vec<MemberDeclaration>, SchemaError> {
        limits::at_most(limits::NESTING, nesting, "groups around it", || format!("`{name}`"))?;
        let fields = structure.get_fields().reading(name)?;
        self.fields += fields.len() as usize;
        limits::at_most(limits::ALL_FIELDS, self.fields, "fields", || "the compiled schema".into())?;
        let mut in_code_order: Vec<_> = fields.iter().collect();
        in_code_order.sort_by_key(|field| field.get_code_order());
        let members = in_code_order.into_iter().map(|field| {
            let is_in_union = field.get_discriminant_value() != field::NO_DISCRIMINANT;
            Ok((self.member(field, name, nesting)?, is_in_union))
        });
        Ok(with_union(members.collect::<Result<Vec<_>, SchemaError>>()?))
    }

    fn member(
        &mut self,
        field: field::Reader<'_>,
        scope: &str,
        nesting: usize,
    ) -> Result<MemberDeclaration, SchemaError> {
        let name = field.get_name().reading(scope)?.to_str().reading(scope)?;
        let place = format!("field `{scope}.{name}`");
        let ordinal = match field.get_ordinal().which().reading(&place)? {
            field::ordinal::Explicit(ordinal) => Some(ordinal),
            field::ordinal::Implicit(()) => None,
        };
        match (field.which().reading(&place)?, ordinal) {
            (field::Group(group), None) => Ok(MemberDeclaration::Group {
                name: name.into(),
                original_name: text_of(field, annotations::NAME, &[annotations::NAME], &place)?,
                members: self.group(group.get_type_id(), &format!("{scope}.{name}"), nesting + 1)?,
            }),
            // An ordinal would let the first member of the union be older than the union.
            (field::Group(_), Some(ordinal)) => {
                let problem = format!(
                    "is a union with the ordinal @{ordinal}; remove it and renumber the fields from @0 without gaps"
                );
                Err(SchemaError::invalid(place, problem))
            }
            (field::Slot(slot), Some(ordinal)) => {
                let value_type = slot.get_type().reading(&place)?;
                match text_of(field, annotations::LOGICAL, &OF_FIELDS, &place)?.map(|text| text.parse()) {
                    Some(Ok(label)) => self.labels.set(scope, ordinal, label),
                    Some(Err(error)) => {
                        let problem = format!("has an unknown logical type: {error}");
                        self.wrong_labels.push(SchemaError::invalid(&place, problem));
                    }
                    None => {}
                }
                Ok(MemberDeclaration::Field {
                    name: name.into(),
                    original_name: text_of(field, annotations::NAME, &OF_FIELDS, &place)?,
                    references: text_of(field, annotations::REFERENCES, &OF_FIELDS, &place)?,
                    collection: collection_of(field, &place)?,
                    ordinal,
                    value_type: self.declared_type(value_type, &place, 0)?,
                    default: defaults::read(slot.get_default_value().reading(&place)?, value_type, &place)?,
                })
            }
            (field::Slot(_), None) => Err(SchemaError::invalid(
                place,
                "has no ordinal; use a struct instead of the parameters of a method",
            )),
        }
    }

    fn group(&mut self, id: u64, name: &str, nesting: usize) -> Result<Vec<MemberDeclaration>, SchemaError> {
        let place = format!("group `{name}`");
        match self.nodes.get(id, &place)?.which().reading(&place)? {
            node::Struct(group) if group.get_is_group() && self.seen.insert(id) => {
                self.members(group, name, nesting)
            }
            _ => {
                Err(SchemaError::invalid(place, "does not have a node of its own; compile the schema again"))
            }
        }
    }

    fn declared_type(
        &mut self,
        value_type: type_::Reader<'_>,
        place: &str,
        depth: usize,
    ) -> Result<DeclaredType, SchemaError> {
        limits::at_most(limits::NESTING, depth, "lists within lists", || place.into())?;
        Ok(match value_type.which().reading(place)? {
            type_::Void(()) => DeclaredType::Void,
            type_::Bool(()) => DeclaredType::Bool,
            type_::Int8(()) => DeclaredType::Int8,
            type_::Int16(()) => DeclaredType::Int16,
            type_::Int32(()) => DeclaredType::Int32,
            type_::Int64(()) => DeclaredType::Int64,
            type_::Uint8(()) => DeclaredType::UInt8,
            type_::Uint16(()) => DeclaredType::UInt16,
            type_::Uint32(()) => DeclaredType::UInt32,
            type_::Uint64(()) => DeclaredType::UInt64,
            type_::Float32(()) => DeclaredType::Float32,
            type_::Float64(()) => DeclaredType::Float64,
            type_::Text(()) => DeclaredType::Text,
            type_::Data(()) => DeclaredType::Data,
            type_::List(list) => {
                let element = list.get_element_type().reading(place)?;
                DeclaredType::List(Box::new(self.declared_type(element, place, depth + 1)?))
            }
            type_::Enum(enumeration) => DeclaredType::Enum(self.type_name(enumeration.get_type_id(), place)?),
            type_::Struct(structure) => DeclaredType::Struct(self.type_name(structure.get_type_id(), place)?),
            type_::Interface(_) | type_::AnyPointer(_) => {
                let problem = "is an interface, an AnyPointer or a generic parameter, which records do not support; use another type";
                return Err(SchemaError::invalid(place, problem));
            }
        })
    }

    /// Returns the name of a struct or enum, and adds it to the queue.
    fn type_name(&mut self, id: u64, place: &str) -> Result<String, SchemaError> {
        self.queue.push(id);
        name_of(self.nodes.get(id, place)?).map(Into::into)
    }
}

/// Returns the text of a field's annotation. Fails if the field has one of our annotations that is not `allowed`.
fn text_of(
    field: field::Reader<'_>,
    id: u64,
    allowed: &[u64],
    place: &str,
) -> Result<Option<String>, SchemaError> {
    let mut found = None;
    for annotation in field.get_annotations().reading(place)? {
        annotations::check_place(annotation, allowed, place)?;
        if annotation.get_id() == id {
            found = Some(annotations::text(annotation, place)?);
        }
    }
    Ok(found)
}

fn collection_of(
    field: field::Reader<'_>,
    place: &str,
) -> Result<Option<CollectionDeclaration>, SchemaError> {
    let mut found = None;
    for annotation in field.get_annotations().reading(place)? {
        let collection = match annotation.get_id() {
            annotations::SET => annotations::void(annotation, place).map(|()| CollectionDeclaration::Set)?,
            annotations::MAP => CollectionDeclaration::Map { key: annotations::text(annotation, place)? },
            _ => continue,
        };
        if found.replace(collection).is_some() {
            return Err(SchemaError::invalid(place, "is both a set and a map; remove `$set` or `$map`"));
        }
    }
    Ok(found)
}
