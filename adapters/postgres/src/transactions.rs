//! Puts the messages of `pgoutput` together to transactions.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use anyhow::{Context, Result, ensure};
use hollowcast_runtime::feed::CopyAgain;
use pg_walstream::{ColumnInfo, LogicalReplicationMessage as Message, TupleData};

use crate::catalogue::{Catalogue, Table};
use crate::changes::Change;

/// A larger transaction is not kept in memory; a copy takes its place.
const MAX_TRANSACTION_BYTES: usize = 256 << 20;
/// A message with this prefix forces a version.
const MESSAGE_PREFIX: &str = "hollowcast";

/// The changes of a transaction.
#[derive(Default)]
pub(crate) struct Transaction {
    pub(crate) changes: Vec<Change>,
    pub(crate) bytes: usize,
    /// The number of changes and of messages that force a version.
    pub(crate) writes: u64,
    /// The LSN at which its commit begins, and the time of the commit.
    pub(crate) commit: (u64, i64),
}

pub(crate) struct Transactions {
    catalogue: Arc<Catalogue>,
    /// The indexes of the tables in the catalogue, by their oids.
    tables: HashMap<u32, usize>,
    /// The same for tables and their partitions.
    parts: HashMap<u32, usize>,
    /// The oids of the tables that are left out. They may be newer than the catalogue.
    excluded: HashSet<u32>,
    /// The oid of the table or partition that the next change is in, if the stream has just described it.
    described: Option<u32>,
    open: Option<Transaction>,
}

impl Transactions {
    pub(crate) fn new(catalogue: Arc<Catalogue>) -> Self {
        let tables = catalogue.tables.iter().map(|table| table.oid).zip(0..).collect();
        let parts = catalogue.tables.iter().zip(0..);
        let parts =
            parts.flat_map(|(table, at)| table.parts.iter().map(move |part| (part.oid, at))).collect();
        Self { catalogue, tables, parts, excluded: HashSet::new(), described: None, open: None }
    }

    pub(crate) fn is_open(&self) -> bool {
        self.open.is_some()
    }

    /// Takes the next message. If that completes a transaction, returns it with the LSN of its end.
    pub(crate) fn take(&mut self, message: Message) -> Result<Option<(Transaction, u64)>> {
        match message {
            Message::Begin { .. } => self.open = Some(Transaction::default()),
            Message::Commit { commit_lsn, end_lsn, timestamp, .. } => {
                let commit = (commit_lsn, timestamp);
                return Ok(self.open.take().map(|done| (Transaction { commit, ..done }, end_lsn)));
            }
            Message::Insert { relation_id, tuple } => self.change(relation_id, None, Some(tuple))?,
            Message::Update { relation_id, old_tuple, new_tuple, .. } => {
                self.change(relation_id, old_tuple, Some(new_tuple))?;
            }
            Message::Delete { relation_id, old_tuple, .. } => {
                self.change(relation_id, Some(old_tuple), None)?;
            }
            Message::Truncate { relation_ids, .. } => {
                let is_excluded = relation_ids.iter().all(|oid| self.excluded.contains(oid));
                ensure!(is_excluded, CopyAgain("a table was truncated".to_owned()));
                self.described = None;
            }
            Message::Relation { relation_id, namespace, relation_name, columns, .. } => {
                self.describe(relation_id, &namespace, &relation_name, &columns)?;
            }
            Message::Message { prefix, lsn, .. } if prefix == MESSAGE_PREFIX => match &mut self.open {
                Some(open) => open.writes += 1,
                None => return Ok(Some((Transaction { writes: 1, ..Transaction::default() }, lsn))),
            },
            _ => {}
        }
        Ok(None)
    }

    /// Takes the description that precedes the first change of a table. A partition is described after its table, as whose its changes arrive.
    fn describe(&mut self, oid: u32, schema: &str, name: &str, columns: &[ColumnInfo]) -> Result<()> {
        self.described = Some(oid);
        self.excluded.remove(&oid);
        if let Some(table) = self.parts.get(&oid).map(|at| &self.catalogue.tables[*at]) {
            let fits = states_key(columns, table) && (table.oid != oid || describes(columns, table));
            ensure!(fits, CopyAgain(format!("{table} was altered")));
        } else if self.catalogue.exclusions.contains(schema, name) {
            self.excluded.insert(oid);
        }
        Ok(())
    }

    fn change(&mut self, oid: u32, old: Option<TupleData>, new: Option<TupleData>) -> Result<()> {
        let table = self.tables.get(&oid);
        ensure!(
            table.is_some() || self.excluded.contains(&oid),
            CopyAgain("the publication has a new table".to_owned())
        );
        // A partition that is attached and detached again leaves no trace in the catalogue.
        let is_in_place = self.described.take().is_none_or(|part| self.parts.get(&part) == table);
        ensure!(is_in_place, CopyAgain("a table has a new partition".to_owned()));
        let Some(&table) = table else { return Ok(()) };
        let open = self.open.as_mut().context("PostgreSQL sent a change outside of a transaction")?;
        let cells = |tuple: TupleData| tuple.columns.into_boxed_slice();
        let change = Change { table, old: old.map(cells), new: new.map(cells) };
        let table = &self.catalogue.tables[table];
        let has_all_columns =
            change.old.iter().chain(&change.new).all(|row| row.len() == table.columns.len());
        ensure!(has_all_columns, CopyAgain(format!("{table} was altered")));
        open.bytes += change.bytes();
        open.writes += 1;
        open.changes.push(change);
        ensure!(
            open.bytes <= MAX_TRANSACTION_BYTES,
            CopyAgain(format!("a transaction has more than {} MiB", MAX_TRANSACTION_BYTES >> 20))
        );
        Ok(())
    }
}

/// Returns whether the stream has the columns of the catalogue.
fn describes(columns: &[ColumnInfo], table: &Table) -> bool {
    columns.len() == table.columns.len()
        && columns.iter().zip(&table.columns).all(|(streamed, known)| {
            *streamed.name == *known.name && (streamed.type_id, streamed.type_modifier) == known.declared
        })
}

/// Returns whether the stream states the old key of each change.
fn states_key(columns: &[ColumnInfo], table: &Table) -> bool {
    columns
        .iter()
        .all(|column| column.flags & 1 == 1 || table.key().iter().all(|name| **name != *column.name))
}
