//! Lookups by range, network, prefix and any letter case: in `find`, in rules, and in `serve` with and without indexes.

use hollowcast::consumer::Memory;
use hollowcast::state::IntervalDefinition;
use hollowcast::{Consumer, Dataset};

use crate::support::Sandbox;

const ROUTES: &str = r#"{"id":1,"start":"10.0.0.0","end":"10.255.255.255","net":"10.0.0.0/8","codes":["4","4930"],"name":"Straße","low":1,"high":null}
{"id":2,"start":"10.9.0.0","end":"10.10.0.0","net":"10.9.0.0/16","codes":["49"],"name":"STRAẞE","low":5,"high":9}
{"id":3,"start":"10.9.0.0","end":"10.9.0.9","net":"::/0","codes":[],"name":"STRASSE","low":null,"high":6}
{"id":4,"start":"2001:db8::9","end":"2001:db8::10","net":"2001:db8::/32","codes":["ΟΔΟΣ"],"name":"οδος","low":9,"high":2}
{"id":5,"start":"10.9.0.0","end":"10.9.0.9","net":null,"codes":null,"name":"\u212a","low":5,"high":9}
"#;
const ROUTE: [&str; 5] =
    ["--type=Route", "--key=id", "--column=start=ip", "--column=end=ip", "--column=net=network"];

fn routes() -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.publish("routes.jsonl", ROUTES, &ROUTE).succeeds();
    sandbox
}

fn words(line: &str) -> Vec<&str> {
    line.split_whitespace().collect()
}

fn ids(records: &[serde_json::Value]) -> Vec<u64> {
    records.iter().map(|record| record["id"].as_u64().unwrap()).collect()
}

#[test]
fn find_prints_the_innermost_record_first() {
    let sandbox = routes();
    let cases: &[(&str, &[u64])] = &[
        ("start,end=10.9.0.9", &[3]),
        ("start,end=10.9.0.9 --all", &[3, 5, 2, 1]),
        ("start,end=10.9.0.9 --limit 2", &[3, 5]),
        ("start,end=10.9.0.9 high>6", &[5]),
        ("start,end=10.9.0.9 --all --sort high", &[3, 5, 2, 1]),
        ("start,end=10.9.0.9 --all --sort low", &[1, 5, 2, 3]),
        ("start,end=::ffff:10.9.0.10", &[2]),
        ("start,end=2001:DB8:0::a", &[4]),
        ("low,high=5 --all", &[2, 5, 1, 3]),
        ("low,high=-7 --all", &[3]),
        ("low,high=10 --all", &[1]),
        ("net=10.9.255.255 --all", &[2, 1, 3]),
        ("net=2001:db8::1 --all", &[4, 3]),
        ("codes=4930123 --all", &[1, 2]),
        ("codes=4940 --all", &[2, 1]),
        ("codes~=οδοςx", &[4]),
        ("name~=kilo", &[5]),
    ];
    for (question, expected) in cases {
        let found = sandbox.run("find", &words(&format!("--containing {question}"))).succeeds();
        assert_eq!(ids(&found.lines()), *expected, "{question}");
    }
    for question in ["start,end=11.0.0.0", "codes=οδοςx --all", "codes=49 id=3"] {
        sandbox.run("find", &words(&format!("--containing {question}"))).fails(4, &["not found"]);
    }
    assert_eq!(sandbox.run("find", &words("--containing codes=5 --count")).succeeds().json(), 0);
}

#[test]
fn a_wrong_lookup_is_explained() {
    let sandbox = routes();
    for (question, error) in [
        ("--containing 10.0.0.1", "FIRST,LAST=VALUE"),
        ("--containing net>10.0.0.1", "FIRST,LAST=VALUE"),
        ("--containing net=null", "FIRST,LAST=VALUE"),
        ("--containing net=10.0.0", "expected an IPv4 or IPv6 address"),
        ("--containing start=10.0.0.1", "start has the type ip; expected a network or a string"),
        ("--containing low=1", "two fields"),
        ("--containing low,hihg=1", "did you mean high?"),
        ("--containing low,high=x", "expected an integer"),
        ("--containing codes,name=1", "not in a list"),
        ("--containing name,name=::1", "publish with --column name=ip, or"),
        ("--all", "--containing"),
        ("low~=1", "~= is for text"),
        ("nme~=x", "did you mean name?"),
    ] {
        sandbox.run("find", &words(question)).fails(2, &[error]);
    }
}

