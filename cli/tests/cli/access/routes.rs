//! Walks all routes of the API and all pages with each kind of token.

use std::collections::BTreeSet;

use hollowcast_service::page;
use hollowcast_service::read::{Datasets, Options};
use serde_json::Value;

use super::{Answer, LOOKUP, Port, bearer, line, publish, start};
use crate::support::Sandbox;
use crate::support::service::Service;
use crate::support::waiting::until;

/// What a request needs.
#[derive(Clone, Copy, Debug, PartialEq, PartialOrd)]
enum Need {
    Token,
    Read,
    History,
}

const ROUTES: [(&str, Need); 20] = [
    ("/api", Need::Token),
    ("/api/openapi.json", Need::Token),
    ("/api/{dataset}", Need::History),
    ("/api/{dataset}/schema", Need::Read),
    ("/api/{dataset}/events", Need::Read),
    ("/api/{dataset}/fleet", Need::History),
    ("/api/{dataset}/diff/{from}/{to}", Need::History),
    ("/api/{dataset}/{type}", Need::Read),
    ("/api/{dataset}/{type}/{key}", Need::Read),
    ("/api/{dataset}/{type}/{key}/history", Need::History),
    ("/", Need::Token),
    ("/assets/{hash}/page.css", Need::Token),
    ("/assets/{hash}/page.js", Need::Token),
    ("/{dataset}", Need::History),
    ("/{dataset}/schema", Need::Read),
    ("/{dataset}/fleet", Need::History),
    ("/{dataset}/diff", Need::History),
    ("/{dataset}/diff/{from}/{to}", Need::History),
    ("/{dataset}/{type}", Need::Read),
    ("/{dataset}/{type}/{key}", Need::Read),
];

/// A value for each parameter, which leads to the old version if the parameter can.
const PARAMETERS: [(&str, &str); 16] = [
    ("format", "csv"),
    ("version", "1"),
    ("at_least", "0/1"),
    ("before", "2"),
    ("from", "1"),
    ("to", "1"),
    ("history", "all"),
    ("live", "1"),
    ("key", "pear"),
    ("q", "pear"),
    ("containing", "name%3Dpear"),
    ("sort", "name"),
    ("select", "name"),
    ("after", "0"),
    ("limit", "5"),
    ("type", "Item"),
];

/// Only the first version of `prices` has these.
const PAST: [&str; 3] = ["Outdated", "Vanished", "Opening"];
/// Only `salaries` has these.
const SECRETS: [&str; 3] = ["salaries", "Confidential", "Payday"];

/// A service with two versions of `prices`, and `salaries`.
fn service() -> (Sandbox, Service, Port) {
    let sandbox = Sandbox::new();
    publish(&sandbox, "prices", "apple,Outdated\npear,Vanished\nplum,Blue\n", "Opening");
    publish(&sandbox, "prices", "apple,Fresh\npeas,Green\nplum,Blue\n", "second");
    publish(&sandbox, "salaries", "apple,Confidential\n", "Payday");
    let lines = [
        line("reader", "read = ['prices']"),
        line("historian", "history = ['pri*']"),
        line("stranger", "read = ['price', 'rices', 'Prices', 'other-*'], history = []"),
    ];
    sandbox.file("tokens.toml", lines.concat());
    sandbox.file("token", "owner-token");
    sandbox.file("serve.toml", "[http]\ntoken_file = 'token'\ntokens_file = 'tokens.toml'\n");
    let (service, port) = start(&sandbox, &["data/salaries", "data/prices", "--config=serve.toml"]);
    port.awaits("/readyz", "", 200);
    // The service reads the history in the background, so it can be ready before it knows all versions.
    until(|| {
        let body = port.get("/api", "owner").body;
        if body.contains("Opening") && body.contains("Payday") { Ok(()) } else { Err(body) }
    });
    (sandbox, service, port)
}

