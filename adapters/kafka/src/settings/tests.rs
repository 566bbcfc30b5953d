use super::*;

fn parse(url: &str, environment: &[(&str, &str)]) -> Result<Settings, KafkaError> {
    let value = |name: &str| environment.iter().find(|(known, _)| *known == name);
    Settings::parse(url, |name| value(name).map(|(_, value)| (*value).to_owned()))
}

fn property(settings: &Settings, name: &str) -> Option<String> {
    settings.properties().expect("valid properties").get(name).map(str::to_owned)
}

#[test]
fn a_url_has_brokers_and_a_topic() {
    let settings = parse("kafka://a,b:9093,[::1],[::2]:9094/my.prices_2-x", &[]).expect("a valid URL");
    assert_eq!(settings.brokers, "a,b:9093,[::1],[::2]:9094");
    assert_eq!(settings.topic, "my.prices_2-x");
    assert_eq!(parse("kafka://a", &[]).expect("a valid URL").topic, "hollowcast");
    assert_eq!(parse("kafka://a/", &[]).expect("a valid URL").topic, "hollowcast");
}

#[test]
fn a_login_selects_sasl_plain_and_replaces_that_of_the_environment() {
    let environment = [("KAFKA_USER", "eve"), ("KAFKA_PASSWORD", "other")];
    let login = |url: &str, environment| {
        let refusal = parse(url, environment).err().expect(url).to_string();
        assert!(refusal.contains("the password would be sent without TLS"), "{refusal}");
        let settings = parse(&format!("{url}?security.protocol=sasl_plaintext"), environment).expect(url);
        ["sasl.username", "sasl.password", "sasl.mechanism", "security.protocol"]
            .map(|name| property(&settings, name).unwrap_or_default())
    };
    let plain = |user: &str, password: &str| [user, password, "PLAIN", "sasl_plaintext"].map(str::to_owned);
    assert_eq!(login("kafka://ann:p%40ss/+w@a/b", &environment), plain("ann", "p@ss/+w"));
    assert_eq!(login("kafka://ann@a/b", &environment), plain("ann", "other"));
    assert_eq!(login("kafka://a/b", &environment), plain("eve", "other"));
    assert_eq!(login("kafka://ann@a", &[("KAFKA_PASSWORD", "p \r\n")]), plain("ann", "p "));
    let anonymous = parse("kafka://a/b", &[("KAFKA_USER", "")]).expect("a valid URL");
    assert_eq!(["sasl.username", "security.protocol"].map(|name| property(&anonymous, name)), [None, None]);
}

#[test]
fn properties_replace_defaults_but_not_those_that_the_bus_relies_on() {
    let url = "kafka://a?acks=1&client.id=a%26b&enable.partition.eof=false";
    let settings = parse(url, &[]).expect("a valid URL");
    assert_eq!(property(&settings, "acks").as_deref(), Some("1"));
    assert_eq!(property(&settings, "client.id").as_deref(), Some("a&b"));
    assert_eq!(property(&settings, "enable.partition.eof").as_deref(), Some("true"));
}

#[test]
fn a_property_replaces_its_default_under_each_of_its_names() {
    let settings =
        parse("kafka://a?request.required.acks=1&delivery.timeout.ms=5", &[]).expect("a valid URL");
    assert_eq!(property(&settings, "acks").as_deref(), Some("1"));
    assert_eq!(property(&settings, "message.timeout.ms").as_deref(), Some("0"));
    for alias in ["request.required.acks", "delivery.timeout.ms"] {
        assert_eq!(property(&settings, alias), None);
    }
}

#[test]
fn a_file_that_librdkafka_accepts_by_itself_is_accepted() {
    use rdkafka::producer::BaseProducer;
    for lines in [
        "reconnect.backoff.ms=5000",
        "reconnect.backoff.max.ms=200",
        "reconnect.backoff.ms=0",
        "session.timeout.ms=400000\nmax.poll.interval.ms=600000",
        "enable.idempotence=true\nretries=5",
        "fetch.wait.max.ms=300000",
        "queue.buffering.max.ms=100\ntopic.message.timeout.ms=5000",
    ] {
        let alone: ClientConfig = lines
            .lines()
            .filter_map(|line| line.split_once('='))
            .map(|(name, value)| (name.to_owned(), value.to_owned()))
            .collect();
        alone.create::<BaseConsumer>().map(drop).expect(lines);
        alone.create::<BaseProducer>().map(drop).expect(lines);
        let file = file(lines);
        let settings = parse(&format!("kafka://a?properties={}", file.path().display()), &[]).expect(lines);
        let mut without_brokers = settings.properties().unwrap().for_client();
        settings.create::<BaseProducer<Events>>(&mut without_brokers).map(drop).expect(lines);
    }
}

