//! `publish --from` publishes a version of another dataset.

use std::path::PathBuf;
use std::time::{Duration, UNIX_EPOCH};

use anyhow::Result;
use clap::{Args, Command, Id};
use hollowcast::advice::escaped;
use hollowcast::error::without_secrets;
use hollowcast::internal::format::Manifest;
use hollowcast::internal::loader::{Loaded, VersionName};
use hollowcast::internal::log::LogEntry;
use hollowcast::internal::prelude::*;
use hollowcast::internal::producer::Remembered;
use hollowcast::internal::unfilled::{FieldsByType, fields_of};
use hollowcast::producer::CycleOptions;
use hollowcast::{Dataset, Error, ErrorKind, State};
use hollowcast_records::ingest::TextOptions;
use hollowcast_records::internal::Origin;
use hollowcast_records::publication::{Content, InputOptions};

use super::Publish;
use super::version::Finished;
use crate::arguments::{Common, DatasetUrl, parse_option};
use crate::describe::holds::{DEFAULT_RING, held_elsewhere, held_text};
use crate::exit::Usage;
use crate::output::{message, time};
use crate::session::{Session, explained, warn, with_url};

const URL_TAG: &str = "hollowcast.from";
const VERSION_TAG: &str = "hollowcast.from_version";

/// The dataset whose records are published.
#[derive(Args, Debug)]
#[command(next_help_heading = "Publishing from another dataset")]
pub(super) struct OriginArgs {
    /// Publish the records and the schema of this dataset, such as staging
    ///
    /// Fields are matched by name, and --omit leaves one out. The rules, rollout policy and signing key of the target apply. The tags of the new version name the source, whose own tags are not copied.
    #[arg(id = "from", long = "from", value_name = "SOURCE", conflicts_with_all = options_for_files())]
    pub(super) url: Option<DatasetUrl>,
    /// Version of the source: a number, `latest`, `previous` or a time [default: the newest, unless its consumers are held at another]
    ///
    /// To copy a version that was aborted in the source, give its number.
    #[arg(long, alias = "version", value_name = "VERSION", requires = "from", conflicts_with_all = options_for_files())]
    from_version: Option<VersionName>,
    /// Like --store-option, but only for the source
    #[arg(long, value_name = "KEY=VALUE", value_parser = parse_option, requires = "from", conflicts_with_all = options_for_files())]
    from_option: Vec<(String, String)>,
    /// Like --trust, but only for the source
    #[arg(long, value_name = "FILE", requires = "from", conflicts_with_all = options_for_files())]
    from_trust: Option<PathBuf>,
}

/// Lists the options that name files, or say how their records and schema are found.
fn options_for_files() -> Vec<Id> {
    let own = "files upsert merge delete type_name key no_key column widen reference schema declare stored_types keep_type \
               new_column marker format delimiter null fill";
    let text = TextOptions::augment_args(Command::new("text"));
    let text = text.get_arguments().map(|option| option.get_id().clone());
    own.split(' ').map(Id::from).chain(text.filter(|id| id != "omit")).collect()
}

impl OriginArgs {
    async fn load(&self, source: &Dataset, common: &Common) -> Result<(Loaded, Manifest)> {
        let session = Session::open(source, common)?;
        let chain = session.chain().await?;
        if self.from_version.is_none() {
            refuse_held(chain.entry())?;
        }
        let name = self.from_version.unwrap_or(VersionName::Latest);
        let version = explained(name, chain.resolve_for_consumers(name).await?);
        if matches!(name, VersionName::Number(_) | VersionName::Previous)
            && let Some(found) = chain.taken_back(version).await?
        {
            warn(&format!("in the source, {found}"));
        }
        let loaded = session.loader.load(&chain, Some(version), None).await?;
        let manifest = session.loader.manifest(loaded.state.dataset(), &loaded.reference).await?;
        Ok((loaded, manifest))
    }
}

/// Fails if the consumers of the source do not serve its newest version, which is then untested or known to be bad.
fn refuse_held(entry: &LogEntry) -> Result<(), Usage> {
    let Some((target, hold)) = held_elsewhere(entry).find(|(target, _)| target.ring == DEFAULT_RING) else {
        return Ok(());
    };
    let (held, newest) = (held_text(target, hold), entry.latest_version());
    Err(Usage(format!("{held}; the newest version is {newest}: choose one with --from-version")))
}

impl Publish {
    pub(super) async fn publish_from(
        &self,
        url: &DatasetUrl,
        mut options: CycleOptions,
        common: &Common,
    ) -> Result<Finished> {
        self.refuse_file_as_dataset()?;
        if url.as_file().is_some() {
            return Err(Usage(format!("{url} is a file, not a dataset: pass it without --from")).into());
        }
        let source = url.open_beside(&self.origin.from_option, common)?;
        let source = self.origin.from_trust.iter().fold(source, Dataset::with_trust);
        let target = self.dataset.open_beside(&[], common)?;
        let loaded = Box::pin(self.origin.load(&source, common)).await;
        let (loaded, manifest) = loaded.map_err(|error| with_url(error, url, "--from-trust"))?;
        let published = time(UNIX_EPOCH + Duration::from_millis(manifest.created_at_ms));
        message(format_args!("copying version {} of {url}, published {published}", manifest.version));
        options.tags.insert(URL_TAG.to_owned(), without_secrets(&source.to_string()));
        options.tags.insert(VERSION_TAG.to_owned(), manifest.version.to_string());

        let input = InputOptions { content: Content::Complete, ..self.input_options(None) };
        let publisher = self.version.publisher(input);
        let remembered = Box::pin(Remembered::read(&source, &manifest)).await?;
        let origin = Origin {
            state: loaded.state,
            remembered,
            omit: self.text.omit.clone(),
            include: self.include.clone(),
        };
        let draft = publisher.draft_next(self.version.producer(&target, common)?, |newest, remembered| {
            newest.map_or(Ok(()), |newest| self.refuse_missing_types(newest, &origin.state))?;
            // Without a record, only a tag makes a first version.
            options.publish_tags = newest.is_none();
            publisher.prepare_origin(&origin, newest, remembered)
        });
        let draft = Box::pin(draft).await?;
        Box::pin(self.version.publish_draft(draft, options, common)).await
    }

    /// Refuses types that only the target has, which often means that one of the URLs is wrong.
    fn refuse_missing_types(&self, newest: &State, source: &State) -> hollowcast::Result<()> {
        let mut names = newest.schema().types().iter().map(|stored| &stored.name);
        let missing = names.find(|name| source.table(name).is_none() && !self.drop_type.contains(name));
        let Some(missing) = missing else { return Ok(()) };
        let name = escaped(missing);
        let advice = format!("check both URLs, or pass --drop-type {name} to remove it with its records");
        let lost =
            FieldsByType::of_type(missing, fields_of(newest.schema(), missing).into_iter().map(|it| it.name));
        Err(Error::new(ErrorKind::Invalid, format!("the source lacks the type {name}: {advice}"))
            .losing(lost))
    }
}
