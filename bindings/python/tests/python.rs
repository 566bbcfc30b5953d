//! Runs pytest on the extension that cargo has just built, so that the tests need no build of their own.

use std::env::consts::DLL_SUFFIX;
use std::process::Command;
use std::sync::Once;

use hollowcast_integration::S3Server;
use hollowcast_processes::{built_program, folder_of, output_of, with_servers};

const EXTENSION: &str = "hollowcast/_native.abi3.so";

#[test]
fn pytest_passes() {
    pytest("not s3 and not spark");
}

#[test]
fn pytest_passes_with_s3() {
    pytest("s3");
}

#[test]
fn pytest_passes_with_spark() {
    pytest("spark");
}

/// Runs the tests whose marks match.
fn pytest(marks: &str) {
    static LINKED: Once = Once::new();
    with_servers(async {
        let library = built_program(&format!("libhollowcast_python{DLL_SUFFIX}"), "hollowcast-python")?;
        LINKED.call_once(|| {
            let _ = std::fs::remove_file(EXTENSION);
            std::os::unix::fs::symlink(library, EXTENSION).expect("the package is writable");
        });
        let spark = (marks == "spark").then(|| folder_of("spark")).transpose()?;
        let packages = [std::env::current_dir()?, folder_of("pytest")?].into_iter().chain(spark);
        let packages = std::env::join_paths(packages)?;
        let mut pytest = Command::new("python3");
        pytest.args(["-m", "pytest", "--quiet", "-m", marks]);
        let server = if marks == "s3" { Some(S3Server::start().await?) } else { None };
        if let Some(server) = &server {
            pytest.envs(server.create_bucket("python")?.environment());
        }
        pytest.env("PYTHONPATH", packages).env("PYTEST_DISABLE_PLUGIN_AUTOLOAD", "1");
        pytest.env("NATS_SERVER", folder_of("nats-server")?.join("nats-server"));
        pytest.env("COMMAND_LINE", built_program("hollowcast", "hollowcast-cli")?);
        println!("{}", String::from_utf8_lossy(&output_of(&mut pytest, &[])?));
        Ok(())
    });
}
