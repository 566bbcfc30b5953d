//! Reads schema files: Cap'n Proto text, or the output of `capnp compile -o-`.

pub(crate) use hollowcast_cli_common::schema_file::read_schema;
