//! Collects the values of records in an array of Arrow.
//!
//! Values are read by their offsets, a column at a time, which is much faster than a `DynamicValue` for each. `None` stands for null.

use std::collections::HashMap;

use arrow_buffer::{BooleanBuffer, Buffer, MutableBuffer, NullBufferBuilder};
use arrow_data::ArrayData;
use arrow_schema::extension::{EXTENSION_TYPE_METADATA_KEY, EXTENSION_TYPE_NAME_KEY};
use arrow_schema::{DataType, Field as ArrowField};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use hollowcast::Result;
use hollowcast::internal::wire::{ElementSize, ListReader, Pointer, StructReader, WireError, element_size};
use hollowcast::schema::{Field, Logical, Schema, StructIndex, Type};
use hollowcast::tools::json::JsonPrinter;

use super::conversion::Conversion;
use super::member::Member;
use super::{Receiver, unfit};

/// What all columns of an export share.
#[derive(Clone, Copy)]
pub(super) struct Layout<'s> {
    pub(super) schema: &'s Schema,
    pub(super) printer: &'s JsonPrinter,
    pub(super) receiver: Receiver<'s>,
}

/// An array that is being built.
pub(super) struct Column<'s> {
    data_type: DataType,
    extension: Option<&'static str>,
    nulls: NullBufferBuilder,
    /// Values of a fixed width, with a byte for each bool.
    slots: MutableBuffer,
    /// The ends of texts, bytes and lists, after a zero.
    ends: Vec<i64>,
    bytes: Vec<u8>,
    content: Content<'s>,
}

