//! `rules` shows and changes the checks that a dataset stores for all its writers.

use std::sync::Arc;

use anyhow::Result;
use clap::Args;
use hollowcast::advice::{Message, escaped};
use hollowcast::identity::user_and_host;
use hollowcast::internal::loader::Chain;
use hollowcast::internal::prelude::*;
use hollowcast::internal::producer::Scope;
use hollowcast::internal::rules::{self, Revision, Rule};
use hollowcast::producer::{CycleOptions, Writer};
use hollowcast::{Dataset, Error, ErrorKind, Producer, Schema};
use hollowcast_records::internal::shell::quoted;
use hollowcast_records::internal::stored::LimitReview;
use hollowcast_records::internal::{is_fed_unchecked, stored};
use hollowcast_records::publication::{Checks, Rules};
use serde_json::json;

use crate::arguments::{Common, DatasetUrl};
use crate::describe::mirrors::warn_if_stopped;
use crate::exit::{self, Usage};
use crate::output::{counted, message, print, print_json, print_message, time};
use crate::progress::bars;
use crate::session::{Session, memory, warn};
use crate::wording::dataset_arguments;

/// The most records that are loaded to try new rules, unless the user asks for it.
const TRIED_RECORDS: u64 = 10_000_000;

/// Show, set and remove the validation rules that all writers must pass
///
/// This command takes the same validation options as `publish`, and adds them to the stored rules. A new limit replaces
/// the previous limit for the same type or field. Commands, services, sources, Python, Java, Go and Spark obey the
/// rules from their next version on, without a restart. Their own options add to the rules, and never loosen them.
/// Rules do not apply to `rollback` and `pin`.
///
/// A limit that does not name a type applies to all types, in addition to any per-type limits. The command warns if
/// this makes a per-type limit ineffective, or if a type is so small that a single record would exceed a limit.
#[derive(Args, Debug)]
#[command(mut_arg("allow_shrink", |flag| flag.hide(true)), after_help = "Examples:
  hollowcast rules ./data/items
  hollowcast rules ./data/items --require 'price>0' --max-shrink 10% --message 'after the incident'
  hollowcast rules ./data/items --unique sku --dry-run
  hollowcast rules ./data/prices --no-overlap sku,from,until:exclusive
  hollowcast rules ./data/items --remove --require 'price>0'
  hollowcast rules ./data/items --clear")]
pub(crate) struct RulesVerb {
    /// The dataset
    #[arg(value_name = "URL")]
    dataset: DatasetUrl,
    /// Remove the given rules instead of adding them
    #[arg(long, conflicts_with_all = ["clear", "dry_run"])]
    remove: bool,
    /// Remove all stored rules; any rules that you pass replace them
    ///
    /// This also replaces rules that are damaged, missing or not trusted.
    #[arg(long)]
    clear: bool,
    /// Only validate the newest version; the exit status is 3 if it violates a rule
    #[arg(long)]
    dry_run: bool,
    /// Why the rules change; `rules` and `log` show it
    #[arg(long, default_value = "", hide_default_value = true, value_name = "WHY")]
    message: String,
    #[command(flatten)]
    checks: Checks,
    #[command(flatten)]
    rules: Rules,
}

