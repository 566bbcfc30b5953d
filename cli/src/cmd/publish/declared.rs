//! What `publish` does only for the producers in other languages (docs/internals/agent.md).

use std::path::Path;
use std::{env, fs, io};

use anyhow::{Context, Result};
use hollowcast::internal::fleet::Demand;
use hollowcast::internal::loader::Chain;
use hollowcast::internal::prelude::*;
use hollowcast::internal::unfilled::{FieldsByType, filled_fields};
use hollowcast::{ErrorKind, State, Version};
use hollowcast_records::internal::Declarations;
use hollowcast_records::publication::Draft;

use super::Publish;
use crate::arguments::Common;
use crate::cmd::generate::declaration_lines;
use crate::exit::{self, Usage};
use crate::output::{message, print};
use crate::session::Session;

pub(super) fn read_declarations(path: &Path) -> Result<Declarations> {
    let text =
        if path == Path::new("-") { io::read_to_string(io::stdin()) } else { fs::read_to_string(path) };
    let name = path.display().to_string();
    Ok(Declarations::parse(&name, &text.with_context(|| format!("cannot read {name}"))?)?)
}

/// Reads the variable with which an operator allows lost fields, because the old build in a rollback cannot get an option.
pub(super) fn variable_allows_missing() -> Result<bool, Usage> {
    match env::var("HOLLOWCAST_ALLOW_MISSING").unwrap_or_default().to_lowercase().as_str() {
        "true" | "yes" | "on" | "1" => Ok(true),
        "false" | "no" | "off" | "0" | "" => Ok(false),
        other => Err(Usage(format!("HOLLOWCAST_ALLOW_MISSING: expected true or false, found {other:?}"))),
    }
}

/// Warns of the types in `unwritten` that the draft keeps, and names their readers.
pub(super) async fn warn_of_unwritten_types(unwritten: &[String], draft: &Draft) {
    let mut kept = filled_fields(draft.records.schema(), &draft.standby.unfilled_fields());
    kept.0.retain(|name, _| unwritten.contains(name));
    if kept.0.is_empty() {
        return;
    }
    let demand = Box::pin(Demand::read(draft.standby.dataset())).await;
    for (name, fields) in kept.0 {
        let readers = demand.describe(&FieldsByType::of_type(&name, fields));
        let readers = readers.map(|readers| format!("; {readers}")).unwrap_or_default();
        message(format!(
            "warning: this cycle does not write the type {name}, so consumers keep its old records{readers}; if the type was \
             renamed or removed, pass the argument --drop-type={name} once; if it is published separately, pass --keep-type={name}"
        ));
    }
}

impl Publish {
    /// Prints the schema of the newest version as declarations, or nothing if the next version has none to continue.
    pub(super) async fn print_stored_types(&self, common: &Common) -> Result<u8> {
        let dataset = self.dataset.open(common)?;
        let chain = match Chain::open(&dataset).await {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(exit::DONE),
            Ok(chain) if chain.entry().latest_version() == Version::NONE => return Ok(exit::DONE),
            chain => chain?,
        };
        let loader = Session::open(&dataset, common)?.without_records().loader;
        let newest = match loader.load(&chain, None, None).await {
            Err(error) if self.accept_break && error.is_loss() => return Ok(exit::DONE),
            newest => newest?.state,
        };
        let schema = newest.schema().without_types(&self.drop_type).map_err(hollowcast::Error::from)?;
        if !schema.types().is_empty() {
            print((declaration_lines(&schema)?.join("\n") + "\n").as_bytes())?;
        }
        Ok(exit::DONE)
    }

    /// Returns the types whose records this cycle leaves behind. Changes rarely concern all types, so they count only if they add one.
    pub(super) fn unwritten_types(&self, declarations: &Declarations, newest: &State) -> Vec<String> {
        let written: Vec<_> = self
            .record_files()
            .filter_map(|file| file.type_name.as_deref().or(self.type_name.as_deref()))
            .collect();
        let adds_type = written.iter().any(|name| newest.table(name).is_none());
        let is_unwritten = |name: &String| match self.files.is_empty() {
            true => adds_type && !declarations.has_type(name),
            false => !written.is_empty() && !written.contains(&name.as_str()),
        };
        let stored =
            newest.tables().iter().filter(|table| !table.is_empty()).map(|table| table.name().to_owned());
        stored
            .filter(|name| {
                is_unwritten(name) && !self.keep_type.contains(name) && !self.drop_type.contains(name)
            })
            .collect()
    }
}
