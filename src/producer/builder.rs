//! Settings and start of a producer.

use std::path::PathBuf;
use std::sync::Arc;

use super::gate::{Caveats, Consent, KnownOmissions, SourceKind, builder_methods};
use super::stored_rules::StoredRules;
use super::{CycleListener, DEFAULT_SNAPSHOT_EVERY, Producer, RuleCompiler, Standby, Validator};
use crate::advice::Wording;
use crate::announce::Bus;
use crate::cache::precedence::StoreStateSettings;
use crate::cache::{Memory, Spool, StateDirectoryOptions};
use crate::error::Result;
use crate::format::{BlobWriterOptions, Compression, Deltas, ensure_storable};
use crate::identity::user_and_host;
use crate::loader::transfer::TransferOptions;
use crate::loader::{Purger, VersionLoader};
use crate::log::liveness::TakeoverPolicy;
use crate::log::{Announcer, Log};
use crate::part::Part;
use crate::progress::Progress;
use crate::schema::Schema;
use crate::store::{Dataset, Writers};
use crate::unfilled::{AllowMissing, FieldsByType};
use crate::workers;

/// The settings of a [`Producer`]. All of them have defaults.
pub struct ProducerBuilder {
    dataset: Dataset,
    memory: Memory,
    /// `None` for the options that the dataset was opened with.
    state_directory: Option<StateDirectoryOptions>,
    state_limit: Option<u64>,
    transfer: Option<TransferOptions>,
    writer: String,
    /// Why the stored rules are skipped.
    skips_rules: Option<String>,
    compares_all_records: bool,
    progress: Arc<dyn Progress>,
    settings: Settings,
}

/// The settings that a producer needs while it runs.
pub(super) struct Settings {
    pub(super) schema: Schema,
    pub(super) takeover: TakeoverPolicy,
    pub(super) writers: Writers,
    pub(super) snapshot_every: u64,
    /// `None` keeps the choice of the newest version.
    pub(super) deltas: Option<Deltas>,
    /// `None` keeps the choice of the newest version.
    pub(super) parts: Option<u32>,
    /// `None` keeps the choice of the newest version.
    pub(super) packed_snapshots: Option<bool>,
    pub(super) background_snapshots: bool,
    /// `None` chooses by the size of each snapshot.
    pub(super) background_compression: Option<Compression>,
    pub(super) break_if_unreadable: bool,
    /// The temporary folder also takes the spooled records.
    pub(super) blobs: BlobWriterOptions,
    pub(super) validators: Vec<Arc<dyn Validator>>,
    pub(super) rules: StoredRules,
    /// The fields of `schema` that the records lack.
    pub(super) lacking: FieldsByType,
    pub(super) caveats: Box<Caveats>,
    pub(super) source: SourceKind,
    pub(super) consent: Box<Consent>,
    /// The columns that files leave out; `None` for those of the newest version.
    pub(super) omissions: Option<crate::omitted::Omissions>,
    pub(super) known_omissions: KnownOmissions,
    /// Tells the user of a problem that does not stop the cycle.
    pub(super) warn: Arc<dyn Fn(&str) + Send + Sync>,
    /// Whether any change of the schema justifies a version.
    pub(super) publishes_schema: bool,
    pub(super) announcer: Announcer,
    pub(super) listeners: Vec<Arc<dyn CycleListener>>,
    pub(super) wording: Wording,
}

impl Settings {
    pub(super) fn spool(&self, loader: &VersionLoader) -> Spool {
        Spool::new(self.blobs.temporary_folder.as_deref(), loader.segments().state_directory())
    }
}

impl ProducerBuilder {
    pub(super) fn new(dataset: Dataset, schema: Schema) -> Self {
        let settings = Settings {
            schema,
            takeover: TakeoverPolicy::default(),
            writers: Writers::default(),
            snapshot_every: DEFAULT_SNAPSHOT_EVERY,
            deltas: None,
            parts: None,
            packed_snapshots: None,
            background_snapshots: false,
            background_compression: None,
            break_if_unreadable: false,
            blobs: BlobWriterOptions::default(),
            validators: Vec::new(),
            rules: StoredRules::default(),
            lacking: FieldsByType::default(),
            caveats: Box::default(),
            source: SourceKind::default(),
            consent: Box::default(),
            omissions: None,
            known_omissions: KnownOmissions::default(),
            warn: Arc::new(|text| tracing::warn!("{text}")),
            publishes_schema: false,
            announcer: Announcer::new(&dataset),
            listeners: Vec::new(),
            wording: builder_methods,
        };
        Self {
            dataset,
            memory: Memory::default(),
            state_directory: None,
            state_limit: None,
            transfer: None,
            writer: user_and_host(),
            skips_rules: None,
            compares_all_records: false,
            progress: Arc::new(()),
            settings,
        }
    }

