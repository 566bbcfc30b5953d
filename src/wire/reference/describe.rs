//! Describes what a plan reads, so that equal plans can be recognised across schemas.

use super::{Destination, HeldKey, ReferencePlan, position_in};
use crate::schema::{Field, FieldKind, Schema, StructIndex};
use crate::wire::data_bits;

impl ReferencePlan {
    /// Lists the fields that a visit reads, each as `spell` words it. Other fields of the schema do not count.
    pub(crate) fn describe(
        &self,
        schema: &Schema,
        spell: impl Fn(StructIndex, &Field, Option<&HeldKey>) -> String,
    ) -> String {
        // Nodes are numbered anew, because those without keys would leave gaps.
        let (mut reached, mut text, mut at) = (vec![(0, self.root)], String::new(), 0);
        while let Some(&(node, structure)) = reached.get(at) {
            for edge in &self.nodes[node] {
                let field = &schema.structure(structure).fields[edge.field];
                text += &match edge.to {
                    Destination::Key(held) => spell(structure, field, Some(&self.held[held])),
                    Destination::Node(next) => {
                        let inner = field.innermost_struct().expect("an edge to a node leads into a struct");
                        let number = position_in(&mut reached, (next, inner));
                        format!("{} to {number}", spell(structure, field, None))
                    }
                };
                text.push(',');
            }
            text.push(';');
            at += 1;
        }
        text
    }

    /// Returns the pointers of a record that a visit follows.
    pub(crate) fn pointers(&self, schema: &Schema) -> Vec<u16> {
        let (mut groups, mut pointers) = (vec![(0, self.root)], Vec::new());
        while let Some((node, structure)) = groups.pop() {
            for edge in &self.nodes[node] {
                match (&schema.structure(structure).fields[edge.field].kind, edge.to) {
                    (FieldKind::Group(group), Destination::Node(next)) => groups.push((next, *group)),
                    (FieldKind::Slot { offset, value_type, .. }, _) if data_bits(value_type).is_none() => {
                        pointers.push(*offset as u16);
                    }
                    _ => {}
                }
            }
        }
        pointers
    }
}

impl HeldKey {
    /// Describes how the bytes of the key are read from the field's value.
    pub(crate) fn layout(&self) -> String {
        format!("{:?}", self.parts)
    }
}
