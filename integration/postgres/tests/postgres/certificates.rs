//! TLS with the certificates that `openssl` makes. `psql` tells what is right.

use std::process::Command;

use anyhow::Result;
use hollowcast_postgres_trials::{Server, Site};
use hollowcast_processes::with_servers;

use crate::connections::{Clients, admit};
use crate::{ITEMS, success};

/// Defines `root NAME SUBJECT [OPTIONS]` and `issue NAME SUBJECT ISSUER EXTENSIONS [OPTIONS]`. Without extensions, OpenSSL before 3.2
/// writes version 1.
const FUNCTIONS: &str = r#"
set -e; umask 077
key() { [ -e $1.key ] || openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-384 -out $1.key; }
root() { n=$1 s=$2; shift 2; key $n; openssl req -x509 -key $n.key -subj /CN=$s -days 2 -out $n.crt "$@"; }
issue() {
    n=$1 s=$2 i=$3 e=$4; shift 4; key $n; echo "$e" > extensions
    openssl req -new -key $n.key -subj /CN=$s |
        openssl x509 -req -CA $i.crt -CAkey $i.key -CAcreateserial -days 2 ${e:+-extfile extensions} -out $n.crt "$@"
}
"#;
const ADDRESS: &str = "subjectAltName=IP:127.0.0.1";
const SCRAM: &str = "hostssl all all 127.0.0.1/32 scram-sha-256";
const TRUST: &str = "hostssl all all 127.0.0.1/32 trust";

/// Runs commands that leave `server.crt` and `server.key`, and restarts the server with these.
async fn certify(server: &mut Server, site: &Site, commands: &str, access: &str) -> Result<()> {
    shell(site, commands)?;
    for name in ["server.crt", "server.key"] {
        server.put(name, &std::fs::read(site.folder().join(name))?)?;
    }
    server.sql("ALTER SYSTEM SET ssl = on")?;
    admit(server, access).await
}

fn shell(site: &Site, commands: &str) -> Result<()> {
    success(Command::new("sh").current_dir(site.folder()).args(["-c", &format!("{FUNCTIONS}{commands}")]))
        .map(drop)
}

#[test]
fn a_login_is_bound_to_the_certificate_whatever_has_signed_it() {
    with_servers(async {
        let mut server = Server::start(&[]).await?;
        let site = Site::on(&server, ITEMS)?;
        let clients = Clients { site: &site, port: server.port() };
        shell(
            &site,
            "openssl genrsa -out server.key 2048; openssl genrsa -out rsa.key 2048; root rsa rsa; root ec ec; cat rsa.crt ec.crt > both.crt",
        )?;
        for (issuer, options) in [
            ("ec", "-sha384"),
            ("ec", "-sha256"),
            ("rsa", "-sha512"),
            ("rsa", "-sha384 -sigopt rsa_padding_mode:pss -sigopt rsa_pss_saltlen:digest"),
        ] {
            certify(&mut server, &site, &format!("issue server db {issuer} {ADDRESS} {options}"), SCRAM)
                .await?;
            clients.both_connect("URL?sslmode=verify-full&sslrootcert=both.crt&channel_binding=require")?;
        }
        clients.both_connect("URL?channel_binding=disable")
    });
}

