//! Collects the library's warnings for Python and Node.js, whose programs cannot install a `tracing` subscriber.

use std::fmt::{Debug, Write};

use arc_swap::ArcSwapOption;
use tracing::field::Field;
use tracing::level_filters::LevelFilter;
use tracing::span::{Attributes, Id, Record};
use tracing::{Event, Level, Metadata, Subscriber};

use crate::advice::escaped;
use crate::error::redact;

/// The most warnings that wait. Later ones are dropped, because the first ones tell the cause.
const LIMIT: usize = 100;

/// It has no lock, which another thread could hold during a fork.
static WAITING: ArcSwapOption<Vec<String>> = ArcSwapOption::const_empty();

/// Collects warnings and errors from now on, and calls `notify` after each. Only the first call has an effect.
pub fn collect(notify: fn()) {
    let _ = tracing::subscriber::set_global_default(Collector(notify));
}

/// Removes and returns the waiting warnings.
#[must_use]
pub fn take() -> Vec<String> {
    WAITING.swap(None).as_deref().cloned().unwrap_or_default()
}

/// Logs a warning of a binding.
pub fn warn(text: &str) {
    tracing::warn!("{text}");
}

struct Collector(fn());

impl Subscriber for Collector {
    fn enabled(&self, metadata: &Metadata<'_>) -> bool {
        metadata.is_event() && *metadata.level() <= Level::WARN && metadata.target().starts_with("hollowcast")
    }

    fn max_level_hint(&self) -> Option<LevelFilter> {
        Some(LevelFilter::WARN)
    }

    fn event(&self, event: &Event<'_>) {
        let mut text = String::new();
        event.record(&mut |field: &Field, value: &dyn Debug| {
            let _ = match field.name() {
                "message" | "error" => write!(text, ": {value:?}"),
                name => write!(text, " ({name}: {value:?})"),
            };
        });
        let text = escaped(&redact(text.trim_start_matches([':', ' ']))).to_string();
        WAITING.rcu(|waiting| {
            let all = waiting.as_deref().into_iter().flatten().chain([&text]);
            Some(std::sync::Arc::new(all.take(LIMIT).cloned().collect::<Vec<_>>()))
        });
        self.0();
    }

    fn new_span(&self, _: &Attributes<'_>) -> Id {
        Id::from_u64(1)
    }

    fn record(&self, _: &Id, _: &Record<'_>) {}

    fn record_follows_from(&self, _: &Id, _: &Id) {}

    fn enter(&self, _: &Id) {}

    fn exit(&self, _: &Id) {}
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_warnings_of_the_library_wait_without_their_secrets() {
        tracing::subscriber::with_default(Collector(|| ()), || {
            tracing::info!("routine");
            tracing::warn!(target: "hyper", "of another library");
            for number in 0..=LIMIT {
                tracing::warn!(number, error = %"nats://ann:secret@a", "refused");
            }
        });
        let taken = take();
        assert_eq!((taken.len(), taken[0].as_str()), (LIMIT, "refused (number: 0): nats://…@a"));
        assert!(take().is_empty());
    }
}
