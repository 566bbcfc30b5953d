//! CSV, workbooks, JSON and Parquet, on their way to records.

use anyhow::Result;
use hollowcast::Schema;
use hollowcast::internal::wire::{CopyPlans, StructReader};
use hollowcast::schema::infer::{Observed, infer};
use hollowcast::tools::json::JsonPrinter;
use hollowcast_records::ingest::{Order, Source, TextOptions, encode, observe};

use super::{Target, labelled, schema};
use crate::sample::TYPE;

/// Reads each input as a file of this name: by the schema of the sample, and by an inferred one.
pub(super) fn start(name: &'static str) -> Result<Target> {
    let known = schema::of_sample()?;
    Ok(Box::new(move |mut input| read(Source::spooled(name, &mut input, None)?, &known)))
}

/// Reads each input as a text file, with the options that the words of its first line name.
pub(super) fn dialects() -> Result<Target> {
    let known = schema::of_sample()?;
    Ok(Box::new(move |input| {
        let (words, mut text) = labelled(input)?;
        let (mut options, mut nulls) = (TextOptions::default(), Vec::new());
        for word in words.split(' ').take(8) {
            match (word, word.parse(), word.parse()) {
                ("decimal-comma", ..) => options.decimal_comma = true,
                ("no-quotes", ..) => options.no_quotes = true,
                ("comment", ..) => options.comment = Some("#".to_owned()),
                ("escapes", ..) => options.escapes = true,
                ("footer", ..) => options.skip_footer += 1,
                ("names", ..) => options.names = vec!["id".to_owned(), "name".to_owned()],
                ("inline-comments", ..) => options.inline_comments = true,
                ("omit", ..) => options.omit = vec!["name".to_owned()],
                ("quoted-escapes", ..) => options.quoted_escapes = true,
                ("records", ..) => options.records = Some("items".to_owned()),
                ("thousands", ..) => options.thousands = true,
                ("all-rows", ..) => options.all_rows = true,
                ("short-rows", ..) => options.short_rows = true,
                (_, Ok(lines), _) => options.skip_lines = lines,
                (_, _, Ok(encoding)) => options.encoding = Some(encoding),
                _ => nulls.push(word.to_owned()),
            }
        }
        options.json_nulls.clone_from(&nulls);
        let name = if options.records.is_some() { "input.json" } else { "input.csv" };
        read(Source::spooled(name, &mut text, None)?.with_options(&options).with_nulls(&nulls), &known)
    }))
}

fn read(source: Source, known: &Schema) -> Result<()> {
    let (files, sources) = (&[source.name().to_owned()], [source]);
    hollowcast::internal::workers::on_one_thread(|| {
        let _ = convert(&sources, known).map_err(|error| error.to_string());
        let records = &observe(&sources, &|_| {})?;
        let observed = Observed { type_name: TYPE, key: &[], records, files };
        let _ = infer(&Observed { key: &["id".to_owned()], ..observed }, Some(known));
        convert(&sources, &infer(&observed, None)?.schema)
    })
}

pub(super) fn convert(sources: &[Source], schema: &Schema) -> Result<()> {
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
