//! Words advice so that its options can be pasted into a shell.

use hollowcast_records::shell::for_shell;

/// Removes the words between options that belong together.
pub(crate) fn with_joined_options(message: &str) -> String {
    message.replace(" and pass --", " --").replace(" and name the columns with --names ", " --names ")
}

/// Words the advice in an error of the library.
pub(crate) fn reword(mut error: anyhow::Error) -> anyhow::Error {
    if let Some(inner) = error.downcast_mut::<hollowcast::Error>() {
        let text = with_joined_options(&inner.message().worded(for_shell).to_string());
        let placeholder = hollowcast::Error::new(inner.kind(), "");
        *inner = std::mem::replace(inner, placeholder).with_message(text.into());
    }
    error
}
