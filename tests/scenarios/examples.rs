//! Runs each example and checks what it prints. `cargo build --examples --features serde` builds them before.

use std::time::Duration;

use tokio::process::Command;
use tokio::time::timeout;

/// Longer than an example takes on a busy machine.
const LONGEST_RUN: Duration = Duration::from_secs(600);

async fn run(example: &str, arguments: &[&str]) -> String {
    let test = std::env::current_exe().unwrap();
    // A test is in `build/PACKAGE/HASH/out`.
    let folder = test.ancestors().nth(5).unwrap().join("examples");
    let program = folder.join(format!("{example}{}", std::env::consts::EXE_SUFFIX));
    assert!(program.exists(), "{} is not built: run `cargo build --examples`", program.display());
    let running = Command::new(program).args(arguments).kill_on_drop(true).output();
    let ran = timeout(LONGEST_RUN, running).await.expect("the example ends").unwrap();
    let output = String::from_utf8(ran.stdout).unwrap();
    assert!(ran.status.success(), "{output}\n{}", String::from_utf8_lossy(&ran.stderr));
    output
}

/// Compares all lines, without their indentation. In `expected`, `*` stands for any text within a line.
#[track_caller]
fn assert_lines(output: &str, expected: &str) {
    assert_eq!(output.lines().count(), expected.lines().count(), "the example printed:\n{output}");
    for (line, pattern) in output.lines().zip(expected.lines()) {
        assert!(fits(line.trim(), pattern.trim()), "expected `{}` in:\n{output}", pattern.trim());
    }
}

fn fits(line: &str, pattern: &str) -> bool {
    let Some((start, more)) = pattern.split_once('*') else { return line == pattern };
    let Some(rest) = line.strip_prefix(start) else { return false };
    (0..=rest.len()).any(|skipped| rest.get(skipped..).is_some_and(|rest| fits(rest, more)))
}

#[tokio::test]
async fn movies() {
    let expected = "version 1: Solaris (1972)
        version 2: 3 movies
        movie 4 is from 1982
        movie 1 in version 1: Some(1927)
        movie 1 in version 2: None";
    assert_lines(&run("movies", &[]).await, expected);
}

#[tokio::test]
async fn dynamic() {
    let output = run("dynamic", &[]).await;
    // Records have no order.
    let mut lines: Vec<_> = output.lines().collect();
    lines.sort_unstable();
    let cities = [r#"{"id":1,"name":"Köln","people":1087353}"#, r#"{"id":2,"name":"Bonn","people":335789}"#];
    assert_eq!(lines, ["city 1 is Köln", cities[0], cities[1]]);
}

#[tokio::test]
#[cfg(feature = "serde")]
async fn airports() {
    let expected = r#"version 1: * new airports
        version 2: * new airports
        30 airports were closed
        EDDF is Frankfurt*
        most airports above 5,000 feet: [("US", 552), ("ZA", 48), (*), (*), (*), (*), (*), (*), (*), ("CO", 15)]
        80 airports are in Iceland
        a batch of 10000 airports
        a batch of 10000 airports
        a batch of * airports"#;
    assert_lines(&run("airports", &[]).await, expected);
}

#[tokio::test]
async fn catalogue() {
    let expected = r#"Casablanca was directed by Michael Curtiz
          with Humphrey Bogart
          with Peter Lorre
        lorre acts in ["M", "The Maltese Falcon", "Casablanca"]
        lang acts in []
        2 movies are about crime
        before 1931, lang directed ["Metropolis"]
        before 1960, newest first: ["M", "Metropolis"]
        Peter Lorre stays, and the version is still 1: the version was refused by validators:
          dangling references: type Movie: Role.person *3 in all*"#;
    assert_lines(&run("catalogue", &[]).await, expected);
}

#[tokio::test]
async fn commerce() {
    let expected = "the early customer pays the prices of version 1
          atlas: 30.00
          desk lamp: 50.00
        the late customer pays the prices of version 2
          atlas: 27.00
          desk lamp: 59.50";
    assert_lines(&run("commerce", &[]).await, expected);
}

#[tokio::test]
async fn devices() {
    let expected = "new firmware for all boards
          on trial: canary at version 2, gateway at version 1 with firmware 1.0
          a device does not start, so version 3 restores version 1
          released: canary at version 3, gateway at version 3 with firmware 1.0
        new firmware for boards from revision 2
          on trial: canary at version 4, gateway at version 3 with firmware 1.0
          released: canary at version 4, gateway at version 4 with firmware 2.0";
    assert_lines(&run("devices", &[]).await, expected);
}

/// The staff are 1 % of the users, so shares of 20, 80 and 0 % reach 20.8, 80.2 and 1 % of all users.
#[tokio::test]
async fn flags() {
    let expected = "at the start: version 1, 21 % of the users see the feature
        more users: version 2, 80 % of the users see the feature
        pinned: version 1, 21 % of the users see the feature
          held by release desk
        fixed, but still pinned: version 1, 21 % of the users see the feature
          held by release desk
        released: version 3, 1 % of the users see the feature";
    assert_lines(&run("flags", &[]).await, expected);
}

#[tokio::test]
async fn metrics() {
    let expected = r#"changed_records_total 1001
        cycle_microseconds_total *
        cycles_failed_total{stage="validate"} 1
        cycles_published_total 2
        cycles_unchanged_total 1
        hollowcast_dataset_version{dataset="stock"} 2
        hollowcast_refreshes_total{dataset="stock",route="delta"} 1
        hollowcast_refreshes_total{dataset="stock",route="snapshot"} 1"#;
    let output = run("metrics", &[]).await;
    let starts = ["changed", "cycle", "hollowcast_dataset_version", "hollowcast_refreshes"];
    let lines: Vec<_> =
        output.lines().filter(|line| starts.iter().any(|start| line.starts_with(start))).collect();
    assert_lines(&lines.join("\n"), expected);
}

#[tokio::test]
#[cfg(feature = "serde")]
async fn the_incidents_end_at_publish_or_in_the_first_ring() {
    let incidents = [
        ("crowdstrike", "crashed", "the canary", "taken back: *died of*"),
        ("google-cloud", "crashed", "the canary", "taken back: *died of*"),
        ("cloudflare", "crashed", "the canary", "taken back: *died of*"),
        ("netflix-most", "failed requests", "no canary", "not published: *\n removed keys: *"),
        ("netflix-few", "failed requests", "the canary", "taken back: *complained about*"),
    ];
    let expected = incidents.map(|(name, harm, canary, end)| {
        format!(
            "{name}
            unchecked, to all at once: the canary and 4 of 4 other processes {harm}
            with canary:1m,100%: * {canary} and 0 of 4 other processes {harm}; all work after *
            {end}"
        )
    });
    assert_lines(&run("incidents", &[]).await, &expected.join("\n"));
}

/// The program in `tests/scenarios/stress` makes its own checks.
#[tokio::test]
async fn the_stress_trial_succeeds_semantics_10() {
    run("stress", &["--seconds", "8"]).await;
}
