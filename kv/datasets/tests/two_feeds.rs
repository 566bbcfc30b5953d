//! The configurations of two feeds in one process keep their own settings.

use std::fs;

use hollowcast::internal::prelude::*;
use hollowcast::internal::signing::key_pair;
use hollowcast::signing::{self, Signer};
use hollowcast::{Dataset, ErrorKind};
use hollowcast_kv_datasets::FeedConfiguration;
use hollowcast_runtime::configuration::Configuration;

#[tokio::test]
async fn two_feeds_have_their_own_keys_and_state_settings() -> anyhow::Result<()> {
    let (folder, mut files) = (tempfile::tempdir()?, Vec::new());
    for (seed, name) in [(1, "ada"), (2, "bob")] {
        let [url, key, trust, file] = ["/shop", ".pem", ".trust", ".toml"]
            .map(|end| format!("{}/{name}{end}", folder.path().display()));
        fs::write(&key, key_pair([seed; 32]).0)?;
        let adoption = Signer::new(&Dataset::open(&url)?.with_signing_key(&key), name).adopt().await?;
        fs::write(&trust, adoption.table)?;
        fs::write(
            &file,
            format!("dataset = '{url}'\ntrust = '{trust}'\nsigning_key = '{key}'\nstate.budget = {seed}"),
        )?;
        files.push(file);
    }
    let feeds = files.iter().map(|file| FeedConfiguration::load(Some(file.as_ref())));
    let feeds = feeds.collect::<Result<Vec<_>, _>>()?;
    for (own, other, budget) in [(&feeds[0], &feeds[1], 1), (&feeds[1], &feeds[0], 2)] {
        let dataset = own.open_dataset()?;
        assert!(dataset.signs()? && signing::newest(&dataset).await?.is_some());
        assert_eq!(dataset.store().state_options()?.budget_bytes, budget);
        let foreign = FeedConfiguration { dataset: other.dataset.clone(), ..own.clone() }.open_dataset()?;
        assert_eq!(signing::newest(&foreign).await.unwrap_err().kind(), ErrorKind::Untrusted);
    }
    Ok(())
}
