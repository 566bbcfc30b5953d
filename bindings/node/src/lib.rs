//! The addon of the package for Node.js. `lib/addon.js` describes its functions.
//!
//! This crate is internal, and promises no stable API.
//!
//! JavaScript names states, cursors and consumers by numbers, so no mistake of it reaches freed memory. Lookups run on its
//! thread. All else runs on the threads of the addon, which leave their results in a mailbox.

#![deny(unsafe_code)]

mod changes;
mod consumers;
mod cursors;
mod description;
mod exports;
mod failure;
mod indexes;
mod keys;
mod mailbox;
mod metrics;
mod options;
mod projections;
mod shortage;
mod states;
mod tape;
mod terms;
mod threads;
mod values;

use std::cell::RefCell;
use std::collections::VecDeque;
use std::sync::Arc;

use exports::Function;
use mailbox::{Doorbell, Mailbox};

/// All that one thread of JavaScript has opened.
struct Addon {
    /// Dropped first, so that they leave the fleet before a test in the mailbox counts as passed.
    consumers: RefCell<consumers::Consumers>,
    mailbox: Arc<Mailbox>,
    states: RefCell<states::States>,
    cursors: RefCell<cursors::Cursors>,
    projections: RefCell<projections::Projections>,
    tapes: tape::Tapes,
    shared_key: keys::SharedKey,
    /// The consumers that wait for a garbage collection, the earliest first.
    shortages: RefCell<VecDeque<shortage::Wait>>,
}

impl Addon {
    fn new(doorbell: Doorbell, tapes: tape::Tapes, shared_key: keys::SharedKey) -> Self {
        let mailbox = Arc::new(Mailbox::new(doorbell));
        shortage::add_thread(&mailbox);
        hollowcast::internal::warnings::collect(shortage::wake_first_thread);
        Self {
            mailbox,
            shortages: RefCell::default(),
            consumers: RefCell::default(),
            states: RefCell::default(),
            cursors: RefCell::default(),
            projections: RefCell::default(),
            tapes,
            shared_key,
        }
    }
}

const FUNCTIONS: &[(&str, Function)] = &[
    ("request", consumers::request),
    ("cancel", consumers::cancel),
    ("events", consumers::events),
    ("answer", consumers::answer),
    ("current", consumers::current),
    ("status", consumers::status),
    ("reportProblem", consumers::report_problem),
    ("keepAlive", consumers::keep_alive),
    ("expectEnd", consumers::expect_end),
    ("exit", consumers::exit),
    ("metrics", metrics::metrics),
    ("metricsText", metrics::text),
    ("collected", shortage::collected),
    ("project", projections::project),
    ("releaseProjection", projections::release),
    ("nameFields", states::name_fields),
    ("read", states::read),
    ("readField", states::read_field),
    ("has", states::has),
    ("partOf", states::part_of),
    ("spellAddress", keys::spell_address),
    ("first", indexes::first),
    ("release", states::release),
    ("adjustMemory", states::adjust_memory),
    ("scan", cursors::scan),
    ("find", indexes::find),
    ("startingWith", indexes::starting_with),
    ("range", indexes::range),
    ("search", cursors::search),
    ("count", cursors::count),
    ("changes", cursors::changes),
    ("next", cursors::next),
    ("end", cursors::end),
];
