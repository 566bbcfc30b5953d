//! Plans for the canonical copy, compiled from a schema.
//!
//! The members (arms) of a union share words with each other and with the fields around them. So a struct is copied through **masks**: for each data
//! word, the bits of its live fields. Fields outside unions are always live, and so are the discriminants and the fields of the arm that is set. All
//! other bits stay zero.

use std::collections::BTreeMap;

use crate::schema::{Field, FieldKind, FieldPath, Logical, Schema, StructDefinition, StructIndex, Type};

use super::ElementSize;
use super::order::ListOrder;
use super::slot::{data_bits, element_size};

/// Copies records into canonical form. Compiled from a schema.
#[derive(Clone, Debug)]
pub struct CopyPlans {
    /// A plan for each struct of the schema, at the same index. Those of groups are empty.
    pub(super) structs: Vec<StructPlan>,
    /// Whether the schema has sets or maps, whose order depends on the spelling of their keys.
    pub(super) has_collections: bool,
}

/// The plan for a struct.
#[derive(Clone, Debug, Default)]
#[allow(clippy::struct_excessive_bools, reason = "each enables another shortcut")]
pub(super) struct StructPlan {
    pub(super) name: Box<str>,
    /// The bits of each data word that belong to no field.
    pub(super) unknown: Box<[u64]>,
    /// Whether all fields are always live and each pointer word has a field. Sections can then be copied without masks.
    pub(super) is_plain: bool,
    /// Whether it is plain, and each bit of its data belongs to a field of which all values are valid.
    pub(super) accepts_any_bits: bool,
    /// Whether each pointer word has one field, which is always live.
    pub(super) has_plain_pointers: bool,
    /// Whether these fields are all texts without a label.
    pub(super) has_only_texts: bool,
    /// Its unions, if they are all of this simple kind.
    pub(super) optionals: Option<Box<[Optional]>>,
    pub(super) members: Members,
    /// The fields of each pointer word; several if they are arms of a union.
    pub(super) slots: Box<[Box<[PointerField]>]>,
}

/// Data fields that are live at the same time: the fields of a struct outside its unions, or those of an arm.
#[derive(Clone, Debug, Default)]
pub(super) struct Members {
    /// The data word of the first mask.
    pub(super) first_word: u16,
    /// The live bits of each data word.
    pub(super) masks: Box<[u64]>,
    pub(super) enums: Box<[EnumField]>,
    pub(super) labelled: Box<[LabelledNumber]>,
    pub(super) unions: Box<[UnionPlan]>,
}

/// A union of a struct or group.
#[derive(Clone, Debug)]
pub(super) struct UnionPlan {
    /// The dotted name of its group; empty for the union of the struct itself.
    pub(super) name: Box<str>,
    /// Offset in units of 16 bits.
    pub(super) discriminant: u32,
    /// The arms by discriminant value.
    pub(super) arms: Box<[Members]>,
}

/// A union of an arm without data and an arm with one word of data that needs no check, as an optional number is.
#[derive(Clone, Copy, Debug)]
pub(super) struct Optional {
    /// Offset in units of 16 bits.
    pub(super) discriminant: u32,
    /// The word and the bits of the second arm.
    pub(super) word: u32,
    pub(super) mask: u64,
}

impl Optional {
    fn of(union: &UnionPlan) -> Option<Self> {
        let is_simple =
            |arm: &Members| arm.enums.is_empty() && arm.labelled.is_empty() && arm.unions.is_empty();
        let [absent, present] = &*union.arms else { return None };
        let ([], &[mask]) = (&*absent.masks, &*present.masks) else { return None };
        is_simple(present).then_some(Self {
            discriminant: union.discriminant,
            word: present.first_word.into(),
            mask,
        })
    }
}

/// A field of an enum type.
#[derive(Clone, Debug)]
pub(super) struct EnumField {
    pub(super) name: Box<str>,
    /// Offset in units of 16 bits.
    pub(super) offset: u32,
    pub(super) default: u16,
    pub(super) enumerants: u32,
}

/// A field of 64 bits whose label limits its values.
#[derive(Clone, Debug)]
pub(super) struct LabelledNumber {
    pub(super) name: Box<str>,
    pub(super) word: u32,
    pub(super) default: u64,
    pub(super) value_type: Type,
    pub(super) label: Logical,
}

/// A pointer field. It is live if all its conditions hold.
#[derive(Clone, Debug)]
pub(super) struct PointerField {
    pub(super) name: Box<str>,
    /// The union arms that contain the field, outermost first.
    pub(super) conditions: Box<[Condition]>,
    pub(super) pointee: Pointee,
}

/// The condition that the discriminant at an offset has a value.
#[derive(Clone, Copy, Debug)]
pub(super) struct Condition {
    pub(super) discriminant: u32,
    pub(super) value: u16,
}

