//! The consumers of a dataset, as they report themselves (keeps semantics 34).
//!
//! Each consumer with a [name](crate::consumer::ConsumerBuilder::name) overwrites one small [`Report`] in the store. People and the controllers of
//! rollouts read the reports; no refresh depends on them.
//!
//! ```no_run
//! # async fn example() -> hollowcast::Result<()> {
//! use hollowcast::{Dataset, fleet::Fleet};
//!
//! for member in Fleet::open(&Dataset::open("./data/airports")?)?.members().await? {
//!     println!("{} serves version {}", member.report.host, member.report.version);
//! }
//! # Ok(())
//! # }
//! ```

pub(crate) mod demand;
pub(crate) mod destination;
pub(crate) mod internals;
mod intervention;
mod journal;
mod lag;
mod membership;
pub(crate) mod named_fields;
pub(crate) mod parts;
pub(crate) mod process;
mod replacement;
mod report;
mod reporter;
pub(crate) mod starting;
pub(crate) mod survey;

use std::collections::BTreeMap;
use std::time::{Duration, SystemTime};

use futures::{StreamExt, TryStreamExt, stream};

pub use crate::log::Place;
pub(crate) use demand::{Demand, some_names};
pub(crate) use destination::{ASSESSMENT_LIFETIME, ASSESSMENT_LIMIT};
pub(crate) use membership::{Death, Identity, Loading, Membership, RemoteProgram};
pub(crate) use named_fields::NamedFields;
pub(crate) use process::is_ending;
pub(crate) use replacement::with_successors;
pub(crate) use report::Details;
pub use report::{Report, Trouble, TroubleKind};
pub(crate) use reporter::Reporter;
pub(crate) use starting::{Starting, leave_starting_of};
pub(crate) use survey::Surveyed;
pub use survey::{Standing, Stuck, Survey};

use crate::error::{Error, ErrorKind, Result};
use crate::identifiers::Version;
use crate::identity::variable;
use crate::log::Lookback;
use crate::store::dataset::DatasetInternals;
use crate::store::objects::DatasetObjects;
use crate::store::web::WebDataset;
use crate::store::{Dataset, ListedObject, ObjectKind, ObjectName, REQUESTS, Store};

/// A consumer that has not reported for this time is gone. One that froze at night is still listed in the morning.
const GONE: Duration = Duration::from_hours(24);

/// Reads the reports of the consumers of a dataset.
#[derive(Clone, Debug)]
pub struct Fleet {
    dataset: Dataset,
    /// Finds the earlier targets of the rings.
    lookback: Lookback,
    /// The dataset, or its namesake in the store at `HOLLOWCAST_FLEET`.
    home: Dataset,
    /// The objects of the last LIST. A damaged one has no report.
    known: BTreeMap<ObjectName, (ListedObject, Option<Stored>)>,
}

/// All fields of a stored report.
type Stored = (Report, Details);

/// A consumer that has reported.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Member {
    /// Its last report.
    pub report: Report,
    /// The time of that report, by the store's clock.
    pub written_at: SystemTime,
}

impl Member {
    /// Tells whether its report is half an interval overdue at `now`, by the store's clock.
    pub(crate) fn is_silent(&self, now: SystemTime) -> bool {
        now.duration_since(self.written_at).is_ok_and(|age| age > self.report.interval * 3 / 2)
    }

    /// Returns the time of its start, by the store's clock.
    fn started_at(&self) -> Option<SystemTime> {
        self.written_at.checked_sub(self.report.uptime)
    }

    /// Tells whether it has been silent for so long that it is no longer listed.
    pub(crate) fn is_gone(&self, now: SystemTime) -> bool {
        self.written_at + GONE < now
    }
}

impl Fleet {
    /// Opens the reports in `fleet/` of the dataset, or in `<dataset's name>/fleet/` below the URL in the variable `HOLLOWCAST_FLEET`.
    ///
    /// # Errors
    /// `Invalid` if the variable names no store.
    pub fn open(dataset: &Dataset) -> Result<Self> {
        Self::with_variables(dataset, variable)
    }

