//! The flags for budget, limit, modes and group of the state directory.

use clap::Args;
use hollowcast::internal::cache::StateSetting;

const HEADING: &str = "State directory";

// Not a doc comment, which would replace the description of a command.
#[derive(Args, Clone, Copy, Debug)]
#[allow(missing_docs, clippy::struct_field_names)]
pub struct StateFlags {
    /// Size beyond which old data is deleted from the state directory, such as 2GiB [default: in proportion to the data
    /// in use]
    #[arg(long, env = "HOLLOWCAST_STATE_BUDGET", value_name = "SIZE", help_heading = HEADING, hide_short_help = true)]
    #[arg(value_parser = |text: &str| StateSetting::parse("budget", text))]
    state_budget: Option<StateSetting>,
    /// Hard limit on the size of the state directory, such as 4GiB; a version that does not fit is refused [default: none]
    #[arg(long, env = "HOLLOWCAST_STATE_LIMIT", value_name = "SIZE", help_heading = HEADING, hide_short_help = true)]
    #[arg(value_parser = |text: &str| StateSetting::parse("limit", text))]
    state_limit: Option<StateSetting>,
    /// Permissions of new folders in the state directory; 2770 shares them with a group [default: 0750, limited by the umask]
    #[arg(long, env = "HOLLOWCAST_STATE_DIRECTORY_MODE", value_name = "MODE", help_heading = HEADING, hide_short_help = true)]
    #[arg(value_parser = |text: &str| StateSetting::parse("directory_mode", text))]
    state_directory_mode: Option<StateSetting>,
    /// Permissions of new files in the state directory [default: 0440, limited by the umask]
    #[arg(long, env = "HOLLOWCAST_STATE_FILE_MODE", value_name = "MODE", help_heading = HEADING, hide_short_help = true)]
    #[arg(value_parser = |text: &str| StateSetting::parse("file_mode", text))]
    state_file_mode: Option<StateSetting>,
    /// Group ID (GID) of new folders and files in the state directory [default: chosen by the operating system]
    #[arg(long, env = "HOLLOWCAST_STATE_GROUP", value_name = "ID", help_heading = HEADING, hide_short_help = true)]
    #[arg(value_parser = |text: &str| StateSetting::parse("group", text))]
    state_group: Option<StateSetting>,
}

impl StateFlags {
    /// Applies the flags to all state directories that this process opens.
    pub fn apply(self) {
        let flags = [
            self.state_budget,
            self.state_limit,
            self.state_directory_mode,
            self.state_file_mode,
            self.state_group,
        ];
        flags.into_iter().flatten().for_each(StateSetting::make_default);
    }
}
