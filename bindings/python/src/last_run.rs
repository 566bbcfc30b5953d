//! Tells `status` about frames that are refused for their columns. That happens before the gate, so the log has no
//! trace of it.

use hollowcast::internal::loader::Chain;
use hollowcast::internal::log::{FailureCause, PublishOutcome};
use hollowcast::internal::prelude::*;
use hollowcast::producer::{CycleOutcome, ProducerError};
use hollowcast::{Dataset, Error, Result};
use hollowcast_records::publication::Receipt;

use crate::location::Location;
use crate::notes::Notes;

/// Stores `error` as the outcome of the last run, if it refuses the columns of a frame.
pub(crate) async fn store_refusal(location: &Location, error: &Error, notes: &Notes) {
    let is_about_columns = error.is_caused_by_input() || error.lost_fields().is_some();
    // The producer has stored its own refusals in the log.
    if !is_about_columns || error.downcast_ref::<ProducerError>().is_some() {
        return;
    }
    let store = async {
        let dataset = location.dataset()?;
        let chain = match Chain::open(&dataset).await {
            Ok(chain) if chain.entry().latest.is_some() => chain,
            _ => return Ok(()),
        };
        PublishOutcome::store_failure(&dataset, chain.entry(), FailureCause::Columns).await
    };
    note_failure(Box::pin(store).await, notes);
}

/// Ends a stored failure after a run without changes. A new version ends it anyway.
pub(crate) async fn clear_refusal(dataset: &Dataset, receipt: &Receipt, notes: &Notes) {
    if !matches!(receipt.outcome, CycleOutcome::Unchanged(_)) {
        return;
    }
    if let Ok(Some(PublishOutcome { failure: Some(_), .. })) =
        Box::pin(PublishOutcome::find(dataset, &receipt.after)).await
    {
        note_failure(Box::pin(PublishOutcome::store_success(dataset, &receipt.after)).await, notes);
    }
}

/// The result of the run stands in any case.
fn note_failure(stored: Result<()>, notes: &Notes) {
    let text = "the outcome of this run cannot be stored, so `status` will not show it";
    notes.add(stored.err().map(|error| format!("{text}: {error}")));
}
