//! Lets the programs take turns.

use std::fs;
use std::thread::sleep;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use tempfile::TempDir;

use crate::figure::Figure;
use crate::pages::Pages;
use crate::program::{Column, Program, Reader};
use crate::turns::turns;
use crate::workload::{Question, Workload};

/// These first versions are not measured, so that Java can compile its code.
const WARM_UP_ROUNDS: u32 = 2;
/// The time after a refresh in which work in the background can end, so that it does not slow down the next program.
const PAUSE: Duration = Duration::from_millis(200);

/// All programs, and a folder for their files.
pub(crate) struct Contest {
    programs: Vec<Box<dyn Program>>,
    /// The positions of the programs, in the order of their turns in this round.
    order: Vec<usize>,
    folder: TempDir,
}

impl Contest {
    pub(crate) fn new(programs: Vec<Box<dyn Program>>) -> Result<Self> {
        Ok(Self { programs, order: Vec::new(), folder: tempfile::tempdir()? })
    }

    /// Returns the figures of each program, which publishes all records `beginnings` times and then changes them.
    pub(crate) fn run(
        mut self,
        workload: &mut Workload,
        beginnings: u32,
        rounds: u32,
    ) -> Result<Vec<Column>> {
        let movies = workload.movies();
        let (mut measured, mut ignored) = (self.columns(Pages::Warm(movies.len())), self.columns(Pages::Any));
        for beginning in 1..=beginnings {
            eprintln!("publishing all records, {beginning} of {beginnings}");
            let folder = self.folder.path().join(beginning.to_string());
            self.rotate(beginning, beginnings);
            self.each(&mut measured, |program, column| {
                let folder = folder.join(program.name());
                fs::create_dir_all(&folder)?;
                program.begin(&folder, &movies, column)
            })?;
            if beginning > 1 {
                fs::remove_dir_all(folder.with_file_name((beginning - 1).to_string()))?;
            }
        }
        for round in 1..=WARM_UP_ROUNDS + rounds {
            eprintln!("changing and reading, {round} of {}", WARM_UP_ROUNDS + rounds);
            let columns = if round > WARM_UP_ROUNDS { &mut measured } else { &mut ignored };
            let changes = workload.change();
            self.rotate(round, rounds);
            self.each(columns, |program, column| program.change(&changes, column).map(|()| sleep(PAUSE)))?;
            Question::ALL.into_iter().try_for_each(|kind| self.ask(workload, kind, columns))?;
        }
        Ok(measured)
    }

    /// Chooses the order of a round.
    fn rotate(&mut self, round: u32, rounds: u32) {
        self.order = turns(self.programs.len(), round, rounds).collect();
        self.order.sort_by_key(|at| self.programs[*at].is_follower());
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
        self.order.iter().try_for_each(|at| {
            let column = &mut columns[*at];
            step(&mut *self.programs[*at], column).context(column.name)
        })
    }

    fn columns(&self, pages: Pages) -> Vec<Column> {
        self.programs.iter().map(|program| Column { pages, ..Column::new(program.name()) }).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_programs_in_rust_give_the_right_answers() -> Result<()> {
        // Packed rows need a disk, and the usual folder for temporary files may be on tmpfs.
        let folder = tempfile::tempdir_in(std::env::current_exe()?.with_file_name(""))?;
        let contest = Contest { folder, ..Contest::new(crate::programs::Tools::default().rivals(true)?)? };
        let columns = contest.run(&mut Workload::new(2000), 2, 1)?;
        assert!(columns.iter().all(|column| column.median(Figure::Read(Question::Index)).is_some()));
        Ok(())
    }
}
