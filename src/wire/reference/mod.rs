//! Finds the keys of other records in a record.
//!
//! A field with `$references` contains the key of a record of another type. Such fields can be nested in groups, structs and lists of structs, and a
//! struct can contain itself. The plan is therefore a graph: each struct has edges to its key fields and to structs that lead to more of them.

mod describe;
#[cfg(test)]
mod tests;
mod visit;

use crate::schema::{Field, FieldKind, Schema, StructIndex, Type, TypeIndex};

use super::key::kind_of;
use super::route::{FieldRoute, RouteValue};
use super::{DynamicValue, KeyBytes, KeyKind, WireError};

/// Finds the keys that records of a type reference. Compiled from the schema.
#[derive(Clone, Debug)]
pub(crate) struct ReferencePlan {
    root: StructIndex,
    /// The edges of each struct or group. The first node is the record.
    nodes: Vec<Vec<Edge>>,
    held: Vec<HeldKey>,
}

/// A field that contains keys or leads to them.
#[derive(Clone, Copy, Debug)]
struct Edge {
    field: usize,
    to: Destination,
}

#[derive(Clone, Copy, Debug)]
enum Destination {
    /// A struct or group, or a list of structs.
    Node(usize),
    /// A key, or a list of keys.
    Key(usize),
}

/// A field that holds keys.
#[derive(Clone, Debug)]
pub(crate) struct HeldKey {
    /// The struct that declares the field, and its name: `Product.supplier`.
    pub(crate) name: Box<str>,
    /// The type of the referenced records.
    pub(crate) target: TypeIndex,
    parts: Parts,
}

/// The parts of a key.
#[derive(Clone, Debug)]
enum Parts {
    /// The value is the key.
    One(KeyKind),
    /// The value is a struct with the fields of the key.
    Several(Box<[(FieldRoute, KeyKind)]>),
}

impl ReferencePlan {
    /// Compiles a plan for all references of the type at `index`.
    pub(crate) fn all(schema: &Schema, index: TypeIndex) -> Self {
        Self::chosen(schema, index, &[], |_| true)
    }

    /// Compiles a plan for the references to wanted types, except those at the end of the `excluded` fields.
    pub(crate) fn chosen(
        schema: &Schema,
        index: TypeIndex,
        excluded: &[&[usize]],
        is_wanted: impl Fn(TypeIndex) -> bool,
    ) -> Self {
        let mut plan = Self::of(schema, index);
        // A struct that an exclusion leads through gets a node of its own, so that its other places keep the reference.
        let mut places = vec![(plan.root, excluded.to_vec())];
        while let Some((structure, excluded)) = places.get(plan.nodes.len()).cloned() {
            let mut edges = Vec::new();
            for (field, definition) in schema.structure(structure).fields.iter().enumerate() {
                let target = definition.references.as_ref().and_then(|name| schema.find_type(name));
                if target.is_some_and(&is_wanted)
                    && !excluded.contains(&&[field][..])
                    && let Some(held) = plan.add_key_field(schema, structure, definition)
                {
                    edges.push(Edge { field, to: Destination::Key(held) });
                }
                // A struct that is a key can contain other keys.
                if let Some(inner) = definition.innermost_struct() {
                    let within = excluded.iter().copied().filter_map(|fields| fields.strip_prefix(&[field]));
                    let within: Vec<_> = within.filter(|fields| !fields.is_empty()).collect();
                    edges.push(Edge {
                        field,
                        to: Destination::Node(position_in(&mut places, (inner, within))),
                    });
                }
            }
            plan.nodes.push(edges);
        }
        plan.drop_dead_ends();
        plan
    }

    /// Compiles a plan for the reference at a dotted path, or returns `None` if there is none. An optional group stands for its value.
    pub(crate) fn at(schema: &Schema, index: TypeIndex, path: &str) -> Option<Self> {
        Self::along(schema, index, &schema.leg(index, path).filter(|leg| leg.rest.is_none())?.fields)
    }

    /// As [`ReferencePlan::at`], with the position of each field in its struct or group.
    pub(crate) fn along(schema: &Schema, index: TypeIndex, fields: &[usize]) -> Option<Self> {
        let mut plan = Self::of(schema, index);
        let (mut at, (last, before)) = (plan.root, fields.split_last()?);
        for field in before {
            plan.nodes.push(vec![Edge { field: *field, to: Destination::Node(plan.nodes.len() + 1) }]);
            at = schema.structure(at).fields[*field].innermost_struct()?;
        }
        let held = plan.add_key_field(schema, at, &schema.structure(at).fields[*last])?;
        plan.nodes.push(vec![Edge { field: *last, to: Destination::Key(held) }]);
        Some(plan)
    }

