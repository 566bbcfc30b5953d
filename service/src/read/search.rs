//! Pages of records: all of them, or those that match a key, words and filters, or contain a value.

use std::net::IpAddr;
use std::time::Duration;

use hollowcast::internal::prelude::*;
use hollowcast::state::{Row, Table};
use hollowcast_records::filter::{Condition, Operator, Query, Selection, conditions_and_words};
use hollowcast_records::internal::address_fields;
use hollowcast_records::{RecordKey, record_json};

use super::answers::RecordPage;
use super::cursor::Cursor;
use super::part::refuse_partial;
use super::prepared::{Prepared, TypePlan};
use super::words::Words;
use super::{ReadError, RecordQuery};

/// Types with a key and at most so many records are listed by key. Sorting more would take longer than people wait.
const SORTED: u64 = 100_000;
/// The largest number of filters, of fields to sort by, and of selected fields.
const MOST: usize = 100;
/// Additional time for a search that would be wrong if it ended early: a sorted one, or one that skips the matches of earlier pages.
const OVERTIME: Duration = Duration::from_secs(5);

/// Returns a page of the records of a type.
pub(super) fn page(
    version: &Prepared,
    type_name: &str,
    asked: &RecordQuery,
) -> Result<RecordPage, ReadError> {
    let (schema, (plan, _)) = (version.state.schema(), version.find(type_name)?);
    let select = fields(&asked.select)?;
    let selection = Selection::new(schema, plan.index, &select)?;
    let (rows, mut page) = matches(version, type_name, asked)?;
    for row in rows {
        let record = record_json(schema, &version.plans.printer, &plan.name, row)?;
        page.keys.extend(plan.has_key().then(|| RecordKey::of(schema, &plan.name, &record).shown()));
        page.records.push(if select.is_empty() { record } else { selection.apply(&record) });
    }
    Ok(page)
}

/// Returns the rows of a page, and the page without its records.
pub(super) fn matches<'v>(
    version: &'v Prepared,
    type_name: &str,
    asked: &'v RecordQuery,
) -> Result<(Vec<Row<'v>>, RecordPage), ReadError> {
    let (plan, table) = version.find(type_name)?;
    refuse_partial(type_name, table.part(), "a list or a search")?;
    let cursor = asked.after.as_deref().map(str::parse).transpose()?.unwrap_or_default();
    let search = Search { version, plan, table, asked, cursor };
    let is_list = asked.q.trim().is_empty() && asked.sort.is_empty() && asked.containing.is_none();
    if is_list { search.list() } else { search.find() }
}

struct Search<'v> {
    version: &'v Prepared,
    plan: &'v TypePlan,
    table: &'v Table,
    asked: &'v RecordQuery,
    cursor: Cursor,
}

