//! Shuffles records and runs tasks, one after the other. Plans and receipts travel as bytes.

use hollowcast::producer::distributed::{Driver, Estimate, Plan, Progression, Receipt, Task, TaskOptions};
use hollowcast::producer::{CycleOptions, CycleOutcome};
use hollowcast::{Dataset, Result};

/// The records of one type.
pub(crate) struct Input {
    pub(crate) name: &'static str,
    pub(crate) estimate: Estimate,
    pub(crate) records: Vec<Vec<u64>>,
}

impl Input {
    pub(crate) fn new(name: &'static str, tasks: u32, records: impl IntoIterator<Item = Vec<u64>>) -> Self {
        Self {
            name,
            estimate: Estimate::new(name, 0, 0).tasks(tasks),
            records: records.into_iter().collect(),
        }
    }
}

pub(crate) async fn plan(driver: &mut Driver, options: CycleOptions, inputs: &[Input]) -> Result<Plan> {
    let estimates: Vec<_> = inputs.iter().map(|input| input.estimate.clone()).collect();
    Plan::from_bytes(&driver.plan(options, &estimates).await?.to_bytes())
}

/// Returns the records of each task.
pub(crate) fn shuffle(plan: &Plan, inputs: &[Input]) -> Vec<Vec<Vec<u64>>> {
    let mut shuffled = vec![Vec::new(); plan.tasks() as usize];
    for input in inputs {
        let router = plan.router(input.name).unwrap();
        for record in &input.records {
            let mut canonical = Vec::new();
            let number = router.route(record, &mut canonical).unwrap();
            shuffled[number as usize].push(canonical);
        }
    }
    shuffled
}

pub(crate) async fn run_task(
    dataset: &Dataset,
    plan: &Plan,
    number: u32,
    records: &[Vec<u64>],
) -> Result<Receipt> {
    let mut task = Task::start(dataset, plan, number, TaskOptions::default()).await?;
    records.iter().try_for_each(|record| task.add(record))?;
    Receipt::from_bytes(&task.finish(Vec::new()).await?.to_bytes())
}

/// Returns the receipts in the order of the tasks.
pub(crate) async fn run_tasks(dataset: &Dataset, plan: &Plan, inputs: &[Input]) -> Vec<Receipt> {
    let mut receipts = Vec::new();
    for (number, records) in (0..).zip(shuffle(plan, inputs)) {
        receipts.push(run_task(dataset, plan, number, &records).await.unwrap());
    }
    receipts
}

/// Commits receipts that need no repetition.
pub(crate) async fn commit(driver: &mut Driver, receipts: &[Receipt]) -> Result<CycleOutcome> {
    match driver.commit(receipts).await? {
        Progression::Done(outcome) => Ok(outcome),
        Progression::Repeat(plan) => panic!("the tasks must run again: {plan:?}"),
    }
}

/// Takes all steps. Returns the number of repetitions too.
pub(crate) async fn build_counting(
    driver: &mut Driver,
    dataset: &Dataset,
    options: CycleOptions,
    inputs: &[Input],
) -> Result<(CycleOutcome, u32)> {
    let mut plan = plan(driver, options, inputs).await?;
    for repetitions in 0..4 {
        let mut receipts = run_tasks(dataset, &plan, inputs).await;
        receipts.reverse();
        match driver.commit(&receipts).await? {
            Progression::Done(outcome) => return Ok((outcome, repetitions)),
            Progression::Repeat(again) => plan = Plan::from_bytes(&again.to_bytes())?,
        }
    }
    panic!("the build is repeated without end")
}

pub(crate) async fn build_with(
    driver: &mut Driver,
    dataset: &Dataset,
    options: CycleOptions,
    inputs: &[Input],
) -> Result<CycleOutcome> {
    Ok(build_counting(driver, dataset, options, inputs).await?.0)
}

pub(crate) async fn build(driver: &mut Driver, dataset: &Dataset, inputs: &[Input]) -> Result<CycleOutcome> {
    build_with(driver, dataset, CycleOptions::default(), inputs).await
}