impl RulesVerb {
    /// Changes the rules if the options say so, and prints them.
    pub(crate) async fn run(&self, common: &Common) -> Result<u8> {
        let given = stored::rules_of(&self.checks, &self.rules);
        if self.checks.allow_shrink {
            return Err(Usage(
                "--allow-shrink cannot be stored: pass it to the writer, or store a higher limit with --max-removed"
                    .to_owned(),
            )
            .into());
        }
        if self.remove && given.is_empty() {
            return Err(Usage(
                "--remove needs the rules to remove, such as --unique sku; --clear removes all".to_owned(),
            )
            .into());
        }
        let dataset = self.dataset.open(common)?;
        let chain = Chain::open(&dataset).await?;
        warn_if_stopped(&dataset).await;
        let newest = chain.readable(chain.entry().latest).await.into_values().next();
        let adds = !self.remove && !given.is_empty();
        let is_unchecked = newest.as_ref().is_some_and(|newest| is_fed_unchecked(&newest.tags));
        if adds && is_unchecked && !self.dry_run {
            let problem = "a key-value store feeds this dataset, and its feed cannot refuse writes that the store has \
                           acknowledged: validate them in the application, or check the newest version with --dry-run";
            return Err(Error::new(ErrorKind::Conflict, problem).into());
        }
        let mut schema = None;
        if adds && newest.is_some() {
            schema = newest_schema(&dataset, &chain, common).await?;
        }
        if let Some(schema) = &schema {
            stored::refuse_misfits(&self.checks, &self.rules, schema)?;
        }
        if self.dry_run {
            let rules = self.edited(&given, stored_rules(&dataset).await)?;
            let schema = schema_for(&rules, schema, newest_schema(&dataset, &chain, common)).await;
            if let Some(newest) = &newest {
                self.warn_of_limits(&LimitReview::of(&rules, &newest.types, schema.as_deref()), common);
            }
            return report_trial(&findings(&dataset, &rules, common).await?, common.json);
        }
        let revision = if self.clear || !given.is_empty() {
            let edit = |before| self.edited(&given, before);
            let change = rules::change(&dataset, &user_and_host(), &self.message, &edit).await?;
            if !change.is_new {
                message("the rules are unchanged");
            }
            change.revision
        } else {
            rules::read(&dataset).await?
        };
        show(revision.as_ref(), common.json)?;
        let stored = revision.map_or_default(|revision| revision.rules);
        stored.iter().filter_map(obstacle).for_each(message);
        let schema = schema_for(&stored, schema, newest_schema(&dataset, &chain, common)).await;
        let Some(newest) = newest.filter(|_| !stored.is_empty()) else { return Ok(exit::DONE) };
        self.warn_of_limits(&LimitReview::of(&stored, &newest.types, schema.as_deref()), common);
        if is_unchecked {
            message("these rules do not apply while a key-value store feeds this dataset");
        }
        if adds {
            warn_if_broken(
                &dataset,
                &given,
                newest.types.iter().map(|summary| summary.records).sum(),
                common,
            )
            .await;
        }
        Ok(exit::DONE)
    }

    /// Prints the warnings, and the commands that end them. The limits by type come first, so that none is ever
    /// missing.
    fn warn_of_limits(&self, review: &LimitReview, common: &Common) {
        if review.warnings.is_empty() {
            return;
        }
        for warning in &review.warnings {
            warn(&escaped(warning));
        }
        message("to set limits by type, adjust the numbers and run:");
        let url = dataset_arguments(self.dataset.to_string(), common);
        for (flag, rules) in [("", &review.to_add), (" --remove", &review.to_remove)] {
            if !rules.is_empty() {
                let options: Vec<_> = rules.iter().map(option).collect();
                let command = Message::new(format!("  hollowcast rules {url}{flag} "));
                print_message(&(command + Message::new(options.join(" ")).into_data()));
            }
        }
    }

    /// Returns the rules after this command.
    fn edited(&self, given: &[Rule], before: hollowcast::Result<Vec<Rule>>) -> hollowcast::Result<Vec<Rule>> {
        let mut rules = if self.clear { Vec::new() } else { before? };
        if self.remove {
            if let Some(absent) = given.iter().find(|rule| !rules.contains(rule)) {
                let problem = format!(
                    "the dataset has no rule {}: write it as `hollowcast rules` shows it",
                    option(absent)
                );
                return Err(Error::new(ErrorKind::NotFound, problem));
            }
            rules.retain(|rule| !given.contains(rule));
            return Ok(rules);
        }
        // Two limits of one command, such as 10% and 1000, both hold.
        rules.retain(|old| given.contains(old) || !given.iter().any(|new| stored::replaces(new, old)));
        for rule in given {
            if !rules.contains(rule) {
                rules.push(rule.clone());
            }
        }
        Ok(rules)
    }
}

async fn stored_rules(dataset: &Dataset) -> hollowcast::Result<Vec<Rule>> {
    Ok(rules::read(dataset).await?.map_or_default(|found| found.rules))
}

/// Returns `None` if there is no readable version. Rules can be set before the dataset is repaired.
async fn newest_schema(dataset: &Dataset, chain: &Chain, common: &Common) -> Result<Option<Arc<Schema>>> {
    let session = Session::open(dataset, common)?.without_records();
    match Box::pin(session.loader.load(chain, None, None)).await {
        Err(error) if error.is_loss() => Ok(None),
        loaded => Ok(Some(Arc::clone(loaded?.state.schema()))),
    }
}

