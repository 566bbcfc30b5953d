//! The short way to a record.

use std::time::Instant;

use axum::http::header::IF_NONE_MATCH;
use axum::http::{Method, StatusCode};

use super::records::json;
use super::revision::tagged;
use crate::http::{Guard, Shortcut};
use crate::read::{Datasets, Guarded, charged};

/// The route that the shortcut answers.
pub(crate) const LOOKUP: &str = "/api/{dataset}/{type}/{key}";

/// Returns the shortcut for `GET /api/{dataset}/{type}/{key}`. A lookup takes less time than the layers of the router.
///
/// It answers only if it finds the record in the current version. The router answers all other requests, so that it alone knows errors and parameters.
pub(crate) fn shortcut(datasets: Datasets, guard: &Guard) -> Shortcut {
    let (datasets, token, places) = (Guarded::new(datasets), guard.token(), guard.places());
    let counter = guard.counter(LOOKUP, StatusCode::OK);
    Box::new(move |request| {
        let begun = Instant::now();
        let (uri, headers) = (request.uri(), request.headers());
        let mut parts = uri.path().strip_prefix("/api/")?.split('/');
        let (dataset, type_name, key) = (parts.next()?, parts.next()?, parts.next()?);
        let is_plain = request.method() == Method::GET
            && parts.next().is_none()
            && uri.query().is_none()
            && !key.contains('%')
            && !headers.contains_key(IF_NONE_MATCH);
        if !is_plain {
            return None;
        }
        let grant = token.grant(headers)?;
        let _place = places.try_acquire().ok()?;
        let view = datasets.get(&grant, dataset)?.current().ok()?;
        // Most records fit without a second allocation.
        let mut text = Vec::with_capacity(1024);
        let is_found = view.print_record(type_name, key, &mut text).ok()?;
        let mut answer = charged(is_found.then(|| tagged(&view, json(text)))?, 0).ok()?;
        token.keep_private(answer.headers_mut());
        counter.count(begun);
        Some(answer)
    })
}
