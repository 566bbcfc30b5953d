//! Encodes a version on a disk that is nearly full (keeps semantics 24).

use super::{Blobs, Preparation, ProducerError, TypeChange};
use crate::cache::is_shortage;
use crate::format::{BlobWriterOptions, FinishedBlob};
use crate::state::{EncodeError, State};

impl Preparation {
    /// Encodes the version. If the disk is full, evicts unused sections, and then writes the blobs to the system's folder for temporary files.
    pub(super) fn encode_with_room(
        &self,
        changes: &[TypeChange],
    ) -> Result<(State, Blobs<FinishedBlob>), ProducerError> {
        let Some(directory) = self.segments.state_directory() else { return self.encode(changes) };
        // A failed write to a blob leaves bytes in its file, so a new attempt has more space.
        match self.encode(changes) {
            Err(error) if is_shortage(&error) => directory.evict_unused(),
            encoded => return encoded,
        }
        let error = match self.encode(changes) {
            Err(error) if is_shortage(&error) => error,
            encoded => return encoded,
        };
        if self.blobs.temporary_folder == Some(directory.temporary_folder()) {
            let blobs = BlobWriterOptions { temporary_folder: None, ..self.blobs.clone() };
            if let Ok(encoded) = (Self { blobs, ..self.clone() }).encode(changes) {
                return Ok(encoded);
            }
        } else if matches!(error, ProducerError::Format(_) | ProducerError::Encode(EncodeError::Format(_))) {
            // The disk of the spool folder is full.
            return Err(error);
        }
        let too_small = directory.too_small(&error, self.version(), self.needed_bytes(changes));
        Err(too_small.map_or(error, ProducerError::from))
    }

    /// Estimates the space for two deltas or a snapshot, as sections and as blobs.
    fn needed_bytes(&self, changes: &[TypeChange]) -> u64 {
        let records = changes.iter().map(|change| change.written.totals().bytes);
        2 * (records.sum::<u64>() + self.parent.memory_bytes())
    }
}
