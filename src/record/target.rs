//! Writes values by a plan. A value that its field cannot hold is refused.

use std::fmt::Display;

use super::Value;
use super::plan::{Form, Node, Plan, REPLACE};
use super::private::Mapped;
use super::scalar::{Scalar, problem, within};
use crate::schema::Type;
use crate::wire::mapping::{MappingError, integer_bits};
use crate::wire::{ListPosition, PointerPosition, RecordBuilder, StructPosition, data_bits, element_size};

/// The place for a value in a record that is being built.
#[derive(Clone, Copy)]
pub struct Target<'p> {
    plan: &'p Plan,
    pub(super) node: &'p Node,
    holder: Holder,
}

#[derive(Clone, Copy)]
enum Holder {
    Struct(StructPosition),
    List(ListPosition, u32),
}

/// The places for the members of a struct or tuple.
#[derive(Clone, Copy)]
pub struct Targets<'p> {
    plan: &'p Plan,
    nodes: &'p [Node],
    holder: Holder,
}

impl Plan {
    /// Begins a record.
    #[inline]
    pub(crate) fn target(&self, out: &mut RecordBuilder) -> Mapped<Target<'_>> {
        let Type::Struct(index) = self.root.value_type else { unreachable!("a record is a struct") };
        let root = self.schema.structure(index);
        let holder = Holder::Struct(out.root(root.data_words, root.pointer_words)?);
        Ok(Target { plan: self, node: &self.root, holder })
    }
}

impl<'p> Targets<'p> {
    #[inline(always)]
    fn at(self, position: usize) -> Target<'p> {
        let holder = match self.holder {
            Holder::List(list, _) => Holder::List(list, position as u32),
            fields @ Holder::Struct(_) => fields,
        };
        Target { plan: self.plan, node: &self.nodes[position], holder }
    }

    /// Writes the member at `position`.
    #[inline(always)]
    pub fn write(self, position: usize, write: impl FnOnce(Target<'p>) -> Mapped) -> Mapped {
        let to = self.at(position);
        write(to).map_err(|error| within(error, &to.node.name))
    }
}

impl<'p> Target<'p> {
    #[cold]
    fn cannot_hold(self, value: impl Display) -> Box<MappingError> {
        if matches!(self.node.form, Form::Missing) {
            return problem(format_args!(
                "the dataset has no place for {value}; call `Producer::declare`, or {REPLACE}"
            ));
        }
        let stored = self.node.type_name(&self.plan.schema);
        problem(format_args!(
            "the dataset stores {stored}, which cannot hold {value}; correct the value, or {REPLACE}"
        ))
    }

    #[inline(always)]
    fn set_discriminant(self, discriminant: Option<(u32, u16)>, out: &mut RecordBuilder) {
        if let (Holder::Struct(fields), Some((offset, value))) = (self.holder, discriminant) {
            out.set_bits_at(fields, offset, 16, value.into());
        }
    }

    #[inline(always)]
    fn select(self, out: &mut RecordBuilder) {
        self.set_discriminant(self.node.arm, out);
        self.set_discriminant(self.node.some, out);
    }

    #[inline(always)]
    pub(super) fn bits(self, width: u32, bits: u64, out: &mut RecordBuilder) {
        match self.holder {
            Holder::Struct(fields) => out.set_bits_at(fields, self.node.offset, width, bits),
            Holder::List(list, index) => out.set_element(list, index, bits),
        }
    }

    #[inline(always)]
    fn pointer(self, out: &RecordBuilder) -> PointerPosition {
        match self.holder {
            Holder::Struct(fields) => out.pointer(fields, self.node.offset),
            Holder::List(list, index) => out.element_pointer(list, index),
        }
    }

    #[inline(always)]
    pub(super) fn text(self, text: &str, out: &mut RecordBuilder) -> Mapped {
        match self.node.is_exact {
            true => Ok(out.set_text(self.pointer(out), text)?),
            false => self.scalar(Scalar::Text(text.into()), out),
        }
    }

    /// Writes a single value of any type.
    pub(super) fn scalar(self, value: Scalar<'_>, out: &mut RecordBuilder) -> Mapped {
        let (value, stored) = (value.stored_in(&self.plan.schema, self.node), &self.node.value_type);
        self.select(out);
        let bits = match (&value, stored) {
            (Scalar::Text(text), Type::Text) => return Ok(out.set_text(self.pointer(out), text)?),
            (Scalar::Bytes(bytes), Type::Data) => return Ok(out.set_data(self.pointer(out), bytes)?),
            (Scalar::Bool(value), Type::Bool) => Some(u64::from(*value)),
            (Scalar::Float32(value), Type::Float32) => Some(value.to_bits().into()),
            (Scalar::Float(value), Type::Float64) => Some(value.to_bits()),
            (Scalar::Integer(value), Type::Enum(_)) => integer_bits(&Type::UInt16, *value),
            (Scalar::Integer(value), _) => integer_bits(stored, *value),
            _ => None,
        };
        let (bits, width) = bits.zip(data_bits(stored)).ok_or_else(|| self.cannot_hold(value))?;
        self.bits(width, bits ^ self.node.default.bits(), out);
        Ok(())
    }

