//! Hollowcast with a folder as its store, and a state directory each for producer and consumer.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use hollowcast::consumer::{ConsumerBuilder, Packing};
use hollowcast::internal::prelude::*;
use hollowcast::rollout::Staging;
use hollowcast::state::{IndexDefinition, TypedIndex, TypedTable};
use hollowcast::{Consumer, Dataset, Operator, Record, State};
use hollowcast_measure::dataset::{Setup, consumer_builder, published};
use hollowcast_measure::generator::Movie;
use hollowcast_measure::movies_capnp::movie;
use hollowcast_measure::record::GeneratedRecord;
use rayon::prelude::*;
use tokio::runtime::Runtime;

use crate::cost::{own_cpu_time, wait_until_idle};
use crate::figure::Figure;
use crate::form::Form;
use crate::pages::resident_bytes;
use crate::program::{Answer, Column, Program, Reader};
use crate::workload::{Changes, Questions, RANGE, last_byte};

/// The names that the derive gives to the indexes of [`Hashed`] and [`Sorted`].
const HASHED: &str = Hashed::DESCRIPTION.indexes[0].name;
const SORTED: &str = Sorted::DESCRIPTION.indexes[0].name;
const STATE_DIRECTORY: &str = "consumer";

/// Returns the dataset of the column with `form`, given the folder of another program.
pub(super) fn dataset_beside(folder: &Path, form: Form) -> PathBuf {
    folder.with_file_name(form.name()).join("store").join(Movie::DATASET)
}

/// The kind of the index.
pub(crate) enum Order {
    Hashed,
    Sorted,
}

pub(super) struct Hollowcast {
    form: Form,
    order: Order,
    parts: Option<(Setup<Movie>, Consumer)>,
    runtime: Runtime,
}

impl Hollowcast {
    pub(super) fn new(form: Form, order: Order) -> Result<Self> {
        Ok(Self { form, order, parts: None, runtime: Runtime::new()? })
    }
}

impl Program for Hollowcast {
    fn name(&self) -> &'static str {
        match self.order {
            Order::Hashed => self.form.name(),
            Order::Sorted => "with sorted index",
        }
    }

    fn begin(&mut self, folder: &Path, movies: &[Movie], column: &mut Column) -> Result<()> {
        self.parts = None;
        let setup = Setup::with(0, folder, |producer| self.form.producer(producer).snapshot_every(u64::MAX));
        let mut setup = self.runtime.block_on(setup)?;
        let cycle = setup.producer.cycle(|writer| {
            movies.par_iter().try_for_each(|movie| writer.add::<movie::Owned>(|to| movie.write_to(to)))
        });
        let publication = published(column.time(Figure::Build, || self.runtime.block_on(cycle))?)?;
        for figure in [Figure::SnapshotWritten, Figure::Snapshot] {
            column.add_megabytes(figure, publication.bytes.snapshot.context("there is no snapshot")?);
        }

        let builder = indexed_consumer(&setup.dataset, folder, self.form, &self.order);
        let consumer = column.time(Figure::Start, || self.runtime.block_on(builder.start()))?;
        let state = consumer.state();
        let (records, index) = (state.tables()[0].memory_bytes(), state.indexes()[0].memory_bytes());
        column.add(Figure::Memory, records as f64 / movies.len() as f64);
        column.add(Figure::MemoryIndexed, (records + index) as f64 / movies.len() as f64);
        let peak = finish_start(&consumer, folder)?;
        column.add(Figure::MemoryPeak, peak as f64 / movies.len() as f64);
        self.parts = Some((setup, consumer));
        Ok(())
    }

    fn change(&mut self, changes: &Changes, column: &mut Column) -> Result<()> {
        let (setup, consumer) = self.parts.as_mut().expect("the program has begun");
        let cycle = setup.producer.incremental(|writer| {
            changes
                .upserts
                .par_iter()
                .try_for_each(|movie| writer.upsert::<movie::Owned>(|to| movie.write_to(to)))?;
            changes.removed.iter().try_for_each(|id| writer.delete::<movie::Owned, u32>(*id))
        });
        let publication = published(column.time(Figure::Publish, || self.runtime.block_on(cycle))?)?;
        for figure in [Figure::Delta, Figure::DeltaCompressed] {
            column.add_megabytes(figure, publication.bytes.delta.context("there is no delta")?);
        }

        let before = consumer.read().version();
        let refresh = || self.runtime.block_on(consumer.refresh()).map(drop);
        column.time(Figure::Refresh, refresh)?;
        let mut operator = Operator::new(&setup.dataset, "rivals");
        let newest = self.runtime.block_on(operator.pin("", before, ""))?.entry.latest_version();
        column.time(Figure::Back, refresh)?;
        self.runtime.block_on(operator.unpin_at("", newest, Staging::ByPolicy))?;
        Ok(refresh()?)
    }

    fn answer(&mut self, questions: &Questions) -> Result<Option<Answer>> {
        let (_, consumer) = self.parts.as_ref().expect("the program has begun");
        answer_from(consumer, questions)
    }
}