#[test]
fn servers_are_trusted_where_psql_trusts_them() {
    with_servers(async {
        let mut server = Server::start(&[]).await?;
        let site = Site::on(&server, ITEMS)?;
        let clients = Clients { site: &site, port: server.port() };
        shell(&site, "root ca ca; root stranger ca")?;
        let case = "host=db.shop.test hostaddr=127.0.0.1 port=PORT user=NAME sslmode=verify-full sslrootcert=trusted.crt";
        let through = |extensions: &str| {
            format!(
                "issue middle middle ca '{extensions}'; issue server db.shop.test middle ''; cat middle.crt >> server.crt"
            )
        };
        for (commands, refusal) in [
            ("root server db.shop.test; cp server.crt trusted.crt", None),
            (
                "root server db.shop.test -set_serial 1; cp stranger.crt trusted.crt",
                Some("no trusted authority"),
            ),
            ("root server other.shop.test; cp server.crt trusted.crt", Some("not for the host")),
            ("cp ca.crt trusted.crt; issue server '*.Shop.test' ca ''", None),
            ("issue server '*.test' ca ''", Some("not for the host")),
            ("issue server db.shop.test stranger ''", Some("no trusted authority")),
            ("issue server db.shop.test ca '' -days 0; sleep 1", Some("expired")),
            ("issue server db.shop.test ca subjectAltName=IP:127.0.0.1", None),
            ("issue server db.shop.test ca subjectAltName=DNS:other.shop.test", Some("not for the host")),
            (
                "issue server db.shop.test ca 'basicConstraints=CA:TRUE\nextendedKeyUsage=clientAuth'",
                Some("certificate purpose"),
            ),
            (&through("basicConstraints=critical,CA:TRUE,pathlen:0"), None),
            (&through("basicConstraints=CA:FALSE"), Some("invalid peer certificate")),
            (&through(""), Some("invalid peer certificate")),
            (
                &through("basicConstraints=CA:TRUE\nnameConstraints=permitted;DNS:other.test"),
                Some("permitted subtree"),
            ),
            ("issue server db.shop.test ca ''; openssl x509 -in ca.crt -trustout -out trusted.crt", None),
            (
                &(through("basicConstraints=CA:TRUE")
                    + "; openssl x509 -in middle.crt -addreject serverAuth | cat ca.crt - > trusted.crt"),
                Some("rejected"),
            ),
        ] {
            certify(&mut server, &site, commands, TRUST).await?;
            match refusal {
                None => clients.both_connect(case),
                Some(reason) => clients.both_refuse(case, reason),
            }
            .map_err(|error| error.context(commands.to_owned()))?;
        }
        Ok(())
    });
}

#[test]
fn an_intermediate_authority_is_enough_unless_there_are_revocation_lists() {
    with_servers(async {
        let mut server = Server::start(&[]).await?;
        let site = Site::on(&server, ITEMS)?;
        let clients = Clients { site: &site, port: server.port() };
        // The address is only in the common name, which OpenSSL's own check of hosts would refuse.
        let commands = r"
            root ca ca; issue middle middle ca basicConstraints=CA:TRUE; issue server 127.0.0.1 middle ''
            cat middle.crt ca.crt > both.crt; touch index
            printf '[ca]\ndefault_ca=own\n[own]\ndatabase=index\ndefault_md=sha256\ndefault_crl_days=2\n' > ca.conf
            list() { openssl ca -config ca.conf -cert $1.crt -keyfile $1.key $2 $3; }
            list middle -gencrl > middle.crl; list ca -gencrl | cat - middle.crl > both.crl
            list ca -revoke middle.crt; list ca -gencrl | cat - middle.crl > revoked.crl";
        certify(&mut server, &site, commands, TRUST).await?;
        let case = |files: &str| format!("URL?sslmode=verify-full&sslrootcert={files}");
        clients.ours(&case("middle.crt"), None)?;
        clients.both_connect(&case("both.crt&sslcrl=both.crl"))?;
        clients.both_refuse(&case("both.crt&sslcrl=revoked.crl"), "revoked")?;
        clients.both_refuse(&case("both.crt&sslcrl=middle.crl"), "no current list")?;
        clients.both_refuse(&case("middle.crt&sslcrl=revoked.crl"), "no trusted authority")
    });
}

#[test]
fn a_required_client_certificate_must_be_asked_for() {
    with_servers(async {
        let mut server = Server::start(&[]).await?;
        let site = Site::on(&server, ITEMS)?;
        let clients = Clients { site: &site, port: server.port() };
        // With TLS 1.2, a server refuses the key of a client on another curve than its own.
        shell(&site, "openssl genrsa -out client.key 2048")?;
        shell(&site, "root ca ca; issue server db ca ''; issue client client ca ''")?;
        server.put("ca.crt", &std::fs::read(site.folder().join("ca.crt"))?)?;
        // A server asks for a certificate if it has a file of authorities.
        for (authorities, refusal) in [("", Some("sslcertmode=require")), ("ca.crt", None)] {
            server.sql(&format!("ALTER SYSTEM SET ssl_ca_file = '{authorities}'"))?;
            certify(&mut server, &site, "", TRUST).await?;
            for version in ["TLSv1.2", "TLSv1.3"] {
                let case =
                    format!("URL?sslmode=require&sslcertmode=require&ssl_max_protocol_version={version}");
                clients.ours(&format!("{case}&sslcert=client.crt&sslkey=client.key"), refusal)?;
                clients.ours(&case, Some("sslcertmode=require"))?;
            }
        }
        Ok(())
    });
}