/// Returns the schema for the warnings about `rules`. Loads it only if they name fields, and it is not `known`.
async fn schema_for(
    rules: &[Rule],
    known: Option<Arc<Schema>>,
    load: impl Future<Output = Result<Option<Arc<Schema>>>>,
) -> Option<Arc<Schema>> {
    let is_needed = rules.iter().any(|rule| rule.kind == "max-field-change");
    if known.is_none() && is_needed { load.await.ok().flatten() } else { known }
}

/// Returns a rule as a shell takes it.
fn option(Rule { kind, text }: &Rule) -> String {
    let option = if text.is_empty() { format!("--{kind}") } else { format!("--{kind} {}", quoted(text)) };
    escaped(&option).into_owned()
}

fn show(revision: Option<&Revision>, as_json: bool) -> Result<()> {
    let rules = revision.map_or(&[][..], |revision| &revision.rules);
    if as_json {
        let rules = rules.iter().map(|rule| json!({"check": rule.kind, "value": rule.text}));
        return print_json(&json!({
            "revision": revision.map(|revision| revision.number),
            "time": revision.map(|revision| time(revision.at)),
            "writer": revision.map(|revision| &revision.writer),
            "message": revision.map(|revision| &revision.message),
            "rules": rules.collect::<Vec<_>>(),
        }));
    }
    let Some(Revision { number, at, writer, message, .. }) = revision else { return print(b"no rules\n") };
    let count =
        if rules.is_empty() { "no rules".to_owned() } else { counted(rules.len() as u64, "rule", "rules") };
    let why = if message.is_empty() { String::new() } else { format!(": {}", escaped(message)) };
    let heading = format!("{count} in revision {number}, set by {} at {}{why}\n", escaped(writer), time(*at));
    print(rules.iter().fold(heading, |text, rule| text + "  " + &option(rule) + "\n").as_bytes())
}

/// Names the writers that cannot run a rule.
fn obstacle(rule: &Rule) -> Option<String> {
    let writers = match stored::validator_of(rule) {
        Err(_) => "writers of this release do not know",
        Ok(validator) if matches!(validator.scope(), Scope::State) => "Spark cannot check",
        Ok(_) => return None,
    };
    Some(format!("warning: {writers} {}, and will refuse to publish", option(rule)))
}

/// Returns what `rules` find if the newest version is published again as it is.
async fn findings(dataset: &Dataset, rules: &[Rule], common: &Common) -> Result<Vec<String>> {
    let producer = Producer::builder(dataset, Schema::default()).memory(memory(common)).progress(bars());
    let mut standby = stored::add_all(rules, producer)?.stand_by()?;
    if standby.newest().await?.is_none() {
        return Ok(Vec::new());
    }
    // Without a new tag there would be no version to judge.
    let tags = [(rules::TAG.to_owned(), "trial".to_owned())].into();
    let options = CycleOptions { tags, publish_tags: true, ..CycleOptions::default() };
    let keep_all = |writer: &Writer| {
        writer.carry_over_all_but(&[]);
        Ok(())
    };
    Ok(Box::pin(standby.dry_run(options, keep_all)).await?.findings)
}

fn report_trial(findings: &[String], as_json: bool) -> Result<u8> {
    if as_json {
        print_json(&json!({"dry_run": true, "findings": findings}))?;
    } else {
        let heading = format!(
            "dry run: the newest version {} the rules\n",
            if findings.is_empty() { "passes" } else { "violates" }
        );
        print(findings.iter().fold(heading, |text, finding| text + "  " + finding + "\n").as_bytes())?;
    }
    Ok(if findings.is_empty() { exit::DONE } else { exit::INVALID })
}

/// The rules are stored by now, so a failure is only a warning.
async fn warn_if_broken(dataset: &Dataset, added: &[Rule], records: u64, common: &Common) {
    if records > TRIED_RECORDS {
        return message(
            "the newest version is large, so the rules were not tried on it; --dry-run does that",
        );
    }
    match findings(dataset, added, common).await {
        Ok(found) if found.is_empty() => {}
        Ok(found) => {
            message(format_args!("warning: the newest version violates the rules\n  {}", found.join("\n  ")));
        }
        Err(error) => {
            message(format_args!("warning: the rules could not be tried on the newest version: {error}"));
        }
    }
}