/// Configures a consumer with an index of titles, and a state directory in `folder`.
///
/// It starts as `serve` and the libraries for other languages do, which check a packed snapshot in the background.
pub(crate) fn indexed_consumer(
    dataset: &Dataset,
    folder: &Path,
    form: Form,
    order: &Order,
) -> ConsumerBuilder {
    let builder = consumer_builder(dataset, &folder.join(STATE_DIRECTORY));
    builder.packed(form.is_packed()).unpacks_lookups().index(match order {
        Order::Hashed => IndexDefinition::hash(HASHED, "Movie", ["title"]),
        Order::Sorted => IndexDefinition::sorted(SORTED, "Movie", ["title"]),
    })
}

/// Waits for what an [`indexed_consumer`] does in the background after its start. Returns the most bytes that
/// its files had in the page cache meanwhile.
pub(crate) fn finish_start(consumer: &Consumer, folder: &Path) -> Result<u64> {
    let (directory, mut peak) = (folder.join(STATE_DIRECTORY), 0);
    wait_until_idle(own_cpu_time, || {
        peak = peak.max(resident_bytes(&directory)?);
        Ok(consumer.packing() == Some(Packing::Running) || consumer.is_unpacking())
    })?;
    Ok(peak)
}

/// Answers from an [`indexed_consumer`].
pub(crate) fn answer_from(consumer: &Consumer, questions: &Questions) -> Result<Option<Answer>> {
    let state = &consumer.state();
    if consumer.packing().is_some() {
        return Ok(Structs {
            state,
            is_sorted: consumer.sorted_index::<movie::Owned, String>(SORTED).is_ok(),
        }
        .answer(questions));
    }
    Ok(View { state, movies: consumer.table()?, by_title: consumer.index(HASHED)? }.answer(questions))
}

/// Reads plain rows in place, with generated code.
struct View<'s> {
    state: &'s State,
    movies: TypedTable<movie::Owned, u32>,
    by_title: TypedIndex<movie::Owned, String>,
}

impl Reader for View<'_> {
    #[inline(always)]
    fn year(&mut self, id: u32) -> u16 {
        self.movies.get(self.state, id).expect("the key exists").get_year()
    }

    fn years(&mut self, ids: &[u32]) -> u64 {
        let movies = self.movies.get_many(self.state, ids.iter().copied());
        movies.map(|movie| u64::from(movie.expect("the key exists").get_year())).sum()
    }

    fn title(&mut self, id: u32) -> u8 {
        let movie = self.movies.get(self.state, id).expect("the key exists");
        last_byte(movie.get_title().expect("each movie has a title").as_bytes())
    }

    fn year_by_title(&mut self, title: &str) -> u16 {
        self.by_title.get(self.state, title).expect("the title exists").get_year()
    }

    fn years_from(&mut self, _: &str) -> Option<u64> {
        None
    }

    fn all_years(&mut self) -> u64 {
        self.movies.iter(self.state).map(|movie| u64::from(movie.get_year())).sum()
    }
}

#[derive(Record)]
#[hollowcast(name = "Movie")]
struct Year {
    year: u16,
}

#[derive(Record)]
#[hollowcast(name = "Movie")]
struct Title {
    title: String,
}

#[derive(Record)]
#[hollowcast(name = "Movie")]
struct Hashed {
    #[hollowcast(index)]
    title: String,
    year: u16,
}

#[derive(Record)]
#[hollowcast(name = "Movie")]
struct Sorted {
    #[hollowcast(sorted)]
    title: String,
    year: u16,
}

/// Reads packed rows as the guide for Rust teaches: into small structs that own their fields.
struct Structs<'s> {
    state: &'s State,
    is_sorted: bool,
}

const FITS: &str = "the struct fits the movies";

impl Reader for Structs<'_> {
    #[inline(always)]
    fn year(&mut self, id: u32) -> u16 {
        self.state.get::<Year>(id).expect(FITS).expect("the key exists").year
    }

    fn years(&mut self, ids: &[u32]) -> u64 {
        let movies = self.state.get_many::<Year>(ids.iter().copied()).expect(FITS);
        movies.into_iter().map(|movie| u64::from(movie.expect("the key exists").year)).sum()
    }

    fn title(&mut self, id: u32) -> u8 {
        last_byte(self.state.get::<Title>(id).expect(FITS).expect("the key exists").title.as_bytes())
    }

    fn year_by_title(&mut self, title: &str) -> u16 {
        match self.is_sorted {
            true => self.state.find(Sorted::TITLE, title).expect(FITS)[0].year,
            false => self.state.find(Hashed::TITLE, title).expect(FITS)[0].year,
        }
    }

    fn years_from(&mut self, title: &str) -> Option<u64> {
        let movies = self.is_sorted.then(|| self.state.range(Sorted::TITLE, title..).expect(FITS))?;
        Some(movies.take(RANGE).map(|movie| u64::from(movie.expect(FITS).year)).sum())
    }

    fn all_years(&mut self) -> u64 {
        self.state.all::<Year>().expect(FITS).map(|movie| u64::from(movie.expect(FITS).year)).sum()
    }
}
