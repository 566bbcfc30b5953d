//! What Hollowcast's other crates and its tests need beyond the public API. It may change in any release.
//!
//! Each module here has the name of the module whose items it exports. Export only what is used, so that the compiler
//! can find dead code.

/// The traits with the internal methods of public types. Each is defined beside the code that it belongs to.
pub mod prelude {
    pub use crate::advice::command_line::AdviceOption;
    pub use crate::advice::message::MessageInternals;
    pub use crate::cache::precedence::StoreStateSettings;
    pub use crate::cache::signed::OpenMemory;
    pub use crate::consumer::builder::ConsumerBuilderInternals;
    pub use crate::consumer::builder::settings::ApplySettings;
    pub use crate::consumer::compaction::ConsumerCompaction;
    pub use crate::consumer::internals::ConsumerInternals;
    pub use crate::consumer::packing::ConsumerUnpacking;
    pub use crate::error::internals::ErrorInternals;
    pub use crate::fleet::demand::FleetDemand;
    pub use crate::fleet::destination::FleetDestination;
    pub use crate::fleet::internals::FleetHome;
    pub use crate::fleet::survey::FleetSurveys;
    pub use crate::log::entry::rollout::{EntryHolds, RolloutStateText};
    pub use crate::log::refusal::RefusalSearch;
    pub use crate::operator::internals::OperatorWarnings;
    pub use crate::producer::builder::ProducerBuilderInternals;
    pub use crate::producer::distributed::driver::DriverInternals;
    pub use crate::producer::distributed::plan::PlanRules;
    pub use crate::producer::internals::ProducerNotices;
    pub use crate::producer::remembered::{ProducerOmissions, StandbyOmissions};
    pub use crate::producer::rollback::StandbyChecks;
    pub use crate::producer::snapshot_builder::SnapshotBuilderInternals;
    pub use crate::producer::standby::StandbyTakeover;
    pub use crate::producer::unfilled::{ProducerFields, StandbyFields};
    pub use crate::producer::validate::removed_keys::CandidateRemovals;
    pub use crate::producer::validate::verdict::FailingFinding;
    pub use crate::producer::writer::RowKeeper;
    #[cfg(feature = "derive")]
    pub use crate::producer::writer::derived::DerivedSchema;
    pub use crate::retention::internals::RetentionInternals;
    pub use crate::schema::declaration::MemberInternals;
    pub use crate::schema::infer::maps::SparseObject;
    pub use crate::schema::infer::shape::ObserveDigits;
    pub use crate::schema::logical::JoinLabels;
    pub use crate::schema::logical::address::HostBits;
    pub use crate::schema::unfilled_defaults::SchemaDefaults;
    pub use crate::state::dynamic::DynamicRows;
    pub use crate::state::hash_order::TableHashOrder;
    pub use crate::state::index::IndexInternals;
    pub use crate::state::index::count::IndexCount;
    pub use crate::state::index::declared::ParseInterval;
    pub use crate::state::index::intervals::IntervalRuns;
    pub use crate::state::internals::StateInternals;
    pub use crate::state::naming::StateNaming;
    pub use crate::state::natural_key::TableKeyBytes;
    pub use crate::state::packed::columns::StateColumns;
    pub use crate::state::packed::{PackedRow, PackedTable};
    pub use crate::state::row::PrefetchRow;
    pub use crate::state::scan::TableScans;
    pub use crate::state::wanted::WantedReads;
    pub use crate::store::dataset::DatasetInternals;
    pub use crate::store::datasets::StoreFolders;
    pub use crate::store::error::NewStoreError;
    pub use crate::store::internals::StoreCredentials;
    pub use crate::store::objects::DatasetObjects;
    pub use crate::store::trust::DatasetTrust;
    pub use crate::store::web::{WebDataset, WebStore};
    pub use crate::tools::deep::IndirectChanges;
    pub use crate::tools::history::OpenHistoryBeside;
    pub use crate::wire::record_builder::copies::FieldCopies;
}

/// What the code of the derive uses.
#[cfg(feature = "derive")]
pub mod derive {
    pub use crate::record::private::*;
}

pub mod advice {
    pub use crate::advice::command_line::quoted;
}

pub mod agent {
    pub use crate::agent::{Program, converse, converse_with_parent};
}

pub mod announce {
    pub use crate::announce::beside_bus::BusStatus;
    pub use crate::announce::flush::{FLUSH_TIMEOUT, flush};
}

