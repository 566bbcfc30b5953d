//! The order in which programs take turns.

/// Returns the positions of `count` programs in their order of a round. The first place moves evenly through
/// all of them in `rounds` rounds, so that no program always comes early or late.
pub(crate) fn turns(count: usize, round: u32, rounds: u32) -> impl Iterator<Item = usize> {
    let first = round as usize * count.div_ceil(rounds as usize);
    (first..first + count).map(move |at| at % count)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_place_moves() {
        let orders = |count, rounds| -> Vec<Vec<_>> {
            (0..rounds).map(|round| turns(count, round, rounds).collect()).collect()
        };
        assert_eq!(orders(6, 3), [[0, 1, 2, 3, 4, 5], [2, 3, 4, 5, 0, 1], [4, 5, 0, 1, 2, 3]]);
        assert_eq!(orders(2, 3), [[0, 1], [1, 0], [0, 1]]);
    }
}
