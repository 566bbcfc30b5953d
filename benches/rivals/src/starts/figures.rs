//! The table of the starts.

use hollowcast_measure::report::{Samples, digits};

use crate::command_line::BASELINE;
use crate::cost::Times;
use crate::form::Form;
use crate::table::{header, line};

/// The rows, each with its label and the samples of the plain form, the packed form and the baseline.
#[derive(Default)]
pub(crate) struct Figures(Vec<(String, [Option<Samples>; 3])>);

impl Figures {
    pub(super) fn add(&mut self, label: &str, column: usize, value: f64) {
        let at = self.0.iter().position(|(known, _)| known == label).unwrap_or_else(|| {
            self.0.push((label.to_owned(), Default::default()));
            self.0.len() - 1
        });
        self.0[at].1[column].get_or_insert_default().push(value);
    }

    pub(super) fn add_times(&mut self, label: &str, column: usize, times: Times) {
        self.add(&format!("{label}, ms"), column, 1e3 * times.elapsed.as_secs_f64());
        if !times.cpu.is_zero() {
            self.add(&format!("{label}, CPU ms"), column, 1e3 * times.cpu.as_secs_f64());
        }
    }

    /// Returns the medians, and their ratios to the baseline or else to the plain form.
    pub(crate) fn table(&self, has_baseline: bool) -> String {
        let mut names = Form::ALL.map(Form::name).to_vec();
        match has_baseline {
            true => names.extend([BASELINE, "plain ÷ baseline", "packed ÷ baseline"]),
            false => names.push("packed ÷ plain"),
        }
        let rows = self.0.iter().map(|(label, samples)| {
            let [plain, packed, baseline] = samples.each_ref().map(|all| all.as_ref().map(Samples::median));
            let ratio = |own: Option<f64>, other: Option<f64>| Some(own? / other?);
            let cells = match has_baseline {
                true => vec![plain, packed, baseline, ratio(plain, baseline), ratio(packed, baseline)],
                false => vec![plain, packed, ratio(packed, plain)],
            };
            line(label, cells.into_iter().map(|cell| cell.map_or("–".to_owned(), digits)).collect())
        });
        header(&names) + &rows.collect::<String>()
    }
}
