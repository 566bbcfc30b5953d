//! A client of PostgreSQL for simple queries and logical replication, which connects as libpq does.
//!
//! `tokio-postgres` and `sqlx` cannot replicate, the client of `pg_walstream` knows few of libpq's parameters, and libpq
//! itself would have to be installed beside the program.

mod account;
mod hosts;
mod login;
mod options;
mod parameters;
mod password;
mod result;
mod session;
mod socket;
mod tls;
#[allow(unsafe_code)]
mod unwrapped;

pub(crate) use hosts::Hosts;
pub(crate) use result::PgResult;
pub(crate) use session::Session;

/// Runs one of the client's parsers, for fuzzing. It opens no connection.
pub fn parse_untrusted(kind: &str, input: &[u8]) -> Option<()> {
    match kind {
        "string" => options::Options::new(&parameters::Parameters::parse(str::from_utf8(input).ok()?).ok()?)
            .ok()
            .map(drop),
        "passfile" => password::look_up(input, ["db", "5432", "shop", "app"]).map(drop),
        "row" => {
            let mut result = PgResult::default();
            result.push(input.to_vec().into())?;
            (0..result.nfields()).filter_map(|column| result.get_bytes(0, column)).max().map(drop)
        }
        _ => None,
    }
}
