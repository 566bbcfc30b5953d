//! The shape of a column: which kinds of value it has, how often, and where first.

use super::label::Declared;
use crate::schema::{DeclaredType, Logical, Type};

/// Maximum number of different members in the objects of a column. Larger objects are really maps.
pub const MAX_MEMBERS: usize = 512;

/// Largest integer up to which a `Float64` represents every integer exactly.
const EXACT_FLOAT: u64 = 1 << 53;

/// The longest first string that a shape keeps, which is enough for a timestamp.
const KEPT_TEXT_BYTES: usize = 64;

/// The place of a value in the files, in reading order.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Place {
    /// Index of the file.
    pub file: u32,
    /// Line in the file, from 1.
    pub line: u64,
}

/// The values of one kind.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Side {
    /// Number of values.
    pub count: u64,
    /// Place of the first value; undefined if there is none.
    pub first: Place,
}

impl Side {
    /// Returns whether there is a value.
    #[must_use]
    pub fn seen(&self) -> bool {
        self.count > 0
    }

    #[inline]
    fn observe(&mut self, place: Place) {
        if self.count == 0 || place < self.first {
            self.first = place;
        }
        self.count += 1;
    }

    pub(super) fn merge(&mut self, other: Self) {
        if other.seen() && (!self.seen() || other.first < self.first) {
            self.first = other.first;
        }
        self.count += other.count;
    }
}

/// The values of a column, or the elements of a list.
///
/// The shapes of the parts of a file, merged in order, equal the shape of the whole file. Memory is allocated only for the first string, the first
/// list, the first object and each new member.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Shape {
    /// `null`, or an empty cell.
    pub null: Side,
    /// `true` or `false`.
    pub boolean: Side,
    /// Integers from -2^63 to 2^64 - 1.
    pub integer: Side,
    /// Integers below 0.
    pub negative: Side,
    /// Integers of 2^63 or more.
    pub large: Side,
    /// Integers that no `Float64` represents exactly.
    pub inexact: Side,
    /// Numbers with a point or an exponent, and integers beyond 64 bits that a `Float64` represents exactly.
    pub float: Side,
    /// Strings.
    pub text: Side,
    /// Strings that an integer field cannot hold: all but those like `"-42"`.
    pub no_integer: Side,
    /// Strings other than `"NaN"`, `"Infinity"` and `"-Infinity"`.
    pub no_float: Side,
    /// Whether values are cells of a CSV file, which have no types of their own. Cells of different kinds are texts.
    pub cells: bool,
    /// The first string that a float field cannot hold: it is none of these three, and no number like `"-4.2e1"`.
    pub(super) no_number: Option<Place>,
    /// Integers beyond 64 bits that no `Float64` represents exactly. They also count as floats.
    pub(super) huge: Side,
    /// Floats that no integer field can hold: all but those like `5.0`.
    pub(super) fraction: Side,
    /// The bits that the integers need besides their signs.
    pub(super) integer_bits: u64,
    /// Whether a float of 32 bits would round one of the floats.
    pub(super) needs_float64: bool,
    pub(super) first_text: Option<Box<str>>,
    pub(super) declared: Option<Box<Declared>>,
    pub(super) list: Option<Box<ListShape>>,
    pub(super) object: Option<Box<ObjectShape>>,
}

/// The lists of a column.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ListShape {
    /// The lists.
    pub side: Side,
    /// The elements of all lists.
    pub element: Shape,
}

/// The objects of a column, or the records of a type.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ObjectShape {
    /// The objects.
    pub side: Side,
    pub(super) members: Vec<Member>,
    pub(super) overflow: Option<(Place, String)>,
    /// For a map, the values of all members.
    pub(super) values: Option<Box<Shape>>,
    /// Whether the members are the columns of a table, which may be more than [`MAX_MEMBERS`].
    is_table: bool,
}

/// A member of the objects of a column.
#[derive(Clone, Debug, PartialEq)]
pub struct Member {
    /// Name in the file.
    pub name: String,
    /// Values of the member.
    pub shape: Shape,
}

impl Shape {
    /// Records a null or an empty cell.
    #[inline]
    pub fn observe_null(&mut self, place: Place) {
        self.null.observe(place);
    }

    /// Records a bool.
    #[inline]
    pub fn observe_bool(&mut self, place: Place) {
        self.boolean.observe(place);
    }

    /// Records an integer with this sign and magnitude.
    ///
    /// # Panics
    ///
    /// Panics if the integer is below -2^63.
    #[inline]
    pub fn observe_integer(&mut self, negative: bool, magnitude: u64, place: Place) {
        self.integer.observe(place);
        self.integer_bits |= magnitude.saturating_sub(negative.into());
        if negative && magnitude > 0 {
            assert!(magnitude <= 1 << 63, "the integer has 64 bits");
            self.negative.observe(place);
        } else if magnitude > i64::MAX as u64 {
            self.large.observe(place);
        }
        if magnitude > EXACT_FLOAT && !is_exact_float(magnitude) {
            self.inexact.observe(place);
        }
    }