    /// Writes an option.
    pub(super) fn optional(self, value: Option<&impl Value>, out: &mut RecordBuilder) -> Mapped {
        match (&self.node.form, value) {
            (Form::Wrapped(node), _) => {
                Self { node, holder: self.structure(out)?, ..self }.optional(value, out)
            }
            (Form::Optional(node), Some(value)) => value.write(Self { node, ..self }, out),
            (_, None) if self.node.is_nullable => Ok(()),
            (_, None) => Err(self.cannot_hold("None")),
            (_, Some(_)) => Err(self.cannot_hold("a value")),
        }
    }

    #[inline(always)]
    fn structure(self, out: &mut RecordBuilder) -> Mapped<Holder> {
        let Type::Struct(index) = self.node.value_type else { return Err(self.cannot_hold("a struct")) };
        self.select(out);
        Ok(Holder::Struct(match self.holder {
            Holder::List(list, index) => out.element_struct(list, index),
            Holder::Struct(fields) if self.node.is_group => fields,
            Holder::Struct(_) => {
                let stored = self.plan.schema.structure(index);
                out.init_struct(self.pointer(out), stored.data_words, stored.pointer_words)?
            }
        }))
    }

    /// Begins a struct.
    #[inline(always)]
    pub fn fields(self, out: &mut RecordBuilder) -> Mapped<Targets<'p>> {
        let Form::Members(at) = self.node.form else { return Err(self.cannot_hold("a struct")) };
        Ok(Targets { plan: self.plan, nodes: &self.plan.members[at], holder: self.structure(out)? })
    }

    /// Begins a tuple, which inference stores as a list.
    pub fn tuple(self, out: &mut RecordBuilder) -> Mapped<Targets<'p>> {
        let (Form::Members(at), Type::List(element)) = (&self.node.form, &self.node.value_type) else {
            return self.fields(out);
        };
        let (nodes, size) = (&self.plan.members[*at], element_size(&self.plan.schema, element));
        self.select(out);
        let list = out.init_list(self.pointer(out), size, nodes.len() as u32)?;
        Ok(Targets { plan: self.plan, nodes, holder: Holder::List(list, 0) })
    }

    /// Writes a list.
    #[inline]
    pub(super) fn elements(
        self,
        elements: impl ExactSizeIterator<Item: Value>,
        out: &mut RecordBuilder,
    ) -> Mapped {
        let Form::List(node, size) = &self.node.form else { return Err(self.cannot_hold("a list")) };
        self.select(out);
        let list = out.init_list(self.pointer(out), *size, elements.len().try_into().unwrap_or(u32::MAX))?;
        for (index, element) in (0..).zip(elements) {
            let to = Self { node, holder: Holder::List(list, index), ..self };
            element.write(to, out).map_err(|error| within(error, index))?;
        }
        Ok(())
    }

    /// Writes a set in an order that depends only on its elements, so that equal sets are no change.
    pub(super) fn set(
        self,
        elements: impl ExactSizeIterator<Item: Value>,
        out: &mut RecordBuilder,
    ) -> Mapped {
        let (Form::List(node, size), false) = (&self.node.form, self.node.is_sorted) else {
            return self.elements(elements, out);
        };
        let (mut scratch, mut encoded) = (RecordBuilder::new(), Vec::new());
        for element in elements {
            let root = scratch.root(0, 1)?;
            let list = scratch.init_list(scratch.pointer(root, 0), *size, 1)?;
            element.write(Self { node, holder: Holder::List(list, 0), ..self }, &mut scratch)?;
            encoded.push((scratch.words().to_vec(), element));
        }
        encoded.sort_unstable_by(|one, other| one.0.cmp(&other.0));
        self.elements(encoded.into_iter().map(|(_, element)| element), out)
    }

    /// Writes a map.
    pub(super) fn entries<K: Value, V: Value>(
        self,
        entries: impl ExactSizeIterator<Item = (K, V)>,
        out: &mut RecordBuilder,
    ) -> Mapped {
        let Form::Object(node, nodes) = &self.node.form else { return self.set(entries, out) };
        let (values, mut scratch) =
            (Targets { plan: self.plan, nodes, holder: self.structure(out)? }, RecordBuilder::new());
        for (key, value) in entries {
            key.write(Self { node, holder: Holder::Struct(scratch.root(0, 1)?), ..self }, &mut scratch)?;
            let name = scratch.reader().text(0)?.unwrap_or_default();
            let at = nodes.iter().position(|field| field.name == name);
            let at = at.ok_or_else(|| self.cannot_hold(format_args!("the new key {name:?}")))?;
            values.write(at, |to| value.write(to, out))?;
        }
        Ok(())
    }

    /// Writes a variant without data.
    pub fn unit_variant(self, position: usize, name: &str, out: &mut RecordBuilder) -> Mapped {
        match self.node.form {
            Form::Scalar => self.text(name, out),
            _ => self.variant(position, name, out).map(drop),
        }
    }

    /// Selects a variant, and returns the place for its data.
    pub fn variant(self, position: usize, name: &str, out: &mut RecordBuilder) -> Mapped<Self> {
        if let Form::Members(_) = self.node.form
            && let data = self.fields(out)?.at(position)
            && !matches!(data.node.form, Form::Missing)
        {
            data.set_discriminant(data.node.arm, out);
            return Ok(data);
        }
        Err(self.cannot_hold(format_args!("the variant {name}")))
    }
}
