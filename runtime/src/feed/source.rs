//! What a feed asks of its source.

use std::fmt::Display;
use std::time::Duration;

use anyhow::Result;
use futures::stream::BoxStream;
use hollowcast::internal::format::Tags;
use hollowcast::internal::unfilled::FieldsByType;
use hollowcast::producer::{ChangeWriter, Writer};
use hollowcast::{Schema, State};

/// A source that can copy all its records, and stream the changes after a position.
///
/// After an error, the feed pauses and begins again with [`resume`](Self::resume). After a [`hollowcast::Error`] of the kind `Conflict`, it also
/// gives up the dataset and stands by. Each future may be dropped before it ends.
///
/// With [`Safeguards`](super::Safeguards), an error of the kind `Invalid` in a copy, a description or a change refuses the version.
pub trait ChangeSource: Send + Sync {
    /// The source in the error that other producers get: "a key-value store feeds this dataset".
    const NAME: &'static str;

    /// A place in the stream of changes.
    type Position: Clone + Display + Send + Sync;
    /// A record of a copy.
    type Record: Send;
    /// A record that was written or deleted.
    type Change: Send + Sync;

    /// Fails unless this source could continue the dataset. Only then does the feed stand by, because it would otherwise keep the dataset from
    /// one that can. `newest` is the result of loading the newest version.
    fn admit(
        &mut self,
        newest: hollowcast::Result<Option<&State>>,
    ) -> impl Future<Output = Result<()>> + Send;

    /// Returns the position in the tags of the newest version, or `None` for a copy if there is any doubt that changes from there are enough.
    ///
    /// It must fail for a version that a copy may not replace. One that cannot be read has no tags.
    fn resume(
        &mut self,
        newest: Option<&State>,
    ) -> impl Future<Output = Result<Option<Self::Position>>> + Send;

    /// Returns whether snapshots have packed rows, for a feed without safeguards. Default: the dataset decides.
    fn packed_snapshots(&self) -> Option<bool> {
        None
    }

    /// Returns the age at which a copy is repeated, to repair what the changes have missed. Default: none.
    fn copy_every(&self) -> Option<Duration> {
        None
    }

    /// Prepares the copy of [`copy_every`](Self::copy_every), while the changes are still followed. `committed` is the position of the newest
    /// version. After an error other than [`CopyAgain`], the changes go on and the copy is postponed. Default: the copy begins at once.
    fn prepare_copy(
        &mut self,
        _committed: &Self::Position,
    ) -> impl Future<Output = Result<Preparation>> + Send {
        std::future::ready(Ok(Preparation::Ahead))
    }

    /// Begins to read all records.
    fn copy(&mut self) -> impl Future<Output = Result<FullCopy<Self>>> + Send;

    /// Streams the changes after a position, without end. It fails with [`CopyAgain`] if they are lost.
    fn follow(&mut self, after: &Self::Position) -> BoxStream<'static, Result<Batch<Self>>>;

    /// Describes the version that follows `parent` and reaches `position`, by `changes` or else by a copy.
    fn describe(
        &mut self,
        parent: &State,
        position: &Self::Position,
        changes: &[Self::Change],
    ) -> impl Future<Output = Result<Description>> + Send;

    /// Learns which fields the parent of the next description does not fill, so that a loss is accepted only once.
    fn set_unfilled_fields(&mut self, _unfilled: FieldsByType) {}

    /// Returns the fields in the schema that was described last for which the source has no column. Default: none.
    fn lacking_fields(&self) -> FieldsByType {
        FieldsByType::default()
    }

    /// Adds a page of a copy to the version that was described last.
    fn write_records(&self, writer: &Writer, records: &[Self::Record]) -> hollowcast::Result<()>;

    /// Applies changes, in their order, to the version that was described last. Refused ones come again. The cause of an error may be [`CopyAgain`].
    fn write_changes(&self, writer: &ChangeWriter, changes: &[Self::Change]) -> hollowcast::Result<()>;

    /// Learns that a committed version has reached `position`, so that earlier changes are not needed again. An idle feed repeats this each second.
    fn acknowledge(&mut self, position: &Self::Position) -> impl Future<Output = Result<()>> + Send;
}

/// How far a source has prepared a routine copy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Preparation {
    /// The copy has to wait. The feed publishes further changes, and asks again before each version.
    Waiting,
    /// The copy can begin. It may contain later changes than the newest version.
    Ahead,
    /// The copy has a position, at which the next stream of [`follow`](ChangeSource::follow) ends. The feed publishes these changes first, so
    /// whatever the copy changes then was missed.
    Positioned,
}

/// All records of a source at one position.
pub struct FullCopy<S: ChangeSource + ?Sized> {
    /// The records contain all changes up to here, and no others.
    pub position: S::Position,
    /// The message of the version.
    pub message: String,
    /// The records, each key once. The pages pass through memory one by one.
    pub pages: BoxStream<'static, Result<Vec<S::Record>>>,
}

/// Changes that become part of the same version.
pub struct Batch<S: ChangeSource + ?Sized> {
    /// The changes in their order.
    pub changes: Vec<S::Change>,
    /// The position after them.
    pub position: S::Position,
    /// The memory that they take.
    pub bytes: usize,
    /// The number of writes since the batch before, also those that the dataset leaves out. Without any, the batch is only a sign of life.
    pub writes: u64,
    /// The number of further writes that the source knows of.
    pub behind: u64,
}

/// A version without its records.
pub struct Description {
    /// Its types. A copy drops all others, and may break with the schema of the dataset.
    pub schema: Schema,
    /// Its tags, which state the position. A version is published only if they differ from those of the newest one.
    pub tags: Tags,
}

/// The error of a source whose changes do not lead to its content any more, with the reason. The feed copies at once.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct CopyAgain(pub String);
