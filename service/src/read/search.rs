//! Pages of records: all of them, or those that match a key, words and filters, or contain a value.

use std::net::IpAddr;
use std::sync::Arc;

use hollowcast::internal::prelude::*;
use hollowcast::state::{Row, Table};
use hollowcast_records::filter::{Condition, FilterError, Operator, Query, Selection, conditions_and_words};
use hollowcast_records::internal::address_fields;
use hollowcast_records::{RecordKey, record_json};

use super::answers::RecordPage;
use super::part::refuse_partial;
use super::prepared::{Prepared, TypePlan};
use super::words::Words;
use super::worker::WORK_BYTES;
use super::{Charge, ReadError, RecordQuery, Worker};

/// The largest number of filters, of fields to sort by, and of selected fields.
const MOST: usize = 100;
/// A page ends when its records have so many bytes, which leaves room in the budget for other answers.
const PAGE_BYTES: usize = 8 << 20;

/// A question about the records of a type in one version.
pub(super) struct Search<'v> {
    pub(super) version: &'v Prepared,
    pub(super) plan: &'v TypePlan,
    pub(super) table: &'v Table,
    pub(super) asked: &'v RecordQuery,
    pub(super) worker: &'v Worker,
    /// The most memory in which the filters remember the records that they have reached by references.
    pub(super) verdict_bytes: usize,
}

/// The matches of a search, in their order.
pub(super) struct Compiled<'v> {
    /// The record whose key was entered, if it comes first. `query` does not match it.
    pub(super) named: Option<Row<'v>>,
    pub(super) query: Query<'v>,
}

impl<'v> Search<'v> {
    pub(super) fn new(
        version: &'v Prepared,
        type_name: &str,
        asked: &'v RecordQuery,
        worker: &'v Worker,
    ) -> Result<Self, ReadError> {
        let (plan, table) = version.find(type_name)?;
        refuse_partial(type_name, table.part(), "a list or a search")?;
        let (state, (conditions, _)) =
            (&version.state, conditions_and_words(asked.q.trim()).unwrap_or_default());
        let reached =
            Query::types_reached(state.schema(), plan.index, &conditions[..conditions.len().min(MOST)]);
        let verdict_bytes: usize =
            reached.iter().filter_map(|name| Some(state.held(name)?.len() as usize)).sum();
        // The sizing guide leaves a quarter of the size free, so one such filter fits however large the dataset is.
        if verdict_bytes > WORK_BYTES && verdict_bytes - WORK_BYTES > state.memory_bytes() as usize / 4 {
            return Err(ReadError::Invalid(format!(
                "these filters follow {} references, which needs {} MiB of memory: use fewer such filters, or shorter paths",
                reached.len(),
                verdict_bytes >> 20
            )));
        }
        worker.need(verdict_bytes)?;
        Ok(Self { version, plan, table, asked, worker, verdict_bytes })
    }

    /// Returns the page that was asked for. It ends early if its records take too much memory.
    pub(super) fn page(&self) -> Result<RecordPage, ReadError> {
        let (schema, plan) = (self.version.state.schema(), self.plan);
        let select = fields(&self.asked.select)?;
        let selection = Selection::new(schema, plan.index, &select)?;
        let listing = self.listing()?;
        let (mut records, mut keys) = (Vec::new(), Vec::new());
        let (mut memory, mut bytes, mut lacks_memory) = (Charge::default(), 0, false);
        for row in listing.rows.iter().take(self.asked.limit) {
            let record = record_json(schema, &self.version.plans.printer, &plan.name, *row)?;
            let key = plan.has_key().then(|| RecordKey::of(schema, &plan.name, &record).shown());
            let record = if select.is_empty() { record } else { selection.apply(&record) };
            bytes += record.get().len();
            // The answer copies each record. Even the largest record must fit, or no page could get past it.
            let needed = 2 * record.get().len() + key.as_ref().map_or(0, String::len);
            if records.is_empty() {
                memory = Charge::indivisible(needed)?;
            } else if bytes > PAGE_BYTES || memory.add(needed).is_err() {
                lacks_memory = bytes <= PAGE_BYTES;
                break;
            }
            records.push(record);
            keys.extend(key);
        }
        Ok(RecordPage {
            version: self.version.version(),
            total: self.table.len(),
            matches: listing.matches,
            searched: listing.searched,
            next: self.next(&listing, records.len())?.map(|next| next.to_string()),
            index: listing.index,
            key: schema.key_names(plan.index),
            keys,
            records,
            is_repeatable: listing.matches.is_some() && !lacks_memory,
            _memory: Arc::new(memory),
        })
    }

    /// Tells whether all records match, and no order was asked for.
    pub(super) fn is_list(&self) -> bool {
        self.asked.q.trim().is_empty() && !self.has_own_order()
    }

    /// Tells whether the search asks for an order, which is the innermost first if the records contain a value.
    pub(super) fn has_own_order(&self) -> bool {
        !self.asked.sort.is_empty() || self.asked.containing.is_some() || self.address().is_some()
    }

    /// Compiles the search. Without another order, a record whose key was entered comes first.
    pub(super) fn compile(&self) -> Result<Compiled<'v>, ReadError> {
        let address = self.address();
        let containing = self.asked.containing.as_deref().or(address.as_deref());
        let (query, named) = match address {
            Some(_) => (Query::new(&self.version.state, self.plan.index, &[])?, self.named()),
            None => self.query()?,
        };
        if let Some(text) = containing.filter(|question| question.contains("= ") && !question.contains(" ="))
        {
            let expected = "no space before the value; in a URL, + means a space, so write %2B for a plus";
            return Err(FilterError::Malformed { text: text.to_owned(), expected }.into());
        }
        let mut query = containing.into_iter().try_fold(query, Query::containing)?;
        let named = named.filter(|_| self.asked.sort.is_empty() && self.asked.containing.is_none());
        if let Some(named) = named {
            query = query.and(move |row| !is_same(named, row));
        }
        let query = query.sort_by(&fields(&self.asked.sort)?)?;
        Ok(Compiled { named, query: query.until(self.latest()).asked_by(&self.worker.request) })
    }

    /// Returns the question for the records that contain an address, if the search is one and the type has ranges of them.
    fn address(&self) -> Option<String> {
        let address: IpAddr = self.asked.q.trim().parse().ok().filter(|_| self.asked.containing.is_none())?;
        let field = address_fields(self.version.state.schema(), self.table)?;
        Some(
            Condition {
                field,
                operator: Operator::Equal,
                value: Some(address.to_string()),
                is_quoted: false,
            }
            .to_string(),
        )
    }

    /// Returns the record whose key is the text of the search.
    fn named(&self) -> Option<Row<'v>> {
        let text = Some(self.asked.q.trim()).filter(|text| !text.is_empty())?;
        self.table.get_bytes(&self.plan.key(text).ok()?)
    }

    /// Compiles the text of the search. Also returns the record whose key it is, which matches whatever its texts are.
    fn query(&self) -> Result<(Query<'v>, Option<Row<'v>>), ReadError> {
        let (state, plan, text) = (&*self.version.state, self.plan, self.asked.q.trim());
        let named = self.named();
        let compile = || {
            hollowcast_records::internal::check_search(state.schema(), plan.index, text)?;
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
