//! The flags for signed datasets.

use std::ffi::OsString;
use std::path::PathBuf;

use clap::Args;

const HEADING: &str = "Signed datasets";

// Not a doc comment, which would replace the description of a command. The values are no paths, because a variable may be empty.
#[derive(Args, Clone, Debug)]
#[allow(missing_docs)]
pub struct SigningFlags {
    /// File with the public keys of each dataset; what they have not signed is refused. See `hollowcast sign --help`
    #[arg(long, env = "HOLLOWCAST_TRUST", value_name = "FILE", help_heading = HEADING, hide_short_help = true)]
    trust: Option<OsString>,
    /// File with the private Ed25519 key that signs each change of a dataset
    #[arg(long, env = "HOLLOWCAST_SIGNING_KEY", hide_env_values = true, value_name = "FILE")]
    #[arg(help_heading = HEADING, hide_short_help = true)]
    signing_key: Option<OsString>,
}

impl SigningFlags {
    /// Applies the flags to all datasets that this process opens. They prevail over a configuration that is loaded later.
    pub fn apply(self) {
        hollowcast::signing::set_defaults(self.trust.map(PathBuf::from), self.signing_key.map(PathBuf::from));
    }
}
