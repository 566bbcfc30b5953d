//! Schemas as their text declares them, before the layout of their structs is computed.

use std::fmt;

use super::error::SchemaError;
use super::model::{
    Collection, DefaultValue, Field, FieldKind, FieldPath, Schema, StructDefinition, StructIndex, Type,
};
use super::names;

/// A schema as its text declares it.
///
/// [`Schema::from_declaration`] computes the layout, [`Schema::to_declaration`] returns the declaration of a schema.
///
/// ```
/// use hollowcast::schema::{DeclaredType, MemberDeclaration, Schema, SchemaDeclaration};
///
/// let mut declaration = SchemaDeclaration::default();
/// let id = MemberDeclaration::field("id", 0, DeclaredType::UInt32);
/// let name = MemberDeclaration::field("name", 1, DeclaredType::Text);
/// declaration.add_type("City", &["id"], vec![id, name]);
/// let schema = Schema::from_declaration(&declaration)?;
/// # Ok::<(), hollowcast::schema::SchemaError>(())
/// ```
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct SchemaDeclaration {
    /// Record types; each has a struct of the same name in [`SchemaDeclaration::structs`].
    pub types: Vec<TypeDeclaration>,
    /// All structs, including nested ones.
    pub structs: Vec<StructDeclaration>,
    /// All enums.
    pub enums: Vec<EnumDeclaration>,
}

/// A record type and its key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TypeDeclaration {
    /// Name of the struct.
    pub name: String,
    /// Key fields in key order, dotted if they are in groups or structs; empty for a keyless type.
    pub key: Vec<String>,
}

/// A struct.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StructDeclaration {
    /// Node id; `None` derives it from the name.
    pub id: Option<u64>,
    /// Name, dotted if nested: `Movie.Rating`.
    pub name: String,
    /// Members in code order.
    pub members: Vec<MemberDeclaration>,
}

/// A member of a struct, group or union.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MemberDeclaration {
    /// `name @ordinal :Type = default $name("…") $references("…") $set`
    Field {
        /// Name in the schema.
        name: String,
        /// Name in files and output, if it differs.
        original_name: Option<String>,
        /// Record type whose key the field holds.
        references: Option<String>,
        /// Whether a list is a set or a map.
        collection: Option<CollectionDeclaration>,
        /// The `n` of `@n`.
        ordinal: u16,
        /// Type of the value.
        value_type: DeclaredType,
        /// Default of the field.
        default: DefaultValue,
    },
    /// `name :group { … }`; a named union is a group whose only member is an unnamed union.
    Group {
        /// Name in the schema.
        name: String,
        /// Name in files and output, if it differs.
        original_name: Option<String>,
        /// Members in code order.
        members: Vec<MemberDeclaration>,
    },
    /// `union { … }`, unnamed; at most one in a struct or group.
    Union {
        /// Fields and groups in code order.
        members: Vec<MemberDeclaration>,
    },
}

/// A list whose elements the writer sorts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CollectionDeclaration {
    /// `$set`: distinct elements in ascending order.
    Set,
    /// `$map("…")`: structs with distinct keys, in ascending order of the keys.
    Map {
        /// Key field of the elements, dotted if it is in a group or struct.
        key: String,
    },
}

/// A type in a declaration, with the dotted name of its struct or enum.
pub type DeclaredType = Type<String, String>;

/// An enum.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EnumDeclaration {
    /// Node id; `None` derives it from the name.
    pub id: Option<u64>,
    /// Name, dotted if nested.
    pub name: String,
    /// Names of the enumerants, by value.
    pub enumerants: Vec<String>,
}

impl SchemaDeclaration {
    /// Adds a record type and its struct. An empty `key` declares a keyless type.
    pub fn add_type(&mut self, name: &str, key: &[&str], members: Vec<MemberDeclaration>) {
        let key = key.iter().map(|&field| field.into()).collect();
        self.types.push(TypeDeclaration { name: name.into(), key });
        self.add_struct(name, members);
    }

    /// Adds a struct for fields to use.
    pub fn add_struct(&mut self, name: &str, members: Vec<MemberDeclaration>) {
        self.structs.push(StructDeclaration { id: None, name: name.into(), members });
    }

