//! Merges sorted batches in rounds. A round takes the next keys from all batches, and holds only their ranks and places, however long the keys are
//! and however many rows they have.

use rayon::prelude::*;

use super::error::Problem;
use super::order::{Batches, Ranked, place};
use super::output::Output;
use crate::format::sections::index::{Groups, KeyOrder};
use crate::segment::Words;

/// The number of rounds that are sorted side by side, while as many earlier ones are written.
const ROUNDS_AT_ONCE: usize = 4;
/// The fewest groups that are read ahead in each batch. With fewer, a round among many batches would find hardly any keys.
const FEWEST_AHEAD: usize = 4;

/// Writes the groups of all `batches` in order, about `round_keys` at a time.
pub(super) fn merge(
    batches: Batches<'_>,
    order: KeyOrder,
    round_keys: usize,
    output: &mut Output,
) -> Result<(), Problem> {
    let cursors = batches.0.iter().copied().map(Groups).enumerate();
    let cursors = cursors.map(|(batch, rest)| Cursor { batch, rest, ahead: Vec::new() }).collect();
    let mut rounds = Rounds { batches, order, round_keys, cursors, scratch: Default::default() };
    let (mut sorted, mut next) = <([Words; ROUNDS_AT_ONCE], [Words; ROUNDS_AT_ONCE])>::default();
    rounds.sort_into(&mut sorted);
    loop {
        let mut write = || {
            sorted.iter().try_for_each(|round| {
                batches.join(bytemuck::cast_slice(&round[..]), output);
                output.end_round()
            })
        };
        if rounds.cursors.is_empty() {
            return write();
        }
        rayon::join(write, || rounds.sort_into(&mut next)).0?;
        std::mem::swap(&mut sorted, &mut next);
    }
}

struct Rounds<'b> {
    batches: Batches<'b>,
    order: KeyOrder,
    round_keys: usize,
    /// Those of the batches that have groups left.
    cursors: Vec<Cursor<'b>>,
    scratch: [Words; ROUNDS_AT_ONCE],
}

struct Cursor<'b> {
    batch: usize,
    /// The next groups.
    ahead: Vec<Ranked>,
    /// The groups after these.
    rest: Groups<'b>,
}

impl Rounds<'_> {
    fn sort_into(&mut self, rounds: &mut [Words]) {
        for round in &mut *rounds {
            self.take(round);
        }
        let (batches, filled) = (self.batches, rounds.iter().take_while(|round| !round.is_empty()).count());
        let (order, rounds) = (self.order, rounds[..filled].par_iter_mut().zip(&mut self.scratch[..]));
        rounds.for_each(|(round, scratch)| {
            batches.sort(order, bytemuck::cast_slice_mut(&mut round[..]), scratch);
        });
    }

    /// Fills `round` with the groups up to the highest key to which all batches have been read.
    fn take(&mut self, round: &mut Words) {
        let (batches, wanted) = (self.batches, FEWEST_AHEAD.max(self.round_keys / self.cursors.len().max(1)));
        for Cursor { batch, ahead, rest } in &mut self.cursors {
            while ahead.len() < wanted
                && let (left, Some(group)) = (rest.0.len(), rest.next())
            {
                ahead.push([self.order.rank(group.key), place(*batch, batches.0[*batch].len() - left)]);
            }
        }
        let unread = self.cursors.iter().filter(|cursor| !cursor.rest.0.is_empty());
        let ends = unread.filter_map(|cursor| cursor.ahead.last().copied());
        let end = ends.min_by(|left, right| batches.compare(*left, *right));
        round.reset(2 * self.cursors.iter().map(|cursor| cursor.ahead.len()).sum::<usize>());
        self.cursors.retain_mut(|Cursor { ahead, rest, .. }| {
            let is_due = |ranked: &Ranked| end.is_none_or(|end| batches.compare(*ranked, end).is_le());
            let due = ahead.partition_point(is_due);
            round.extend_from_slice(ahead[..due].as_flattened());
            ahead.drain(..due);
            !(ahead.is_empty() && rest.0.is_empty())
        });
    }
}
