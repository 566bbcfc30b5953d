//! Deletes old versions and adds snapshots.

use std::time::Duration;

use hollowcast::internal::loader::VersionLoader;
use hollowcast::producer::{Compression, Memory, SnapshotBuilder, SnapshotOutcome};
use hollowcast::{Retention, RetentionPolicy};

use crate::process::Process;

pub(super) async fn play(process: &Process) {
    while process.world.rest(40).await {
        if process.world.chance(75) { retain(process).await } else { add_snapshot(process).await }
    }
    std::future::pending::<()>().await;
}

async fn retain(process: &Process) {
    let Process { world, dataset, name, .. } = process;
    let max_age = Duration::from_secs(world.pick(&[0, 0, 60]));
    let policy = RetentionPolicy { versions: world.pick(&[1, 2, 8]), max_age };
    match Retention::new(dataset, name, policy).run(&()).await {
        Ok(report) => {
            assert!(report.floor <= process.judge().tail().unwrap().floor, "{name} was told a wrong floor");
        }
        Err(error) => process.judge().failed(name, &error),
    }
}

async fn add_snapshot(process: &Process) {
    let Process { world, dataset, name, .. } = process;
    let label = process.judge().label("snapshot");
    let loader = VersionLoader::open(dataset, &Memory::Heap).unwrap();
    let mut builder = SnapshotBuilder::new(loader, name, Compression::default()).message(&label).unwrap();
    let outcome = builder.build(Some(world.any_version())).await;
    let is_new = outcome.as_ref().map(|outcome| matches!(outcome, SnapshotOutcome::Added(_)));
    process.judge().told(name, &label, is_new);
}
