//! Seals: they tell that the content of a section was verified.
//!
//! | line | meaning |
//! |---|---|
//! | `hollowcast seal 1` | the format |
//! | `section <hash>-<bytes>` | the name of the section |
//! | `file <inode> <seconds> <nanoseconds>` | the verified file and the time of its last modification |
//! | `boot <id>` | the boot of the host |
//! | `verifier <number>` | the version of the checks |

use std::fmt;
use std::fs::Metadata;
use std::os::unix::fs::MetadataExt;

use super::SectionName;

/// Version of the structural checks. It is raised when they become stricter; sections with an older seal are then verified again.
pub const VERIFIER_VERSION: u32 = 1;

/// The seal of a section, stored as five lines of text.
///
/// The file and the boot are only written for releases up to 0.2.3, which may share the directory. They skip the hash
/// of a file as long as both are unchanged.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Seal {
    /// The verified section.
    pub(super) section: SectionName,
    /// Inode of the verified file.
    pub(super) inode: u64,
    /// Time of its last modification: seconds since 1970 and nanoseconds.
    pub(super) modified: (i64, i64),
    /// Identifies the boot of the host, see [`boot_name`].
    pub(super) boot: String,
    /// The [`VERIFIER_VERSION`] of the checks.
    pub(super) verifier: u32,
}

impl Seal {
    const FIRST_LINE: &str = "hollowcast seal 1";

    /// Returns the seal for `file` with the checks of this release.
    pub(super) fn of(section: SectionName, file: &Metadata, boot: &str) -> Self {
        let modified = (file.mtime(), file.mtime_nsec());
        Self { section, inode: file.ino(), modified, boot: boot.to_owned(), verifier: VERIFIER_VERSION }
    }

    /// Parses the stored text. Returns `None` if it is incomplete or has another format.
    pub(super) fn parse(text: &str) -> Option<Self> {
        let lines: Vec<&str> = text.strip_suffix('\n')?.split('\n').collect();
        let [Self::FIRST_LINE, section, file, boot, verifier] = lines[..] else { return None };
        let file: Vec<&str> = file.strip_prefix("file ")?.split(' ').collect();
        let [inode, seconds, nanoseconds] = file[..] else { return None };
        Some(Self {
            section: SectionName::parse(section.strip_prefix("section ")?)?,
            inode: inode.parse().ok()?,
            modified: (seconds.parse().ok()?, nanoseconds.parse().ok()?),
            boot: boot.strip_prefix("boot ")?.to_owned(),
            verifier: verifier.strip_prefix("verifier ")?.parse().ok()?,
        })
    }
}

impl fmt::Display for Seal {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (seconds, nanoseconds) = self.modified;
        writeln!(out, "{}\nsection {}", Self::FIRST_LINE, self.section)?;
        writeln!(out, "file {} {seconds} {nanoseconds}", self.inode)?;
        writeln!(out, "boot {}\nverifier {}", self.boot, self.verifier)
    }
}

/// Identifies the current boot of the host. If the operating system has no such id, each process uses a random id.
pub(super) fn boot_name(random: u64) -> String {
    let boot_id = std::fs::read_to_string("/proc/sys/kernel/random/boot_id").unwrap_or_default();
    match boot_id.trim() {
        "" => format!("process-{random:016x}"),
        boot_id => boot_id.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_seal_is_five_lines_of_text() {
        let seal = Seal {
            section: SectionName::of(b""),
            inode: u64::MAX,
            modified: (-5, 999_999_999),
            boot: "3f0e".to_owned(),
            verifier: 7,
        };
        let text = "hollowcast seal 1\n\
            section 99aa06d3014798d86001c324468d497f-0\n\
            file 18446744073709551615 -5 999999999\n\
            boot 3f0e\n\
            verifier 7\n";
        assert_eq!(seal.to_string(), text);
        assert_eq!(Seal::parse(text), Some(seal));
        for end in 0..text.len() {
            assert_eq!(Seal::parse(&text[..end]), None, "{end} bytes");
        }
        assert_eq!(Seal::parse(&format!("{text}\n")), None);
        assert_eq!(Seal::parse(&text.replace("seal 1", "seal 2")), None);
        assert_eq!(Seal::parse(&text.replace(" -5", " -5 5")), None);
    }
}
