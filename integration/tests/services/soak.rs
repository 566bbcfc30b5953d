//! A minute of `make test-all SUITES=soak`.

use std::process::Command;

use anyhow::Result;
use hollowcast_integration::{folder_of, output_of, with_servers};

#[test]
fn releases_and_lookups_go_on_for_a_minute_of_faults() {
    with_servers(async { soak() });
}

fn soak() -> Result<()> {
    for server in ["versitygw", "nats-server"] {
        folder_of(server)?;
    }
    // Programs without optimisation answer fewer lookups.
    output_of(Command::new(env!("CARGO_BIN_EXE_soak")).args(["--seconds", "60", "--rate", "500"]), &[])
        .map(drop)
}
