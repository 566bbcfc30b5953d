//! Avro from Kafka, with its schemas from the registry.

use anyhow::{Error, ensure};
use hollowcast_kafka::internal::decode_avro;
use serde_json::value::RawValue;

use super::{Target, labelled};

/// The crate `apache-avro` allocates what a message claims, up to a limit that is far above that of a trial.
const CLAIMED_BYTES: usize = 1 << 20;

/// Reads a schema from each line up to an empty one, and a value of the last schema from the rest.
pub(super) fn start() -> Target {
    apache_avro::util::max_allocation_bytes(CLAIMED_BYTES);
    Box::new(|input| {
        let (mut schemas, (mut line, mut value)) = (Vec::new(), labelled(input)?);
        while !line.is_empty() {
            schemas.push(line.to_owned());
            (line, value) = labelled(value)?;
        }
        ensure!(!schemas.is_empty(), "no schema");
        let (decoded, converted) = decode_avro(&schemas, value).map_err(Error::msg)?;
        serde_json::from_slice::<&RawValue>(&decoded).expect("a value is decoded to JSON");
        assert!(decode_avro(&schemas, &[value, &[0]].concat()).is_err(), "a longer value is refused");
        if let Some((_, shorter)) = value.split_last() {
            assert!(decode_avro(&schemas, shorter).is_err(), "a shorter value is refused");
        }
        serde_json::from_slice::<&RawValue>(&converted.map_err(Error::msg)?).expect("converted JSON is JSON");
        Ok(())
    })
}