    /// Like [`Fleet::open`], with the environment variables that `variable` returns.
    pub(crate) fn with_variables(
        dataset: &Dataset,
        variable: impl Fn(&str) -> Option<String>,
    ) -> Result<Self> {
        let home = match variable("HOLLOWCAST_FLEET") {
            None => dataset.clone(),
            Some(url) => Store::open(url, &[])
                .map_err(|error| Error::new(error.kind(), format!("HOLLOWCAST_FLEET: {error}")))?
                .dataset(dataset.name())?
                .with_environment(dataset.environment().clone())
                .with_retries(dataset.retries().clone()),
        };
        Ok(Self { home, ..Self::inside(dataset) })
    }

    /// Opens the reports in `fleet/` of the dataset, whatever `HOLLOWCAST_FLEET` says.
    pub(crate) fn inside(dataset: &Dataset) -> Self {
        let (home, known) = (dataset.clone(), BTreeMap::new());
        Self { dataset: dataset.clone(), lookback: Lookback::new(dataset), home, known }
    }

    /// Reads all reports, also those of consumers that are gone. Damaged ones are left out.
    ///
    /// Costs a LIST, and a request for each report that has changed since the last call.
    ///
    /// # Errors
    /// Any error of the store. The next call continues with the reports that were not read.
    pub async fn members(&mut self) -> Result<Vec<Member>> {
        Ok(self.named_members().await?.into_iter().map(|(_, member, _)| member).collect())
    }

    /// As [`Fleet::members`], with the details and the names of the reports. A name tells the processes of one name and host apart.
    pub(crate) async fn named_members(&mut self) -> Result<Vec<(ObjectName, Member, Details)>> {
        let listed = self.list().await?;
        self.known.retain(|name, (object, _)| listed.get(name) == Some(object));
        let changed = listed.into_values().filter(|object| !self.known.contains_key(&object.name));
        let reads: Vec<_> = changed.map(|object| read(&self.home, object)).collect();
        let mut reads = stream::iter(reads).buffered(REQUESTS);
        while let Some((object, report)) = reads.try_next().await? {
            self.known.insert(object.name, (object, report));
        }
        let members = self.known.values().cloned().filter_map(|(object, stored)| {
            stored.map(|(report, details)| {
                (object.name, Member { report, written_at: object.modified }, details)
            })
        });
        Ok(members.collect())
    }

    /// Deletes the reports of consumers that are gone. The store tells the time, by `now` or by the newest report,
    /// so a wrong clock deletes nothing.
    ///
    /// Also deletes reports of trouble with a version below `floor`, which can quote its records.
    pub(crate) async fn sweep(mut self, floor: Version, now: Option<SystemTime>) -> Result<()> {
        let listed = self.list().await?;
        let Some(newest) = listed.values().map(|object| object.modified).max() else { return Ok(()) };
        let now = now.unwrap_or(newest);
        let gone =
            listed.values().filter(|object| object.modified + GONE < now).map(|object| object.name).collect();
        self.delete(gone).await?;
        if floor.is_none() {
            return Ok(());
        }
        let mut members = self.named_members().await?;
        members.retain(|(_, member, _)| {
            member.report.trouble.as_ref().is_some_and(|trouble| trouble.version < floor)
        });
        self.delete(members.into_iter().map(|(name, ..)| name).collect()).await
    }

    async fn delete(&self, reports: Vec<ObjectName>) -> Result<()> {
        let deletions: Vec<_> = reports.iter().map(|name| self.home.delete(name)).collect();
        Ok(stream::iter(deletions).buffered(REQUESTS).try_collect().await?)
    }

    async fn list(&self) -> Result<BTreeMap<ObjectName, ListedObject>> {
        if self.home.is_web() {
            let advice = "name the store that has them in HOLLOWCAST_FLEET";
            return Err(Error::new(
                ErrorKind::Invalid,
                format!("a web server does not list reports; {advice}"),
            ));
        }
        let listed = self.home.list(ObjectKind::Fleet, None).await?.into_iter();
        let reports = listed.filter(|object| object.name != ObjectName::FleetTime);
        Ok(reports.map(|object| (object.name, object)).collect())
    }
}

async fn read(home: &Dataset, object: ListedObject) -> Result<(ListedObject, Option<Stored>)> {
    let stored = home.find_unless_too_large(&object.name, Report::LIMIT).await?;
    Ok((object, stored.and_then(|bytes| Report::decode(&bytes))))
}
