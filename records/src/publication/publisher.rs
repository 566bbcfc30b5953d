//! The steps from files to a version, for every program that publishes files.

use std::sync::Arc;

use hollowcast::advice::{Message, Term, Wording, command_line, escaped};
use hollowcast::internal::fleet::Demand;
use hollowcast::internal::prelude::*;
use hollowcast::internal::producer::{Remembered, SourceKind};
use hollowcast::producer::distributed::Driver;
use hollowcast::producer::{ProducerBuilder, Standby, TakeoverPolicy};
use hollowcast::progress::Progress;
use hollowcast::{Error, Result, State};

use super::row_count::Notice;
use super::summary::describes_schema;
use super::{
    Checks, Content, Declarations, Draft, Input, InputOptions, OptionsError, Origin, Records, Reference,
    Rules, obey_stored_rules, refuse_fed,
};

/// Publishes files with the same steps and checks in every program.
///
/// For one version, [`Publisher::draft`] stands by, loads the newest version, refuses a dataset that is fed, and prepares the files. [`Draft::publish`]
/// then claims the dataset, publishes, and releases it.
///
/// ```no_run
/// # async fn example(dataset: hollowcast::Dataset, files: hollowcast_records::publication::Input) -> hollowcast::Result<()> {
/// use hollowcast::producer::CycleOptions;
/// use hollowcast::{Producer, Schema};
/// use hollowcast_records::publication::{InputOptions, Publisher};
///
/// let publisher = Publisher::new(InputOptions::default()).notices(|text| eprintln!("{text}"));
/// let draft = publisher.draft(Producer::builder(&dataset, Schema::default()), |_newest| Ok(files)).await?;
/// let receipt = draft.publish(CycleOptions::default()).await?;
/// println!("the newest version is {}", receipt.outcome.version());
/// # Ok(())
/// # }
/// ```
pub struct Publisher {
    options: InputOptions,
    checks: Checks,
    rules: Rules,
    /// Why the stored rules are skipped.
    skips_rules: Option<String>,
    references: Vec<Reference>,
    declarations: Option<Declarations>,
    source: SourceKind,
    takeover: TakeoverPolicy,
    progress: Arc<dyn Progress>,
    notice: Arc<dyn Fn(&str) + Send + Sync>,
    /// Gets the notices about files in place of `notice`.
    note: Option<Arc<dyn Fn(Message) + Send + Sync>>,
    /// Gets the warnings. Without it, they are logged.
    warn: Option<Notice>,
    tells_schema: bool,
    wording: Wording,
    fed_advice: &'static str,
}

impl Publisher {
    /// Creates a publisher that reads files with `options`.
    #[must_use]
    pub fn new(options: InputOptions) -> Self {
        Self {
            options,
            checks: Checks::default(),
            rules: Rules::default(),
            skips_rules: None,
            references: Vec::new(),
            declarations: None,
            source: SourceKind::Files,
            takeover: TakeoverPolicy::default(),
            progress: Arc::new(()),
            notice: Arc::new(|_| ()),
            note: None,
            warn: None,
            tells_schema: true,
            wording: command_line,
            fed_advice: "change the records there",
        }
    }

    /// Sets the checks of each version. Default: only those that every producer has.
    #[must_use]
    pub fn checks(self, checks: Checks) -> Self {
        Self { checks, ..self }
    }

    /// Sets the rules for the values of each version. Default: none.
    #[must_use]
    pub fn rules(self, rules: Rules) -> Self {
        Self { rules, ..self }
    }

    /// Publishes without the [stored rules](obey_stored_rules) of the dataset, if there is a reason `why`. The log keeps it. Default: they are obeyed.
    #[must_use]
    pub fn skip_rules(self, why: Option<String>) -> Self {
        Self { skips_rules: why, ..self }
    }

    /// Declares references in the schema. The dataset keeps them. Default: none.
    #[must_use]
    pub fn references(self, references: Vec<Reference>) -> Self {
        Self { references, ..self }
    }