#[test]
fn modes_default_files_and_revocations_are_obeyed() {
    with_servers(async {
        let mut server = Server::start(&[]).await?;
        let site = Site::on(&server, ITEMS)?;
        let clients = Clients { site: &site, port: server.port() };
        let lists = r"
            root ca ca; root stranger ca; issue server db ca ''; mkdir .postgresql lists; touch index
            printf '[ca]\ndefault_ca=own\n[own]\ndatabase=index\ndefault_md=sha256\ndefault_crl_days=2\n' > ca.conf
            list() { openssl ca -config ca.conf -cert $1.crt -keyfile $1.key $2 $3 $4; }
            list ca -gencrl -out empty.crl; list stranger -gencrl -out foreign.crl
            list ca -revoke server.crt; list ca -gencrl -out lists/revoked.crl; openssl rehash lists";
        server.sql("ALTER SYSTEM SET ssl_max_protocol_version = 'TLSv1.2'")?;
        certify(&mut server, &site, lists, TRUST).await?;
        for case in [
            "URL",
            "URL?sslmode=allow",
            "URL?sslmode=require",
            "URL?sslmode=verify-ca&sslrootcert=ca.crt&sslcrl=empty.crl",
        ] {
            clients.both_connect(case)?;
        }
        for (case, reason) in [
            ("PGSSLMINPROTOCOLVERSION=TLSv1.3; URL?sslmode=require", "handshake"),
            ("URL?sslmode=verify-full&sslrootcert=ca.crt", "not for the host 127.0.0.1"),
            ("URL?sslmode=verify-ca", "for any host"),
            ("URL?sslrootcert=stranger.crt", "no trusted authority"),
            ("PGSSLCRL=lists/revoked.crl; URL?sslmode=require&sslrootcert=ca.crt", "revoked"),
            ("PGSSLCRLDIR=lists; URL?sslmode=require&sslrootcert=ca.crt", "revoked"),
            ("URL?sslmode=require&sslrootcert=ca.crt&sslcrl=foreign.crl", "no current list"),
        ] {
            clients.both_refuse(case, reason)?;
        }
        clients.ours("URL?sslmode=require&sslrootcert=missing.crt", Some("cannot read the sslrootcert"))?;
        clients.ours("URL?sslmode=require&sslcrl=empty.crl", Some("need sslrootcert"))?;
        let system = "host=db hostaddr=127.0.0.1 port=PORT user=NAME sslrootcert=system";
        clients.ours(&format!("SSL_CERT_FILE=ca.crt; {system}"), None)?;
        clients.ours(&format!("SSL_CERT_FILE=stranger.crt; {system}"), Some("no trusted authority"))?;
        clients.ours(&format!("SSL_CERT_FILE=missing.crt; {system}"), Some("check SSL_CERT_FILE"))?;
        shell(&site, "cp stranger.crt .postgresql/root.crt")?;
        clients.both_refuse("URL?sslmode=require", "no trusted authority")?;
        shell(&site, "cp ca.crt .postgresql/root.crt")?;
        clients.both_connect("URL?sslmode=verify-ca")?;
        shell(&site, "cp lists/revoked.crl .postgresql/root.crl")?;
        clients.both_refuse("URL?sslmode=verify-ca", "revoked")?;
        shell(&site, "rm .postgresql/*")?;
        admit(&mut server, "hostnossl all all 127.0.0.1/32 trust").await?;
        clients.both_connect("URL")?;
        clients.both_refuse("URL?sslmode=require", "no pg_hba.conf entry")
    });
}

