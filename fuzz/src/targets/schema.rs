//! Compiled schemas.

use anyhow::{Context, Result};
use hollowcast::Schema;
use hollowcast::internal::store::ObjectKind;
use hollowcast::internal::tools::conversion::ConversionPlan;
use hollowcast::internal::wire::{CopyPlans, KeyPlan, StructReader};
use hollowcast::schema::TypeIndex;
use hollowcast::tools::json::JsonPrinter;
use hollowcast_records::ingest::KeyParser;

use super::Target;
use crate::sample::{SAMPLE, header_of};

/// The message of a record with only default values.
const EMPTY_RECORD: [u64; 1] = [0xFFFF_FFFC];

pub(super) fn start() -> Result<Target> {
    let known = of_sample()?;
    Ok(Box::new(move |input| {
        let schema = Schema::from_stored_bytes(input)?;
        Schema::from_stored_bytes(&schema.stored_bytes()).expect("an accepted schema can be stored");
        let _ = (schema.to_text(), known.compatibility(&schema), schema.compatibility(&known));
        let _ = ConversionPlan::new(&schema);
        let (printer, plans) = (JsonPrinter::new(&schema), CopyPlans::new(&schema));
        let record = StructReader::root(&EMPTY_RECORD)?;
        for (index, record_type) in (0..).map(TypeIndex).zip(schema.types()) {
            printer.print(record_type.structure, record, &mut Vec::new())?;
            plans.copy(record_type.structure, record, &mut Vec::new())?;
            let _ = KeyPlan::new(&schema, index).write_bytes(record, &mut Vec::new());
            let _ = KeyParser::new(&schema, index).map(|keys| keys.parse("1"));
        }
        Ok(())
    }))
}

pub(super) fn of_sample() -> Result<Schema> {
    let header = header_of(SAMPLE.last(ObjectKind::Snapshots).1)?;
    Ok(Schema::from_stored_bytes(header.description().schema.as_ref().context("no schema")?)?)
}
