//! What keeps a publication from being followed, and the SQL that mends it.

use std::fmt;

use anyhow::{Context, Result};
use serde::Deserialize;

use crate::catalogue::{Catalogue, Table};
use crate::connection::Connection;
use crate::database::identifier;
use crate::synchronous::Standbys;

const SERVER: &str = "
    SELECT rolname AS role, current_setting('wal_level') = 'logical' AS is_logical, pg_is_in_recovery() AS is_replica,
        rolsuper OR rolreplication OR EXISTS (
            SELECT FROM pg_roles rds WHERE rds.rolname = 'rds_replication' AND pg_has_role(rds.oid, 'MEMBER')) AS may_replicate,
        current_setting('max_slot_wal_keep_size') <> '-1' AS limits_slots,
        current_setting('max_replication_slots')::int AS max_slots, ARRAY(SELECT slot_name FROM pg_replication_slots) AS slots
    FROM pg_roles WHERE rolname = current_user";

/// An obstacle. It is displayed in one line.
pub(crate) struct Problem {
    pub(crate) fact: String,
    /// Words in capitals, such as `TABLE_NAME`, are for the user to fill in. Empty if no SQL helps.
    pub(crate) sql: String,
}

/// The settings of the server and the rights of the role.
#[derive(Deserialize)]
#[allow(clippy::struct_excessive_bools)] // They are independent facts.
pub(crate) struct Server {
    role: String,
    is_logical: bool,
    is_replica: bool,
    may_replicate: bool,
    pub(crate) limits_slots: bool,
    #[serde(skip)]
    standbys: Standbys,
    max_slots: usize,
    slots: Vec<String>,
}

impl Server {
    pub(crate) async fn read(connection: &Connection) -> Result<Self> {
        let server =
            connection.rows(SERVER).await?.pop().context("PostgreSQL does not list the current role")?;
        Ok(Self { standbys: Standbys::read(connection).await?, ..server })
    }

    /// Returns the problems of server and role. `slot` is that of the dataset, if it exists.
    pub(crate) fn problems(&self, slot: Option<&str>) -> Vec<Problem> {
        let mut found = Problems::default();
        found.add(self.is_replica, "the server is a replica: connect to the primary", "");
        found.add(
            !self.is_logical,
            "wal_level is not logical: set it and restart the server (RDS: rds.logical_replication, Cloud SQL: cloudsql.logical_decoding)",
            "ALTER SYSTEM SET wal_level = logical;",
        );
        found.add(
            !self.may_replicate,
            format!("the role {} may not replicate (RDS: grant it rds_replication)", self.role),
            format!("ALTER ROLE {} REPLICATION;", identifier(&self.role)),
        );
        found.add(
            self.slots.iter().filter(|name| Some(name.as_str()) != slot).count() >= self.max_slots,
            "all replication slots are taken: drop one, or raise the limit and restart the server",
            format!("ALTER SYSTEM SET max_replication_slots = {};", self.max_slots + 10),
        );
        found.0.extend(self.standbys.problem());
        found.0
    }

    /// Returns the problems of the publication `name`, whose catalogue is `None` if it does not exist.
    pub(crate) fn problems_of(&self, name: &str, catalogue: Option<&Catalogue>) -> Vec<Problem> {
        let (mut found, quoted) = (Problems::default(), identifier(name));
        let Some(catalogue) = catalogue else {
            let sql = format!(
                "CREATE PUBLICATION {quoted} FOR TABLE TABLE_NAME WITH (publish_via_partition_root);"
            );
            return vec![Problem { fact: format!("the publication {name} does not exist"), sql }];
        };
        let besides = if catalogue.excluded.is_empty() { "" } else { " besides postgres.exclude_tables" };
        found.add(
            catalogue.tables.is_empty(),
            format!("the publication {name} has no tables{besides}"),
            format!("ALTER PUBLICATION {quoted} ADD TABLE TABLE_NAME;"),
        );
        found.add(
            !catalogue.has_all_operations,
            format!("the publication {name} leaves out some kinds of change"),
            format!("ALTER PUBLICATION {quoted} SET (publish = 'insert, update, delete, truncate');"),
        );
        found.add(
            !catalogue.is_via_root && catalogue.tables.iter().any(|table| table.is_partition),
            format!("the publication {name} has partitions instead of their table"),
            format!("ALTER PUBLICATION {quoted} SET (publish_via_partition_root = true);"),
        );
        for table in &catalogue.tables {
            found.of_rights(table, &self.role);
            found.of_key(table, &quoted);
        }
        found.0
    }
}

