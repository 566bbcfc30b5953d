//! The stored rules of a dataset.

use anyhow::{Error, Result};
use hollowcast::internal::rules::{Rule, UnverifiedRevision};
use hollowcast_records::internal::stored::validator_of;

/// Reads a revision, and makes validators of its rules.
pub(super) fn revision(input: &[u8]) -> Result<()> {
    // A changed input lacks the right digest, so its rules are also tried without one.
    let lines = String::from_utf8_lossy(input);
    for rule in lines.lines().filter_map(|line| line.strip_prefix("rule ")) {
        drop(validator_of(&Rule::from(rule)));
    }
    let stored = UnverifiedRevision::decode(input).map_err(Error::msg)?;
    assert_eq!(stored.encode().as_bytes(), input, "nothing is passed over");
    Ok(stored.revision.rules.iter().try_for_each(|rule| validator_of(rule).map(drop))?)
}
