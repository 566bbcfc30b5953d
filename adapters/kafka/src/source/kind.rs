//! What the schema of a message says about its values, in Avro and in Kafka Connect alike.

use std::sync::Arc;

use hollowcast::schema::infer::{ColumnLabel, ObjectShape, Place, Shape};
use hollowcast::schema::{DeclaredType, Logical, TimeUnit};
use serde_json::Value;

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
    /// Values of several types, which are stored as JSON.
    Any,
    List(Box<Kind>),
    /// The keys are texts.
    Map(Box<Kind>),
    /// Shared, because each use of a named type of Avro clones its kind.
    Struct(Arc<[(String, Kind)]>),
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
                    Ok((name.to_owned(), Self::of_connect(field)?))
                });
                Self::Struct(fields.collect::<Result<_, String>>()?)
            }
            other => {
                Self::primitive(other).ok_or_else(|| format!("the schema has the unknown type {other:?}"))?
            }
        })
    }

    pub(super) fn members(&self) -> &[(String, Self)] {
        if let Self::Struct(members) = self { members } else { &[] }
    }

    /// Returns the kind of a member, which is probably the one at the index `guess`.
    pub(super) fn member(&self, guess: usize, name: &str) -> Option<&Self> {
        let members = self.members();
        members.get(guess).into_iter().chain(members).find(|(known, _)| known == name).map(|(_, kind)| kind)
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
            Self::Any => shape.declare(DeclaredType::Text, Some(Logical::Json), place),
            Self::List(element) => element.declare(shape.declare_list(None, place), place),
            Self::Map(values) => {
                let entry = shape.declare_list(Some(Logical::Map), place).declare_object(place);
                Self::Plain(DeclaredType::Text).declare_member("key", entry, place);
                values.declare_member("value", entry, place);
            }
            Self::Struct(members) => {
                let object = shape.declare_object(place);
                members.iter().for_each(|(name, kind)| kind.declare_member(name, object, place));
            }
        }
    }
}
