//! `mirror --follow` keeps copying one dataset, or all datasets below a `/*`.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::pin::pin;
use std::time::{Duration, SystemTime};

use anyhow::Result;
use futures::future::{AbortHandle, abortable};
use futures::stream::{self, FuturesUnordered, StreamExt};
use hollowcast::internal::mirror::Mirror;
use hollowcast::{Dataset, ErrorKind, Store};
use hollowcast_runtime::discovery::Discovery;

use super::{Output, deleted};
use crate::output::{message, time};
use crate::progress;

/// The result of the last copy of a dataset.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Health {
    Working,
    Failing,
    /// The mirror was promoted, or the settings were wrong from the start.
    Fatal,
}

/// Runs mirrors, which are independent of each other.
#[derive(Default)]
pub(super) struct Follower {
    health: RefCell<BTreeMap<String, Health>>,
    #[cfg(feature = "services")]
    pub(super) metrics: Option<std::sync::Arc<hollowcast_service::mirror::MirrorMetrics>>,
}

impl Follower {
    /// Copies one dataset. Ends with an error when the errors of all datasets are fatal.
    pub(super) fn one(
        &self,
        name: String,
        mirror: Mirror,
        output: Output,
    ) -> impl Future<Output = Result<u8>> {
        self.health.borrow_mut().insert(name.clone(), Health::Working);
        #[cfg(feature = "services")]
        self.metrics.iter().for_each(|metrics| metrics.add(&name));
        async move {
            let (mut is_first, mut failure) = (true, None);
            let (mut note, mut mirror) = (mirror.source_note(), mirror.following());
            loop {
                let result = deleted::copy_and_note(&mut mirror, &mut note).await;
                progress::clear();
                #[cfg(feature = "services")]
                self.metrics.iter().for_each(|metrics| metrics.copied_dataset(&name, &result));
                let health = match result.as_ref().map_err(hollowcast::Error::kind) {
                    Ok(_) => Health::Working,
                    Err(ErrorKind::Fenced) => Health::Fatal,
                    Err(ErrorKind::Invalid) if is_first => Health::Fatal,
                    Err(_) => Health::Failing,
                };
                self.health.borrow_mut().insert(name.clone(), health);
                match result {
                    Ok(report) => {
                        if failure.take().is_some() || is_first || report.is_changed || report.objects > 0 {
                            output.copied(&name, &report, &format!("{} ", time(SystemTime::now())))?;
                        }
                    }
                    Err(error) if self.health.borrow().values().all(|health| *health == Health::Fatal) => {
                        return Err(error.into());
                    }
                    Err(error) => log_once(&mut failure, &format!("{}trying again: {error}", output.label())),
                }
                is_first &= health == Health::Fatal;
                mirror.wait().await;
            }
        }
    }

    /// Copies each dataset from the time that it is found until it is retired.
    pub(super) async fn all(
        &self,
        [from, to]: [&Store; 2],
        retire_after: Option<Duration>,
        mirror_of: impl Fn(&Dataset) -> hollowcast::Result<Mirror>,
        output: &Output,
    ) -> Result<u8> {
        let is_healthy =
            |dataset: &Dataset| self.health.borrow().get(dataset.name()) == Some(&Health::Working);
        let discovery = Discovery::new(from.clone(), retire_after);
        let searches = stream::unfold((Duration::ZERO, discovery), |(pause, mut discovery)| async move {
            tokio::time::sleep(pause).await;
            let listing = discovery.search(is_healthy).await;
            if let Ok(listing) = &listing {
                deleted::note_missing(from, listing, to).await;
            }
            Some((listing, (discovery.pause(), discovery)))
        });
        let mut searches = pin!(searches.enumerate());
        let (mut running, mut handles) = (FuturesUnordered::new(), BTreeMap::<String, AbortHandle>::new());
        let mut failure = None;
        loop {
            let (number, listing) = tokio::select! {
                Some(search) = searches.next() => search,
                Some(ended) = running.next() => {
                    let Ok(result) = ended else { continue };
                    return result;
                }
            };
            let problem = match &listing {
                Ok(listing) if listing.present.is_empty() => Some("the source has no datasets".to_owned()),
                listing => listing.as_ref().err().map(ToString::to_string),
            };
            #[cfg(feature = "services")]
            self.metrics.iter().for_each(|metrics| metrics.listed(listing.as_ref().ok(), problem.clone()));
            let listing = match listing {
                Err(error) if number == 0 && error.kind() == ErrorKind::Invalid => return Err(error.into()),
                listing => listing.unwrap_or_default(),
            };
            match problem {
                Some(problem) => log_once(&mut failure, &format!("trying again: {problem}")),
                None => failure = None,
            }
            for (name, handle) in listing.retired.iter().filter_map(|name| handles.remove_entry(name)) {
                handle.abort();
                self.health.borrow_mut().remove(&name);
                log(&format!(
                    "{name} is retired, because the source no longer has it; its mirror keeps the data"
                ));
            }
            // The copy of an unreadable folder fails, which shows in the log and in the metrics.
            for dataset in listing.candidates() {
                if !handles.contains_key(dataset.name()) {
                    let (copies, handle) = abortable(self.one(
                        dataset.name().to_owned(),
                        mirror_of(dataset)?,
                        output.of(dataset),
                    ));
                    handles.insert(dataset.name().to_owned(), handle);
                    running.push(copies);
                }
            }
        }
    }
}

fn log(text: &str) {
    message(format_args!("{} {text}", time(SystemTime::now())));
}

fn log_once(last: &mut Option<String>, text: &str) {
    if last.replace(text.to_owned()).as_deref() != Some(text) {
        log(text);
    }
}
