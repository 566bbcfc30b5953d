//! What the schema of a message says about its values, in Avro, Protobuf and Kafka Connect alike.

use std::sync::{Arc, OnceLock, Weak};

use hollowcast::schema::infer::{ColumnLabel, ObjectShape, Place, Shape, field_name};
use hollowcast::schema::{DeclaredType, Logical, TimeUnit};
use serde_json::Value;

use super::protobuf::Encoding;
use super::union::Union;

#[derive(Clone, Debug, PartialEq)]
pub(super) enum Kind {
    /// The schema says nothing.
    Unknown,
    Plain(DeclaredType),
    /// Times arrive as counts or as text, and JSON as a string.
    Labelled(Logical),
    /// The digits arrive as bytes. Without a scale, they are in a struct that states it.
    Decimal {
        label: Logical,
        scale: Option<i64>,
    },
    /// A text that is one of these symbols.
    Enum(Arc<[String]>),
    /// Values of which nothing is known. They are stored as JSON, like those of the next two kinds.
    Any,
    /// Values of several types, which arrive as `[index, value]`, or as null.
    Union(Arc<Union>),
    /// A record within itself.
    Again(Link),
    List(Box<Kind>),
    /// The keys are texts.
    Map(Box<Kind>),
    /// Shared, because each use of a named type of Avro clones its kind.
    Struct(Arc<Record>),
}

#[derive(Debug, Default, PartialEq)]
pub(super) struct Record {
    /// In Avro, its name and its aliases, without their namespaces.
    pub(super) names: Vec<String>,
    /// The id of its schema in the registry, if a newer version has a greater one.
    pub(super) id: Option<u32>,
    pub(super) fields: Vec<Field>,
    /// The record before its fields were renamed. It must live on, because a [`Link`] in them may lead to it.
    pub(super) original: Option<Arc<Record>>,
}

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Field {
    pub(super) name: String,
    pub(super) kind: Kind,
    pub(super) is_nullable: bool,
    pub(super) aliases: Vec<String>,
    /// As the JSON in which values arrive; none for null.
    pub(super) default: Option<Vec<u8>>,
    /// Only a field of Protobuf has a number and an encoding.
    pub(super) number: Option<u32>,
    pub(super) encoding: Option<Arc<Encoding>>,
}

/// Leads to a record that was incomplete when it was named. It does not own the record, which contains it.
#[derive(Clone, Debug)]
pub(super) struct Link {
    pub(super) name: Arc<str>,
    target: Arc<OnceLock<Weak<Record>>>,
}

impl Record {
    pub(super) fn field(&self, name: &str) -> Option<&Field> {
        self.fields.iter().find(|field| field.name == name)
    }
}

impl Field {
    pub(super) fn new(name: &str, kind: Kind) -> Self {
        Self {
            name: name.to_owned(),
            kind,
            is_nullable: true,
            aliases: Vec::new(),
            default: None,
            number: None,
            encoding: None,
        }
    }
}

impl Link {
    pub(super) fn new(name: &str) -> Self {
        Self { name: name.into(), target: Arc::default() }
    }

    pub(super) fn lead_to(&self, kind: &Kind) {
        if let Kind::Struct(record) = kind {
            self.target.get_or_init(|| Arc::downgrade(record));
        }
    }

    pub(super) fn kind(&self) -> Kind {
        self.target.get().and_then(Weak::upgrade).map_or(Kind::Any, Kind::Struct)
    }
}

impl PartialEq for Link {
    fn eq(&self, other: &Self) -> bool {
        self.name == other.name
    }
}

/// Returns the strings in an array of a schema.
pub(super) fn texts(array: &Value) -> Vec<String> {
    array.as_array().into_iter().flatten().filter_map(|text| text.as_str().map(str::to_owned)).collect()
}

impl Kind {
    /// Returns the kind for a logical type of Avro, or for a name that Kafka Connect or Debezium gives to a schema.
    pub(super) fn named(name: &str, precision: &Value, scale: &Value) -> Option<Self> {
        use TimeUnit::{Microsecond, Millisecond, Nanosecond};
        let local = |unit| Logical::Timestamp { unit, zone: None };
        let utc = |unit| Logical::Timestamp { unit, zone: Some("UTC".into()) };
        Some(Self::Labelled(match name {
            "decimal" | "org.apache.kafka.connect.data.Decimal" => {
                return Some(Self::decimal(precision, scale));
            }
            "io.debezium.data.VariableScaleDecimal" => {
                return Some(Self::Decimal { label: Logical::AnyDecimal, scale: None });
            }
            "date" | "org.apache.kafka.connect.data.Date" | "io.debezium.time.Date" => Logical::Date,
            "time-millis" | "org.apache.kafka.connect.data.Time" | "io.debezium.time.Time" => {
                Logical::Time(Millisecond)
            }
            "time-micros" | "io.debezium.time.MicroTime" => Logical::Time(Microsecond),
            "io.debezium.time.NanoTime" => Logical::Time(Nanosecond),
            "timestamp-millis" | "org.apache.kafka.connect.data.Timestamp" => utc(Millisecond),
            "timestamp-micros" | "io.debezium.time.ZonedTimestamp" => utc(Microsecond),
            "timestamp-nanos" => utc(Nanosecond),
            "local-timestamp-millis" | "io.debezium.time.Timestamp" => local(Millisecond),
            "local-timestamp-micros" | "io.debezium.time.MicroTimestamp" => local(Microsecond),
            "local-timestamp-nanos" | "io.debezium.time.NanoTimestamp" => local(Nanosecond),
            "io.debezium.time.MicroDuration" => Logical::Duration(Microsecond),
            "io.debezium.time.NanoDuration" => Logical::Duration(Nanosecond),
            "uuid" | "io.debezium.data.Uuid" => Logical::Uuid,
            "io.debezium.data.Json" => Logical::Json,
            _ => return None,
        }))
    }

