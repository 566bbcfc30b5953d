//! The files of consumer names that are no longer used leave the state directory.

use std::fs::{self, File};
use std::time::{Duration, SystemTime};

use tokio::time::sleep;

use super::fixture::{Fixture, grow};
use super::store::Answer;

const DAY: Duration = Duration::from_hours(24);
const FOLDERS: [&str; 2] = ["consumers", "current"];

/// The numbers of journals and of recorded states.
fn files(fixture: &Fixture) -> [usize; 2] {
    FOLDERS.map(|folder| fs::read_dir(fixture.folder.path().join(folder)).unwrap().count())
}

fn set_age(fixture: &Fixture, days: u32) {
    for folder in FOLDERS {
        for file in fs::read_dir(fixture.folder.path().join(folder)).unwrap() {
            File::open(file.unwrap().path()).unwrap().set_modified(SystemTime::now() - DAY * days).unwrap();
        }
    }
}

#[tokio::test(start_paused = true)]
async fn only_names_that_were_not_used_for_30_days_are_deleted() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&[(1, "Oslo")]).await;
    let named = |name: &str| fixture.quiet_consumer().memory(fixture.mapped()).name(name);
    for name in ["job-1", "job-2", "shop"] {
        let consumer = named(name).start().await.unwrap();
        grow(&mut producer, 1).await;
        consumer.refresh().await.unwrap();
    }
    sleep(Duration::from_secs(60)).await;
    assert_eq!(files(&fixture), [3, 4], "each name has a fallback, and the ring has a state");

    for (days, expected) in [(29, [3, 4]), (31, [1, 2])] {
        set_age(&fixture, days);
        let shop = named("shop").start().await.unwrap();
        sleep(Duration::from_secs(60)).await;
        assert_eq!(files(&fixture), expected, "after {days} days");
        drop(shop);
        sleep(Duration::from_secs(60)).await;
    }
    fixture.store.script(|_| Answer::Fail);
    assert_eq!(named("job-1").start().await.unwrap().read().version(), producer.version());
}
