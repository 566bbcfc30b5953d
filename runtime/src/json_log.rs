//! The format of the JSON log.

use std::fmt;
use std::sync::{Arc, OnceLock};

use hollowcast::internal::tasks::log_fields;
use serde_json::Value;
use tracing::{Event, Subscriber};
use tracing_subscriber::fmt::format::{Format, Json, JsonFields, Writer};
use tracing_subscriber::fmt::{FmtContext, FormatEvent};
use tracing_subscriber::registry::LookupSpan;

static ONLY_DATASET: OnceLock<Arc<str>> = OnceLock::new();

/// Names the dataset in each further line of the JSON log, for a process that has only one.
pub fn set_dataset(name: &str) {
    ONLY_DATASET.get_or_init(|| name.into());
}

/// Adds `dataset` and `version` to the lines of a format, unless an event has such a field itself.
pub(crate) struct WithLogFields(pub(crate) Format<Json>);

impl<S: Subscriber + for<'a> LookupSpan<'a>> FormatEvent<S, JsonFields> for WithLogFields {
    fn format_event(
        &self,
        context: &FmtContext<'_, S, JsonFields>,
        mut out: Writer<'_>,
        event: &Event<'_>,
    ) -> fmt::Result {
        let mut line = String::new();
        self.0.format_event(context, Writer::new(&mut line), event)?;
        out.write_str(line.trim_end().strip_suffix('}').ok_or(fmt::Error)?)?;
        let dataset = log_fields::dataset().or_else(|| ONLY_DATASET.get().cloned());
        let fields = [
            ("dataset", dataset.as_deref().map(Value::from)),
            ("version", log_fields::version().map(Value::from)),
        ];
        for (name, value) in fields {
            if let Some(value) = value.filter(|_| event.metadata().fields().field(name).is_none()) {
                write!(out, r#","{name}":{value}"#)?;
            }
        }
        out.write_str("}\n")
    }
}
