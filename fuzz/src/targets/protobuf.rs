//! Protobuf from Kafka, with the descriptor set that the user supplies.

use anyhow::{Context, Error, Result};
use hollowcast_kafka::internal::decode_protobuf;
use hollowcast_records::ingest::json_lines::JsonParser;

use super::labelled;

/// Defaults can expand a small message up to the limit on JSON, which in the producer is far above that of a trial.
const JSON_BYTES: usize = 1 << 20;
const SEPARATOR: &[u8] = b"\n--\n";
/// Confluent's prefix with the schema id 7, and the message indexes 1 and 2.
const PREFIX: &[u8] = &[0, 0, 0, 0, 7, 4, 2, 4];
/// The tag of a varint in field 1.
const TAG: &[u8] = &[1 << 3];

/// Reads the name of a message type from the first line, then a descriptor set up to a line `--`, and a value.
pub(super) fn message(input: &[u8]) -> Result<()> {
    let (name, rest) = labelled(input)?;
    let end = memchr::memmem::find(rest, SEPARATOR).context("no value")?;
    let (set, value) = (&rest[..end], &rest[end + SEPARATOR.len()..]);
    let decode = |parts: &[&[u8]]| decode_protobuf(set, name, &parts.concat(), JSON_BYTES);
    let json = decode(&[value]).map_err(Error::msg)?;
    let wrapped = [b"{\"\":", &json[..], b"}"].concat();
    JsonParser::default().parse(&wrapped).expect("a value is decoded to JSON that the producer can read");
    assert!(decode(&[value, TAG]).is_err(), "a truncated field is refused");
    if value.first().is_none_or(|byte| *byte > 1) {
        assert_eq!(decode(&[PREFIX, value]), Ok(json), "a prefix changes nothing");
    }
    Ok(())
}