    /// Adds a validator. All validators judge each version, and their findings are reported in this order.
    #[must_use]
    pub fn validator(mut self, validator: impl Validator + 'static) -> Self {
        self.settings.validators.push(Arc::new(validator));
        self
    }

    /// Allows a full cycle to remove any number of keys.
    ///
    /// By default, it may remove 10 % of the keys of a type, or five if that is more. A validator or a stored rule with a higher limit on
    /// shrinkage or on removed keys takes the place of that default.
    #[must_use]
    pub fn allow_shrink(mut self) -> Self {
        self.settings.consent.shrink = true;
        self
    }

    /// Accepts that a field loses its values, because the records lack it, have only nulls in it, or have it under a new name.
    ///
    /// `field` is its stored name, such as `fax`, `size.width` or `Item=fax`. Only the version that loses the values needs this. The variable
    /// `HOLLOWCAST_ALLOW_MISSING` takes such names too, with commas between them.
    #[must_use]
    pub fn allow_missing(mut self, field: impl AsRef<str>) -> Self {
        self.settings.consent.missing.add(field.as_ref());
        self
    }

    /// Allows a version to add a type although the producer does not know the stored type `type_name`, which looks like a rename.
    #[must_use]
    pub fn keep_type(mut self, type_name: impl Into<String>) -> Self {
        self.settings.consent.kept_types.push(type_name.into());
        self
    }

    /// Publishes without the stored rules of the dataset, and notes `why` in the log.
    ///
    /// By default, each version is refused if the dataset has rules, because this crate cannot check them. To check them, pass the builder to
    /// `hollowcast_records::publication::obey_stored_rules`.
    #[must_use]
    pub fn skip_stored_rules(mut self, why: &str) -> Self {
        (self.settings.rules.compiler, self.skips_rules) = (None, Some(why.to_owned()));
        self
    }

