//! `sign`, and the other commands on a signed dataset.

use serde_json::json;

use super::*;
use crate::support::waiting::LONGEST_RUN;

#[test]
fn adoption_prints_only_the_table_and_can_be_repeated() {
    let site = Site::new();
    let table = fs::read_to_string(site.sandbox.folder().join("trust.toml")).unwrap();
    let [name, id, keys] = table.lines().filter(|line| !line.is_empty()).collect::<Vec<_>>()[..] else {
        panic!("{table}");
    };
    assert_eq!((name, keys), ("[airports]", format!("publish = {{ owner = \"{}\" }}", site.key).as_str()));
    assert!(id.starts_with("id = \""), "{table}");
    let tail = site.tail();
    let again = site.run(&OWNER, "sign", &["--adopt", "--json"]).succeeds().json();
    assert_eq!((&again["table"], &again["changed"]), (&json!(table), &json!(false)));
    assert_eq!((&again["entry"], site.tail()), (&tail["entry"], tail.clone()));
}

#[test]
fn each_command_that_reads_refuses_what_the_trust_file_does_not_name() {
    let site = Site::new();
    site.run(&OWNER, "set", &["EDDF", "name=Fraport"]).succeeds();
    let trust = fs::read_to_string(site.sandbox.folder().join("trust.toml")).unwrap();
    site.sandbox.file("other.toml", trust.replace(&site.key, &key_pair([2; 32]).1));
    let readers: [(&str, &[&str]); 12] = [
        ("get", &["EDDF"]),
        ("find", &["name=Fraport"]),
        ("export", &[]),
        ("versions", &[]),
        ("diff", &["2", "3"]),
        ("history", &["EDDF"]),
        ("schema", &[]),
        ("stats", &[]),
        ("verify", &[]),
        ("ls", &[]),
        ("rollout status", &[]),
        ("generate ts", &["--out=generated"]),
    ];
    for (verb, rest) in readers {
        site.run(&READER, verb, rest).succeeds();
        // The flag prevails over the variable.
        let refused = site.run(&READER, verb, &[rest, &["--trust", "other.toml"]].concat());
        assert_eq!((refused.code, refused.stdout.as_str()), (7, ""), "{verb}: {refused:?}");
    }
}

#[test]
fn an_agent_checks_signatures_for_its_reader() {
    let site = Site::new();
    let trust = fs::read_to_string(site.sandbox.folder().join("trust.toml")).unwrap();
    site.sandbox.file("other.toml", trust.replace(&site.key, &key_pair([2; 32]).1));
    for (file, expected) in [("other.toml", "error corrupt "), ("trust.toml", "view 2 ")] {
        let mut agent = site.program(&[("HOLLOWCAST_TRUST", file)]);
        let mut reader = crate::agent::Reader::of_program(&mut agent, &site.sandbox, "");
        let line = reader.line();
        assert!(line.starts_with(expected), "{line}");
    }
}

#[test]
fn log_versions_and_verify_tell_who_signed_and_whether_that_was_checked() {
    let site = Site::new();
    let unchecked = format!("...{} (not checked)", &site.key[51..]);
    for verb in ["log", "versions"] {
        let shown = |variables| site.run(variables, verb, &[]).succeeds().stdout;
        let (checked, plain) = (shown(&READER), shown(&[("HOLLOWCAST_TRUST", "")]));
        assert!(checked.contains("SIGNED BY") && checked.contains(" owner "), "{checked}");
        assert!(plain.contains(&unchecked) && !plain.contains("owner"), "{plain}");
    }
    assert_eq!(site.tail()["changes"], site.run(&[], "log", &["--limit=1", "--json"]).json()[0]["changes"]);
    let versions = site.run(&[], "versions", &["--json"]).json();
    assert_eq!(
        versions[0]["signature"],
        json!({"key": site.key, "name": null, "trusted": null, "refusal": null})
    );
    assert_eq!((&versions[1]["version"], &versions[1]["signature"]), (&json!(1), &Value::Null));

    let verified = site.run(&READER, "verify", &["--json"]).succeeds().json();
    assert_eq!(
        (&verified["signatures_checked"], &verified["signature"]["name"]),
        (&json!(true), &json!("owner"))
    );
    assert_eq!(verified["signature"]["entry"], site.tail()["entry"]);
    assert_eq!(site.run(&[], "verify", &["--json"]).succeeds().json()["signatures_checked"], false);
    assert!(site.run(&[], "verify", &[]).stdout.ends_with("\nsignatures not checked\n"));
}

