//! Moves a state between random versions, by every kind of route.

use std::sync::Arc;

use hollowcast::consumer::Memory;
use hollowcast::internal::loader::{Loaded, VersionLoader};
use hollowcast::operator::LogEntry;
use hollowcast::{Dataset, State};

use super::breaks::crosses_break;
use super::choices::Choices;
use super::content::{KnownVersion, any_readable};
use super::editions::Editions;
use super::tally::Tally;

/// The routes that a move may take.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Routes {
    /// The shortest route.
    Any,
    /// Only deltas or reverse deltas.
    Deltas,
    /// A snapshot, and deltas after it.
    Snapshot,
}

/// Moves a state, and holds some of the states before.
pub(crate) struct Mover {
    name: &'static str,
    loader: VersionLoader,
    loaded: Option<Loaded>,
    /// Older states, with the places of their versions.
    kept: Vec<(Arc<State>, usize)>,
}

/// What a move needs to know about the chain.
pub(crate) struct Context<'m> {
    pub(crate) entry: &'m LogEntry,
    pub(crate) versions: &'m [KnownVersion],
    pub(crate) editions: &'m Editions,
}

impl Context<'_> {
    /// Place of the oldest version that is kept.
    pub(crate) fn oldest(&self) -> usize {
        self.entry.floor.0.saturating_sub(1) as usize
    }
}

/// Most older states that are held.
const KEPT: usize = 3;

impl Mover {
    /// Moves states of `dataset` in this memory mode. Messages call it `name`.
    pub(crate) fn new(name: &'static str, dataset: &Dataset, memory: &Memory) -> Self {
        let loader = VersionLoader::open(dataset, memory).expect("the memory is opened");
        Self { name, loader, loaded: None, kept: Vec::new() }
    }

    /// Place of the version of the current state.
    pub(crate) fn place(&self) -> Option<usize> {
        self.loaded.as_ref().map(|loaded| loaded.state.version().0 as usize - 1)
    }

    /// Moves to the version at `place`, and checks the state.
    pub(crate) async fn move_to(
        &mut self,
        context: &Context<'_>,
        place: usize,
        routes: Routes,
        tally: &mut Tally,
    ) {
        let from = self.place();
        // No delta leads away from a deleted version, or over a break.
        let is_lost = from.is_some_and(|from| context.versions[from].number < context.entry.floor.0);
        let crosses = from.is_some_and(|from| crosses_break(context.versions, from, place));
        let routes = if is_lost || crosses { Routes::Snapshot } else { routes };
        if from == Some(place) && routes != Routes::Snapshot {
            return;
        }
        let target = &context.versions[place];
        let current = self.loaded.as_ref().filter(|_| routes != Routes::Snapshot);
        let mut entry = context.entry.clone();
        if routes == Routes::Deltas && current.is_some() {
            entry.snapshots.clear();
        }
        let moved = self.loader.move_to(current, &entry, &target.reference).await;
        let moved = moved
            .unwrap_or_else(|error| panic!("{} from {from:?} to {place}, {routes:?}: {error}", self.name));
        assert!(moved.refused.is_empty(), "{:?}", moved.refused);
        let route = moved.route.name();
        match (routes, from) {
            (Routes::Deltas, Some(from)) if from < place => assert_eq!(route, "delta"),
            (Routes::Deltas, Some(_)) => assert_eq!(route, "reverse delta"),
            (Routes::Snapshot, _) | (_, None) => assert_eq!(route, "snapshot"),
            (Routes::Any, Some(_)) => (),
        }
        context.editions.check(&moved.loaded.state, target, &format!("{route}, {}", self.name));
        tally.count(route);
        if crosses {
            tally.count("moved over a break");
        }
        if let Some(left) = self.loaded.replace(moved.loaded) {
            self.kept.push((left.state, from.expect("there was a state")));
        }
    }

    /// Moves to a random version, and checks that an older state has not changed.
    pub(crate) async fn move_randomly(
        &mut self,
        context: &Context<'_>,
        choices: &mut Choices,
        tally: &mut Tally,
    ) {
        let place =
            any_readable(context.versions, context.oldest(), choices).expect("the newest can be read");
        let routes =
            *choices.pick(&[Routes::Any, Routes::Any, Routes::Deltas, Routes::Deltas, Routes::Snapshot]);
        self.move_to(context, place, routes, tally).await;
        while self.kept.len() > KEPT {
            self.kept.swap_remove(choices.below(self.kept.len()));
        }
        if !self.kept.is_empty() {
            let (state, place) = choices.pick(&self.kept);
            context.editions.check(state, &context.versions[*place], "staying");
        }
    }
}
