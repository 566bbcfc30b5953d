//! Matches the shape of a Rust type with a schema, by the names of the fields.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::sync::Arc;

use super::extension::Lacking;
use super::plan::{Form, Node, Plan, REPLACE};
use super::private::Mapped;
use super::scalar::{problem, within};
use super::shape::{Compound, Description, Member, Origin, SOME, Shape, Tagging};
use super::tagged::unreadable_enum;
use crate::schema::logical::JoinLabels;
use crate::schema::{DeclaredType, DefaultValue, Field, Logical, RecordType, Schema, StructIndex, Type};
use crate::wire::element_size;

impl Plan {
    /// Finds the fields of `own` in a record type. Fails if the schema alone shows that its records cannot be read.
    pub(crate) fn new(schema: &Arc<Schema>, stored: &RecordType, own: &Description) -> Mapped<Self> {
        let key: Vec<_> = stored.key.iter().map(|path| schema.holder(stored.structure, path)).collect();
        let mut binder =
            Binder { key: key.iter().map(|(_, field)| *field).collect(), ..Binder::new(schema, own) };
        let root = binder.record(stored)?;
        binder.refuse_unclaimed_fields()?;
        let key: Vec<_> = key.into_iter().map(|(parent, field)| Node::field(schema, parent, field)).collect();
        let declared: Vec<_> = own.key.iter().map(|at| &binder.members[0][*at].name).collect();
        let found: Vec<_> = key.iter().map(|field| &field.name).collect();
        if !declared.is_empty() && declared != found {
            return Err(problem(format_args!(
                "type {} has the key {found:?}, but the struct has {declared:?}; adapt the struct, or {REPLACE}",
                own.name
            )));
        }
        let Binder { members, used, .. } = binder;
        Ok(Self { schema: Arc::clone(schema), root, members, key, used })
    }
}

