//! The options of commands that open a dataset.

use std::path::PathBuf;

use clap::Args;
use hollowcast_cli_common::signing::SigningFlags;
use hollowcast_cli_common::state_directory::StateFlags;

#[derive(Args, Debug)]
pub(super) struct StoreOptions {
    /// Folder for downloaded data, shared by all processes of the host [default: hollowcast in the user's cache folder]
    #[arg(long, env = "HOLLOWCAST_STATE_DIR", value_name = "DIR")]
    pub(super) state_dir: Option<PathBuf>,
    /// Object storage option, such as region=eu-central-1; can be repeated
    #[arg(long = "store-option", value_name = "KEY=VALUE", value_parser = key_and_value)]
    pub(super) options: Vec<(String, String)>,
    #[command(flatten)]
    pub(super) state: StateFlags,
    #[command(flatten)]
    pub(super) signing: SigningFlags,
}

fn key_and_value(text: &str) -> Result<(String, String), &'static str> {
    text.split_once('=').map(|(key, value)| (key.to_owned(), value.to_owned())).ok_or("expected KEY=VALUE")
}
