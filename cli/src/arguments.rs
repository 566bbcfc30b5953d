//! The arguments of the command line.

use std::ffi::OsString;
use std::fmt;
use std::path::{Path, PathBuf};
use std::str::FromStr;
use std::time::Duration;

use clap::Args;
use hollowcast::error::without_secrets;
use hollowcast::internal::cache::StateSetting;
use hollowcast::internal::log::liveness::TakeoverPolicy;
use hollowcast::{Dataset, Store};
pub(crate) use hollowcast_cli_common::time::positive_time;

/// Options of all commands.
#[derive(Args, Clone, Debug)]
pub(crate) struct Common {
    /// Folder for downloaded data, shared by all processes of the host [default: hollowcast in the user's cache folder]
    #[arg(long, global = true, env = "HOLLOWCAST_STATE_DIR", value_name = "DIR")]
    pub state_dir: Option<PathBuf>,
    /// Message bus that announces versions to consumers at once: `nats://HOST[/BUCKET]` or `kafka://HOST[/TOPIC]`
    // The value may contain a password.
    #[arg(long, global = true, env = "HOLLOWCAST_BUS", hide_env_values = true, value_name = "URL")]
    pub bus: Option<String>,
    /// Log level on standard error: error, warn, info, debug, trace, or a filter such as hollowcast=debug [default: warn; info for services]
    #[arg(long, global = true, env = "RUST_LOG", value_name = "FILTER")]
    pub log: Option<String>,
    /// Print JSON
    #[arg(long, global = true)]
    pub json: bool,
    /// Object storage option, such as region=eu-central-1 or endpoint=http://127.0.0.1:9000; can be repeated
    #[arg(long = "store-option", global = true, value_name = "KEY=VALUE", value_parser = parse_option)]
    pub store_options: Vec<(String, String)>,
}

impl Common {
    pub(crate) fn borrowed_store_options(&self) -> Vec<(&str, &str)> {
        self.store_options.iter().map(|(key, value)| (key.as_str(), value.as_str())).collect()
    }
}

// The flag of the commands that keep a consumer running. Not a doc comment, which would replace the description of a command.
#[derive(Args, Clone, Copy, Debug)]
pub(crate) struct PackedFlag {
    /// Use packed rows, which need much less memory; packing a plain snapshot needs a state directory on a disk
    /// [default: `HOLLOWCAST_PACKED`; without it, true if the dataset has packed snapshots]
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    #[arg(value_parser = |text: &str| StateSetting::parse("packed", text))]
    packed: Option<StateSetting>,
}

impl PackedFlag {
    /// Applies the flag to all consumers of this process. Returns whether it was given.
    pub(crate) fn apply(self) -> bool {
        self.packed.map(StateSetting::make_default).is_some()
    }
}

/// Accepts the ring of a consumer: a name, but no share.
pub(crate) fn ring_name(text: &str) -> hollowcast::Result<String> {
    hollowcast::rollout::check_ring_name(text).map(|()| text.to_owned())
}

/// Parses the number of parts of a dataset.
pub(crate) fn number_of_parts(text: &str) -> Result<u32, String> {
    let count = text.parse().map_err(|_| "expected a number such as 64")?;
    hollowcast::Part::new(0, count).map(|_| count).map_err(|error| error.to_string())
}

pub(crate) fn parse_option(text: &str) -> Result<(String, String), &'static str> {
    let (key, value) = text.split_once('=').ok_or("expected KEY=VALUE")?;
    Ok((key.to_owned(), value.to_owned()))
}

/// The URL of a dataset, as the user wrote it.
#[derive(Clone, Debug)]
pub(crate) struct DatasetUrl(OsString);

impl From<OsString> for DatasetUrl {
    fn from(url: OsString) -> Self {
        Self(url)
    }
}

impl fmt::Display for DatasetUrl {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(&without_secrets(&self.0.to_string_lossy()))
    }
}

impl DatasetUrl {
    /// Returns the URL as a path if it names a file or standard input, which cannot be a dataset.
    #[must_use]
    pub(crate) fn as_file(&self) -> Option<&Path> {
        Some(Path::new(&self.0)).filter(|path| path.is_file() || self.0 == "-")
    }

    pub(crate) fn as_os_str(&self) -> &std::ffi::OsStr {
        &self.0
    }

    /// Returns the part before `/*`, if the URL ends in that.
    pub(crate) fn before_wildcard(&self) -> Option<Self> {
        Some(Self(self.0.to_str()?.strip_suffix("/*")?.into()))
    }

    /// Opens the dataset with the options for its store.
    pub(crate) fn open(&self, common: &Common) -> hollowcast::Result<Dataset> {
        Dataset::open_with(&self.0, &common.borrowed_store_options())
    }

    /// Returns the options for one of two stores of a command: the common ones, and then its `own`.
    ///
    /// A folder ignores the common ones, which are meant for the other store. So is a session token, if this store has its own access key.
    pub(crate) fn options_beside(&self, own: &[(String, String)], common: &Common) -> Common {
        let is_folder = self.to_string().split_once("://").is_none_or(|(scheme, _)| scheme == "file");
        let ends_with = |name: &str, end: &str| name.to_ascii_lowercase().ends_with(end);
        let has_key = own.iter().any(|(name, _)| ends_with(name, "access_key_id"));
        let is_for_other = |name: &str| is_folder || (has_key && ends_with(name, "token"));
        let shared = common.store_options.iter().filter(|(name, _)| !is_for_other(name));
        Common { store_options: shared.chain(own).cloned().collect(), ..common.clone() }
    }

    /// Opens one of two datasets of a command, with [`Self::options_beside`].
    pub(crate) fn open_beside(
        &self,
        own: &[(String, String)],
        common: &Common,
    ) -> hollowcast::Result<Dataset> {
        self.open(&self.options_beside(own, common))
    }

    /// Opens the URL as a folder or bucket that contains datasets.
    pub(crate) fn open_store(&self, common: &Common) -> hollowcast::Result<Store> {
        Store::open(&self.0, &common.borrowed_store_options())
    }
}

/// Options for the case that another producer is live.
#[derive(Args, Clone, Debug)]
pub(crate) struct TakeoverArgs {
    /// Wait for the active producer to exit; TIME is an optional timeout
    #[arg(long, value_name = "TIME", num_args = 0..=1, require_equals = true, default_missing_value = FOREVER, conflicts_with = "take_over")]
    wait: Option<WaitLimit>,
    /// Take over from the active producer, which can then no longer publish
    #[arg(long)]
    take_over: bool,
}

impl TakeoverArgs {
    /// Returns the policy. Without an option, a live producer is an error.
    #[must_use]
    pub(crate) fn policy(&self) -> TakeoverPolicy {
        match self.wait {
            _ if self.take_over => TakeoverPolicy::TakeOver,
            None => TakeoverPolicy::Refuse,
            Some(WaitLimit(time)) => TakeoverPolicy::Wait(time),
        }
    }
}

const FOREVER: &str = "forever";

/// The longest time to wait; `None` for no limit.
#[derive(Clone, Copy, Debug)]
struct WaitLimit(Option<Duration>);

impl FromStr for WaitLimit {
    type Err = humantime::DurationError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let time = (text != FOREVER).then(|| humantime::parse_duration(text));
        Ok(Self(time.transpose()?))
    }
}
