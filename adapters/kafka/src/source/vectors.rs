//! Stores new lists of 32-bit floats as `Float32`, which halves the size of embeddings and lets readers copy them in
//! bulk.
//!
//! Scalar floats are `Float64` with the label `float(32)`, which can be widened without changing any value. So are
//! lists that already have a field.

use std::borrow::Cow;
use std::collections::BTreeMap;

use anyhow::Result;
use hollowcast::Schema;
use hollowcast::schema::infer::InferenceOptions;
use hollowcast::schema::{DeclaredType, Logical, Type};

use super::columns;
use super::kind::Kind;
use super::message::refusal;
use super::setup::Topic;

/// The widest elements that any schema so far declares for each list, by columns such as `embedding[]`.
#[derive(Default)]
pub(super) struct Vectors(BTreeMap<String, Elements>);

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Elements {
    Floats,
    Other,
    Doubles,
}

impl Vectors {
    /// Notes the lists in the rows of a kind.
    pub(super) fn note(&mut self, row: &Kind) {
        self.visit(row, &mut String::new());
    }

    fn visit(&mut self, kind: &Kind, path: &mut String) {
        let length = path.len();
        match kind {
            Kind::List(element) => {
                path.push_str("[]");
                let elements = match **element {
                    Kind::Labelled(Logical::Float(32)) => Elements::Floats,
                    Kind::Plain(DeclaredType::Float64) => Elements::Doubles,
                    _ => Elements::Other,
                };
                let widest = self.0.entry(path.clone()).or_insert(elements);
                *widest = elements.max(*widest);
                self.visit(element, path);
            }
            Kind::Map(values) => {
                path.push_str("[].value");
                self.visit(values, path);
            }
            _ => {
                for field in kind.members() {
                    path.truncate(length);
                    path.extend([if length == 0 { "" } else { "." }, &field.name]);
                    self.visit(&field.kind, path);
                }
            }
        }
        path.truncate(length);
    }

    /// Returns the options of a topic with the types of its vectors. A type in `source.columns` prevails.
    ///
    /// Refuses doubles for a list that `known` stores as `Float32`, which would round them, unless it may be widened.
    pub(super) fn options<'t>(&self, topic: &'t Topic, known: &Schema) -> Result<Cow<'t, InferenceOptions>> {
        let mut options = Cow::Borrowed(&topic.options);
        let stored = if self.0.is_empty() { Vec::new() } else { columns::all(known, &topic.type_name) };
        for (column, elements) in &self.0 {
            if topic.options.columns.iter().any(|(given, _)| given == column) {
                continue;
            }
            let value_type = match (elements, stored.iter().find(|(name, _)| name == column)) {
                (Elements::Floats, None) => DeclaredType::Float32,
                (Elements::Doubles, Some((_, Some(Type::Float32)))) if topic.options.widen => {
                    DeclaredType::Float64
                }
                (Elements::Doubles, Some((_, Some(Type::Float32)))) => {
                    return Err(refusal(format!(
                        "topic {}: field {column}: the dataset declares Float32, which would round the doubles of the \
                         schema: set source.widen to make the field Float64",
                        topic.name
                    )));
                }
                _ => continue,
            };
            options.to_mut().columns.push((column.clone(), value_type));
        }
        Ok(options)
    }
}
