//! Tells a visitor who searches for a key that an earlier version has removed its record.

use std::time::{Duration, Instant};

use maud::{Html, html};

use super::visit::Visit;
use super::{PATIENCE, text};
use crate::read::View;
use crate::read::answers::{Change, RecordPage};

/// How long the history is searched if the page has nothing else to show.
const PATIENCE_WITHOUT_MATCHES: Duration = Duration::from_secs(1);

/// Looks the text of a search up in the history, if it may be a key that the version lacks.
pub(super) async fn notice(visit: &Visit, view: &View, found: &RecordPage) -> Html {
    let Visit { subject, parameters, names, .. } = visit;
    let (type_name, key, has_matches) = (&names.type_name, parameters.q.trim(), !found.records.is_empty());
    let is_filter = has_matches && key.contains([' ', '=', '<', '>']);
    let is_missing = !key.is_empty() && !is_filter && matches!(view.record(type_name, key), Ok(None));
    let (Ok(followed), true, None) = (visit.dataset.with_history(), is_missing, &parameters.after) else {
        return html! {};
    };
    let patience = if has_matches { PATIENCE } else { PATIENCE_WITHOUT_MATCHES };
    let Ok(history) = followed.history(type_name, key, Instant::now() + patience).await else {
        return html! {};
    };
    let address = subject.record(type_name, key).with("history", Some("all"));
    let last = history.changes.iter().find(|change| change.version <= view.version());
    html! {
        @if let Some(last) = last.filter(|last| matches!(last.change, Change::Removed { .. })) {
            div.notice.removed {
                p { span.key { bdi { (text::cut(key, 60)) } } ": Removed in version " (last.version) "." }
                p { a href=(address) { "See its last values" } }
            }
        } @else if !has_matches && !history.is_complete {
            p { a href=(address) { "Look for this key in other versions" } }
        }
    }
}
