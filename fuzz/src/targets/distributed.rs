//! The plans and receipts of distributed builds.
//!
//! Their bytes name the release and repeat random numbers, so an input is a list of edits to the bytes of a real build.

use anyhow::{Context, Result, bail};
use hollowcast::identifiers::ContentHash;
use hollowcast::internal::prelude::*;
use hollowcast::internal::wire::gather;
use hollowcast::producer::distributed::{Driver, Estimate, Plan, Progression, Receipt, Task, TaskOptions};
use hollowcast::producer::{CycleOptions, Memory, TakeoverPolicy};
use hollowcast::{Dataset, Producer, Version};

use super::Target;
use super::sections::first_state;
use crate::reading::{consumer, read};
use crate::sample::{SAMPLE, TYPE};

const TASKS: u32 = 2;

/// Runs the first tasks of an edited plan.
pub(super) fn plans() -> Result<Target> {
    let records = first_records()?;
    Ok(Box::new(move |edits| {
        SAMPLE.run(async |dataset| {
            let (_driver, plan) = begin(dataset).await.expect("the sample is intact");
            let plan = Plan::from_bytes(&edited("plan", &plan.to_bytes(), edits)?)?;
            let bytes = plan.to_bytes();
            assert_eq!(Plan::from_bytes(&bytes).expect("a plan can be passed on").to_bytes(), bytes);
            for receipt in run_tasks(dataset, &plan, &records).await? {
                Receipt::from_bytes(&receipt.to_bytes()).expect("the receipt of a task is accepted");
            }
            Ok(())
        })
    }))
}

/// Commits an edited receipt beside a true one, and reads the version.
pub(super) fn receipts() -> Result<Target> {
    let records = first_records()?;
    Ok(Box::new(move |edits| {
        SAMPLE.run(async |dataset| {
            let (mut driver, plan) = begin(dataset).await.expect("the sample is intact");
            let right = run_tasks(dataset, &plan, &records).await.expect("the tasks succeed");
            let receipt = Receipt::from_bytes(&edited("receipt", &right[0].to_bytes(), edits)?)?;
            let bytes = receipt.to_bytes();
            assert_eq!(Receipt::from_bytes(&bytes).expect("a receipt can be passed on").to_bytes(), bytes);
            let receipts = [receipt, right[1].clone()];
            let _ = driver.counts(&receipts);
            match driver.commit(&receipts).await {
                Ok(Progression::Done(_)) => {
                    read(&consumer(dataset).pinned(Version(3)).start().await?.state())
                }
                Ok(Progression::Repeat(plan)) => {
                    Plan::from_bytes(&plan.to_bytes()).expect("the plan of a driver is accepted");
                    bail!("the tasks must run again")
                }
                Err(error) => {
                    driver.commit(&right).await.expect("a refused receipt does no harm");
                    Err(error.into())
                }
            }
        })
    }))
}

/// Returns the records of version 1, to which version 3 goes back.
fn first_records() -> Result<Vec<Vec<u64>>> {
    let (state, mut records) = (first_state()?, Vec::new());
    for row in state.tables()[0].rows() {
        let mut words = Vec::new();
        gather(row.reader(), &mut words)?;
        records.push(words);
    }
    Ok(records)
}

/// Plans a version with both deltas, a snapshot and the sums of parts.
async fn begin(dataset: &Dataset) -> Result<(Driver, Plan)> {
    let schema = super::schema::of_sample()?;
    let producer = Producer::builder(dataset, schema)
        .allow_shrink()
        .allow_missing("*")
        .memory(Memory::Heap)
        .takeover(TakeoverPolicy::TakeOver);
    let mut driver = Driver::start(producer.parts(2)).await?;
    let options = CycleOptions { snapshot: true, ..CycleOptions::default() };
    let plan = driver.plan(options, &[Estimate::new(TYPE, 0, 0).tasks(TASKS)]).await?;
    Ok((driver, plan))
}

async fn run_tasks(dataset: &Dataset, plan: &Plan, records: &[Vec<u64>]) -> Result<Vec<Receipt>> {
    let (router, mut canonical, mut receipts) = (plan.router(TYPE).ok(), Vec::new(), Vec::new());
    for number in 0..plan.tasks().min(TASKS) {
        let mut task = Task::start(dataset, plan, number, TaskOptions::default()).await?;
        for record in records {
            if router.as_ref().map(|router| router.route(record, &mut canonical)).transpose()? == Some(number)
            {
                task.add(&canonical)?;
            }
        }
        receipts.push(task.finish(Vec::new()).await?);
    }
    Ok(receipts)
}

/// Edits the fields of a `what`, and renews the hash after them.
///
/// An edit has two bytes for its place, which counts from the end if it is negative. Then come a byte for the number
/// of bytes to remove, a byte for the number of bytes to insert, and these bytes.
fn edited(what: &str, bytes: &[u8], mut edits: &[u8]) -> Result<Vec<u8>> {
    let heading = 2 * size_of::<u64>() + what.len() + env!("CARGO_PKG_VERSION").len();
    let mut bytes = bytes[..bytes.len() - size_of::<ContentHash>()].to_vec();
    while let Some((&[low, high, removed, inserted], rest)) = edits.split_first_chunk() {
        let start = heading
            + isize::from(i16::from_le_bytes([low, high])).rem_euclid((bytes.len() - heading + 1) as isize)
                as usize;
        let end = bytes.len().min(start + usize::from(removed));
        let (new, rest) = rest.split_at_checked(inserted.into()).context("an edit is incomplete")?;
        bytes.splice(start..end, new.iter().copied());
        edits = rest;
    }
    bytes.extend(ContentHash::of(&bytes).0);
    Ok(bytes)
}
