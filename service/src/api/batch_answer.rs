//! Prints the answer to a list of keys.

use axum::body::Bytes;
use tokio::task::spawn_blocking;

use super::error::ApiError;
use super::key_list::KeyList;
use crate::read::{LargeAnswer, View};

/// The most keys, and about the most bytes, that the thread of a request prints itself. More would delay its other
/// requests; for fewer, handing them to another thread would be a large part of the work.
const FEW_KEYS: usize = 512;
const FEW_BYTES: usize = 128 << 10;
/// The room that an answer begins with for each key, up to half of [`FEW_BYTES`].
const USUAL_RECORD_BYTES: usize = 448;

/// An answer while it is printed.
struct Batch {
    view: View,
    type_name: String,
    keys: KeyList,
    /// The number of keys that `answer` has the records of.
    printed: usize,
    answer: LargeAnswer,
}

/// Returns the records of `keys` as a JSON array, with null for each key without a record.
pub(super) async fn print_batch(view: View, type_name: String, keys: KeyList) -> Result<Bytes, ApiError> {
    if keys.is_empty() {
        return Ok(Bytes::from_static(b"[]"));
    }
    let mut batch = Batch { view, type_name, keys, printed: 0, answer: LargeAnswer::new() };
    batch.answer.text.reserve((USUAL_RECORD_BYTES * batch.keys.len()).min(FEW_BYTES / 2));
    if batch.keys.len() <= FEW_KEYS {
        batch.print_until(FEW_BYTES)?;
    }
    if batch.printed < batch.keys.len() {
        let rest = spawn_blocking(move || batch.print_until(usize::MAX).map(|()| batch));
        batch = rest.await.expect("lookups do not panic")?;
    }
    batch.answer.text.push(b']');
    Ok(Bytes::from_owner(batch.answer))
}

impl Batch {
    /// Prints the next records, until the answer has `bytes` bytes.
    fn print_until(&mut self, bytes: usize) -> Result<(), ApiError> {
        let keys = self.view.parse_keys(&self.type_name, self.keys.iter().skip(self.printed))?;
        for print in self.view.record_printers(&self.type_name, &keys)? {
            let text = &mut self.answer.text;
            text.push(if self.printed == 0 { b'[' } else { b',' });
            if !print(text)? {
                text.extend_from_slice(b"null");
            }
            self.printed += 1;
            self.answer.charge()?;
            if self.answer.text.len() >= bytes {
                break;
            }
        }
        Ok(())
    }
}
