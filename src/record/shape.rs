//! What a Rust type says about itself.

use super::Value;
use super::private::Mapped;
use super::scalar::problem;
use crate::fields_by_type::Need;
use crate::schema::{DeclaredType, Logical, Type};

/// The only field of a struct that holds an option where nothing can be null, as in a list of numbers.
pub(super) const SOME: &str = "some";

/// The structure of a type. Inner shapes are functions, because a type may contain itself.
pub enum Shape {
    /// A single value, with the type and the logical type of a new field.
    Scalar(DeclaredType, Option<Logical>),
    /// A value that may be absent.
    Optional(fn() -> Shape),
    /// Elements in their order.
    List(fn() -> Shape),
    /// Distinct elements.
    Set(fn() -> Shape),
    /// Entries with the members `key` and `value`.
    Map(Compound),
    /// Named fields.
    Struct(Compound),
    /// Fields that are named by their positions.
    Tuple(Compound),
    /// Variants, each with the shape of its data.
    Enum(Compound),
}

impl Shape {
    /// Returns the shape of a variant without data.
    #[must_use]
    pub fn unit() -> Self {
        Self::Scalar(Type::Void, None)
    }

    pub(super) fn is_unit(&self) -> bool {
        matches!(self, Self::Scalar(Type::Void, _))
    }

    pub(super) fn is_byte(&self) -> bool {
        matches!(self, Self::Scalar(Type::UInt8, _))
    }

    /// Tells whether a new field is a text without a logical type.
    pub(super) fn is_plain_text(&self) -> bool {
        match self {
            Self::Enum(variants) => variants.members.iter().all(|variant| (variant.shape)().is_unit()),
            other => matches!(other, Self::Scalar(Type::Text, None)),
        }
    }

    /// Tells whether a schema can keep a set of such values sorted.
    pub(super) fn has_order(&self) -> bool {
        self.is_plain_text()
            || matches!(self, Self::Scalar(own, _) if !matches!(own, Type::Float32 | Type::Float64))
    }

    /// Describes the shape for an error.
    pub(super) fn name(&self) -> String {
        match self {
            Self::Scalar(_, Some(label)) => label.to_string(),
            Self::Scalar(own, None) => own.to_string(),
            Self::Optional(inner) => inner().name(),
            Self::List(_) | Self::Set(_) => "a list".into(),
            Self::Map(_) => "a map".into(),
            Self::Struct(own) | Self::Tuple(own) | Self::Enum(own) => own.origin.0.into(),
        }
    }
}

/// The name of a Rust type, and that of its variant or "".
pub(crate) type Origin = (&'static str, &'static str);

/// The fields or variants of a type.
pub struct Compound {
    pub(super) origin: Origin,
    pub(super) members: Vec<Member>,
    pub(super) tagging: Tagging,
}

/// How the JSON of an enum names its variant. The derive itself stores all enums alike.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Tagging {
    /// By a text, or by the only key of an object.
    External,
    /// By this field, beside those of the variant.
    Internal(&'static str),
    /// By the first of these fields. The second one has the data.
    Adjacent(&'static str, &'static str),
    /// Not at all.
    Untagged,
    /// Only for some variants.
    PartlyUntagged,
}

impl Compound {
    /// Describes `T`, or one of its variants.
    #[must_use]
    pub fn of<T: ?Sized>(variant: &'static str, members: Vec<Member>) -> Self {
        Self { origin: (std::any::type_name::<T>(), variant), members, tagging: Tagging::External }
    }

    /// Sets how the JSON of an enum names its variant.
    #[must_use]
    pub fn tagged(self, tagging: Tagging) -> Self {
        Self { tagging, ..self }
    }