#[test]
fn default_times_make_way_for_those_of_the_user() {
    let times = |query: &str| {
        let properties = load("", query).unwrap().0.closing_idle_connections();
        ["reconnect.backoff.ms", "reconnect.backoff.max.ms", "socket.timeout.ms", "connections.max.idle.ms"]
            .map(|name| properties.get(name).unwrap().parse::<u32>().unwrap())
    };
    assert_eq!(times(""), [500, 1000, 10_000, 15_000]);
    assert_eq!(times("reconnect.backoff.ms=3000&connections.max.idle.ms=0"), [3000, 3000, 10_000, 0]);
    assert_eq!(times("reconnect.backoff.max.ms=50&fetch.wait.max.ms=20500"), [50, 50, 30_000, 55_000]);
}

#[test]
fn errors_name_the_invalid_part_and_hide_secrets() {
    let cases = [
        ("http://a", "begin with kafka://"),
        ("kafka://", "HOST:PORT"),
        ("kafka://a:port", "broker 1"),
        ("kafka://::1", "broker 1"),
        ("kafka://a/b/c", "the topic is not"),
        ("kafka://a?acks", "`acks` has no value"),
        ("kafka://a?akcs=all", "akcs"),
        ("kafka://a?acks=some&sasl.password=secret", "acks"),
        ("kafka://a?security.protocol=secret", "SASL_SSL"),
        ("kafka://ann:secret@a:b", "broker 1"),
        ("ann:secret@a", "kafka://"),
        ("kafka://ann:secret?x@a", "expected kafka://"),
        ("kafka://a:b?sasl.password=secret", "broker 1"),
        ("kafka://a?sasl.password=my@secret", "it has @ after ?"),
        ("kafka://a?sasl.password=my&secret", "parameter 2 of the URL has no value"),
        ("kafka://a?sasl.password=my&secret=1", "%26"),
        ("kafka://a?secret", "parameter 1"),
        ("kafka://a?debug=all,secret", "`debug` has an invalid value"),
        ("kafka://a?socket.timeout.ms=1", "10..300000"),
        ("kafka://ann:pw@a?sasl.mechanism=secret", "SCRAM-SHA-512"),
        ("kafka://ann:pw@a?sasl.mechanism=AWS_MSK_IAM", "token.command"),
        ("kafka://a?security.protocol=sasl_plaintext", "Kerberos"),
        ("kafka://a?ssl.key.location=secret", "`ssl.key.location`: the file cannot be read"),
        ("kafka://a?properties=sasl.password=secret", "`properties`"),
        ("kafka://a?properties=no.properties", "no.properties cannot be read"),
    ];
    for (url, part) in cases {
        let error = parse(url, &[]).err().expect(url).to_string();
        assert!(error.contains(part), "{url}: {error}");
        assert!(!error.contains("secret"), "{url}: {error}");
    }
}

#[test]
fn a_misplaced_password_is_not_taken_for_a_broker_or_a_topic() {
    for url in ["kafka://ann:secret", "kafka://a,b&sasl.password=secret", "kafka://a/b&sasl.password=secret"]
    {
        let reason = Url::parse(url).err().expect(url);
        assert!(!reason.contains("secret"), "{reason}");
    }
}

#[test]
#[cfg(not(feature = "tls"))]
fn properties_that_need_tls_name_the_feature() {
    let scram = "kafka://ann:secret@a?sasl.mechanism=SCRAM-SHA-512";
    for url in ["kafka://a?security.protocol=SASL_SSL", "kafka://a?ssl.key.password=secret", scram] {
        let error = parse(url, &[]).err().expect(url).to_string();
        assert!(error.contains("the feature `tls`") && !error.contains("secret"), "{error}");
    }
}

#[test]
#[cfg(feature = "tls")]
fn a_missing_certificate_is_named() {
    let error = parse("kafka://a?security.protocol=ssl&ssl.ca.location=/no/such/file", &[]).err();
    let error = error.expect("no such file").to_string();
    assert!(error.contains("ssl.ca.location"), "{error}");
}

fn file(content: impl AsRef<[u8]>) -> tempfile::NamedTempFile {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, content).unwrap();
    file
}

/// Returns the properties of a file and a query, and the warnings.
fn load(content: &str, query: &str) -> Result<(Properties, Vec<String>), String> {
    let (file, mut warnings) = (file(content), Vec::new());
    let url = Url::parse(&format!("kafka://a?properties={}&{query}", file.path().display()))?;
    let environment = [Property::new("sasl.username", "shared"), Property::new("sasl.password", "variable")];
    Ok((Properties::load(&url, &environment, &mut |warning| warnings.push(warning))?, warnings))
}

