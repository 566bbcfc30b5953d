//! Patches, in a delta whose hashes and fingerprints confirm what they expand to.

use anyhow::Result;
use hollowcast::internal::format::SectionKind;
use hollowcast::internal::format::sections::patches::Patches;
use hollowcast::internal::format::sections::rows::RowWidth;

use super::Target;
use super::sections::{after_changes, first_state, records_of, travel_with};

pub(super) fn start() -> Result<Target> {
    let state = first_state()?;
    let first = records_of(&state)?;
    let layout = state.schema().structure(state.schema().types()[0].structure);
    let width = RowWidth { data_words: layout.data_words, pointer_words: layout.pointer_words };
    Ok(Box::new(move |input| {
        let words: Vec<u64> = input.as_chunks().0.iter().copied().map(u64::from_le_bytes).collect();
        let table = &state.tables()[0];
        let old = |hash| {
            let mut rows = table.rows().map(|row| row.reader());
            rows.find(|row| table.keys().hash_of(state.seed(), *row) == Ok(hash))
        };
        let changes = Patches::open(&words, state.seed())?.expand(width, old, |_| ())?;
        travel_with(SectionKind::Patches, &words, &after_changes(&changes[1..], first.clone())?)
    }))
}
