//! Tests whether a store supports several writers.
//!
//! The log needs two properties: exactly one of several racing creates of an object succeeds, and a LIST shows every completed write.
//! Local folders, memory, and the clouds' own services have both. Some servers with an S3 protocol ignore the condition of a create, so all other
//! stores are tested: with some 70 requests before a dataset is created or promoted, and with three before an existing one is changed.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};

use bytes::Bytes;
use futures::FutureExt;
use futures::future::{BoxFuture, join_all};
use object_store::path::Path;
use object_store::{PutMode, PutPayload};
use tokio::sync::OnceCell;

use super::answer::{Answer, Cause};
use super::error::StoreError;
use super::failure::Failure;
use super::name::{ObjectKind, ObjectName};
use super::{CreateOutcome, Dataset};
use crate::identifiers::Attempt;
use crate::store::dataset::DatasetInternals;
use crate::store::error::NewStoreError;
use crate::store::objects::DatasetObjects;

const RACERS: usize = 64;
/// The last round has the longest timeouts.
const ROUNDS: u32 = 4;
const IGNORED: &str = "the server ignores the condition If-None-Match";

/// The identities of the datasets for which a producer of this process chose [`Writers::SingleWriter`].
static SINGLE_WRITER: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());

/// How many producers may write to a dataset at the same time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Writers {
    /// Any number.
    #[default]
    Several,
    /// One. This allows stores that cannot keep writers apart: there, a second writer overwrites the versions of the first.
    ///
    /// Once a producer has claimed a dataset with it, operators and retention in the same process may change that dataset too.
    SingleWriter,
}

/// The results of the tests of one store. Each is the reason why the store is unfit, or `None`.
#[derive(Debug, Default)]
pub(super) struct Fitness {
    race: OnceCell<Option<String>>,
    second_create: OnceCell<Option<String>>,
}

impl Fitness {
    /// The results for a bucket, however often this process opens it.
    pub(super) fn of_bucket(identity: &str) -> Arc<Self> {
        static BUCKETS: Mutex<BTreeMap<String, Arc<Fitness>>> = Mutex::new(BTreeMap::new());
        Arc::clone(BUCKETS.lock().expect("not poisoned").entry(identity.to_owned()).or_default())
    }
}

impl Dataset {
    /// Applies the choice of a producer to the other writers of this dataset in the process.
    pub(crate) fn choose_writers(&self, writers: Writers) {
        let mut chosen = SINGLE_WRITER.lock().expect("not poisoned");
        match writers {
            Writers::SingleWriter => chosen.insert(self.identity()),
            Writers::Several => chosen.remove(&self.identity()),
        };
    }

    fn needs_no_test(&self) -> bool {
        self.store().is_known
            || self.writers == Writers::SingleWriter
            || SINGLE_WRITER.lock().expect("not poisoned").contains(&self.identity())
    }

    /// Fails if the store lets a create replace an object. Each writer calls this before its first create.
    ///
    /// `existing` is an object that never changes, and has these `bytes`. It serves for the test if the writer has no access to `probe/`.
    pub(crate) fn ensure_conditional_writes(
        &self,
        existing: Path,
        bytes: Bytes,
    ) -> BoxFuture<'_, Result<(), StoreError>> {
        let test = move || async move {
            let probe = ObjectName::Probe(Attempt(self.environment().random.next_u64()));
            let is_ignored = match self.creates_twice(&self.path(&probe), Bytes::from_static(b"probe")).await
            {
                Err(error) if error.is_denied() => self.creates_twice(&existing, bytes).await?,
                result => {
                    let is_ignored = result?;
                    self.delete_probe(&probe).await;
                    is_ignored
                }
            };
            Ok::<_, StoreError>(is_ignored.then(|| IGNORED.to_owned()))
        };
        async move {
            let fitness = &self.store().fitness;
            match fitness.race.get() {
                _ if self.needs_no_test() => Ok(()),
                Some(finding) => self.verdict(finding.clone()),
                None => self.verdict(fitness.second_create.get_or_try_init(test).await?.clone()),
            }
        }
        .boxed()
    }

    /// Whether two creates of one object both succeed.
    async fn creates_twice(&self, path: &Path, bytes: Bytes) -> Result<bool, StoreError> {
        let create = || async {
            match self.store().client().put_opts(path, bytes.clone().into(), PutMode::Create.into()).await {
                Err(error) if Failure::of(&error) == Failure::Exists => Ok(false),
                answer => answer.map(|_| true),
            }
        };
        Ok(self.retry(path, create).await? && self.retry(path, create).await?)
    }

    /// Tries to delete the object of a test. Only retention needs the right to delete.
    async fn delete_probe(&self, probe: &ObjectName) {
        if let Err(error) = self.delete(probe).await {
            tracing::debug!(%error, "the object of the test stays in the store");
        }
    }

    fn verdict(&self, finding: Option<String>) -> Result<(), StoreError> {
        finding.map_or(Ok(()), |finding| {
            Err(StoreError::Unsupported { store: self.store().url().to_owned(), finding })
        })
    }
}

