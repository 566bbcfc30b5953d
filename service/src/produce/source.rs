//! Where the records come from.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use hollowcast::Result;
use hollowcast_records::ingest;
use hollowcast_records::publication::{Input, Typed};

use super::command::CommandSource;
use super::configuration::ProducerConfiguration;
use super::ending::Shutdown;
use super::files::FileSource;

/// The source of the records: files or a command.
pub(super) struct Source {
    kind: Kind,
    options: ingest::TextOptions,
    stops_reading: Arc<AtomicBool>,
}

enum Kind {
    Files(FileSource),
    Command(CommandSource),
}

/// Files to publish.
pub(super) struct SourceInput {
    pub(super) files: Input,
    /// The names of the files, for the message of the version.
    pub(super) name: String,
    /// The latest modification time of the files; none for the output of a command.
    pub(super) modified_ms: Option<i64>,
}

impl Source {
    pub(super) fn new(producer: &ProducerConfiguration, shutdown: &Shutdown) -> Result<Self> {
        let configuration = &producer.source;
        let kind = match &configuration.command {
            Some(command) => Kind::Command(CommandSource::new(command, configuration)),
            None => Kind::Files(FileSource::new(producer)?),
        };
        Ok(Self { kind, options: configuration.text_options(), stops_reading: shutdown.stops_reading() })
    }

    /// Makes the source ready again, because the dataset may have another content than at the end of the last turn.
    pub(super) fn begin_turn(&mut self) {
        match &mut self.kind {
            Kind::Files(files) => files.begin_turn(),
            Kind::Command(command) => command.retry_in(Duration::ZERO),
        }
    }

    /// Whether the service notices at once that the source has changed.
    pub(super) fn is_watched(&self) -> bool {
        matches!(&self.kind, Kind::Files(files) if files.is_watched())
    }

    /// Waits until there is something new to publish, and opens it.
    pub(super) async fn next(&mut self) -> Result<SourceInput> {
        let ((sources, name), modified_ms) = match &mut self.kind {
            Kind::Files(files) => (files.next().await?, files.modified_ms()),
            Kind::Command(command) => (command.next().await?, None),
        };
        let stoppable = |source: Typed<ingest::Source>| Typed {
            type_name: source.type_name,
            value: source.value.with_options(&self.options).stopped_by(Arc::clone(&self.stops_reading)),
        };
        let sources = sources.into_iter().map(stoppable).collect();
        Ok(SourceInput { files: Input { sources, deletes: Vec::new() }, name, modified_ms })
    }

    /// Makes the source ready again after `pause`, because the last input could not be published.
    pub(super) fn retry_in(&mut self, pause: Duration) {
        match &mut self.kind {
            Kind::Files(files) => files.retry_in(pause),
            Kind::Command(command) => command.retry_in(pause),
        }
    }
}