    /// Adds an enum for fields to use.
    pub fn add_enum(&mut self, name: &str, enumerants: &[&str]) {
        let enumerants = enumerants.iter().map(|&enumerant| enumerant.into()).collect();
        self.enums.push(EnumDeclaration { id: None, name: name.into(), enumerants });
    }
}

impl MemberDeclaration {
    /// Declares a field without annotations and default: `name @ordinal :Type`.
    #[must_use]
    pub fn field(name: &str, ordinal: u16, value_type: DeclaredType) -> Self {
        Self::Field {
            name: name.into(),
            original_name: None,
            references: None,
            collection: None,
            ordinal,
            value_type,
            default: DefaultValue::Zero,
        }
    }

    /// Declares a group: `name :group { … }`.
    #[must_use]
    pub fn group(name: &str, members: Vec<Self>) -> Self {
        Self::Group { name: name.into(), original_name: None, members }
    }

    /// Declares an optional group, which holds a value or none: `name :group { union { none @ordinal :Void; value @(ordinal + 1) :Type; } }`.
    #[must_use]
    pub fn optional(name: &str, ordinal: u16, value_type: DeclaredType) -> Self {
        let none = Self::field("none", ordinal, DeclaredType::Void);
        let value = Self::field("value", ordinal + 1, value_type);
        Self::group(name, vec![Self::Union { members: vec![none, value] }])
    }

    /// Returns the lowest ordinal of a field in this member.
    pub(super) fn first_ordinal(&self) -> u16 {
        match self {
            Self::Field { ordinal, .. } => *ordinal,
            other => other.members().iter().map(Self::first_ordinal).min().unwrap_or(0),
        }
    }

    /// Returns the members of a group or union; a field has none.
    pub(crate) fn members(&self) -> &[Self] {
        match self {
            Self::Field { .. } => &[],
            Self::Group { members, .. } | Self::Union { members } => members,
        }
    }
}

/// Methods of [`MemberDeclaration`] that only Hollowcast's own crates use.
pub trait MemberInternals: Sized {
    /// Returns the number of ordinals that `members` take.
    #[must_use]
    fn ordinals(members: &[Self]) -> usize;

    /// Exchanges the ordinals of the pointers among the `members` of a new struct, so that its texts and data
    /// are stored before its lists and structs. A packed row is read from its start, and only those two are
    /// skipped in one step.
    ///
    /// The members keep their code order, in which fields are printed.
    fn store_texts_first(members: &mut [Self]);

    /// Sets the name in files and output.
    fn set_original_name(&mut self, original: &str);
}

impl MemberInternals for MemberDeclaration {
    fn ordinals(members: &[Self]) -> usize {
        let of_member = |member: &Self| match member {
            Self::Field { .. } => 1,
            Self::Group { members, .. } | Self::Union { members } => Self::ordinals(members),
        };
        members.iter().map(of_member).sum()
    }

    fn store_texts_first(members: &mut [Self]) {
        let (mut ordinals, mut texts, mut subtrees) = (Vec::new(), Vec::new(), Vec::new());
        for member in members {
            let Self::Field { ordinal, value_type, .. } = member else { continue };
            let pointers = match value_type {
                Type::Text | Type::Data => &mut texts,
                Type::List(_) | Type::Struct(_) => &mut subtrees,
                _ => continue,
            };
            ordinals.push(*ordinal);
            pointers.push(ordinal);
        }
        for (ordinal, number) in texts.into_iter().chain(subtrees).zip(ordinals) {
            *ordinal = number;
        }
    }

    fn set_original_name(&mut self, original: &str) {
        if let Self::Field { name, original_name, .. } | Self::Group { name, original_name, .. } = self {
            *original_name = (name != original).then(|| original.into());
        }
    }
}

impl fmt::Display for CollectionDeclaration {
    /// Writes the annotation: `$set`, `$map("language")`.
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Set => write!(out, "$set"),
            Self::Map { key } => write!(out, "$map(\"{key}\")"),
        }
    }
}

