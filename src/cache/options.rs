//! The options of a state directory, and the settings by which users of a program change them.

use std::sync::OnceLock;

use super::umask::umask;

/// The default budget on a large disk. That holds a few large datasets.
const DEFAULT_BUDGET_BYTES: u64 = 20 << 30;

/// The default number of sections. Many small deltas must not become too many files.
const DEFAULT_BUDGET_SECTIONS: u64 = 1 << 14;

/// A smaller limit is most likely a number without its unit, or a 0 that should mean none.
const SMALLEST_LIMIT: u64 = 1_000_000;

/// The settings of this process, in the order of [`Name`].
static OF_PROCESS: [OnceLock<StateSetting>; 6] = [const { OnceLock::new() }; 6];

/// Options of a [`StateDirectory`](super::StateDirectory).
#[derive(Clone, Debug)]
pub struct StateDirectoryOptions {
    /// Maximum size of all sections, in bytes. Mapped sections are kept even if they exceed it. Default: 20 GiB.
    ///
    /// The default value stands for the smaller of 20 GiB and half the file system. With that value, unused sections
    /// also take at most half as many bytes as the sections in use, or 16 MiB if that is more. Any other value applies
    /// as it is.
    pub budget_bytes: u64,
    /// Maximum number of sections. Mapped sections are kept even if they exceed it. Default: 16,384.
    ///
    /// If both budgets have their defaults, there are also at most half as many unused sections as sections in use, or
    /// 64 if that is more.
    pub budget_sections: u64,
    /// Mode of created directories. Default: 0750, without the group's permissions that the umask removes.
    pub directory_mode: u32,
    /// Mode of created files. Default: 0440, without the group's permission if the umask removes it.
    pub file_mode: u32,
    /// Group id of created directories and files. Default: chosen by the operating system.
    pub group: Option<u32>,
}

impl Default for StateDirectoryOptions {
    fn default() -> Self {
        // The owner's permissions are needed to use the directory.
        let allowed = !(umask() & 0o077);
        let options = Self {
            budget_bytes: DEFAULT_BUDGET_BYTES,
            budget_sections: DEFAULT_BUDGET_SECTIONS,
            directory_mode: 0o750 & allowed,
            file_mode: 0o440 & allowed,
            group: None,
        };
        options.with_settings_of_process()
    }
}

/// Returns the hard limit that is a default of this process.
pub(super) fn limit_of_process() -> Option<u64> {
    OF_PROCESS[Name::Limit as usize].get()?.value
}

impl StateDirectoryOptions {
    fn with_settings_of_process(self) -> Self {
        OF_PROCESS.iter().filter_map(OnceLock::get).fold(self, |options, setting| setting.applied(options))
    }

    pub(super) fn has_default_budget(&self) -> bool {
        self.budget_bytes == DEFAULT_BUDGET_BYTES
    }

    pub(super) fn has_default_sections(&self) -> bool {
        self.budget_sections == DEFAULT_BUDGET_SECTIONS
    }

    /// Returns the budget on a file system of this size.
    pub(super) fn budget_on(&self, file_system_bytes: Option<u64>) -> u64 {
        match (self.budget_bytes, file_system_bytes) {
            (DEFAULT_BUDGET_BYTES, Some(size)) => DEFAULT_BUDGET_BYTES.min(size / 2),
            (bytes, _) => bytes,
        }
    }
}

/// One option, as a user has set it by a flag, a key or an argument.
#[derive(Clone, Copy, Debug)]
pub struct StateSetting {
    name: Name,
    pub(super) value: Option<u64>,
}

#[derive(Clone, Copy, Debug)]
enum Name {
    Budget,
    DirectoryMode,
    FileMode,
    Group,
    Limit,
    Packed,
}

