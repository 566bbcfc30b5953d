//! Runs the programs of the folder `everyday`, which read real records by text keys in five languages, and
//! those of the folder `models`.

use std::fs;
use std::path::{Path, absolute};
use std::process::{Command, Stdio};

use anyhow::{Context, Result, ensure};

use crate::programs::Tools;

const SOURCES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/everyday");
const MODELS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/models/run.sh");
const AIRPORTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../cli/airports/01.csv.zst");

/// Returns the table.
pub(crate) fn measure(tools: &Tools, rounds: u32) -> Result<String> {
    let servers = absolute(tools.servers.as_ref().context("everyday needs --servers")?)?;
    let extension = absolute(tools.extension.as_ref().context("everyday needs --extension")?)?;
    let addon = absolute(tools.addon.as_ref().context("everyday needs --addon")?)?;
    let program = absolute(tools.program()?)?;
    let folder = tempfile::tempdir()?;
    let [airports, data, times] = ["airports.csv", "data", "times.tsv"].map(|name| folder.path().join(name));

    eprintln!("publishing the airports, the cities and the browsers");
    fs::write(&airports, zstd::decode_all(fs::File::open(AIRPORTS)?)?)?;
    let (cities, browsers) =
        (servers.join("cities/cities.json"), servers.join("releases/browsers/browsers-1.json"));
    run(python("prepare.py").args([&program, &airports, &cities, &browsers, &data]))?;
    let datasets = fs::read_dir(&data)?.map(|entry| Ok(entry?.path())).collect::<Result<Vec<_>>>()?;

    let mut commands = Vec::new();
    for language in ["java", "go", "python", "node"] {
        let mut command = Command::new(Path::new(SOURCES).join(language).join("run.sh"));
        command.arg(folder.path().join(language));
        commands.push((language, command));
    }
    commands.push(("rust", Command::new(std::env::current_exe()?.with_file_name("hollowcast-everyday"))));

    let mut lines = String::new();
    for (language, mut command) in commands {
        eprintln!("everyday reads: {language}");
        command
            .args(&datasets)
            .env("ROUNDS", rounds.to_string())
            .env("HOLLOWCAST_PROGRAM", &program)
            .env("HOLLOWCAST_EXTENSION", &extension)
            .env("HOLLOWCAST_ADDON", &addon)
            .env("HOLLOWCAST_SERVERS", &servers);
        for variable in ["ONLY", "HOLLOWCAST_AGENT", "HOLLOWCAST_BUS", "HOLLOWCAST_PACKED"] {
            command.env_remove(variable);
        }
        lines += &run(&mut command)?;
    }
    fs::write(&times, lines)?;
    run(python("table.py").arg(&times))
}

/// Returns the table for the read of a vector of floats.
pub(crate) fn measure_vectors(tools: &Tools, rounds: u32) -> Result<String> {
    let folder = tempfile::tempdir()?;
    run(script(&Path::new(SOURCES).join("vectors.sh"), tools, rounds)?.arg(folder.path()))
}

/// Returns the table for paths, deep changes and searches.
pub(crate) fn measure_models(tools: &Tools, rounds: u32) -> Result<String> {
    run(&mut script(Path::new(MODELS), tools, rounds)?)
}

/// Prepares a script that prints a whole table.
fn script(path: &Path, tools: &Tools, rounds: u32) -> Result<Command> {
    let servers = tools.servers.as_ref().context("this part needs --servers")?;
    let extension = tools.extension.as_ref().context("this part needs --extension")?;
    let mut command = Command::new(path);
    command
        .env("ROUNDS", rounds.to_string())
        .env("HOLLOWCAST_PROGRAM", absolute(tools.program()?)?)
        .env("HOLLOWCAST_EXTENSION", absolute(extension)?)
        .env("HOLLOWCAST_SERVERS", absolute(servers)?);
    Ok(command)
}

fn python(script: &str) -> Command {
    let mut command = Command::new("python3");
    command.arg(Path::new(SOURCES).join(script));
    command
}

/// Returns the standard output of a command, and lets its messages through.
fn run(command: &mut Command) -> Result<String> {
    let output =
        command.stderr(Stdio::inherit()).output().with_context(|| format!("cannot run {command:?}"))?;
    ensure!(output.status.success(), "{command:?} ended with {}", output.status);
    Ok(String::from_utf8(output.stdout)?)
}
