//! Words advice so that its options can be pasted into a shell.

use hollowcast::advice::{Message, command_line};
use hollowcast::error::without_secrets;
use hollowcast::internal::prelude::*;
use hollowcast_records::internal::shell::quoted;

use crate::arguments::Common;
use crate::output::redacted;

/// Words the advice in a message, and hides its secrets. Options that belong together lose the words between them.
pub(crate) fn pasteable(message: Message) -> Message {
    let text = message.worded(command_line).redacted(redacted);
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

/// Returns the URL with the options that a further command needs. Options that may be secrets are left out.
pub(crate) fn dataset_arguments(url: String, common: &Common) -> String {
    const PUBLIC: [&str; 6] = ["endpoint", "endpoint_url", "region", "allow_http", "profile", "account_name"];
    let mut words = vec![url];
    for (key, value) in &common.store_options {
        if PUBLIC.iter().any(|name| key.ends_with(name)) {
            words.push(format!("--store-option={key}={}", without_secrets(value)));
        }
    }
    let [trust, _] = hollowcast::internal::signing::defaults();
    let trust =
        trust.filter(|file| std::env::var_os("HOLLOWCAST_TRUST").as_deref() != Some(file.as_os_str()));
    words.extend(trust.map(|file| format!("--trust={}", file.display())));
    words.iter().map(|word| quoted(word)).collect::<Vec<_>>().join(" ")
}
