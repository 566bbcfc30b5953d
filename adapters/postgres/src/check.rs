//! What a user asks before the first version and after the last one.

use anyhow::{Context, Result, bail, ensure};
use hollowcast::Schema;
use hollowcast_runtime::feed::SourceContext;

use crate::catalogue::Catalogue;
use crate::connection::Connection;
use crate::database::{Database, Purpose};
use crate::mapping::Mapping;
use crate::problems::{Problem, Server};
use crate::slot::{Slot, mebibytes};

/// The result of [`check`].
#[derive(Debug)]
#[non_exhaustive]
pub struct Findings {
    /// Lines about the types and the slots.
    pub notes: String,
    /// The SQL that is missing, with a comment for each statement; empty if the tables can be published.
    pub missing: String,
}

/// Finds what the database lacks, and slots that no producer uses. Changes nothing.
pub async fn check(database: &Database, context: &SourceContext) -> Result<Findings> {
    let own = Slot::name_of(&context.dataset).await?;
    let connection = Connection::open(database, Purpose::Queries).await?;
    let (server, catalogue) = (Server::read(&connection).await?, Catalogue::read(&connection).await?);
    let mut problems = server.problems(own.as_deref());
    problems.extend(server.problems_of(&database.publication, catalogue.as_ref()));
    let mut notes = String::new();
    if let Some(catalogue) = catalogue.filter(|_| problems.is_empty()) {
        // Only a connection shows whether pg_hba.conf and `max_wal_senders` allow it.
        Connection::open(database, Purpose::Replication).await?;
        let mapping = Mapping::new(&catalogue, &Schema::default(), "", context)?;
        for (table, encoder) in catalogue.tables.iter().zip(&mapping.encoders) {
            notes += &format!(
                "{table} becomes the type {}, with the key {}\n",
                encoder.type_name,
                table.key().join(", ")
            );
        }
    }
    for Slot { name, is_active, retained_bytes, .. } in Slot::all(&connection).await? {
        let retained = mebibytes(retained_bytes);
        if own.as_ref() == Some(&name) {
            notes += &format!("the slot {name} of this dataset retains {retained} of WAL\n");
        } else if !is_active {
            notes += &format!(
                "the slot {name} of another dataset has no producer, and retains {retained} of WAL; if it is orphaned, drop it with --forget {name}\n"
            );
        }
    }
    if !server.limits_slots {
        notes += "while no producer runs, nothing limits the WAL of a slot; set max_slot_wal_keep_size in PostgreSQL\n";
    }
    let statement =
        |Problem { fact, sql }: &Problem| format!("-- {}\n{sql}\n", fact.replace(['\n', '\r'], " "));
    Ok(Findings { notes, missing: problems.iter().map(statement).collect() })
}

/// Drops the slot with this name, or else that of the dataset. Returns a line that says so.
///
/// # Errors
/// The slot is in use, or is not that of a dataset.
pub async fn forget(database: &Database, context: &SourceContext, slot: Option<&str>) -> Result<String> {
    let name = match slot {
        Some(name) => name.to_owned(),
        None => Slot::name_of(&context.dataset).await?.with_context(|| {
            format!(
                "{} does not exist; --check lists the slots of other datasets, and --forget SLOT drops one",
                context.dataset
            )
        })?,
    };
    let connection = Connection::open(database, Purpose::Queries).await?;
    crate::marked::end_abandoned(&connection, &name).await?;
    let found = match (Slot::find(&connection, &name).await?, slot) {
        (Some(found), _) => found,
        (None, None) => return Ok(format!("{} has no slot in {database}\n", context.dataset)),
        (None, Some(_)) => bail!("no dataset has a slot {name} in {database}; --check lists the slots"),
    };
    ensure!(!found.is_active, "the slot {name} is in use; end its producer and the standbys first");
    Slot::remove(&connection, &name).await?;
    Ok(format!("dropped the slot {name}, which retained {} of WAL\n", mebibytes(found.retained_bytes)))
}