pub mod cache {
    pub use crate::cache::{
        CacheError, Memory, SectionName, SegmentStore, StateDirectory, StateDirectoryOptions, StateSetting,
        free_disk_bytes,
    };
}

pub mod consumer {
    pub use crate::consumer::builder::ConsumerSettings;
    pub use crate::consumer::meter::{BUCKETS, Family, METRICS, Meter, Sample};
}

pub mod error {
    pub use crate::error::redaction::{redact, redact_quoted};
}

pub mod fleet {
    pub use crate::fleet::demand::{Demand, Lacking, some_names};
    pub use crate::fleet::named_fields::NamedFields;
    pub use crate::fleet::parts::missing_parts;
    pub use crate::fleet::process::{expect_end, expect_no_end};
    pub use crate::fleet::starting::{leave_starting, leave_starting_blocking};
}

pub mod format {
    pub use crate::format::{
        BLOB_FORMAT_VERSION, BlobDescription, BlobHeader, BlobKind, BlobReference, BlobWriter,
        BlobWriterOptions, Codec, Compression, FinishedBlob, FormatError, LinkedBlob,
        MANIFEST_FORMAT_VERSION, MAX_HEADER_LENGTH, MAX_LINKS, MAX_MANIFEST_LENGTH, MAX_PARTS,
        MAX_SECTION_LENGTH, MAX_SECTIONS, MAX_TAGS, MAX_TEXT_LENGTH, MAX_TYPES, Manifest, ManifestLink,
        ManifestReference, PREAMBLE_LENGTH, PartSums, Patching, Preamble, SECTION_ALIGNMENT, SectionDecoder,
        SectionEntry, SectionId, SectionKind, Tags, TypeSummary, TypeTransition, head_length,
    };

    pub mod sections {
        pub mod changes {
            pub use crate::format::sections::changes::{ChangeCounts, Changes};
        }

        pub mod message {
            pub use crate::format::sections::message::SectionError;
        }

        pub mod packed {
            pub use crate::format::sections::packed::{
                PACKING_MEMORY_BYTES, PackError, PackedRows, StaysPlain, UnpackedRow, Wanted, estimate, pack,
                pack_to_words,
            };
        }

        pub mod patches {
            pub use crate::format::sections::patches::{
                MAX_EXPANDED_BYTES, MAX_PATCHES, Patch, Patches, write_patches,
            };
        }

        pub mod rows {
            pub use crate::format::sections::rows::RowWidth;
        }

        pub mod shard {
            pub use crate::format::sections::shard::{ShardKeys, ShardRecords, ShardRows};
        }

        pub mod sharding {
            pub use crate::format::sections::sharding::ShardSizes;
        }
    }
}

pub mod index {
    pub mod perfect_hash {
        pub use crate::index::perfect_hash::PerfectHashRef;
    }
}

pub mod loader {
    pub use crate::loader::{
        Chain, ListedVersion, LoadError, Loaded, Moved, VersionLoader, VersionName, VersionPages,
        try_cold_start,
    };
}

pub mod log {
    pub use crate::log::{
        AddSnapshot, Claim, Commit, Decide, Decision, EntryKind, FailureCause, Hold, HoldHistory, HoldReason,
        Log, LogEntry, LogError, Lookback, ManifestReference, Operation, Pin, Place, PublishFailure,
        PublishOutcome, Refusal, Release, RollbackHold, Rollout, RolloutError, RolloutState, SetPolicy,
        SnapshotReference, Staging, StartRollout, StoredEntry, Suspect, Tail, TailObject, Target, Unpin,
        last_entries,
    };

    pub mod liveness {
        pub use crate::log::liveness::{
            FEED, HEARTBEAT_TIMEOUT, Heartbeat, PRODUCER_SERVICE, ProcessIdentity, SourceState,
            TakeoverPolicy, heartbeat_failures,
        };
    }
}

pub mod mirror {
    pub use crate::mirror::{
        Mirror, MirrorReport, MirrorRole, MirrorStatus, Promotion, SourceNote, SourceNoteWriter, divergence,
        is_refusal, last_sync, promote, promote_with,
    };
}

pub mod omitted {
    pub use crate::omitted::Omissions;
    pub use crate::omitted::path::is_within;
}

pub mod producer {
    pub use crate::producer::gate::{Caveats, SourceKind, builder_methods};
    pub use crate::producer::remembered::Remembered;
    pub use crate::producer::standby::StandbyListener;
    pub use crate::producer::validate::{RangeValidator, Scope};
}

pub mod reload {
    pub use crate::reload::Reloadable;
}

