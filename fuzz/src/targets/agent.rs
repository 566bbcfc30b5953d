//! The lines that a reader sends to its agent.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Result, ensure};
use hollowcast::Consumer;
use hollowcast::consumer::Memory;
use hollowcast::internal::agent::converse_with_parent;
use tokio::io::AsyncWriteExt;

use crate::sample::SAMPLE;

/// The first words of the agent's lines outside of views and metrics.
const VERBS: [&str; 14] = [
    "awaited",
    "close",
    "done",
    "error",
    "failure",
    "metrics",
    "pong",
    "reads-unfilled",
    "refreshed",
    "release",
    "status",
    "unwritten",
    "view",
    "warning",
];

/// Sends the input line by line, and lets the agent do its work after each. Any URL stands for the sample.
pub(super) fn conversation(input: &[u8]) -> Result<()> {
    let (directory, mut output) = (tempfile::tempdir()?, Vec::new());
    SAMPLE.run(async |dataset| {
        let (mut sent, received) = tokio::io::duplex(1 << 16);
        let reader = async move {
            for line in input.split_inclusive(|byte| *byte == b'\n') {
                let Ok(()) = sent.write_all(line).await else { break };
                tokio::time::sleep(Duration::from_millis(10)).await;
            }
        };
        let (memory, dataset) = (Memory::Mapped(Some(directory.path().into())), dataset.clone());
        let open = move |_: &str| Ok(Consumer::builder(&dataset).memory(memory.clone()));
        tokio::join!(reader, converse_with_parent(Arc::default(), received, &mut output, open));
        Ok(())
    })?;
    let output = String::from_utf8(output).expect("the agent writes text");
    let verbs = verbs_of(&output);
    ensure!(verbs.contains(&"done") && !verbs.contains(&"error"), "the agent answered:\n{output}");
    Ok(())
}

/// Returns the first word of each line and view, and checks that no text of the reader has broken the lines.
fn verbs_of(output: &str) -> Vec<&str> {
    assert!(output.bytes().all(|byte| matches!(byte, b' '..=b'~' | b'\n')), "all text is printable ASCII");
    assert!(output.is_empty() || output.ends_with('\n'), "the last line is complete");
    let (first, numbered) = output
        .split_once("multiplexed\n")
        .filter(|(first, _)| first.lines().all(|line| line == "pong"))
        .unwrap_or((output, ""));
    let numbered = numbered.lines().map(|line| {
        let (number, line) = line.split_once(' ').expect("a line has the number of its conversation");
        assert!(number.parse::<u64>().is_ok(), "{number:?} is a number");
        line
    });
    let (mut lines, mut verbs) = (first.lines().chain(numbered), Vec::new());
    while let Some(line) = lines.next() {
        let words: Vec<_> = line.split(' ').collect();
        assert!(VERBS.contains(&words[0]) && !words.contains(&""), "the protocol has the line {line:?}");
        match words[0] {
            "view" | "metrics" => assert!(lines.any(|line| line == "end"), "a block has an end"),
            "error" | "failure" => {
                assert_eq!(words.len(), 4, "the text and the code of an error are one word each");
            }
            _ => {}
        }
        verbs.push(words[0]);
    }
    verbs
}