#[test]
fn a_repair_shows_the_entry_and_needs_a_yes() {
    let site = Site::new();
    let valid = site.forge();
    let (from, forged) = (valid.to_string(), site.tail());
    assert_eq!(forged["signature"]["trusted"], false);
    assert!(site.run(&READER, "log", &["--limit=1"]).stdout.contains("(not trusted: "));
    site.run(&OWNER, "sign", &[]).fails(7, &["--from"]);
    site.run(&OWNER, "sign", &["--from", &(valid + 1).to_string(), "--yes"]).fails(7, &[]);

    let shown = format!("entry {valid} of ");
    site.run(&OWNER, "sign", &["--from", &from]).fails(2, &[&shown, "signed by owner", "version 2", "--yes"]);
    let answer = |answer: &str| -> RunResult {
        let mut command = assert_cmd::Command::from_std(site.command(&OWNER, "sign"));
        command.args(["--from", &from, "--above=40", "--json"]).write_stdin(answer).timeout(LONGEST_RUN);
        command.output().unwrap().into()
    };
    for no in ["\n", "no\n", "yesterday\n"] {
        answer(no).fails(1, &["nothing was changed"]);
    }
    assert_eq!(site.tail(), forged);
    let repaired = answer("Y\n").succeeds().json();
    assert_eq!((&repaired["entry"], &repaired["target"]), (&json!(41), &json!(2)));
    assert_eq!(site.tail()["repair"], true);
    site.run(&OWNER, "set", &["EDDF", "name=Fraport"]).succeeds();
}

#[test]
fn signing_is_turned_off_only_with_the_key() {
    let site = Site::new();
    assert_ne!(site.run(&READER, "sign", &["--off"]).code, 0);
    assert_eq!(site.run(&OWNER, "sign", &["--off", "--json"]).succeeds().json()["signature"], Value::Null);
    site.run(&READER, "get", &["EDDF"]).fails(7, &["is not signed"]);
    assert!(site.run(&READER, "log", &["--limit=1"]).stdout.contains("- (not trusted: it is not signed)"));
    site.sandbox.file("trust.toml", "[airports]\nunsigned = true\n");
    site.run(&READER, "set", &["EDDF", "name=Fraport"]).succeeds();
    assert!(site.run(&READER, "get", &["EDDF"]).succeeds().stdout.contains("Fraport"));
}

#[test]
fn options_that_contradict_each_other_are_refused() {
    let sandbox = Sandbox::new();
    for wrong in [&["--adopt", "--off"][..], &["--from=2", "--off"], &["--above=9"], &["--off", "--above=9"]]
    {
        sandbox.run("sign", wrong).fails(2, &[wrong[0].split('=').next().unwrap()]);
    }
    sandbox.run("sign", &["--adopt"]).fails(3, &["--signing-key"]);
    assert!(!sandbox.dataset().exists());
}

mod busy {
    use super::*;

    #[test]
    fn each_command_that_writes_signs_and_none_works_without_the_key() {
        let site = Site::new();
        site.sandbox.file("2.csv", "icao,name\nEDDF,Rhein-Main\nLFPG,Paris\n");
        let writers: [(&str, &[&str]); 10] = [
            ("publish", &["2.csv"]),
            ("snapshot", &[]),
            ("set", &["EDDF", "name=Fraport"]),
            ("delete", &["LFPG"]),
            ("pin", &["3"]),
            ("unpin", &["latest"]),
            ("rollback", &["3"]),
            ("retain", &["--keep=1", "--max-age=0s"]),
            ("rollout policy", &["--plan=canary:1h,100%"]),
            ("sign", &[]),
        ];
        for (verb, rest) in writers {
            let before = site.tail();
            for variables in [&READER[..], &[]] {
                let refused = site.run(variables, verb, rest);
                assert!(
                    refused.code != 0 && refused.stderr.contains("or set HOLLOWCAST_"),
                    "{verb}: {refused:?}"
                );
            }
            assert_eq!(site.tail(), before, "{verb}");
            site.run(&OWNER, verb, rest).succeeds();
            let after = site.tail();
            assert!(after["entry"].as_u64() > before["entry"].as_u64(), "{verb}");
            let signature = json!({"key": site.key, "name": "owner", "trusted": true, "refusal": null});
            assert_eq!(after["signature"], signature, "{verb}");
        }
    }
}
