//! Remembers that the tables of a replica could not be read.

use std::io;
use std::sync::{Arc, OnceLock};

use rustix::io::Errno;

/// The first sign of damage in a keyspace. Clones share it.
#[derive(Clone, Default)]
pub(super) struct Damage(Arc<OnceLock<String>>);

impl Damage {
    /// Records an error, unless it can pass by itself, like a lack of file descriptors.
    pub(super) fn note(&self, error: &io::Error) {
        use io::ErrorKind::{InvalidData, NotFound, UnexpectedEof};
        let is_lasting = matches!(error.kind(), InvalidData | NotFound | UnexpectedEof)
            || Errno::from_io_error(error) == Some(Errno::IO);
        if is_lasting {
            self.0.get_or_init(|| error.to_string());
        }
    }

    pub(super) fn reason(&self) -> Option<String> {
        self.0.get().cloned()
    }
}
