//! Reads values by a plan.

use std::borrow::Cow;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

use super::Readable;
use super::plan::{Form, Node, Plan, REPLACE};
use super::private::Mapped;
use super::scalar::{Scalar, expected, missed, problem, within};
use super::tagged::unreadable_enum;
use crate::schema::{DefaultValue, Logical, Type};
use crate::wire::{DynamicValue, ListReader, Pointer, StructReader, data_bits, data_value};

/// A stored value.
#[derive(Clone, Copy)]
pub struct Source<'s> {
    plan: &'s Plan,
    pub(super) node: &'s Node,
    holder: Holder<'s>,
}

#[derive(Clone, Copy)]
enum Holder<'s> {
    Struct(StructReader<'s>),
    List(ListReader<'s>, u32),
    /// The name of a field, as the key of a map.
    Name(&'s str),
}

/// The stored members of a struct or tuple.
#[derive(Clone, Copy)]
pub struct Sources<'s> {
    plan: &'s Plan,
    nodes: &'s [Node],
    holder: Holder<'s>,
}

impl Plan {
    /// Returns the fields of a record.
    #[inline(always)]
    #[must_use]
    pub fn fields<'s>(&'s self, record: StructReader<'s>) -> Sources<'s> {
        Sources { plan: self, nodes: &self.members[0], holder: Holder::Struct(record) }
    }

    /// Returns a record as a value.
    pub(crate) fn source<'s>(&'s self, record: StructReader<'s>) -> Source<'s> {
        Source { plan: self, node: &self.root, holder: Holder::Struct(record) }
    }
}

impl<'s> Sources<'s> {
    #[inline(always)]
    pub(super) fn at(self, position: usize) -> Source<'s> {
        let holder = match self.holder {
            Holder::List(list, _) => Holder::List(list, position as u32),
            other => other,
        };
        Source { plan: self.plan, node: &self.nodes[position], holder }
    }

    /// Reads the member at `position`.
    #[inline(always)]
    pub fn read<T>(self, position: usize, read: impl FnOnce(Source<'s>) -> Mapped<T>) -> Mapped<T> {
        let from = self.at(position);
        read(from).map_err(|error| within(error, &from.node.name))
    }

    /// Reads the member at `position`, which has aliases.
    pub fn read_aliased<T>(self, position: usize, read: impl FnOnce(Source<'s>) -> Mapped<T>) -> Mapped<T> {
        let from = self.aliased(position)?;
        read(from).map_err(|error| within(error, &from.node.name))
    }

    /// Returns the member at `position` under the first of its names that has a value.
    pub(super) fn aliased(self, position: usize) -> Mapped<Source<'s>> {
        let from = self.at(position);
        if from.node.aliases.is_empty() || from.is_set()? {
            return Ok(from);
        }
        for node in &from.node.aliases {
            let alias = Source { node, ..from };
            if !alias.is_written()? {
                continue;
            }
            if from.node.is_searched {
                let stored = format!("it under the alias `{}`", node.name);
                let error = missed("the value", stored, "publish all values under one name");
                return Err(within(error, &from.node.name));
            }
            return alias.readable();
        }
        Ok(from)
    }

    /// Refuses a second variant, which an inferred enum can hold because it is no union.
    fn refuse_variant_after(self, position: usize) -> Mapped {
        for at in position + 1..self.nodes.len() {
            if self.aliased(at)?.is_set()? {
                let (first, second) = (&self.nodes[position].name, &self.nodes[at].name);
                return Err(expected(
                    "one variant",
                    format_args!("{first} and {second}; remove one of them"),
                ));
            }
        }
        Ok(())
    }

    /// Tells whether the member at `position` takes its default. A stored `None` does not.
    pub fn lacks(self, position: usize) -> Mapped<bool> {
        let from = self.aliased(position)?;
        Ok(!matches!(from.node.form, Form::Optional(_)) && from.is_null()?)
    }

    /// Refuses the default of the member at `position` if an index would not find the record by it.
    pub fn check_default(self, position: usize, is_indexed_as_null: bool) -> Mapped {
        let node = &self.nodes[position];
        if node.is_searched && !is_indexed_as_null {
            let error = missed("its default", "null", "publish the value, or make the field an Option");
            return Err(within(error, &node.name));
        }
        Ok(())
    }
}

impl<'s> Source<'s> {
    #[inline(always)]
    pub(super) fn bits(self, width: u32) -> u64 {
        match self.holder {
            Holder::Struct(fields) => fields.bits(self.node.offset, width),
            Holder::List(list, index) => list.bits(index),
            Holder::Name(_) => 0,
        }
    }

    #[inline(always)]
    fn selects(self, discriminant: Option<(u32, u16)>) -> bool {
        match (self.holder, discriminant) {
            (Holder::Struct(fields), Some((offset, value))) => fields.u16(offset) == value,
            _ => true,
        }
    }

    #[inline(always)]
    pub(super) fn is_selected(self) -> bool {
        !matches!(self.node.form, Form::Missing)
            && self.selects(self.node.arm)
            && self.selects(self.node.some)
            && self.node.unfilled_width.is_none_or(|width| self.bits(width) != 0)
    }

    /// Tells whether the stored bits are the value in this record.
    #[inline(always)]
    pub(super) fn is_exact(self) -> bool {
        let node = self.node;
        node.is_exact || node.is_exact_if_selected && self.selects(node.arm) && self.selects(node.some)
    }

    fn pointer(self) -> Mapped<Pointer<'s>> {
        let pointer = match self.holder {
            Holder::Struct(fields) if self.is_selected() && self.node.is_group => Pointer::Struct(fields),
            Holder::Struct(fields) if self.is_selected() => fields.pointer(self.node.offset)?,
            Holder::List(list, index) => match self.node.value_type {
                Type::Struct(_) => Pointer::Struct(list.structure(index)?),
                _ => list.pointer(index)?,
            },
            _ => return Ok(Pointer::Null),
        };
        Ok(match (pointer, &self.node.default) {
            (Pointer::Null, DefaultValue::Pointer(words)) => Pointer::at(words, 0)?,
            _ => pointer,
        })
    }

    pub(super) fn is_null(self) -> Mapped<bool> {
        Ok(match data_bits(&self.node.value_type) {
            Some(_) => !self.is_selected(),
            None => !matches!(self.holder, Holder::Name(_)) && matches!(self.pointer()?, Pointer::Null),
        })
    }

    /// Tells whether the field has a value. An inferred schema has no unions: all variants but one are null.
    fn is_set(self) -> Mapped<bool> {
        Ok(if self.node.arm.is_some() { self.selects(self.node.arm) } else { !self.is_null()? })
    }

    /// Tells whether the field is known to have a value. A lost one that cannot be null has 0 in each record.
    fn is_written(self) -> Mapped<bool> {
        if self.node.is_nullable {
            return self.is_set();
        }
        Ok(data_bits(&self.node.value_type).is_some_and(|width| width > 0 && self.bits(width) != 0))
    }

    fn readable(self) -> Mapped<Self> {
        match &self.node.form {
            Form::Unreadable(error) => Err(error.clone()),
            _ => Ok(self),
        }
    }

    /// Reads a single value of any type.
    pub(super) fn scalar(self) -> Mapped<Scalar<'s>> {
        let Node { value_type, default, .. } = self.node;
        let text = |text: &'s str| {
            // Only one spelling counts, so that two keys cannot become one.
            let number = matches!(self.node.form, Form::Digits).then(|| text.parse::<i128>().ok()).flatten();
            number
                .filter(|number| number.to_string() == text)
                .map_or(Scalar::Text(text.into()), Scalar::Integer)
        };
        Ok(match (self.holder, value_type, data_bits(value_type)) {
            (Holder::Name(name), ..) => text(name),
            (_, Type::Text, _) => self.pointer()?.text()?.map_or(Scalar::Null, text),
            (_, Type::Data, _) => self.pointer()?.data()?.map_or(Scalar::Null, Scalar::Bytes),
            (.., None) => return Err(expected("a single value", self.node.type_name(&self.plan.schema))),
            (.., Some(width @ 1..)) if self.is_selected() => {
                match data_value(&self.plan.schema, value_type, self.bits(width) ^ default.bits()) {
                    DynamicValue::Bool(value) => Scalar::Bool(value),
                    DynamicValue::Int(value) => Scalar::Integer(value.into()),
                    DynamicValue::UInt(value) => Scalar::Integer(value.into()),
                    DynamicValue::Float32(value) => Scalar::Float32(value),
                    DynamicValue::Float64(value) => Scalar::Float(value),
                    DynamicValue::Enum(value) => {
                        value.name().map_or(Scalar::Integer(value.value().into()), text)
                    }
                    _ => Scalar::Null,
                }
            }
            _ => Scalar::Null,
        })
    }

    #[inline(always)]
    pub(super) fn text(self) -> Mapped<&'s str> {
        if self.node.is_exact
            && let Holder::Struct(fields) = self.holder
            && let Some(text) = fields.valid_text(self.node.offset)
        {
            return Ok(text);
        }
        self.any_text()
    }

    #[inline(never)]
    fn any_text(self) -> Mapped<&'s str> {
        if self.is_exact()
            && matches!(self.node.value_type, Type::Text)
            && let Some(text) = self.pointer()?.text()?
        {
            return Ok(text);
        }
        match self.scalar()? {
            Scalar::Text(Cow::Borrowed(text)) => Ok(text),
            other => Err(other.is_no::<str>()),
        }
    }

    /// Returns the bytes of a stored text, without checking that they are UTF-8.
    pub(super) fn text_bytes(self) -> Mapped<Option<&'s [u8]>> {
        Ok(self.pointer()?.list()?.map(ListReader::text_bytes).transpose()?)
    }

    pub(super) fn bytes(self) -> Mapped<Cow<'s, [u8]>> {
        if matches!(self.node.value_type, Type::List(_)) {
            return self.numbers().map(Cow::Owned);
        }
        match self.scalar()? {
            Scalar::Bytes(bytes) => Ok(bytes.into()),
            Scalar::Text(text) => STANDARD.decode(&*text).map(Cow::Owned).map_err(problem),
            _ if self.node.is_searched => {
                Err(missed("empty bytes", "null", "publish the value, or make the field an Option"))
            }
            _ => Ok(Cow::Borrowed(&[])),
        }
    }

    /// Reads a duration.
    pub(super) fn nanoseconds(self) -> Mapped<i128> {
        match (self.scalar()?, &self.node.label) {
            (Scalar::Integer(count), Some(Logical::Duration(unit))) => {
                Ok(count * i128::from(unit.nanoseconds()))
            }
            (other, _) => Err(other.is_no::<std::time::Duration>()),
        }
    }

    /// Returns the content of an option.
    #[inline(always)]
    pub(super) fn optional(self) -> Mapped<Option<Self>> {
        if let (Form::Optional(node), Holder::Struct(fields)) = (&self.node.form, self.holder)
            && node.is_exact_if_selected
        {
            let content = Self { node, ..self };
            let is_null_pointer = matches!(node.value_type, Type::Text | Type::Data)
                && fields.pointer_section().get(node.offset as usize).is_none_or(|pointer| *pointer == 0);
            return Ok((content.is_exact() && !is_null_pointer).then_some(content));
        }
        self.any_optional()
    }

    #[inline(never)]
    fn any_optional(self) -> Mapped<Option<Self>> {
        match &self.node.form {
            Form::Wrapped(node) => Self { node, holder: self.structure()?, ..self }.optional(),
            Form::Optional(node) if !self.is_null()? => Ok(Some(Self { node, ..self })),
            Form::FlattenedOption { content, fields } => {
                let mut is_some = fields.is_none();
                for node in fields.iter().flatten() {
                    is_some |= Self { node, ..self }.is_set()?;
                }
                is_some.then(|| Self { node: content, ..self }.readable()).transpose()
            }
            _ => Ok(None),
        }
    }

    fn structure(self) -> Mapped<Holder<'s>> {
        let fields = self.pointer()?.structure()?;
        fields.map(Holder::Struct).ok_or_else(|| expected("a struct", "null; make the field an Option"))
    }

    /// Returns the members of a struct or tuple.
    pub fn members(self) -> Mapped<Sources<'s>> {
        let Form::Members(at) = self.node.form else { return Err(expected("a struct", "a single value")) };
        let nodes = &self.plan.members[at];
        let holder = match self.pointer()? {
            Pointer::Struct(fields) => Holder::Struct(fields),
            Pointer::List(list) if list.len() as usize == nodes.len() => Holder::List(list, 0),
            Pointer::List(list) => {
                return Err(expected(format_args!("{} elements", nodes.len()), list.len()));
            }
            Pointer::Null => self.structure()?,
        };
        Ok(Sources { plan: self.plan, nodes, holder })
    }

    /// Reads a list. Null reads as no elements.
    pub(super) fn elements<T>(self, read: impl Fn(Self) -> Mapped<T>) -> Mapped<Vec<T>> {
        let Form::List(node, size) = &self.node.form else {
            return Err(expected("a list", "a single value"));
        };
        let Some(list) = self.pointer()?.list()? else { return Ok(Vec::new()) };
        // Empty structs take no space, so the length alone must not decide on an allocation.
        let mut all = Vec::with_capacity(list.expect(*size)?.len().min(1 << 16) as usize);
        for index in 0..list.len() {
            let element = Self { node, holder: Holder::List(list, index), ..self };
            all.push(read(element).map_err(|error| within(error, index))?);
        }
        Ok(all)
    }

    /// Reads a list of numbers, which is one copy if the dataset has the same type.
    #[inline]
    pub(super) fn numbers<N: Readable<'s> + bytemuck::Pod>(self) -> Mapped<Vec<N>> {
        if matches!(&self.node.form, Form::List(element, _) if element.is_exact)
            && let Some(numbers) = self.pointer()?.list()?.and_then(ListReader::numbers)
        {
            return Ok(numbers.to_vec());
        }
        self.elements(N::read)
    }

    /// Reads the entries of a map.
    pub(super) fn entries<K: Readable<'s>, V: Readable<'s>>(self) -> Mapped<Vec<(K, V)>> {
        let Form::Object(key, nodes) = &self.node.form else { return self.elements(<(K, V)>::read) };
        let Some(fields) = self.pointer()?.structure()? else { return Ok(Vec::new()) };
        let (values, mut all) =
            (Sources { plan: self.plan, nodes, holder: Holder::Struct(fields) }, Vec::new());
        for (at, node) in nodes.iter().enumerate() {
            if !values.at(at).is_null()? {
                let key = Self { node: key, holder: Holder::Name(&node.name), ..self };
                all.push((K::read(key)?, values.read(at, V::read)?));
            }
        }
        Ok(all)
    }

    /// Returns the position of the stored variant, and its data.
    ///
    /// `units` has the names and positions of the variants without data, each name before its aliases.
    /// `with_data` has the names of the rest. `other` stands for unknown variants.
    pub fn variant(
        self,
        units: &[(&str, usize)],
        with_data: &[&str],
        other: Option<usize>,
    ) -> Mapped<(usize, Self)> {
        let unknown = |name: &str| {
            let remedy = if self.node.is_searched { "add it" } else { "add it, or use #[serde(other)]" };
            let name = || format!("{name:.60}").escape_debug().to_string();
            other.ok_or_else(|| expected("a variant of the enum", format_args!("{}; {remedy}", name())))
        };
        match &self.node.form {
            Form::Scalar => {
                let name = self.text()?;
                let unit = units.iter().find(|(known, _)| *known == name);
                if unit.is_none() && with_data.contains(&name) {
                    return Err(problem(format_args!(
                        "the dataset stores the variant {name} without data; adapt the enum, or {REPLACE}"
                    )));
                }
                let at = unit.map_or_else(|| unknown(name), |(_, at)| Ok(*at))?;
                if self.node.is_searched
                    && let Some((own, _)) = units.iter().find(|(_, position)| *position == at)
                    && *own != name
                {
                    let remedy = "give the enum a variant with that name, or read the field as a String";
                    return Err(missed(own, Scalar::Text(name.into()), remedy));
                }
                Ok((at, self))
            }
            Form::Tagged { tag, names, variants } => {
                let holder = self.structure()?;
                let name =
                    Self { node: tag, holder, ..self }.text().map_err(|error| within(error, &tag.name))?;
                let known = names.iter().find(|(known, _)| *known == name);
                let at = known.map_or_else(|| unknown(name), |(_, at)| Ok(*at))?;
                Ok((at, Self { node: &self.plan.members[*variants][at], holder, ..self }.readable()?))
            }
            _ => {
                let variants = self.members()?;
                for at in 0..variants.nodes.len() {
                    let data = variants.aliased(at)?;
                    if data.is_set()? {
                        if data.node.arm.is_none() {
                            variants.refuse_variant_after(at)?;
                        }
                        return Ok((at, data));
                    }
                }
                self.refuse_empty_variant(variants.holder)?;
                Ok((unknown("another one")?, self))
            }
        }
    }

    /// Refuses an inferred enum without any value, because inference drops a variant whose data is empty.
    fn refuse_empty_variant(self, holder: Holder<'s>) -> Mapped {
        let (schema, Type::Struct(index)) = (&self.plan.schema, &self.node.value_type) else { return Ok(()) };
        let parent = schema.structure(*index);
        if parent.discriminant_offset.is_some() {
            return Ok(());
        }
        // The other fields belong to the struct around it, so they are no unknown variants.
        if self.node.is_flattened {
            return Err(problem(
                "the record has no variant of the flattened enum, or one with empty data, which a file does \
                 not store; add the variant, or publish the records with the derive",
            ));
        }
        for field in &parent.fields {
            let node = Node { form: Form::Scalar, ..Node::field(schema, parent, field) };
            if (Source { plan: self.plan, node: &node, holder }).is_set()? {
                return Ok(());
            }
        }
        Err(unreadable_enum("has a variant with empty data, which the dataset lacks"))
    }
}