    /// Sets what happens if another producer is live. Default: an error. [`TakeoverPolicy::TakeOver`] also takes the dataset from a feed.
    #[must_use]
    pub fn takeover(self, takeover: TakeoverPolicy) -> Self {
        Self { takeover, ..self }
    }

    /// Reports the progress of all steps to `progress`.
    #[must_use]
    pub fn progress(self, progress: Arc<dyn Progress>) -> Self {
        Self { progress, ..self }
    }

    /// Passes messages for the user to `notice`, such as inferred types and new columns. Default: they are dropped.
    #[must_use]
    pub fn notices(self, notice: impl Fn(&str) + Send + Sync + 'static) -> Self {
        let notice = Arc::new(notice);
        let listener = Arc::clone(&notice);
        let warn = Notice(Arc::new(move |text| listener(&format!("warning: {text}"))));
        Self { notice, warn: Some(warn), ..self }
    }

    /// Passes the same messages as [`Publisher::notices`] to `warn`, except for the description of an inferred schema, which is no cause for concern.
    #[must_use]
    pub fn warnings(self, warn: impl Fn(&str) + Send + Sync + 'static) -> Self {
        Self { tells_schema: false, ..self.notices(warn) }
    }

    /// Sets the wording of advice in notices and in stored refusals. Default: [`command_line`]. Errors get theirs from [`Error::worded`].
    #[must_use]
    pub fn wording(self, wording: Wording) -> Self {
        Self { wording, ..self }
    }

    /// Sets what the user is told to do about a dataset that is fed.
    #[must_use]
    pub fn fed_advice(self, fed_advice: &'static str) -> Self {
        Self { fed_advice, ..self }
    }

    /// Prepares a version without claiming the dataset. `open` gets the newest version, if there is one, and opens the files.
    ///
    /// # Errors
    /// As the single steps, and the reason why the newest version cannot be read, unless a [break](InputOptions::accept_break) is accepted.
    pub async fn draft(
        &self,
        producer: ProducerBuilder,
        open: impl FnOnce(Option<&State>) -> Result<Input>,
    ) -> Result<Draft> {
        self.draft_next(producer, |newest, remembered| self.prepare_next(open(newest)?, newest, remembered))
            .await
    }

    /// Prepares the `records` of the version after `newest`. A refusal names the readers of the fields that it is about.
    async fn after(
        &self,
        standby: &mut Standby,
        newest: Option<&State>,
        records: impl FnOnce(Option<&State>, &Remembered) -> Result<Records>,
    ) -> Result<Records> {
        let remembered = match self.declarations {
            // A program publishes the fields that it declares.
            Some(_) => Remembered::default(),
            None => standby.remembered().await?,
        };
        match records(newest, &remembered) {
            Err(error) => Err(Demand::name_in(error, &standby.dataset().clone()).await),
            records => records,
        }
    }

    /// Runs [`Publisher::draft`] for records that come from no file, such as those of an [`Edit`](super::Edit).
    pub async fn draft_records<E: From<Error>>(
        &self,
        producer: ProducerBuilder,
        records: impl FnOnce(Option<&State>) -> Result<Records, E>,
    ) -> Result<Draft, E> {
        let mut standby = self.stand_by(producer)?;
        let newest = self.newest(&mut standby).await?;
        let records = records(newest.as_deref())?;
        Ok(self.complete_draft(standby, newest.as_deref(), records)?)
    }

    fn complete_draft(&self, standby: Standby, newest: Option<&State>, records: Records) -> Result<Draft> {
        // An edit has no schema of its own.
        if let Some(newest) = newest.filter(|_| records.schema().types().is_empty()) {
            self.fit_checks(newest.schema())?;
        }
        Ok(Draft { standby, records, progress: Arc::clone(&self.progress) })
    }

