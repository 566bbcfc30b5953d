//! A random chain of versions, with its producer and all its consumers.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::SystemTime;

use hollowcast::consumer::Memory;
use hollowcast::environment::{Clock, Environment, PausableClock, SeededRandom};
use hollowcast::internal::unfilled::FieldsByType;
use hollowcast::operator::LogEntry;
use hollowcast::producer::Deltas;
use hollowcast::{Consumer, Dataset, Producer, Store};

use super::choices::Choices;
use super::consumers::Compactions;
use super::content::{Content, KnownVersion, any_readable};
use super::editions::{Editions, SchemaForm};
use super::holds::Targets;
use super::kind::Growth;
use super::mover::{self, Mover, Routes};
use super::observer::{self, Observer};
use super::searcher::Searcher;
use super::support::packing::folder_on_disk;
use super::tally::Tally;
use crate::support::newest_entry;

/// Name of the dataset.
pub(crate) const DATASET: &str = "model";
/// One in this many chains has its files on a disk, and its consumers with a state directory pack their rows.
const PACKED: u64 = 7;
/// One in this many chains has packed snapshots.
const PACKED_SNAPSHOTS: u64 = 3;
/// Fewest steps of a chain, and how many more there may be.
const STEPS: (usize, usize) = (40, 8);

/// A dataset, its producer and consumers, and the content that they should have.
pub(crate) struct Chain {
    pub(crate) choices: Choices,
    pub(crate) editions: Editions,
    pub(crate) versions: Vec<KnownVersion>,
    pub(crate) targets: Targets,
    /// Versions below this one were deleted.
    pub(crate) floor: u64,
    /// Form of the producer's schema.
    pub(crate) form: SchemaForm,
    /// Whether the newest version may be damaged.
    pub(crate) may_damage: bool,
    pub(crate) tally: Tally,
    pub(crate) producer: Option<Producer>,
    pub(crate) consumer: Option<Consumer>,
    /// The unfilled fields of the newest version.
    pub(crate) unfilled: FieldsByType,
    /// Whether some consumers refresh after every step.
    pub(crate) has_steady: bool,
    pub(crate) steady: [Option<Consumer>; 3],
    observers: [Observer; 2],
    searcher: Searcher,
    movers: [Mover; 2],
    /// Memory mode of the producer.
    pub(crate) memory: Memory,
    pub(crate) snapshot_every: u64,
    pub(crate) deltas: Deltas,
    pub(crate) has_packed_snapshots: bool,
    pub(crate) clock: Arc<dyn Clock>,
    pub(crate) compactions: Arc<Compactions>,
    pub(crate) dataset: Dataset,
    pub(crate) folder: tempfile::TempDir,
}

impl Chain {
    /// The chain of `seed` before its first step.
    pub(crate) async fn new(seed: u64, on_disk: bool) -> Self {
        let mut choices = Choices::new(seed);
        let editions = Editions::random(&mut choices);
        let clock: Arc<dyn Clock> = Arc::new(PausableClock::starting_at(SystemTime::now()));
        let folder = if seed % PACKED == 3 { folder_on_disk() } else { temporary_folder() };
        let store = match on_disk {
            true => Store::local(folder.path().join("store")).expect("a path"),
            false => Store::memory(),
        };
        let dataset = store.dataset(DATASET).expect("a name");
        let dataset = dataset.with_environment(environment(&clock, &mut choices));
        let host = Memory::Mapped(Some(folder.path().join("host")));
        let mapped = Memory::Mapped(Some(folder.path().join("moves")));
        let mut chain = Self {
            editions,
            versions: Vec::new(),
            targets: Targets::default(),
            floor: 0,
            form: SchemaForm { edition: 0, growth: Growth::NONE },
            may_damage: choices.chance(44),
            tally: Tally::default(),
            producer: None,
            consumer: None,
            unfilled: FieldsByType::default(),
            has_steady: choices.chance(25),
            steady: [None, None, None],
            searcher: Searcher::new(Choices::new(!seed), host.clone()),
            observers: [Observer::new("on the heap", Memory::Heap), Observer::new("mapped", host)],
            movers: [
                Mover::new("on the heap", &dataset, &Memory::Heap),
                Mover::new("mapped", &dataset, &mapped),
            ],
            memory: Memory::Heap,
            snapshot_every: *choices.pick(&[2, 5, 9, 100]),
            deltas: if seed.is_multiple_of(2) { Deltas::Fields } else { Deltas::Rows },
            has_packed_snapshots: seed.is_multiple_of(PACKED_SNAPSHOTS),
            clock,
            compactions: Arc::default(),
            dataset,
            folder,
            choices,
        };
        chain.memory = chain.any_memory();
        chain.open_producer().await;
        chain
    }

