//! The datasets as one request may see them.
//!
//! Handlers get no [`Datasets`] and no [`Followed`] of their own, so that none can forget to ask [`Grant::right_to`].

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::Arc;

use axum::extract::{FromRef, FromRequestParts};
use axum::http::request::Parts;
use hollowcast::internal::loader::VersionName;
use tokio::sync::broadcast;

use super::answers::{DatasetStatus, Event, Refreshed, VersionSummary};
use super::{Datasets, Followed, HeldPart, ReadError, VersionParameter, View};
use crate::http::{Grant, Right};

/// The datasets as the state of a router. Handlers reach them through [`Visible`].
#[derive(Clone)]
pub(crate) struct Guarded(Datasets);

/// The datasets to which a request has a right. All others do not exist for it.
pub(crate) struct Visible {
    datasets: Datasets,
    grant: Grant,
}

/// A dataset with the right that a request has to it.
pub(crate) struct Permitted {
    followed: Arc<Followed>,
    right: Right,
}

impl Guarded {
    pub(crate) fn new(datasets: Datasets) -> Self {
        Self(datasets)
    }

    /// Returns the dataset called `name`, if `grant` has a right to it.
    pub(crate) fn get(&self, grant: &Grant, name: &str) -> Option<Permitted> {
        Permitted::new(&self.0, grant, name)
    }
}

impl<S: Sync> FromRequestParts<S> for Visible
where
    Guarded: FromRef<S>,
{
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, Infallible> {
        // A guard with tokens passes no request on without its grant.
        let grant = parts.extensions.get().cloned().unwrap_or(Grant::Anybody);
        Ok(Self { datasets: Guarded::from_ref(state).0, grant })
    }
}

impl Visible {
    /// Returns the names, sorted.
    pub(crate) fn names(&self) -> Vec<String> {
        self.datasets.names().into_iter().filter(|name| self.grant.right_to(name).is_some()).collect()
    }

    pub(crate) fn statuses(&self) -> Vec<DatasetStatus> {
        self.datasets.names().iter().filter_map(|name| Some(self.get(name)?.status())).collect()
    }

    /// Returns what is held of the datasets that have partial types.
    pub(crate) fn parts(&self) -> Vec<HeldPart> {
        self.datasets.names().iter().filter_map(|name| self.get(name)?.part()).collect()
    }

    /// Returns the indexed fields that are not filled, for the datasets that have some.
    pub(crate) fn unfilled_fields(&self) -> BTreeMap<String, Vec<String>> {
        let all =
            self.names().into_iter().filter_map(|name| Some((self.get(&name)?.unfilled_fields(), name)));
        all.filter(|(fields, _)| !fields.is_empty()).map(|(fields, name)| (name, fields)).collect()
    }

    pub(crate) fn get(&self, name: &str) -> Option<Permitted> {
        Permitted::new(&self.datasets, &self.grant, name)
    }

    /// As [`Datasets::find`]. The error does not depend on whether a forbidden dataset exists.
    pub(crate) fn find(&self, name: &str) -> Result<Permitted, ReadError> {
        if let Some(permitted) = self.get(name) {
            return Ok(permitted);
        }
        if let Some(error) = self.grant.right_to(name).and_then(|_| self.datasets.not_listed(name)) {
            return Err(error);
        }
        Err(match self.names() {
            known if known.is_empty() && self.grant.right_to(name).is_none() => {
                ReadError::UnknownDataset { name: name.to_owned(), known: "none for this token".to_owned() }
            }
            known => ReadError::no_dataset(name, &known),
        })
    }

    /// As [`Datasets::events`].
    pub(crate) fn events(&self, limit: usize) -> Vec<(String, Event)> {
        self.datasets.events_of(limit, |name| self.grant.right_to(name) == Some(Right::History))
    }

    /// As [`Datasets::sources`], but none for a named token, since they can name other datasets.
    pub(crate) fn sources(&self) -> Vec<String> {
        if matches!(self.grant, Grant::Named(_)) { Vec::new() } else { self.datasets.sources() }
    }
}

impl Permitted {
    fn new(datasets: &Datasets, grant: &Grant, name: &str) -> Option<Self> {
        let right = grant.right_to(name)?;
        Some(Self { followed: datasets.get(name)?, right })
    }

    pub(crate) fn has_history(&self) -> bool {
        self.right == Right::History
    }

    /// Returns the whole dataset: all versions, differences, the past of records, and the fleet.
    pub(crate) fn with_history(&self) -> Result<&Followed, ReadError> {
        match self.has_history() {
            true => Ok(&self.followed),
            false => Err(ReadError::OnlyCurrent { dataset: self.name().to_owned() }),
        }
    }

    pub(crate) fn name(&self) -> &str {
        self.followed.name()
    }

    /// As [`Followed::status`]. Refusals, rollouts and other rings tell of other versions and of the fleet.
    pub(crate) fn status(&self) -> DatasetStatus {
        let status = self.followed.status();
        if self.has_history() {
            return status;
        }
        DatasetStatus { refusal: None, rollout: None, other_holds: Vec::new(), ..status }
    }

    /// Describes the version of a view, and returns its memory in bytes.
    pub(crate) fn figures(&self, view: &View) -> (VersionSummary, u64) {
        (self.followed.summary(view.state()), view.state().memory_bytes())
    }

    pub(crate) fn unfilled_fields(&self) -> Vec<String> {
        self.followed.unfilled_fields()
    }

    pub(crate) fn part(&self) -> Option<HeldPart> {
        self.followed.part()
    }

    pub(crate) fn current(&self) -> Result<View, ReadError> {
        self.followed.current()
    }

    /// Returns the number of a version. Only a time needs the store, and [`Right::History`].
    pub(crate) async fn resolve(&self, name: VersionParameter) -> Result<u64, ReadError> {
        match name.0 {
            VersionName::Number(version) => Ok(version.0),
            VersionName::Latest => self.followed.newest(),
            time => Box::pin(self.with_history()?.by_time.resolve(self.followed.dataset(), time)).await,
        }
    }

    /// Runs [`Permitted::resolve`] if there is a name.
    pub(crate) async fn resolve_optional(
        &self,
        name: Option<VersionParameter>,
    ) -> Result<Option<u64>, ReadError> {
        let Some(name) = name else { return Ok(None) };
        self.resolve(name).await.map(Some)
    }

    /// As [`Followed::at`]. Naming the current version needs no more than [`Right::Read`], since the later pages of a search do.
    pub(crate) async fn at(&self, version: Option<u64>) -> Result<View, ReadError> {
        let current = self.current()?;
        if version.is_none_or(|version| self.followed.is_current(version, &current)) {
            return Ok(current);
        }
        drop(current);
        self.with_history()?.at(version).await
    }

    pub(crate) async fn at_least(&self, position: &str) -> Result<View, ReadError> {
        self.followed.at_least(position).await
    }

    pub(crate) fn refreshes(&self) -> broadcast::Receiver<Refreshed> {
        self.followed.refreshes()
    }

    /// Waits until the dataset is retired.
    pub(crate) fn retired(&self) -> impl Future<Output = ()> + use<> {
        self.followed.retirement.clone().cancelled_owned()
    }
}
