//! Tokens are made, rotated and revoked while the service runs.

use std::io::{BufRead, BufReader, Write};
use std::process::Command;
use std::time::Instant;

use super::{LOOKUP, Port, bearer, line, prices, publish, replace, serve, start};
use crate::support::waiting::{PATIENCE, WithDeadline};
use crate::support::{RunResult, Sandbox};

const READ: &str = "read = ['prices']";

/// Opens a stream of events. Its lines have a deadline of their own, because the service keeps it alive.
fn events(port: &Port, name: &str) -> impl Iterator<Item = String> + use<> {
    let (mut connection, begun) = (port.connect(), Instant::now());
    write!(connection, "GET /api/prices/events HTTP/1.0\r\n{}\r\n", bearer(name)).unwrap();
    let mut lines = BufReader::new(connection).lines().map(Result::unwrap);
    assert_eq!(lines.next().unwrap(), "HTTP/1.0 200 OK");
    lines.inspect(move |_| assert!(begun.elapsed() < PATIENCE, "the stream goes on"))
}

#[test]
fn the_commands_of_the_manual_make_a_token() {
    let (sandbox, page) = (prices(), include_str!("../../../../docs/http.md"));
    let script = page.split_once("### Named tokens").unwrap().1.split("```").nth(1).unwrap();
    let script = format!("{}printf %s \"$token\"", script.strip_prefix("sh\n").unwrap());
    let made = Command::new("sh").args(["-ec", &script]).current_dir(sandbox.folder()).run_to_end();
    let header = format!("authorization: Bearer {}\r\n", RunResult::from(made).succeeds().stdout);
    let (_service, port) = start(&sandbox, &["data/prices", "--tokens-file=tokens.toml"]);
    port.awaits("/readyz", "", 200);
    assert_eq!(port.send("GET", LOOKUP, &header, "").status, 200);
}

mod busy {
    use super::*;

    #[test]
    fn a_revocation_ends_the_requests_and_streams_of_that_token_only() {
        let sandbox = prices();
        sandbox.file("tokens.toml", ["old", "moved", "kept"].map(|name| line(name, READ)).concat());
        let (_service, port) = start(&sandbox, &["data/prices", "--tokens-file=tokens.toml"]);
        port.awaits(LOOKUP, "old", 200);
        let [old, moved, mut kept] = ["old", "moved", "kept"].map(|name| events(&port, name));

        let lines = [line("new", READ), line("moved", "read = ['flags']"), line("kept", READ)];
        replace(&sandbox, "tokens.toml", lines.concat());
        port.awaits(LOOKUP, "new", 200);
        assert_eq!(["old", "moved", "kept"].map(|name| port.get(LOOKUP, name).status), [401, 404, 200]);
        assert!(!old.chain(moved).any(|line| line.starts_with("data:")));
        publish(&sandbox, "prices", "apple,Ripe\n", "second");
        assert!(kept.any(|line| line.contains("\"version\":2")));
    }

    #[test]
    fn a_broken_file_keeps_only_the_tokens_that_it_still_contains() {
        let sandbox = prices();
        sandbox.file("tokens.toml", ["shop", "removed", "comment"].map(|name| line(name, READ)).concat());
        sandbox.file("token", "first-token\n");
        sandbox.file("serve.toml", "http.token_file = 'token'\nhttp.tokens_file = 'tokens.toml'\n");
        let (service, port) = start(&sandbox, &["data/prices", "--config=serve.toml"]);
        let failing =
            |value| format!("hollowcast_http_reload_failing{{setting=\"http.tokens_file\"}} {value}");
        port.awaits(LOOKUP, "first", 200);

        let [shop, comment, new] = ["shop", "comment", "new"].map(|name| line(name, READ));
        replace(&sandbox, "tokens.toml", format!("typo\n{shop}# {comment}{new}"));
        replace(&sandbox, "token", "second-token\n");
        service.logs("only the tokens that it still contains work: tokens.toml, line 1");
        port.awaits(LOOKUP, "removed", 401);
        port.awaits(LOOKUP, "second", 200);
        let statuses = ["shop", "comment", "new", "first"].map(|name| port.get(LOOKUP, name).status);
        assert_eq!(statuses, [200, 401, 401, 401]);
        assert!(port.get("/metrics", "second").body.contains(&failing(1)));

        std::fs::remove_file(sandbox.folder().join("tokens.toml")).unwrap();
        replace(&sandbox, "token", "");
        port.awaits(LOOKUP, "shop", 401);
        port.awaits(LOOKUP, "second", 401);
        assert_eq!(port.get(LOOKUP, "").status, 401);

        replace(&sandbox, "tokens.toml", new);
        port.awaits(LOOKUP, "new", 200);
        assert!(port.get("/metrics", "new").body.contains(&failing(0)));
        replace(&sandbox, "tokens.toml", "");
        port.awaits(LOOKUP, "new", 401);
    }

    #[test]
    fn a_wrong_file_is_refused_with_its_line_and_without_its_secrets() {
        const OF_NOTHING: &str = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";
        let (sandbox, good) = (Sandbox::new(), line("good", READ));
        let run = |more: &[&str]| {
            RunResult::from(
                serve(&sandbox, &["data/prices", "--tokens-file=tokens.toml"]).args(more).run_to_end(),
            )
        };
        run(&[]).fails(1, &["tokens.toml: cannot be read"]);
        for (wrong, reason) in [
            ("shop = 'hunter2'".to_owned(), "expected NAME = {"),
            ("shop = hunter2".to_owned(), "each token is a line"),
            ("shop = { sha256 = 'hunter2' }".to_owned(), "64 digits"),
            ("shop = { token = 'hunter2' }".to_owned(), "unknown field `token`"),
            (format!("shop = {{ sha256 = '{OF_NOTHING}' }}"), "an empty token"),
            (good.replace("good", "twin"), "good and twin have the same sha256"),
            (good.clone(), "duplicate key"),
            (line("shop", "write = ['prices']"), "unknown field `write`"),
            (line("shop", "read = ['s3://bucket/prices']"), "the last part of the URL"),
            (line("shop", "history = ['[a']"), "a pattern such as"),
        ] {
            sandbox.file("tokens.toml", format!("{good}{wrong}"));
            let refused = run(&["--check"]);
            refused.fails(2, &["tokens.toml, line 2", reason]);
            assert!(!refused.stderr.contains("hunter2"), "{refused:?}");
        }
        sandbox.file("tokens.toml", good);
        assert!(run(&["--check"]).succeeds().stdout.contains("with named tokens (1)"));
    }
}
