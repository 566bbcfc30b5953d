//! Counts an answer against the budget until its client has read it.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Instant;

use axum::body::{Body, Bytes, HttpBody, to_bytes};
use axum::extract::Request;
use axum::http::header::{ACCEPT_ENCODING, CONTENT_LENGTH};
use axum::middleware::Next;
use axum::response::Response;
use futures::{FutureExt, stream};

use super::budget::STEP_BYTES;
use super::{Charge, ReadError};

/// The client gets new patience for each piece of this size.
const PIECE_BYTES: usize = 1 << 20;
/// The memory of gzip for one answer.
const COMPRESSOR_BYTES: usize = 384 << 10;

/// Keeps the charge as long as any piece of the text is in a buffer.
struct Unsent(Bytes, #[expect(dead_code, reason = "it is only dropped")] Arc<Charge>);

impl AsRef<[u8]> for Unsent {
    fn as_ref(&self) -> &[u8] {
        &self.0
    }
}

/// The layer that counts all answers of a router. It belongs inside the layer that compresses them.
pub(crate) async fn charge_answers<E: From<ReadError>>(request: Request, next: Next) -> Result<Response, E> {
    let compressor = if request.headers().contains_key(ACCEPT_ENCODING) { COMPRESSOR_BYTES } else { 0 };
    Ok(charged(next.run(request).await, compressor)?)
}

/// Counts an answer, and the `extra` bytes that it takes to send it.
pub(crate) fn charged(answer: Response, extra: usize) -> Result<Response, ReadError> {
    let length = answer.body().size_hint().lower() as usize;
    if length <= STEP_BYTES {
        return Ok(answer);
    }
    let (charge, (mut head, body)) = (Arc::new(Charge::indivisible(length + extra)?), answer.into_parts());
    charge.wait_for_client(Some(Instant::now()));
    let text = to_bytes(body, length).now_or_never().and_then(Result::ok).expect("the answer is in memory");
    let text = Bytes::from_owner(Unsent(text, Arc::clone(&charge)));
    let pieces = (0..length).step_by(PIECE_BYTES).map(move |start| {
        charge.wait_for_client(Some(Instant::now()));
        Ok::<_, Infallible>(text.slice(start..length.min(start + PIECE_BYTES)))
    });
    head.headers.insert(CONTENT_LENGTH, length.into());
    Ok(Response::from_parts(head, Body::from_stream(stream::iter(pieces))))
}
