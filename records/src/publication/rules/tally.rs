//! What a rule has found in some records. The tallies of ranges add up to that of their type.

use hollowcast::producer::Finding;
use hollowcast::state::Table;
use hollowcast::{Result, State};
use serde::{Deserialize, Serialize};

use super::offenders::Offenders;
use super::rule::{Rule, of_type};
use crate::publication::OptionsError;

#[derive(Default, Serialize, Deserialize)]
pub(super) struct Tally {
    pub(super) offenders: Offenders<String>,
    /// The number of records that a percentage refers to.
    pub(super) compared: u64,
    /// The reason why the rule cannot be checked.
    pub(super) obstacle: Option<String>,
}

impl Tally {
    fn plus(self, other: Self) -> Self {
        Self {
            offenders: self.offenders.and(other.offenders),
            compared: self.compared + other.compared,
            obstacle: self.obstacle.or(other.obstacle),
        }
    }
}

/// Returns the tally of each table of `range` that `rule` applies to, for a receipt.
pub(super) fn measure<R: Rule>(
    rule: &R,
    range: &State,
    tally: impl Fn(&Table, &R::Compiled) -> Result<Tally>,
) -> Result<Vec<u8>> {
    let types = rule.for_types(range.schema()).map_err(OptionsError)?;
    let unchecked = |error| Tally { obstacle: Some(rule.unchecked(&error)), ..Tally::default() };
    let tallies = types.iter().map(|(name, compiled)| {
        (name, tally(range.table(name).expect("a task has all types"), compiled).unwrap_or_else(unchecked))
    });
    Ok(serde_json::to_vec(&tallies.collect::<Vec<_>>()).expect("a tally consists of numbers and texts"))
}

/// Adds up the results of [`measure`], which all list the same types, and judges each type.
pub(super) fn judge_measures(measures: &[&[u8]], judge: impl Fn(Tally) -> Option<Finding>) -> Vec<Finding> {
    let mut sums: Vec<(String, Tally)> = Vec::new();
    for measure in measures {
        let tallies: Vec<(String, Tally)> = match serde_json::from_slice(measure) {
            Ok(tallies) => tallies,
            Err(error) => return vec![Finding::new(format!("the result of a task cannot be read: {error}"))],
        };
        let mut earlier = sums.into_iter().map(|(_, sum)| sum);
        let add = |(name, tally)| (name, earlier.next().unwrap_or_default().plus(tally));
        sums = tallies.into_iter().map(add).collect();
    }
    let findings = sums.into_iter().filter_map(|(name, mut sum)| {
        let finding = sum.obstacle.take().map(Finding::new).or_else(|| judge(sum))?;
        Some(of_type(finding, &name))
    });
    findings.collect()
}
