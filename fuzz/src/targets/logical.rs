//! Logical types and their values.

use anyhow::Result;
use hollowcast::internal::loader::VersionName;
use hollowcast::schema::Logical;

use super::labelled;

/// Reads a label from the first line, and a value of it from the rest.
pub(super) fn value(input: &[u8]) -> Result<()> {
    let (name, text) = labelled(input)?;
    let label: Logical = name.parse()?;
    assert_eq!(label.to_string().parse().as_ref(), Ok(&label));
    let _ = label.sort_key(text);
    if let Some(bits) = text.first_chunk() {
        let _ = label.spell(i128::from_le_bytes(*bits) >> (bits[0] % 128), &mut String::new());
    }
    let text = str::from_utf8(text)?;
    let _ = text.parse::<VersionName>().map(|name| name.to_string());
    let searched = label.searched(text);
    let stored = label.normalized(text)?;
    assert_eq!(label.normalized(&stored).as_ref(), Ok(&stored), "a stored value keeps its spelling");
    assert_eq!(searched.as_ref(), Ok(&stored), "a search finds the stored value");
    if let Ok(count) = label.count(text) {
        let mut spelled = String::new();
        label.spell(count, &mut spelled).expect("a count has a spelling");
        assert_eq!(spelled, stored);
    }
    Ok(())
}
