//! Publishes what the source has.

use hollowcast::internal::fleet::Demand;
use hollowcast::internal::prelude::*;
use hollowcast::producer::{CycleOptions, CycleOutcome, Producer, ProducerError};
use hollowcast::{Error, ErrorKind};
use hollowcast_records::ingest::InputError;
use hollowcast_records::publication::{InputOptions, Publisher};
use hollowcast_runtime::log::log_message;

use super::configuration::SourceConfiguration;
use super::ending::Shutdown;
use super::older_files::OlderFiles;
use super::privacy::Privacy;
use super::source::SourceInput;
use super::wording::settings;
use super::{ProducerConfiguration, ProducerService};

/// Returns the publisher for the tables `[source]` and `[checks]`.
pub(super) fn configured(configuration: &ProducerConfiguration) -> Publisher {
    let source = &configuration.source;
    let options = InputOptions {
        type_name: source.type_name.clone(),
        keys: source.key.clone(),
        no_key: source.no_key,
        new_type: source.new_type,
        columns: source.columns.clone(),
        nulls: source.nulls.clone(),
        widen: source.widen,
        allow_missing_fields: source.allow_missing.clone(),
        ..InputOptions::default()
    };
    Publisher::new(options)
        .checks(configuration.checks.usual.clone())
        .rules(configuration.checks.rules.clone())
        .references(source.references.clone())
        .wording(settings)
        .notices(|text| tracing::info!("{text}"))
        .notes(|note| log_message(&note.worded(settings), |text| tracing::info!("{text}")))
        .log_warnings()
        .fed_advice("choose another dataset, or stop the feed and end the feeding once with `hollowcast publish --take-over`")
}

/// Publishes the input of a source.
pub(super) struct SourcePublisher<'s> {
    publisher: &'s Publisher,
    message: &'s str,
    shutdown: &'s Shutdown,
    source: &'s SourceConfiguration,
    /// What may be stored about the last input.
    pub(super) privacy: Privacy,
}

/// The reason why an input was not published.
pub(super) enum Failure {
    /// The input is wrong.
    Invalid(Error),
    /// A check refused the version, and the producer has recorded that.
    Refused(Error),
    /// The source or the store failed, so another attempt may succeed.
    Failed(Error),
    /// Another producer has taken over, or the service ends.
    Over,
}

impl<'s> SourcePublisher<'s> {
    pub(super) fn new(service: &'s ProducerService, shutdown: &'s Shutdown) -> Self {
        let ProducerConfiguration { message, source, .. } = &service.configuration;
        Self { publisher: &service.publisher, message, shutdown, source, privacy: Privacy::default() }
    }

    /// Publishes `input` as the complete content of its types. New columns become fields.
    pub(super) async fn publish(
        &mut self,
        producer: &mut Producer,
        input: Result<SourceInput, Error>,
    ) -> Result<CycleOutcome, Failure> {
        let remembered = producer.remembered().await.map_err(|error| self.unpublished(error))?;
        self.privacy = Privacy::new(self.source, &remembered, input.as_ref().ok());
        let input = input.map_err(|error| self.unpublished(error))?;
        let dataset = producer.dataset().clone();
        let newest = (!producer.version().is_none()).then(|| &**producer.state());
        let records = match self.publisher.prepare_next(input.files, newest, &remembered) {
            Ok(records) => records,
            Err(error) => return Err(self.unprepared(Demand::name_in(error, &dataset).await)),
        };
        let message = if self.message.is_empty() { input.name } else { self.message.to_owned() };
        let options =
            CycleOptions { message, tags: OlderFiles::tags(input.modified_ms), ..CycleOptions::default() };
        tokio::select! {
            outcome = records.publish(producer, options, &()) => outcome.map_err(|error| self.unpublished(error)),
            () = self.shutdown.urgent() => Err(Failure::Over),
        }
    }

    /// Classifies an error in the files or their schema.
    fn unprepared(&self, error: Error) -> Failure {
        let may_pass = matches!(
            error.downcast_ref(),
            Some(InputError::Unreadable { .. } | InputError::Spool { .. } | InputError::Changed { .. })
        );
        match error.kind() {
            _ if self.shutdown.is_urgent() => Failure::Over,
            ErrorKind::Invalid if !may_pass => Failure::Invalid(error.worded(settings)),
            _ => Failure::Failed(error.worded(settings)),
        }
    }

    /// Classifies an error of the source or of a cycle.
    fn unpublished(&self, error: Error) -> Failure {
        let is_in_content =
            error.downcast_ref().is_some_and(|error| !matches!(error, ProducerError::LogGone { .. }));
        let has_failed_check = error.downcast_ref().and_then(ProducerError::findings).is_some();
        match error.kind() {
            ErrorKind::Fenced => {
                tracing::warn!("{error}");
                Failure::Over
            }
            _ if error.downcast_ref::<InputError>().is_some() => self.unprepared(error),
            ErrorKind::Invalid if has_failed_check => Failure::Refused(error.worded(settings)),
            ErrorKind::Invalid if is_in_content => Failure::Invalid(error.worded(settings)),
            _ => Failure::Failed(error.worded(settings)),
        }
    }
}
