//! Makes sure that a page of a listing says whether another one follows.
//!
//! `object_store` takes any XML without a continuation token for the last page. A listing that ended there
//! would lack input files, and their records would be deleted.

use bytes::Bytes;
use object_store::client::{HttpError, HttpErrorKind};

use crate::store::answer::element;
use crate::store::failure::refusal;

const TOKEN: &str = "NextContinuationToken";

/// Returns `page` with a continuation token only if the listing goes on.
pub(super) fn checked(page: Bytes) -> Result<Bytes, HttpError> {
    let text = String::from_utf8_lossy(&page);
    // Compatible servers have their own names for the root of a listing, so only the known failures count.
    if root_of(&text).is_none_or(|root| ["error", "html"].contains(&root.to_lowercase().as_str())) {
        let reason = "the answer to a listing has the status 200, but is not a list of objects";
        return Err(HttpError::new_boxed(HttpErrorKind::Decode, reason.into()));
    }
    let has_token = element(&text, TOKEN).is_some_and(|token| !token.is_empty());
    match (element(&text, "IsTruncated").as_deref(), has_token) {
        (Some("true"), false) => {
            let advice = "the store cuts a listing short without a continuation token; use a server that \
                supports ListObjectsV2";
            Err(HttpError::new(HttpErrorKind::Decode, refusal(advice)))
        }
        (Some("false"), true) => Ok(without_token(&text).map_or_else(|| page.clone(), Bytes::from)),
        _ => Ok(page.clone()),
    }
}

/// Returns the name of the first element.
fn root_of(xml: &str) -> Option<&str> {
    let tag = xml.split('<').skip(1).find(|tag| !tag.starts_with(['?', '!']))?;
    tag.split(|letter: char| letter.is_whitespace() || matches!(letter, '>' | '/')).next()
}

fn without_token(page: &str) -> Option<String> {
    let (before, rest) = page.split_once(&format!("<{TOKEN}>"))?;
    Some(before.to_owned() + rest.split_once(&format!("</{TOKEN}>"))?.1)
}
