//! Stores behind an HTTP proxy that fails.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;

use crate::support::Sandbox;
use crate::support::service::Service;

/// Starts a server that answers each request with `status`. Returns its address.
fn failing(status: u16) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    std::thread::spawn(move || {
        for mut connection in listener.incoming().flatten() {
            _ = BufReader::new(&connection).lines().map_while(Result::ok).find(String::is_empty);
            _ = write!(connection, "HTTP/1.1 {status} No\r\nconnection: close\r\ncontent-length: 0\r\n\r\n");
        }
    });
    address
}

/// Reads a record until the output has `text`, and returns the output.
fn output_with(text: &str, arguments: &[&str], variables: &[(&str, &str)]) -> String {
    let sandbox = Sandbox::new();
    let mut command = sandbox.program();
    command.env_clear().env("HOME", sandbox.folder()).envs(variables.iter().copied());
    let reader = Service::spawn(&sandbox, "get", command.arg("get").args(arguments).arg("EDDF"));
    reader.logs(text);
    reader.log()
}

mod busy {
    use super::*;

    #[test]
    fn a_web_store_names_its_proxy_without_the_login() {
        for (scheme, status) in [("http", 407), ("https", 502)] {
            let (url, proxy) = (format!("{scheme}://{}/airports", failing(400)), failing(status));
            let named = format!("(through the proxy http://{proxy})");
            let output =
                output_with(&named, &[&url], &[("ALL_PROXY", &format!("http://ada:sesame@{proxy}"))]);
            assert!(!output.contains("sesame"), "{output}");
        }
    }

    #[test]
    fn a_login_that_is_taken_for_the_host_stays_secret() {
        let (url, login) = (format!("http://{}/airports", failing(400)), failing(407));
        let proxy = format!("http://{login}/sesame@127.0.0.1:1");
        let output = output_with("need percent-encoding", &[&url], &[("ALL_PROXY", &proxy)]);
        assert!(!output.contains(&login), "{output}");
    }

    #[test]
    fn a_variable_that_is_no_url_is_refused() {
        let server = format!("http://{}", failing(400));
        let mirror = format!("{server}/airports");
        let variables = [
            ("AZURE_STORAGE_ENDPOINT", server.as_str()),
            ("AZURE_STORAGE_ACCOUNT_NAME", "account"),
            ("AZURE_STORAGE_ACCOUNT_KEY", "ZHVtbXk="),
            ("http_proxy", "http://ada:open sesame@127.0.0.1:1"),
        ];
        for url in std::iter::once(mirror.as_str()).chain(cfg!(feature = "azure").then_some("az://b/d")) {
            let output = output_with("http_proxy is not the URL of a proxy", &[url], &variables);
            assert!(!output.contains("sesame"), "{output}");
        }
    }

    #[test]
    fn a_bypassed_proxy_is_not_named() {
        let (url, proxy) = (format!("http://{}/airports", failing(400)), failing(407));
        let output = output_with(": 400", &[&url], &[("ALL_PROXY", &proxy), ("NO_PROXY", "127.0.0.0/8")]);
        assert!(!output.contains("proxy"), "{output}");
    }

    #[cfg(feature = "azure")]
    #[test]
    fn a_cloud_names_the_proxy_of_its_options_or_variables() {
        for (scheme, status) in [("http", 403), ("https", 502)] {
            let endpoint = format!("{scheme}://{}", failing(400));
            let [of_variable, of_option] = [status; 2].map(|status| format!("http://{}", failing(status)));
            let variables = [
                ("AZURE_STORAGE_ENDPOINT", endpoint.as_str()),
                ("AZURE_STORAGE_ACCOUNT_NAME", "account"),
                ("AZURE_STORAGE_ACCOUNT_KEY", "ZHVtbXk="),
                ("ALL_PROXY", &of_variable),
            ];
            output_with(&format!("(through the proxy {of_variable})"), &["az://b/d"], &variables);
            let option = format!("--store-option=proxy_url={of_option}");
            output_with(&format!("(through the proxy {of_option})"), &["az://b/d", &option], &variables);
        }
    }
}