    /// Creates a producer that has not claimed the dataset yet. It gets the checks, the rules, the takeover policy and the progress of this publisher.
    ///
    /// # Errors
    /// As [`ProducerBuilder::stand_by`], and an [`OptionsError`] if the reason to skip the stored rules is empty.
    pub fn stand_by(&self, producer: ProducerBuilder) -> Result<Standby> {
        let producer = match self.skips_rules.as_deref().map(str::trim) {
            None => obey_stored_rules(producer),
            Some("") => {
                Err(OptionsError("to skip the stored rules, pass a message that says why".to_owned()))?
            }
            Some(why) => producer.skip_stored_rules(why),
        };
        let producer = match self.warn.clone() {
            Some(Notice(warn)) => producer.warnings(move |text| warn(text)),
            None => producer,
        };
        self.checks
            .add_to(self.rules.add_to(producer))
            .source_kind(self.source)
            .consent(self.options.allowed_missing(), self.options.new_type)
            .compares_all_records(self.options.content == Content::Complete)
            .publish_schema_changes()
            .takeover(self.takeover)
            .wording(self.wording)
            .break_if_unreadable(self.options.accept_break)
            .progress(Arc::clone(&self.progress))
            .stand_by()
    }

    /// Fails with `Conflict` if a feed has published `newest`, unless this publisher takes the dataset over.
    pub fn refuse_fed(&self, newest: &State) -> Result<()> {
        match self.takeover {
            TakeoverPolicy::TakeOver => Ok(()),
            _ => refuse_fed(newest.tags(), self.fed_advice),
        }
    }

    /// Refuses rules that do not fit `schema`, and checks that have nothing to check.
    fn fit_checks(&self, schema: &hollowcast::Schema) -> Result<()> {
        self.checks.refuse_idle(schema)?;
        self.rules.refuse_misfits(schema)
    }

    /// Says which columns the records leave out, and warns if only the copy of their list names them.
    fn report_omissions(&self, records: &Records) {
        let Some(own) = &records.omissions else { return };
        let Remembered { omissions, is_recovered, .. } = &own.remembered;
        if *is_recovered {
            let columns = omissions.columns.iter().map(|(name, column)| format!("{name}.{column}"));
            self.warn(&format!(
                "the manifest of the newest version is lost or does not say that the dataset omits {}; that still applies, because a copy of the list says so",
                escaped(&columns.collect::<Vec<_>>().join(", "))
            ));
        }
        for note in own.types.iter().flat_map(|own| own.notes(omissions)) {
            self.tell(note.on_one_line());
        }
    }

    fn tell(&self, message: Message) {
        match &self.note {
            Some(note) => note(message),
            None => (self.notice)(&message.worded(self.wording).to_string()),
        }
    }

    fn warn(&self, text: &str) {
        match &self.warn {
            Some(Notice(warn)) => warn(text),
            None => tracing::warn!("{text}"),
        }
    }

    /// Loads the version to build on, and refuses it if it is fed.
    async fn newest(&self, standby: &mut Standby) -> Result<Option<Arc<State>>> {
        match standby.newest().await {
            Ok(None) => Ok(None),
            Ok(Some(newest)) => self.refuse_fed(newest).map(|()| Some(Arc::clone(newest))),
            Err(error) if self.options.accept_break && error.is_loss() => {
                (self.notice)(&format!(
                    "the newest version cannot be read: {error}\naccepting a breaking change: publishing without it"
                ));
                Ok(None)
            }
            Err(error) => Err(error),
        }
    }
}

/// What only the other crates of Hollowcast need.
#[doc(hidden)]
impl Publisher {
    /// Takes types and fields from `declarations`. The files of keys to remove are then JSON lines. Default: none.
    #[must_use]
    pub fn declarations(self, declarations: Option<Declarations>) -> Self {
        let publisher = if declarations.is_some() { self.for_structs() } else { self };
        Self { declarations, ..publisher }
    }

    /// Says that the records are the structs or classes of a program.
    pub(crate) fn for_structs(self) -> Self {
        Self { source: SourceKind::Program, ..self }
    }

