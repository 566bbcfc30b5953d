//! Prints the answer to a list of keys.

use std::mem::take;

use axum::Json;

use super::error::ApiError;
use super::extract::Upload;
use super::key_list::KeyList;
use crate::read::{Charge, View, Worker};

/// The most keys, and about the most bytes, that the thread of a request prints itself. More would delay its other
/// requests; for fewer, handing them to another thread would be a large part of the work.
const FEW_KEYS: usize = 512;
const FEW_BYTES: usize = 128 << 10;
/// The room that an answer begins with for each key, up to half of [`FEW_BYTES`].
const USUAL_RECORD_BYTES: usize = 448;
/// The most memory that a parsed key takes, besides two copies of its text.
const KEY_BYTES: usize = 56;

/// An answer while it is printed.
struct Batch {
    view: View,
    type_name: String,
    /// The keys as JSON. They are parsed only by the thread that prints, because that multiplies their size.
    body: Upload,
    /// The number of keys that `text` has the records of.
    printed: usize,
    text: Vec<u8>,
    memory: Charge,
}

/// Returns the records of the keys in `body` as a JSON array, with null for each key without a record.
pub(super) async fn print_batch(view: View, type_name: String, body: Upload) -> Result<Vec<u8>, ApiError> {
    let (most_keys, length) = (memchr::memchr_iter(b',', &body.bytes).count() + 1, body.bytes.len());
    let mut batch = Batch { view, type_name, body, printed: 0, text: Vec::new(), memory: Charge::default() };
    if most_keys <= FEW_KEYS && length <= FEW_BYTES {
        batch.text.reserve((USUAL_RECORD_BYTES * most_keys).min(FEW_BYTES / 2));
        if batch.print_until(|text| text.len() >= FEW_BYTES)? {
            return Ok(batch.text);
        }
    }
    Worker::run(KEY_BYTES * most_keys + 2 * length, move |worker| {
        batch.print_until(|_| worker.check().is_err()).map(|_| take(&mut batch.text))
    })
    .await
}

impl Batch {
    /// Prints the next records until `stops` holds for the text. Returns whether the answer is complete.
    fn print_until(&mut self, stops: impl Fn(&[u8]) -> bool) -> Result<bool, ApiError> {
        let (Json(keys), text) = (Json::<KeyList>::from_bytes(&self.body.bytes)?, &mut self.text);
        if keys.is_empty() {
            text.extend_from_slice(b"[]");
            return Ok(true);
        }
        let keys = self.view.parse_keys(&self.type_name, keys.iter().skip(self.printed))?;
        for print in self.view.record_printers(&self.type_name, &keys)? {
            if stops(text) {
                return Ok(false);
            }
            let before = text.len();
            text.push(if self.printed == 0 { b'[' } else { b',' });
            if !print(text)? {
                text.extend_from_slice(b"null");
            }
            self.printed += 1;
            self.memory.add(text.len() - before)?;
        }
        text.push(b']');
        Ok(true)
    }
}
