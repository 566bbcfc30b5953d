//! Indexes of intervals: sorted runs whose keys are [intervals](super::axis), with [links](super::links).

use std::iter::from_fn;

use smallvec::SmallVec;

use super::axis::{Axis, Point, Probe};
use super::links::Links;
use super::run::Run;
use super::scan::INLINE_RUNS;
use super::{Index, IndexError, IndexField, IndexValue, IntervalDefinition};
use crate::state::index::IndexInternals;
use crate::state::row::PrefetchRow;
use crate::state::{Row, State};

/// Finds the records of one state whose range, network or prefix contains a value.
///
/// Intervals may nest and overlap. The *innermost* match is the one that begins last, and of those the one that ends first. Equal intervals have no
/// particular order. Searches take no lock and do not allocate, except for texts of more than 240 bytes, decimals that are stored as text, and times
/// in another spelling than the stored one. With generated code, use a [`TypedIntervalIndex`](super::TypedIntervalIndex).
///
/// ```no_run
/// use hollowcast::state::IntervalDefinition;
///
/// # async fn example() -> hollowcast::Result<()> {
/// # let dataset = hollowcast::Dataset::open("./data/countries")?;
/// let by_address = IntervalDefinition::between("by_address", "Range", "first", "last");
/// let consumer = hollowcast::Consumer::builder(&dataset).interval_index(by_address).start().await?;
/// let state = consumer.read();
/// if let Some(row) = state.interval_index("by_address").expect("it is declared").get("192.0.2.1")? {
///     println!("{:?}", state.records("Range")?.record(row).get("country")?);
/// }
/// # Ok(())
/// # }
/// ```
#[derive(Debug)]
pub struct IntervalIndex {
    pub(super) definition: IntervalDefinition,
    pub(super) sorted: Index,
    /// Those of each run.
    pub(super) links: Vec<Links>,
}

impl State {
    /// Returns the indexes of intervals, in the order of their declarations.
    #[inline]
    #[must_use]
    pub fn interval_indexes(&self) -> &[IntervalIndex] {
        &self.interval_indexes
    }

    /// Returns the index of intervals `name`, or `None` if the consumer has not declared it.
    #[must_use]
    pub fn interval_index(&self, name: &str) -> Option<&IntervalIndex> {
        self.interval_indexes.iter().find(|index| index.definition.name() == name)
    }
}

impl IntervalIndex {
    /// Returns the declaration of this index.
    #[must_use]
    pub fn definition(&self) -> &IntervalDefinition {
        &self.definition
    }

    /// Returns the fields that must be equal, followed by those that make up an interval.
    #[must_use]
    pub fn fields(&self) -> &[IndexField] {
        self.sorted.fields()
    }

    /// Returns the size of the index in bytes, mapped or on the heap.
    #[must_use]
    pub fn memory_bytes(&self) -> u64 {
        let links = self.links.iter().map(|links| 8 * links.segment.words().len() as u64);
        self.sorted.memory_bytes() + links.sum::<u64>()
    }

    /// Returns the innermost record that contains `value`. Fails if the value does not fit the fields.
    #[inline]
    pub fn get<'v>(&self, value: impl Into<Point<'v>>) -> Result<Option<Row<'_>>, IndexError> {
        self.get_for(&[], value)
    }

    /// Is like [`IntervalIndex::get`], with a value for each field that [must be equal](IntervalDefinition::per).
    #[inline]
    pub fn get_for<'v>(
        &self,
        equal: &[IndexValue<'_>],
        value: impl Into<Point<'v>>,
    ) -> Result<Option<Row<'_>>, IndexError> {
        self.innermost(equal, value.into())
    }

    /// Finds all records that contain `value`, the innermost first. A record with a list is returned for each distinct interval that matches.
    pub fn find<'s, 'v, V: Into<Point<'v>>>(
        &'s self,
        value: V,
    ) -> Result<impl Iterator<Item = Row<'s>> + use<'s, V>, IndexError> {
        self.find_for(&[], value)
    }

    /// Is like [`IntervalIndex::find`], with a value for each field that [must be equal](IntervalDefinition::per).
    pub fn find_for<'s, 'v, V: Into<Point<'v>>>(
        &'s self,
        equal: &[IndexValue<'_>],
        value: V,
    ) -> Result<impl Iterator<Item = Row<'s>> + use<'s, V>, IndexError> {
        let mut probe = Probe::default();
        self.aim(equal, value.into(), &mut probe)?;
        Ok(self.all(probe))
    }

    fn innermost(&self, equal: &[IndexValue<'_>], point: Point<'_>) -> Result<Option<Row<'_>>, IndexError> {
        let mut probe = Probe::default();
        self.aim(equal, point, &mut probe)?;
        let mut best: Option<(&[u8], Row<'_>)> = None;
        for (run, links) in self.runs() {
            let mut entries = begun(run, &probe);
            while let Some((entry, group)) = links.reaching(&run.buckets, entries, &probe)
                && best.is_none_or(|(key, _)| key <= group.key)
            {
                if let Some(row) = run.rows(&self.sorted.table, group).next() {
                    // It arrives while the other runs are searched.
                    row.prefetch();
                    best = Some((group.key, row));
                    break;
                }
                entries = entry - 1;
            }
        }
        Ok(best.map(|(_, row)| row))
    }

    fn all(&self, probe: Probe) -> impl Iterator<Item = Row<'_>> {
        let reaching = |(run, links): (&Run, &Links), entries, probe: &Probe| {
            links.reaching(&run.buckets, entries, probe).map_or(0, |(entry, _)| entry)
        };
        let mut next: SmallVec<u32, INLINE_RUNS> =
            self.runs().map(|both| reaching(both, begun(both.0, &probe), &probe)).collect();
        let groups = from_fn(move || {
            let unfinished = self.runs().zip(&mut next).filter(|(_, entry)| **entry > 0);
            let groups = unfinished.map(|(both, entry)| (both.0.buckets.group(*entry - 1), both, entry));
            let (group, both, entry) = groups.max_by_key(|(group, ..)| group.key)?;
            *entry = reaching(both, *entry - 1, &probe);
            Some(both.0.rows(&self.sorted.table, group))
        });
        groups.flatten()
    }

    #[inline(always)]
    fn aim(&self, equal: &[IndexValue<'_>], point: Point<'_>, probe: &mut Probe) -> Result<(), IndexError> {
        let aimed = self.axis().aim(&self.sorted.plan.schema, equal, point, probe);
        aimed.map_err(|problem| problem.of(self.definition.name()))
    }

    #[inline(always)]
    pub(super) fn axis(&self) -> &Axis {
        self.sorted.plan.axis.as_ref().expect("intervals have an axis")
    }

    #[inline(always)]
    pub(super) fn runs(&self) -> impl Iterator<Item = (&Run, &Links)> {
        self.sorted.runs.iter().zip(&self.links)
    }
}

/// Methods of [`IntervalIndex`] that only Hollowcast's own crates use.
pub trait IntervalRuns {
    /// Returns the number of runs that a search visits.
    #[must_use]
    fn run_count(&self) -> usize;
}

impl IntervalRuns for IntervalIndex {
    fn run_count(&self) -> usize {
        self.sorted.run_count()
    }
}

/// Returns the number of intervals in a run that begin early enough to contain the point.
#[inline(always)]
fn begun(run: &Run, probe: &Probe) -> u32 {
    run.buckets.lower_bound(probe.start_bound())
}
