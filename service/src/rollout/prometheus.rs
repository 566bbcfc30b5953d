//! A check that compares the results of a Prometheus query with limits.

use std::ops::RangeInclusive;
use std::path::PathBuf;

use anyhow::{Result, bail};
use async_trait::async_trait;
use hollowcast::rollout::{Check, Trial, Verdict, ring_label};
use reqwest::Method;
use serde::Deserialize;
use serde_json::Value;

use super::endpoint::Endpoint;
use super::headers::Headers;
use super::{incomplete, promql};
use crate::configuration::ConfigurationError;

/// An element of `rollout.prometheus`.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct PrometheusConfiguration {
    pub(super) name: String,
    url: String,
    query: String,
    min: Option<f64>,
    max: Option<f64>,
    user: Option<String>,
    token_file: Option<PathBuf>,
    #[serde(default)]
    headers: Headers,
}

pub(super) struct PrometheusCheck {
    endpoint: Endpoint,
    query: String,
    limits: RangeInclusive<f64>,
}

impl PrometheusCheck {
    pub(super) fn new(configuration: &PrometheusConfiguration) -> Result<Self, ConfigurationError> {
        let PrometheusConfiguration { name, url, query, min, max, user, token_file, headers } =
            configuration.clone();
        let limits = min.unwrap_or(f64::NEG_INFINITY)..=max.unwrap_or(f64::INFINITY);
        if min.or(max).is_none() || limits.is_empty() {
            let reason = "set `max`, `min`, or both, with `min` not above `max`";
            return Err(ConfigurationError::new(format_args!("gate {name}"), reason));
        }
        // Thanos and VictoriaMetrics take options in the query string.
        let (base, options) = url.split_at(url.find('?').unwrap_or(url.len()));
        let url = format!("{}/api/v1/query{options}", base.trim_end_matches('/'));
        Ok(Self { endpoint: Endpoint::new(&name, &url, user, token_file, &headers)?, query, limits })
    }

    fn query_for(&self, trial: &Trial<'_>) -> String {
        let query = self
            .query
            .replace("$version", &trial.rollout.version.version.to_string())
            .replace("$before", &trial.rollout.before.version.to_string())
            .replace("$ring", ring_label(&trial.rollout.stage().ring))
            // Prometheus refuses an empty range.
            .replace("$waited", &format!("{}s", trial.waited.as_secs().max(1)));
        // It comes last, because a name can look like a placeholder.
        promql::with_dataset(&query, trial.dataset.name())
    }

    async fn ask(&self, query: &str) -> Result<Verdict> {
        let (status, body) =
            self.endpoint.ask(Method::GET, |request| request.query(&[("query", query)])).await?;
        let answer: Value = serde_json::from_slice(&body).unwrap_or_default();
        if let Some(error) = answer["error"].as_str() {
            bail!("Prometheus answers {status}: {}", self.endpoint.without_secrets(error));
        }
        let number =
            |sample: &Value| sample[1].as_str().and_then(|text| text.parse().ok()).unwrap_or(f64::NAN);
        let results = match (answer["data"]["resultType"].as_str(), &answer["data"]["result"]) {
            (Some("scalar"), sample) => vec![number(sample)],
            (Some("vector"), Value::Array(all)) => {
                all.iter().map(|series| number(&series["value"])).collect()
            }
            (Some(other), _) => bail!("the query returns a {other}, expected an instant vector or a scalar"),
            (None, _) => {
                let status = self.endpoint.with_proxy(&status.to_string());
                bail!("Prometheus answers {status} without a result: check its url, token and headers")
            }
        };
        match (compare(&results, &self.limits), incomplete::reason(&answer)) {
            (verdict, None) => Ok(verdict),
            (Verdict::Back(why), Some(_)) => Ok(Verdict::Back(format!("{why}, in an incomplete answer"))),
            (_, Some(reason)) => {
                bail!("the answer is incomplete: {}", self.endpoint.without_secrets(&reason))
            }
        }
    }
}

#[async_trait]
impl Check for PrometheusCheck {
    async fn judge(&self, trial: &Trial<'_>) -> Verdict {
        let verdict = self.ask(&self.query_for(trial)).await;
        verdict.unwrap_or_else(|error| Verdict::Wait(self.endpoint.reason_for(&format!("{error:#}"))))
    }
}

/// Judges by the worst result. NaN, such as the error ratio of an idle host, is no result.
fn compare(results: &[f64], limits: &RangeInclusive<f64>) -> Verdict {
    let (min, max) = (limits.start(), limits.end());
    if let Some(result) = results.iter().find(|result| *result > max) {
        Verdict::Back(format!("{result} is above the limit of {max}"))
    } else if let Some(result) = results.iter().find(|result| *result < min) {
        Verdict::Back(format!("{result} is below the limit of {min}"))
    } else if results.iter().all(|result| result.is_nan()) {
        Verdict::Wait("the query finds no data".to_owned())
    } else {
        Verdict::Proceed
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_worst_result_counts_and_missing_data_waits() {
        let judge = |results: &[f64]| compare(results, &(1.0..=2.0));
        assert_eq!(judge(&[1.0, f64::NAN, 2.0]), Verdict::Proceed);
        assert_eq!(judge(&[1.0, 2.5]), Verdict::Back("2.5 is above the limit of 2".to_owned()));
        assert_eq!(judge(&[f64::NAN, 0.0]), Verdict::Back("0 is below the limit of 1".to_owned()));
        assert!(matches!([judge(&[]), judge(&[f64::NAN])], [Verdict::Wait(_), Verdict::Wait(_)]));
    }
}
