//! Programs in other languages read through the HTTP API: those in `examples/http`, and a client that is generated from the API's description.
//! Another one checks the answers to filters.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Result, ensure};
use hollowcast_integration::{NatsServer, S3Server, Services, folder_of, output_of, with_servers};

#[test]
fn programs_in_python_and_go_and_a_generated_client_read_records() {
    with_servers(async {
        let generator = folder_of("openapi-generator")?;
        let (s3, nats) = tokio::try_join!(S3Server::start(), NatsServer::start())?;
        let services = Services::new(&s3.create_bucket("reference")?, &nats)?;
        let repository = Path::new(env!("CARGO_MANIFEST_DIR")).join("..").canonicalize()?;
        let airports = repository.join("cli/airports/01.csv.zst").display().to_string();
        services
            .run(&["publish", "s3://reference/airports", &airports, "--type", "Airport", "--key", "icao"])
            .await?;
        let reader = services.reader(&[]).await?;
        let (url, examples) = (reader.url(), repository.join("examples/http"));

        let place = [url.as_str(), "airports", "Airport"];
        let python =
            run("python3", [examples.join("read.py")], &[&place[..], &["EDDF", "none", "KJFK"]].concat())?;
        ensure!(python.contains("'city': 'Frankfurt am Main'"), "{python}");
        ensure!(python.contains("none is missing") && python.contains("KJFK John F Kennedy"), "{python}");

        let go =
            run("go", [PathBuf::from("run"), examples.join("main.go")], &[&place[..], &["EDDF"]].concat())?;
        ensure!(go.contains("in Frankfurt am Main, DE, in version 1"), "{go}");

        let folder = tempfile::tempdir()?;
        let description = folder.path().join("openapi.json");
        std::fs::write(&description, reqwest::get(format!("{url}/api/openapi.json")).await?.bytes().await?)?;
        let script = repository.join("integration/tests/services/generated_client.py");
        let generated =
            run("python3", [script, generator, description, folder.path().join("client")], &[&url])?;
        ensure!(generated.contains("Frankfurt am Main"), "{generated}");
        Ok(())
    });
}

#[test]
fn filters_answer_like_an_independent_program() {
    with_servers(async {
        let (pycountry, emojibase) = (folder_of("pycountry")?, folder_of("emojibase")?);
        let (package, folder) = (Path::new(env!("CARGO_MANIFEST_DIR")), tempfile::tempdir()?);
        for release in 1..=2 {
            let compressed =
                std::fs::File::open(package.join(format!("../cli/airports/0{release}.csv.zst")))?;
            std::fs::write(
                folder.path().join(format!("airports-{release}.csv")),
                zstd::decode_all(compressed)?,
            )?;
        }
        let files = [
            package.join("tests/services/find.py"),
            Services::program()?,
            folder.path().into(),
            pycountry,
            emojibase,
        ];
        let report = run("python3", files, &[])?;
        ensure!(report.starts_with("1000 equal answers"), "{report}");
        Ok(())
    });
}

/// Runs a program to its end and returns its output.
fn run(
    program: &str,
    files: impl IntoIterator<Item = impl AsRef<OsStr>>,
    arguments: &[&str],
) -> Result<String> {
    Ok(String::from_utf8(output_of(Command::new(program).args(files).args(arguments), &[])?)?)
}
