//! The limits of downloads that environment variables set.

use super::TransferOptions;
use crate::cache::parse_size;
use crate::error::{Error, ErrorKind, Result};

/// The memory for the downloads of all datasets.
const MEMORY_BYTES: u64 = 128 << 20;
/// With less memory, a single section would exceed it.
const LEAST_MEMORY_BYTES: u64 = 16_000_000;
/// The concurrent requests of one refresh. Only small ones reach this number, because the memory limits large ones.
const REQUESTS: usize = 64;
/// The longest request. It takes about twice as long as a store needs to begin its answer.
const RANGE_BYTES: u64 = 4 << 20;

/// The limits for loading versions.
#[derive(Debug)]
pub(crate) struct DownloadLimits {
    pub(super) memory_bytes: u64,
    pub(super) options: TransferOptions,
}

impl DownloadLimits {
    /// Reads the limits from the environment. The options that a program has `chosen` take precedence.
    pub(crate) fn read(
        chosen: Option<&TransferOptions>,
        variable: impl Fn(&str) -> Option<String>,
    ) -> Result<Self> {
        let read = |name: &str, parse: fn(&str) -> Option<u64>, expected: &str| {
            let invalid = |text: &str| {
                Error::new(ErrorKind::Invalid, format!("{name} = {text:?}: expected {expected}"))
            };
            variable(name).map(|text| parse(&text).ok_or_else(|| invalid(&text))).transpose()
        };
        let memory_bytes = read(
            "HOLLOWCAST_DOWNLOAD_MEMORY",
            |text| parse_size(text).filter(|bytes| *bytes >= LEAST_MEMORY_BYTES),
            "a size of at least 16MB, such as 64MiB",
        )?;
        let requests = read(
            "HOLLOWCAST_DOWNLOAD_REQUESTS",
            |text| text.parse().ok().filter(|requests| (1..=1024).contains(requests)),
            "a number from 1 to 1024",
        )?;
        let requests = requests.map_or(REQUESTS, |requests| requests as usize);
        let options = chosen.cloned().unwrap_or(TransferOptions { requests, range_length: RANGE_BYTES });
        Ok(Self { memory_bytes: memory_bytes.unwrap_or(MEMORY_BYTES), options })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn variables_set_the_limits_unless_the_program_does() {
        let read = |chosen: Option<&TransferOptions>, end: &str, text: &str| {
            DownloadLimits::read(chosen, |name| name.ends_with(end).then(|| text.to_owned()))
        };
        assert_eq!(read(None, "MEMORY", "32Mi").unwrap().memory_bytes, 32 << 20);
        assert_eq!(read(None, "REQUESTS", "2").unwrap().options.requests, 2);
        assert_eq!(read(Some(&TransferOptions::default()), "REQUESTS", "2").unwrap().options.requests, 8);
        for (end, text) in [("MEMORY", "64"), ("MEMORY", "much"), ("REQUESTS", "0")] {
            let error = read(None, end, text).unwrap_err().to_string();
            assert!(error.contains(&format!("HOLLOWCAST_DOWNLOAD_{end} = {text:?}")), "{error}");
        }
    }
}