    /// Records a number with a point or an exponent.
    #[inline]
    pub fn observe_float(&mut self, place: Place) {
        self.float.observe(place);
        self.fraction.observe(place);
    }

    /// Records a number such as `5.0`. A new field for it has floats, but an existing one may have integers.
    #[inline]
    pub fn observe_whole_float(&mut self, place: Place) {
        self.float.observe(place);
    }

    /// Records an integer beyond 64 bits that no `Float64` represents exactly.
    pub fn observe_huge_integer(&mut self, place: Place) {
        self.huge.observe(place);
        self.float.observe(place);
    }

    /// Records a string.
    #[inline]
    pub fn observe_text(&mut self, text: &str, place: Place) {
        if !self.text.seen() || place < self.text.first {
            self.first_text = (text.len() <= KEPT_TEXT_BYTES).then(|| text.into());
        }
        self.text.observe(place);
        if !is_integer(text) {
            self.no_integer.observe(place);
        }
        if !matches!(text, "NaN" | "Infinity" | "-Infinity") {
            self.no_float.observe(place);
            if self.no_number.is_none_or(|first| place < first) && !is_number(text) {
                self.no_number = Some(place);
            }
        }
    }

    /// Records a list and returns the shape for its elements.
    #[inline]
    pub fn observe_list(&mut self, place: Place) -> &mut Shape {
        let list = self.list.get_or_insert_default();
        list.side.observe(place);
        &mut list.element
    }

    /// Records an object and returns the shape for its members.
    #[inline]
    pub fn observe_object(&mut self, place: Place) -> &mut ObjectShape {
        let object = self.object.get_or_insert_default();
        object.side.observe(place);
        object
    }

    /// Records that a file declares the column as numbers, bools, texts or bytes. A new field gets this type and label, even without a value.
    ///
    /// An existing field keeps its type, and gets no label; one that it has may be widened. The declaration does not count if the column has values
    /// that do not fit it.
    pub fn declare(&mut self, value_type: DeclaredType, label: Option<Logical>, place: Place) {
        let declared = Declared { value_type, label, place };
        match &mut self.declared {
            Some(earlier) => earlier.merge(&declared),
            none => *none = Some(Box::new(declared)),
        }
    }

    /// [Declares](Shape::declare) the column as lists, and returns the shape for their elements. The label is that of a map, or none.
    pub fn declare_list(&mut self, label: Option<Logical>, place: Place) -> &mut Shape {
        self.declare(Type::List(Box::new(Type::Void)), label, place);
        &mut self.list.get_or_insert_default().element
    }

    /// [Declares](Shape::declare) the column as objects, and returns the shape for their members.
    pub fn declare_object(&mut self, place: Place) -> &mut ObjectShape {
        self.declare(Type::Struct(String::new()), None, place);
        self.object.get_or_insert_default()
    }

    /// Returns the lists.
    #[must_use]
    pub fn list(&self) -> Option<&ListShape> {
        self.list.as_deref()
    }

    /// Returns the objects.
    #[must_use]
    pub fn object(&self) -> Option<&ObjectShape> {
        self.object.as_deref()
    }

    /// Adds the values of a later part of the files.
    pub fn merge(&mut self, later: Self) {
        self.null.merge(later.null);
        self.boolean.merge(later.boolean);
        self.integer.merge(later.integer);
        self.negative.merge(later.negative);
        self.large.merge(later.large);
        self.inexact.merge(later.inexact);
        self.float.merge(later.float);
        self.huge.merge(later.huge);
        self.fraction.merge(later.fraction);
        self.integer_bits |= later.integer_bits;
        self.needs_float64 |= later.needs_float64;
        if later.text.seen() && (!self.text.seen() || later.text.first < self.text.first) {
            self.first_text = later.first_text;
        }
        if let Some(declared) = later.declared {
            self.declare(declared.value_type, declared.label, declared.place);
        }
        self.text.merge(later.text);
        self.no_integer.merge(later.no_integer);
        self.no_float.merge(later.no_float);
        self.no_number = self.no_number.into_iter().chain(later.no_number).min();
        self.cells |= later.cells;
        match (&mut self.list, later.list) {
            (Some(list), Some(other)) => {
                list.side.merge(other.side);
                list.element.merge(other.element);
            }
            (list, other) => *list = list.take().or(other),
        }
        match (&mut self.object, later.object) {
            (Some(object), Some(other)) => object.merge_within_record(*other),
            (object, other) => *object = object.take().or(other),
        }
    }
}

/// Methods of [`Shape`] that only Hollowcast's own crates use.
pub trait ObserveDigits {
    /// Records the digits of a float, by which a field with the label `float(32)` may get a wider one.
    fn observe_digits(&mut self, number: &str);
}

