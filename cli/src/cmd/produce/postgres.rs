//! PostgreSQL as the source of `produce`.

use anyhow::{Result, bail, ensure};
use hollowcast_postgres::{Database, PostgresConfiguration, PostgresSource, check, forget};
use serde::Deserialize;

use super::{Action, Job};
use crate::exit::Usage;
use crate::output::print;

#[derive(Deserialize)]
struct Tables {
    postgres: PostgresConfiguration,
}

/// `slot` is the argument of `--forget`.
pub(super) async fn run(job: Job, slot: Option<String>) -> Result<()> {
    let Tables { postgres } = job.tables()?;
    let database = Database::new(&postgres).map_err(|error| Usage(error.to_string()))?;
    match job.action {
        Action::Run => {
            job.produce(postgres.interval, |context| Ok(PostgresSource::new(database, postgres, context)))
                .await?;
        }
        Action::Check => {
            job.print_summary(&format!(
                "the tables of the publication {} in {database}",
                postgres.publication
            ))?;
            let findings = check(&database, &job.context()?).await?;
            print(findings.notes.as_bytes())?;
            print(findings.missing.as_bytes())?;
            if let Some(refusal) = findings.refusal {
                bail!("the producer would refuse the tables: {refusal}");
            }
            ensure!(
                findings.missing.is_empty(),
                "the database is not ready; run the SQL above as a superuser, and check again"
            );
        }
        Action::Forget => print(forget(&database, &job.context()?, slot.as_deref()).await?.as_bytes())?,
    }
    Ok(())
}
