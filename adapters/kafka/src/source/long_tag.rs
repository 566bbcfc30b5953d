//! A text that may be too long for one tag. Its parts are in tags whose names end in 0, 1, 2 and so on.

use hollowcast::internal::format::{MAX_TEXT_LENGTH, Tags};

/// Joins the parts. The text is empty if there are none.
pub(super) fn read(tags: &Tags, prefix: &str) -> String {
    (0..).map_while(|number: usize| tags.get(&format!("{prefix}{number}"))).map(String::as_str).collect()
}

pub(super) fn parts(prefix: &str, mut text: &str) -> Tags {
    let mut tags = Tags::new();
    while !text.is_empty() {
        let end = (0..=MAX_TEXT_LENGTH).rfind(|end| text.is_char_boundary(*end)).unwrap_or(text.len());
        tags.insert(format!("{prefix}{}", tags.len()), text[..end].to_owned());
        text = &text[end..];
    }
    tags
}
