//! URLs of stores and datasets, as users write them.

use std::ffi::OsStr;
use std::path::{Component, Path, PathBuf};

use object_store::path::Path as ObjectPath;
use url::Url;

use super::cloud::Cloud;
use super::error::StoreError;

/// The place that a URL names.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Place {
    /// A local folder.
    Folder(PathBuf),
    /// A path in a bucket, which Azure calls a container.
    Bucket { cloud: Cloud, bucket: String, path: ObjectPath },
    /// A path on a web server. The origin is the scheme, the host and the port.
    Web { origin: String, path: ObjectPath },
}

impl Place {
    /// The place that `text` names: a path, or a URL that begins with `file:///`, `s3://`, `gs://`, `az://`, `https://` or `http://`.
    pub(super) fn parse(text: &OsStr) -> Result<Self, StoreError> {
        let Some((scheme, rest)) = text.to_str().and_then(|text| text.split_once("://")) else {
            if text.to_str().is_some_and(is_mistyped_url) {
                return Err(StoreError::url(
                    text,
                    "expected :// after the kind of store; for a folder of this name, write ./ before it",
                ));
            }
            refuse_foreign_path(Path::new(text))?;
            return Ok(Self::Folder(PathBuf::from(text)));
        };
        let place = match Cloud::of_scheme(scheme) {
            Some(cloud) => in_bucket(cloud, rest),
            None if scheme == "file" => folder(text),
            None if scheme == "https" || scheme == "http" => on_web(text),
            None => {
                Err("this kind of store is not supported; use a folder, s3://bucket/path, gs://bucket/path, \
                         az://container/path or https://host/path")
            }
        };
        place.map_err(|advice| StoreError::url(text, advice))
    }

    /// The place of the dataset's parent, and the dataset's name; `None` if the path does not end with a name.
    pub(super) fn split(self) -> Option<(Self, String)> {
        match self {
            Self::Folder(path) => {
                let Some(Component::Normal(name)) = path.components().next_back() else { return None };
                let parent =
                    path.parent().filter(|parent| *parent != Path::new("")).unwrap_or(Path::new("."));
                Some((Self::Folder(parent.to_owned()), name.to_str()?.to_owned()))
            }
            Self::Bucket { cloud, bucket, path } => {
                split(&path).map(|(path, name)| (Self::Bucket { cloud, bucket, path }, name))
            }
            Self::Web { origin, path } => split(&path).map(|(path, name)| (Self::Web { origin, path }, name)),
        }
    }
}

fn split(path: &ObjectPath) -> Option<(ObjectPath, String)> {
    let name = path.filename()?.to_owned();
    let parts: Vec<_> = path.parts().collect();
    Some((parts[..parts.len() - 1].iter().cloned().collect(), name))
}

/// Whether `text` begins like a URL, such as `s3:/bucket` and `s3//bucket`.
fn is_mistyped_url(text: &str) -> bool {
    let begins = |scheme| {
        text.strip_prefix(scheme).is_some_and(|rest| rest.starts_with(':') || rest.starts_with("//"))
    };
    ["s3", "gs", "az", "file"].into_iter().any(begins)
}

/// Refuses a path such as `dbfs:/mnt/items`, which names storage of another system, unless a local folder `dbfs:` exists.
///
/// # Errors
/// [`StoreError`] with the path.
pub fn refuse_foreign_path(path: &Path) -> Result<(), StoreError> {
    let text = path.to_string_lossy();
    let Some((scheme, _)) = text.split_once(":/") else { return Ok(()) };
    let is_scheme = scheme.starts_with(|first: char| first.is_ascii_alphabetic())
        && scheme.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"+-._".contains(&byte));
    if !is_scheme || Path::new(&format!("{scheme}:")).is_dir() {
        return Ok(());
    }
    let advice = "this looks like a URL, and not like a path of this machine; use the path where that storage is mounted, \
                  or the URL of its bucket; for a folder of this name, write ./ before it";
    Err(StoreError::url(path, advice))
}

fn folder(text: &OsStr) -> Result<Place, &'static str> {
    let url =
        text.to_str().filter(|text| text.starts_with("file:///")).and_then(|text| Url::parse(text).ok());
    url.filter(|url| url.query().is_none() && url.fragment().is_none())
        .and_then(|url| url.to_file_path().ok())
        .map(Place::Folder)
        .ok_or("expected an absolute path after file://, with %23 for # and %3F for ?")
}

fn on_web(text: &OsStr) -> Result<Place, &'static str> {
    let url = text.to_str().and_then(|text| Url::parse(text).ok());
    let url = url.ok_or("expected the name of a host after ://, and perhaps a port")?;
    if !url.username().is_empty() || url.password().is_some() || url.query().or(url.fragment()).is_some() {
        return Err(
            "the URL of a mirror cannot have credentials, ? or #; name a file with a token in HOLLOWCAST_BEARER_TOKEN_FILE",
        );
    }
    let path = ObjectPath::from_url_path(url.path()).map_err(|_| "a path cannot have empty parts")?;
    Ok(Place::Web { origin: url.origin().ascii_serialization(), path })
}

/// The path is taken as it is written, like the command lines of the clouds do.
fn in_bucket(cloud: Cloud, rest: &str) -> Result<Place, &'static str> {
    let (bucket, path) = rest.split_once('/').unwrap_or((rest, ""));
    if bucket.is_empty() || bucket.contains(['@', ':', '?', '#']) {
        return Err(
            "expected the name of a bucket or container after ://; endpoint, account and region are options",
        );
    }
    if path.contains(['?', '#']) {
        return Err("a path in a bucket cannot have ? or #; pass options apart from the URL");
    }
    let path = ObjectPath::parse(path).map_err(|_| "a path cannot have empty parts, . or ..")?;
    Ok(Place::Bucket { cloud, bucket: bucket.to_owned(), path })
}

/// The canonical URL of an absolute path.
pub(super) fn of_path(path: &str) -> String {
    Url::from_file_path(path).expect("the path is absolute").into()
}
