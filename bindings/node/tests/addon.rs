//! Checks that cargo has built an addon that Node.js loads. integration/readers/run.sh runs the other tests with it.

use std::env::consts::DLL_SUFFIX;
use std::process::Command;

use hollowcast_processes::{built_program, output_of};

#[test]
fn node_loads_the_addon() {
    let addon = built_program(&format!("libhollowcast_node{DLL_SUFFIX}"), "hollowcast-node").unwrap();
    let program = "require('.').open('nowhere://a/b').catch((error) => console.log(error.code))";
    let printed = output_of(Command::new("node").args(["-e", program]).env("HOLLOWCAST_ADDON", addon), &[]);
    assert_eq!(printed.unwrap(), b"INVALID\n");
}
