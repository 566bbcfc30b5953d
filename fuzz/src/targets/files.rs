//! CSV, JSON and Parquet, on their way to records.

use anyhow::Result;
use hollowcast::Schema;
use hollowcast::schema::infer::{Observed, infer};
use hollowcast::tools::json::JsonPrinter;
use hollowcast::wire::{CopyPlans, StructReader};
use hollowcast_records::ingest::{Order, Source, encode, observe};

use super::{Target, schema};
use crate::sample::TYPE;

/// Reads each input as a file of this name: by the schema of the sample, and by an inferred one.
pub(super) fn start(name: &'static str) -> Result<Target> {
    let known = schema::of_sample()?;
    Ok(Box::new(move |mut input| {
        let sources = [Source::spooled(name, &mut input, None)?];
        hollowcast::on_one_thread(|| {
            let _ = convert(&sources, &known).map_err(|error| error.to_string());
            let (records, files) = (&observe(&sources, &|_| {})?, &[name.to_owned()]);
            let observed = Observed { type_name: TYPE, key: &[], records, files };
            let _ = infer(&Observed { key: &["id".to_owned()], ..observed }, Some(&known));
            convert(&sources, &infer(&observed, None)?.schema)
        })
    }))
}

fn convert(sources: &[Source], schema: &Schema) -> Result<()> {
    let index = schema.find_type(TYPE).expect("the schema has the type");
    let structure = schema.record_type(index).structure;
    let (printer, plans) = (JsonPrinter::new(schema), CopyPlans::new(schema));
    Ok(encode(sources, schema, index, Order::Any, &|_| {}, |words| {
        let mut canonical = Vec::new();
        plans.copy(structure, StructReader::root(words)?, &mut canonical)?;
        let printed = printer.print(structure, StructReader::root(&canonical)?, &mut Vec::new());
        printed.expect("an accepted record can be printed");
        Ok(())
    })?)
}
