//! Publishes and follows the same changes with both forms of deltas.

use std::path::Path;
use std::thread::sleep;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use hollowcast::Consumer;
use hollowcast::producer::Deltas;
use hollowcast_measure::dataset::{CHANGED, Setup};
use hollowcast_measure::generator::Movie;
use tokio::runtime::Runtime;

use crate::command_line::ROWS;
use crate::figure::Figure;
use crate::form::Form;
use crate::pages::Pages;
use crate::program::Column;
use crate::programs::{Order, finish_start, indexed_consumer};
use crate::table::Table;
use crate::turns::turns;

/// The time after a refresh in which work in the background can end.
const PAUSE: Duration = Duration::from_millis(100);
/// Neither a snapshot nor a compaction is due within so many versions.
const VERSIONS: u32 = 9;

/// A producer and its consumer.
struct Pair {
    setup: Setup<Movie>,
    consumer: Consumer,
    column: Column,
}

pub(crate) fn measure(records: u32) -> Result<Table> {
    eprintln!("publishing both forms of deltas");
    let (folder, runtime) = (tempfile::tempdir()?, Runtime::new()?);
    let begin =
        |name, form, deltas| Pair::begin(&runtime, name, form, deltas, records, &folder.path().join(name));
    let mut pairs = [
        begin(Form::Packed.name(), Form::Packed, Deltas::Fields)?,
        begin(ROWS, Form::Packed, Deltas::Rows)?,
        begin(Form::Plain.name(), Form::Plain, Deltas::Fields)?,
    ];
    for version in 0..VERSIONS {
        turns(pairs.len(), version, VERSIONS).try_for_each(|at| pairs[at].change(&runtime))?;
        let [first, others @ ..] =
            pairs.each_ref().map(|pair| pair.consumer.state().tables()[0].fingerprint());
        ensure!(others == [first; 2], "the consumers have different records");
    }
    let columns = pairs.map(|Pair { setup, column, .. }| {
        runtime.block_on(setup.producer.stop());
        column
    });
    let setting = format!("{records} records, medians of {VERSIONS} versions");
    Ok(Table { setting, own_columns: columns.len(), columns: columns.into() })
}

impl Pair {
    fn begin(
        runtime: &Runtime,
        name: &'static str,
        form: Form,
        deltas: Deltas,
        records: u32,
        folder: &Path,
    ) -> Result<Self> {
        let setup = Setup::<Movie>::with(records, folder, |producer| form.producer(producer).deltas(deltas));
        let mut setup = runtime.block_on(setup)?;
        runtime.block_on(setup.full())?;
        let consumer =
            runtime.block_on(indexed_consumer(&setup.dataset, folder, form, &Order::Hashed).start())?;
        finish_start(&consumer, folder)?;
        // A change of 1 % needs far fewer pages than a start.
        let column = Column { pages: Pages::Warm(records as usize / 10), ..Column::new(name) };
        Ok(Self { setup, consumer, column })
    }

    fn change(&mut self, runtime: &Runtime) -> Result<()> {
        let change = self.setup.live.change(CHANGED);
        let publication =
            self.column.time(Figure::Publish, || runtime.block_on(self.setup.incremental(&change)))?;
        let bytes = publication.bytes.delta.context("there is no delta")?;
        self.column.add_megabytes(Figure::DeltaCompressed, bytes);
        self.column.time(Figure::Refresh, || runtime.block_on(self.consumer.refresh()))?;
        sleep(PAUSE);
        Ok(())
    }
}
