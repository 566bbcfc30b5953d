//! Publishes the same changes with both forms of deltas, from one snapshot until the next one is due.

use std::path::Path;
use std::thread::sleep;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use hollowcast::Consumer;
use hollowcast::producer::{DEFAULT_SNAPSHOT_EVERY, Deltas};
use hollowcast::state::IndexDefinition;
use hollowcast_measure::dataset::{CHANGED, Setup, consumer_builder};
use hollowcast_measure::generator::Movie;
use hollowcast_measure::record::GeneratedRecord;
use tokio::runtime::Runtime;

use crate::command_line::{BASELINE, CommandLine, PATCHES, ROWS};
use crate::figure::Figure;
use crate::pages::{self, Pages};
use crate::program::Column;
use crate::programs::Tools;
use crate::table::Table;
use crate::turns::turns;

/// The time after a refresh in which work in the background can end.
const PAUSE: Duration = Duration::from_millis(100);

/// A producer and a consumer of one form of deltas.
struct Form {
    setup: Setup<Movie>,
    consumer: Consumer,
    column: Column,
    delta_bytes: u64,
}

pub(crate) fn measure(tools: &Tools, records: u32, repeats: u32) -> Result<Table> {
    let (program, folder) = (tools.program()?, tempfile::tempdir()?);
    let (rows, fields) = (folder.path().join("rows"), folder.path().join("fields"));
    let mut columns = publish(records, &rows, &fields)?;
    let mut starts = vec![(program, &rows), (program, &fields)];
    if let Some(baseline) = &tools.baseline {
        starts.push((baseline.as_path(), &rows));
        columns.push(Column::new(BASELINE));
    }
    for repeat in 0..repeats {
        for at in turns(starts.len(), repeat, repeats) {
            let ((program, folder), column) = (starts[at], &mut columns[at]);
            pages::warm(records as usize);
            let (dataset, host) = (folder.join("store").join(Movie::DATASET), tempfile::tempdir()?);
            let command_line = CommandLine { program, dataset, state_directory: host.path().join("state") };
            let (_, cost) = command_line.run("watch", &["--until", &DEFAULT_SNAPSHOT_EVERY.to_string()])?;
            column.add_milliseconds(Figure::LateStart, cost.elapsed);
        }
    }
    let setting = format!("{records} records, {} versions after a snapshot", DEFAULT_SNAPSHOT_EVERY - 1);
    Ok(Table { setting, own_columns: 2, columns })
}

/// Publishes and follows all versions, with whole rows in one folder and with patches in the other.
fn publish(records: u32, rows: &Path, fields: &Path) -> Result<Vec<Column>> {
    eprintln!("publishing both forms of deltas");
    let runtime = Runtime::new()?;
    let mut forms = [
        Form::begin(&runtime, ROWS, Deltas::Rows, records, rows)?,
        Form::begin(&runtime, PATCHES, Deltas::Fields, records, fields)?,
    ];
    for version in 1..DEFAULT_SNAPSHOT_EVERY {
        turns(2, version as u32, 2).try_for_each(|at| forms[at].change(&runtime))?;
        let [rows, fields] = forms.each_ref().map(|form| form.consumer.state().tables()[0].fingerprint());
        ensure!(rows == fields, "the consumers have different records");
    }
    let columns = forms.map(|Form { setup, mut column, delta_bytes, .. }| {
        runtime.block_on(setup.producer.stop());
        column.add_megabytes(Figure::DeltaCompressed, delta_bytes / (DEFAULT_SNAPSHOT_EVERY - 1));
        column
    });
    Ok(columns.into())
}

impl Form {
    fn begin(
        runtime: &Runtime,
        name: &'static str,
        deltas: Deltas,
        records: u32,
        folder: &Path,
    ) -> Result<Self> {
        let mut setup =
            runtime.block_on(Setup::<Movie>::with(records, folder, |producer| producer.deltas(deltas)))?;
        runtime.block_on(setup.full())?;
        let builder = consumer_builder(&setup.dataset, &folder.join("consumer"));
        let consumer =
            runtime.block_on(builder.index(IndexDefinition::hash("by_title", "Movie", ["title"])).start())?;
        // A change of 1 % needs far fewer pages than a start.
        let column = Column { pages: Pages::Warm(records as usize / 10), ..Column::new(name) };
        Ok(Self { setup, consumer, column, delta_bytes: 0 })
    }

    fn change(&mut self, runtime: &Runtime) -> Result<()> {
        let change = self.setup.live.change(CHANGED);
        let publication =
            self.column.time(Figure::Publish, || runtime.block_on(self.setup.incremental(&change)))?;
        ensure!(publication.bytes.snapshot.is_none(), "a snapshot came early; use more records");
        self.delta_bytes += publication.bytes.delta.context("there is no delta")?;
        self.column.time(Figure::Refresh, || runtime.block_on(self.consumer.refresh()))?;
        sleep(PAUSE);
        Ok(())
    }
}
