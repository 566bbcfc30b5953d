//! Determines the type of a column from its shape, and checks a shape against the type of a field.

use super::label::{ColumnLabel, labelled_misfit};
use super::rejection::Rejection;
use super::shape::{ListShape, ObjectShape, Place, Shape, Side};
use super::{InferenceError, InferenceOptions, MAX_MEMBERS, Observed};
use crate::advice::{Advice, Message, Term};
use crate::schema::{DeclaredType, Logical, Type};

const HUGE: &str = "an integer of more than 64 bits";

/// The kind of all values of a column.
pub(super) enum Kind<'a> {
    /// No value has a type.
    Unknown,
    /// Bools, numbers or texts.
    Scalar(DeclaredType),
    List(&'a ListShape),
    Object(&'a ObjectShape),
}

/// The column that is being examined.
#[derive(Clone)]
pub(super) struct Column<'a> {
    pub(super) observed: &'a Observed<'a>,
    pub(super) options: &'a InferenceOptions,
    pub(super) labels: &'a [(String, ColumnLabel)],
    /// Names of the members that lead from a record to the column; `[]` stands for the elements of a list.
    pub(super) path: Vec<String>,
    /// Names the place of the other value in a conflict, for input that has no files and lines.
    pub(super) name_place: Option<fn(Place) -> String>,
}

/// Values of one kind, with a description for error messages.
type Seen = (Side, &'static str);

/// The values of a column by kind.
struct Kinds {
    boolean: Seen,
    integer: Seen,
    negative: Seen,
    large: Seen,
    inexact: Seen,
    float: Seen,
    text: Seen,
    list: Seen,
    object: Seen,
}

impl Kinds {
    fn of(shape: &Shape) -> Self {
        Self {
            boolean: (shape.boolean, "true or false"),
            integer: (shape.integer, "an integer"),
            negative: (shape.negative, "an integer below 0"),
            large: (shape.large, "an integer of 2^63 or more"),
            inexact: (shape.inexact, "an integer that no Float64 represents exactly"),
            float: (shape.float, "a number with a point or exponent"),
            text: (shape.text, "a string"),
            list: (shape.list().map_or_default(|list| list.side), "a list"),
            object: (shape.object().map_or_default(|object| object.side), "an object"),
        }
    }
}

impl<'a> Column<'a> {
    /// Returns the records themselves, which have an empty path.
    pub(super) fn of_records(
        observed: &'a Observed<'a>,
        options: &'a InferenceOptions,
        labels: &'a [(String, ColumnLabel)],
    ) -> Self {
        Self { observed, options, labels, path: Vec::new(), name_place: None }
    }

    /// Returns the dotted path of the column.
    pub(super) fn name(&self) -> String {
        if self.path.is_empty() { "(record)".into() } else { self.path.join(".").replace(".[]", "[]") }
    }

    pub(super) fn error(&self, place: Place, problem: impl Into<Message>) -> Rejection {
        Rejection::new(problem.into(), |problem| InferenceError::Value {
            file: self.file(place),
            line: place.line.max(1),
            field: self.name(),
            problem,
        })
    }

    fn file(&self, place: Place) -> String {
        self.observed.files.get(place.file as usize).cloned().unwrap_or_default()
    }

    /// Returns the kind of the column's values, or an error with two values of different kinds.
    pub(super) fn kind<'s>(&self, shape: &'s Shape) -> Result<Kind<'s>, Rejection> {
        if let Some(given) = self.given_type(shape)? {
            return Ok(Kind::Scalar(given));
        }
        if let Some(declared) = shape.declared_kind() {
            return Ok(declared);
        }
        if shape.huge.seen() {
            let advice = Advice::ColumnType { column: self.name(), to: Logical::AnyDecimal.to_string() };
            return Err(self.error(
                shape.huge.first,
                Message::new(format!("found {HUGE}: write it as a string, or ")) + advice,
            ));
        }
        let Kinds { boolean, integer, negative, large, inexact, float, text, list, object } =
            Kinds::of(shape);
        let is_seen = |(side, _): &Seen| side.seen();
        let mut number = if is_seen(&float) { (float.0, "a number") } else { integer };
        if is_seen(&float) {
            number.0.merge(integer.0);
        }
        let mut kinds = vec![boolean, number, text, list, object];
        kinds.retain(is_seen);
        let conflict = match kinds.as_slice() {
            [] => return Ok(Kind::Unknown),
            [_] if is_seen(&float) && is_seen(&inexact) => vec![float, inexact],
            [_] if !is_seen(&float) && is_seen(&negative) && is_seen(&large) => vec![negative, large],
            [_] => Vec::new(),
            _ => kinds,
        };
        if !conflict.is_empty() {
            // The cells of a CSV file have no types of their own.
            if shape.cells && is_scalar(shape) {
                return Ok(Kind::Scalar(DeclaredType::Text));
            }
            return Err(self.conflict(shape, conflict));
        }
        Ok(match (shape.list(), shape.object()) {
            (Some(list), _) => Kind::List(list),
            (_, Some(object)) => Kind::Object(object),
            _ if is_seen(&text) => Kind::Scalar(DeclaredType::Text),
            _ if is_seen(&boolean) => Kind::Scalar(DeclaredType::Bool),
            _ if is_seen(&float) => Kind::Scalar(DeclaredType::Float64),
            _ if is_seen(&large) => Kind::Scalar(DeclaredType::UInt64),
            _ => Kind::Scalar(DeclaredType::Int64),
        })
    }

    /// Reports the first values of two different kinds.
    fn conflict(&self, shape: &Shape, mut kinds: Vec<Seen>) -> Rejection {
        kinds.sort_by_key(|(side, _)| side.first);
        let [(first, first_kind), (second, second_kind), ..] = kinds[..] else {
            unreachable!("there are two kinds")
        };
        let first_place = match self.name_place {
            Some(name_place) => name_place(first.first),
            None => format!("{}:{}", self.file(first.first), first.first.line),
        };
        let mut problem = Message::new(format!(
            "{second_kind} here, but {first_kind} in {first_place} ({} against {} values): use one type",
            second.count, first.count
        ));
        problem = problem
            + ", or "
            + if is_scalar(shape) { Advice::ColumnAsText(self.name()) } else { as_json(self.name()) };
        self.error(second.first, problem)
    }

    /// Returns the type without a label that the options give to the column.
    pub(super) fn plain_type(&self) -> Option<&'a DeclaredType> {
        self.options.columns.iter().rfind(|(column, _)| *column == self.name()).map(|(_, given)| given)
    }

    /// Returns the type that the options give to the column. Fails at the first value that this type cannot hold.
    pub(super) fn given_type(&self, shape: &Shape) -> Result<Option<DeclaredType>, Rejection> {
        let label = self.given_label(shape, None);
        let Some(given) = label.as_ref().map_or_else(|| self.plain_type().cloned(), Logical::stored_type)
        else {
            return Ok(None);
        };
        let takes_all = given == Type::Text && (label.is_none() || is_scalar(shape));
        match labelled_misfit(shape, &given, label.as_ref()).filter(|_| !takes_all) {
            Some((side, found)) => {
                let given = label.map_or_else(|| given.to_string(), |label| label.to_string());
                let problem = Message::new(format!("expected {given}, as "))
                    + Term::ColumnOption
                    + format!(" says, found {found}: correct the ")
                    + Term::File
                    + " or the type";
                Err(self.error(side.first, problem))
            }
            None => Ok(Some(given)),
        }
    }

    /// Fails if an object has too many members for a struct.
    pub(super) fn check_members(&self, object: &ObjectShape) -> Result<(), Rejection> {
        let Some((place, member)) = object.overflow() else { return Ok(()) };
        if object.values.is_some() {
            let facts = format!(
                "the objects have too many different members for the struct of the dataset, such as `{member}`: "
            );
            let drop = Advice::DropType(self.observed.type_name.into());
            return Err(self.error(place, Message::new(facts) + drop + " to replace the struct by a map"));
        }
        let problem = format!(
            "the object has more than {MAX_MEMBERS} different members, `{member}` is the next one: \
             use a list of entries, [{{\"key\": …, \"value\": …}}]"
        );
        Err(self.error(place, problem))
    }

    /// Fails if a list contains a null.
    pub(super) fn check_elements(&self, list: &ListShape) -> Result<(), Rejection> {
        let null = list.element.null;
        if !null.seen() {
            return Ok(());
        }
        let advice = as_json(self.name().trim_end_matches("[]").to_owned());
        let problem =
            Message::new("found null in a list: remove it, or ") + advice + " to keep the list as it is";
        Err(Rejection { is_null_in_list: true, ..self.error(null.first, problem) })
    }
}

