//! The tables of a publication, as `catalogue.sql` describes them.

use std::fmt;

use anyhow::{Context, Result};
use serde::Deserialize;
use xxhash_rust::xxh3::Xxh3;

use crate::connection::Connection;
use crate::database::identifier;
use crate::exclusions::Exclusions;

/// A publication with its tables.
#[derive(Debug, Deserialize)]
pub(crate) struct Catalogue {
    /// Changes with everything that can change rows behind the back of the stream.
    #[serde(skip)]
    pub(crate) hash: u128,
    pub(crate) has_all_operations: bool,
    pub(crate) is_via_root: bool,
    #[serde(default)]
    pub(crate) tables: Vec<Table>,
    /// The tables that `exclusions` names. They do not count for the hash.
    #[serde(skip)]
    pub(crate) excluded: Vec<Table>,
    #[serde(skip)]
    pub(crate) exclusions: Exclusions,
}

#[derive(Debug, Deserialize)]
#[allow(clippy::struct_excessive_bools)] // They are independent facts.
pub(crate) struct Table {
    pub(crate) oid: u32,
    pub(crate) schema: String,
    pub(crate) name: String,
    pub(crate) filter: Option<RowFilter>,
    #[serde(default)]
    pub(crate) has_column_list: bool,
    pub(crate) is_partitioned: bool,
    pub(crate) is_partition: bool,
    pub(crate) has_row_security: bool,
    pub(crate) may_use_schema: bool,
    /// The published columns, in the order of the stream.
    pub(crate) columns: Vec<Column>,
    /// The generated columns that are not published, unless there is a column list.
    #[serde(default)]
    pub(crate) generated: Vec<String>,
    /// The table itself, and then its partitions.
    pub(crate) parts: Vec<Part>,
}

/// The row filter of a table. Its SQL cannot be read without a lock on the table.
#[derive(Debug, Deserialize)]
pub(crate) struct RowFilter {
    /// The oid of its row in `pg_publication_rel`.
    pub(crate) entry: u32,
    /// The columns that it uses.
    pub(crate) columns: Vec<String>,
}

#[derive(Debug, Deserialize)]
pub(crate) struct Column {
    pub(crate) name: String,
    /// Its number in the table, which stays if it is renamed.
    #[serde(default, rename = "stamp")]
    pub(crate) number: i16,
    /// The type and its modifier, as the stream states them.
    pub(crate) declared: (u32, i32),
    /// The type of the single values, within all domains and arrays.
    pub(crate) base: u32,
    pub(crate) modifier: i32,
    /// The number of array types around the base type.
    pub(crate) arrays: u32,
    /// Whether commas separate the elements of an array. Those of `box` are separated by semicolons.
    pub(crate) has_commas: bool,
    pub(crate) may_read: bool,
}

#[derive(Debug, Deserialize)]
pub(crate) struct Part {
    #[serde(default)]
    pub(crate) oid: u32,
    /// The name as SQL.
    pub(crate) name: String,
    pub(crate) is_logged: bool,
    /// The replica identity: `d`efault, `i`ndex, `f`ull or `n`othing.
    pub(crate) identity: char,
    /// The columns of the identity's index, or else of the primary key; none if that is deferrable.
    pub(crate) key: Vec<String>,
    /// If there is no key, a unique index that could be the replica identity.
    pub(crate) spare_index: Option<String>,
    /// Whether updates fail with the replica identity `FULL`, because the publication does not have all columns.
    #[serde(default)]
    pub(crate) forbids_full_identity: bool,
}

impl Catalogue {
    /// Reads the catalogue; `None` if the publication does not exist. Locks none of its tables.
    pub(crate) async fn read(connection: &Connection, exclusions: &Exclusions) -> Result<Option<Self>> {
        const UNEXPECTED: &str = "PostgreSQL sent an unexpected catalogue";

        let result = connection.query("EXECUTE catalogue".to_owned()).await?;
        let Some(json) = result.get_bytes(0, 0) else { return Ok(None) };
        let mut catalogue: Self = serde_json::from_slice(json).context(UNEXPECTED)?;
        let mut hash = Xxh3::new();
        hash.update(json);
        for json in (0..result.ntuples()).filter_map(|row| result.get_bytes(row, 1)) {
            let table: Table = serde_json::from_slice(json).context(UNEXPECTED)?;
            if exclusions.contains(&table.schema, &table.name) {
                catalogue.excluded.push(table);
            } else {
                hash.update(json);
                catalogue.tables.push(table);
            }
        }
        Ok(Some(Self { hash: hash.digest128(), exclusions: exclusions.clone(), ..catalogue }))
    }

    pub(crate) async fn is_current(&self, connection: &Connection) -> Result<bool> {
        Ok(Self::read(connection, &self.exclusions).await?.is_some_and(|current| current.hash == self.hash))
    }
}

impl Table {
    pub(crate) fn key(&self) -> &[String] {
        self.parts.first().map_or(&[], |own| &own.key)
    }

    pub(crate) fn quoted(&self) -> String {
        format!("{}.{}", identifier(&self.schema), identifier(&self.name))
    }

    /// Returns the name as SQL that includes partitions. A table that inherits from this one is published by itself.
    pub(crate) fn own_rows(&self) -> String {
        format!("{}{}", if self.is_partitioned { "" } else { "ONLY " }, self.quoted())
    }

    /// Returns the query for the published columns, without the row filter.
    pub(crate) fn select(&self) -> String {
        let columns: Vec<_> = self.columns.iter().map(|column| identifier(&column.name)).collect();
        format!("SELECT {} FROM {}", columns.join(", "), self.own_rows())
    }
}

impl fmt::Display for Table {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{}.{}", self.schema, self.name)
    }
}