enum Content<'s> {
    /// Numbers or bools of this many bytes.
    Fixed(usize),
    Converted(Conversion),
    /// True if present, so that it shows the active member of a union.
    Void,
    Text,
    Data,
    Base64,
    Enum(&'s [String]),
    /// A struct that is empty or inside itself, as text.
    Json(&'s JsonPrinter, StructIndex),
    List(Box<Column<'s>>, ElementSize),
    Struct(Vec<Member<'s>>),
}

impl<'s> Column<'s> {
    /// Creates a column for some fields of a struct. `open` has the structs around it, and then this one.
    pub(super) fn of_struct(layout: Layout<'s>, fields: &[&'s Field], open: &[StructIndex]) -> Self {
        let members: Vec<_> = fields.iter().map(|field| Member::new(layout, field, open)).collect();
        let fields = members.iter().map(|member| member.column.field(member.name));
        Self::new(DataType::Struct(fields.collect()), Content::Struct(members))
    }

    pub(super) fn of_type(
        layout: Layout<'s>,
        value_type: &Type,
        label: Option<&Logical>,
        open: &[StructIndex],
    ) -> Self {
        let (text, data) = match layout.receiver {
            Receiver::Frame => (DataType::LargeUtf8, DataType::LargeBinary),
            Receiver::Parquet(_) => (DataType::Utf8, DataType::Binary),
        };
        let conversion = label.and_then(|label| Conversion::new(label, value_type, layout.receiver));
        let (data_type, content) = match (value_type, conversion) {
            (Type::List(element), _) => return Self::of_list(layout, element, label, open),
            (Type::Struct(index), _) => {
                let fields: Vec<_> = layout.schema.structure(*index).fields.iter().collect();
                if !fields.is_empty() && !open.contains(index) {
                    return Self::of_struct(layout, &fields, &[open, &[*index]].concat());
                }
                (text, Content::Json(layout.printer, *index))
            }
            (_, Some((conversion, data_type))) => (data_type, Content::Converted(conversion)),
            (Type::Void, _) => (DataType::Boolean, Content::Void),
            (Type::Bool, _) => (DataType::Boolean, Content::Fixed(1)),
            (Type::Int8, _) => (DataType::Int8, Content::Fixed(1)),
            (Type::Int16, _) => (DataType::Int16, Content::Fixed(2)),
            (Type::Int32, _) => (DataType::Int32, Content::Fixed(4)),
            (Type::Int64, _) => (DataType::Int64, Content::Fixed(8)),
            (Type::UInt8, _) => (DataType::UInt8, Content::Fixed(1)),
            (Type::UInt16, _) => (DataType::UInt16, Content::Fixed(2)),
            (Type::UInt32, _) => (DataType::UInt32, Content::Fixed(4)),
            (Type::UInt64, _) => (DataType::UInt64, Content::Fixed(8)),
            (Type::Float32, _) => (DataType::Float32, Content::Fixed(4)),
            (Type::Float64, _) => (DataType::Float64, Content::Fixed(8)),
            (Type::Enum(index), _) => (text, Content::Enum(&layout.schema.enumeration(*index).enumerants)),
            (Type::Text, _) if matches!(label, Some(Logical::Bytes(_))) => (data, Content::Base64),
            (Type::Text, _) => (text, Content::Text),
            (Type::Data, _) => (data, Content::Data),
        };
        let extension = match (&content, label) {
            (Content::Json(..), _) | (_, Some(Logical::Json | Logical::JsonText)) => Some("arrow.json"),
            (_, Some(Logical::Uuid)) => Some("arrow.uuid"),
            _ => None,
        };
        Self { extension, ..Self::new(data_type, content) }
    }

    fn of_list(layout: Layout<'s>, element: &Type, label: Option<&Logical>, open: &[StructIndex]) -> Self {
        let mut elements = Self::of_type(layout, element, label, open);
        let data_type = match (&elements.data_type, label, layout.receiver) {
            (DataType::Struct(entry), Some(Logical::Map | Logical::MapEntries), _) if entry.len() == 2 => {
                let key = (*entry[0]).clone().with_nullable(false);
                elements.data_type = DataType::Struct(vec![key, (*entry[1]).clone()].into());
                DataType::Map(elements.field("entries").with_nullable(false).into(), false)
            }
            (.., Receiver::Frame) => DataType::LargeList(elements.field("item").into()),
            (.., Receiver::Parquet(_)) => DataType::List(elements.field("item").into()),
        };
        Self::new(data_type, Content::List(Box::new(elements), element_size(layout.schema, element)))
    }

    fn new(data_type: DataType, content: Content<'s>) -> Self {
        let (nulls, slots) = (NullBufferBuilder::new(0), MutableBuffer::new(0));
        Self { data_type, extension: None, nulls, slots, ends: vec![0], bytes: Vec::new(), content }
    }

    fn field(&self, name: &str) -> ArrowField {
        let entries = |name| [(EXTENSION_TYPE_NAME_KEY, name), (EXTENSION_TYPE_METADATA_KEY, "")];
        let entries = self.extension.into_iter().flat_map(entries);
        let metadata: HashMap<_, _> =
            entries.map(|(key, value)| (key.to_owned(), value.to_owned())).collect();
        ArrowField::new(name, self.data_type.clone(), true).with_metadata(metadata)
    }

    pub(super) fn push_structs(&mut self, readers: &[Option<StructReader<'s>>]) -> Result<()> {
        if let Content::Struct(members) = &mut self.content {
            members.iter_mut().try_for_each(|member| member.push(readers))?;
        }
        for reader in readers {
            self.nulls.append(reader.is_some());
            if let Content::Json(printer, index) = self.content {
                reader.map_or(Ok(()), |reader| printer.print(index, reader, &mut self.bytes))?;
                self.ends.push(self.bytes.len() as i64);
            }
        }
        Ok(())
    }

    pub(super) fn push_bits(&mut self, values: impl Iterator<Item = Option<u64>>) -> Result<()> {
        for value in values {
            self.nulls.append(value.is_some());
            let bits = value.unwrap_or(0);
            match &self.content {
                Content::Converted(conversion) if value.is_none() => conversion.push_null(&mut self.slots),
                Content::Converted(conversion) => conversion.push_bits(bits, &mut self.slots)?,
                Content::Void => self.slots.push(1_u8),
                Content::Fixed(1) => self.slots.push(bits as u8),
                Content::Fixed(2) => self.slots.push(bits as u16),
                Content::Fixed(4) => self.slots.push(bits as u32),
                Content::Enum(names) => {
                    match value.map(|_| names.get(bits as usize)) {
                        Some(Some(name)) => self.bytes.extend(name.as_bytes()),
                        Some(None) => self.bytes.extend(bits.to_string().as_bytes()),
                        None => {}
                    }
                    self.ends.push(self.bytes.len() as i64);
                }
                _ => self.slots.push(bits),
            }
        }
        Ok(())
    }

    pub(super) fn push_pointers(
        &mut self,
        mut pointers: impl Iterator<Item = Result<Pointer<'s>, WireError>>,
    ) -> Result<()> {
        match &mut self.content {
            Content::List(elements, size) => {
                let (mut lists, mut end) = (Vec::new(), elements.nulls.len() as i64);
                for pointer in pointers {
                    let list = pointer?.list()?.map(|list| list.expect(*size)).transpose()?;
                    end += i64::from(list.map_or(0, ListReader::len));
                    self.nulls.append(list.is_some());
                    self.ends.push(end);
                    lists.extend(list);
                }
                elements.push_elements(&lists, *size)
            }
            Content::Struct(_) | Content::Json(..) => self
                .push_structs(&pointers.map(|pointer| pointer?.structure()).collect::<Result<Vec<_>, _>>()?),
            _ => pointers.try_for_each(|pointer| self.push_bytes(pointer?.list()?)),
        }
    }

    /// Texts are checked for UTF-8 all at once, by [`Column::finish`].
    #[inline]
    fn push_bytes(&mut self, list: Option<ListReader<'s>>) -> Result<()> {
        self.nulls.append(list.is_some());
        match (&self.content, list) {
            (Content::Converted(conversion), Some(list)) => {
                return conversion.push_list(list, &mut self.slots);
            }
            (Content::Converted(conversion), None) => {
                conversion.push_null(&mut self.slots);
                return Ok(());
            }
            (_, None) => {}
            (Content::Data, Some(list)) => self.bytes.extend_from_slice(list.data()?),
            (Content::Base64, Some(list)) => {
                STANDARD.decode_vec(list.text_bytes()?, &mut self.bytes).map_err(unfit)?;
            }
            (_, Some(list)) => self.bytes.extend_from_slice(list.text_bytes()?),
        }
        self.ends.push(self.bytes.len() as i64);
        Ok(())
    }

    fn push_elements(&mut self, lists: &[ListReader<'s>], size: ElementSize) -> Result<()> {
        let elements = lists.iter().flat_map(|list| (0..list.len()).map(move |at| (list, at)));
        match size {
            ElementSize::Composite { .. } => {
                let mut readers = Vec::with_capacity(lists.iter().map(|list| list.len() as usize).sum());
                for (list, at) in elements {
                    readers.push(Some(list.structure(at)?));
                }
                self.push_structs(&readers)
            }
            ElementSize::Pointer => self.push_pointers(elements.map(|(list, at)| list.pointer(at))),
            _ => self.push_bits(elements.map(|(list, at)| Some(list.bits(at)))),
        }
    }

    pub(super) fn finish(mut self) -> Result<ArrayData> {
        let first = match self.data_type {
            DataType::Boolean => {
                BooleanBuffer::collect_bool(self.slots.len(), |at| self.slots[at] != 0).into_inner()
            }
            DataType::LargeUtf8 | DataType::LargeBinary | DataType::LargeList(_) => {
                Buffer::from_vec(self.ends)
            }
            DataType::Utf8 | DataType::Binary | DataType::List(_) | DataType::Map(..) => {
                if self.ends.last() > Some(&i32::MAX.into()) {
                    return Err(unfit("a column has more than 2^31 bytes or elements"));
                }
                Buffer::from_vec(self.ends.iter().map(|end| *end as i32).collect())
            }
            _ => self.slots.into(),
        };
        let (buffers, children) = match self.content {
            Content::Void | Content::Fixed(_) | Content::Converted(_) => (vec![first], vec![]),
            Content::List(elements, _) => {
                let elements = match &elements.content {
                    Content::Struct(entry)
                        if matches!(self.data_type, DataType::Map(..)) && entry[0].column.has_null() =>
                    {
                        return Err(unfit("a key of a map is null"));
                    }
                    _ => elements.finish()?,
                };
                (vec![first], vec![elements])
            }
            Content::Struct(members) => {
                (vec![], members.into_iter().map(|member| member.column.finish()).collect::<Result<_>>()?)
            }
            _ => (vec![first, Buffer::from_vec(self.bytes)], vec![]),
        };
        let array = ArrayData::builder(self.data_type).len(self.nulls.len()).nulls(self.nulls.finish());
        array.buffers(buffers).child_data(children).build().map_err(unfit)
    }

    fn has_null(&self) -> bool {
        self.nulls.as_slice().is_some()
    }
}