#[test]
fn an_unusable_file_never_turns_tls_off() {
    with_servers(async {
        let mut server = Server::start(&[]).await?;
        let site = Site::on(&server, ITEMS)?;
        let clients = Clients { site: &site, port: server.port() };
        clients.ours("URL?sslrootcert=missing", Some("cannot read the sslrootcert"))?;
        let commands = r"root ca ca; issue server db ca ''; touch empty; sed 3d ca.crt > cut.crt
            sed 's/CERTIFICATE/X509 CRL/' ca.crt > wrong.crl";
        certify(&mut server, &site, commands, "host all all 127.0.0.1/32 trust").await?;
        for (case, reason) in [
            ("PGSSLROOTCERT=empty; URL", "no PEM file"),
            ("URL?sslmode=allow&sslrootcert=missing", "cannot read the sslrootcert"),
            ("URL?sslrootcert=cut.crt", "malformed certificate"),
            ("URL?sslrootcert=ca.crt&sslcrl=wrong.crl", "no PEM file with revocation lists"),
            ("URL?sslrootcert=ca.crt&sslcrldir=missing", "cannot read the sslcrldir"),
            ("URL?sslcert=server.crt&sslkey=ca.key", "does not belong"),
            ("PGSSLCERT=empty; URL", "no PEM file"),
        ] {
            clients.ours(case, Some(reason))?;
        }
        clients.both_connect("PGSSLCERT=missing; URL")?;
        clients.both_connect("URL?sslmode=disable&sslrootcert=missing")
    });
}

#[test]
fn a_client_certificate_logs_in() {
    with_servers(async {
        let mut server = Server::start(&[]).await?;
        let mut site = Site::on(&server, ITEMS)?;
        let commands = format!(
            "root ca ca; root stranger ca; issue server db ca {ADDRESS}; issue client {0} ca ''; issue forged {0} stranger ''
             openssl pkey -in client.key -aes256 -passout pass:sesame -out locked.key; cp client.key open.key; chmod 644 open.key",
            site.name
        );
        shell(&site, &commands)?;
        server.put("ca.crt", &std::fs::read(site.folder().join("ca.crt"))?)?;
        server.sql("ALTER SYSTEM SET ssl_ca_file = 'ca.crt'")?;
        certify(&mut server, &site, "", "hostssl all all 127.0.0.1/32 cert").await?;
        site.url += "?sslmode=verify-full&sslrootcert=ca.crt";
        let clients = Clients { site: &site, port: server.port() };
        clients.both_connect("PGSSLCERT=client.crt; PGSSLKEY=client.key; URL")?;
        for (case, reason) in [
            ("PGSSLCERT=missing.crt; URL", "requires a valid client certificate"),
            // With TLS 1.3, the server may reset the connection before its reason is read.
            ("URL&sslcert=forged.crt&sslkey=forged.key", "postgres://127.0.0.1"),
            (
                "URL&sslcert=forged.crt&sslkey=forged.key&ssl_max_protocol_version=TLSv1.2",
                "alert decrypt error",
            ),
            ("URL&sslcert=client.crt&sslkey=forged.key", "does not belong"),
            ("URL&sslcert=client.crt&sslkey=open.key", "mode 0600"),
        ] {
            clients.both_refuse(case, reason)?;
        }
        clients.ours(
            "URL&sslcert=client.crt&sslkey=locked.key&sslpassword=sesame",
            Some("sslpassword is not supported"),
        )?;
        shell(
            &site,
            "mkdir .postgresql; cp client.crt .postgresql/postgresql.crt; cp client.key .postgresql/postgresql.key",
        )?;
        clients.both_connect("URL")?;
        clients.ours("URL&sslcertmode=require", None)?;
        clients.ours("URL&sslcertmode=disable", Some("requires a valid client certificate"))?;
        let here = site.folder().display();
        site.url = format!(
            "{}&sslrootcert={here}/ca.crt&sslcert={here}/client.crt&sslkey={here}/client.key",
            site.url
        );
        let _producer = site.follow(&[]).await?;
        site.sql("DELETE FROM items WHERE id = 1")?;
        site.agrees("Items", "items").await
    });
}
