//! The value of `watch --until`.

use std::str::FromStr;

use hollowcast::internal::loader::VersionName;

/// The version at which `watch` exits.
#[derive(Clone, Copy, Debug)]
pub(super) enum Until {
    /// The version that the log names for the ring and the host of this process.
    Target,
    /// This version, or a newer one.
    Version(VersionName),
}

impl FromStr for Until {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        match text {
            "target" => Ok(Self::Target),
            _ => text.parse().map(Self::Version).map_err(|expected| format!("{expected}, or `target`")),
        }
    }
}