pub mod retention {
    pub use crate::retention::backlog::Backlog;
    pub use crate::retention::choice::RetentionChoice;
    pub use crate::retention::stored::StoredPolicy;
}

pub mod rules {
    pub use crate::rules::{
        Revision, Rule, TAG, UnverifiedRevision, change, history, is_change, is_unchecked, read,
    };
}

pub mod schema {
    pub use crate::schema::logical::{ApparentType, base64_problem};
    pub use crate::schema::parts::SchemaParts;
    pub use crate::schema::stored_fields::{cannot_be_null, defaults_to_zero, fields_by_column, needs_value};

    pub mod address {
        pub use crate::schema::logical::address::{parse_ip, parse_network};
    }

    pub mod extension {
        pub use crate::schema::extension::wanted::{
            WantedField, WantedSchema, WantedStep, WantedType, within,
        };
        pub use crate::schema::extension::{Extended, extended};
    }

    pub mod infer {
        pub use crate::schema::infer::messages::infer_from_messages;
        pub use crate::schema::infer::rejection::Rejection;
    }
}

pub mod segment {
    pub use crate::segment::Segment;
}

pub mod signing {
    pub use crate::keys::{defaults, ignore_defaults, key_pair, set_configured_defaults};
    pub use crate::signing::listing::{entries_at, entries_between, entry_numbers};
    pub use crate::signing::publishers::unlisted_publishers;
}

pub mod state {
    pub use crate::schema::legs::MAX_REFERENCES;
    pub use crate::state::comparison::{ComparisonQueue, RowComparison, Stored};
    pub use crate::state::hash_order::HashWindow;
    pub use crate::state::index::{DeclaredIndex, EXCLUSIVE, Floor, Overlaps, fold_case};
    pub use crate::state::reference_field::ReferenceField;
    pub use crate::state::row_set::{RowId, RowSet};
    pub use crate::state::verdicts::Verdicts;

    pub mod scan {
        pub use crate::state::scan::{
            ColumnField, ColumnOwner, ColumnTest, ColumnValue, FieldColumns, Member, Number, Ranks, Scale,
            ScanPart, Selection,
        };
    }
}

pub mod store {
    pub use crate::store::fitness::probe_create_if_absent;
    pub use crate::store::foreign::{ForeignFile, ForeignFiles};
    pub use crate::store::name::{ObjectKind, ObjectName};
    pub use crate::store::objects::ListedObject;
    #[cfg(feature = "__proxy")]
    pub use crate::store::proxy::Proxy;
    pub use crate::store::settings::SETTING_PREFIX;
    pub use crate::store::url::refuse_foreign_path;
    pub use crate::store::web::WebServer;

    pub mod faulty {
        pub use crate::store::faulty::{Event, Faults, FaultyStore, dataset, environment};
    }
}

pub mod tasks {
    pub use crate::tasks::{catch, catch_blocking, failures, panics, spawn, spawn_thread, supervise};

    pub mod log_fields {
        pub use crate::tasks::log_fields::{dataset, version, with_dataset, with_version};
    }
}

pub mod tools {
    pub use crate::tools::stats::stats_within;

    pub mod conversion {
        pub use crate::tools::conversion::{
            Allowance, ConversionError, ConversionPlan, FieldPlan, Numbers, PlannedList, PlannedStruct,
            PlannedText, PlannedValue,
        };
    }
}

pub mod unfilled {
    pub use crate::unfilled::{
        AllowMissing, FieldNames, FieldsByType, Loss, Need, NextVersion, StoredField, UNFILLED, field_type,
        fields_among, fields_of, filled_fields, names_type, refused_losses,
    };
}

pub mod warnings {
    pub use crate::warnings::{collect, take, warn};
}

pub mod wire {
    pub use crate::wire::{
        Child, CopyError, CopyPlans, CopyProblem, DynamicStruct, DynamicValue, ElementSize, KeyKind, KeyPlan,
        ListPosition, ListReader, MAX_NESTING, MAX_RECORD_BYTES, MAX_VALUE_BYTES, Pointer, PointerPosition,
        RecordBuilder, RecordBuilderError, StructPosition, StructReader, WireError, element_size, gather,
        key_text, record_hash, row_equals, subtree, words_behind,
    };

    pub mod field_values {
        pub use crate::wire::field_values::for_each;
    }
}

pub mod workers {
    pub use crate::workers::{
        IO_THREADS, build_pool, build_runtime, count, no_threads, on_one_thread, shared_pool, start,
        use_all_cores,
    };
}
