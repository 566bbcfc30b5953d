//! The rights that a dataset needs, and their names in each cloud.

use hollowcast::Dataset;

/// A right on a store or a message bus.
pub(super) struct Right {
    /// The right in plain words.
    pub(super) name: &'static str,
    /// Those who need it. Producers also need the rights of consumers.
    pub(super) needed_by: &'static str,
    /// The permission in S3, Google Cloud and Azure. Rights on a bus have none.
    permissions: [&'static str; 3],
}

const CONSUMERS: &str = "consumers";
const PRODUCERS: &str = "producers";
const NAMED: &str = "named consumers";
const CONTROLLERS: &str = "controllers";
const READER: &str = "the role Storage Blob Data Reader";
const CONTRIBUTOR: &str = "the role Storage Blob Data Contributor";

const fn right(name: &'static str, needed_by: &'static str, permissions: [&'static str; 3]) -> Right {
    Right { name, needed_by, permissions }
}

pub(super) const LIST: Right =
    right("list objects", CONSUMERS, ["s3:ListBucket", "storage.objects.list", READER]);
pub(super) const READ: Right =
    right("read objects", CONSUMERS, ["s3:GetObject", "storage.objects.get", READER]);
/// Tried by an upload in parts, for which Google Cloud has a permission of its own.
pub(super) const WRITE: Right = right(
    "write objects",
    PRODUCERS,
    ["s3:PutObject", "storage.objects.create and storage.multipartUploads.create", CONTRIBUTOR],
);
pub(super) const ABORT: Right = right(
    "abort uploads",
    PRODUCERS,
    ["s3:AbortMultipartUpload", "storage.multipartUploads.abort", CONTRIBUTOR],
);
pub(super) const DELETE: Right =
    right("delete objects", PRODUCERS, ["s3:DeleteObject", "storage.objects.delete", CONTRIBUTOR]);
/// In Google Cloud, replacing an object deletes the old one.
pub(super) const REPLACE: Right = right(
    "replace objects",
    PRODUCERS,
    ["s3:PutObject", "storage.objects.create and storage.objects.delete", CONTRIBUTOR],
);
pub(super) const CREATE: Right =
    right("create if absent", PRODUCERS, ["s3:PutObject", "storage.objects.create", CONTRIBUTOR]);

pub(super) const WRITE_REPORTS: Right = right("write reports", NAMED, REPLACE.permissions);
pub(super) const DELETE_REPORTS: Right = right("delete reports", NAMED, DELETE.permissions);
pub(super) const READ_REPORTS: Right = right(
    "read reports",
    CONTROLLERS,
    ["s3:ListBucket and s3:GetObject", "storage.objects.list and storage.objects.get", READER],
);

pub(super) const ANNOUNCE: Right = right("announce", PRODUCERS, [""; 3]);
pub(super) const RECEIVE: Right = right("receive announcements", CONSUMERS, [""; 3]);

impl Right {
    /// The way to grant the right on the store of `dataset`.
    pub(super) fn remedy(&self, dataset: &Dataset) -> String {
        let url = dataset.url();
        let cloud = ["s3:", "gs:", "az:"].iter().position(|scheme| url.starts_with(scheme));
        let is_for_reports = [NAMED, CONTROLLERS].contains(&self.needed_by);
        match cloud {
            Some(cloud) if is_for_reports => format!(
                "grant {} for {dataset}/fleet/ alone, or name another store in HOLLOWCAST_FLEET",
                self.permissions[cloud]
            ),
            None if self.needed_by == NAMED => format!("allow this user to write to {dataset}/fleet"),
            None if is_for_reports => format!("allow this user to read {dataset}/fleet"),
            Some(cloud) => format!("grant {}", self.permissions[cloud]),
            None if self.needed_by == CONSUMERS => format!("allow this user to read {dataset}"),
            None => format!("allow this user to write to {dataset}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    /// People copy the policies of these pages.
    #[test]
    fn the_pages_on_clouds_grant_each_right() {
        for (cloud, page) in ["aws", "google-cloud", "azure"].iter().enumerate() {
            let page = format!("{}/../docs/clouds/{page}.md", env!("CARGO_MANIFEST_DIR"));
            let text = fs::read_to_string(&page).unwrap();
            for right in [LIST, READ, WRITE, ABORT, DELETE, REPLACE, CREATE, READ_REPORTS] {
                let permissions = right.permissions[cloud].trim_start_matches("the role ");
                for permission in permissions.split(" and ") {
                    assert!(text.contains(permission), "{page} does not grant {permission}");
                }
            }
        }
    }
}
