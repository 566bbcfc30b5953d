//! The lines that a reader sends to its agent.

use std::time::Duration;

use anyhow::{Result, ensure};
use hollowcast::Consumer;
use hollowcast::agent::converse;
use hollowcast::consumer::Memory;
use tokio::io::AsyncWriteExt;

use crate::sample::SAMPLE;

/// The first words of the agent's lines outside of views.
const VERBS: [&str; 7] = ["awaited", "done", "error", "failure", "refreshed", "status", "view"];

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
        let memory = Memory::Mapped(Some(directory.path().into()));
        let open = move |_: &str| Ok(Consumer::builder(dataset).memory(memory));
        tokio::join!(reader, converse(received, &mut output, open));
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
    let (mut lines, mut verbs) = (output.lines(), Vec::new());
    while let Some(line) = lines.next() {
        let words: Vec<_> = line.split(' ').collect();
        assert!(VERBS.contains(&words[0]) && !words.contains(&""), "the protocol has the line {line:?}");
        match words[0] {
            "view" => assert!(lines.any(|line| line == "end"), "a view has an end"),
            "error" | "failure" => assert_eq!(words.len(), 3, "the text of an error is one word"),
            _ => {}
        }
        verbs.push(words[0]);
    }
    verbs
}
