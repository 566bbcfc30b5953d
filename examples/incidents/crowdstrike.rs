//! A rule looks at the 21st of 20 inputs. See `README.md`.

use anyhow::Result;
use hollowcast::State;
use serde_json::{Value, json};

use crate::Incident;

pub(crate) const INCIDENT: Incident =
    Incident { name: "crowdstrike", type_name: "Rule", good, bad, work: inspect_event };

const WILDCARD: &str = "*";

fn good() -> Vec<Value> {
    vec![rule(1, 0), rule(2, 7)]
}

fn bad() -> Vec<Value> {
    [good(), vec![rule(3, 12), rule(4, 20)]].concat()
}

/// Returns a rule with a criterion for the input at one index, and wildcards for the others.
fn rule(id: u32, input: usize) -> Value {
    let mut criteria = [WILDCARD; 21];
    criteria[input] = "suspicious";
    json!({ "id": id, "criteria": criteria })
}

fn inspect_event(state: &State) -> Result<()> {
    let inputs = ["harmless"; 20];
    for rule in state.records("Rule")?.iter() {
        let mut criteria = rule.field::<Vec<&str>>("criteria")?.into_iter().enumerate();
        // The fault: there are more criteria than inputs.
        let is_attack = criteria.all(|(at, criterion)| criterion == WILDCARD || criterion == inputs[at]);
        anyhow::ensure!(!is_attack, "the event is blocked");
    }
    Ok(())
}
