//! Who has signed an entry of the log.

use hollowcast::signing::{CheckedEntry, Signed};
use serde_json::{Value, json};

/// The number of characters that stand for a key without a name. They are its last ones, because all keys begin alike.
const KEY_END: usize = 9;

/// Returns the name of a key in the trust file, or else its end.
pub(crate) fn key_text(signed: &Signed) -> String {
    let end = || format!("...{}", &signed.key[signed.key.len().saturating_sub(KEY_END)..]);
    signed.key_name.clone().unwrap_or_else(end)
}

pub(crate) fn key_json(signed: &Signed) -> Value {
    json!({"key": signed.key, "name": signed.key_name})
}

/// The signature of an entry, and what the trust file says of it.
#[derive(Clone, Copy)]
pub(crate) struct Signature<'e> {
    entry: &'e CheckedEntry,
    is_checked: bool,
}

impl<'e> Signature<'e> {
    /// Returns `None` for an entry that has no signature and needs none.
    pub(crate) fn of(entry: &'e CheckedEntry, is_checked: bool) -> Option<Self> {
        (entry.signed.is_some() || entry.refusal.is_some()).then_some(Self { entry, is_checked })
    }

    pub(crate) fn text(self) -> String {
        let CheckedEntry { signed, refusal, .. } = self.entry;
        let key = signed.as_ref().map_or_else(|| "-".to_owned(), key_text);
        match refusal {
            // So are all entries before a rotation.
            Some(_) if signed.as_ref().is_some_and(|signed| signed.key_name.is_none()) => {
                format!("{key} (not in the trust file)")
            }
            Some(refusal) => format!("{key} (not trusted: it {refusal})"),
            None if self.is_checked => key,
            None => format!("{key} (not checked)"),
        }
    }

    pub(crate) fn json(self) -> Value {
        let CheckedEntry { signed, refusal, .. } = self.entry;
        let mut json = signed.as_ref().map_or_else(|| json!({"key": null, "name": null}), key_json);
        json["trusted"] = json!(self.is_checked.then_some(refusal.is_none()));
        json["refusal"] = json!(refusal);
        json
    }
}
