//! A feed of the catalogue is empty for some titles. See `README.md`.

use anyhow::{Context, Result};
use hollowcast::State;
use serde_json::{Value, json};

use crate::Incident;

pub(crate) const MOST: Incident = Incident {
    name: "netflix-most",
    type_name: "Metadata",
    good: || feed(TITLES),
    bad: || feed(TITLES * 40 / 100),
    work: play_titles,
};

pub(crate) const FEW: Incident = Incident { name: "netflix-few", bad: || feed(TITLES * 95 / 100), ..MOST };

const TITLES: u32 = 200;

fn feed(titles: u32) -> Vec<Value> {
    (0..titles).map(|id| json!({ "id": id, "streams": ["720p", "1080p"] })).collect()
}

fn play_titles(state: &State) -> Result<()> {
    let metadata = state.records("Metadata")?;
    for title in 0..TITLES {
        metadata.get(title)?.with_context(|| format!("title {title} has no metadata for its manifest"))?;
    }
    Ok(())
}
