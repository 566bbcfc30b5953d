//! The records inside a document are those that `serde_json` has put there, wherever the buffers end.

use proptest::prelude::*;
use serde_json::{Map, Value, json};

use super::{Format, encoded, inferred, observed, source_of};
use crate::ingest::{Suggestion, TextOptions};

const TEXT: &str = r#"[\\"{}\[\],:é\n a]{0,6}"#;

/// The search for the path read a whole document, so a refusal took minutes if that had gigabytes.
#[test]
fn a_suggestion_reads_only_the_beginning_of_a_document() {
    // Each element has 16 bytes with its comma. The syntax error at the end would prevent any suggestion.
    let text = format!(r#"{{"n":1,"items":[{}?"#, r#"{"id":12345678},"#.repeat(70_000));
    let source = source_of(Format::Json, text.as_bytes());
    assert!(Suggestion::of(&source).is_none());
    let advice = Suggestion::of_beginning(&source, 1 << 20).unwrap().advice.to_string();
    assert!(
        advice.contains("`items` (at least 65536)") && advice.ends_with("first 1 MiB were examined"),
        "{advice}"
    );
    // The limit may fall on any byte.
    for bytes in 64..96 {
        let advice = Suggestion::of_beginning(&source, bytes).unwrap().advice.to_string();
        assert!(advice.contains("`items` (at least"), "{bytes}: {advice}");
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(48))]

    #[test]
    fn wrapped_records_are_read_whole_or_refused(
        texts in prop::collection::btree_map(TEXT, TEXT, 1..6),
        (is_keyed, is_pretty) in any::<(bool, bool)>(),
        chunk_bytes in 1..40_usize,
        cut in any::<prop::sample::Index>(),
    ) {
        let expected: Vec<_> = texts.iter().map(|(key, text)| json!({"key": key, "list": [text]})).collect();
        let keyed: Map<_, _> = texts.iter().map(|(key, text)| (key.clone(), json!({"list": [text]}))).collect();
        let items = if is_keyed { json!(keyed) } else { json!(expected) };
        let document = json!({"a": texts, "in": {"count": 1.5, "items": items}, "items": [texts]});
        let text = if is_pretty { format!("{document:#}") } else { document.to_string() }.into_bytes();
        let options = TextOptions { records: Some("in.items".to_owned()), ..TextOptions::default() };
        let source = |text: &[u8]| source_of(Format::Json, text).with_options(&options).in_chunks_of(chunk_bytes);
        let schema = inferred(&observed(source(&text)).unwrap(), &["key"], None).schema;
        let lines = encoded(source(&text), &schema).unwrap();
        let mut found: Vec<Value> = lines.iter().map(|line| serde_json::from_str(line).unwrap()).collect();
        found.sort_by(|one, other| one["key"].as_str().cmp(&other["key"].as_str()));
        prop_assert_eq!(found, expected);
        prop_assert!(observed(source(&text[..=cut.index(text.len() - 1)])).is_err());
    }
}
