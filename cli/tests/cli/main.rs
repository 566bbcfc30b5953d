//! Tests of the command line. They are one program, because linking many test programs takes long.

#[cfg(feature = "services")]
mod access;
mod accessors;
mod addresses;
mod agent;
mod backup;
mod breaks;
#[cfg(all(feature = "services", target_os = "linux"))]
mod broken_log;
#[cfg(all(feature = "nats", feature = "services"))]
mod bus;
mod check;
mod checks;
mod cloud_edges;
mod clouds;
mod collections;
mod columns;
mod commands;
mod declarations;
mod defaults;
mod deltas;
mod demo;
mod distributed;
mod dry_run;
mod edits;
#[cfg(all(feature = "services", target_os = "linux"))]
mod erasure;
mod error_codes;
mod escapes;
mod failures;
mod field_readers;
mod find;
mod fleet;
mod folders;
mod following;
mod formats;
mod full_disk;
mod generated;
mod generators;
mod guide;
#[cfg(all(feature = "services", target_os = "linux"))]
mod heartbeats;
mod help;
mod inspection;
mod joined_conditions;
mod json;
#[cfg(all(feature = "services", target_os = "linux"))]
mod json_logs;
mod killed;
mod labels;
#[cfg(feature = "services")]
mod last_manual;
mod library;
mod loads;
mod long_lives;
mod lookups;
mod mirrors;
mod missing_members;
mod mistakes;
mod mounts;
mod names;
#[cfg(all(feature = "services", target_os = "linux"))]
mod open_files;
mod operations;
#[cfg(target_os = "linux")]
mod packed;
mod packed_default;
#[cfg(feature = "services")]
mod paging;
mod part_sums;
mod periods;
mod positions;
mod produce;
mod promotion;
#[cfg(all(any(feature = "web", feature = "azure"), target_os = "linux"))]
mod proxies;
mod race;
mod references;
mod released;
mod restored;
mod rollouts;
mod round_trip;
mod rules;
mod schemas;
mod secrets;
#[cfg(feature = "services")]
mod serve;
mod several_types;
mod signing;
#[cfg(all(feature = "services", target_os = "linux"))]
mod small_types;
mod state_directory;
mod status;
mod stored_rules;
mod support;
mod tables;
mod takeover;
mod types;
mod undo;
mod upgrades;
mod usage;
mod version_names;
mod watch;
#[cfg(all(feature = "web", feature = "services"))]
mod web;
mod widening;
mod wildcards;
