//! Duplicate rows push a list of features over its limit. See `README.md`.

use anyhow::{Result, ensure};
use hollowcast::State;
use serde_json::{Value, json};

use crate::Incident;

pub(crate) const INCIDENT: Incident = Incident {
    name: "cloudflare",
    type_name: "Feature",
    good: || features(1),
    bad: || features(4),
    work: load_features,
};

const MOST_FEATURES: usize = 200;

/// Lists the columns of all visible tables of features. The first fault: the query assumes that only one is visible.
fn features(visible_tables: usize) -> Vec<Value> {
    let columns = (0..visible_tables).flat_map(|_| 0..60);
    columns.enumerate().map(|(id, column)| json!({ "id": id, "name": format!("feature_{column}") })).collect()
}

fn load_features(state: &State) -> Result<()> {
    let mut names = Vec::with_capacity(MOST_FEATURES);
    for feature in state.records("Feature")?.iter() {
        // The second fault: the error is not handled.
        append(&mut names, feature.field("name")?).unwrap();
    }
    Ok(())
}

fn append<'a>(names: &mut Vec<&'a str>, name: &'a str) -> Result<()> {
    ensure!(names.len() < MOST_FEATURES, "too many features");
    names.push(name);
    Ok(())
}