    /// Returns the dotted names of the fields without which no record can be read. `outer` has the structs around this one.
    pub(crate) fn needs(&self, outer: &mut Vec<Origin>) -> Vec<(String, Need)> {
        let mut needs = Vec::new();
        outer.push(self.origin);
        for member in self.flattened().unwrap_or_default() {
            if member.has_default || member.is_flattened || member.names().any(|name| name != member.name) {
                continue;
            }
            let need = match (member.shape)() {
                Shape::Optional(_) => continue,
                // Null reads as no elements.
                Shape::List(_) | Shape::Set(_) | Shape::Map(_) | Shape::Scalar(Type::Data, _) => {
                    Need::Presence
                }
                Shape::Struct(inner) if !outer.contains(&inner.origin) => {
                    let inner = inner.needs(outer).into_iter();
                    needs.extend(inner.map(|(path, need)| (format!("{}.{path}", member.name), need)));
                    Need::Values
                }
                _ => Need::Values,
            };
            needs.push((member.name.to_owned(), need));
        }
        outer.pop();
        needs
    }

    /// Returns the members, with those of flattened structs in their places.
    pub(super) fn flattened(&self) -> Mapped<Vec<Member>> {
        let mut all: Vec<Member> = Vec::new();
        for member in &self.members {
            let inner = match (member.shape)() {
                Shape::Struct(inner) if member.is_flattened => inner.flattened()?,
                _ => vec![*member],
            };
            let is_taken = |name: &&str| all.iter().flat_map(Member::names).any(|known| known == *name);
            if let Some(name) = inner.iter().flat_map(Member::names).find(is_taken) {
                let owner = self.origin.0;
                return Err(problem(format!(
                    "{owner} has the field `{name}` twice; rename one of them, or remove its alias"
                )));
            }
            all.extend(inner);
        }
        Ok(all)
    }
}

/// A field or variant.
#[derive(Clone, Copy)]
pub struct Member {
    /// The name in files and output.
    pub name: &'static str,
    /// Other names that a dataset may have for it.
    pub aliases: &'static [&'static str],
    /// The shape of its values.
    pub shape: fn() -> Shape,
    /// Whether a dataset may lack it.
    pub has_default: bool,
    /// Whether its fields belong to the struct around it in JSON.
    pub is_flattened: bool,
}

impl Member {
    pub(super) fn of<T: Value>(name: &'static str) -> Self {
        Self { name, aliases: &[], shape: T::shape, has_default: false, is_flattened: false }
    }

    /// Iterates over the names, the preferred one first.
    pub(super) fn names(&self) -> impl Iterator<Item = &'static str> {
        std::iter::once(self.name).chain(self.aliases.iter().copied())
    }
}

/// A record type.
#[derive(Clone, Copy)]
pub struct Description {
    /// The name in the dataset.
    pub name: &'static str,
    /// Returns the fields.
    pub fields: fn() -> Compound,
    /// The positions of the key among the fields.
    pub key: &'static [usize],
    /// The indexes that consumers build.
    pub indexes: &'static [IndexDescription],
}

/// An index of a record type.
pub struct IndexDescription {
    /// Equal indexes of two structs have the same name.
    pub name: &'static str,
    /// The positions of its fields.
    pub fields: &'static [usize],
    /// Whether no two records may have the same values.
    pub is_unique: bool,
    /// Whether it finds ranges.
    pub is_sorted: bool,
    /// Whether it is case-insensitive.
    pub ignores_case: bool,
}

impl Description {
    /// Returns the names of the fields at these positions.
    pub(crate) fn names(&self, positions: &[usize]) -> Vec<&'static str> {
        let members = (self.fields)().members;
        positions.iter().map(|at| members[*at].name).collect()
    }
}

/// The attributes that a field of a type may have. The derive checks them at compile time.
#[derive(Clone, Copy)]
pub struct Uses {
    /// `key`.
    pub key: bool,
    /// `index` and `unique`.
    pub index: bool,
    /// `sorted`.
    pub sorted: bool,
}

impl Uses {
    /// For types with several values.
    pub const NONE: Self = Self { key: false, index: false, sorted: false };
    /// For types whose stored text has another order than their values.
    pub const UNORDERED: Self = Self { sorted: false, ..Self::ALL };
    pub(super) const ALL: Self = Self { key: true, index: true, sorted: true };

    pub(super) const fn without_key(self) -> Self {
        Self { key: false, ..self }
    }
}
