//! Reads the defaults of fields as the literals of a schema's text.
//!
//! Cap'n Proto first checks that the message of a pointer default is canonical. As the message may come from an untrusted source, each access
//! is checked as well.

use super::model::{Field, FieldKind, Schema, StructIndex, Type};
use super::{layout, limits};

/// A value as the text of a schema writes it.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Literal {
    Void,
    Bool(bool),
    Int(i64),
    UInt(u64),
    /// A `Float32` or `Float64`.
    Float(f64),
    Text(String),
    Data(Vec<u8>),
    /// Name of the enumerant.
    Enum(String),
    List(Vec<Literal>),
    /// Names and values of the fields that differ from their defaults, in code order. Groups are structs.
    Struct(Vec<(String, Literal)>),
}

/// The reason why a default is not a value of its type.
type Problem = String;

impl Literal {
    /// Reads a canonical message.
    pub(super) fn read(schema: &Schema, value_type: &Type, words: &[u64]) -> Result<Self, Problem> {
        if words.len() > limits::DEFAULT_WORDS {
            return Err(format!(
                "it has {} words, but at most {} are allowed",
                words.len(),
                limits::DEFAULT_WORDS
            ));
        }
        if !is_canonical(words) {
            return Err("it is not a canonical message; build it with `set_root_canonical`".into());
        }
        Message { schema, words }.pointer(value_type, 0, 0)?.ok_or_else(|| "it is null".into())
    }

    /// Converts the bits of a value, to which the field's default has been applied.
    pub(super) fn from_bits(schema: &Schema, value_type: &Type, bits: u64) -> Result<Self, Problem> {
        Ok(match value_type {
            Type::Void => Self::Void,
            Type::Bool => Self::Bool(bits != 0),
            Type::Int8 => Self::Int(i64::from((bits as u8).cast_signed())),
            Type::Int16 => Self::Int(i64::from((bits as u16).cast_signed())),
            Type::Int32 => Self::Int(i64::from((bits as u32).cast_signed())),
            Type::Int64 => Self::Int(bits.cast_signed()),
            Type::UInt8 | Type::UInt16 | Type::UInt32 | Type::UInt64 => Self::UInt(bits),
            Type::Float32 => Self::Float(f64::from(f32::from_bits(bits as u32))),
            Type::Float64 => Self::Float(f64::from_bits(bits)),
            Type::Enum(index) => {
                let definition = schema.enumeration(*index);
                let name = usize::try_from(bits).ok().and_then(|value| definition.enumerants.get(value));
                let unknown = || format!("`{}` has no enumerant {bits}", definition.name);
                Self::Enum(name.ok_or_else(unknown)?.clone())
            }
            Type::Text | Type::Data | Type::Struct(_) | Type::List(_) => {
                unreachable!("pointer types have no bits")
            }
        })
    }

    /// Returns whether a null pointer without a default has this value.
    pub(super) fn is_empty(&self) -> bool {
        match self {
            Self::Text(text) => text.is_empty(),
            Self::Data(bytes) => bytes.is_empty(),
            Self::List(elements) => elements.is_empty(),
            Self::Struct(fields) => fields.is_empty(),
            _ => false,
        }
    }
}

fn is_canonical(words: &[u64]) -> bool {
    let segments: [&[u8]; 1] = [bytemuck::cast_slice(words)];
    // List elements without words count as well, so this limits the length of every list.
    let options = capnp::message::ReaderOptions {
        traversal_limit_in_words: Some(limits::DEFAULT_WORDS * 2),
        nesting_limit: 64,
    };
    let message = capnp::message::Reader::new(capnp::message::SegmentArray::new(&segments), options);
    !words.is_empty() && matches!(message.is_canonical(), Ok(true))
}

struct Message<'a> {
    schema: &'a Schema,
    words: &'a [u64],
}

/// The position and widths of a struct in the message.
#[derive(Clone, Copy)]
struct StructAt {
    /// Index of the first word.
    data: usize,
    data_words: usize,
    pointer_words: usize,
}

