//! URLs and options of each cloud. Nothing is sent.

use super::*;
use crate::error::{Classify, ErrorKind};
use crate::store::dataset::DatasetInternals;
use crate::store::{Dataset, Store};

/// With keys, no client looks for credentials elsewhere.
const KEYS: [&[(&str, &str)]; 3] = [
    &[("access_key_id", "a"), ("secret_access_key", "s"), ("region", "eu-central-1")],
    &[("skip_signature", "true")],
    &[("account_name", "shop"), ("account_key", "a2V5")],
];

fn options<'a>(cloud: usize, more: &[(&'a str, &'a str)]) -> Vec<(&'a str, &'a str)> {
    KEYS[cloud].iter().chain(more).copied().collect()
}

#[test]
fn a_dataset_lies_at_the_path_of_its_url() {
    for (cloud, url) in
        ["s3://b/staging/airports", "gs://b/staging/airports", "az://b/staging/airports"].iter().enumerate()
    {
        let dataset = Dataset::open_with(url, KEYS[cloud]).expect("a URL");
        assert_eq!((dataset.url(), dataset.to_string()), ((*url).to_owned(), (*url).to_owned()));
        assert_eq!((dataset.name(), dataset.root().as_ref()), ("airports", "staging/airports"));
        let (store, _) = url.rsplit_once('/').expect("a path");
        let same = Store::open(format!("{store}/"), KEYS[cloud]).and_then(|store| store.dataset("airports"));
        assert_eq!(same.expect("a URL").url(), *url);
    }
}

#[test]
fn datasets_of_one_url_differ_by_their_server_or_account() {
    let identity = |cloud: usize, more| {
        let url = format!("{}://b/d", [Cloud::S3, Cloud::Gcs, Cloud::Azure][cloud].scheme());
        Dataset::open_with(url, &options(cloud, more)).expect("valid options").identity()
    };
    for (cloud, more, expected) in [
        (0, &[][..], "https://s3.amazonaws.com/b/d"),
        (0, &[("endpoint", "http://10.0.0.1:9000/")], "http://10.0.0.1:9000/b/d"),
        (1, &[], "https://storage.googleapis.com/b/d"),
        (1, &[("endpoint", "http://10.0.0.1:9000")], "http://10.0.0.1:9000/b/d"),
        (2, &[], "https://shop.blob.core.windows.net/b/d"),
        (2, &[("use_emulator", "0")], "https://shop.blob.core.windows.net/b/d"),
        (2, &[("account_name", "other")], "https://other.blob.core.windows.net/b/d"),
        (2, &[("endpoint", "https://10.0.0.1")], "https://10.0.0.1/shop/b/d"),
    ] {
        assert_eq!(identity(cloud, more), expected);
    }
}

#[test]
fn only_the_clouds_own_services_are_known_to_keep_writers_apart() {
    for (cloud, name) in [Cloud::S3, Cloud::Gcs, Cloud::Azure].into_iter().enumerate() {
        assert!(name.open("b", KEYS[cloud]).expect("valid options").is_own);
        let elsewhere = options(cloud, &[("endpoint", "http://10.0.0.1:9000")]);
        assert!(!name.open("b", &elsewhere).expect("valid options").is_own);
    }
}

#[test]
fn an_unknown_option_is_refused_and_the_usual_ones_are_listed() {
    for (cloud, name, usual) in [
        (Cloud::S3, "regoin", "region"),
        (Cloud::Gcs, "region", "service_account"),
        (Cloud::Azure, "acount", "account_name"),
    ] {
        // The URL names the bucket, and the library decides time limits.
        for option in [name, "bucket", "container_name", "timeout"] {
            let error = cloud.open("b", &[(option, "x")]).expect_err("unknown");
            assert_eq!(error.kind(), ErrorKind::Invalid);
            let text = error.to_string();
            assert!(text.contains(&format!("{option:?}")) && text.contains(usual), "{text}");
        }
    }
}

#[test]
fn an_endpoint_without_its_protocol_is_refused() {
    for (cloud, name) in [Cloud::S3, Cloud::Gcs, Cloud::Azure].into_iter().enumerate() {
        let error =
            name.open("b", &options(cloud, &[("endpoint", "10.0.0.1:9000")])).expect_err("no protocol");
        assert_eq!(error.kind(), ErrorKind::Invalid, "{error}");
    }
}

#[test]
fn invalid_values_are_refused_before_any_request() {
    let error =
        Cloud::S3.open("b", &options(0, &[("skip_signature", "perhaps")])).expect_err("not a boolean");
    assert!(error.to_string().contains("the option skip_signature"), "{error}");
    let error = Cloud::Azure.open("b", &[]).expect_err("no account");
    assert!(error.to_string().contains("AZURE_STORAGE_ACCOUNT_NAME"), "{error}");
}