    /// Runs all steps, then moves to every version by every kind of route.
    pub(crate) async fn run(mut self) -> Tally {
        let steps = STEPS.0 + self.choices.below(STEPS.1);
        for _ in 0..steps {
            self.step().await;
        }
        self.producer.take().expect("a producer is open between steps").stop().await;
        self.visit_every_version().await;
        self.check_snapshots().await;
        self.check_store().await;
        self.start_from_flawed_snapshot().await;
        for _ in 0..self.compactions.0.load(Ordering::Relaxed) {
            self.tally.count("compacted");
        }
        self.tally
    }

    async fn step(&mut self) {
        match self.choices.below(128) {
            0..24 => self.full_cycle().await,
            24..56 => self.incremental_cycle().await,
            56..66 => self.roll_back().await,
            66..70 => self.refused_cycle().await,
            70..77 => self.reopen_producer().await,
            77..82 => self.reopen_consumer().await,
            82..95 => self.operate().await,
            95..104 => self.retain().await,
            104..109 => self.move_states().await,
            109..115 => self.build_snapshot().await,
            115..123 => self.damage_newest().await,
            _ => self.hand_over().await,
        }
        self.keep_up().await;
        if self.choices.chance(70) {
            self.follow().await;
        }
        if self.choices.chance(50) {
            self.observe().await;
        }
    }

    /// The content of the newest version, as far as the producer's schema continues it.
    pub(crate) fn content(&self) -> Content {
        self.baseline(self.form)
    }

    /// Number of the newest version.
    pub(crate) fn newest(&self) -> u64 {
        self.versions.len() as u64
    }

    /// Place of a random version that is kept and can be read.
    pub(crate) fn any_kept(&mut self) -> Option<usize> {
        any_readable(&self.versions, self.oldest(), &mut self.choices)
    }

    /// Place of the oldest version that is kept.
    pub(crate) fn oldest(&self) -> usize {
        self.floor.saturating_sub(1) as usize
    }

    /// Lets the random consumers refresh.
    async fn observe(&mut self) {
        if self.targets.lowest().is_none() {
            return;
        }
        let context = observer::Context {
            dataset: &self.dataset,
            clock: &self.clock,
            editions: &self.editions,
            versions: &self.versions,
            targets: &self.targets,
            oldest: self.oldest(),
        };
        for observer in &mut self.observers {
            observer.turn(&context, &mut self.choices, &mut self.tally).await;
        }
        self.searcher.turn(&context, &mut self.tally).await;
    }

    /// Moves states to random versions.
    async fn move_states(&mut self) {
        if self.versions.is_empty() {
            return;
        }
        let entry = self.entry().await;
        let context = mover::Context { entry: &entry, versions: &self.versions, editions: &self.editions };
        for mover in &mut self.movers {
            mover.move_randomly(&context, &mut self.choices, &mut self.tally).await;
        }
    }

    /// Moves one state to every version by snapshot, and another one up by deltas and down by reverse deltas.
    async fn visit_every_version(&mut self) {
        if self.versions.is_empty() {
            return;
        }
        self.choices.shuffle(&mut self.movers);
        let entry = self.entry().await;
        let context = mover::Context { entry: &entry, versions: &self.versions, editions: &self.editions };
        let newest = self.versions.len() - 1;
        let [jumping, stepping] = &mut self.movers;
        let oldest = context.oldest();
        let readable = |place: &usize| self.versions[*place].is_readable;
        for place in (oldest..=newest).filter(readable) {
            jumping.move_to(&context, place, Routes::Snapshot, &mut self.tally).await;
        }
        for place in (oldest..=newest).chain((oldest..newest).rev()).filter(readable) {
            stepping.move_to(&context, place, Routes::Deltas, &mut self.tally).await;
        }
    }

    /// The newest log entry.
    pub(crate) async fn entry(&self) -> LogEntry {
        newest_entry(&self.dataset).await
    }

    pub(crate) fn any_memory(&mut self) -> Memory {
        if self.choices.chance(50) { Memory::Heap } else { self.host() }
    }

    /// The dataset for a new producer or consumer, with a new seed.
    pub(crate) fn reseeded_dataset(&mut self) -> Dataset {
        self.dataset.clone().with_environment(environment(&self.clock, &mut self.choices))
    }

    /// The state directory that the producers and consumers of the host share.
    pub(crate) fn host(&self) -> Memory {
        Memory::Mapped(Some(self.folder.path().join("host")))
    }
}

/// A folder in memory, if the system has one, because chains create and delete many small files.
fn temporary_folder() -> tempfile::TempDir {
    let folder = tempfile::tempdir_in("/dev/shm").or_else(|_| tempfile::tempdir());
    folder.expect("a folder for temporary files")
}

/// The chain's clock, with randomness that follows from its seed.
pub(crate) fn environment(clock: &Arc<dyn Clock>, choices: &mut Choices) -> Environment {
    let random = Arc::new(SeededRandom::new(choices.number()));
    Environment { clock: Arc::clone(clock), random }
}