#[derive(Default)]
struct Problems(Vec<Problem>);

impl Problems {
    fn add(&mut self, is_present: bool, fact: impl Into<String>, sql: impl Into<String>) {
        self.0.extend(is_present.then(|| Problem { fact: fact.into(), sql: sql.into() }));
    }

    fn of_rights(&mut self, table: &Table, role: &str) {
        let quoted = identifier(role);
        self.add(
            !table.may_use_schema,
            format!("the role {role} may not use the schema of {table}"),
            format!("GRANT USAGE ON SCHEMA {} TO {quoted};", identifier(&table.schema)),
        );
        self.add(
            table.columns.iter().any(|column| !column.may_read),
            format!("the role {role} may not read {table}, which postgres.exclude_tables does not name"),
            format!("GRANT SELECT ON {} TO {quoted};", table.quoted()),
        );
        self.add(
            table.has_row_security,
            format!("row security hides rows of {table} from a copy, but not from the stream"),
            format!("ALTER ROLE {quoted} BYPASSRLS;"),
        );
    }

    fn of_key(&mut self, table: &Table, publication: &str) {
        let key = table.key();
        if let Some(index) = table.parts.first().and_then(|own| own.spare_index.as_deref()) {
            return self.add(
                true,
                format!("{table} has no primary key, or a deferrable one, but its unique index {index} can be the key"),
                format!("ALTER TABLE {} REPLICA IDENTITY USING INDEX {};", table.quoted(), identifier(index)),
            );
        }
        if key.is_empty() {
            let fact = format!(
                "{table} has no primary key, or a deferrable one; add one, name the table in postgres.exclude_tables, or drop it from the publication, which can make its updates fail"
            );
            return self.add(
                true,
                fact,
                format!("ALTER TABLE {} ADD PRIMARY KEY (COLUMN_NAME);", table.quoted()),
            );
        }
        self.add(
            key.iter().any(|name| table.columns.iter().all(|column| column.name != *name)),
            format!("the publication lacks a column of the key of {table}, which is left out or generated"),
            format!("ALTER PUBLICATION {publication} DROP TABLE {0}; ALTER PUBLICATION {publication} ADD TABLE {0};", table.quoted()),
        );
        for part in &table.parts {
            let has_key = key.iter().all(|name| part.key.contains(name));
            self.add(
                part.identity == 'n' || (part.identity != 'f' && !has_key),
                format!("the replica identity of {} lacks the key", part.name),
                format!(
                    "ALTER TABLE {} REPLICA IDENTITY {};",
                    part.name,
                    if has_key { "DEFAULT" } else { "FULL" }
                ),
            );
            self.add(
                !part.is_logged,
                format!("{} is an unlogged or foreign table, whose changes are not streamed", part.name),
                format!("ALTER TABLE {} SET LOGGED;", part.name),
            );
        }
    }
}

impl fmt::Display for Problem {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.sql.as_str() {
            "" => out.write_str(&self.fact),
            sql => write!(out, "{}; run `{}`", self.fact, sql.replace('\n', "` and `")),
        }
    }
}

/// Fails if there are problems, and names all of them.
pub(crate) fn refuse(problems: &[Problem]) -> hollowcast::Result<()> {
    let texts: Vec<_> = problems.iter().map(Problem::to_string).collect();
    if texts.is_empty() { Ok(()) } else { Err(crate::invalid(texts.join("; "))) }
}