    fn decimal(precision: &Value, scale: &Value) -> Self {
        // The parameters of Kafka Connect are strings.
        let number = |value: &Value| value.as_i64().or_else(|| value.as_str()?.parse().ok());
        let scale = number(scale).unwrap_or(0);
        let label =
            number(precision).and_then(|precision| format!("decimal({precision},{scale})").parse().ok());
        Self::Decimal { label: label.unwrap_or(Logical::AnyDecimal), scale: Some(scale) }
    }

    /// Returns the kind of a primitive type of Avro or Kafka Connect.
    pub(super) fn primitive(name: &str) -> Option<Self> {
        Some(match name {
            "null" => Self::Unknown,
            "boolean" => Self::Plain(DeclaredType::Bool),
            "int8" => Self::Labelled(Logical::Int(8)),
            "int16" => Self::Labelled(Logical::Int(16)),
            "int" | "int32" => Self::Labelled(Logical::Int(32)),
            "long" | "int64" => Self::Plain(DeclaredType::Int64),
            "float" => Self::Labelled(Logical::Float(32)),
            "double" => Self::Plain(DeclaredType::Float64),
            "string" | "enum" => Self::Plain(DeclaredType::Text),
            "bytes" | "fixed" => Self::Labelled(Logical::Bytes(None)),
            _ => return None,
        })
    }

    /// Reads the schema that the JSON converter of Kafka Connect puts beside each value.
    pub(super) fn of_connect(schema: &Value) -> Result<Self, String> {
        let (name, parameters) = (schema["name"].as_str().unwrap_or_default(), &schema["parameters"]);
        if let Some(kind) = Self::named(name, &parameters["connect.decimal.precision"], &parameters["scale"])
        {
            return Ok(kind);
        }
        Ok(match schema["type"].as_str().unwrap_or_default() {
            "array" => Self::List(Box::new(Self::of_connect(&schema["items"])?)),
            "map" if schema["keys"]["type"] == "string" => {
                Self::Map(Box::new(Self::of_connect(&schema["values"])?))
            }
            "map" => Self::Any,
            "struct" => {
                let fields = schema["fields"].as_array().into_iter().flatten().map(|field| {
                    let name = field["field"].as_str().ok_or("a field of the schema has no name")?;
                    let default = Some(&field["default"]).filter(|default| !default.is_null());
                    Ok(Field {
                        is_nullable: field["optional"] == true,
                        aliases: texts(&field["aliases"]),
                        default: default.map(|default| default.to_string().into_bytes()),
                        ..Field::new(name, Self::of_connect(field)?)
                    })
                });
                Self::of_fields(fields.collect::<Result<_, String>>()?)
            }
            other => {
                Self::primitive(other).ok_or_else(|| format!("the schema has the unknown type {other:?}"))?
            }
        })
    }

    pub(super) fn of_fields(fields: Vec<Field>) -> Self {
        Self::Struct(Arc::new(Record { fields, ..Record::default() }))
    }

    pub(super) fn record(&self) -> Option<Arc<Record>> {
        match self {
            Self::Struct(record) => Some(Arc::clone(record)),
            Self::Again(link) => link.kind().record(),
            _ => None,
        }
    }

    pub(super) fn members(&self) -> &[Field] {
        if let Self::Struct(record) = self { &record.fields } else { &[] }
    }

    /// Returns the kind of a member, which is probably the one at the index `guess`.
    pub(super) fn member(&self, guess: usize, name: &str) -> Option<&Self> {
        let members = self.members();
        members
            .get(guess)
            .into_iter()
            .chain(members)
            .find(|field| field.name == name)
            .map(|field| &field.kind)
    }

    /// Declares all members of a struct.
    pub(super) fn declare_members(&self, object: &mut ObjectShape, place: Place) {
        self.members().iter().for_each(|field| field.kind.declare_member(&field.name, object, place));
        // Inference takes `user_name` for a misspelling of the stored `userName`, unless it sees both.
        for field in self.members() {
            let is_similar = |alias: &&String| field_name(alias) == field_name(&field.name);
            field
                .aliases
                .iter()
                .filter(is_similar)
                .for_each(|it| Self::Unknown.declare_member(it, object, place));
        }
    }

    /// Declares a member of objects, so that it gets its field even if all its values are null.
    pub(super) fn declare_member(&self, name: &str, object: &mut ObjectShape, place: Place) {
        if let Some(shape) = object.member(&mut 0, name, place) {
            self.declare(shape, place);
        }
    }

    fn declare(&self, shape: &mut Shape, place: Place) {
        match self {
            Self::Unknown => {}
            Self::Plain(value_type) => shape.declare(value_type.clone(), None, place),
            Self::Labelled(label) | Self::Decimal { label, .. } => {
                if let Some(value_type) = ColumnLabel::from(label.clone()).stored_type() {
                    shape.declare(value_type, Some(label.clone()), place);
                }
            }
            Self::Enum(_) => shape.declare(DeclaredType::Text, None, place),
            Self::Any | Self::Union(_) | Self::Again(_) => {
                shape.declare(DeclaredType::Text, Some(Logical::Json), place);
            }
            Self::List(element) => element.declare(shape.declare_list(None, place), place),
            Self::Map(values) => {
                let entry = shape.declare_list(Some(Logical::Map), place).declare_object(place);
                Self::Plain(DeclaredType::Text).declare_member("key", entry, place);
                values.declare_member("value", entry, place);
            }
            Self::Struct(_) => self.declare_members(shape.declare_object(place), place),
        }
    }
}
