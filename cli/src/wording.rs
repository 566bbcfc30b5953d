//! Words advice so that its options can be pasted into a shell.

use hollowcast::advice::Message;
use hollowcast_records::shell::for_shell;

use crate::output::redacted;

/// Words the advice in a message, and hides its secrets. Options that belong together lose the words between them.
pub(crate) fn pasteable(message: Message) -> Message {
    let text = message.worded(for_shell).redacted(redacted);
    let text =
        text.replace(" and pass --", " --").replace(" and name the columns with --names ", " --names ");
    Message::new(text).into_data()
}

/// Words the advice in an error of the library.
pub(crate) fn reword(mut error: anyhow::Error) -> anyhow::Error {
    if let Some(inner) = error.downcast_mut::<hollowcast::Error>() {
        let message = pasteable(inner.message());
        let placeholder = hollowcast::Error::new(inner.kind(), "");
        *inner = std::mem::replace(inner, placeholder).with_message(message);
    }
    error
}
