//! The configuration of controllers.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;

use hollowcast::rollout::{Controller, Plan};
use hollowcast::{Operator, Result};
use serde::de::Error;
use serde::{Deserialize, Deserializer};

use super::prometheus::{PrometheusCheck, PrometheusConfiguration};
use super::webhook::{WebhookCheck, WebhookConfiguration};
use crate::configuration::{Configuration, ConfigurationError, optional};

/// The configuration of `hollowcast rollout run`. `rollout.toml` explains the keys.
#[derive(Clone, Debug, Deserialize)]
pub struct ControllerConfiguration {
    /// The URL of the dataset.
    pub dataset: String,
    /// The URL of the message bus.
    #[serde(deserialize_with = "optional")]
    pub bus: Option<String>,
    /// Options of the store.
    pub store: BTreeMap<String, String>,
    /// The policy and the checks.
    pub rollout: RolloutConfiguration,
    /// The HTTP server for monitoring.
    pub http: ListenConfiguration,
}

/// The table `[http]` of the configuration.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ListenConfiguration {
    /// Address and port; none for no server.
    #[serde(deserialize_with = "optional")]
    pub listen: Option<SocketAddr>,
}

impl Configuration for ControllerConfiguration {
    const DEFAULTS: &'static str = include_str!("../../rollout.toml");
    const OPENS_DATASETS: bool = true;
}

/// The table `[rollout]` of the configuration.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RolloutConfiguration {
    plan: Policy,
    #[serde(deserialize_with = "stated_names")]
    checks: Option<Vec<String>>,
    prometheus: Vec<PrometheusConfiguration>,
    webhook: Vec<WebhookConfiguration>,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(try_from = "String")]
enum Policy {
    Unchanged,
    Off,
    Plan(Plan),
}

impl TryFrom<String> for Policy {
    type Error = hollowcast::Error;

    fn try_from(text: String) -> Result<Self> {
        Ok(match text.as_str() {
            "" => Self::Unchanged,
            "off" => Self::Off,
            plan => Self::Plan(plan.parse()?),
        })
    }
}

/// Reads a list, or the names of a variable, which commas separate. An empty string is `None`.
fn stated_names<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Vec<String>>, D::Error> {
    #[derive(Deserialize)]
    #[serde(untagged)]
    enum Names {
        List(Vec<String>),
        Text(String),
    }
    Ok(match Names::deserialize(deserializer).map_err(|_| D::Error::custom("expected a list of names"))? {
        Names::List(names) => Some(names),
        Names::Text(text) if text.is_empty() => None,
        Names::Text(text) => Some(text.split(',').map(|name| name.trim().to_owned()).collect()),
    })
}

impl RolloutConfiguration {
    /// Adds the configured checks to a controller.
    ///
    /// # Errors
    /// A check cannot be used, or the policy names an unknown one.
    pub fn add_to(&self, mut controller: Controller) -> Result<Controller, ConfigurationError> {
        self.check_names()?;
        for query in &self.prometheus {
            controller = controller.check(&query.name, PrometheusCheck::new(query)?);
        }
        for webhook in &self.webhook {
            controller = controller.check(&webhook.name, WebhookCheck::new(webhook)?);
        }
        Ok(controller)
    }

    /// Writes the configured policy to the log.
    pub async fn set_policy(&self, mut operator: Operator) -> Result<()> {
        let policy = match &self.plan {
            Policy::Unchanged => return Ok(()),
            Policy::Off => None,
            Policy::Plan(plan) => Some(self.with_stated_checks(plan)?),
        };
        operator.set_policy(policy).await.map(drop)
    }

    /// Says in lines of text what differs from the defaults.
    #[must_use]
    pub fn summary(&self) -> String {
        let policy = match &self.plan {
            Policy::Unchanged => String::new(),
            Policy::Off => "removes the policy for rollouts\n".to_owned(),
            Policy::Plan(plan) => match self.checks.as_deref() {
                None => {
                    format!("rolls out by {plan}, checked by the gates of the policy, or else by reports\n")
                }
                Some([]) => format!("rolls out by {plan} without checks\n"),
                Some(checks) => format!("rolls out by {plan}, checked by {}\n", checks.join(", ")),
            },
        };
        self.names().fold(policy, |text, name| format!("{text}has the rollout gate {name}\n"))
    }

    fn with_stated_checks(&self, plan: &Plan) -> Result<Plan> {
        self.checks.iter().try_fold(plan.clone(), Plan::with_checks)
    }

    fn names(&self) -> impl Iterator<Item = &str> {
        let queries = self.prometheus.iter().map(|query| query.name.as_str());
        queries.chain(self.webhook.iter().map(|webhook| webhook.name.as_str()))
    }

    fn check_names(&self) -> Result<(), ConfigurationError> {
        let refuse = |reason: String| ConfigurationError::new("rollout.checks", reason);
        let mut known = BTreeSet::from([Plan::REPORTS]);
        if let Some(name) = self.names().find(|name| !known.insert(name)) {
            return Err(ConfigurationError::new(
                "rollout",
                format!("two rollout gates are called {name}: rename one of them"),
            ));
        }
        if let Some(name) = self.checks.iter().flatten().find(|name| !known.contains(name.as_str())) {
            return Err(refuse(format!(
                "there is no rollout gate {name}: add it to rollout.prometheus or rollout.webhook"
            )));
        }
        match &self.plan {
            Policy::Plan(plan) => {
                self.with_stated_checks(plan).map(drop).map_err(|error| refuse(error.to_string()))
            }
            Policy::Unchanged if self.checks.as_ref().is_some_and(|checks| *checks != [Plan::REPORTS]) => {
                Err(refuse("these are the gates of rollout.plan, which is empty: set it too".to_owned()))
            }
            _ => Ok(()),
        }
    }
}
