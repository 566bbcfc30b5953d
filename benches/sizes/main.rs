//! Measures datasets that are large in one respect, each beside a tenth of that size, and prints the figures for
//! `benches/README.md`.
//!
//! Each step runs in a process of its own, so that it inherits no memory. `make bench NAME=sizes` needs Linux, and room
//! in `TMPDIR`.

mod cost;
mod movies;
mod parts;
mod shape;
mod site;
mod uploads;

use std::path::Path;
use std::process::{Command, Stdio};

use anyhow::{Result, ensure};
use hollowcast_measure::machine;

use cost::Cost;
use shape::{CASES, Shape};
use site::{Site, Step};

fn main() -> Result<()> {
    let arguments: Vec<String> = std::env::args().skip(1).filter(|argument| argument != "--bench").collect();
    match arguments.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        ["--step", case, tenths, step, folder] => {
            let shape = Shape::of(case, tenths.parse()?)?;
            let (_, step) = Step::all(shape)[step.parse::<usize>()?];
            let (site, runtime) = (Site::new(shape, folder.into())?, tokio::runtime::Runtime::new()?);
            println!("{}", Cost::of(|| runtime.block_on(site.run(step)))?.to_json());
            Ok(())
        }
        ["--uploads", records] => {
            tokio::runtime::Runtime::new()?.block_on(uploads::print_table(records.parse()?))
        }
        ["parts"] => tokio::runtime::Runtime::new()?.block_on(parts::print_table(parts::RECORDS)),
        ["parts", records] => tokio::runtime::Runtime::new()?.block_on(parts::print_table(records.parse()?)),
        [] => print_table(&CASES),
        ref cases => print_table(cases),
    }
}

fn print_table(cases: &[&str]) -> Result<()> {
    println!("{}\n", machine::description());
    println!("| step | time, s | processor, s | growth | memory, MB |\n|---|--:|--:|--:|--:|");
    for case in cases {
        let shape = Shape::of(case, 10)?;
        println!("| **{}** | | | | |", shape.title);
        let (small, large) = (tempfile::tempdir()?, tempfile::tempdir()?);
        for (step, (name, _)) in Step::all(shape).iter().enumerate() {
            let tenth = measure(case, 1, step, small.path())?;
            println!("| {name} | {} |", measure(case, 10, step, large.path())?.beside(&tenth));
        }
    }
    Ok(())
}

fn measure(case: &str, tenths: u32, step: usize, folder: &Path) -> Result<Cost> {
    let mut command = Command::new(std::env::current_exe()?);
    command.args(["--step", case, &tenths.to_string(), &step.to_string()]).arg(folder);
    let output = command.stderr(Stdio::inherit()).output()?;
    ensure!(output.status.success(), "step {step} of {case} ended with {}", output.status);
    Cost::from_json(&output.stdout)
}
