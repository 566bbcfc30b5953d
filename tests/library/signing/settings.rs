//! The trust file and the signing key.

use std::fs;

use hollowcast::ErrorKind::{Invalid, NotFound, Untrusted};
use hollowcast::internal::signing::key_pair;
use hollowcast::signing::Signer;

use super::site::{OWNER, Site, fails, producer, publish, served};

#[test]
fn a_wrong_trust_file_is_refused_with_the_reason() {
    let site = Site::empty();
    fails(site.checked().checks_signatures(), Invalid, &["trust.toml"]);
    let (private, public) = key_pair([OWNER; 32]);
    let (id, keys) = (format!("id = \"{}\"", "ab".repeat(16)), format!("{{ a = {public:?} }}"));
    for (text, reason) in [
        (String::new(), "lists no dataset"),
        ("[places]\nid = ".to_owned(), "line 2"),
        (private.clone(), "line 1"),
        (id.clone(), "before the first table"),
        (format!("[places]\npublish = {keys}"), "both id and publish"),
        (format!("[places]\nid = \"12\"\npublish = {keys}"), "32 hexadecimal digits"),
        (format!("[places]\n{id}\npublish = {{ a = \"MCow\" }}"), "a is no public Ed25519 key"),
        (format!("[places]\n{id}\npublish = {keys}\noperate = {keys}"), "operate is not supported"),
        (format!("[places]\n{id}\npublish = {keys}\nmin_entry = -1"), "min_entry must be"),
        (format!("[places]\n{id}\npublish = {keys}\nmin-entry = 1"), "min-entry is unknown"),
        (format!("[places]\n{id}\npublish = {keys}\nunsigned = true"), "must stand alone"),
    ] {
        fs::write(site.trust_file(), text).unwrap();
        let result = site.checked().checks_signatures();
        assert!(!format!("{result:?}").contains(private.lines().nth(1).unwrap()));
        fails(result, Invalid, &["trust.toml", reason]);
    }
    fs::write(site.trust_file(), "[other]\nunsigned = true").unwrap();
    fails(site.checked().checks_signatures(), Untrusted, &["does not list the dataset places"]);
}

#[tokio::test]
async fn the_last_good_trust_file_stays_in_use() {
    let site = Site::new().await;
    let running = site.start("a").await.unwrap();
    site.publish("three").await.unwrap();
    fs::write(site.trust_file(), "[places").unwrap();
    fails(site.start("a").await, Invalid, &["line 1"]);
    running.refresh().await.unwrap();
    assert_eq!(served(&running), "three");
    fs::remove_file(site.trust_file()).unwrap();
    site.forge().await;
    fails(running.refresh().await, Untrusted, &["is not signed"]);
}

#[tokio::test]
async fn a_writer_needs_both_files_and_creates_no_log_by_itself() {
    let site = Site::new().await;
    fails(publish(producer(&site.checked()), "x").await, Invalid, &["HOLLOWCAST_SIGNING_KEY"]);
    let without_trust = site.keyless().with_signing_key(site.key(OWNER));
    fails(publish(producer(&without_trust), "x").await, Invalid, &["HOLLOWCAST_TRUST"]);
    fails(site.checked().with_signing_key(site.trust_file()).signs(), Invalid, &["openssl genpkey"]);
    assert!(site.signing(OWNER).signs().unwrap() && !site.keyless().signs().unwrap());

    site.replace_by(&Site::empty()).await;
    fails(site.publish("x").await, NotFound, &["--adopt"]);
    assert_eq!(site.paths().await, []);
}

#[tokio::test]
async fn the_table_of_an_adoption_quotes_names() {
    let site = Site::empty();
    let (key, dataset) =
        (site.folder.path().join("the \"first\".key.pem"), site.store.dataset("prices.eu").unwrap());
    fs::copy(site.key(OWNER), &key).unwrap();
    let adoption = Signer::new(&dataset.clone().with_signing_key(key), "ops").adopt().await.unwrap();
    fs::write(site.trust_file(), adoption.table).unwrap();
    let signed = hollowcast::signing::newest(&dataset.with_trust(site.trust_file())).await.unwrap().unwrap();
    assert_eq!(signed.key_name.as_deref(), Some("the \"first\".key"));
}

/// The first test vector of RFC 8032, in the encoding of RFC 8410.
#[test]
fn keys_have_the_form_of_openssl() {
    let seed =
        blake3::Hash::from_hex("9d61b19deffd5a60ba844af492ec2cc44449c5697b326919703bac031cae7f60").unwrap();
    assert_eq!(key_pair(seed.into()).1, "MCowBQYDK2VwAyEA11qYAYKxCrfVS/7TyWQHOg7hcvPapiMlrwIaaPcHURo=");
}