/// The type of a pointer's target.
#[derive(Clone, Debug)]
pub(super) enum Pointee {
    Text,
    Data,
    LabelledText(Logical),
    LabelledData(Logical),
    Struct(StructIndex),
    List(Elements),
    /// A set or map, and the order of its elements.
    Collection(Elements, ListOrder),
}

/// The type of the elements of a list.
#[derive(Clone, Debug)]
pub(super) enum Elements {
    /// Data of this size. All values are valid.
    Plain(ElementSize),
    /// Enum values below this number.
    Enum(u32),
    /// Numbers of 64 bits whose label limits their values.
    Labelled(Type, Logical),
    Pointers(Box<Pointee>),
    Structs(StructIndex),
}

impl Elements {
    /// Returns the size of an element. The widths of structs are left at 0.
    pub(super) fn size(&self) -> ElementSize {
        match self {
            Self::Plain(size) => *size,
            Self::Enum(_) => ElementSize::TwoBytes,
            Self::Labelled(..) => ElementSize::EightBytes,
            Self::Pointers(_) => ElementSize::Pointer,
            Self::Structs(_) => ElementSize::Composite { data_words: 0, pointer_words: 0 },
        }
    }
}

impl CopyPlans {
    /// Compiles plans for all structs of `schema`.
    #[must_use]
    pub fn new(schema: &Schema) -> Self {
        let has_collection = |parent: &StructDefinition| {
            let is_map = |field| schema.logical(parent, field) == Some(&Logical::Map);
            parent.fields.iter().any(|field| field.collection.is_some() || is_map(field))
        };
        Self {
            structs: schema.structs().iter().map(|definition| StructPlan::new(schema, definition)).collect(),
            has_collections: schema.structs().iter().any(has_collection),
        }
    }
}

impl StructPlan {
    fn new(schema: &Schema, definition: &StructDefinition) -> Self {
        // Each group is as wide as its struct, and a wide table has thousands.
        if definition.is_group {
            return Self::default();
        }
        let mut collector = Collector {
            schema,
            known: vec![0; usize::from(definition.data_words)],
            slots: vec![Vec::new(); usize::from(definition.pointer_words)],
        };
        let mut open = Open::default();
        collector.collect(definition, &Scope::default(), &mut open);
        let members = open.close();
        let has_plain_pointers =
            collector.slots.iter().all(|fields| matches!(&fields[..], [only] if only.conditions.is_empty()));
        let is_plain = members.unions.is_empty() && has_plain_pointers;
        let has_checks = !members.enums.is_empty() || !members.labelled.is_empty();
        Self {
            name: definition.name.as_str().into(),
            unknown: collector.known.iter().map(|known| !known).collect(),
            is_plain,
            accepts_any_bits: is_plain
                && !has_checks
                && collector.known.iter().all(|known| *known == u64::MAX),
            has_plain_pointers,
            has_only_texts: has_plain_pointers
                && collector.slots.iter().flatten().all(|field| matches!(field.pointee, Pointee::Text)),
            optionals: members.unions.iter().map(Optional::of).collect(),
            members,
            slots: collector.slots.into_iter().map(Vec::into_boxed_slice).collect(),
        }
    }
}

/// The group of a field and the union arms around it.
#[derive(Clone, Default)]
struct Scope {
    name: String,
    conditions: Vec<Condition>,
}

impl Scope {
    fn name_of(&self, field: &Field) -> String {
        if self.name.is_empty() { field.name.clone() } else { format!("{}.{}", self.name, field.name) }
    }

    fn group(&self, field: &Field) -> Self {
        Self { name: self.name_of(field), conditions: self.conditions.clone() }
    }

    fn arm(&self, condition: Condition) -> Self {
        Self { name: self.name.clone(), conditions: [&self.conditions[..], &[condition]].concat() }
    }
}

/// [`Members`] under construction.
#[derive(Default)]
struct Open {
    /// By their words. A wide table has thousands of arms, each of which uses one word.
    masks: BTreeMap<usize, u64>,
    enums: Vec<EnumField>,
    labelled: Vec<LabelledNumber>,
    unions: Vec<UnionPlan>,
}

impl Open {
    fn close(self) -> Members {
        let first = self.masks.first_key_value().map_or(0, |(word, _)| *word);
        let end = self.masks.last_key_value().map_or(first, |(word, _)| word + 1);
        Members {
            first_word: first as u16,
            masks: (first..end).map(|word| self.masks.get(&word).copied().unwrap_or(0)).collect(),
            enums: self.enums.into(),
            labelled: self.labelled.into(),
            unions: self.unions.into(),
        }
    }
}

