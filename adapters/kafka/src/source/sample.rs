//! Tries the last messages of each partition, for `--check`.

use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use futures::TryStreamExt;
use hollowcast::advice::escaped;
use hollowcast_records::ingest::json_lines::JsonParser;

use super::backlog::Backlog;
use super::hazards::Hazards;
use super::journal::Window;
use super::message::{Body, parse};
use super::position::Position;
use super::reader;
use super::setup::Setup;

const OFFSETS_PER_PARTITION: i64 = 100;
/// An open transaction may hide the end.
const PATIENCE: Duration = Duration::from_secs(10);

/// Returns a line for each warning. Fails for a message that holds versions back, and for a topic of which all are skipped.
pub(super) async fn try_last(setup: &Arc<Setup>, mut starts: Position, ends: &Position) -> Result<String> {
    for (starts, ends) in starts.offsets.iter_mut().zip(&ends.offsets) {
        starts
            .iter_mut()
            .zip(ends)
            .for_each(|(start, end)| *start = (end - OFFSETS_PER_PARTITION).max(*start));
    }
    let (mut readings, begun) = (reader::read(setup, Some(starts), Duration::MAX), Instant::now());
    let (mut backlog, mut hazards, mut lines) = (Backlog::new(setup), Hazards::new(setup), String::new());
    loop {
        let reading = readings.try_next().await?.context("the reader has ended")?;
        reading.messages.iter().try_for_each(|message| backlog.push(message))?;
        hazards.examine(&reading.messages);
        if reading.has_caught_up || begun.elapsed() > PATIENCE {
            break;
        }
    }
    let unknown = setup.protobuf.iter().flat_map(|protobuf| protobuf.take_warnings(&setup.topics));
    hazards.warnings().chain(unknown).for_each(|warning| lines += &format!("warning: {warning}\n"));
    let (mut parser, mut window) = (JsonParser::default(), Window::default());
    for spans in backlog.finish() {
        let (mut has_record, mut first_fault) = (false, None);
        for span in spans {
            let message = backlog.read(span, &mut window)?.message;
            let fault = match &message.body {
                Body::Record { json, .. } => parse(&mut parser, json).err(),
                Body::Invalid(reason) => Some(reason.clone()),
                Body::Deletion => continue,
            };
            has_record |= fault.is_none();
            first_fault = first_fault.or(fault.map(|fault| format!("{}: {fault}", message.place(setup))));
        }
        if let Some(fault) = first_fault.as_deref().map(escaped) {
            ensure!(
                setup.skips,
                "{fault}; nothing is published until the key gets a valid message or a tombstone"
            );
            ensure!(has_record, "{fault}; none of the last messages of this topic can be read");
            lines += &format!("warning: skips {fault}\n");
        }
    }
    Ok(lines)
}