/// Makes sure that the store of a new or promoted `dataset` supports these writers.
pub(crate) async fn ensure_supported(dataset: &Dataset, writers: Writers) -> Result<(), StoreError> {
    if writers == Writers::SingleWriter || dataset.needs_no_test() {
        return Ok(());
    }
    dataset.verdict(dataset.store().fitness.race.get_or_try_init(|| race_until_clear(dataset)).await?.clone())
}

/// Lets 64 creates of one object race. Refuses a store on which two of them succeed, or whose LIST does not show the object.
pub async fn probe_create_if_absent(dataset: &Dataset) -> Result<(), StoreError> {
    dataset.verdict(race_until_clear(dataset).await?)
}

async fn race_until_clear(dataset: &Dataset) -> Result<Option<String>, StoreError> {
    for _ in 0..ROUNDS {
        let name = ObjectName::Probe(Attempt(dataset.environment().random.next_u64()));
        let outcome = race(dataset, &name).await;
        dataset.delete_probe(&name).await;
        match outcome {
            Ok(Outcome::Supported) => return Ok(None),
            Ok(Outcome::Unclear) => {}
            Ok(Outcome::Unsupported(finding)) => return Ok(Some(finding)),
            Err(StoreError::Refused { source, .. }) if is_not_implemented(&source) => {
                return Ok(Some(format!("the server refuses the condition If-None-Match ({source})")));
            }
            Err(error) => return Err(error),
        }
    }
    Err(StoreError::Unclear { store: dataset.store().url().to_owned(), rounds: ROUNDS })
}

fn is_not_implemented(cause: &Cause) -> bool {
    Answer::of(cause.error()).is_some_and(|answer| answer.status == 501)
}

enum Outcome {
    Supported,
    Unsupported(String),
    Unclear,
}

async fn race(dataset: &Dataset, name: &ObjectName) -> Result<Outcome, StoreError> {
    let racers = (0..RACERS).map(|racer| dataset.create(name, payload(racer)));
    let answers = join_all(racers).await;
    let winners = winners(dataset, name, answers)?;
    if winners.len() > 1 {
        return Ok(Outcome::Unsupported(format!(
            "{IGNORED} ({} of {RACERS} racing creates of one object won)",
            winners.len()
        )));
    }
    let Some(winner) = winners.first() else {
        return Ok(Outcome::Unclear);
    };
    if dataset.find(name, 64).await?.as_deref() != Some(text(*winner).as_bytes()) {
        return Ok(Outcome::Unsupported("the object is not the one whose create won".to_owned()));
    }
    if dataset.list(ObjectKind::Probe, None).await?.iter().all(|found| found.name != *name) {
        let finding = "a LIST does not show an object that was just created (with virtual_hosted_style_request, the \
                       endpoint must include the bucket)";
        return Ok(Outcome::Unsupported(finding.to_owned()));
    }
    Ok(Outcome::Supported)
}

/// The racers whose create succeeded. A permanent error ends the test.
fn winners(
    dataset: &Dataset,
    name: &ObjectName,
    answers: Vec<CreateOutcome>,
) -> Result<Vec<usize>, StoreError> {
    let mut winners = Vec::new();
    for (racer, answer) in answers.into_iter().enumerate() {
        match answer {
            CreateOutcome::Created => winners.push(racer),
            CreateOutcome::Unknown(error) if dataset.is_transient(Failure::of(&error)) => {}
            CreateOutcome::Unknown(error) => return Err(StoreError::new(dataset.place(name), 1, error)),
        }
    }
    Ok(winners)
}

