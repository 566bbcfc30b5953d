//! Policies, regions and certificates.

use std::process::Command;

use hollowcast::store::conformance::conforms;
use hollowcast_integration::{Minio, output_of, with_servers};
use serde_json::{Value, json};

use crate::host::Host;

const BUCKET: &str = "acme-data";
const PUBLISH: &str = "publish URL 1.csv --type Airport --key icao";

/// The policy of a producer or consumer on the page for Amazon S3.
fn policy(role: &str) -> &'static str {
    let page = include_str!("../../../docs/clouds/aws.md");
    let (_, section) = page.split_once(&format!("`{role}.json` is for")).expect("the page has the policy");
    section.split("```").nth(1).and_then(|block| block.strip_prefix("json")).expect("a block of JSON")
}

#[test]
fn minio_conforms_with_the_policy_of_a_producer() {
    with_servers(async {
        let server = Minio::start(None).await?;
        server.create_bucket(BUCKET)?;
        conforms(&server.create_user("producer", policy("producer"), BUCKET)?.store()?).await;
        Ok(())
    });
}

#[test]
fn the_policies_of_the_page_let_producers_write_and_consumers_only_read() {
    with_servers(async {
        let (server, host) = (Minio::start(None).await?, Host::new()?);
        server.create_bucket(BUCKET)?;
        let narrowed = policy("producer").replace("acme-data/*", "acme-data/airports/*");
        let producer = server.create_user("producer", &narrowed, BUCKET)?;
        let consumer = server.create_user("consumer", policy("consumer"), BUCKET)?;
        for line in [
            "check URL",
            PUBLISH,
            "publish URL 2.csv",
            "snapshot URL",
            "pin URL 1",
            "unpin URL latest",
            "rollback URL 1",
            "retain URL --keep 1 --max-age 0s",
        ] {
            host.run(&producer, line, 0, "").await?;
        }
        host.run(&consumer, "get URL EDDB", 0, r#""runways":1"#).await?;
        host.run(&consumer, "verify URL", 0, "").await?;
        host.run(&consumer, "check URL --read-only", 0, "delete reports").await?;
        host.run(&consumer, "check URL", 3, "grant s3:PutObject (403 AccessDenied").await?;
        host.run(&consumer, "publish URL 2.csv", 3, "403 AccessDenied").await?;
        host.run(&consumer, "pin URL 3", 3, "403 AccessDenied").await
    });
}

#[test]
fn the_test_of_conditional_writes_needs_no_further_permission() {
    with_servers(async {
        let (server, host) = (Minio::start(None).await?, Host::new()?);
        server.create_bucket(BUCKET)?;
        for (user, action, objects, lines) in [
            ("keeper", "s3:DeleteObject", "*", [PUBLISH, "pin URL 1"]),
            ("operator", "s3:PutObject", "airports/probe/*", ["unpin URL", "publish URL 2.csv"]),
        ] {
            let mut policy: Value = serde_json::from_str(policy("producer"))?;
            let deny = json!({ "Effect": "Deny", "Action": action, "Resource": format!("arn:aws:s3:::{BUCKET}/{objects}") });
            policy["Statement"].as_array_mut().expect("a list").push(deny);
            let bucket = server.create_user(user, &policy.to_string(), BUCKET)?;
            host.run(&bucket, "check URL", 3, action).await?;
            for line in lines {
                host.run(&bucket, line, 0, "").await?;
            }
        }
        Ok(())
    });
}

#[test]
fn a_private_authority_is_trusted_by_aws_ca_bundle_and_a_wrong_certificate_is_not_retried() {
    with_servers(async {
        let host = Host::new()?;
        for arguments in [
            "-subj /CN=authority -keyout ca.key -out ca.pem",
            "-subj /CN=other -keyout other.key -out other.pem",
            "-subj /CN=store -keyout private.key -out public.crt -CA ca.pem -CAkey ca.key \
             -addext basicConstraints=CA:FALSE -addext subjectAltName=IP:127.0.0.1",
        ] {
            let line = format!("req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes {arguments}");
            output_of(Command::new("openssl").args(line.split(' ')).current_dir(&host.0), b"")?;
        }
        let server = Minio::start(Some(host.0.path())).await?;
        let bucket = server.create_bucket(BUCKET)?;
        // After retries, the status would be 6.
        for (file, name, status, expected) in [
            ("ca.pem", "127.0.0.1", 0, ""),
            ("ca.pem", "localhost", 3, "is for another host"),
            ("", "127.0.0.1", 3, "AWS_CA_BUNDLE"),
            ("other.pem", "127.0.0.1", 3, "not trusted"),
            ("ca.key", "127.0.0.1", 3, "in PEM format"),
            ("absent.pem", "127.0.0.1", 3, "names absent.pem, which cannot be read"),
        ] {
            let mut bucket = bucket.clone();
            bucket.options.push(("ca_bundle", file.to_owned()));
            for (_, value) in &mut bucket.options {
                *value = value.replace("127.0.0.1", name);
            }
            host.run(&bucket, "check URL", status, expected).await?;
        }
        Ok(())
    });
}
