//! The model of a schema: record types and the structs and enums that their records contain.

use std::convert::Infallible;
use std::fmt;

use super::declaration::DeclaredType;
use super::labels::Labels;
use super::unfilled_defaults::UnfilledDefaults;
use crate::identifiers::TypeId;

/// Index of a struct or group in [`Schema::structs`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct StructIndex(pub u32);

/// Index of an enum in [`Schema::enums`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct EnumIndex(pub u32);

/// Index of a record type in [`Schema::types`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct TypeIndex(pub u32);

/// The schema of a dataset.
///
/// A schema is immutable, and every constructor checks it, so code that walks a schema may index without bounds errors.
/// Two schemas are equal if their records look the same: node ids and the order of declarations do not count. The default schema has no types; a
/// producer with this schema keeps that of the dataset.
#[derive(Clone, Debug, Default)]
pub struct Schema {
    pub(crate) types: Vec<RecordType>,
    pub(crate) structs: Vec<StructDefinition>,
    pub(crate) enums: Vec<EnumDefinition>,
    pub(crate) labels: Labels,
    pub(crate) unfilled_defaults: UnfilledDefaults,
}

/// A record type: a struct whose records a dataset publishes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RecordType {
    /// Name of the type: the last part of the struct's name.
    pub name: String,
    /// Hash of the name.
    pub id: TypeId,
    /// Struct of the records.
    pub structure: StructIndex,
    /// Fields of the primary key, in key order; empty for a keyless type, which is a set of records.
    pub key: Vec<FieldPath>,
}

/// The path from a struct to a field: the index of a field in the struct, then in the group or struct which that field holds, and so on.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct FieldPath(pub Vec<u16>);

/// A struct or a group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StructDefinition {
    /// Cap'n Proto node id.
    pub id: u64,
    /// Name, dotted if nested: `Movie.Rating`.
    pub name: String,
    /// Whether this is a group, whose fields lie in the sections of the struct around it.
    pub is_group: bool,
    /// Width of the data section, in words.
    pub data_words: u16,
    /// Width of the pointer section, in words.
    pub pointer_words: u16,
    /// Offset of the union's discriminant in the data section, in units of 16 bits; `None` without a union.
    pub discriminant_offset: Option<u32>,
    /// Fields in code order.
    pub fields: Vec<Field>,
}

/// A field of a struct or group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Field {
    /// Name in the schema: `icaoCode`.
    pub name: String,
    /// Name in files and output, from `$name`, if it differs: `icao_code`.
    pub original_name: Option<String>,
    /// Record type whose key the field holds, from `$references`.
    pub references: Option<String>,
    /// Whether a list is a set or a map, from `$set` or `$map`; `None` for a plain list.
    pub collection: Option<Collection>,
    /// Discriminant value that selects this field, if it is a member of a union.
    pub discriminant: Option<u16>,
    /// The `n` of `@n`; `None` for a group.
    pub ordinal: Option<u16>,
    /// Whether the field is a value or a group.
    pub kind: FieldKind,
}

impl Field {
    /// Returns the type of the value; `None` for a group.
    #[must_use]
    pub fn value_type(&self) -> Option<&Type> {
        match &self.kind {
            FieldKind::Slot { value_type, .. } => Some(value_type),
            FieldKind::Group(_) => None,
        }
    }

    /// Returns the name in files and output.
    #[must_use]
    pub fn shown_name(&self) -> &str {
        self.original_name.as_deref().unwrap_or(&self.name)
    }

    /// Returns the group or struct that the field holds.
    pub(crate) fn inner_struct(&self) -> Option<StructIndex> {
        match &self.kind {
            FieldKind::Group(inner) | FieldKind::Slot { value_type: Type::Struct(inner), .. } => Some(*inner),
            FieldKind::Slot { .. } => None,
        }
    }

    /// As [`Field::inner_struct`], but also returns the struct of a list's elements.
    pub(crate) fn innermost_struct(&self) -> Option<StructIndex> {
        match self.value_type().map(Type::innermost) {
            Some(Type::Struct(inner)) => Some(*inner),
            _ => self.inner_struct(),
        }
    }
}

/// A list whose elements the writer sorts, so that readers find one by binary search.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Collection {
    /// Distinct elements in ascending order.
    Set,
    /// Structs with distinct keys, in ascending order of the keys.
    Map {
        /// Path from the struct of the elements to the key.
        key: FieldPath,
    },
}

/// Whether a field is a value or a group of fields.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FieldKind {
    /// A value in the data or pointer section.
    Slot {
        /// Offset in units of the type's own size: bits for `Bool`, bytes for `Int8`, pointers for pointer types.
        offset: u32,
        /// Type of the value.
        value_type: Type,
        /// Value of a slot whose bits are all zero.
        default: DefaultValue,
    },
    /// Fields with a common name, laid out in the same struct.
    Group(StructIndex),
}

/// The type of a field or of a list's elements.
///
/// A [`Schema`] refers to structs and enums by index, a [`DeclaredType`] by name.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[allow(missing_docs)]
pub enum Type<S = StructIndex, E = EnumIndex> {
    Void,
    Bool,
    Int8,
    Int16,
    Int32,
    Int64,
    UInt8,
    UInt16,
    UInt32,
    UInt64,
    Float32,
    Float64,
    Text,
    Data,
    Enum(E),
    Struct(S),
    List(Box<Type<S, E>>),
}

