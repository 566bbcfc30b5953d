//! Seals: they tell that the content of a section was verified.
//!
//! | line | meaning |
//! |---|---|
//! | `hollowcast seal 1` | the format |
//! | `section <hash>-<bytes>` | the name of the section |
//! | `verifier <number>` | the version of the checks |
//!
//! A reader skips the lines that it does not know.

use std::fmt;

use super::SectionName;

/// Version of the structural checks. It is raised when they become stricter; sections with an older seal are then verified again.
pub(crate) const VERIFIER_VERSION: u32 = 1;

/// The seal of a section, stored as lines of text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Seal {
    /// The verified section.
    section: SectionName,
    /// The [`VERIFIER_VERSION`] of the checks.
    verifier: u32,
}

impl Seal {
    const FIRST_LINE: &str = "hollowcast seal 1";

    /// Returns the seal for `section` with the checks of this release.
    pub(super) fn of(section: SectionName) -> Self {
        Self { section, verifier: VERIFIER_VERSION }
    }

    /// Parses the stored text. Returns `None` if it is incomplete or has another format.
    pub(super) fn parse(text: &str) -> Option<Self> {
        let lines = text.strip_prefix(Self::FIRST_LINE)?.strip_prefix('\n')?.strip_suffix('\n')?;
        let value = |start: &str| lines.split('\n').find_map(|line| line.strip_prefix(start));
        Some(Self {
            section: SectionName::parse(value("section ")?)?,
            verifier: value("verifier ")?.parse().ok()?,
        })
    }
}

impl fmt::Display for Seal {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(out, "{}\nsection {}\nverifier {}", Self::FIRST_LINE, self.section, self.verifier)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_seal_is_three_lines_of_text_and_other_lines_are_skipped() {
        let seal = Seal { section: SectionName::of(b""), verifier: 7 };
        let text = "hollowcast seal 1\nsection 99aa06d3014798d86001c324468d497f-0\nverifier 7\n";
        assert_eq!(seal.to_string(), text);
        let longer = text.replace("verifier", "file 12 -5 999999999\nboot 3f0e\nverifier");
        for text in [text, &longer] {
            assert_eq!(Seal::parse(text).as_ref(), Some(&seal));
            for end in 0..text.len() {
                assert_eq!(Seal::parse(&text[..end]), None, "{end} bytes");
            }
        }
        assert_eq!(Seal::parse(&text.replace("seal 1", "seal 2")), None);
    }
}
