//! Warns once if Confluent's framing says that a value has another message type than the configured type.
//!
//! The value is not refused, because the indexes also change when someone reorders a `.proto` file.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};

use prost_reflect::MessageDescriptor;

use super::framing::Indexes;

pub(super) struct OtherType {
    /// The position of the configured type in its file.
    expected: Vec<u64>,
    /// The first other position that a value has stated.
    found: OnceLock<Vec<u64>>,
    is_reported: AtomicBool,
}

impl OtherType {
    pub(super) fn new(message: &MessageDescriptor) -> Self {
        // The path alternates between the number of a field of `descriptor.proto` and an index in that field.
        let expected = message.path().iter().skip(1).step_by(2).map(|index| *index as u64).collect();
        Self { expected, found: OnceLock::new(), is_reported: AtomicBool::new(false) }
    }

    pub(super) fn note(&self, indexes: Indexes<'_>) {
        /// A damaged prefix can have millions of indexes.
        const MAX_SHOWN: usize = 32;
        if !indexes.values().eq(self.expected.iter().copied()) {
            self.found.get_or_init(|| indexes.values().take(MAX_SHOWN).collect());
        }
    }

    /// `name` is that of the configured type.
    pub(super) fn take_warning(&self, name: &str) -> Option<String> {
        let found = self.found.get().filter(|_| !self.is_reported.swap(true, Ordering::Relaxed))?;
        Some(format!(
            "a value has the message indexes {found:?} in its framing, but {name} has {:?} in kafka.descriptor_set: \
             unless the .proto file was reordered, the value has another type or its framing lacks the indexes, and \
             its record gets wrong values",
            self.expected
        ))
    }
}
