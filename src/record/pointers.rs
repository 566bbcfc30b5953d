//! Finds the pointers of a record that a plan reads, so that a packed row can leave out the others.

use std::collections::HashSet;

use super::plan::{Form, Node, Plan};
use crate::schema::{FieldKind, Type};
use crate::wire::{add_pointers, data_bits};

impl Plan {
    /// Returns the indexes of these pointers, in any order and perhaps repeated.
    pub(crate) fn pointers(&self) -> Vec<u16> {
        let (mut pointers, mut pending) = (Vec::new(), vec![&self.root]);
        // A flattened type can contain itself.
        let mut seen = HashSet::new();
        while let Some(node) = pending.pop() {
            if !seen.insert(std::ptr::from_ref(node)) {
                continue;
            }
            pending.extend(&node.aliases);
            match &node.value_type {
                own if node.is_group && *own == self.root.value_type => pending.extend(self.children(node)),
                Type::Struct(group) if node.is_group => {
                    add_pointers(&self.schema, &FieldKind::Group(*group), &mut pointers);
                }
                stored => pointers.extend(data_bits(stored).is_none().then_some(node.offset as u16)),
            }
        }
        pointers
    }

    /// Returns the nodes within the record itself, or within a value that is flattened into it.
    fn children<'p>(&'p self, node: &'p Node) -> Vec<&'p Node> {
        match &node.form {
            Form::Members(at) => self.members[*at].iter().collect(),
            Form::Tagged { tag, variants, .. } => self.members[*variants].iter().chain([&**tag]).collect(),
            Form::FlattenedOption { content, fields } => {
                fields.iter().flatten().chain([&**content]).collect()
            }
            Form::Object(_, fields) => fields.iter().collect(),
            Form::Optional(inner) | Form::Wrapped(inner) => vec![inner],
            Form::Missing | Form::Scalar | Form::Digits | Form::List(..) | Form::Unreadable(_) => Vec::new(),
        }
    }
}