/// Returns method, route and parameters of everything that the service answers.
fn operations(sandbox: &Sandbox, port: &Port) -> Vec<(String, String, Vec<String>)> {
    let description: Value = serde_json::from_str(&port.get("/api/openapi.json", "owner").body).unwrap();
    let mut found = vec![("GET".to_owned(), "/api/openapi.json".to_owned(), Vec::new())];
    for (route, methods) in description["paths"].as_object().unwrap() {
        for (method, operation) in methods.as_object().unwrap() {
            let parameters = operation["parameters"].as_array().into_iter().flatten();
            let names =
                parameters.filter(|each| each["in"] == "query").map(|each| each["name"].as_str().unwrap());
            found.push((method.to_uppercase(), route.clone(), names.map(str::to_owned).collect()));
        }
    }
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let _entered = runtime.enter();
    let options = Options { state_directory: Some(sandbox.state_directory()), ..Options::default() };
    // A router tells its routes only in its debug output. All pages accept all parameters.
    let pages = format!("{:?}", page::router(Datasets::start(options).unwrap()));
    let pages: BTreeSet<_> = pages
        .split("fallback_router")
        .next()
        .unwrap()
        .split('"')
        .filter(|text| text.starts_with('/'))
        .collect();
    let all = PARAMETERS.map(|(name, _)| name.to_owned()).to_vec();
    found.extend(pages.into_iter().map(|route| ("GET".to_owned(), route.to_owned(), all.clone())));
    found
}

/// Returns the path of `route` for a dataset.
fn path(route: &str, dataset: &str) -> String {
    let values =
        [("dataset", dataset), ("type", "Item"), ("key", "apple"), ("from", "1"), ("to", "2"), ("hash", "0")];
    values.iter().fold(route.to_owned(), |path, (name, value)| path.replace(&format!("{{{name}}}"), value))
}

#[track_caller]
fn assert_lacks(answer: &Answer, words: &[&str], request: &str) {
    for word in words {
        assert!(
            !answer.body.contains(word) && !answer.head.contains(word),
            "{request} has {word}: {answer:?}"
        );
    }
}

#[test]
fn a_time_needs_the_right_to_the_history_and_latest_does_not_while_it_is_current() {
    let (_sandbox, _service, port) = service();
    for route in ["/api/{dataset}/{type}/{key}", "/{dataset}/{type}/{key}"] {
        walk(&port, "GET", route, "?version=latest", Need::Read);
        walk(&port, "GET", route, "?version=2999-01-01", Need::History);
    }
}

/// Sends one request with each kind of token.
fn walk(port: &Port, method: &str, route: &str, query: &str, need: Need) {
    let body = if method == "POST" { "[\"apple\", \"pear\"]" } else { "" };
    let ask = |dataset, name| port.send(method, &(path(route, dataset) + query), &bearer(name), body);
    let request = format!("{method} {route}{query}");
    let refused = ask("prices", "");
    assert!(refused.status == 401 && refused.head.contains("www-authenticate: basic"), "{request}");
    if query.is_empty() {
        assert_eq!(ask("prices", "wrong"), refused, "{request}");
        assert_eq!(ask("nonesuch", ""), refused, "{request}");
    }
    let (owner, historian, reader) =
        (ask("prices", "owner"), ask("prices", "historian"), ask("prices", "reader"));
    assert!(owner.status < 400 || query.starts_with("?at_least"), "{request}: {owner:?}");
    assert_eq!(historian.status, owner.status, "{request}");
    let expected = match need {
        Need::History => 403,
        _ if route == "/{dataset}/{type}/{key}" && query == "?key=pear" => 404,
        _ => owner.status,
    };
    assert_eq!(reader.status, expected, "{request}: {reader:?}");
    assert_lacks(&historian, &SECRETS, &request);
    assert_lacks(&reader, &[SECRETS, PAST].concat(), &request);
    for answer in [&historian, &reader] {
        assert!(answer.head.contains("cache-control: private") || route.starts_with("/assets"), "{request}");
    }
    if need == Need::Token {
        let stranger = ask("", "stranger");
        assert_eq!(stranger.status, 200, "{request}");
        return assert_lacks(&stranger, &[&SECRETS[..], &["prices"]].concat(), &request);
    }
    // The names have the same length, so that the heads are equal too.
    for (name, forbidden, missing) in [
        ("reader", "salaries", "nonesuch"),
        ("historian", "salaries", "nonesuch"),
        ("stranger", "prices", "nobody"),
    ] {
        let (mut answer, expected) = (ask(forbidden, name), ask(missing, name));
        assert_lacks(&expected, &[&SECRETS[..], &[forbidden]].concat(), &request);
        answer.body = answer.body.replace(forbidden, missing);
        assert!(answer.status == 404 && answer == expected, "{request} for {name}: {answer:?}, {expected:?}");
    }
}