#[test]
fn the_url_replaces_the_file_and_variables_only_complete_its_login() {
    let jaas = "# Comment\r\nsecurity.protocol : SASL_SSL \r\nsasl.jaas.config=a.PlainLoginModule required \\\r\n  username='$app' password = \"ä;\\\\\" username=b\";";
    for (content, query, expected) in [
        (jaas, "", ["SASL_SSL", "$app", "ä;\" username=b"]),
        (jaas, "sasl.password=url", ["SASL_SSL", "$app", "url"]),
        (
            "\u{feff}sasl.username=app",
            "security.protocol=sasl_plaintext",
            ["sasl_plaintext", "app", "variable"],
        ),
        ("security.protocol=SASL_SSL", "", ["SASL_SSL", "shared", "variable"]),
        ("", "", ["", "", "variable"]),
    ] {
        let (properties, _) = load(content, query).unwrap();
        let found = ["security.protocol", "sasl.username", "sasl.password"]
            .map(|name| properties.get(name).unwrap_or_default());
        assert_eq!(found, expected, "{content}");
    }
}

#[test]
fn a_file_can_name_the_brokers() {
    let file = file("bootstrap.servers=PLAINTEXT://a:1, b:2");
    let brokers = |hosts| {
        parse(&format!("kafka://{hosts}/t?properties={}", file.path().display()), &[]).unwrap().brokers
    };
    assert_eq!(["", "c"].map(brokers), ["a:1,b:2", "c"]);
}

#[test]
fn unknown_lines_of_a_file_get_a_warning_without_secrets() {
    let (properties, warnings) =
        load("key.serializer=a.B\ntransactional.id=a\nsasl.pasword=secret\nmy.secret\nMysecret==", "")
            .unwrap();
    assert_eq!(properties.get("transactional.id"), None);
    assert_eq!(warnings.len(), 3, "{warnings:?}");
    assert!(
        warnings[0].contains("`sasl.pasword` in line 3") && !warnings.concat().contains("secret"),
        "{warnings:?}"
    );
}

#[test]
fn certificates_need_a_stated_protocol() {
    assert!(load("ssl.ca.pem=a", "").err().unwrap().contains("without TLS"));
    assert!(load("ssl.ca.pem=a", "security.protocol=PLAINTEXT").unwrap().1.is_empty());
}

#[test]
fn a_jks_file_is_refused_with_the_command_that_converts_it() {
    let jks = file([0xfe, 0xed, 0xfe, 0xed, 0, 0, 0, 2]);
    let line = |store| format!("ssl.{store}.location={}", jks.path().display());
    assert!(load(&line("truststore"), "").err().unwrap().contains("keytool -list -rfc"));
    assert!(load(&line("keystore"), "").err().unwrap().contains("keytool -importkeystore"));
    assert!(load(&line("truststore"), "security.protocol=SSL&ssl.ca.location=probe").is_ok());
}

#[test]
#[cfg(feature = "tls")]
fn incomplete_settings_for_oauth_are_refused_at_once() {
    for (query, part) in [
        ("security.protocol=SASL_SSL&sasl.mechanism=OAUTHBEARER", "exactly one"),
        ("sasl.oauthbearer.token.file=a&sasl.oauthbearer.token.command=b", "exactly one"),
        ("sasl.oauthbearer.token.endpoint.url=a", "not a URL"),
        ("sasl.oauthbearer.token.endpoint.url=https://a", "needs `sasl.oauthbearer.client.id`"),
    ] {
        let error = parse(&format!("kafka://a?{query}"), &[]).err().expect(query).to_string();
        assert!(error.contains(part), "{error}");
    }
}

#[test]
#[cfg(feature = "tls")]
fn the_files_of_the_page_are_accepted() {
    let page =
        std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/clouds/kafka.md")).unwrap();
    let mut mechanisms = Vec::new();
    for block in page.split("```properties").skip(1).filter_map(|rest| rest.split("```").next()) {
        assert_eq!(load(block, "").unwrap().1, [""; 0]);
        let file = file(block);
        let settings = parse(&format!("kafka://a?properties={}", file.path().display()), &[]).expect(block);
        mechanisms.extend(property(&settings, "sasl.mechanism"));
    }
    assert_eq!(mechanisms, ["SCRAM-SHA-512", "OAUTHBEARER", "OAUTHBEARER"]);
}
