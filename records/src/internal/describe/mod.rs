//! Text and JSON about versions and the log, which the command line and the Python package share. It is no interface for other programs.

#![allow(missing_docs, clippy::must_use_candidate)]

pub mod authors;
pub mod differences;
pub mod fields;
pub mod holds;
pub mod notes;
pub mod rollouts;
pub mod values;
