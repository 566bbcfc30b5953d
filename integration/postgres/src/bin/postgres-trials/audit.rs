//! What must hold at all times while money is moved.

use std::convert::Infallible;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use anyhow::{Result, bail, ensure};
use hollowcast::internal::wire::DynamicValue;
use hollowcast::{Consumer, State, Version};
use hollowcast_postgres_trials::{Session, Site, lsn_of};
use pg_walstream::{format_lsn, parse_lsn};
use tokio::time::sleep;

/// The money in both tables.
pub(crate) const TOTAL: i64 = 1_000_000;
pub(crate) const TOO_EARLY: &str = "acknowledged before the commit";
const PAUSE: Duration = Duration::from_millis(100);

/// Goes through all versions, one by one, and fails at the first that does not balance. `checked` is the last that did.
pub(crate) async fn versions(consumer: &Consumer, checked: &AtomicU64) -> Result<Infallible> {
    let mut reached = 0;
    loop {
        let next = Version(checked.load(Ordering::Relaxed) + 1);
        // The version may not exist yet, or the store may be down. If it never loads, the trial fails at its end.
        if consumer.pin(next).await.is_err() {
            sleep(PAUSE).await;
            continue;
        }
        let state = consumer.state();
        let (total, lsn) = (balance(&state, "Checking")? + balance(&state, "Savings")?, lsn_of(&state)?);
        ensure!(state.version() == next && total == TOTAL, "version {next} has {total} instead of {TOTAL}");
        ensure!(lsn >= reached, "version {next} has an earlier position than the one before");
        reached = lsn;
        checked.store(next.0, Ordering::Relaxed);
    }
}

fn balance(state: &State, type_name: &str) -> Result<i64> {
    let balances = state.records(type_name)?.iter().map(|account| match account.get("balance.value")? {
        Some(DynamicValue::Int(balance)) => Ok(balance),
        _ => bail!("an account of version {} has no balance", state.version()),
    });
    balances.sum()
}

/// Fails as soon as the database has got an acknowledgement that no version covers.
///
/// The balances would not show that: a producer that finds its slot ahead of the newest version copies the tables again.
pub(crate) async fn acknowledgements(site: &Site, consumer: &Consumer) -> Result<Infallible> {
    let mut session: Option<Session> = None;
    loop {
        sleep(PAUSE).await;
        session = session.or_else(|| site.session().ok());
        let answer = session
            .as_mut()
            .map(|session| session.run("SELECT coalesce(max(flush_lsn), '0/0') FROM pg_stat_replication"));
        let Some(Ok(acknowledged)) = answer else {
            session = None;
            continue;
        };
        if consumer.refresh().await.is_ok() {
            let committed = lsn_of(&consumer.state())?;
            ensure!(
                parse_lsn(&acknowledged)? <= committed,
                "{TOO_EARLY}: the database got {acknowledged}, but the newest version ends at {}",
                format_lsn(committed)
            );
        }
    }
}
