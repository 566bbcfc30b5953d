//! The chart of versions. The table below it says the same in numbers.

use maud::{Html, html};

use super::counts;
use super::subject::Subject;
use super::words::number;
use crate::read::answers::{ChangeCounts, VersionSummary};

/// With fewer versions, columns stay as narrow as with this number.
const FEWEST_COLUMNS: usize = 12;
/// Heights in pixels. The y axis points down.
const TALLEST: [f64; 3] = [22.0, 34.0, 34.0];
const LINES: [u32; 3] = [64, 134, 184];
const HEIGHT: u32 = 208;

/// The changes of a version, and the bytes that readers fetched for it.
struct Column<'a> {
    version: &'a VersionSummary,
    changes: ChangeCounts,
    sent: u64,
}

/// Shows what each version did. The first version, which added everything, would dwarf all others, so it has no bars. Alone it has no chart.
pub(super) fn of(subject: &Subject, versions: &[VersionSummary]) -> Html {
    let columns: Vec<_> = versions.iter().rev().map(Column::new).collect();
    if columns.iter().all(|column| column.sent == 0) {
        return html! {};
    }
    let largest = |amount: fn(&Column<'_>) -> u64| columns.iter().map(amount).max().unwrap_or(0);
    let scale = [
        largest(|column| column.changes.added.max(column.changes.removed)),
        largest(|column| column.changes.changed),
        largest(|column| column.sent),
    ];
    html! {
        figure.chart aria-labelledby="chart-says" {
            ul aria-hidden="true" {
                @for (class, name) in
                    [("added", "Added"), ("removed", "Removed"), ("changed", "Changed"), ("soft", "Sent")]
                { li.(class) { (name) } }
            }
            svg aria-hidden="true" height=(HEIGHT) {
                @let width = 100.0 / columns.len().max(FEWEST_COLUMNS) as f64;
                @for (index, column) in columns.iter().enumerate() {
                    (column.draw(subject, index, width, scale, columns.len()))
                }
                @for y in LINES { line.axis x1="0" x2="100%" y1={ (y) ".5" } y2={ (y) ".5" } {} }
                (ways_back(&columns, width))
            }
            figcaption id="chart-says" {
                "The records that each version added, removed and changed, and the bytes sent to consumers, on a logarithmic scale."
            }
        }
    }
}

impl<'a> Column<'a> {
    fn new(version: &'a VersionSummary) -> Self {
        let is_first = version.version == 1 || version.delta_bytes.is_none();
        let changes = if is_first { None } else { counts::of_version(version) };
        Self { version, changes: changes.unwrap_or_default(), sent: version.delta_bytes.unwrap_or(0) }
    }

    fn draw(&self, subject: &Subject, index: usize, width: f64, scale: [u64; 3], columns: usize) -> Html {
        let number = self.version.version;
        let left = index as f64 * width;
        let address = subject.changes_of(number).unwrap_or_else(|| subject.address(&[]));
        let is_current = subject.dataset.current.as_ref().is_some_and(|current| current.version == number);
        // Numbers of many versions would overlap: every second one on a telephone, every fifth one if there are many.
        let has_number = is_current || columns <= 25 || number.is_multiple_of(5);
        let is_even = index % 2 != columns % 2;
        let bar = |class: &str, band: usize, amount: u64, is_below: bool| {
            let height = height(amount, scale[band], TALLEST[band]);
            let (top, edge) = match is_below {
                true => (LINES[band] + 2, LINES[band] + height),
                false => (LINES[band] - height, LINES[band] - height),
            };
            let (x, width) = (percent(left + width * 0.12), percent(width * 0.76));
            html! {
                @if height > 0 {
                    rect.body.(class) x=(x) width=(width) y=(top) height=(height) {}
                    rect.(class) x=(x) width=(width) y=(edge) height="2" {}
                }
            }
        };
        html! {
            a href=(address) tabindex="-1" {
                title { (self.told()) }
                rect.hit x=(percent(left)) width=(percent(width)) y="24" height=(HEIGHT - 24) {}
                (bar("added", 0, self.changes.added, false))
                (bar("removed", 0, self.changes.removed, true))
                (bar("changed", 1, self.changes.changed, false))
                (bar("sent", 2, self.sent, false))
                @if has_number {
                    text.now[is_current].odd[!is_even && !is_current] x=(percent(left + width / 2.0)) y=(HEIGHT - 6) { (number) }
                }
            }
        }
    }

    fn told(&self) -> String {
        let changes = counts::of_version(self.version).unwrap_or_default();
        let [added, removed, changed] = [changes.added, changes.removed, changes.changed].map(number);
        format!("Version {}: {added} added, {removed} removed, {changed} changed", self.version.version)
    }
}

/// Draws a bracket from each version that restored an older one to that version.
fn ways_back(columns: &[Column<'_>], width: f64) -> Html {
    let find = |number: u64| columns.iter().position(|column| column.version.version == number);
    let middle = |index: usize| (index as f64 + 0.5) * width;
    let ways = columns.iter().enumerate().filter_map(|(to, column)| {
        let restored = column.version.restores?;
        Some((middle(find(restored)?), middle(to), restored))
    });
    html! {
        @for (from, to, restored) in ways {
            g.back {
                @for (x1, x2, y2) in [(from, to, 18), (from, from, 28), (to, to, 28)] {
                    line x1=(percent(x1)) x2=(percent(x2)) y1="18" y2=(y2) {}
                }
                text x=(percent(f64::midpoint(from, to))) y="12" { "back to " (restored) }
            }
        }
    }
}

fn height(amount: u64, largest: u64, tallest: f64) -> u32 {
    let logarithm = |amount: u64| (amount as f64).ln_1p();
    match amount {
        0 => 0,
        _ => (tallest * logarithm(amount) / logarithm(largest)).max(2.0) as u32,
    }
}

fn percent(value: f64) -> String {
    format!("{value:.2}%")
}
