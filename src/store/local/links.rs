//! Recognises a file system without hard links, such as gcsfuse, Mountpoint for Amazon S3 and many SMB shares.
//!
//! A create links a complete staging file to the object's name, which fails if that name is taken. A rename cannot
//! replace the link, because it would overwrite the entry of another writer (rule R1).

use rustix::io::Errno;

use crate::store::answer::text_of;
use crate::store::failure::cause_of;

/// How file systems refuse a link. Missing permissions are not the reason, because the staging file has just been
/// created in the same folder.
const REFUSALS: [Errno; 8] = [
    Errno::PERM,
    Errno::ACCESS,
    Errno::NOSYS,
    Errno::NOTSUP,
    Errno::OPNOTSUPP,
    Errno::INVAL,
    Errno::MLINK,
    Errno::XDEV,
];

/// The words of `object_store` for a failed link. The type of its error is private.
const LINK_FAILED: &str = "Unable to rename file";

/// A create has failed, because the file system has no hard links.
#[derive(Debug, thiserror::Error)]
#[error("cannot create a hard link")]
pub(in crate::store) struct NoHardLinks(#[source] object_store::Error);

impl NoHardLinks {
    /// Marks the error of a create in a local folder, if the link was refused.
    pub(in crate::store) fn mark(error: object_store::Error) -> object_store::Error {
        let number = cause_of(&error).and_then(Errno::from_io_error);
        if number.is_some_and(|number| REFUSALS.contains(&number)) && text_of(&error).contains(LINK_FAILED) {
            object_store::Error::NotSupported { source: Box::new(Self(error)) }
        } else {
            error
        }
    }
}
