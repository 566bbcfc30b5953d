//! Protects datasets that a feed publishes. A version by another producer would differ from the source of the feed.

use hollowcast::internal::format::Tags;
use hollowcast::{Error, ErrorKind, Result};

/// The tag that names the source of a feed.
const SOURCE_TAG: &str = "hollowcast.fed_by";
/// The versions of the key-value store are recognised by their position instead.
const KV_TAG: &str = "kv.position";

/// Makes [`refuse_fed`] refuse the version with these tags, in the name of `source`.
pub fn mark_fed(tags: &mut Tags, source: &str) {
    if fed_by(tags).is_none() {
        tags.insert(SOURCE_TAG.to_owned(), source.to_owned());
    }
}

/// Returns the name of the source whose feed has published the version with these tags.
#[must_use]
pub fn fed_by(tags: &Tags) -> Option<&str> {
    if tags.contains_key(KV_TAG) {
        Some("a key-value store")
    } else {
        tags.get(SOURCE_TAG).map(String::as_str)
    }
}

/// Tells whether the version with these tags is from a feed that runs no checks, because its source has acknowledged the writes.
#[must_use]
pub fn is_fed_unchecked(tags: &Tags) -> bool {
    tags.contains_key(KV_TAG)
}

/// Fails with `Conflict` and `advice` if a feed has published the version with these tags.
pub fn refuse_fed(tags: &Tags, advice: &str) -> Result<()> {
    let Some(source) = fed_by(tags) else { return Ok(()) };
    Err(Error::new(ErrorKind::Conflict, format!("{source} feeds this dataset: {advice}")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_of_the_key_value_store_need_no_further_tag() {
        let mut tags = Tags::from([("kv.position".to_owned(), "1".to_owned())]);
        mark_fed(&mut tags, "a key-value store");
        assert_eq!(tags.len(), 1);
    }
}
