//! Prometheus checks: incomplete answers, headers and proxies.

use super::*;
use crate::support::waiting::until;

/// Starts a server that answers a query for a number with that element of `answers`. Returns its URL, and the
/// header lines that it gets.
fn server(answers: Vec<Value>) -> (String, Arc<Mutex<Vec<String>>>) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let (url, heads) =
        (format!("http://{}", listener.local_addr().unwrap()), Arc::new(Mutex::new(Vec::new())));
    let seen = Arc::clone(&heads);
    std::thread::spawn(move || {
        for mut connection in listener.incoming().flatten() {
            let lines = BufReader::new(&connection).lines().map_while(Result::ok);
            let head: Vec<_> = lines.take_while(|line| !line.is_empty()).collect();
            let number = head.first().and_then(|line| line.split(['=', ' ']).nth(2)?.parse::<usize>().ok());
            seen.lock().unwrap().extend(head);
            let answer =
                format!("HTTP/1.1 200 OK\r\nconnection: close\r\n\r\n{}", answers[number.unwrap_or(0)]);
            _ = connection.write_all(answer.as_bytes());
        }
    });
    (url, heads)
}

fn answer(value: &str, mut marks: Value) -> Value {
    marks["data"] = json!({"resultType": "vector", "result": [{"metric": {}, "value": [1, value]}]});
    marks
}

/// Rolls out version 2 with the checks `q0`, `q1` and so on, which all have these `settings`.
fn control(checks: usize, settings: &str, variables: &[(&str, &str)]) -> (Sandbox, Service) {
    let sandbox = with_first_version();
    let names: Vec<_> = (0..checks).map(|number| format!("q{number}")).collect();
    let mut text = format!("[rollout]\nplan = 'canary:1h,100%'\nchecks = {names:?}\n");
    for number in 0..checks {
        text +=
            &format!("[[rollout.prometheus]]\nname = 'q{number}'\nquery = '{number}'\nmax = 1\n{settings}\n");
    }
    let mut command = sandbox.command("rollout run");
    command.args(["--poll=50ms", "--config"]).arg(sandbox.file("rollout.toml", text));
    let controller = Service::spawn(&sandbox, "controller", command.envs(variables.iter().copied()));
    controller.logs("version 1 is released");
    publish(&sandbox, 2, &[]).succeeds();
    (sandbox, controller)
}

mod busy {
    use super::*;

    const INFO: &str = "PromQL info: metric might not be a counter";

    #[test]
    fn an_incomplete_answer_waits_but_hints_do_not() {
        let cases = [
            (json!({"warnings": [], "infos": [INFO], "isPartial": false}), None),
            (json!({"warnings": [INFO, "PromQL warning: ratio value should be between -1 and 1"]}), None),
            (json!({"warnings": [format!("remote query warning (eu): {INFO}")]}), None),
            (
                json!({"warnings": [INFO, "No StoreAPIs matched for this query"]}),
                Some("No StoreAPIs matched"),
            ),
            (json!({"warnings": [INFO, "2 more annotations omitted"]}), Some("2 more")),
            (json!({"warnings": ["dial tcp 192.0.2.7:10901: refused"]}), Some("dial tcp …: refused")),
            (json!({"isPartial": true}), Some("isPartial")),
        ];
        let (url, _) = server(cases.iter().map(|(marks, _)| answer("0", marks.clone())).collect());
        let (_sandbox, controller) = control(cases.len(), &format!("url = '{url}'"), &[]);
        for (number, (_, reason)) in cases.iter().enumerate() {
            controller.logs(&match reason {
                Some(reason) => format!("gate q{number} says wait: the answer is incomplete: {reason}"),
                None => format!("gate q{number} says proceed"),
            });
        }
        controller.logs("dial tcp 192.0.2.7:10901: refused");
    }

    #[test]
    fn an_incomplete_answer_can_take_a_version_back() {
        let (url, _) = server(vec![answer("3", json!({"warnings": ["remote_read: no answer"]}))]);
        let (sandbox, controller) = control(1, &format!("url = '{url}'"), &[]);
        controller.logs("consumers return to version 1");
        assert!(
            sandbox.run("log", &[]).stdout.contains("3 is above the limit of 1, in an incomplete answer")
        );
    }

    #[test]
    fn the_query_string_of_the_url_is_kept() {
        let (url, heads) = server(vec![answer("0", json!({}))]);
        let (_sandbox, controller) = control(1, &format!("url = '{url}/prom/?dedup=true'"), &[]);
        controller.logs("gate q0 says proceed");
        assert_eq!(heads.lock().unwrap()[0], "GET /prom/api/v1/query?dedup=true&query=0 HTTP/1.1");
    }

    #[test]
    fn headers_are_sent_and_stay_secret() {
        let (url, heads) = server(vec![json!({"error": "tenant bakery may not use sesame"})]);
        let settings = format!("url = '{url}'\nheaders = {{ X-Scope-OrgID = 'bakery|mill', X-Key = '' }}");
        let variables = [("HOLLOWCAST_CHECK_Q0_HEADER_X_KEY", "sesame\n"), ("RUST_LOG", "trace")];
        let (_sandbox, controller) = control(1, &settings, &variables);
        controller.logs("tenant … may not use …");
        for line in ["x-scope-orgid: bakery|mill", "x-key: sesame"] {
            assert!(heads.lock().unwrap().iter().any(|sent| sent == line), "{line}");
        }
        assert!(!controller.log().contains("bakery") && !controller.log().contains("sesame"));
    }

    #[test]
    fn only_the_controller_names_a_failing_proxy() {
        let variables = [("HTTP_PROXY", "http://ada:open@sesame@127.0.0.1:1"), ("NO_PROXY", "")];
        let (url, _) = server(vec![answer("0", json!({}))]);
        let (sandbox, controller) = control(1, &format!("url = '{url}'"), &variables);
        controller.logs("(through the proxy http://127.0.0.1:1)");
        assert!(!controller.log().contains("sesame"));
        until(|| {
            let status = status(&sandbox).to_string();
            status.contains("(through the proxy …)").then_some(()).ok_or(status)
        });
    }

    #[test]
    fn wrong_headers_are_refused_without_their_values() {
        let sandbox = Sandbox::new();
        for (headers, error) in [
            ("'X-Key: 7531'", "gate a: expected `headers`"),
            ("{ 'X-Key: 7531' = '' }", "with valid names"),
            ("{ X-Key = 7531 }", "X-Key is not a string"),
            (r#"{ X-Key = "7531\n2" }"#, "use one line of ASCII"),
            ("{ X-Key = '' }", "set HOLLOWCAST_CHECK_A_HEADER_X_KEY"),
            ("{ X-Key = '7531', x-key = '7531' }", "listed twice"),
            ("{ Content-Length = '7531' }", "depends on the request"),
            ("{ Authorization = '7531' }", "would replace the token or the password"),
        ] {
            let text = format!(
                "[[rollout.webhook]]\nname = 'a'\nurl = 'http://u:p@127.0.0.1:1'\nheaders = {headers}"
            );
            let file = sandbox.file("rollout.toml", text);
            let result = sandbox.run("rollout run", &["--check", "--config", file.to_str().unwrap()]);
            result.fails(2, &[error]);
            assert!(!result.stderr.contains("7531"), "{result:?}");
        }
    }
}
