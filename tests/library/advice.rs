//! Advice stays apart from the facts of an error.

use hollowcast::advice::{Advice, Message, Term};
use hollowcast::producer::{Candidate, Check, Finding, Memory, ProducerError};
use hollowcast::tools::Refusal;
use hollowcast::{Error, ErrorKind, Operator, Producer, Store, Version};

use crate::support::cities::{add, schema};
use crate::support::documents::texts;

fn variant_names(advice: &Advice) -> String {
    format!("<{advice:?}>")
}

#[test]
fn advice_is_worded_inside_other_errors_and_facts_stay() {
    let inner = Message::new("the ") + Term::File + " --schema is empty: " + Advice::Schema;
    let source = Error::advising(ErrorKind::Corrupt, inner);
    let outer = Error::from(ProducerError::Unreadable { version: Version(2), source });
    let facts = "the newest version, 2, cannot be read: the";
    assert_eq!(
        outer.to_string(),
        format!(
            "{facts} file --schema is empty: pass --schema; accept a breaking change (`--accept-break`) to continue without it"
        )
    );
    assert_eq!(outer.message().advice().collect::<Vec<_>>(), [&Advice::Schema, &Advice::AcceptBreak]);

    let worded = outer.worded(variant_names);
    let expected =
        format!("{facts} <Term(File)> --schema is empty: <Schema>; <AcceptBreak> to continue without it");
    assert_eq!((worded.kind(), worded.to_string()), (ErrorKind::Corrupt, expected.clone()));
    assert!(matches!(worded.downcast_ref(), Some(ProducerError::Unreadable { .. })));

    let wrapped = Error::new(ErrorKind::Internal, worded);
    assert_eq!(wrapped.to_string(), expected);
    assert_eq!(wrapped.message().advice().count(), 2);
}

#[tokio::test]
async fn a_refusal_is_stored_in_the_wording_of_its_producer() {
    let dataset = Store::memory().dataset("places").unwrap();
    let finding = |_: &Candidate<'_>| vec![Finding::new("ask --allow-shrink").or(Advice::AllowShrink)];
    let producer = Producer::builder(&dataset, schema()).memory(Memory::Heap).wording(variant_names);
    let mut producer = producer.validator(Check::new("strict", finding)).start().await.unwrap();
    let error = producer.cycle(|writer| add(writer, &[(1, "Rome")])).await.unwrap_err();

    let reason = "strict: ask --allow-shrink, or <AllowShrink>";
    assert_eq!(Refusal::newest(&dataset, 1).await.unwrap()[0].reasons, [reason]);
    assert_eq!(
        error.worded(variant_names).to_string(),
        format!("the version was refused by validators:\n  {reason}")
    );
}

#[tokio::test]
async fn a_refused_rollout_has_advice_that_each_front_end_words() {
    let dataset = Store::memory().dataset("places").unwrap();
    let mut producer = Producer::builder(&dataset, schema()).memory(Memory::Heap).start().await.unwrap();
    producer.cycle(|writer| add(writer, &[(1, "Rome")])).await.unwrap();
    let mut operator = Operator::new(&dataset, "ada");
    let error = operator.start_rollout(None).await.unwrap_err();
    let text = |advice| format!("everyone has version 1, the newest; {advice} to start a rollout by hand");
    assert_eq!(error.to_string(), text("publish with `--hold-back`"));
    assert_eq!(error.worded(variant_names).to_string(), text("<PublishHeldBack>"));

    producer.cycle(|writer| add(writer, &[(2, "Oslo")])).await.unwrap();
    operator.pin("", Version(1), "a test").await.unwrap();
    let error = operator.start_rollout(None).await.unwrap_err();
    assert_eq!(error.message().advice().collect::<Vec<_>>(), [&Advice::UnpinWithPlan]);
}

/// A flag in the text of an error would reach users who cannot pass it.
#[test]
fn only_the_wording_of_the_command_line_names_its_flags() {
    // Flags of other programs, a note about a flag that only the command line has, the end of a whole command,
    // and that of a bucket's name.
    let allowed = [
        "--features",
        "--format env",
        "--profile",
        "--instance-id",
        "--http-put",
        "--now",
        "--above",
        "--x-s3",
    ];
    let mut found = Vec::new();
    for (path, text) in ["src", "records/src"].into_iter().flat_map(texts) {
        let name = path.display().to_string();
        if path.extension() != Some("rs".as_ref())
            || name.contains("test")
            || path.ends_with("command_line.rs")
            // It tells a reader what the publisher must do, whose front end is unknown.
            || path.ends_with("apparent.rs")
            // Only the command line promotes mirrors.
            || path.ends_with("mirror/error.rs")
        {
            continue;
        }
        let code = text.lines().take_while(|line| *line != "mod tests {");
        // Everyone can run a whole command.
        for line in code.filter(|line| !line.trim_start().starts_with("//") && !line.contains("hollowcast "))
        {
            let flags = line.match_indices("--").map(|(at, _)| &line[at..]);
            let mut flags = flags.filter(|flag| flag[2..].starts_with(char::is_lowercase));
            if flags.any(|flag| !allowed.iter().any(|allowed| flag.starts_with(allowed))) {
                found.push(format!("{name}: {}", line.trim()));
            }
        }
    }
    assert!(found.is_empty(), "use a variant of `Advice` instead of a flag: {found:#?}");
}

#[test]
fn the_columns_in_advice_are_quoted_for_a_shell() {
    let column = || "it's $5".to_owned();
    for advice in [
        Advice::ColumnAsText(column()),
        Advice::ExportAndWiden(column()),
        Advice::Omit(column()),
        Advice::Widen { column: column(), to: "Int64".to_owned() },
        Advice::Term(Term::Key { type_name: None, columns: vec![column()] }),
    ] {
        let text = hollowcast::advice::command_line(&advice);
        assert!(text.contains(r" 'it'\''s $5"), "{text}");
    }
}
