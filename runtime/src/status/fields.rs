//! Consumers that read a field which their version does not fill.

use std::collections::BTreeSet;

use hollowcast::fleet::Fleet;
use hollowcast::internal::log::LogEntry;
use hollowcast::internal::prelude::*;
use hollowcast::{Dataset, Result};
use hollowcast_records::internal::describe::fields::VersionFields;

use super::Diagnosis;

impl Diagnosis {
    pub(super) async fn check_fields(
        &mut self,
        dataset: &Dataset,
        fleet: &mut Fleet,
        entry: &LogEntry,
    ) -> Result<()> {
        let demand = fleet.demand(entry).await?;
        let naming =
            demand.readers.iter().filter(|reader| reader.named.is_some() && !reader.target.is_none());
        for version in naming.map(|reader| reader.target).collect::<BTreeSet<_>>() {
            let fields = VersionFields::read(dataset, entry, version).await?;
            let filled = fields.filled();
            if filled.0.keys().any(|type_name| fields.unfilled.get(type_name).is_none()) {
                self.skip(
                    "the fields that consumers read",
                    format!("the writer of version {version} does not say which ones it fills"),
                );
            }
            for unmet in demand.unmet(version, &filled) {
                let text = format!("{unmet}, which version {version} does not populate");
                self.note("unfilled_field", text, self.command("schema --readers"));
            }
        }
        Ok(())
    }
}