#[test]
fn a_date_that_is_asked_in_a_wrong_way_is_an_error() {
    let sandbox = Sandbox::new();
    let options = ["--type=Rate", "--key=id", "--column=from=date", "--column=until=date"];
    sandbox.publish("1.csv", "id,from,until\n1,2020-07-01,2020-12-31\n", &options).succeeds();
    let find = |question| sandbox.run("find", &["--containing", question]);
    find("from,until=2020-12-31T12:00:00Z").fails(2, &["a day without a time"]);
    find("from=2020-12-31").fails(2, &["from<=2020-12-31"]);
    assert!(!find("from,until=2020-12-31").succeeds().stderr.contains("warning: "));
}

/// Without the label, 10.0.0.0/8 lacked 10.9.9.9 and 10.1.2.3 contained 10.1.2.30, both in silence.
#[test]
fn an_address_among_plain_texts_is_an_error() {
    let sandbox = Sandbox::new();
    sandbox.publish("1.csv", "id,net\n1,10.0.0.0/8\n2,10.1.2.3\n", &ROUTE[..2]).succeeds();
    let find = |question| sandbox.run("find", &["--containing", question]);
    for question in ["net=10.9.9.9", "net~=2001:DB8::1", "net=10.1.2.30"] {
        find(question).fails(2, &["give the column the type network"]);
    }
    for question in [r#"net="10.1.2.30""#, "net=10.1.2.3.4"] {
        assert!(!find(question).succeeds().stderr.contains("warning: "), "{question}");
    }
    assert!(!routes().run("find", &["--containing=net=10.9.9.9"]).succeeds().stderr.contains("warning: "));
}

/// An index sorts NaN after all numbers, which made it an open end, and a value of each open interval.
#[tokio::test]
async fn nan_is_in_no_interval_and_ends_none() {
    let sandbox = Sandbox::new();
    let types = ["--type=Band", "--key=id", "--column=low=Float64", "--column=high=Float64"];
    sandbox.publish("1.csv", "id,low,high\n1,5,NaN\n2,100,\n3,NaN,\n", &types).succeeds();
    let bands = IntervalDefinition::between("bands", "Band", "low", "high");
    let dataset = Dataset::open(sandbox.dataset()).unwrap();
    let consumer =
        Consumer::builder(&dataset).memory(Memory::Heap).interval_index(bands).start().await.unwrap();
    let state = consumer.read();
    let count = |value: f64| state.interval_index("bands").unwrap().find(value).unwrap().count();
    assert_eq!([90.0, 100.0, f64::INFINITY, f64::NAN].map(count), [0, 1, 1, 0]);
}