fn payload(racer: usize) -> PutPayload {
    text(racer).into()
}

fn text(racer: usize) -> String {
    format!("racer {racer}")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::error::{Classify, ErrorKind};
    use crate::log::liveness::TakeoverPolicy;
    use crate::log::{Claim, Log};
    use crate::store::faulty::{Faults, FaultyStore, environment};
    use crate::store::objects::DatasetObjects;

    fn dataset(faults: Faults) -> Dataset {
        crate::store::faulty::dataset(&Arc::new(FaultyStore::new(1, faults)), "movies", environment(1))
    }

    #[tokio::test(start_paused = true)]
    async fn a_store_where_one_create_wins_is_supported_and_left_clean() {
        let dataset = dataset(Faults::none());
        ensure_supported(&dataset, Writers::Several).await.expect("fit");
        assert!(dataset.list(ObjectKind::Probe, None).await.expect("lists").is_empty());
    }

    #[tokio::test(start_paused = true)]
    async fn a_store_where_two_creates_win_is_refused_unless_there_is_a_single_writer() {
        let dataset = dataset(Faults { creates_overwrite: true, ..Faults::none() });
        let error = ensure_supported(&dataset, Writers::Several).await.expect_err("64 creates win");
        assert_eq!(error.kind(), ErrorKind::Invalid);
        assert!(error.to_string().contains("64 of 64"), "{error}");
        ensure_supported(&dataset, Writers::SingleWriter).await.expect("asked for");
    }

    #[tokio::test(start_paused = true)]
    async fn a_store_whose_list_misses_a_created_object_is_refused() {
        let dataset = dataset(Faults { lists_are_empty: true, ..Faults::none() });
        let error = ensure_supported(&dataset, Writers::Several).await.expect_err("unfit");
        assert!(error.to_string().contains("LIST"), "{error}");
    }

    #[tokio::test(start_paused = true)]
    async fn a_store_that_never_answers_clearly_is_reported_as_unclear() {
        let dataset = dataset(Faults { create_fails_before: 100, ..Faults::none() });
        let error = ensure_supported(&dataset, Writers::Several).await.expect_err("unclear");
        assert!(matches!(error, StoreError::Unclear { rounds: 4, .. }), "{error}");
    }

    async fn append(dataset: Dataset) -> crate::Result<()> {
        let mut log = Log::new(dataset, "operator");
        let tail = log.tail().find().await?.expect("a tail").entry.clone();
        log.append(&Claim { new_dataset: tail.dataset, fences: Some(tail.holder) }).await?;
        Ok(())
    }

    async fn claim(dataset: Dataset, writers: Writers) -> crate::Result<()> {
        Log::new(dataset, "producer").claim(TakeoverPolicy::Refuse, writers).await?.stop().await;
        Ok(())
    }

    #[tokio::test(start_paused = true)]
    async fn the_choice_of_a_single_writer_covers_the_other_writers_of_that_dataset() {
        let store = dataset(Faults { creates_overwrite: true, ..Faults::none() }).store().clone();
        let [chosen, other] = ["chosen", "other"].map(|name| store.dataset(name).unwrap());
        claim(chosen.clone(), Writers::SingleWriter).await.unwrap();
        append(chosen).await.unwrap();
        claim(other.clone().with_writers(Writers::SingleWriter), Writers::Several).await.unwrap();
        assert!(append(other.clone()).await.unwrap_err().to_string().contains("If-None-Match"));
        append(other.with_writers(Writers::SingleWriter)).await.unwrap();
    }

    #[tokio::test(start_paused = true)]
    async fn a_store_is_tested_once_for_all_its_datasets_and_writers() {
        let objects = Arc::new(FaultyStore::new(1, Faults::none()));
        let open = || crate::Store::new("faulty:", Arc::clone(&objects) as _);
        let (first, second) = (open(), open());
        for name in ["one", "two"] {
            claim(first.dataset(name).unwrap(), Writers::Several).await.unwrap();
            append(first.dataset(name).unwrap()).await.unwrap();
            append(second.dataset(name).unwrap()).await.unwrap();
        }
        let is_test = |request: &&String| request.starts_with("CREATE") && request.contains("/probe/");
        assert_eq!(objects.requests().iter().filter(is_test).count(), 64 + 2);
    }
}
