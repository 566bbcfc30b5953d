//! Signed datasets, as users of the programs see them.

mod commands;
mod mirrors;
pub(crate) mod page;
#[cfg(feature = "services")]
mod readiness;
mod recovery;
mod rules;
#[cfg(feature = "services")]
mod services;

use std::fs;
use std::process::Command;

use hollowcast::internal::signing::key_pair;
use serde_json::Value;

use crate::support::waiting::WithDeadline;
use crate::support::{RunResult, Sandbox};

const OWNER: [(&str, &str); 2] =
    [("HOLLOWCAST_TRUST", "trust.toml"), ("HOLLOWCAST_SIGNING_KEY", "owner.pem")];
const READER: [(&str, &str); 1] = [OWNER[0]];

/// A sandbox with the files `owner.pem` and `trust.toml`, whose dataset has the signed version 2.
struct Site {
    sandbox: Sandbox,
    /// The public key of the owner.
    key: String,
}

impl Site {
    fn new() -> Self {
        let (sandbox, (private, key)) = (Sandbox::new(), key_pair([1; 32]));
        sandbox.file("owner.pem", private);
        sandbox
            .publish("1.csv", "icao,name\nEDDF,Frankfurt\n", &["--type", "Airport", "--key", "icao"])
            .succeeds();
        let site = Self { sandbox, key };
        let adopted = site.run(&[], "sign", &["--adopt", "--signing-key", "owner.pem"]).succeeds();
        site.sandbox.file("trust.toml", adopted.stdout);
        site
    }

    /// `hollowcast` in the folder of the files, with these variables.
    fn program(&self, variables: &[(&str, &str)]) -> Command {
        let mut program = self.sandbox.program();
        program.current_dir(self.sandbox.folder()).envs(variables.iter().copied());
        // The random tests have a variable of this name, which would replace `datasets` of a configuration.
        program.env_remove("HOLLOWCAST_DATASETS");
        program
    }

    fn command(&self, variables: &[(&str, &str)], verb: &str) -> Command {
        let mut command = self.program(variables);
        command.args(verb.split(' ')).arg(self.sandbox.dataset());
        command
    }

    fn run(&self, variables: &[(&str, &str)], verb: &str, rest: &[&str]) -> RunResult {
        self.command(variables, verb).args(rest).run_to_end().into()
    }

    /// The newest entry, as a reader with the trust file sees it.
    fn tail(&self) -> Value {
        self.run(&READER, "log", &["--limit=1", "--json"]).succeeds().json()[0].take()
    }

    /// Appends an entry without a signature, as a writer without the key can. Returns the number of the entry before it.
    fn forge(&self) -> u64 {
        let last = self.tail()["entry"].as_u64().unwrap();
        let entry = |number: u64| self.sandbox.dataset().join(format!("log/{number:020}"));
        fs::copy(entry(2), entry(last + 1)).unwrap();
        last
    }
}
