//! Kafka as bus and as source, on a broker with TLS, logins and ACLs.

mod broker;
mod issuer;
mod site;

use std::fs;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use hollowcast_kafka_trials::{Topic, restart_broker};
use hollowcast_processes::{Process, Ready, free_address};

use broker::{Broker, issue_certificates, rights};
use issuer::token;
use site::{KEY, Site};

fn tls(broker: &Broker, protocol: &str) -> String {
    format!(
        "security.protocol={protocol}\nssl.truststore.type=PEM\nssl.truststore.location={}\n",
        broker.path("ca.crt")
    )
}

fn keystore(broker: &Broker, file: &str) -> String {
    tls(broker, "SSL") + &format!("ssl.keystore.location={}\n", broker.path(file))
}

fn scram(password: &str) -> String {
    let module = "org.apache.kafka.common.security.scram.ScramLoginModule";
    format!(
        "sasl.mechanism=SCRAM-SHA-256\nsasl.jaas.config={module} required \\\n username=\"app\" password=\"{password}\";"
    )
}

fn oidc(secret: &str) -> Result<String> {
    let module = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule";
    Ok(format!(
        "sasl.oauthbearer.token.endpoint.url={}\n\
         sasl.jaas.config={module} required clientId=app clientSecret='{secret}' scope='read write' extension_cluster='a-1';\n",
        issuer::start()?
    ))
}

/// One test runs all trials, because a broker takes long to start.
#[test]
fn trials_on_a_secured_broker() -> Result<()> {
    let mut broker = Broker::start()?;
    let results = [
        each_login_works(&broker),
        a_refusal_names_its_cause_and_no_secret(&broker),
        the_registry_gets_the_client_certificate(&broker),
        renewals_need_no_restart(&mut broker),
    ];
    let failures: Vec<_> =
        results.into_iter().filter_map(Result::err).map(|error| format!("{error:?}")).collect();
    ensure!(failures.is_empty(), "{}", failures.join("\n\n"));
    Ok(())
}

fn each_login_works(broker: &Broker) -> Result<()> {
    let (mut site, sasl, file) =
        (Site::new(broker, "logins")?, tls(broker, "SASL_SSL"), broker.path("token"));
    fs::write(&file, token("app", 3600) + "\n")?;
    let inline = |name| fs::read_to_string(broker.path(name)).map(|pem| pem.trim().replace('\n', " \\\n"));
    let (chain, key) = (inline("app.crt")?, inline("locked.key")?);
    for (listener, properties) in [
        (broker.mutual, keystore(broker, "app.pem")),
        (broker.mutual, keystore(broker, "app.p12") + "ssl.keystore.password=sesame"),
        (
            broker.mutual,
            tls(broker, "SSL")
                + &format!(
                    "ssl.keystore.certificate.chain={chain}\nssl.keystore.key={key}\nssl.key.password=sesame"
                ),
        ),
        (broker.sasl, sasl.clone() + &scram("sesame")),
        (broker.sasl, sasl.clone() + &oidc("sesame")?),
        (broker.sasl, format!("{sasl}sasl.oauthbearer.token.endpoint.url=file://{file}")),
        (broker.sasl, format!("{sasl}sasl.oauthbearer.token.command=cat '{file}'")),
    ] {
        site.log_in(listener, &properties)?;
        site.check().into_iter().collect::<Result<Vec<_>>>().context(properties)?;
    }
    // A token also lets the bus create its topic.
    site.service.set_variable("SSL_CERT_FILE", broker.path("ca.crt"));
    site.service.set_variable(
        "HOLLOWCAST_BUS",
        format!("kafka://{}/bus-new?sasl.oauthbearer.token.file={file}", broker.sasl),
    );
    site.service.run(&["check", "./data"])?;
    Topic::open(broker.open, "bus-new", 1).map(drop)
}

