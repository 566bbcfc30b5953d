//! Compares the answers of an index with a scan of the same state.

use std::collections::BTreeMap;
use std::ops::Bound::{self, Excluded, Included, Unbounded};

use hollowcast::State;
use hollowcast::dynamic::DynamicStruct;
use hollowcast::state::{Index, IndexKind, IndexValue, Row};

use super::choices::Choices;
use super::index_keys::{Column, arguments, keys};
use super::value::Value;

/// An index, and the addresses of the rows that a scan found for each key.
pub(crate) struct Answers<'s> {
    index: &'s Index,
    columns: Vec<Column>,
    scanned: BTreeMap<Vec<Value>, Vec<usize>>,
}

impl<'s> Answers<'s> {
    pub(crate) fn scan(state: &State, index: &'s Index, columns: Vec<Column>) -> Self {
        let (schema, name) = (state.schema(), &index.definition().type_name);
        let structure = schema.record_type(schema.find_type(name).unwrap()).structure;
        let mut scanned = BTreeMap::<_, Vec<_>>::new();
        for row in state.table(name).unwrap().rows() {
            let values = Value::fields(DynamicStruct::new(schema, structure, row.reader())).unwrap();
            for key in keys(&columns, &Vec::from_iter(&values)) {
                scanned.entry(key).or_default().push(address(row));
            }
        }
        Self { index, columns, scanned }
    }

    /// Searches for all keys that exist and for a random one, and for random ranges and prefixes.
    pub(crate) fn check(&self, choices: &mut Choices) {
        for key in self.scanned.keys().chain([&self.any_key(choices)]) {
            self.check_equal(key, self.scanned.get(key).cloned().unwrap_or_default());
        }
        if self.index.definition().kind == IndexKind::Sorted {
            self.check_order(self.index.rows().unwrap(), |_| true, choices);
            let leading = self.any_leading(choices);
            let groups = self.scanned.iter().filter(|(key, _)| key.starts_with(&leading));
            self.check_equal(&leading, groups.flat_map(|(_, rows)| rows.clone()).collect());
            self.check_range(choices);
            self.check_prefix(choices);
        }
    }

    fn check_equal(&self, key: &[Value], expected: Vec<usize>) {
        let found: Vec<_> = self.index.find(&arguments(key)).unwrap().map(address).collect();
        assert_eq!(self.index.get(&arguments(key)).unwrap().map(address), found.first().copied());
        assert_eq!(sorted(found), sorted(expected), "{key:?} in {:?}", self.index.definition());
    }

    fn check_range(&self, choices: &mut Choices) {
        let (low, high) = (self.any_leading(choices), self.any_leading(choices));
        let [from, to]: [Bound<&[Value]>; 2] =
            [&low[..], &high].map(|key| *choices.pick(&[Included(key), Excluded(key), Unbounded]));
        let is_above = |key: &[Value]| match from {
            Included(low) => key[..low.len()] >= *low,
            Excluded(low) => key[..low.len()] > *low,
            Unbounded => key[0] != Value::Null,
        };
        let is_below = |key: &[Value]| match to {
            Included(high) => key[..high.len()] <= *high,
            Excluded(high) => key[..high.len()] < *high,
            Unbounded => true,
        };
        let (low, high) = (arguments(&low), arguments(&high));
        let rows = self.index.range(from.map(|_| &low[..]), to.map(|_| &high[..]));
        let is_nan = |value: &IndexValue<'_>| matches!(value, IndexValue::Float(number) if number.is_nan());
        let has_nan = [(from, &low), (to, &high)]
            .iter()
            .any(|(bound, values)| !matches!(bound, Unbounded) && values.iter().any(is_nan));
        assert_eq!(rows.is_err(), has_nan, "{from:?} to {to:?}");
        if let Ok(rows) = rows {
            self.check_order(rows, |key| is_above(key) && is_below(key), choices);
        }
    }

    fn check_prefix(&self, choices: &mut Choices) {
        let mut prefix = self.any_leading(choices);
        let last = prefix.len() - 1;
        match &mut prefix[last] {
            Value::Text(text) => *text = text.chars().take(choices.below(3)).collect(),
            Value::Data(data) => data.truncate(choices.below(3)),
            _ => {}
        }
        let begins = |key: &[Value]| match (&key[last], &prefix[last]) {
            (Value::Text(text), Value::Text(prefix)) => text.starts_with(prefix),
            (Value::Data(data), Value::Data(prefix)) => data.starts_with(prefix),
            (value, other) => value == other,
        };
        let rows = self.index.starting_with(&arguments(&prefix)).unwrap();
        self.check_order(rows, |key| key[..last] == prefix[..last] && begins(key), choices);
    }

    /// Takes the rows from the front, from the back, or from both ends at random.
    fn check_order(
        &self,
        mut rows: impl DoubleEndedIterator<Item = Row<'s>>,
        matches: impl Fn(&[Value]) -> bool,
        choices: &mut Choices,
    ) {
        let (mut front, mut back, forwards) = (Vec::new(), Vec::new(), *choices.pick(&[0, 50, 100]));
        while let (taken, Some(row)) =
            if choices.chance(forwards) { (&mut front, rows.next()) } else { (&mut back, rows.next_back()) }
        {
            taken.push(address(row));
        }
        let mut found = front.into_iter().chain(back.into_iter().rev());
        for (key, expected) in self.scanned.iter().filter(|(key, _)| matches(key)) {
            let group = found.by_ref().take(expected.len()).collect();
            assert_eq!(sorted(group), sorted(expected.clone()), "{key:?} in {:?}", self.index.definition());
        }
        assert_eq!(found.count(), 0, "more rows in {:?}", self.index.definition());
    }

    fn any_key(&self, choices: &mut Choices) -> Vec<Value> {
        self.columns.iter().map(|column| column.any_value(choices)).collect()
    }

    /// The leading values of a key, which exists about half of the time.
    fn any_leading(&self, choices: &mut Choices) -> Vec<Value> {
        let existing = self.scanned.keys().nth(choices.below(2 * self.scanned.len() + 1));
        let key = existing.cloned().unwrap_or_else(|| self.any_key(choices));
        key[..=choices.below(key.len())].to_vec()
    }
}

fn address(row: Row<'_>) -> usize {
    row.reader().data_section().as_ptr().addr()
}

fn sorted(mut addresses: Vec<usize>) -> Vec<usize> {
    addresses.sort_unstable();
    addresses
}