/// Collects the fields of a struct and its groups.
struct Collector<'s> {
    schema: &'s Schema,
    known: Vec<u64>,
    slots: Vec<Vec<PointerField>>,
}

impl Collector<'_> {
    /// Adds the fields of a struct or group to `open`.
    fn collect(&mut self, definition: &StructDefinition, scope: &Scope, open: &mut Open) {
        for field in definition.fields.iter().filter(|field| field.discriminant.is_none()) {
            self.field(definition, field, scope, open);
        }
        if let Some(discriminant) = definition.discriminant_offset {
            self.data(discriminant, 16, open);
            let arms = self.arms(definition, discriminant, scope);
            open.unions.push(UnionPlan { name: scope.name.as_str().into(), discriminant, arms });
        }
    }

    fn arms(&mut self, definition: &StructDefinition, discriminant: u32, scope: &Scope) -> Box<[Members]> {
        let mut fields: Vec<_> =
            definition.fields.iter().filter_map(|field| Some((field.discriminant?, field))).collect();
        fields.sort_by_key(|(value, _)| *value);
        let arm = |(value, field): (u16, &Field)| {
            let mut open = Open::default();
            self.field(definition, field, &scope.arm(Condition { discriminant, value }), &mut open);
            open.close()
        };
        fields.into_iter().map(arm).collect()
    }

    fn field(&mut self, parent: &StructDefinition, field: &Field, scope: &Scope, open: &mut Open) {
        let (offset, value_type, default) = match &field.kind {
            FieldKind::Group(group) => {
                return self.collect(self.schema.structure(*group), &scope.group(field), open);
            }
            FieldKind::Slot { offset, value_type, default } => (*offset, value_type, default),
        };
        let label = self.schema.logical(parent, field);
        if let Some(width) = data_bits(value_type) {
            self.data(offset, width, open);
            open.labelled.extend(label.map(|label| {
                LabelledNumber {
                    // The value of an optional group has no name of its own in files.
                    name: if field.name == "value" && parent.is_group {
                        scope.name.clone()
                    } else {
                        scope.name_of(field)
                    }
                    .into(),
                    word: offset,
                    default: default.bits(),
                    value_type: value_type.clone(),
                    label: label.clone(),
                }
            }));
        } else {
            let conditions = scope.conditions.as_slice().into();
            let pointee = self.pointee_of(field, value_type, label);
            let name = scope.name_of(field).into();
            self.slots[offset as usize].push(PointerField { name, conditions, pointee });
        }
        if let Type::Enum(index) = value_type {
            let enumerants = self.schema.enumeration(*index).enumerants.len() as u32;
            let default = default.bits() as u16;
            open.enums.push(EnumField { name: scope.name_of(field).into(), offset, default, enumerants });
        }
    }

    fn data(&mut self, offset: u32, width: u32, open: &mut Open) {
        if width > 0 {
            let first_bit = u64::from(offset) * u64::from(width);
            let bits = (u64::MAX >> (64 - width)) << (first_bit % 64);
            *open.masks.entry((first_bit / 64) as usize).or_default() |= bits;
            self.known[(first_bit / 64) as usize] |= bits;
        }
    }

    fn pointee_of(&self, field: &Field, value_type: &Type, label: Option<&Logical>) -> Pointee {
        if let Type::List(element) = value_type
            && let Some(order) = ListOrder::of(self.schema, field, element)
        {
            return Pointee::Collection(self.elements(element, label), order);
        }
        self.pointee(value_type, label)
    }

    fn pointee(&self, value_type: &Type, label: Option<&Logical>) -> Pointee {
        match value_type {
            Type::Text => label.cloned().map_or(Pointee::Text, Pointee::LabelledText),
            Type::Data => label.cloned().map_or(Pointee::Data, Pointee::LabelledData),
            Type::Struct(index) => Pointee::Struct(*index),
            Type::List(element) => match (&**element, label) {
                (Type::Struct(entry), Some(Logical::Map)) => {
                    let order = ListOrder::entries(self.schema, *entry, &FieldPath(vec![0]));
                    Pointee::Collection(Elements::Structs(*entry), order)
                }
                _ => Pointee::List(self.elements(element, label)),
            },
            data => unreachable!("{data:?} lies in the data section"),
        }
    }

    fn elements(&self, element: &Type, label: Option<&Logical>) -> Elements {
        match element {
            Type::Struct(index) => Elements::Structs(*index),
            Type::Enum(index) => Elements::Enum(self.schema.enumeration(*index).enumerants.len() as u32),
            Type::Text | Type::Data | Type::List(_) => {
                Elements::Pointers(Box::new(self.pointee(element, label)))
            }
            data => match label {
                Some(label) => Elements::Labelled(data.clone(), label.clone()),
                None => Elements::Plain(element_size(self.schema, data)),
            },
        }
    }
}
