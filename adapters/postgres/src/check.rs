//! What a user asks before the first version and after the last one.

use anyhow::{Context, Result, bail, ensure};
use futures::FutureExt;
use hollowcast::internal::cache::Memory;
use hollowcast::internal::fleet::Demand;
use hollowcast::internal::format::Tags;
use hollowcast::internal::log::Tail;
use hollowcast::schema::TypeFilter;
use hollowcast::tools::{History, HistoryOptions};
use hollowcast::{ErrorKind, Schema};
use hollowcast_records::internal::describe::fields::VersionFields;
use hollowcast_records::publication::{Checks, Rules};
use hollowcast_runtime::feed::{ChangeSource, Safeguards, SourceContext};

use crate::PostgresSource;
use crate::catalogue::Catalogue;
use crate::connection::Connection;
use crate::database::{Database, Purpose};
use crate::hazards::{failing_writes, omissions};
use crate::lock_table;
use crate::mapping::Mapping;
use crate::problems::{Problem, Server};
use crate::slot::{Slot, mebibytes};
use crate::source::Identified;

/// The result of [`check`].
#[derive(Debug)]
#[non_exhaustive]
pub struct Findings {
    /// Lines about the types and the slots.
    pub notes: String,
    /// The SQL that is missing, with a comment for each statement; empty if the tables can be published.
    pub missing: String,
    /// Why the producer would refuse to continue the dataset with these tables. Their rows are not examined.
    pub refusal: Option<String>,
}

/// Finds what the database lacks, what the producer would refuse, and slots that no producer uses. Changes nothing.
pub async fn check(database: &Database, context: &SourceContext) -> Result<Findings> {
    let own = Slot::name_of(&context.dataset).await?;
    let connection = Connection::open(database, Purpose::Queries).await?;
    let server = Server::read(&connection).await?;
    let catalogue = Catalogue::read(&connection, &database.exclusions).await?;
    let mut problems = server.problems(own.as_deref());
    problems.extend(server.problems_of(&database.publication, catalogue.as_ref()));
    let (mut notes, mut refusal) = (String::new(), None);
    if let Some(catalogue) = &catalogue {
        if problems.is_empty() {
            // Only a connection shows whether pg_hba.conf and `max_wal_senders` allow it.
            let identified = Identified::open(database, "").await?;
            match next_mapping(catalogue, &identified, context).await {
                Ok(mapping) => notes += &types(catalogue, &mapping),
                Err(error) if matches!(error.kind(), ErrorKind::Invalid | ErrorKind::Conflict) => {
                    refusal = Some(Box::pin(Demand::name_in(error, &context.dataset)).await.to_string());
                }
                Err(error) => return Err(error.into()),
            }
            problems = failing_writes(&catalogue.tables);
            problems.extend(lock_table::problem(&connection, catalogue).await?);
        }
        // An excluded table without a key may well be one that is never updated.
        let of_excluded = failing_writes(&catalogue.excluded);
        let lines = omissions(catalogue)
            .into_iter()
            .chain(of_excluded.iter().map(|problem| format!("warning: {problem}")));
        notes.extend(lines.map(|line| line + "\n"));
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
    Ok(Findings { notes, missing: problems.iter().map(statement).collect(), refusal })
}

/// Takes the steps of the producer from the newest version to the schema of a copy.
async fn next_mapping(
    catalogue: &Catalogue,
    server: &Identified,
    context: &SourceContext,
) -> hollowcast::Result<Mapping> {
    let safeguards = Safeguards {
        context: context.clone(),
        checks: Checks::default(),
        rules: Rules::default(),
        wording: |_| String::new(),
        set_policy: Box::new(|| async { Ok(()) }.boxed()),
    };
    let types = TypeFilter::only::<&str>([]);
    let options = HistoryOptions { memory: Memory::Heap, types, ..HistoryOptions::default() };
    let entry = Tail::new(context.dataset.clone()).find().await?.map(|tail| tail.entry.clone());
    let entry = entry.filter(|entry| entry.latest.is_some());
    let mut history = None;
    let newest = match entry {
        Some(_) => History::open_with(&context.dataset, options)
            .await
            .map(|opened| Some(history.insert(opened).newest())),
        None => Ok(None),
    };
    let Some((newest, entry)) = safeguards.continued(newest, PostgresSource::NAME)?.zip(entry) else {
        let mapping = Mapping::new(catalogue, (&Schema::default(), &Tags::new()), context)?;
        safeguards.with_references(mapping.schema.clone())?;
        return Ok(mapping);
    };
    server.may_continue(newest, context)?;
    let unfilled = VersionFields::read(&context.dataset, &entry, entry.latest_version()).await?.unfilled;
    let mapping = Mapping::after(newest, &unfilled, catalogue, context)?;
    safeguards.judge_schema(newest, &unfilled, &safeguards.with_references(mapping.schema.clone())?)?;
    Ok(mapping)
}

/// Returns a line for each type, and one for the fields without a column.
fn types(catalogue: &Catalogue, mapping: &Mapping) -> String {
    let mut lines = String::new();
    for (table, encoder) in catalogue.tables.iter().zip(&mapping.encoders) {
        let key = table.key().join(", ");
        lines += &format!("{table} becomes the type {}, with the key {key}\n", encoder.type_name);
    }
    if mapping.lacking.has_fields() {
        let fields = Vec::from_iter(mapping.lacking.names()).join(",");
        lines += &format!("these fields have no column, and are null: {fields}\n");
    }
    lines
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