/// Returns the advice that lets a column take values of any shape.
pub(super) fn as_json(column: String) -> Advice {
    Advice::ColumnType { column, to: Logical::Json.to_string() }
}

/// Returns whether a column has neither lists nor objects, so that all of its values can be stored as text.
pub(super) fn is_scalar(shape: &Shape) -> bool {
    shape.list().is_none() && shape.object().is_none()
}

/// Finds the first values that a field of this type cannot hold.
///
/// Only kinds are checked here; whether an integer is in range or a string is an enumerant is checked when the records are created.
pub(super) fn misfit<S, E>(shape: &Shape, declared: &Type<S, E>) -> Option<Seen> {
    let Kinds { boolean, integer, negative, large, inexact, float, text, list, object } = Kinds::of(shape);
    if shape.huge.seen() && is_number_or_bool(declared) {
        return Some((shape.huge, HUGE));
    }
    // A JSON string may contain a number, but a CSV cell that contains one is not a text.
    let no_integer = if shape.cells { text } else { (shape.no_integer, text.1) };
    let no_number = shape.no_number.map_or_else(Side::default, |first| Side { count: 1, first });
    let no_float = (if shape.cells { shape.no_float } else { no_number }, text.1);
    let fraction = (shape.fraction, float.1);
    let refused: &[Seen] = match declared {
        Type::Void => &[boolean, integer, float, text, list, object],
        Type::Bool => &[integer, float, text, list, object],
        Type::Int8 | Type::Int16 | Type::Int32 | Type::Int64 => {
            &[boolean, fraction, large, no_integer, list, object]
        }
        Type::UInt8 | Type::UInt16 | Type::UInt32 | Type::UInt64 => {
            &[boolean, fraction, negative, no_integer, list, object]
        }
        Type::Float32 => &[boolean, no_float, list, object],
        Type::Float64 => &[boolean, inexact, no_float, list, object],
        Type::Text | Type::Data | Type::Enum(_) if shape.cells => &[list, object],
        Type::Text | Type::Data | Type::Enum(_) => &[boolean, integer, float, list, object],
        Type::List(_) => &[boolean, integer, float, text, object],
        Type::Struct(_) => &[boolean, integer, float, text, list],
    };
    refused.iter().copied().filter(|(side, _)| side.seen()).min_by_key(|(side, _)| side.first)
}

pub(super) fn is_number_or_bool<S, E>(value_type: &Type<S, E>) -> bool {
    !matches!(
        value_type,
        Type::Void | Type::Text | Type::Data | Type::Enum(_) | Type::Struct(_) | Type::List(_)
    )
}