impl ObserveDigits for Shape {
    #[inline]
    fn observe_digits(&mut self, number: &str) {
        let is_short = || {
            number.len() <= f32::DIGITS as usize + 1
                && !number.bytes().any(|byte| matches!(byte, b'e' | b'E'))
        };
        if !self.needs_float64 && !is_short() {
            let is_rounded =
                |value: f64| Logical::Float(32).check_number(&Type::Float64, value.to_bits()).is_err();
            self.needs_float64 = number.parse().is_ok_and(is_rounded);
        }
    }
}

impl ObjectShape {
    /// Returns the shape of the `rows` of a table. Its columns must have distinct names, and may be more than [`MAX_MEMBERS`].
    #[must_use]
    pub fn of_table(rows: Side, columns: Vec<Member>) -> Self {
        Self { side: rows, members: columns, is_table: true, ..Self::default() }
    }

    /// Records an object, for example a record.
    #[inline]
    pub fn observe(&mut self, place: Place) {
        self.side.observe(place);
    }

    /// Returns the shape for the member `name`; `None` if it is new and there are [`MAX_MEMBERS`] others.
    ///
    /// `cursor` is 0 for the first member of an object and is updated by each call. If objects have their members in the same order, each call
    /// takes one comparison.
    #[inline]
    pub fn member(&mut self, cursor: &mut usize, name: &str, place: Place) -> Option<&mut Shape> {
        if self.members.get(*cursor).is_none_or(|member| member.name != name) {
            *cursor = self.find(*cursor, name).or_else(|| self.add(name, place))?;
        }
        let at = *cursor;
        *cursor += 1;
        Some(&mut self.members[at].shape)
    }

    /// Returns the members in the order of their first appearance.
    #[must_use]
    pub fn members(&self) -> &[Member] {
        &self.members
    }

    /// Returns the place and name of the first member beyond [`MAX_MEMBERS`].
    #[must_use]
    pub fn overflow(&self) -> Option<(Place, &str)> {
        self.overflow.as_ref().map(|(place, name)| (*place, name.as_str()))
    }

    /// Adds the objects of a later part of the files.
    pub fn merge(&mut self, later: Self) {
        self.side.merge(later.side);
        self.is_table |= later.is_table;
        let mut cursor = 0;
        for member in later.members {
            let place = member.shape.first();
            if let Some(shape) = self.member(&mut cursor, &member.name, place) {
                shape.merge(member.shape);
            }
        }
        if self.overflow.is_none() {
            self.overflow = later.overflow;
        }
    }

    pub(super) fn find(&self, from: usize, name: &str) -> Option<usize> {
        let from = from.min(self.members.len());
        let matches = |member: &Member| member.name == name;
        let after = self.members[from..].iter().position(matches).map(|at| at + from);
        after.or_else(|| self.members[..from].iter().position(matches))
    }

    #[cold]
    fn add(&mut self, name: &str, place: Place) -> Option<usize> {
        if self.members.len() >= MAX_MEMBERS && !self.is_table {
            self.overflow.get_or_insert_with(|| (place, name.to_owned()));
            return None;
        }
        self.members.push(Member { name: name.to_owned(), shape: Shape::default() });
        Some(self.members.len() - 1)
    }
}

impl Shape {
    /// Returns the place of the first value of any kind.
    #[must_use]
    pub fn first(&self) -> Place {
        let first = self.sides().filter(Side::seen).map(|side| side.first).min();
        first.or(self.declared.as_ref().map(|declared| declared.place)).unwrap_or_default()
    }

    /// Iterates over the values by their kinds.
    pub(super) fn sides(&self) -> impl Iterator<Item = Side> {
        let own = [self.null, self.boolean, self.integer, self.float, self.text];
        let below = [self.list().map(|list| list.side), self.object().map(|object| object.side)];
        own.into_iter().chain(below.into_iter().flatten())
    }
}

/// Returns whether a `Float64` represents this integer exactly: it has at most 53 significant bits.
fn is_exact_float(magnitude: u64) -> bool {
    64 - magnitude.leading_zeros() - magnitude.trailing_zeros() <= 53
}

/// Returns whether a text is a number as JSON writes it.
fn is_number(text: &str) -> bool {
    let is_digits = |digits: &str| !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit());
    let (mantissa, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
    let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, "0"));
    is_integer(whole)
        && is_digits(fraction)
        && is_digits(exponent.strip_prefix(['+', '-']).unwrap_or(exponent))
}

/// Returns whether a text is an integer as JSON writes it.
#[inline]
fn is_integer(text: &str) -> bool {
    match text.strip_prefix('-').unwrap_or(text).as_bytes() {
        [b'1'..=b'9', rest @ ..] => rest.iter().all(u8::is_ascii_digit),
        digits => digits == b"0",
    }
}
