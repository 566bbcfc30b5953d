//! The programs that the processes run. They use the library as any application does, and tell the judge each answer.

mod consumer;
mod controller;
mod operator;
mod producer;
mod upkeep;

use futures::FutureExt;
use futures::future::LocalBoxFuture;

pub(crate) use operator::{release_everyone, release_newest};

use crate::process::Process;

/// A program.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Role {
    Producer,
    Consumer,
    Operator,
    Controller,
    Upkeep,
}

impl Role {
    /// The number of hosts that run each program.
    pub(crate) const HOSTS: [(Self, usize); 5] = [
        (Self::Producer, 3),
        (Self::Consumer, 8),
        (Self::Operator, 2),
        (Self::Controller, 2),
        (Self::Upkeep, 2),
    ];

    /// Runs the program until it ends by itself.
    pub(crate) fn play(self, process: &Process) -> LocalBoxFuture<'_, ()> {
        match self {
            Self::Producer => producer::play(process).boxed_local(),
            Self::Consumer => consumer::play(process).boxed_local(),
            Self::Operator => operator::play(process).boxed_local(),
            Self::Controller => controller::play(process).boxed_local(),
            Self::Upkeep => upkeep::play(process).boxed_local(),
        }
    }
}
