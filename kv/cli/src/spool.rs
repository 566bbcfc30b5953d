//! Prints without waiting for a slow reader, so that a scan does not stay open on the nodes.

use std::env::temp_dir;
use std::fs::File;
use std::io::{Read, Seek, Write};
use std::time::Duration;

use anyhow::{Context, Result};
use hollowcast_runtime::output::{message, print_to_reader};
use tokio::sync::mpsc;
use tokio::task::JoinHandle;
use tokio::time::{Instant, timeout};

const QUEUED_PAGES: usize = 4;
const PAGE_BYTES: u64 = 512 << 10;
/// The time for which the reader may hold up the output in all, before the rest goes to a temporary file.
const PATIENCE: Duration = Duration::from_secs(2);

/// Standard output, with a temporary file for what its reader does not take in time.
pub(crate) struct Spool {
    queue: mpsc::Sender<Vec<u8>>,
    printer: JoinHandle<Result<bool>>,
    patience: Duration,
    overflow: Option<File>,
}

impl Spool {
    pub(crate) fn start() -> Self {
        let (queue, mut pages) = mpsc::channel::<Vec<u8>>(QUEUED_PAGES);
        let printer = tokio::task::spawn_blocking(move || {
            while let Some(page) = pages.blocking_recv() {
                if !print_to_reader(&page)? {
                    return Ok(false);
                }
            }
            Ok(true)
        });
        Self { queue, printer, patience: PATIENCE, overflow: None }
    }

    /// Takes a page, and returns whether the output is still open.
    pub(crate) async fn print(&mut self, page: Vec<u8>) -> Result<bool> {
        if self.overflow.is_none() && !self.wait_for_reader().await {
            match tempfile::tempfile() {
                Ok(file) => self.overflow = Some(file),
                Err(error) => {
                    message(format_args!(
                        "warning: {}: {error}. The scan waits for its reader",
                        cannot_spool()
                    ));
                    self.patience = Duration::MAX;
                }
            }
        }
        let Some(file) = &mut self.overflow else { return Ok(self.queue.send(page).await.is_ok()) };
        file.write_all(&page).with_context(cannot_spool)?;
        Ok(!self.queue.is_closed())
    }

    /// Prints the rest, and returns whether the reader has taken all of it.
    pub(crate) async fn finish(self) -> Result<bool> {
        if let Some(mut file) = self.overflow {
            tracing::debug!("the rest of the output is spooled");
            file.rewind()?;
            loop {
                let mut page = Vec::new();
                (&file).take(PAGE_BYTES).read_to_end(&mut page).with_context(cannot_spool)?;
                if page.is_empty() || self.queue.send(page).await.is_err() {
                    break;
                }
            }
        }
        drop(self.queue);
        self.printer.await?
    }

    /// Returns `false` if the queue is still full when the patience is used up.
    async fn wait_for_reader(&mut self) -> bool {
        let began = Instant::now();
        let has_room = timeout(self.patience, self.queue.reserve()).await.is_ok();
        self.patience = self.patience.saturating_sub(began.elapsed());
        has_room
    }
}

fn cannot_spool() -> String {
    format!("cannot spool the output in {} (set TMPDIR to a writable folder with room)", temp_dir().display())
}