#[test]
fn filters_and_rules_ignore_letter_case() {
    let sandbox = routes();
    let find = |sandbox: &Sandbox, filter| ids(&sandbox.run("find", &[filter]).succeeds().lines());
    // Simple folding keeps the number of letters, so ß is not ss.
    assert_eq!(find(&sandbox, "name~=straße"), [1, 2]);
    assert_eq!(find(&sandbox, "name ~= strasse"), [3]);
    assert_eq!(find(&sandbox, r#""name"~="ΟΔΟΣ""#), [4]);
    assert_eq!(find(&sandbox, "name~=k"), [5]);
    assert_eq!(find(&sandbox, "codes~=οδοσ"), [4]);
    assert_eq!(find(&sandbox, "net~=2001:DB8::/32"), [4]);

    let sandbox = Sandbox::new();
    let table = "code,id,a,a~\nCO.UK,1,X,y\nco.uk,2,Y,x\n";
    let publish = |rule| sandbox.publish("1.csv", table, &["--type=Suffix", "--key=code", "--require", rule]);
    publish("id~=1").fails(2, &["~= is for text"]);
    publish("code~=co.jp").fails(3, &["code~=co.jp", "CO.UK"]);
    publish("code~=Co.Uk").succeeds();
    assert_eq!(find(&sandbox, "code~=co.uk"), [1, 2]);
    assert_eq!(find(&sandbox, "a~=x"), [2]);
    assert_eq!(find(&sandbox, "a~~=Y"), [1]);

    let sandbox = Sandbox::new();
    let cities = r#"{"id":1,"names":{"de":"Köln"}}"#;
    sandbox.publish("1.jsonl", cities, &["--type=City", "--key=id", "--column=names=map"]).succeeds();
    for filter in ["names.de~=KÖLN", "names.key~=DE", "names.value~=köln"] {
        assert_eq!(find(&sandbox, filter), [1], "{filter}");
    }
}

#[cfg(all(feature = "services", target_os = "linux"))]
mod served {
    use std::cmp::Reverse;
    use std::collections::BTreeSet;
    use std::net::Ipv4Addr;

    use hollowcast::environment::{Random, SeededRandom};
    use serde_json::{Value, json};

    use super::*;
    use crate::support::service::Service;

    const INDEXES: [(&str, &str); 4] = [
        ("SORTED", "low high currency+day score name"),
        ("IGNORE_CASE", "name currency+score"),
        (
            "INTERVAL",
            "low+high start+end net codes currency+low+high:exclusive currency+net:network currency+low:exclusive+high",
        ),
        ("PREFIX_IGNORE_CASE", "name"),
    ];

    fn serve(sandbox: &Sandbox, name: &str, indexes: &[(&str, &str)]) -> Service {
        let mut command = sandbox.command("serve");
        command.args(["--listen", "127.0.0.1:0", "--name", ""]);
        for (kind, fields) in indexes {
            let list: Vec<_> = fields.split(' ').map(|fields| format!("airports/Route/{fields}")).collect();
            command.env(format!("HOLLOWCAST_INDEXES_{kind}"), list.join(","));
        }
        Service::spawn(sandbox, name, &mut command)
    }

    fn ask(service: &Service, parameters: &str) -> Value {
        let encode =
            |byte: u8| if b"&=".contains(&byte) { char::from(byte).into() } else { format!("%{byte:02X}") };
        let encoded: Vec<String> = parameters.bytes().map(encode).collect();
        let answer = service.get(&format!("/api/airports/Route?select=id&{}", encoded.concat()));
        assert!(answer.starts_with("HTTP/1.1 200"), "{parameters}: {answer}");
        serde_json::from_str(answer.split_once("\r\n\r\n").unwrap().1).unwrap()
    }

    struct Dice(SeededRandom);

    impl Dice {
        fn below(&self, bound: u32) -> u32 {
            (self.0.next_u64() % u64::from(bound)) as u32
        }

        fn pick(&self, all: &[&'static str]) -> &'static str {
            all[self.below(all.len() as u32) as usize]
        }

        fn text(&self, most: u32) -> String {
            (0..=self.below(most)).map(|_| self.pick(&["k", "K", "\u{212a}", "Z", "ς", "Σ"])).collect()
        }

        fn day(&self) -> String {
            format!("2026-{:02}-{:02}", 1 + self.below(12), 1 + self.below(28))
        }

        fn address(&self) -> Ipv4Addr {
            Ipv4Addr::from_bits(0x0a00_0000 + self.below(2000))
        }

        /// Returns a record with many ties, and with some open and some inverted intervals.
        fn route(&self, id: u32) -> Value {
            let (low, start, hosts) = (10 * self.below(200), self.address().to_bits(), self.below(10));
            let score =
                if self.below(30) == 0 { json!("NaN") } else { json!(f64::from(self.below(200)) / 2.0) };
            let mut route = json!({
                "low": low, "high": i64::from(low + 5 * self.below(20)) - 5, "score": score, "day": self.day(),
                "start": Ipv4Addr::from_bits(start), "end": Ipv4Addr::from_bits(start + self.below(60)),
                "net": format!("{}/{}", Ipv4Addr::from_bits(start >> hosts << hosts), 32 - hosts),
                "codes": [self.text(4), self.text(4)], "name": self.text(4), "currency": self.pick(&["usd", "USD", "JPY"]),
            });
            for value in route.as_object_mut().unwrap().values_mut().filter(|_| self.below(40) == 0) {
                *value = Value::Null;
            }
            route["id"] = id.into();
            route
        }

        fn questions(&self) -> Vec<String> {
            let (number, address, text, day) =
                (5 * self.below(420), self.address(), self.text(4), self.day());
            let (score, currency) = (self.below(100), self.pick(&["usd", "USD", "JPY", "null"]));
            vec![
                format!("containing=low,high={number}"),
                format!("containing=low,high={number}&q=currency={currency}"),
                format!("containing=low,high:exclusive={number}"),
                format!("containing=low,high:exclusive={number}&q=currency={currency}"),
                format!("containing=low,high:exclusive={number}.5&q=currency~={currency}"),
                format!("containing=low:exclusive,high={number}&q=currency={currency}"),
                format!("containing=low:exclusive,high:exclusive={number}"),
                format!("containing=low,high={number}.5"),
                format!("containing=net={address}&q=currency={currency}"),
                format!("q=low<{number}.5&sort=-low"),
                format!("containing=start,end={address}"),
                format!("containing=net={address}"),
                format!("containing=codes={text}"),
                format!("containing=name={text}"),
                format!("containing=name~={text}"),
                format!("containing=codes~={text}"),
                format!("q={address}"),
                format!("q=low<={number} high>={number}"),
                format!("q=low<={number} high>{number}&sort=-high"),
                format!("q=low<={number} high>={}", number / 2),
                format!("q=start<={address} end>={address}"),
                format!("q=low<={number}&sort=-low"),
                format!("q=low<{number} low>50&sort=-low,name"),
                format!("q=high>={number}&sort=high"),
                format!("q=low<={number} score>50&sort=-low"),
                format!("q=low<={number} usd&sort=-low"),
                format!("q=currency={currency} day<={day}&sort=-day"),
                format!("q=currency~={currency} score<={score}&sort=-score"),
                format!("q=currency={currency} score<={score}&sort=-score"),
                format!("q=score>={score}&sort=-score"),
                "q=score=NaN&sort=score".to_owned(),
                format!("q=name~={text}"),
                format!("q=name={text}"),
                format!("q=name^={text}"),
                format!("q=name<={text}&sort=-name"),
            ]
        }
    }

    /// Returns the records from `low` to `high` that contain a number, the innermost first.
    fn containing(routes: &[Value], number: i64) -> Vec<u64> {
        let ends = |route: &Value| {
            (route["low"].as_i64().unwrap_or(i64::MIN), route["high"].as_i64().unwrap_or(i64::MAX))
        };
        let mut found: Vec<_> = routes
            .iter()
            .filter(|route| (ends(route).0..=ends(route).1).contains(&number))
            .cloned()
            .collect();
        found.sort_by_key(|route| (Reverse(ends(route).0), ends(route).1));
        ids(&found)
    }

    #[test]
    fn the_price_of_a_product_reads_one_record() {
        let sandbox = Sandbox::new();
        let prices = "id,sku,low,high,at\n1,A,0,5,9:00\n2,A,5,,10:00\n3,B,0,9,11:00\n";
        sandbox.publish("prices.csv", prices, &ROUTE[..2]).succeeds();
        let service = serve(&sandbox, "prices", &[("INTERVAL", "sku+low+high:exclusive")]);
        service.answers("/api/airports/Route?q=at%3E9:30", "--column at=time");
        // An index changes no answer, so this question includes the end.
        let inclusive = ask(&service, "containing=low,high=5");
        assert_eq!((&inclusive["matches"], &inclusive["searched"]), (&json!(3), &json!(3)));
        let found = ask(&service, "q=sku=A&containing=low,high:exclusive=5");
        assert_eq!((&found["records"], &found["searched"]), (&json!([{"id": 2}]), &json!(1)));
    }

    #[test]
    fn the_search_takes_an_address() {
        let sandbox = routes();
        let service = serve(&sandbox, "networks", &[]);
        service.answers("/airports/Route?q=10.9.0.1", "3 of 5 records match");
        service.answers("/airports/Route", "An IP address, a key");
        service.answers("/airports/Route?containing=codes%3D49", "2 of 5 records match");
        for path in ["/airports", "/api/airports"] {
            service.answers(&format!("{path}/Route?containing=name%3D10.9.0.1"), "the type network");
        }
        service.answers("/api/airports/Route?containing=codes=+49", "write %2B");
        service.answers("/api/openapi.json", r#""name":"containing""#);
        service.answers("/api/airports/Route?containing=net%3Dx", "HTTP/1.1 400");
        assert_eq!(ask(&service, "containing=net=10.9.0.1")["records"], json!([{"id": 2}]));
        assert_eq!(ask(&service, "containing=codes=5&q=1")["records"], json!([]));

        let sandbox = Sandbox::new();
        let ranges = "end,id,start\n10.0.0.99,1,10.0.0.0\n10.0.0.10,2,10.0.0.9\n::9,3,::1\n";
        sandbox.publish("ranges.csv", ranges, &ROUTE[..4]).succeeds();
        let service = serve(&sandbox, "ranges", &[]);
        service.answers("/airports/Route?q=::5", "1 of 3 records matches");
        assert_eq!(ask(&service, "q=10.0.0.10")["records"], json!([{"id": 2}, {"id": 1}]));
    }

    #[test]
    fn declarations_and_parts_are_checked() {
        let sandbox = Sandbox::new();
        sandbox.publish("routes.jsonl", ROUTES, &[&ROUTE[..], &["--parts=2"]].concat()).succeeds();
        let part = ["--part=0/2", "--partial-type=Route"];
        for (line, rest, error) in [
            ("interval = ['airports/Route/a:exclusive']", &[][..], "FIRST+LAST"),
            ("prefix_ignore_case = ['airports/Route/a+b']", &[][..], "one field with a prefix"),
            ("ignore_case = ['airport/Route/name']", &[][..], "indexes.ignore_case"),
            ("interval = ['airports/Route/net']", &part[..], "is partitioned"),
        ] {
            let config = sandbox.file("serve.toml", format!("[indexes]\n{line}\n")).display().to_string();
            sandbox.run("serve", &[&["--check", "--config", &config], rest].concat()).fails(2, &[error]);
        }
        let mut command = sandbox.command("serve");
        let service = Service::spawn(&sandbox, "part", command.args(part).arg("--listen=127.0.0.1:0"));
        service.answers("/api/airports/Route?containing=net%3D10.9.0.1", "HTTP/1.1 501");
    }

    mod busy {
        use super::*;

        #[test]
        fn indexes_change_no_answer() {
            let (sandbox, dice) = (Sandbox::new(), Dice(SeededRandom::new(57)));
            let mut routes: Vec<Value> = (0..2500).map(|id| dice.route(id)).collect();
            let publish = |routes: &[Value]| {
                let lines: Vec<_> = routes.iter().map(Value::to_string).collect();
                let columns = ["--column=day=date", "--column=score=Float64"];
                sandbox
                    .publish("routes.jsonl", &lines.join("\n"), &[&ROUTE[..], &columns].concat())
                    .succeeds();
            };
            publish(&routes);
            let (plain, indexed) = (serve(&sandbox, "plain", &[]), serve(&sandbox, "indexed", &INDEXES));
            let mut used = BTreeSet::new();
            for version in 1..=3 {
                for service in [&plain, &indexed] {
                    service.answers("/api/airports/Route?limit=1", &format!(r#""version":{version},"#));
                }
                for question in (0..5).flat_map(|_| dice.questions()) {
                    let question = format!(
                        "{question}{}",
                        dice.pick(&["", "&limit=1", "&limit=30", "&limit=3&after=2"])
                    );
                    let (scanned, found) = (ask(&plain, &question), ask(&indexed, &question));
                    for member in ["records", "matches", "next"] {
                        assert_eq!(
                            scanned[member], found[member],
                            "{member} of {question} by {}",
                            found["index"]
                        );
                    }
                    used.extend(found["index"].as_str().map(str::to_owned));
                }
                let number = 5 * dice.below(400);
                let found = ask(&indexed, &format!("containing=low,high={number}&limit=1000"));
                assert_eq!(ids(found["records"].as_array().unwrap()), containing(&routes, number.into()));
                for question in
                    ["q=low<=1995&sort=-low&limit=1", "q=currency=USD day<=2026-12-01&sort=-day&limit=1"]
                {
                    let found = ask(&indexed, question);
                    assert!(
                        found["searched"].as_u64() < Some(40) && found["matches"].as_u64() > Some(500),
                        "{found}"
                    );
                }
                routes.truncate(routes.len() - 50);
                for id in (0..100).map(|_| dice.below(2000)) {
                    routes[id as usize] = dice.route(id);
                }
                publish(&routes);
            }
            for (kind, fields) in INDEXES {
                for name in fields.split(' ').map(|fields| format!("{} Route/{fields}", kind.to_lowercase()))
                {
                    assert!(used.contains(&name), "{name} is not among {used:?}");
                }
            }
        }
    }
}
