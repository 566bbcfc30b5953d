//! Text and JSON for refused versions.

use hollowcast::advice::escaped;
use hollowcast::tools::Refusal;
use hollowcast::{Dataset, Version};
use serde_json::{Value, json};

use super::authors::author_text;
use crate::output::{message, time};

/// Reads the newest refusals. They are only information, so a failure is only reported.
pub(crate) async fn refusals_of(dataset: &Dataset) -> Vec<Refusal> {
    let refusals = Refusal::newest(dataset, Refusal::KEPT).await;
    refusals.unwrap_or_else(|error| {
        message(format_args!("refused versions cannot be listed: {error}"));
        Vec::new()
    })
}

/// Selects the refused attempts to publish the version after `version`.
pub(crate) fn refused_after(refusals: &[Refusal], version: Version) -> impl Iterator<Item = &Refusal> {
    refusals.iter().filter(move |refusal| refusal.version == version.next())
}

/// Describes a refusal, with each reason on a line of its own.
pub(crate) fn refusal_text(refusal: &Refusal) -> String {
    let author = author_text(&refusal.writer, &refusal.message);
    let reasons = refusal.reasons.iter().map(|reason| format!("    {}\n", escaped(reason)));
    format!("refused {} {author}\n{}", time(refusal.at), reasons.collect::<String>())
}

/// Returns a refusal as JSON.
pub(crate) fn refusal_json(refusal: &Refusal) -> Value {
    json!({
        "time": time(refusal.at),
        "writer": refusal.writer,
        "message": refusal.message,
        "reasons": refusal.reasons,
    })
}