#[test]
fn the_past_is_shown_with_history_and_the_present_with_read() {
    let (_sandbox, _service, port) = service();
    for (path, name, text) in [
        ("/api", "owner", "Payday"),
        ("/api", "historian", "Opening"),
        ("/api", "reader", "\"prices\""),
        ("/api/prices/Item/apple?version=1", "historian", "Outdated"),
        ("/prices/Item/pear?history=all", "historian", "Vanished"),
        ("/prices/Item/apple", "reader", "Fresh"),
        ("/prices/Item/pear", "reader", "Not in the current version"),
        ("/prices", "reader", "href=\"/prices/Item\""),
        ("/", "reader", "href=\"/prices/Item\""),
        // The later pages of a search name their version.
        ("/api/prices/Item?version=2&after=2", "reader", "Blue"),
        ("/api/prices/Item?version=3", "reader", "need the permission `history`"),
        ("/metrics", "owner", "dataset=\"salaries\""),
        ("/metrics", "reader", "hollowcast_dataset_version{dataset=\"prices\"} 2"),
        ("/metrics", "stranger", "hollowcast_http_requests_total{"),
    ] {
        let answer = port.get(path, name);
        assert!(answer.body.contains(text), "{path} for {name}: {answer:?}");
    }
    assert_lacks(&port.get("/prices/schema", "reader"), &["/prices/fleet", "/prices/diff"], "the tabs");
    for path in ["/", "/prices/Item"] {
        assert_lacks(&port.get(path, "reader"), &["href=\"/prices\"", "?version="], path);
    }
    assert_lacks(&port.get("/metrics", "historian"), &SECRETS, "/metrics");
    assert_eq!(port.get("/metrics", "").status, 401);

    // An ETag confirms nothing to a token without the right.
    let cached = |path, name| {
        let known = port.get(path, "historian");
        port.send(
            "GET",
            path,
            &format!("{}if-none-match: {}\r\n", bearer(name), known.header("etag").unwrap()),
            "",
        )
    };
    assert_eq!(["reader", "stranger", ""].map(|name| cached(LOOKUP, name).status), [304, 404, 401]);
    assert_eq!(cached("/api/prices/Item/apple?version=1", "reader").status, 403);
    assert_eq!(port.get("/api/s%61laries/Item/apple", "reader").status, 404);
    // "historian:reader-token" in Base64: the user name of a browser means nothing.
    let browser =
        |path| port.send("GET", path, "authorization: Basic aGlzdG9yaWFuOnJlYWRlci10b2tlbg==\r\n", "");
    assert_eq!([browser("/prices/Item").status, browser("/prices/fleet").status], [200, 403]);
}

mod busy {
    use super::*;

    #[test]
    fn each_route_and_page_shows_each_token_only_what_it_may_see() {
        let (sandbox, _service, port) = service();
        let operations = operations(&sandbox, &port);
        let found: BTreeSet<_> = operations.iter().map(|(_, route, _)| route.as_str()).collect();
        assert_eq!(found, ROUTES.map(|(route, _)| route).into(), "each route needs its right in ROUTES");
        for (method, route, parameters) in &operations {
            let need = ROUTES.iter().find(|(known, _)| known == route).unwrap().1;
            walk(&port, method, route, "", need);
            for name in parameters {
                let value = PARAMETERS.iter().find(|(known, _)| known == name);
                let (_, value) = value.unwrap_or_else(|| panic!("{name} needs a value in PARAMETERS"));
                let need = match (name.as_str(), need) {
                    ("version", Need::Read) => Need::History,
                    // The header of all pages of a dataset.
                    ("live", _) if route == "/{dataset}" => Need::Read,
                    _ => need,
                };
                walk(&port, method, route, &format!("?{name}={value}"), need);
            }
        }
    }
}
