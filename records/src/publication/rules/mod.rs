//! Rules for the values of records.

mod field_change;
mod limit_review;
mod max_removed;
mod no_overlap;
mod offenders;
mod require;
mod rule;
mod tally;
mod unique;

use std::sync::Arc;

use hollowcast::internal::prelude::*;
use hollowcast::producer::distributed::Plan;
use hollowcast::producer::{ProducerBuilder, Validator};
use hollowcast::{Result, Schema};
use serde::Deserialize;

use super::{OptionsError, stored};
pub use field_change::MaxFieldChange;
pub use limit_review::LimitReview;
pub use max_removed::MaxRemoved;
pub use no_overlap::NoOverlap;
pub use require::Require;
use rule::Rule;
pub use unique::Unique;

/// Rules for the values of the new version; if one is broken, nothing is published.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(feature = "clap", derive(clap::Args))]
#[cfg_attr(feature = "clap", command(next_help_heading = "Validation"))]
#[non_exhaustive]
pub struct Rules {
    /// Limit the number of removed keys; added keys do not offset them: `10%`, `1000`, `Airport=10%`
    ///
    /// Deletions count too. A limit above the default also allows complete files to remove that many keys.
    #[cfg_attr(feature = "clap", arg(long, value_name = "[TYPE=]LIMIT"))]
    pub max_removed: Vec<MaxRemoved>,
    /// Refuse records that fail this filter of `find`: `price>0`, `Item:name!=null`; can be repeated
    ///
    /// The filter must hold for every element of a list, so an empty list passes. Null fails `price>0`, but not
    /// `price!=0`. With complete files, all records are checked; with incremental updates, only the added and changed
    /// records are. A rule without a type applies to each type that has the field.
    #[cfg_attr(feature = "clap", arg(long, value_name = "[TYPE:]FILTER"))]
    pub require: Vec<Require>,
    /// Limit the number of records in which a field changes: `price=20%`, `Item:price=1000`; can be repeated
    ///
    /// Only records that exist in both versions are counted.
    #[cfg_attr(feature = "clap", arg(long, value_name = "[TYPE:]FIELD=LIMIT"))]
    pub max_field_change: Vec<MaxFieldChange>,
    /// Refuse duplicates in a field or a group of fields: `sku`, `Item:shop,sku`; can be repeated
    ///
    /// Nulls do not count as duplicates. This rule reads all records, even if only a few have changed.
    #[cfg_attr(feature = "clap", arg(long, value_name = "[TYPE:]FIELD,..."))]
    pub unique: Vec<Unique>,
    /// Refuse periods that overlap: `sku,from,to`, `Price:sku,from,until:exclusive`; can be repeated
    ///
    /// The last two fields are the ends of a period, and only records with the same values in the fields before them
    /// are compared. Both ends belong to a period, unless `:exclusive` follows their field. A null end is open. This
    /// rule reads all records, even if only a few have changed.
    #[cfg_attr(feature = "clap", arg(long, value_name = "[TYPE:]FIELD,..."))]
    pub no_overlap: Vec<NoOverlap>,
}

impl Rules {
    /// Adds the rules to `producer`.
    #[must_use]
    pub fn add_to(&self, producer: ProducerBuilder) -> ProducerBuilder {
        let producer = self.max_removed.iter().cloned().fold(producer, ProducerBuilder::validator);
        let producer = self.require.iter().cloned().fold(producer, ProducerBuilder::validator);
        let producer = self.max_field_change.iter().cloned().fold(producer, ProducerBuilder::validator);
        let producer = self.unique.iter().cloned().fold(producer, ProducerBuilder::validator);
        self.no_overlap.iter().cloned().fold(producer, ProducerBuilder::validator)
    }

    /// Returns the rules that the driver of `plan` has, for [`Task::finish`](hollowcast::producer::distributed::Task::finish).
    ///
    /// # Errors
    /// `Invalid` if the plan has a rule that does not come from this crate.
    pub fn of_plan(plan: &Plan) -> Result<Vec<Arc<dyn Validator>>> {
        let rule = |(name, text): &(String, String)| -> Result<Arc<dyn Validator>> {
            match name.as_str() {
                require::NAME => Ok(Arc::new(text.parse::<Require>()?)),
                field_change::NAME => Ok(Arc::new(text.parse::<MaxFieldChange>()?)),
                _ => stored::of_task(name, text).unwrap_or_else(|| {
                    Err(OptionsError(format!("the plan has the unknown rule {name}")).into())
                }),
            }
        };
        plan.rules().iter().map(rule).collect()
    }

    /// Refuses rules that do not fit `schema`. A validator does so too, but only after all records were read, and not for changes without an effect.
    pub(super) fn refuse_misfits(&self, schema: &Schema) -> Result<()> {
        refuse_misfits(&self.require, schema)?;
        refuse_misfits(&self.max_field_change, schema)?;
        refuse_misfits(&self.unique, schema)?;
        for rule in &self.no_overlap {
            if let Some(advice) = schema.types().iter().find_map(|record| rule.decimal_advice(schema, record))
            {
                return Err(OptionsError::advising(advice.on_one_line()));
            }
        }
        refuse_misfits(&self.no_overlap, schema)
    }
}

fn refuse_misfits(rules: &[impl Rule], schema: &Schema) -> Result<()> {
    Ok(rules.iter().try_for_each(|rule| rule.for_types(schema).map(drop)).map_err(OptionsError)?)
}
