//! Metrics as values, and in the text format of Prometheus.

use std::collections::HashSet;

use super::METRICS;

/// A metric with its samples.
#[derive(Clone, Debug, PartialEq)]
pub struct Family {
    /// The name of the metric.
    pub name: &'static str,
    /// `gauge`, `counter` or `histogram`.
    pub kind: &'static str,
    /// Its meaning, in one line.
    pub help: &'static str,
    /// There is at least one.
    pub samples: Vec<Sample>,
}

impl Family {
    /// Returns the metrics that have some of these samples.
    #[must_use]
    pub fn group(mut samples: Vec<Sample>) -> Vec<Self> {
        let families = METRICS.into_iter().map(|(name, kind, _, help)| {
            let is_own = |sample: &mut Sample| {
                sample.name == name || kind == "histogram" && sample.name.starts_with(name)
            };
            Self { name, kind, help, samples: samples.extract_if(.., is_own).collect() }
        });
        families.filter(|family| !family.samples.is_empty()).collect()
    }
}

/// The value of one series.
#[derive(Clone, Debug, PartialEq)]
pub struct Sample {
    /// The name of its family; in a histogram, with the ending `_bucket`, `_sum` or `_count`.
    pub name: String,
    /// Names and values.
    pub labels: Vec<(&'static str, String)>,
    /// A finite number.
    pub value: f64,
}

pub(super) fn text(families: impl IntoIterator<Item = Family>) -> String {
    let (mut parts, mut seen) = (Vec::<(&str, String)>::new(), HashSet::new());
    for Family { name, kind, help, samples } in families {
        let at = parts.iter().position(|(known, _)| *known == name).unwrap_or_else(|| {
            parts.push((name, format!("# HELP {name} {help}\n# TYPE {name} {kind}\n")));
            parts.len() - 1
        });
        for Sample { name, labels, value } in samples {
            let escaped = |text: &str| text.replace('\\', r"\\").replace('"', "\\\"").replace('\n', r"\n");
            let labels: Vec<_> =
                labels.iter().map(|(label, text)| format!("{label}=\"{}\"", escaped(text))).collect();
            let series = if labels.is_empty() { name } else { format!("{name}{{{}}}", labels.join(",")) };
            if seen.insert(series.clone()) {
                parts[at].1 += &format!("{series} {value}\n");
            }
        }
    }
    parts.into_iter().map(|(_, lines)| lines).collect()
}
