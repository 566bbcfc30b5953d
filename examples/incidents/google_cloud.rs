//! A quota policy has blank fields. See `README.md`.

use anyhow::{Result, ensure};
use hollowcast::State;
use serde_json::{Value, json};

use crate::Incident;

pub(crate) const INCIDENT: Incident =
    Incident { name: "google-cloud", type_name: "Policy", good, bad, work: check_quota };

fn good() -> Vec<Value> {
    (0..100).map(|id| json!({ "id": id, "quota": { "requests": 1000 + id } })).collect()
}

fn bad() -> Vec<Value> {
    [good(), vec![json!({ "id": 100, "quota": null })]].concat()
}

#[derive(serde::Deserialize)]
struct Quota {
    requests: u64,
}

fn check_quota(state: &State) -> Result<()> {
    let used = 17;
    for policy in state.records("Policy")?.iter() {
        // The fault: the field is assumed to be there.
        let quota = policy.field::<Option<Quota>>("quota")?.unwrap();
        ensure!(used < quota.requests, "the quota is used up");
    }
    Ok(())
}
