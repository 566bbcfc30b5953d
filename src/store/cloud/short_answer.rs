//! Reads answers that are short by their nature, such as credentials and errors.

use bytes::Bytes;
use futures::TryStreamExt;
use object_store::client::{HttpError, HttpErrorKind, HttpResponseBody};

/// The most bytes of such an answer.
const SHORT_ANSWER_BYTES: usize = 1 << 20;

#[derive(Debug, thiserror::Error)]
#[error("the answer has more than {} MiB; check that the endpoint is the right one", SHORT_ANSWER_BYTES >> 20)]
struct TooLong;

/// Reads a whole body, and fails as soon as it is too long.
pub(super) async fn read(body: HttpResponseBody) -> Result<Bytes, HttpError> {
    let (mut pieces, mut bytes) = (body.bytes_stream(), Vec::new());
    while let Some(piece) = pieces.try_next().await? {
        if bytes.len() + piece.len() > SHORT_ANSWER_BYTES {
            return Err(HttpError::new(HttpErrorKind::Decode, TooLong));
        }
        bytes.extend_from_slice(&piece);
    }
    Ok(bytes.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn an_answer_may_have_one_mebibyte() {
        assert_eq!(read(vec![b' '; 1 << 20].into()).await.unwrap().len(), 1 << 20);
        let error = read(vec![b' '; (1 << 20) + 1].into()).await.unwrap_err();
        assert!(error.to_string().contains("more than 1 MiB"), "{error}");
    }
}
