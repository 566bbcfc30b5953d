//! Tells the readers of a mirror which datasets were deleted in the source.

use hollowcast::internal::mirror::{Mirror, MirrorReport, SourceNoteWriter};
use hollowcast::internal::prelude::*;
use hollowcast::{Error, ErrorKind, Result, Store};
use hollowcast_runtime::discovery::Listing;

use crate::output::message;

/// Copies a dataset, and notes in the mirror whether the source exists.
pub(super) async fn copy_and_note(mirror: &mut Mirror, note: &mut SourceNoteWriter) -> Result<MirrorReport> {
    let result = mirror.copy().await;
    Box::pin(note.copied(&result)).await.unwrap_or_else(|error| warn(&error));
    result
}

/// Notes the copies in `to` that the `listing` of `from` lacks. They may have been deleted before this process started.
pub(super) async fn note_missing(from: &Store, listing: &Listing, to: &Store) {
    if listing.present.is_empty() {
        return;
    }
    let mut copies = match to.folders().await {
        Ok(copies) => copies,
        Err(error) => return warn(&error.into()),
    };
    copies.retain(|copy| listing.candidates().all(|source| source.name() != copy.name()));
    for copy in copies {
        let noted = async { Mirror::new(&from.dataset(copy.name())?, &copy)?.source_note().missing().await };
        // Folders without access belong to others.
        if let Some(error) = Box::pin(noted).await.err().filter(|error| error.kind() != ErrorKind::Invalid) {
            warn(&error);
        }
    }
}

fn warn(error: &Error) {
    message(format_args!(
        "warning: cannot tell consumers of the mirror which datasets were deleted: {error}"
    ));
}
