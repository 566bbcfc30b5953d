//! Tests of the command line. They are one program, because linking many test programs takes long.

mod breaks;
mod check;
mod checks;
mod collections;
mod commands;
mod demo;
mod dry_run;
mod edits;
mod failures;
mod find;
mod fleet;
mod formats;
mod generated;
mod generators;
mod guide;
mod help;
mod inspection;
mod killed;
mod mistakes;
mod names;
mod operations;
mod produce;
mod race;
mod rollouts;
mod round_trip;
mod schemas;
#[cfg(feature = "services")]
mod serve;
mod several_types;
mod support;
mod takeover;
mod types;
mod upgrades;
mod usage;
mod watch;
mod widening;