impl StateSetting {
    /// Reads `budget`, `limit`, `packed`, `directory_mode`, `file_mode` or `group`. An empty text sets nothing.
    ///
    /// # Errors
    /// What was expected.
    pub fn parse(name: &str, text: &str) -> Result<Self, &'static str> {
        let (name, value, expected) = match name {
            "budget" => (Name::Budget, budget(text), "expected a size such as 500MB or 2GiB"),
            "limit" => (
                Name::Limit,
                size(text).filter(|bytes| *bytes >= SMALLEST_LIMIT),
                "expected a size of at least 1MB, such as 500MB or 2GiB",
            ),
            "packed" => (Name::Packed, switch(text), "expected true or false"),
            "directory_mode" => (
                Name::DirectoryMode,
                mode(text, 0o700, 0o7777),
                "expected an octal mode that gives the owner all permissions, such as 0770",
            ),
            "file_mode" => (
                Name::FileMode,
                mode(text, 0o400, 0o777),
                "expected an octal mode that lets the owner read, such as 0444",
            ),
            "group" => (
                Name::Group,
                text.parse().ok().filter(|id| *id < u64::from(u32::MAX)),
                "expected the number of a group, such as 1500; `id` prints the numbers of your groups",
            ),
            _ => return Err("expected the name budget, limit, packed, directory_mode, file_mode or group"),
        };
        if value.is_some() || text.is_empty() { Ok(Self { name, value }) } else { Err(expected) }
    }

    /// Returns `options` with this setting. `limit` and `packed` are not among them: they apply by [`StateSetting::make_default`], or as options of a store.
    #[must_use]
    pub fn applied(self, options: StateDirectoryOptions) -> StateDirectoryOptions {
        let Some(value) = self.value else { return options };
        match self.name {
            Name::Budget => StateDirectoryOptions { budget_bytes: value, ..options },
            Name::DirectoryMode => StateDirectoryOptions { directory_mode: value as u32, ..options },
            Name::FileMode => StateDirectoryOptions { file_mode: value as u32, ..options },
            Name::Group => StateDirectoryOptions { group: Some(value as u32), ..options },
            Name::Limit | Name::Packed => options,
        }
    }

    /// Returns the default of the process for the setting `name`.
    pub(super) fn of_process(name: &str) -> Option<Self> {
        OF_PROCESS[Self::parse(name, "").ok()?.name as usize].get().copied()
    }

    /// Makes this setting a default of the process, so that all of its loaders, consumers and producers agree. The first value of an option prevails.
    pub fn make_default(self) {
        if self.value.is_some() {
            let _ = OF_PROCESS[self.name as usize].set(self);
        }
    }
}

fn budget(text: &str) -> Option<u64> {
    // The default value itself would follow the file system.
    size(text).map(|bytes| bytes + u64::from(bytes == DEFAULT_BUDGET_BYTES))
}

fn switch(text: &str) -> Option<u64> {
    match text.to_ascii_lowercase().as_str() {
        "1" | "true" | "yes" | "on" => Some(1),
        "0" | "false" | "no" | "off" => Some(0),
        _ => None,
    }
}

/// Reads bytes, with a decimal or binary unit as Kubernetes has them, and an optional `B`.
pub(crate) fn size(text: &str) -> Option<u64> {
    let number = text.trim_end_matches(char::is_alphabetic);
    let unit = text[number.len()..].to_ascii_lowercase();
    let unit = unit.strip_suffix('b').unwrap_or(&unit);
    let (prefix, base) = unit.strip_suffix('i').map_or((unit, 1000_f64), |prefix| (prefix, 1024.0));
    let (power, _) = (0..).zip(["", "k", "m", "g", "t"]).find(|(_, known)| *known == prefix)?;
    let number = number.trim().parse::<f64>().ok().filter(|number| *number >= 0.0)?;
    Some((number * base.powi(power)) as u64)
}

/// Reads an octal mode with all bits of `least`.
fn mode(text: &str, least: u64, most: u64) -> Option<u64> {
    let mode = u64::from_str_radix(text.strip_prefix("0o").unwrap_or(text), 8).ok()?;
    (mode & least == least && mode <= most).then_some(mode)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn with(name: &str, text: &str) -> StateDirectoryOptions {
        StateSetting::parse(name, text).unwrap().applied(StateDirectoryOptions::default())
    }

    #[test]
    fn sizes_have_decimal_and_binary_units() {
        let sizes = ["0", "4096", "7B", "500MB", "2 GiB", "1.5Ki", "1t"];
        let expected = [0, 4096, 7, 500_000_000, 2_147_483_648, 1536, 1_000_000_000_000];
        assert_eq!(sizes.map(|text| with("budget", text).budget_bytes), expected);
        for wrong in ["-1", "GiB", "2 apples", "50%", "inf", "1ü"] {
            assert!(StateSetting::parse("budget", wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn only_a_budget_that_nobody_has_set_follows_the_file_system() {
        let gibibytes = |text, disk: u64| with("budget", text).budget_on(Some(disk << 30)) >> 30;
        assert_eq!([gibibytes("", 30), gibibytes("", 50), gibibytes("20GiB", 30)], [15, 20, 20]);
    }
}
