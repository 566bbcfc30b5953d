//! Text and JSON that several commands print about versions and the log.

pub(crate) mod authors;
pub(crate) mod holds;
pub(crate) mod refusals;
pub(crate) mod rollouts;
