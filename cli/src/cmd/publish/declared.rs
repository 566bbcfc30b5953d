//! What `publish` does only for the producers in other languages (docs/internals/agent.md).

use std::path::Path;
use std::{fs, io};

use anyhow::{Context, Result};
use hollowcast::internal::loader::Chain;
use hollowcast::{ErrorKind, Version};
use hollowcast_records::internal::Declarations;

use super::Publish;
use crate::arguments::Common;
use crate::cmd::generate::declaration_lines;
use crate::exit;
use crate::output::print;
use crate::session::Session;

pub(super) fn read_declarations(path: &Path) -> Result<Declarations> {
    let text =
        if path == Path::new("-") { io::read_to_string(io::stdin()) } else { fs::read_to_string(path) };
    let name = path.display().to_string();
    Ok(Declarations::parse(&name, &text.with_context(|| format!("cannot read {name}"))?)?)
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
}