impl Message<'_> {
    fn word(&self, at: usize) -> Result<u64, Problem> {
        self.words.get(at).copied().ok_or_else(|| "it is truncated".into())
    }

    /// Returns the target of the pointer at `at`.
    fn target(&self, at: usize) -> Result<usize, Problem> {
        let offset = (self.word(at)? as u32).cast_signed() >> 2;
        (at + 1).checked_add_signed(offset as isize).ok_or_else(|| "a pointer is out of bounds".into())
    }

    /// Reads the value of the pointer at `at`; `None` if it is null.
    fn pointer(&self, value_type: &Type, at: usize, depth: usize) -> Result<Option<Literal>, Problem> {
        let pointer = self.word(at)?;
        if pointer == 0 {
            return Ok(None);
        }
        if depth > limits::NESTING {
            return Err(format!("it has more than {} levels", limits::NESTING));
        }
        let expected = u64::from(!matches!(value_type, Type::Struct(_)));
        if pointer & 3 != expected {
            return Err("a pointer has another type than its field".into());
        }
        match value_type {
            Type::Struct(structure) => {
                let target = self.target(at)?;
                self.structure(*structure, struct_at(target, pointer), depth).map(Some)
            }
            Type::Text => self.text(at).map(Some),
            Type::Data => Ok(Some(Literal::Data(self.bytes(at)?))),
            Type::List(element) => self.list(element, at, depth).map(Some),
            _ => unreachable!("values in the data section have no pointer"),
        }
    }

    fn text(&self, at: usize) -> Result<Literal, Problem> {
        let mut bytes = self.bytes(at)?;
        if bytes.pop() != Some(0) {
            return Err("a text does not end with a zero byte".into());
        }
        String::from_utf8(bytes).map(Literal::Text).map_err(|_| "a string is not valid UTF-8".into())
    }

    fn bytes(&self, at: usize) -> Result<Vec<u8>, Problem> {
        let (code, count) = list_shape(self.word(at)?);
        if code != 2 {
            return Err("a Text or Data is not a list of bytes".into());
        }
        let target = self.target(at)?;
        let words = target..target + (count as usize).div_ceil(8);
        let words = self.words.get(words).ok_or("it is truncated")?;
        Ok(bytemuck::cast_slice(words)[..count as usize].to_vec())
    }

    fn list(&self, element: &Type, at: usize, depth: usize) -> Result<Literal, Problem> {
        let (code, mut count) = list_shape(self.word(at)?);
        let first = self.target(at)?;
        if code != element_code(element) {
            return Err("the elements of a list have another size than their type".into());
        }
        let tag = if code == 7 { self.word(first)? } else { 0 };
        if code == 7 {
            count = tag as u32 >> 2;
        }
        let elements = (0..count as usize).map(|index| match (element, layout::size_of(element)) {
            (Type::Struct(structure), _) => {
                let shape = struct_at(first + 1, tag);
                let data = shape.data + index * (shape.data_words + shape.pointer_words);
                self.structure(*structure, StructAt { data, ..shape }, depth + 1)
            }
            (_, layout::Size::None) => Ok(Literal::Void),
            (_, layout::Size::Bits(size)) => {
                let bits = bits(self.words, first, size, index as u64).ok_or("it is truncated")?;
                Literal::from_bits(self.schema, element, bits)
            }
            (_, layout::Size::Pointer) => {
                let value = self.pointer(element, first + index, depth + 1)?;
                value.ok_or_else(|| "the text of a schema cannot express a null in a list".into())
            }
        });
        elements.collect::<Result<_, _>>().map(Literal::List)
    }

    fn structure(&self, structure: StructIndex, at: StructAt, depth: usize) -> Result<Literal, Problem> {
        if depth > limits::NESTING {
            return Err(format!("it has more than {} levels", limits::NESTING));
        }
        let schema = self.schema;
        let definition = schema.structure(structure);
        let name = &definition.name;
        if at.data_words > definition.data_words.into() || at.pointer_words > definition.pointer_words.into()
        {
            return Err(format!("a struct is wider than `{name}`"));
        }
        let active = match definition.discriminant_offset {
            Some(offset) => Some(self.data(at, 4, offset)? as u16),
            None => None,
        };
        if active.is_some() && definition.fields.iter().all(|field| field.discriminant != active) {
            return Err(format!("the union of `{name}` has no member {}", active.unwrap_or_default()));
        }
        let mut fields = Vec::new();
        for field in &definition.fields {
            if field.discriminant.is_some() && field.discriminant != active {
                continue;
            }
            // The first member of a union is active by default; any other one has to be written.
            let is_required = field.discriminant.is_some_and(|discriminant| discriminant > 0);
            if let Some(value) = self.field(field, at, depth, is_required)? {
                fields.push((field.name.clone(), value));
            }
        }
        Ok(Literal::Struct(fields))
    }

    /// Reads a field; `None` if it has its default value and is not required.
    fn field(
        &self,
        field: &Field,
        at: StructAt,
        depth: usize,
        is_required: bool,
    ) -> Result<Option<Literal>, Problem> {
        let (offset, value_type, default) = match &field.kind {
            FieldKind::Group(group) => {
                let value = self.structure(*group, at, depth + 1)?;
                return Ok((is_required || !value.is_empty()).then_some(value));
            }
            FieldKind::Slot { offset, value_type, default } => (*offset, value_type, default),
        };
        match layout::size_of(value_type) {
            layout::Size::None => Ok(is_required.then_some(Literal::Void)),
            layout::Size::Bits(size) => {
                let stored = self.data(at, size, offset)?;
                let value = Literal::from_bits(self.schema, value_type, stored ^ default.bits())?;
                Ok((is_required || stored != 0).then_some(value))
            }
            layout::Size::Pointer if offset as usize >= at.pointer_words => {
                self.null(value_type, is_required)
            }
            layout::Size::Pointer => {
                let value = self.pointer(value_type, at.data + at.data_words + offset as usize, depth + 1)?;
                value.map_or_else(|| self.null(value_type, is_required), |value| Ok(Some(value)))
            }
        }
    }

    /// A null pointer has the default value. The text cannot express it as the active member of a union.
    fn null(&self, value_type: &Type, is_required: bool) -> Result<Option<Literal>, Problem> {
        if !is_required {
            return Ok(None);
        }
        let name = self.schema.type_name(value_type);
        Err(format!("the text of a schema cannot express a null {name} as the active member of a union"))
    }

    /// Reads `2^size` bits of a struct; they are zero beyond its width.
    fn data(&self, at: StructAt, size: u32, offset: u32) -> Result<u64, Problem> {
        let width = (at.data_words as u64) << (6 - size);
        if u64::from(offset) >= width {
            return Ok(0);
        }
        bits(self.words, at.data, size, offset.into()).ok_or_else(|| "it is truncated".into())
    }
}

/// Reads `2^size` bits at `offset`, a multiple of the size, from word `first` on.
fn bits(words: &[u64], first: usize, size: u32, offset: u64) -> Option<u64> {
    let position = offset << size;
    let word = words.get(first.checked_add((position / 64) as usize)?)?;
    let value = word >> (position % 64);
    Some(if size == 6 { value } else { value & ((1 << (1 << size)) - 1) })
}

/// Reads the widths of a struct from its pointer or from the tag of its list.
fn struct_at(data: usize, pointer: u64) -> StructAt {
    StructAt { data, data_words: (pointer >> 32) as u16 as usize, pointer_words: (pointer >> 48) as usize }
}

/// Reads the element size and the length of a list from its pointer.
fn list_shape(pointer: u64) -> (u32, u32) {
    ((pointer >> 32) as u32 & 7, (pointer >> 35) as u32)
}

/// Returns the element size in list pointers for a type.
fn element_code(element: &Type) -> u32 {
    match (element, layout::size_of(element)) {
        (Type::Struct(_), _) => 7,
        (_, layout::Size::None) => 0,
        (_, layout::Size::Bits(0)) => 1,
        (_, layout::Size::Bits(size)) => size - 1,
        (_, layout::Size::Pointer) => 6,
    }
}
