//! The service is closed until somebody opens it. No test here listens beyond loopback.

use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;

use super::{LOOKUP, Port, bearer, line, prices, publish, serve, start};
use crate::support::service::Service;
use crate::support::waiting::{WithDeadline, until};
use crate::support::{RunResult, Sandbox};

const TOKEN: &str = "HOLLOWCAST_HTTP_TOKEN";

#[test]
fn an_address_beyond_loopback_needs_a_token_or_consent() {
    let sandbox = Sandbox::new();
    sandbox.file("tokens.toml", line("shop", "read = ['prices']"));
    let run = |arguments: &[&str], variables: &[(&str, &str)]| {
        let mut command = sandbox.command("serve");
        command.args(arguments).envs(variables.iter().copied()).current_dir(sandbox.folder());
        RunResult::from(command.run_to_end())
    };
    let (open, advice) = (["--check", "--listen=0.0.0.0:0"], [TOKEN, "--allow-anonymous"]);
    // No machine has this address, so even a service without the check could not listen.
    run(&["--listen=192.0.2.1:0"], &[]).fails(2, &advice);
    for address in ["--listen=[::]:0", open[1]] {
        run(&["--check", address, "--hosts=data.example"], &[]).fails(2, &advice);
    }
    for address in ["--listen=127.0.0.2:0", "--listen=[::1]:0", "--listen=[::ffff:127.0.0.1]:0"] {
        run(&["--check", address], &[]).succeeds();
    }
    for choice in ["--allow-anonymous", "--tokens-file=tokens.toml"] {
        run(&[open[0], open[1], choice], &[]).succeeds();
    }
    run(&open, &[(TOKEN, "secret")]).succeeds();
    run(&open, &[("HOLLOWCAST_HTTP_ALLOW_ANONYMOUS", "true")]).succeeds();
    run(&open, &[("HOLLOWCAST_HTTP_ALLOW_ANONYMOUS", "false")]).fails(2, &advice);
    run(&open, &[("HOLLOWCAST_HTTP_TOKEN_FILE", "")]).fails(2, &advice);
}

#[test]
fn a_token_variable_that_cannot_be_used_is_an_error() {
    let sandbox = Sandbox::new();
    for (value, reason) in [(&b""[..], "empty"), (b" \n", "empty"), (b"\xff", "not UTF-8")] {
        let mut command = serve(&sandbox, &["data/prices", "--allow-anonymous"]);
        RunResult::from(command.env(TOKEN, OsStr::from_bytes(value)).run_to_end()).fails(1, &[TOKEN, reason]);
    }
}

#[test]
fn only_a_token_or_the_port_for_monitoring_admits_any_host_name() {
    const OTHER: &str = "host: other.example\r\n";
    let sandbox = prices();
    for choice in [&[][..], &["--allow-anonymous"]] {
        let (service, port) =
            start(&sandbox, &[&["data/prices", "--operations-listen=127.0.0.1:0"], choice].concat());
        port.awaits(LOOKUP, "", 200);
        for path in [LOOKUP, "/api", "/prices"] {
            let statuses =
                [OTHER, "host: localhost:80\r\n"].map(|host| port.send("GET", path, host, "").status);
            assert_eq!(statuses, [421, 200], "{path}");
        }
        assert_eq!(
            Port::of(&service, "monitoring on http://").send("GET", "/metrics", OTHER, "").status,
            200
        );
    }

    sandbox.file("tokens.toml", line("shop", "read = ['prices']"));
    let (_service, port) =
        start(&sandbox, &["data/prices", "--tokens-file=tokens.toml", "--allow-anonymous"]);
    port.awaits(LOOKUP, "shop", 200);
    let status = |name| port.send("GET", LOOKUP, &(bearer(name) + OTHER), "").status;
    assert_eq!(["shop", ""].map(status), [200, 401]);
}

#[test]
fn anonymous_readers_may_use_the_names_that_no_web_site_can_have() {
    let sandbox = prices();
    let private = ["reader:8080", "reader.shop.svc", "reader.shop.svc.cluster.local.", "a.EC2.Internal"];
    let public = ["reader.shop", "local.example", "reader.svc.example:80", "a.notlocal", "a@reader"];
    for (choice, of_private, of_listed) in [
        (&[][..], 421, 421),
        (&["--allow-anonymous"], 200, 421),
        (&["--allow-anonymous", "--hosts=data.example"], 200, 200),
    ] {
        let (_service, port) = start(&sandbox, &[&["data/prices"], choice].concat());
        port.awaits(LOOKUP, "", 200);
        for path in [LOOKUP, "/prices", "/metrics"] {
            let status = |host| port.send("GET", path, &format!("host: {host}\r\n"), "").status;
            assert_eq!(private.map(status), [of_private; 4], "{choice:?} {path}");
            assert_eq!(public.map(status), [421; 5], "{choice:?} {path}");
            assert_eq!(status("data.example"), of_listed, "{choice:?} {path}");
        }
    }
}

#[test]
fn readyz_quotes_records_only_to_those_who_may_read_them() {
    let sandbox = Sandbox::new();
    publish(&sandbox, "prices", "apple,Classified\npear,Classified\n", "first");
    let quotes = |port: &Port, name| port.get("/readyz", name).body.contains("apple");
    for (has_token, has_own_port) in [(false, false), (false, true), (true, false), (true, true)] {
        let mut command = serve(&sandbox, &["data/prices"]);
        command.env("HOLLOWCAST_INDEXES_UNIQUE", "prices/Item/name");
        command.envs(has_token.then_some((TOKEN, "full-token")));
        command.args(has_own_port.then_some("--operations-listen=127.0.0.1:0"));
        let service = Service::spawn(&sandbox, "serve", &mut command);
        let port =
            Port::of(&service, if has_own_port { "monitoring on http://" } else { "listening on http://" });
        until(|| {
            let body = port.get("/readyz", "").body;
            (body.contains("prices has no version") && !body.contains("being loaded"))
                .then_some(())
                .ok_or(body)
        });
        let is_public = !has_token && !has_own_port;
        let found = ["", "wrong", "full"].map(|name| quotes(&port, name));
        assert_eq!(found, [is_public, is_public, is_public || has_token], "{}", service.log());
    }
}
