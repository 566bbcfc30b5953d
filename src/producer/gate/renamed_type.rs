//! Refuses a new type that may be a renamed one, whose old records would stay for ever.

use super::Gate;
use crate::advice::{Advice, Message};
use crate::fleet::some_names;
use crate::producer::{Candidate, Finding};
use crate::unfilled::Stated;

pub(super) fn judge(gate: &Gate, candidate: &Candidate<'_>) -> Vec<Finding> {
    let tables = candidate.after().tables();
    let names = tables.iter().map(|table| table.name().to_owned());
    let added: Vec<_> = names.filter(|name| candidate.before().schema().find_type(name).is_none()).collect();
    let is_known = |name: &str| {
        gate.caveats.declared_types.iter().flatten().chain(&gate.consent.kept_types).any(|it| it == name)
    };
    let left_behind = tables.iter().zip(&gate.stated).filter(|(table, stated)| {
        !added.is_empty() && **stated == Stated::Nothing && !table.is_empty() && !is_known(table.name())
    });
    let findings = left_behind.map(|(table, _)| {
        let (added, name) = (some_names(&added), table.name());
        let facts = format!(
            "the version adds the type {added} and does not write {name}, so consumers would keep its old records"
        );
        let remedy = Message::new("if it was renamed, keep the stored name; otherwise ");
        Finding::new(facts).advising(remedy + Advice::KeepType(name.to_owned()))
    });
    findings.collect()
}
