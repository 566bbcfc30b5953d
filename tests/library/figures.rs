//! `make rivals` rewrites the tables on performance, but neither their summary nor the README.

use crate::support::documents::rows;

const PERFORMANCE: &str = include_str!("../../docs/performance.md");
const EVERYDAY_READS: &str = "everyday-reads";

/// Returns the cells of the first row that contains `text`.
fn measured_row(text: &str) -> Vec<&'static str> {
    let row = PERFORMANCE.lines().find(|line| line.contains(text));
    row.unwrap_or_else(|| panic!("no row contains {text}")).split('|').skip(1).map(str::trim).collect()
}

/// Returns a figure from the table of the movies.
fn movies_figure(anchor: &str, program: &str) -> &'static str {
    let column = measured_row(" rkyv |").iter().position(|name| *name == program).unwrap();
    first_number(measured_row(&format!("<a id=\"{anchor}\">"))[column])
}

fn first_number(cell: &str) -> &str {
    cell.trim_matches('*').split(' ').next().unwrap()
}

/// Takes two cells with a time for each dataset, and returns the times of the dataset where we do worst.
fn worst_pair(own: &'static str, rival: &'static str) -> (&'static str, &'static str) {
    let ratio = |pair: (&str, &str)| pair.0.parse::<f64>().unwrap() / pair.1.parse::<f64>().unwrap();
    own.split(" / ").zip(rival.split(" / ")).max_by(|a, b| ratio(*a).total_cmp(&ratio(*b))).unwrap()
}

/// Returns the text and the anchor of a link.
fn split_link(link: &str) -> (&str, &str) {
    let (text, target) = link.trim_matches(['[', ')']).split_once("](").unwrap();
    (text, target.split_once('#').unwrap().1)
}

#[test]
fn the_figures_in_the_readme_are_those_that_were_measured() {
    for row in rows(include_str!("../../README.md"), "| | Hollowcast | Netflix Hollow | SQLite |") {
        let (_, anchor) = split_link(row[0]);
        if anchor == EVERYDAY_READS {
            let measured = measured_row("| Java, 3 fields | Hollow |");
            assert_eq!((first_number(row[1]), first_number(row[2])), worst_pair(measured[2], measured[3]));
            continue;
        }
        let measured = ["Hollowcast", "Netflix Hollow", "SQLite"].map(|name| movies_figure(anchor, name));
        assert_eq!([row[1], row[2], row[3]].map(first_number), measured);
    }
}

#[test]
fn the_summary_has_the_ratios_that_were_measured() {
    for row in rows(PERFORMANCE, "| work | rival | Hollowcast ÷ rival |") {
        let (work, anchor) = split_link(row[0]);
        if anchor == EVERYDAY_READS {
            let rival = row[1].trim_start_matches("Netflix ");
            assert_eq!(row[2], measured_row(&format!("| {work} | {rival} |"))[4], "{work}");
            continue;
        }
        let figures = match anchor {
            // The average start, and SQLite's.
            "snapshot-cycle" => [3, 1].map(|at| first_number(measured_row("| movies, from a folder ")[at])),
            _ => ["Hollowcast", row[1]].map(|program| movies_figure(anchor, program)),
        };
        let [own, rival] = figures.map(|figure| figure.parse::<f64>().unwrap());
        let ratio = own / rival;
        let expected = if ratio > 1.0 { format!("**{ratio:.1}**") } else { format!("{ratio:.2}") };
        assert_eq!(row[2], expected, "{work}");
    }
}
