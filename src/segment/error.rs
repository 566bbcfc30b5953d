//! Errors of sections in memory.

use std::io;

use crate::error::{Classify, ErrorKind};

/// An error while creating or reading a [`Segment`](super::Segment).
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum SegmentError {
    /// No section has this length.
    #[error("a section has {bytes} bytes, expected at least 16 and a multiple of 8; fetch it again")]
    Length {
        /// Number of bytes.
        bytes: u64,
    },
    /// The frame does not match the bytes after it.
    #[error(
        "the frame of a section announces {segments} segments, the first with {words} words; \
         expected one segment with {expected_words} words; fetch the section again"
    )]
    Frame {
        /// Number of segments in the frame.
        segments: u64,
        /// Number of words of the first segment in the frame.
        words: u32,
        /// Number of words after the frame.
        expected_words: u64,
    },
    /// The operating system cannot map the file of a section, or cannot read it.
    #[error(
        "cannot map a section: {source}; check the free memory, the limits of the address space (`ulimit -v`) \
         and of mappings (`vm.max_map_count`), and the disk of the state directory"
    )]
    Mapping {
        /// Error of the operating system.
        source: io::Error,
    },
}

impl Classify for SegmentError {
    fn kind(&self) -> ErrorKind {
        match self {
            Self::Length { .. } | Self::Frame { .. } => ErrorKind::Corrupt,
            Self::Mapping { .. } => ErrorKind::Internal,
        }
    }
}
