//! Why a publish was refused, as a short list.

use std::collections::HashSet;

use maud::{Html, html};

use crate::read::answers::Refusal;

/// The number of reasons that a notice shows without a click.
const SHOWN: usize = 3;

/// Shows the first reasons, and folds the others away.
pub(super) fn notice(refusal: &Refusal) -> Html {
    let reasons = distinct_reasons(refusal);
    let (first, others) = reasons.split_at(reasons.len().min(SHOWN));
    html! {
        p { "A publish by " bdi { (refusal.writer) } " was refused:" }
        (list(first))
        @if !others.is_empty() { details { summary { (others.len()) " more" } (list(others)) } }
    }
}

/// Folds all reasons away, because the notice and the events of other attempts often have the same ones.
pub(super) fn event(refusal: &Refusal) -> Html {
    html! { details { summary { span.alert { "Publish refused" } } (list(&distinct_reasons(refusal))) } }
}

fn distinct_reasons(refusal: &Refusal) -> Vec<&String> {
    let mut seen = HashSet::new();
    refusal.reasons.iter().filter(|reason| seen.insert(*reason)).collect()
}

fn list(reasons: &[&String]) -> Html {
    html! { ul.reasons { @for reason in reasons { li { (super::text::message(reason)) } } } }
}

#[cfg(test)]
mod tests {
    use std::time::UNIX_EPOCH;

    use super::*;

    #[test]
    fn a_notice_shows_three_distinct_reasons() {
        let refusal = Refusal {
            at: UNIX_EPOCH.into(),
            writer: "importer".to_owned(),
            message: String::new(),
            reasons: ["price", "stock", "price", "title", "weight"].map(str::to_owned).into(),
        };
        let html = notice(&refusal).into_string();
        let (open, folded) = html.split_once("<details>").unwrap();
        assert_eq!(
            ["price", "stock", "title", "weight"].map(|word| open.matches(word).count()),
            [1, 1, 1, 0]
        );
        assert!(folded.contains("1 more") && folded.contains("weight"), "{html}");
    }
}