#[derive(Clone)]
pub(super) struct Binder<'s> {
    pub(super) schema: &'s Schema,
    own: &'s Description,
    /// The fields of the stored key, which the struct need not declare.
    key: Vec<&'s Field>,
    pub(super) members: Vec<Vec<Node>>,
    /// Positions in `members`, so that a type that contains itself is bound once.
    pub(super) known: HashMap<(Origin, StructIndex), usize>,
    /// See [`Plan::used`].
    pub(super) used: BTreeMap<StructIndex, BTreeSet<String>>,
    /// The structs that stand for enums. A variant that they lack is no missing field.
    enums: HashSet<StructIndex>,
    /// The stored fields that serde would not leave to a flattened map.
    pub(super) claimed: HashSet<(StructIndex, &'s str)>,
    /// The flattened members that take all other fields of their struct.
    pub(super) collectors: Vec<(StructIndex, &'static str)>,
    /// Whether the data of a tagged variant is being bound.
    pub(super) is_in_tagged_variant: bool,
    /// While a schema is being extended, the members that its structs and groups lack.
    pub(super) lacking: Option<Vec<Lacking>>,
}

impl<'s> Binder<'s> {
    pub(super) fn new(schema: &'s Schema, own: &'s Description) -> Self {
        Self {
            schema,
            own,
            key: Vec::new(),
            members: Vec::new(),
            known: HashMap::new(),
            used: BTreeMap::new(),
            enums: HashSet::new(),
            claimed: HashSet::new(),
            collectors: Vec::new(),
            is_in_tagged_variant: false,
            lacking: None,
        }
    }

    pub(super) fn record(&mut self, stored: &RecordType) -> Mapped<Node> {
        let place = Node { is_group: true, ..Node::element(Type::Struct(stored.structure), None) };
        self.bind(Shape::Struct((self.own.fields)()), place).map_err(|error| within(error, self.own.name))
    }

    pub(super) fn bind(&mut self, shape: Shape, mut node: Node) -> Mapped<Node> {
        let schema = self.schema;
        node.form = match (&shape, &node.value_type) {
            (Shape::Optional(inner), _) => match self.wrapped(&node) {
                Some(field) => Form::Wrapped(self.bind(shape, field)?.into()),
                None => {
                    Form::Optional(self.bind(inner(), Node { is_nullable: false, ..node.clone() })?.into())
                }
            },
            // Variants share a field, which has the type json if their types differ.
            (Shape::Scalar(Type::Text, None), _) if self.is_in_tagged_variant && is_json(&node) => {
                return Err(problem("the dataset stores json; mark the field #[hollowcast(json)]"));
            }
            (Shape::Scalar(own, label), stored) if converts(own, label.as_ref(), &node) => {
                node.is_exact_if_selected = own.to_string() == schema.type_name(stored)
                    && node.default == DefaultValue::Zero
                    && node.unfilled_width.is_none();
                node.is_exact = node.is_exact_if_selected && node.arm.or(node.some).is_none();
                node.lacking_label = label.clone().filter(|_| *stored == Type::Text && node.label.is_none());
                Form::Scalar
            }
            (Shape::Scalar(own, None), Type::Text) if node.is_map_key && is_number(own) => Form::Digits,
            // Inference stores a `Duration` and a `SystemTime` as serde presents them.
            (
                Shape::Scalar(_, Some(Logical::Duration(_) | Logical::Timestamp { .. })),
                Type::Struct(index),
            ) => {
                let seconds = Member { aliases: &["secs_since_epoch"], ..Member::of::<u64>("secs") };
                let rest = Member { aliases: &["nanos_since_epoch"], ..Member::of::<u32>("nanos") };
                self.structure(&Compound::of::<std::time::Duration>("", vec![seconds, rest]), *index)?
            }
            (Shape::List(element), Type::Data) if element().is_byte() => {
                self.list(element(), &Type::UInt8, &node)?
            }
            (Shape::List(element), Type::Text)
                if element().is_byte() && converts(&Type::Data, None, &node) =>
            {
                Form::Scalar
            }
            (Shape::List(element) | Shape::Set(element), Type::List(stored)) => {
                self.list(element(), stored, &node)?
            }
            (Shape::Map(entry), Type::List(stored)) => self.map(entry, stored)?,
            (Shape::Map(entry), Type::Struct(index)) => {
                let (parent, value) = (schema.structure(*index), entry.members[1].shape);
                let key = self.bind(
                    (entry.members[0].shape)(),
                    Node { is_map_key: true, ..Node::element(Type::Text, None) },
                )?;
                // Null stands for no entry, so `None` cannot be written.
                let fields = parent.fields.iter().map(|field| {
                    Ok(Node { is_nullable: false, ..self.bind(value(), Node::field(schema, parent, field))? })
                });
                let key = Node { is_exact: false, is_exact_if_selected: false, ..key };
                Form::Object(key.into(), fields.collect::<Mapped<_>>()?)
            }
            (Shape::Struct(own) | Shape::Tuple(own) | Shape::Enum(own), Type::Struct(index))
                if self.lacking.is_some() =>
            {
                self.note_lacking(own, matches!(shape, Shape::Enum(_)), *index)?;
                Form::Missing
            }
            (Shape::Struct(own) | Shape::Tuple(own), Type::Struct(index)) => self.structure(own, *index)?,
            (Shape::Enum(own), Type::Struct(index)) => match self.tagged(own, *index)? {
                Some(form) => form,
                None => {
                    self.enums.insert(*index);
                    self.structure(own, *index)?
                }
            },
            (Shape::Tuple(own), Type::List(stored)) => {
                let place = Node::element(Type::clone(stored), node.label.clone());
                self.by_position(
                    own,
                    own.members.iter().map(|it| Node { name: it.name.into(), ..place.clone() }),
                )?
            }
            (Shape::Enum(_), _) if is_json(&node) => {
                return Err(problem("the dataset stores json; mark the field #[hollowcast(json)]"));
            }
            (Shape::Enum(own), _) if own.tagging == Tagging::Untagged && !shape.is_plain_text() => {
                return Err(unreadable_enum("is untagged"));
            }
            (Shape::Enum(_), Type::Text | Type::Enum(_)) => Form::Scalar,
            (Shape::Enum(own), _) if own.tagging == Tagging::PartlyUntagged => {
                return Err(unreadable_enum("has an untagged variant"));
            }
            (Shape::Scalar(_, Some(Logical::Json)), _) => {
                return Err(problem(format_args!(
                    "the dataset stores {}, but the struct has json; publish the column with the logical type \
                     json, adapt the struct, or {REPLACE}",
                    node.type_name(schema)
                )));
            }
            _ => {
                let (stored, own) = (node.type_name(schema), shape.name());
                return Err(problem(format_args!(
                    "the dataset stores {stored}, but the struct has {own}; adapt the struct, or {REPLACE}"
                )));
            }
        };
        Ok(node)
    }

    /// Returns the field that holds an option whose own place cannot be null.
    fn wrapped(&self, node: &Node) -> Option<Node> {
        let Type::Struct(index) = node.value_type else { return None };
        let parent = self.schema.structure(index);
        let [field] = &parent.fields[..] else { return None };
        (!node.is_nullable && field.name == SOME).then(|| Node::field(self.schema, parent, field))
    }

    fn list(&mut self, element: Shape, stored: &Type, list: &Node) -> Mapped<Form> {
        let place =
            Node { is_searched: list.is_searched, ..Node::element(stored.clone(), list.label.clone()) };
        Ok(Form::List(self.bind(element, place)?.into(), element_size(self.schema, stored)))
    }

    /// Binds a map to a list of structs with two fields of any names.
    fn map(&mut self, entry: &Compound, stored: &Type) -> Mapped<Form> {
        let schema = self.schema;
        let parent = match stored {
            Type::Struct(index) if schema.structure(*index).fields.len() == 2 => schema.structure(*index),
            _ => {
                return Err(problem(format_args!(
                    "the dataset stores a list, not a map; use a Vec, or {REPLACE}"
                )));
            }
        };
        let mut places: Vec<_> =
            parent.fields.iter().map(|field| Node::field(schema, parent, field)).collect();
        places.sort_by_key(|place| place.name != "key");
        places[0].is_map_key = true;
        let form = self.by_position(entry, places.into_iter())?;
        Ok(Form::List(
            Node { form, ..Node::element(stored.clone(), None) }.into(),
            element_size(schema, stored),
        ))
    }

    fn by_position(&mut self, own: &Compound, places: impl Iterator<Item = Node>) -> Mapped<Form> {
        let nodes = own.members.iter().zip(places).map(|(member, place)| self.member(member, place));
        let nodes = nodes.collect::<Mapped<_>>()?;
        self.members.push(nodes);
        Ok(Form::Members(self.members.len() - 1))
    }

    fn structure(&mut self, own: &Compound, index: StructIndex) -> Mapped<Form> {
        let at = *self.known.entry((own.origin, index)).or_insert(self.members.len());
        if at < self.members.len() {
            return Ok(Form::Members(at));
        }
        self.members.push(Vec::new());
        for (position, member) in own.members.iter().enumerate() {
            self.used.entry(index).or_default();
            let mut indexed = self.own.indexes.iter().flat_map(|index| index.fields);
            let is_indexed = at == 0 && indexed.any(|field| *field == position);
            let node = match member.is_flattened && !self.has_own_field(member, index) {
                true => self.flattened(member, index)?,
                false => self.field(member, index, is_indexed)?,
            };
            self.members[at].push(node);
        }
        Ok(Form::Members(at))
    }

    /// Binds a member to the fields of a struct that have one of its names.
    pub(super) fn field(&mut self, member: &Member, index: StructIndex, is_indexed: bool) -> Mapped<Node> {
        let (schema, parent) = (self.schema, self.schema.structure(index));
        let mut fields: Vec<&Field> = Vec::new();
        for name in member.names() {
            if fields.iter().all(|known| known.shown_name() != name) {
                fields.extend(parent.fields.iter().find(|field| field.shown_name() == name));
            }
        }
        let Some(&first) = fields.first() else { return self.absent(member, index) };
        self.used.entry(index).or_default().insert(first.shown_name().to_owned());
        self.claimed.extend(fields.iter().map(|&field| (index, field.shown_name())));
        let is_searched = is_indexed || self.key.iter().any(|field| std::ptr::eq(*field, first));
        let mut node = self.member(member, Node { is_searched, ..Node::field(schema, parent, first) })?;
        for place in fields[1..].iter().map(|field| Node::field(schema, parent, field)) {
            let alias = self.or_unreadable(place.clone(), |binder| binder.member(member, place));
            node.aliases.push(alias);
        }
        Ok(node)
    }

    /// Binds a place that perhaps no record uses, and keeps a failure for the records that do.
    pub(super) fn or_unreadable(
        &mut self,
        place: Node,
        bind: impl FnOnce(&mut Self) -> Mapped<Node>,
    ) -> Node {
        let before = self.clone();
        bind(self).unwrap_or_else(|error| {
            *self = before;
            Node { form: Form::Unreadable(error), ..place }
        })
    }

    pub(super) fn member(&mut self, member: &Member, place: Node) -> Mapped<Node> {
        self.bind((member.shape)(), place).map_err(|error| within(error, member.name))
    }

    fn absent(&mut self, member: &Member, parent: StructIndex) -> Mapped<Node> {
        match (member.shape)() {
            _ if member.has_default => {}
            Shape::Optional(_) => {}
            _ => {
                let fields = self.schema.structure(parent).fields.iter();
                let names: Vec<_> = fields.map(Field::shown_name).collect();
                let remedy = "check the name, or use an Option or #[serde(default)]";
                let error = problem(format_args!("the dataset has only the fields {names:?}; {remedy}"));
                return Err(within(error, member.name));
            }
        }
        if !self.enums.contains(&parent) {
            self.used.entry(parent).or_default().insert(member.name.to_owned());
        }
        Ok(Node { name: member.name.into(), is_nullable: true, ..Node::element(Type::Void, None) })
    }
}

/// Tells whether a stored field can hold values of a scalar type. Each value is still checked.
fn converts(own: &DeclaredType, label: Option<&Logical>, stored: &Node) -> bool {
    match (label, &stored.label) {
        (Some(Logical::Duration(_)), found) => matches!(found, Some(Logical::Duration(_))),
        (Some(Logical::Json), _) => is_json(stored),
        (Some(Logical::AnyDecimal), _) if is_number(&stored.value_type) => true,
        (Some(label), Some(found)) if label.joined(found).is_none() => false,
        (_, found) => match (own, &stored.value_type) {
            (Type::Void, Type::Void)
            | (Type::Bool, Type::Bool)
            | (Type::Text, Type::Text | Type::Enum(_))
            | (Type::Data, Type::Data) => true,
            (Type::Data, Type::Text) => matches!(found, Some(Logical::Bytes(_))),
            (own, stored) => is_number(own) && is_number(stored),
        },
    }
}

pub(super) fn is_json(stored: &Node) -> bool {
    stored.value_type == Type::Text && matches!(stored.label, Some(Logical::Json | Logical::JsonText))
}

pub(super) fn is_number<S, E>(value_type: &Type<S, E>) -> bool {
    use Type::{Bool, Data, Enum, List, Struct, Text, Void};
    !matches!(value_type, Void | Bool | Text | Data | Enum(_) | Struct(_) | List(_))
}
