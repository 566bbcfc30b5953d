//! Names the live producer in the error about it, and words the advice for its kind.

use crate::advice::{Message, escaped};
use crate::error::{Error, Result};
use crate::log::{LogError, LogSearch, Tail};

/// The name of the producer service in the log begins with this.
pub const PRODUCER_SERVICE: &str = "producer service ";
/// The name of a feed in the log begins with this.
pub const FEED: &str = "feed ";

/// Adds the name of the owner to [`LogError::Live`]. A service takes the dataset back and publishes its source
/// again, so the error then advises no takeover.
pub(crate) async fn with_holder(error: LogError, tail: &Tail) -> Error {
    let Some(facts) = error.live_producer() else { return error.into() };
    let message = match holder(tail).await {
        Ok(Some(name)) if [PRODUCER_SERVICE, FEED].iter().any(|prefix| name.starts_with(prefix)) => {
            let meanwhile = match tail.known().and_then(|known| known.entry.pinned_version()) {
                Some(pinned) => format!("consumers stay pinned at version {pinned}"),
                None => "`hollowcast pin URL previous` sends consumers back".to_owned(),
            };
            Message::new(format!(
                "{} holds the dataset: {facts}; it would publish its source again, so correct the records there; \
                 {meanwhile} meanwhile",
                escaped(&name)
            ))
        }
        Ok(Some(name)) => {
            Message::new(format!("{} holds the dataset: ", escaped(&name))) + Message::of(&error)
        }
        Ok(None) | Err(_) => return error.into(),
    };
    Error::from(error).with_message(message)
}

/// Returns the writer of the last claim or commit.
async fn holder(tail: &Tail) -> Result<Option<String>> {
    let Some(known) = tail.known().map(|known| &known.entry) else { return Ok(None) };
    let mut search = LogSearch::new(tail.dataset(), known);
    let owner = (known.epoch, known.latest);
    let before = search.last_before(known.sequence, |entry| (entry.epoch, entry.latest) == owner).await?;
    let entry = search.first_from(before.map_or(1, |before| before.sequence.0 + 1)).await?;
    Ok(Some(entry.writer.clone()))
}