    /// Passes the notices about files to `note` instead, before they are worded, so that it can tell their data from secrets.
    #[must_use]
    pub fn notes(self, note: impl Fn(Message) + Send + Sync + 'static) -> Self {
        Self { note: Some(Arc::new(note)), ..self }
    }

    /// Logs the warnings as such, instead of passing them on as notices.
    #[must_use]
    pub fn log_warnings(self) -> Self {
        Self { warn: None, ..self }
    }

    /// Runs [`Publisher::draft_records`] for records that depend on what the dataset remembers.
    pub async fn draft_next(
        &self,
        producer: ProducerBuilder,
        records: impl FnOnce(Option<&State>, &Remembered) -> Result<Records>,
    ) -> Result<Draft> {
        let mut standby = self.stand_by(producer)?;
        let newest = self.newest(&mut standby).await?;
        let records = self.after(&mut standby, newest.as_deref(), records).await?;
        self.complete_draft(standby, newest.as_deref(), records)
    }

    /// Claims the dataset for a [distributed build](hollowcast::producer::distributed), unless it is fed.
    ///
    /// Before the claim, `records` gets the newest version without its tables, and describes the frames. The tasks get
    /// their rules from [`Rules::of_plan`].
    pub async fn drive_next(
        &self,
        producer: ProducerBuilder,
        records: impl FnOnce(Option<&State>, &Remembered) -> Result<Records>,
    ) -> Result<(Driver, Records)> {
        let mut standby = self.stand_by(producer)?;
        let newest = Driver::load_outline(&mut standby).await?;
        newest.iter().try_for_each(|newest| self.refuse_fed(newest))?;
        let records = self.after(&mut standby, newest.as_deref(), records).await?;
        records.describe_to(&mut standby);
        Ok((Driver::claim(standby).await?, records))
    }

    /// Finds the schema of the files for the version after `newest`, with the losses and omissions that the dataset remembers.
    ///
    /// A service keeps its claim, so it takes the steps one by one: [`Publisher::stand_by`], [`Publisher::refuse_fed`]
    /// before and after its claim, and for each version this method and [`Records::publish`].
    pub fn prepare_next(
        &self,
        input: Input,
        newest: Option<&State>,
        remembered: &Remembered,
    ) -> Result<Records> {
        let stored = newest.map(|newest| &**newest.schema());
        let tell = |notice: Message| {
            if self.tells_schema || !describes_schema(&notice) {
                self.tell(notice);
            }
        };
        let mut records = match &self.declarations {
            Some(all) => {
                input.prepare_declared(all, &self.options, (stored, newest), &*self.progress, &tell)?
            }
            None => input.prepare_after(&self.options, (newest, remembered), &*self.progress, &tell)?,
        };
        let about_records = match self.note.clone() {
            Some(note) => Notice(Arc::new(move |text| note(Message::new(text).into_data()))),
            None => Notice(Arc::clone(&self.notice)),
        };
        records.types.iter_mut().for_each(|input| input.notice = about_records.clone());
        records.schema =
            self.references.iter().try_fold(records.schema, |schema, reference| reference.add_to(schema))?;
        self.fit_checks(records.schema())?;
        self.report_omissions(&records);
        let with_plain_keys = newest.filter(|_| self.declarations.is_none());
        with_plain_keys.map_or(Ok(()), |newest| records.refuse_misread_keys(newest))?;
        for absent in with_plain_keys.iter().flat_map(|newest| records.absent_keys(newest)) {
            tell(
                Message::new(format!("warning: {absent}; "))
                    + Term::DeleteOption
                    + " expects one plain key on each line",
            );
        }
        Ok(records)
    }

    /// Runs [`Publisher::prepare_next`] for the records and the schema of a version of another dataset.
    pub fn prepare_origin(
        &self,
        origin: &Origin,
        newest: Option<&State>,
        remembered: &Remembered,
    ) -> Result<Records> {
        let records = Records::of_origin(origin, (newest, remembered), &self.options)?;
        self.report_omissions(&records);
        self.fit_checks(records.schema())?;
        Ok(records)
    }
}
