//! Errors of distributed builds.

use crate::advice::{Advice, Message};
use crate::error::{Classify, ErrorKind};
use crate::identifiers::Version;

#[derive(Debug, thiserror::Error)]
pub(super) enum BuildError {
    #[error(
        "the validation rule `{name}` needs all records at once, which no process of a distributed build has; \
         remove it, hold the version back, and check that on a consumer"
    )]
    WholeState { name: String },
    #[error(
        "type {type_name} has {records} records, and a type may have {most}; split it into several types"
    )]
    TooManyRecords { type_name: String, records: u64, most: u64 },
    #[error("type {type_name} cannot have {tasks} tasks; choose 1 to {most}")]
    Tasks { type_name: String, tasks: u32, most: u32 },
    #[error("type {type_name} has no input in this plan; give the driver an estimate of it")]
    NoInput { type_name: String },
    #[error("there is no task {number}; the plan has {tasks}, counted from 0")]
    NoTask { number: u32, tasks: u32 },
    #[error("these bytes are not a complete {what} of a distributed build; pass them on unchanged")]
    Malformed { what: &'static str },
    #[error(
        "the {what} comes from release {found}, and this is {own}; install the same release on all machines"
    )]
    Release { what: &'static str, found: String, own: &'static str },
    #[error("{}", Message::of(self))]
    Trust { is_signed: bool },
    #[error("the task has other rules than its plan, which has [{expected}]; give it those of the driver")]
    Rules { expected: String },
    #[error(
        "another producer has claimed the dataset since version {version} was planned; start the build again"
    )]
    Fenced { version: Version },
    #[error("the newest version is {found}, but the plan is for version {version}; plan the build again")]
    Outdated { version: Version, found: Version },
    #[error("there is no plan to commit; make one first")]
    NoPlan,
    #[error("the receipt of task {number} belongs to another plan; run the task with the newest plan")]
    OtherPlan { number: u32 },
    #[error("task {number} has two receipts; keep one for each task")]
    DoubleReceipt { number: u32 },
    #[error("task {number} has no receipt; run all {tasks} tasks, also those without records")]
    MissingReceipt { number: u32, tasks: u32 },
    #[error(
        "the ranges of type {type_name} that the tasks loaded do not add up to version {version}; verify the dataset"
    )]
    Parent { type_name: String, version: Version },
    #[error(
        "the input of type {type_name} changed when the tasks were repeated; read it from a source that stays the same"
    )]
    InputChanged { type_name: String },
    #[error(
        "keys of type {type_name} have the same hash under all key seeds that were tried; build the version again"
    )]
    Collision { type_name: String },
}

impl Classify for BuildError {
    fn kind(&self) -> ErrorKind {
        match self {
            Self::Fenced { .. } => ErrorKind::Fenced,
            Self::Outdated { .. } => ErrorKind::Conflict,
            Self::Parent { .. } => ErrorKind::Corrupt,
            _ => ErrorKind::Invalid,
        }
    }

    fn advised(&self) -> Option<Message> {
        match self {
            Self::Trust { is_signed: true } => Some(
                Message::new("the dataset is signed, and the task has no keys to check it; ")
                    + Advice::TrustFile,
            ),
            Self::Trust { is_signed: false } => Some(
                "the task checks signatures, and its driver does not; give both the same trust file".into(),
            ),
            _ => None,
        }
    }
}