impl<'v> Search<'v> {
    /// Lists all records, which needs no scan.
    fn list(&self) -> Result<(Vec<Row<'v>>, RecordPage), ReadError> {
        let (skipped, limit) = (self.cursor.skipped, self.asked.limit);
        let rows: Vec<Row<'_>> = if self.plan.has_key() && self.table.len() <= SORTED {
            self.version.sorted(self.plan, self.table)?.rows(self.table, skipped).take(limit).collect()
        } else {
            self.table.rows().skip(skipped).take(limit).collect()
        };
        let page = self.empty_page(self.cursor.next(skipped + rows.len(), self.table.len(), None));
        Ok((rows, page))
    }

    /// Finds the matches. Without another order, a record whose key was entered comes first.
    fn find(&self) -> Result<(Vec<Row<'v>>, RecordPage), ReadError> {
        let (RecordQuery { sort, after, limit, deadline, .. }, cursor) = (self.asked, &self.cursor);
        let address = self.address();
        let containing = self.asked.containing.as_deref().or(address.as_deref());
        let (query, named) = match address {
            Some(_) => (Query::new(&self.version.state, self.plan.index, &[])?, self.named()),
            None => self.query()?,
        };
        let mut query = containing.into_iter().try_fold(query, Query::containing)?;
        let first = named.filter(|_| sort.is_empty() && self.asked.containing.is_none());
        if let Some(first) = first {
            query = query.and(move |row| !is_same(first, row));
        }
        let mut rows = Vec::from_iter(first.filter(|_| after.is_none()));
        let shown = cursor.skipped.saturating_add(limit.saturating_sub(rows.len()));
        let must_finish = cursor.skipped > 0 || !sort.is_empty() || containing.is_some();
        let deadline = if must_finish { *deadline + OVERTIME } else { *deadline };
        let query = query.sort_by(&fields(sort)?)?.limit(shown).until(deadline);
        let found = cursor.parts.clone().map_or_else(|| query.find(), |parts| query.scan(parts))?;
        let end = cursor.parts.as_ref().map_or(usize::MAX, |parts| parts.end);
        if must_finish && found.next_part.is_some_and(|next| next < end) {
            return Err(ReadError::TooSlow { searched: found.searched, total: self.table.len() });
        }
        rows.extend(found.rows.iter().skip(cursor.skipped));
        let is_complete = cursor.parts.is_none() && found.next_part.is_none();
        let page = RecordPage {
            matches: is_complete.then_some(found.matches + u64::from(first.is_some())),
            searched: found.searched,
            index: found
                .index
                .map(|index| index.name.clone())
                .or(found.interval_index.map(|index| index.name().to_owned())),
            ..self.empty_page(cursor.next(shown, found.matches, found.next_part))
        };
        Ok((rows, page))
    }

    /// Returns the question for the records that contain an address, if the search is one and the type has ranges of them.
    fn address(&self) -> Option<String> {
        let address: IpAddr = self.asked.q.trim().parse().ok().filter(|_| self.asked.containing.is_none())?;
        let field = address_fields(self.version.state.schema(), self.table)?;
        Some(Condition { field, operator: Operator::Equal, value: Some(address.to_string()) }.to_string())
    }

    /// Returns the record whose key is the text of the search.
    fn named(&self) -> Option<Row<'v>> {
        self.table.get_bytes(&self.plan.key(self.asked.q.trim()).ok()?)
    }

    /// Compiles the text of the search. Also returns the record whose key it is, which matches whatever its texts are.
    fn query(&self) -> Result<(Query<'v>, Option<Row<'v>>), ReadError> {
        let (state, plan, text) = (&*self.version.state, self.plan, self.asked.q.trim());
        let named = self.named();
        let compile = || {
            let (conditions, words) = conditions_and_words(text)?;
            let named = named.filter(|_| conditions.is_empty());
            Ok::<_, ReadError>((
                Query::new(state, plan.index, &bounded(conditions, "filters")?)?,
                words.join(" "),
                named,
            ))
        };
        let (query, words, named) = match compile() {
            // A key may look like a wrong filter.
            Err(_) if named.is_some() => (Query::new(state, plan.index, &[])?, text.to_owned(), named),
            compiled => compiled?,
        };
        let words = Words::new(&words)?;
        if words.is_empty() {
            return Ok((query, named));
        }
        let is_named = move |row| named.is_some_and(|named| is_same(named, row));
        Ok((
            query.and_record(move |row, record| {
                is_named(row) || words.occur_in(state.schema(), plan.structure, record)
            }),
            named,
        ))
    }

    /// Returns a page without records, and with the counts of a search that matches all records.
    fn empty_page(&self, next: Option<Cursor>) -> RecordPage {
        let (schema, total) = (self.version.state.schema(), self.table.len());
        RecordPage {
            version: self.version.version(),
            total,
            matches: Some(total),
            searched: total,
            index: None,
            key: schema.key_names(self.plan.index),
            keys: Vec::new(),
            records: Vec::new(),
            next: next.map(|next| next.to_string()),
            warnings: Vec::new(),
        }
    }
}

fn fields(list: &str) -> Result<Vec<&str>, ReadError> {
    bounded(list.split_terminator(',').collect(), "fields")
}

fn bounded<T>(items: Vec<T>, name: &str) -> Result<Vec<T>, ReadError> {
    match items.len() {
        0..=MOST => Ok(items),
        found => Err(ReadError::Invalid(format!("expected at most {MOST} {name}, found {found}"))),
    }
}

/// Whether two rows of a table are the same.
fn is_same(left: Row<'_>, right: Row<'_>) -> bool {
    left.identity() == right.identity()
}
