//! Lets the programs take turns.

use std::thread::sleep;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use tempfile::TempDir;

use crate::figure::Figure;
use crate::program::{Column, Program, Reader};
use crate::workload::{Question, Workload};

/// These first versions are not measured, so that Java can compile its code.
const WARM_UP_ROUNDS: u32 = 2;
/// The time after a refresh in which work in the background can end, so that it does not slow down the next program.
const PAUSE: Duration = Duration::from_millis(200);

/// All programs, and a folder for their files.
pub(crate) struct Contest {
    programs: Vec<Box<dyn Program>>,
    folder: TempDir,
}

impl Contest {
    pub(crate) fn new(programs: Vec<Box<dyn Program>>) -> Result<Self> {
        Ok(Self { programs, folder: tempfile::tempdir()? })
    }

    /// Returns the figures of each program, which publishes all records `beginnings` times and then changes them.
    pub(crate) fn run(
        mut self,
        workload: &mut Workload,
        beginnings: u32,
        rounds: u32,
    ) -> Result<Vec<Column>> {
        let (mut measured, mut ignored) = (self.empty_columns(), self.empty_columns());
        let movies = workload.movies();
        for beginning in 1..=beginnings {
            eprintln!("publishing all records, {beginning} of {beginnings}");
            let folder = self.folder.path().join(beginning.to_string());
            self.each(&mut measured, |program, column| {
                let folder = folder.join(program.name());
                std::fs::create_dir_all(&folder)?;
                program.begin(&folder, &movies, column)
            })?;
        }
        for round in 1..=WARM_UP_ROUNDS + rounds {
            eprintln!("changing and reading, {round} of {}", WARM_UP_ROUNDS + rounds);
            let columns = if round > WARM_UP_ROUNDS { &mut measured } else { &mut ignored };
            let changes = workload.change();
            self.each(columns, |program, column| program.change(&changes, column).map(|()| sleep(PAUSE)))?;
            Question::ALL.into_iter().try_for_each(|kind| self.ask(workload, kind, columns))?;
        }
        Ok(measured)
    }

    /// Measures a kind of question. Other questions of the kind come first, which map pages and fill caches.
    fn ask(&mut self, workload: &mut Workload, kind: Question, columns: &mut [Column]) -> Result<()> {
        let (others, questions) = (workload.questions(kind), workload.questions(kind));
        let expected = workload.answer(&questions).expect("the workload knows all answers").sum;
        self.each(columns, |program, column| {
            program.answer(&others)?;
            let Some(answer) = program.answer(&questions)? else { return Ok(()) };
            ensure!(answer.sum == expected, "{kind:?}: expected the sum {expected}, found {}", answer.sum);
            column.add(Figure::Read(kind), answer.time.as_nanos() as f64 / questions.records() as f64);
            if kind == Question::Scan
                && let Some(raw) = program.scan_raw_words()
            {
                ensure!(raw.sum == expected, "raw words: expected the sum {expected}, found {}", raw.sum);
                column.add(Figure::RawScan, raw.time.as_nanos() as f64 / questions.records() as f64);
            }
            if let Some((figure, bytes)) = Figure::allocation(kind).zip(answer.allocated_bytes) {
                column.add(figure, bytes as f64 / questions.records() as f64);
            }
            Ok(())
        })
    }

    fn each(
        &mut self,
        columns: &mut [Column],
        step: impl Fn(&mut dyn Program, &mut Column) -> Result<()>,
    ) -> Result<()> {
        let mut turns = self.programs.iter_mut().zip(columns);
        turns.try_for_each(|(program, column)| step(&mut **program, column).context(column.name))
    }

    fn empty_columns(&self) -> Vec<Column> {
        self.programs.iter().map(|program| Column::new(program.name())).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_programs_in_rust_give_the_right_answers() -> Result<()> {
        let columns = Contest::new(crate::programs::Tools::default().rivals(true)?)?.run(
            &mut Workload::new(2000),
            2,
            1,
        )?;
        assert!(columns.iter().all(|column| column.median(Figure::Read(Question::Index)).is_some()));
        Ok(())
    }
}