/// Collects members in code order, each with whether it is in the unnamed union, which takes the place of its first member.
pub(super) fn with_union(all: impl IntoIterator<Item = (MemberDeclaration, bool)>) -> Vec<MemberDeclaration> {
    let (mut members, mut in_union, mut place) = (Vec::new(), Vec::new(), None);
    for (member, is_in_union) in all {
        if is_in_union {
            place.get_or_insert(members.len());
            in_union.push(member);
        } else {
            members.push(member);
        }
    }
    if let Some(place) = place {
        members.insert(place, MemberDeclaration::Union { members: in_union });
    }
    members
}

impl Schema {
    /// Returns the declaration of this schema.
    ///
    /// Types are in topological order, structs and enums in the order of their names. Ids that are derived from names are left out, and so are
    /// [logical types](Schema::logical).
    #[must_use]
    pub fn to_declaration(&self) -> SchemaDeclaration {
        let id_of = |id, name: &str| (id != names::derived_id(name)).then_some(id);
        let types = self.types.iter().map(|record_type| TypeDeclaration {
            name: self.structure(record_type.structure).name.clone(),
            key: record_type.key.iter().map(|path| self.declared_path(record_type.structure, path)).collect(),
        });
        let structs = self.structs.iter().filter(|definition| !definition.is_group);
        let structs = structs.map(|definition| StructDeclaration {
            id: id_of(definition.id, &definition.name),
            name: definition.name.clone(),
            members: self.members(definition),
        });
        let enums = self.enums.iter().map(|definition| EnumDeclaration {
            id: id_of(definition.id, &definition.name),
            name: definition.name.clone(),
            enumerants: definition.enumerants.clone(),
        });
        SchemaDeclaration { types: types.collect(), structs: structs.collect(), enums: enums.collect() }
    }

    /// Returns the schema without these record types, and without the structs and enums that only they contain.
    pub fn without_types(&self, type_names: &[String]) -> Result<Self, SchemaError> {
        self.with_types(|name| type_names.iter().all(|dropped| dropped != name))
    }

    /// Returns the schema of the record types whose names are chosen, without the structs and enums that only other types contain.
    pub(crate) fn with_types(&self, is_chosen: impl Fn(&str) -> bool) -> Result<Self, SchemaError> {
        let mut declaration = self.to_declaration();
        declaration.types.retain(|declared| is_chosen(names::last_part(&declared.name)));
        Ok(Self::from_declaration(&declaration)?.with_labels(&self.labels))
    }

    /// Returns the names of the fields at each step of `path`, joined by dots.
    pub(crate) fn declared_path(&self, structure: StructIndex, path: &FieldPath) -> String {
        let names: Vec<_> = self.fields_along(structure, path).map(|field| field.name.as_str()).collect();
        names.join(".")
    }

    /// Returns the declaration of a set or map; `None` for any other field.
    pub(super) fn declared_collection(&self, field: &Field) -> Option<CollectionDeclaration> {
        Some(match field.collection.as_ref()? {
            Collection::Set => CollectionDeclaration::Set,
            Collection::Map { key } => {
                let Some(Type::Struct(entry)) = field.value_type().map(Type::innermost) else {
                    unreachable!("the elements of a map are structs")
                };
                CollectionDeclaration::Map { key: self.declared_path(*entry, key) }
            }
        })
    }

    fn members(&self, definition: &StructDefinition) -> Vec<MemberDeclaration> {
        let members =
            definition.fields.iter().map(|field| (self.member(field), field.discriminant.is_some()));
        with_union(members)
    }

    fn member(&self, field: &Field) -> MemberDeclaration {
        let (name, original_name) = (field.name.clone(), field.original_name.clone());
        match &field.kind {
            FieldKind::Group(group) => MemberDeclaration::Group {
                name,
                original_name,
                members: self.members(self.structure(*group)),
            },
            FieldKind::Slot { value_type, default, .. } => MemberDeclaration::Field {
                name,
                original_name,
                references: field.references.clone(),
                collection: self.declared_collection(field),
                ordinal: field.ordinal.expect("every slot has an ordinal"),
                value_type: self.declared_type(value_type),
                default: default.clone(),
            },
        }
    }
}
