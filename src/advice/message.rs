//! Text that knows which of its parts are advice.

use std::fmt;
use std::ops::Add;

use super::{Advice, Term, Wording, command_line, escaped};
use crate::error::Classify;

/// The text of an error or a notice. `+` appends facts, advice, or another message.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Message {
    parts: Vec<Part>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Part {
    text: String,
    /// The advice that `text` words; `None` for facts, which may contain the user's data.
    advice: Option<Advice>,
    /// Whether the text quotes only keys, cells and the names of columns, which are no secrets.
    is_data: bool,
}

impl Message {
    /// Begins a message with facts.
    #[must_use]
    pub fn new(facts: impl Into<String>) -> Self {
        Self { parts: vec![Part { text: facts.into(), advice: None, is_data: false }] }
    }

    /// Returns the message of an error.
    #[must_use]
    pub fn of(error: &impl Classify) -> Self {
        error.advised().unwrap_or_else(|| error.to_string().into())
    }

    /// Returns the remedies in the message, without its [terms](Term).
    pub fn advice(&self) -> impl Iterator<Item = &Advice> {
        let advice = self.parts.iter().filter_map(|part| part.advice.as_ref());
        advice.filter(|advice| !matches!(advice, Advice::Term(_)))
    }

    /// [Escapes](escaped) the control characters in the facts, which may contain names and values from files.
    #[must_use]
    pub fn on_one_line(mut self) -> Self {
        for Part { text, .. } in &mut self.parts {
            *text = escaped(text).into_owned();
        }
        self
    }

    /// Words the advice for a front end. The facts stay as they are.
    #[must_use]
    pub fn worded(mut self, wording: Wording) -> Self {
        for Part { text, advice, .. } in &mut self.parts {
            if let Some(advice) = advice {
                *text = escaped(&wording(advice)).into_owned();
            }
        }
        self
    }
}

/// Methods of [`Message`] that only Hollowcast's own crates use.
pub trait MessageInternals {
    /// Declares that the facts quote only keys, cells and the names of columns. [`Message::redacted`] leaves them alone.
    #[must_use]
    fn into_data(self) -> Self;

    /// Returns the text after `redact` has hidden the secrets in all but the advice and the [data](Message::into_data).
    #[must_use]
    fn redacted(&self, redact: fn(&str) -> String) -> String;
}

impl MessageInternals for Message {
    fn into_data(mut self) -> Self {
        for part in &mut self.parts {
            part.is_data = true;
        }
        self
    }

    fn redacted(&self, redact: fn(&str) -> String) -> String {
        let shown = |parts: &[Part]| {
            let text: String = parts.iter().map(|part| part.text.as_str()).collect();
            if parts[0].is_data { text } else { redact(&text) }
        };
        self.parts.chunk_by(|one, next| one.is_data == next.is_data).map(shown).collect()
    }
}

impl From<String> for Message {
    fn from(facts: String) -> Self {
        Self::new(facts)
    }
}

impl From<&str> for Message {
    fn from(facts: &str) -> Self {
        Self::new(facts)
    }
}

impl From<Advice> for Message {
    fn from(advice: Advice) -> Self {
        let text = escaped(&command_line(&advice)).into_owned();
        Self { parts: vec![Part { text, advice: Some(advice), is_data: true }] }
    }
}

impl From<Term> for Message {
    fn from(term: Term) -> Self {
        Advice::Term(term).into()
    }
}

impl<M: Into<Self>> Add<M> for Message {
    type Output = Self;

    fn add(mut self, more: M) -> Self {
        self.parts.extend(more.into().parts);
        self
    }
}

impl fmt::Display for Message {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.parts.iter().try_for_each(|part| out.write_str(&part.text))
    }
}
