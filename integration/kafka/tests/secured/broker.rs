//! A broker with TLS, logins and ACLs.

use std::net::SocketAddr;
use std::process::Command;

use anyhow::Result;
use hollowcast_kafka_trials::start_broker_with;
use hollowcast_processes::{KafkaServer, folder_of, free_address, output_of};
use tempfile::TempDir;

const CERTIFICATES: &str = r#"
new() { n=$1; shift; openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=$n -keyout $n.key -out $n.crt "$@"; }
new ca
for name in broker app; do
    new $name -CA ca.crt -CAkey ca.key -addext basicConstraints=CA:FALSE -addext subjectAltName=IP:127.0.0.1
    cat $name.key $name.crt > $name.pem
done
openssl pkey -in app.key -aes256 -passout pass:sesame -out locked.key
openssl pkcs12 -export -in app.pem -passout pass:sesame -out app.p12
"#;

pub(crate) struct Broker {
    pub(crate) server: KafkaServer,
    /// The listener without a login, which has all rights.
    pub(crate) open: SocketAddr,
    /// The listener for TLS with SASL. Its clients must log in again every few seconds.
    pub(crate) sasl: SocketAddr,
    /// The listener for client certificates.
    pub(crate) mutual: SocketAddr,
    pub(crate) folder: TempDir,
}

impl Broker {
    /// Starts a broker whose users `app` and `other` have the documented rights on the topics `bus-*` and `items-*`.
    pub(crate) fn start() -> Result<Self> {
        let folder = tempfile::tempdir()?;
        issue_certificates(&folder)?;
        let [open, sasl, mutual, controller] = [(); 4].map(|()| free_address());
        let listeners = format!("PLAINTEXT://{open},SASL_SSL://{sasl},SSL://{mutual}");
        let (path, modules) = (folder.path().display(), "sasl.jaas.config=org.apache.kafka.common.security");
        let server = start_broker_with(&format!(
            "listeners={listeners},CONTROLLER://{controller}
advertised.listeners={listeners}
controller.quorum.bootstrap.servers={controller}
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_SSL:SASL_SSL,SSL:SSL
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:ANONYMOUS
ssl.keystore.type=PEM
ssl.keystore.location={path}/broker.pem
ssl.truststore.type=PEM
ssl.truststore.location={path}/ca.crt
ssl.principal.mapping.rules=RULE:^CN=(.*)$/$1/
listener.name.ssl.ssl.client.auth=required
connections.max.reauth.ms=10000
sasl.enabled.mechanisms=SCRAM-SHA-256,OAUTHBEARER
listener.name.sasl_ssl.scram-sha-256.{modules}.scram.ScramLoginModule required;
listener.name.sasl_ssl.oauthbearer.{modules}.oauthbearer.OAuthBearerLoginModule required unsecuredLoginStringClaim_sub=broker;
"
        ))?;
        let broker = Self { server, open, sasl, mutual, folder };
        let (app, other) = (rights("allow", "app"), rights("allow", "other"));
        broker.administer(&format!("{app}{other}password app sesame\nallow app CREATE bus-new"))?;
        Ok(broker)
    }

    /// Changes passwords and rights, which the crate `rdkafka` cannot.
    pub(crate) fn administer(&self, lines: &str) -> Result<()> {
        let mut java = Command::new("java");
        java.args(["-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp"]).arg(folder_of("kafka")?.join("*"));
        java.arg(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/secured/Administrator.java"));
        output_of(java.arg(self.open.to_string()), lines.as_bytes()).map(drop)
    }

    /// Returns the path of a certificate or key.
    pub(crate) fn path(&self, name: &str) -> String {
        self.folder.path().join(name).display().to_string()
    }
}

/// Returns the lines that allow or revoke all rights of a user.
pub(crate) fn rights(verb: &str, user: &str) -> String {
    ["WRITE bus-", "READ bus-", "READ items-", "DESCRIBE_CONFIGS items-"]
        .map(|right| format!("{verb} {user} {right}\n"))
        .concat()
}

/// Writes a new authority, and certificates for the broker and the user `app`.
pub(crate) fn issue_certificates(folder: &TempDir) -> Result<()> {
    output_of(Command::new("sh").args(["-ec", CERTIFICATES]).current_dir(folder), b"").map(drop)
}