    /// Announces each version through `bus`, so that its consumers refresh at once.
    #[must_use]
    pub fn bus(mut self, bus: &(impl Bus + Clone + 'static)) -> Self {
        self.settings.announcer.set_bus(bus.clone());
        self
    }

    /// Reports every step of every cycle to `listener`.
    #[must_use]
    pub fn listener(mut self, listener: Arc<dyn CycleListener>) -> Self {
        self.settings.listeners.push(listener);
        self
    }

    /// Reports the progress of cycles to `progress`.
    #[must_use]
    pub fn progress(mut self, progress: Arc<dyn Progress>) -> Self {
        self.progress = progress;
        self
    }

    /// Sets the name of this producer in the log and in the versions that it publishes. Default: [user and host](user_and_host).
    #[must_use]
    pub fn writer(mut self, writer: impl Into<String>) -> Self {
        self.writer = writer.into();
        self
    }

    /// Sets the wording of advice in stored [refusals](crate::tools::Refusal) and in findings. By default, they name the methods of this builder.
    ///
    /// Whoever reads a refusal then learns what to change in this producer.
    #[must_use]
    pub fn wording(mut self, wording: Wording) -> Self {
        self.settings.wording = wording;
        self
    }

    /// Sets what [`ProducerBuilder::start`] does if another producer is live. Default: it fails.
    #[must_use]
    pub fn takeover(mut self, takeover: TakeoverPolicy) -> Self {
        self.settings.takeover = takeover;
        self
    }

    /// Sets whether several processes may write to the dataset. Default: they may, and a store that cannot keep them apart is refused.
    #[must_use]
    pub fn writers(mut self, writers: Writers) -> Self {
        self.settings.writers = writers;
        self
    }

    /// Sets after how many versions a snapshot is due, at most 256. Default: 32.
    ///
    /// A snapshot is due sooner if the deltas since the last snapshot exceed a quarter of its size.
    #[must_use]
    pub fn snapshot_every(mut self, versions: u64) -> Self {
        self.settings.snapshot_every = versions;
        self
    }

    /// Sets whether deltas contain whole records or only their changed fields. Default: as in the newest version, and changed fields in a new dataset.
    ///
    /// The manifest keeps the choice, so a new one is published even if no record changed.
    #[must_use]
    pub fn deltas(mut self, deltas: Deltas) -> Self {
        self.settings.deltas = Some(deltas);
        self
    }

    /// Sets into how many [parts](Part) consumers may split a type: a power of two up to 64. Default: as in the newest version, and 1 in a new dataset.
    ///
    /// Each manifest then has the fingerprints of so many ranges, 24 bytes for each range of each type, by which a consumer verifies its part. Consumers
    /// may use fewer parts. The manifest keeps the choice, so a new one is published even if no record has changed.
    #[must_use]
    pub fn parts(mut self, count: u32) -> Self {
        self.settings.parts = Some(count);
        self
    }

    /// Sets whether snapshots have packed rows. Default: as in the newest version, and yes in a new dataset.
    ///
    /// Such a snapshot is usually smaller, and a consumer of [packed rows](crate::consumer::ConsumerBuilder::packed)
    /// serves its bytes as they are. Packing takes the producer longer than compressing.
    ///
    /// The manifest keeps the choice. A new one is published even if no record has changed, in a version with a
    /// snapshot.
    #[must_use]
    pub fn packed_snapshots(mut self, are_packed: bool) -> Self {
        self.settings.packed_snapshots = Some(are_packed);
        self
    }

    /// Sets whether snapshots are built in the background, so that no cycle waits for one. Default: no.
    ///
    /// The first version, a break, a rollback, and the 256th version after a snapshot get theirs within the cycle nevertheless.
    #[must_use]
    pub fn background_snapshots(mut self, in_background: bool) -> Self {
        self.settings.background_snapshots = in_background;
        self
    }

    /// Sets whether the producer starts even if blobs of the newest version are damaged or missing. Default: no.
    ///
    /// The next full cycle has to be a break then, which [`CycleOptions::accept_break`](super::CycleOptions::accept_break) accepts.
    #[must_use]
    pub fn break_if_unreadable(mut self, is_accepted: bool) -> Self {
        self.settings.break_if_unreadable = is_accepted;
        self
    }

    /// Sets the compression of stored sections. Default: zstd with level 1, and a higher one for [background snapshots](Self::background_snapshots).
    #[must_use]
    pub fn compression(mut self, compression: Compression) -> Self {
        self.settings.blobs.compression = compression;
        self.settings.background_compression = Some(compression);
        self
    }

    /// Sets where records are kept. Default: mapped from the default state directory.
    #[must_use]
    pub fn memory(mut self, memory: Memory) -> Self {
        self.memory = memory;
        self
    }

    /// Sets size and permissions of the state directory. By default, it stays
    /// [in proportion](StateDirectoryOptions::budget_bytes) to the data in use, and is accessible to owner and group.
    ///
    /// All processes of a host share the directory, so they should use the same options.
    /// Without this call, `HOLLOWCAST_STATE_BUDGET` and the variables for modes and group apply.
    #[must_use]
    pub fn state_directory(mut self, options: StateDirectoryOptions) -> Self {
        self.state_directory = Some(options);
        self
    }

    /// Sets a hard limit for all files of the state directory, in bytes. The producer treats it like a full disk.
    /// Default: the variable `HOLLOWCAST_STATE_LIMIT`, or else none.
    #[must_use]
    pub fn state_limit(mut self, bytes: u64) -> Self {
        self.state_limit = Some(bytes);
        self
    }

    /// Sets the folder for changed records and new blobs until they are uploaded. Default: in the state directory, or else the system's folder for
    /// temporary files.
    #[must_use]
    pub fn spool_folder(mut self, folder: impl Into<PathBuf>) -> Self {
        self.settings.blobs.temporary_folder = Some(folder.into());
        self
    }

    /// Sets how much is transferred at a time.
    #[must_use]
    pub fn transfer(mut self, transfer: TransferOptions) -> Self {
        self.transfer = Some(transfer);
        self
    }

    /// Claims the dataset, creates it if it does not exist, and restores its newest version (keeps R3, semantics 9).
    ///
    /// # Errors
    /// `Conflict` if another producer is live, `Fenced` if another one claimed the dataset at the same time, `Invalid` if the store does not
    /// support several writers; otherwise the reason why the newest version cannot be read.
    pub async fn start(self) -> Result<Producer> {
        self.stand_by()?.start().await
    }

    /// Creates a producer that can [look at the newest version](Standby::newest) before it starts, or [wait](Standby::take_over) until no other
    /// producer is live.
    ///
    /// # Errors
    /// `Invalid` if the state directory cannot be used, if the name of the producer is too long, or if the number of parts is not allowed.
    pub fn stand_by(self) -> Result<Standby> {
        ensure_storable("the name of the writer", &self.writer)?;
        Part::new(0, self.settings.parts.unwrap_or(1))?;
        workers::use_all_cores();
        workers::start()?;
        let Self { dataset, mut settings, .. } = self;
        settings.rules.are_skipped =
            self.skips_rules.is_some() || settings.source == SourceKind::Acknowledged;
        if settings.source == SourceKind::Program {
            settings.consent.missing.add_variable();
        }
        dataset.remove_stale_files();
        let options = self.state_directory.map_or_else(|| dataset.store().state_options(), Ok)?;
        let limit = dataset.store().state_sources().limit(self.state_limit)?;
        let segments = self.memory.open_with_limit(&dataset, options, limit)?;
        segments.state_directory().inspect(|directory| directory.keep_block_sums());
        settings.blobs.digests = dataset.digests().is_some();
        if let (None, Some(directory)) = (&settings.blobs.temporary_folder, segments.state_directory()) {
            settings.blobs.temporary_folder = Some(directory.temporary_folder());
        }
        let loader = VersionLoader::new(&dataset, segments)
            .with_chosen_transfer(self.transfer)
            .with_progress(self.progress)
            .expecting_own_snapshot();
        let loader = if self.compares_all_records { loader } else { loader.keeping_packed_rows() };
        let mut log = Log::new(dataset, self.writer);
        if let Some(why) = &self.skips_rules {
            log = log.with_note("rules skipped", why);
        }
        log.tail().keep_position_in(loader.segments().state_directory());
        let purger = Box::new(Purger::new(&loader)?);
        Ok(Standby { settings, log, loader, loaded: None, purger })
    }
}

/// Methods of [`ProducerBuilder`] that only Hollowcast's own crates use.
pub trait ProducerBuilderInternals {
    /// Passes the warnings to `warn`, instead of the log.
    #[must_use]
    fn warnings(self, warn: impl Fn(&str) + Send + Sync + 'static) -> Self;

    /// Makes each cycle obey the stored rules of the dataset, except for rollbacks, unless the program skips them.
    #[must_use]
    fn stored_rules(self, compiler: RuleCompiler) -> Self;

    /// Says where the records come from, which decides what the gate expects of them.
    #[must_use]
    fn source_kind(self, source: SourceKind) -> Self;

    /// Accepts the losses of fields in `missing`, and new types if `new_types` is set.
    #[must_use]
    fn consent(self, missing: AllowMissing, new_types: bool) -> Self;

    /// Publishes a version if only the schema has changed. By default, a new field or reference waits for the next change of a record.
    #[must_use]
    fn publish_schema_changes(self) -> Self;

    /// Says whether the cycles compare all records with the newest version, which is faster with plain rows.
    ///
    /// Otherwise packed rows stay packed until the first full cycle.
    #[must_use]
    fn compares_all_records(self, compares_all: bool) -> Self;
}

impl ProducerBuilderInternals for ProducerBuilder {
    fn warnings(mut self, warn: impl Fn(&str) + Send + Sync + 'static) -> Self {
        self.settings.warn = Arc::new(warn);
        self
    }

    fn stored_rules(mut self, compiler: RuleCompiler) -> Self {
        self.settings.rules.compiler = self.skips_rules.is_none().then_some(compiler);
        self
    }

    fn source_kind(mut self, source: SourceKind) -> Self {
        self.settings.source = source;
        self
    }

    fn consent(mut self, missing: AllowMissing, new_types: bool) -> Self {
        self.settings.consent.missing.merge(missing);
        self.settings.consent.new_types |= new_types;
        self
    }

    fn publish_schema_changes(mut self) -> Self {
        self.settings.publishes_schema = true;
        self
    }

    fn compares_all_records(mut self, compares_all: bool) -> Self {
        self.compares_all_records = compares_all;
        self
    }
}
