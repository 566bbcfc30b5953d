//! The consumer in Rust for `table.py`, which describes arguments and output.

use std::error::Error;
use std::time::Duration;

use hollowcast::consumer::{Memory, PollOptions, StateDirectoryOptions, Wait};
use hollowcast::state::IndexDefinition;
use hollowcast::{Consumer, Dataset, Version};

#[tokio::main]
async fn main() -> Result<(), Box<dyn Error>> {
    let arguments: Vec<_> = std::env::args().collect();
    let mut builder = Consumer::builder(&Dataset::open(&arguments[1])?);
    for (name, value) in arguments[2..].iter().filter_map(|setting| setting.split_once('=')) {
        builder = match name {
            "name" => builder.name(value),
            "ring" => builder.ring(value),
            "memory" if value == "heap" => builder.memory(Memory::Heap),
            "state-dir" => builder.memory(Memory::Mapped(Some(value.into()))),
            "state-limit" => builder.state_limit(value.parse()?),
            "state-file-mode" => builder.state_directory(StateDirectoryOptions {
                file_mode: u32::from_str_radix(value, 8)?,
                ..StateDirectoryOptions::default()
            }),
            "packed" => builder.packed(value.parse()?),
            "poll" => builder.poll(PollOptions::every(Duration::from_millis(value.parse()?))),
            "pace" => builder.pace(Duration::from_millis(value.parse()?)),
            "version" => builder.pinned(Version(value.parse()?)),
            "type" => builder.types([value]),
            "part" => builder.part(value.parse()?, 2, ["Item"]),
            "unique" => builder.index(IndexDefinition::unique(value, "Item", [value])),
            _ => builder,
        };
    }
    let consumer = builder.wait(Wait::Never).start().await.map_err(|error| error.to_string())?;
    for _ in std::io::stdin().lines() {
        let state = consumer.read();
        let items = match state.part("Item") {
            Some(part) => part.held().len(),
            None => state.records("Item")?.len(),
        };
        println!("{} {} {items} {}", state.version(), state.tables().len(), consumer.packing().is_some());
    }
    Ok(())
}