impl<S, E> Type<S, E> {
    /// Returns the element type of a list, of a list of lists, and so on; any other type is returned itself.
    #[must_use]
    pub fn innermost(&self) -> &Self {
        match self {
            Self::List(element) => element.innermost(),
            other => other,
        }
    }

    /// Replaces the struct or enum that the type refers to.
    pub(super) fn try_map<S2, E2, Error>(
        &self,
        structure: &impl Fn(&S) -> Result<S2, Error>,
        enumeration: &impl Fn(&E) -> Result<E2, Error>,
    ) -> Result<Type<S2, E2>, Error> {
        Ok(match self {
            Self::Void => Type::Void,
            Self::Bool => Type::Bool,
            Self::Int8 => Type::Int8,
            Self::Int16 => Type::Int16,
            Self::Int32 => Type::Int32,
            Self::Int64 => Type::Int64,
            Self::UInt8 => Type::UInt8,
            Self::UInt16 => Type::UInt16,
            Self::UInt32 => Type::UInt32,
            Self::UInt64 => Type::UInt64,
            Self::Float32 => Type::Float32,
            Self::Float64 => Type::Float64,
            Self::Text => Type::Text,
            Self::Data => Type::Data,
            Self::Enum(index) => Type::Enum(enumeration(index)?),
            Self::Struct(index) => Type::Struct(structure(index)?),
            Self::List(element) => Type::List(Box::new(element.try_map(structure, enumeration)?)),
        })
    }
}

impl<S: fmt::Display + fmt::Debug, E: fmt::Display + fmt::Debug> fmt::Display for Type<S, E> {
    /// Writes the type as in a schema's text: `List(Movie.Rating)`.
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Enum(name) => write!(out, "{name}"),
            Self::Struct(name) => write!(out, "{name}"),
            Self::List(element) => write!(out, "List({element})"),
            plain => write!(out, "{plain:?}"),
        }
    }
}

/// The default of a field.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum DefaultValue {
    /// Zero bits, or a null pointer.
    Zero,
    /// Bits that are combined with the stored ones by exclusive or.
    Bits(u64),
    /// Canonical message with the value of a null pointer.
    Pointer(Vec<u64>),
}

impl DefaultValue {
    /// Returns the bits that a field of the data section is combined with by exclusive or.
    #[inline]
    pub(crate) fn bits(&self) -> u64 {
        if let Self::Bits(bits) = self { *bits } else { 0 }
    }
}

/// An enum.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EnumDefinition {
    /// Cap'n Proto node id.
    pub id: u64,
    /// Name, dotted if nested.
    pub name: String,
    /// Names of the enumerants, by value.
    pub enumerants: Vec<String>,
}

impl Schema {
    /// Returns the record types in topological order: each type follows the types that it references.
    #[must_use]
    pub fn types(&self) -> &[RecordType] {
        &self.types
    }

    /// Finds the record type called `name`.
    #[must_use]
    pub fn find_type(&self, name: &str) -> Option<TypeIndex> {
        self.types.iter().position(|known| known.name == name).map(|index| TypeIndex(index as u32))
    }

    /// Returns the record type at `index`.
    #[must_use]
    pub fn record_type(&self, index: TypeIndex) -> &RecordType {
        &self.types[index.0 as usize]
    }

    /// Returns every struct and group that records contain.
    #[must_use]
    pub fn structs(&self) -> &[StructDefinition] {
        &self.structs
    }

    /// Returns the struct or group at `index`.
    #[must_use]
    pub fn structure(&self, index: StructIndex) -> &StructDefinition {
        &self.structs[index.0 as usize]
    }

    /// Returns every enum that records contain.
    #[must_use]
    pub fn enums(&self) -> &[EnumDefinition] {
        &self.enums
    }

    /// Returns the enum at `index`.
    #[must_use]
    pub fn enumeration(&self, index: EnumIndex) -> &EnumDefinition {
        &self.enums[index.0 as usize]
    }

    /// Returns the field at `path`, which starts at `structure`.
    ///
    /// # Panics
    ///
    /// Panics if the struct has no such path. Paths come from [`Schema::field_path`] and [`RecordType::key`].
    #[must_use]
    pub fn field(&self, structure: StructIndex, path: &FieldPath) -> &Field {
        self.fields_along(structure, path).last().expect("a field path is not empty")
    }

    /// Returns the field at each step of `path`.
    pub fn fields_along(&self, structure: StructIndex, path: &FieldPath) -> impl Iterator<Item = &Field> {
        let mut parent = Some(structure);
        path.0.iter().map(move |step| {
            let parent_index = parent.expect("only groups and structs have inner fields");
            let field = &self.structure(parent_index).fields[usize::from(*step)];
            parent = field.inner_struct();
            field
        })
    }

    /// Returns the type with the name of its struct or enum.
    pub(super) fn declared_type(&self, value_type: &Type) -> DeclaredType {
        let structure = |index: &StructIndex| Ok::<_, Infallible>(self.structure(*index).name.clone());
        let enumeration = |index: &EnumIndex| Ok(self.enumeration(*index).name.clone());
        let Ok(declared) = value_type.try_map(&structure, &enumeration);
        declared
    }

    /// Returns the type as the text of a schema writes it: `List(Movie.Rating)`.
    #[must_use]
    pub fn type_name(&self, value_type: &Type) -> String {
        self.declared_type(value_type).to_string()
    }
}
