//! Reads records by a compiled plan, so that Python and Node.js can convert them to their own objects.
//!
//! A [`ConversionPlan`] resolves offsets, unions, optional groups and defaults once for each schema. A
//! binding walks the [`FieldPlan`]s that it wants, and turns each [`PlannedValue`] into an object. Every read
//! is checked and charged to an [`Allowance`], so the walk of a damaged record ends too.

mod plan;
mod read;

pub use plan::{ConversionPlan, FieldPlan};
pub use read::{Numbers, PlannedList, PlannedStruct, PlannedText, PlannedValue};

use super::json::JsonError;
use crate::error::{Error, ErrorKind};
use crate::wire::WireError;

/// The bytes that the objects of one record may still take, roughly.
///
/// The size of a record is no bound: pointers can share their target, and empty elements take no space.
#[derive(Debug)]
pub struct Allowance(pub u64);

impl Allowance {
    /// The allowance of one record, which is 16 times the largest stored record.
    pub const RECORD: Self = Self(1 << 30);

    #[inline(always)]
    fn spend(&mut self, bytes: u64) -> Result<(), ConversionError> {
        self.0 = self.0.checked_sub(bytes).ok_or_else(ConversionError::too_large)?;
        Ok(())
    }
}

/// A record that cannot be converted. The error is boxed, so that results stay in registers.
#[derive(Debug)]
pub struct ConversionError(Box<Error>);

impl ConversionError {
    #[cold]
    fn too_large() -> Self {
        let problem = "the objects of this record would take more than 1 GiB: select fewer of its fields";
        Self(Box::new(Error::new(ErrorKind::Invalid, problem)))
    }

    #[cold]
    fn too_deep() -> Self {
        Self(Box::new(JsonError::TooDeep.into()))
    }

    /// Returns the error for the program.
    #[cold]
    #[must_use]
    pub fn into_error(self) -> Error {
        *self.0
    }
}

impl From<WireError> for ConversionError {
    #[cold]
    fn from(error: WireError) -> Self {
        Self(Box::new(error.into()))
    }
}
