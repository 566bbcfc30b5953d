//! Protects the consumers of a feed against accidents in its source.

use futures::future::BoxFuture;
use hollowcast::advice::Wording;
use hollowcast::internal::prelude::*;
use hollowcast::internal::producer::{Caveats, SourceKind};
use hollowcast::internal::unfilled::{
    FieldNames, FieldsByType, Loss, NextVersion, filled_fields, refused_losses,
};
use hollowcast::producer::ProducerBuilder;
use hollowcast::{Error, ErrorKind, Result, Schema, State};
use hollowcast_records::publication::{Checks, Rules, fed_by, obey_stored_rules};

use super::SourceContext;
use super::losses::Losses;

/// What the producer service demands of each version. Its errors name the keys of that service.
pub struct Safeguards {
    /// What may be dropped, widened and replaced.
    pub context: SourceContext,
    /// The checks of each version.
    pub checks: Checks,
    /// The rules for values.
    pub rules: Rules,
    /// Words the advice in refusals.
    pub wording: Wording,
    /// Writes the policy for rollouts to the log. Nothing is published in a turn before it has succeeded.
    pub set_policy: Box<dyn Fn() -> BoxFuture<'static, Result<()>> + Send + Sync>,
}

impl Safeguards {
    pub(super) fn add_to(&self, producer: ProducerBuilder) -> ProducerBuilder {
        let producer = self.context.deltas.into_iter().fold(producer, ProducerBuilder::deltas);
        let producer = self.context.parts.into_iter().fold(producer, ProducerBuilder::parts);
        let producer =
            self.context.packed_snapshots.into_iter().fold(producer, ProducerBuilder::packed_snapshots);
        self.checks
            .add_to(self.rules.add_to(obey_stored_rules(producer)))
            .source_kind(SourceKind::Feed)
            .consent(self.context.allowed_missing(), self.context.new_type)
            .wording(self.wording)
    }

    /// Tells the gate that nobody has declared the columns of the source.
    pub(super) fn caveats(&self) -> Caveats {
        let mut included = FieldNames::default();
        included.extend(&self.context.include);
        let fills = self.context.fill.iter().cloned().map(|fill| (fill.type_name, fill.field, fill.column));
        Caveats { included: Some(included), can_fill: true, fills: fills.collect(), ..Caveats::default() }
    }

    /// Adds the configured references to the schema of the source.
    pub fn with_references(&self, schema: Schema) -> Result<Schema> {
        self.context.references.iter().try_fold(schema, |schema, reference| reference.add_to(schema))
    }

    /// Returns the version that the source `name` has to continue, which is none if it is replaced. Fails if that source has not published it.
    pub fn continued<'s>(&self, newest: Result<Option<&'s State>>, name: &str) -> Result<Option<&'s State>> {
        let newest = match newest {
            Ok(Some(newest)) if !self.context.replaces(newest) => newest,
            Ok(_) => return Ok(None),
            // The number of the version is compared after the takeover.
            Err(error) if error.is_loss() && self.context.replace_version > 0 => return Ok(None),
            Err(error) if error.is_loss() => {
                let advice =
                    "; to replace the newest version by a copy, set source.replace_version to its number";
                let message = error.message() + advice;
                return Err(error.with_message(message));
            }
            Err(error) => return Err(error),
        };
        let origin = match fed_by(newest.tags()) {
            Some(source) if source == name => return Ok(Some(newest)),
            Some(source) => format!("is from {source}, not from {name}"),
            None => format!("is not from {name}"),
        };
        let (version, dataset) = (newest.version(), &self.context.dataset);
        let advice =
            format!("check the URL, or set source.replace_version = {version} to replace all its records");
        Err(Error::new(ErrorKind::Conflict, format!("version {version} of {dataset} {origin}: {advice}")))
    }

    /// Refuses a copy with `schema` that takes more from `parent` than is allowed. Returns whether its types must be stated anew.
    ///
    /// `unfilled` has the fields that `parent` has lost before.
    pub fn judge_schema(&self, parent: &State, unfilled: &FieldsByType, schema: &Schema) -> Result<bool> {
        self.checks.refuse_idle(schema)?;
        let Losses { mut types, fields, changes, lacks_label } = Losses::between(parent.schema(), schema);
        if parent.version().is_none() || self.context.replaces(parent) {
            return Ok(lacks_label || fields.has_fields());
        }
        let next = NextVersion { schema, lacking: &fields, is_complete: true };
        let allowed = self.context.allowed_missing();
        let mut lost = Loss::fields(&refused_losses(parent, unfilled, next, &allowed));
        types.retain(|name| !allowed.allows_type(name));
        let missing: Vec<_> = types.iter().map(String::as_str).chain(lost.names()).collect();
        let mut reasons = Vec::new();
        if !missing.is_empty() {
            reasons.push(format!(
                "the source lacks {}: restore that, or set source.allow_missing = {missing:?}",
                missing.join(", ")
            ));
        }
        if !changes.is_empty() && !self.context.widen {
            reasons.push(format!("{}: undo that, or set source.widen", changes.join(", ")));
        }
        if reasons.is_empty() {
            return Ok(lacks_label);
        }
        let of_types = filled_fields(parent.schema(), unfilled).0.into_iter();
        lost.0.extend(of_types.filter(|(name, _)| types.contains(name)));
        let error = Error::new(ErrorKind::Invalid, reasons.join("; "));
        Err(if lost.has_fields() { error.losing(lost) } else { error })
    }
}