    /// Returns the fields that contain keys.
    pub(crate) fn held(&self) -> &[HeldKey] {
        &self.held
    }

    fn of(schema: &Schema, index: TypeIndex) -> Self {
        Self { root: schema.record_type(index).structure, nodes: Vec::new(), held: Vec::new() }
    }

    /// Adds `field` to the fields with keys, if it references a type of the schema, and returns its index.
    fn add_key_field(&mut self, schema: &Schema, at: StructIndex, field: &Field) -> Option<usize> {
        let target = schema.find_type(field.references.as_ref()?)?;
        let FieldKind::Slot { value_type, .. } = &field.kind else { return None };
        let record_type = schema.record_type(target);
        let kinds = record_type.key.iter().map(|path| kind_of(schema, record_type, path));
        let parts = match value_type.innermost() {
            Type::Struct(holder) => {
                let paths = schema.held_key(*holder, record_type)?;
                let routes = paths.iter().map(|path| FieldRoute::new(schema, *holder, path));
                Parts::Several(routes.zip(kinds).collect())
            }
            _ => Parts::One(kinds.into_iter().next()?),
        };
        let name = format!("{}.{}", schema.structure(at).name, field.name).into();
        self.held.push(HeldKey { name, target, parts });
        Some(self.held.len() - 1)
    }

    /// Removes the edges to nodes that lead to no key, so that visits skip them.
    fn drop_dead_ends(&mut self) {
        let mut leads = vec![false; self.nodes.len()];
        let is_useful = |edge: &Edge, leads: &[bool]| match edge.to {
            Destination::Key(_) => true,
            Destination::Node(node) => leads[node],
        };
        // Each round finds the nodes that are one step farther from a key.
        for _ in 0..self.nodes.len() {
            for node in 0..self.nodes.len() {
                leads[node] = self.nodes[node].iter().any(|edge| is_useful(edge, &leads));
            }
        }
        for edges in &mut self.nodes {
            edges.retain(|edge| is_useful(edge, &leads));
        }
    }
}

impl HeldKey {
    /// Appends the bytes of a key. Returns `false` if it contains a null.
    fn write(&self, value: DynamicValue<'_>, key: &mut KeyBytes) -> Result<bool, WireError> {
        match (&self.parts, value) {
            (Parts::Several(parts), DynamicValue::Struct(holder)) => {
                for (route, kind) in parts {
                    match route.read(holder.reader())? {
                        Some(RouteValue::Bits(bits)) => push_number(bits, *kind, key),
                        Some(RouteValue::Bytes(bytes)) => push_counted(bytes, key),
                        None => return Ok(false),
                    }
                }
            }
            (Parts::One(_), DynamicValue::Text(text)) => push_counted(text.as_bytes(), key),
            (Parts::One(_), DynamicValue::Data(data)) => push_counted(data, key),
            (Parts::One(kind), number) => push_number(bits_of(number), *kind, key),
            (Parts::Several(_), value) => {
                unreachable!("a schema refuses {value:?} as a key of several fields")
            }
        }
        Ok(true)
    }
}

fn push_number(bits: u64, kind: KeyKind, key: &mut KeyBytes) {
    let width = kind.width().expect("texts and data are written with their length");
    key.push(&bits.to_le_bytes()[..width]);
}

fn push_counted(bytes: &[u8], key: &mut KeyBytes) {
    key.push(&(bytes.len() as u32).to_le_bytes());
    key.push(bytes);
}

fn bits_of(value: DynamicValue<'_>) -> u64 {
    match value {
        DynamicValue::Bool(bit) => u64::from(bit),
        DynamicValue::Int(number) => number.cast_unsigned(),
        DynamicValue::UInt(number) => number,
        DynamicValue::Enum(value) => u64::from(value.value()),
        other => unreachable!("a schema refuses {other:?} as a key"),
    }
}

/// Returns the position of `item`, which is added if it is missing.
fn position_in<T: PartialEq>(items: &mut Vec<T>, item: T) -> usize {
    items.iter().position(|known| *known == item).unwrap_or_else(|| {
        items.push(item);
        items.len() - 1
    })
}
