//! The results of trying rights.

use std::error::Error;
use std::time::Duration;

use anyhow::Result;
use hollowcast::Dataset;
use hollowcast::internal::mirror::MirrorStatus;
use hollowcast::store::StoreError;
use serde::Serialize;

use super::right::Right;

/// Tries rights and keeps the results.
pub(super) struct Trials {
    pub(super) dataset: Dataset,
    /// The usual time of a small request to the store.
    pub(super) request: Option<Duration>,
    /// The time from an announcement on the bus to its arrival.
    pub(super) announcement: Option<Duration>,
    /// Set if the dataset is or was a mirror.
    pub(super) mirror: Option<MirrorStatus>,
    results: Vec<Trial>,
}

#[derive(Serialize)]
struct Trial {
    right: &'static str,
    needed_by: &'static str,
    result: Outcome,
    /// The remedy for a missing right, or the reason why it was not tried.
    #[serde(skip_serializing_if = "Option::is_none")]
    advice: Option<String>,
}

#[derive(Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Outcome {
    Granted,
    Missing,
    Untried,
}

impl Trials {
    pub(super) fn new(dataset: Dataset) -> Self {
        Self { dataset, request: None, announcement: None, mirror: None, results: Vec::new() }
    }

    /// Does `work`, which needs `right`. Returns `None` if the right is missing, and an error if the work fails for another reason.
    pub(super) async fn attempt<T>(
        &mut self,
        right: &Right,
        work: impl Future<Output = Result<T, StoreError>>,
    ) -> Result<Option<T>> {
        let remedy = match work.await {
            Ok(value) => {
                self.add(right, Outcome::Granted, None);
                return Ok(Some(value));
            }
            Err(StoreError::Unsupported { finding, .. }) => {
                format!("{finding}; writers refuse this server, so use it only for a mirror")
            }
            Err(error) if error.is_denied() => self.remedy(right, &error),
            Err(error) => return Err(hollowcast::Error::from(error).into()),
        };
        self.add(right, Outcome::Missing, Some(remedy));
        Ok(None)
    }

    /// The way to get a right that was denied, with the answer of the server.
    fn remedy(&self, right: &Right, error: &StoreError) -> String {
        let answer = error.source().map_or_default(ToString::to_string);
        let remedy = match answer.contains("explicit deny") {
            true => "change the policy that denies it".to_owned(),
            false => key_permission(&answer).unwrap_or_else(|| right.remedy(&self.dataset)),
        };
        if self.dataset.url().starts_with("file:") { remedy } else { format!("{remedy} ({answer})") }
    }

    /// Appends the results of trials on another store.
    pub(super) fn extend(&mut self, other: Self) {
        self.results.extend(other.results);
    }

    pub(super) fn add(&mut self, right: &Right, result: Outcome, advice: Option<String>) {
        self.results.push(Trial { right: right.name, needed_by: right.needed_by, result, advice });
    }

    /// Records why `right` was not tried.
    pub(super) fn skip(&mut self, right: &Right, reason: &str) {
        self.add(right, Outcome::Untried, Some(reason.to_owned()));
    }

    /// The results for JSON.
    pub(super) fn results(&self) -> &impl Serialize {
        &self.results
    }

    pub(super) fn is_any_missing(&self) -> bool {
        self.results.iter().any(|trial| trial.result == Outcome::Missing)
    }

    /// The rows of a table: right, those who need it, result.
    pub(super) fn rows(&self) -> Vec<Vec<String>> {
        let row = |trial: &Trial| {
            let result = match trial.result {
                Outcome::Granted => "granted",
                Outcome::Missing => "missing",
                Outcome::Untried => "not tried",
            };
            let advice = trial.advice.as_ref().map_or_default(|advice| format!(": {advice}"));
            vec![trial.right.to_owned(), trial.needed_by.to_owned(), format!("{result}{advice}")]
        };
        self.results.iter().map(row).collect()
    }
}

/// The remedy for a missing permission on an encryption key, which S3 names in its answer. The rights on a bucket do not include it.
fn key_permission(answer: &str) -> Option<String> {
    let mut words = answer.split(|letter: char| !letter.is_ascii_alphabetic() && letter != ':');
    let permission = words.find(|word| word.starts_with("kms:"))?;
    Some(format!("grant {permission} on the key that encrypts the bucket"))
}

#[cfg(test)]
mod tests {
    use hollowcast::internal::prelude::*;

    use super::*;
    use crate::cmd::check::right;

    fn denied(message: &str) -> StoreError {
        let answer = format!(
            "Server returned non-2xx status code: 403 Forbidden: <Error><Code>AccessDenied</Code><Message>{message}</Message></Error>"
        );
        let source = object_store::Error::PermissionDenied { path: "a".to_owned(), source: answer.into() };
        StoreError::new("s3://b/a".to_owned(), 1, source)
    }

    /// The messages of S3 for a missing permission on the bucket and on the key.
    #[tokio::test]
    async fn a_missing_permission_on_the_key_is_told_from_one_on_the_bucket() {
        let mut trials = Trials::new(Dataset::open("/data/airports").unwrap());
        for message in [
            "Access Denied",
            "User: arn:aws:iam::1:user/a is not authorized to perform: kms:GenerateDataKey on resource: arn:aws:kms:x",
            "not authorized to perform: kms:Decrypt with an explicit deny in a service control policy",
        ] {
            let work = async { Err::<(), _>(denied(message)) };
            assert!(trials.attempt(&right::WRITE, work).await.unwrap().is_none());
        }
        assert!(trials.is_any_missing());
        let results: Vec<String> = trials.rows().into_iter().filter_map(|mut row| row.pop()).collect();
        assert_eq!(
            results,
            [
                "missing: allow this user to write to /data/airports",
                "missing: grant kms:GenerateDataKey on the key that encrypts the bucket",
                "missing: change the policy that denies it",
            ]
        );
    }
}