fn a_refusal_names_its_cause_and_no_secret(broker: &Broker) -> Result<()> {
    let (site, sasl) = (Site::new(broker, "refusals")?, tls(broker, "SASL_SSL"));
    let command = |line: &str| format!("{sasl}sasl.oauthbearer.token.command={line}");
    for (listener, properties, causes) in [
        (broker.sasl, sasl.clone() + &scram("old-sesame"), ["invalid credentials"; 2]),
        (
            broker.sasl,
            format!("security.protocol=SASL_SSL\n{}", scram("sesame")),
            ["certificate verify failed"; 2],
        ),
        (broker.mutual, tls(broker, "SSL"), ["ssl.certificate.location"; 2]),
        (
            broker.sasl,
            sasl.clone() + &oidc("old-sesame")?,
            ["401 Unauthorized: invalid_client: … has expired"; 2],
        ),
        (
            broker.sasl,
            sasl.clone() + &oidc("sesame")? + "sasl.oauthbearer.extensions=sesame",
            ["NAME=VALUE"; 2],
        ),
        (broker.sasl, command("echo sesame >&2; exit 3"), ["exit status: 3"; 2]),
        (broker.sasl, command("echo sesame"), ["invalid_token"; 2]),
        (
            broker.sasl,
            command(&format!("echo {}", token("stranger", 3600))),
            ["permission to write", "Read and DescribeConfigs"],
        ),
    ] {
        site.log_in(listener, &properties)?;
        for (result, cause) in site.check().into_iter().zip(causes) {
            let error = result.err().with_context(|| format!("this passes: {properties}"))?.to_string();
            ensure!(error.contains(cause) && !error.contains("sesame"), "expected {cause:?}: {error}");
        }
    }
    Ok(())
}

fn the_registry_gets_the_client_certificate(broker: &Broker) -> Result<()> {
    let (site, folder, address) = (Site::new(broker, "registry")?, tempfile::tempdir()?, free_address());
    fs::create_dir(folder.path().join("schemas"))?;
    fs::write(folder.path().join("schemas/types"), "HTTP/1.0 200 OK\r\ncontent-length: 8\r\n\r\n[\"AVRO\"]")?;
    let mut server = Command::new("openssl");
    server.args(["s_server", "-HTTP", "-Verify", "1", "-accept", &address.to_string()]);
    server.args(["-cert", &broker.path("broker.pem"), "-CAfile", &broker.path("ca.crt")]);
    let mut server = Process::new(
        "registry",
        folder,
        server,
        Ready::Listens(address),
        broker.path("registry.log").into(),
    )?;
    server.spawn()?;
    site.log_in(broker.mutual, &keystore(broker, "app.pem"))?;
    site.service.configure(&format!("format = 'avro'\nregistry = 'https://{address}'\n{KEY}"))?;
    let lines = site.service.until(Duration::from_secs(1), || {
        site.service.run(&["produce", "--config", "produce.toml", "--check"])
    })?;
    ensure!(lines.contains("reaches the schema registry"), "{lines}");
    Ok(())
}

fn renewals_need_no_restart(broker: &mut Broker) -> Result<()> {
    let sasl = tls(broker, "SASL_SSL");
    let start = |name, listener, properties: String| {
        let mut site = Site::new(broker, name)?;
        site.log_in(listener, &properties)?;
        site.start().map(|()| site)
    };
    let tokens = start("tokens", broker.sasl, sasl.clone() + &oidc("sesame")?)?;
    let password = start("password", broker.sasl, sasl.clone() + &scram("sesame"))?;
    let acls = start(
        "acls",
        broker.sasl,
        format!("{sasl}sasl.oauthbearer.token.command=echo {}", token("other", 3600)),
    )?;
    let certificate = start("certificate", broker.mutual, keystore(broker, "app.pem"))?;

    broker.administer(&(rights("revoke", "other") + "password app new-sesame"))?;
    for (site, cause) in [(&password, "refused the credentials"), (&acls, "refused the request")] {
        site.consumer_says(cause)?;
        site.service.logs(cause)?;
    }
    password.log_in(broker.sasl, &(sasl + &scram("new-sesame")))?;
    broker.administer(&rights("allow", "other"))?;
    for site in [&password, &acls] {
        site.publishes(1)?;
        site.consumer_says("Kafka is back")?;
    }

    // The first tokens expire, and must have been replaced before.
    std::thread::sleep(Duration::from_secs(issuer::LIFETIME_SECONDS as u64));
    tokens.publishes(1)?;
    let logs = tokens.service.log() + &tokens.consumer_log()?;
    ensure!(!logs.contains("refused"), "{logs}");
    drop((tokens, password, acls));

    broker.server.process.kill();
    certificate.consumer_says("no announcements arrive")?;
    issue_certificates(&broker.folder)?;
    restart_broker(&mut broker.server)?;
    certificate.publishes(1)?;
    certificate.consumer_says("Kafka is back")
}
