//! The text of users stays text: in a terminal, in a spreadsheet, and in links.

use crate::support::{RunResult, Sandbox};

const NEW: [&str; 4] = ["--type", "Tea", "--key", "id"];

/// Would clear the screen in two ways, and begin a line of its own.
const WILD: &str = "a\x1b[2J\u{9b}2J\x7f\r\nforged";

/// Checks that the output shows [`WILD`], and only in escaped form.
#[track_caller]
fn is_tame(result: RunResult) {
    let all = format!("{}{}", result.stdout, result.stderr);
    assert!(all.contains("\\nforged"), "{result:?}");
    assert!(
        !all.contains("\nforged") && !all.contains(|it: char| it.is_control() && it != '\n'),
        "{result:?}"
    );
}

#[test]
fn control_characters_are_escaped_in_output_for_people() {
    let sandbox = Sandbox::new();
    let file = |value| format!("id,\"{WILD}\"\n\"{WILD}\",\"{WILD}{value}\"\n");
    is_tame(sandbox.publish("1.csv", &file(1), &NEW).succeeds());
    let mut second = sandbox.command("publish");
    second.arg(sandbox.file("2.csv", file(2))).env("USER", WILD);
    second.args(["--message", WILD, "--tag", &format!("note={WILD}")]);
    RunResult::from(crate::support::waiting::WithDeadline::run_to_end(&mut second)).succeeds();
    sandbox.run("pin", &["1", "--message", WILD]).succeeds();
    for (verb, rest) in
        [("diff", &[][..]), ("get", &[WILD][..]), ("history", &[WILD][..]), ("find", &["id^=a"][..])]
    {
        is_tame(sandbox.run(verb, rest).succeeds());
    }
    for verb in ["log", "versions", "stats", "schema"] {
        is_tame(sandbox.run(verb, &[]).succeeds());
    }
    assert_eq!(sandbox.run("get", &[WILD][..]).json()["id"], WILD);
    is_tame(sandbox.run("get", &[&format!("{WILD}?")]));
    is_tame(sandbox.publish("3.csv", &file(3), &["--message", WILD]).succeeds());
    is_tame(sandbox.publish("3.csv", "id\nb\n", &[]));
    is_tame(sandbox.publish("3.csv", &format!("{}\"{WILD}\",b\n", file(3)), &[]));
    is_tame(sandbox.publish("3.csv", &format!("id,\"{WILD}\",\"{WILD}\"\n"), &[]));
    sandbox.publish("3.csv", &file(4), &["--min-count=5", "--message", WILD]).fails(3, &[]);
    is_tame(sandbox.run("versions", &[]).succeeds());
}

#[test]
fn an_export_for_spreadsheets_has_no_formulas() {
    let sandbox = Sandbox::new();
    let content = "id,=a,n\n1,=2*3,-5\n2,\"@MAX(1,2)\",\n3,\" +1\",\n4,-,\n5,b;=1,\n6,1-2,\n";
    sandbox.publish("1.csv", content, &NEW).succeeds();
    let export = |option| sandbox.run("export", &["--sorted", option]).succeeds().stdout;
    assert_eq!(export("--format=csv"), content);
    let inert =
        "id,\"'=a\",n\n1,\"'=2*3\",-5\n2,\"'@MAX(1,2)\",\n3,\"' +1\",\n4,\"'-\",\n5,\"b;=1\",\n6,\"'1-2\",\n";
    assert_eq!(export("--spreadsheet"), inert);
    assert_eq!(export("--bom"), format!("\u{feff}{inert}"));
    sandbox.run("export", &["--spreadsheet", "--format=jsonl"]).fails(2, &["--format csv"]);
}

#[cfg(feature = "services")]
#[test]
fn keys_of_dots_have_links_that_browsers_follow() {
    let sandbox = Sandbox::new();
    sandbox.publish("1.csv", "id,name\n.,Assam\n..,Sencha\n-,Oolong\n", &NEW).succeeds();
    let mut command = sandbox.command("serve");
    command.arg("--config").arg(sandbox.file("serve.toml", "[http]\nlisten = '127.0.0.1:0'\n"));
    let service =
        crate::support::service::Service::spawn(&sandbox, "serve", command.env_remove("HOLLOWCAST_BUS"));
    service.answers("/airports/Tea", "Sencha");
    let list = service.get("/airports/Tea");
    let links = list.split("class=\"key\" href=\"").skip(1).map(|rest| rest.split('"').next().unwrap());
    let mut found = Vec::new();
    for link in links {
        assert!(link.split('?').next().unwrap().split('/').all(|part| part != "." && part != ".."), "{link}");
        let page = service.get(&link.replace("&amp;", "&"));
        let name = ["Assam", "Oolong", "Sencha"].into_iter().find(|name| page.contains(name)).unwrap();
        let json = page.split("View as JSON: <a href=\"").nth(1).unwrap().split('"').next().unwrap();
        assert!(service.get(&json.replace("&amp;", "&")).contains(name), "{json}");
        found.push(name);
    }
    found.sort_unstable();
    assert_eq!(found, ["Assam", "Oolong", "Sencha"]);
}

#[cfg(feature = "services")]
#[test]
fn a_page_quotes_the_url_in_its_command_and_downloads_what_export_writes() {
    use crate::support::waiting::WithDeadline;

    let sandbox = Sandbox::new();
    let dataset = sandbox.folder().join("R&D data/teas");
    let run = |verb, arguments: &[&str]| {
        let mut command = sandbox.program();
        command.arg(verb).arg(&dataset).args(arguments).current_dir(sandbox.folder());
        command
    };
    sandbox.file("1.csv", "id,code,note\n1,00123,=1+1\n");
    RunResult::from(run("publish", &["1.csv"]).args(NEW).run_to_end()).succeeds();
    let mut serve = run("serve", &["--listen=127.0.0.1:0", "--name="]);
    let service = crate::support::service::Service::spawn(&sandbox, "serve", &mut serve);
    service.answers("/teas/fleet", "R&amp;D data/teas' --name probe");
    let expected = "\u{feff}id,code,note\n1,\"'00123\",\"'=1+1\"\n";
    service.answers("/teas/Tea?format=csv", expected);
    assert_eq!(RunResult::from(run("export", &["--bom"]).run_to_end()).succeeds().stdout, expected);
}
