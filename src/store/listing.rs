//! Lists the objects in a folder. In a cloud, each page is a request with its own retries.

use std::collections::BTreeSet;
use std::fmt;
use std::ops::ControlFlow::{self, Break, Continue};
use std::sync::Arc;

use futures::{TryStreamExt, future};
use object_store::list::{PaginatedListOptions, PaginatedListStore};
use object_store::path::{DELIMITER, Path};
use object_store::{ListResult, ObjectMeta};

use super::failure::refusal;
use super::local::list_after;
use super::{Dataset, ListedObject, ObjectName, StoreError};
use crate::store::objects::DatasetObjects;

/// A client that can request a single page of a listing.
#[derive(Clone)]
pub(super) struct Pages {
    pub(super) client: Arc<dyn PaginatedListStore>,
    /// Whether a listing can start after a given name. Azurite and S3 Express only list whole folders.
    pub(super) has_offsets: bool,
}

impl fmt::Debug for Pages {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str("Pages")
    }
}

/// The direct content of a folder.
#[derive(Default)]
pub(super) struct Children {
    pub(super) folders: BTreeSet<Path>,
    pub(super) objects: Vec<ObjectMeta>,
}

impl Children {
    fn with(mut self, page: ListResult) -> Self {
        self.folders.extend(page.common_prefixes);
        self.objects.extend(page.objects);
        self
    }
}

impl Dataset {
    /// Lists the objects at any depth below `folder`.
    pub(super) async fn list_objects(&self, folder: &Path) -> Result<Vec<ObjectMeta>, StoreError> {
        let add = |mut all: Vec<ObjectMeta>, object| {
            all.push(object);
            all
        };
        self.fold_objects(folder, None, Vec::new, add).await
    }

    /// Folds the objects at any depth below `folder`, or those that sort after `after`.
    ///
    /// A store without [`Pages`] starts again from `start` if its listing fails half-way.
    pub(super) async fn fold_objects<T>(
        &self,
        folder: &Path,
        after: Option<&Path>,
        start: impl Fn() -> T,
        step: impl Fn(T, ObjectMeta) -> T,
    ) -> Result<T, StoreError> {
        let store = self.store();
        if let Some(pages) = &store.pages {
            let offset = after.filter(|_| pages.has_offsets).map(Path::to_string);
            let options = PaginatedListOptions { offset, ..PaginatedListOptions::default() };
            let fold_page = |folded, page: ListResult| {
                let objects = page.objects.into_iter();
                let later = objects.filter(|object| after.is_none_or(|after| object.location > *after));
                Continue(later.fold(folded, &step))
            };
            return self.fold_pages(pages, folder, options, start(), fold_page).await;
        }
        let objects = || match after {
            Some(after) if store.is_local => list_after(store.client(), folder, after),
            Some(after) => store.client().list_with_offset(Some(folder), after),
            None => store.client().list(Some(folder)),
        };
        let fold = |folded, object: ObjectMeta| future::ok(step(folded, object));
        self.retry(folder, || objects().try_fold(start(), fold)).await
    }

    /// Lists the objects of a kind up to the name `last`, and perhaps later ones. A cloud is asked for no further page.
    pub(crate) async fn list_until(&self, last: &ObjectName) -> Result<Vec<ListedObject>, StoreError> {
        // A store without offsets may not sort its listings.
        let Some(pages) = self.store().pages.as_ref().filter(|pages| pages.has_offsets) else {
            return self.list(last.kind(), None).await;
        };
        let (folder, end) = (self.folder(last.kind()), self.path(last));
        let add = |mut all: Vec<ListedObject>, page: ListResult| {
            let is_enough = page.objects.last().is_some_and(|object| object.location >= end);
            all.extend(page.objects.iter().filter_map(|object| self.listed(last.kind(), object)));
            if is_enough { Break(all) } else { Continue(all) }
        };
        self.fold_pages(pages, &folder, PaginatedListOptions::default(), Vec::new(), add).await
    }

    /// Lists the folders and objects directly in `folder`.
    pub(super) async fn list_children(&self, folder: &Path) -> Result<Children, StoreError> {
        let Some(pages) = &self.store().pages else {
            let all = self.retry(folder, || self.store().client().list_with_delimiter(Some(folder))).await?;
            return Ok(Children::default().with(all));
        };
        let options = PaginatedListOptions { delimiter: Some(DELIMITER.into()), ..Default::default() };
        let add = |children: Children, page| Continue(children.with(page));
        self.fold_pages(pages, folder, options, Children::default(), add).await
    }

    async fn fold_pages<T>(
        &self,
        pages: &Pages,
        folder: &Path,
        mut options: PaginatedListOptions,
        mut folded: T,
        step: impl Fn(T, ListResult) -> ControlFlow<T, T>,
    ) -> Result<T, StoreError> {
        let prefix = (!folder.as_ref().is_empty()).then(|| format!("{folder}{DELIMITER}"));
        loop {
            let request = || async {
                let page = pages.client.list_paginated(prefix.as_deref(), options.clone()).await?;
                if page.page_token.is_some() && page.page_token == options.page_token {
                    return Err(refusal(
                        "the store repeats a page of a listing; check its support for paging",
                    ));
                }
                Ok(page)
            };
            let page = self.retry(folder, request).await?;
            folded = match step(folded, page.result) {
                Continue(folded) => folded,
                Break(folded) => return Ok(folded),
            };
            options.page_token = page.page_token.filter(|token| !token.is_empty());
            if options.page_token.is_none() {
                return Ok(folded);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use async_trait::async_trait;
    use object_store::ObjectStore;
    use object_store::list::PaginatedListResult;
    use object_store::memory::InMemory;

    use super::*;
    use crate::identifiers::Sequence;
    use crate::store::objects::DatasetObjects;
    use crate::store::{CreateOutcome, Store};

    struct PagesOfTwo(Arc<InMemory>);

    #[async_trait]
    impl PaginatedListStore for PagesOfTwo {
        async fn list_paginated(
            &self,
            prefix: Option<&str>,
            options: PaginatedListOptions,
        ) -> object_store::Result<PaginatedListResult> {
            let mut result = self.0.list_with_delimiter(prefix.map(Path::from).as_ref()).await?;
            let start: usize = options.page_token.map_or(0, |token| token.parse().unwrap());
            let page_token = (start + 2 < result.objects.len()).then(|| (start + 2).to_string());
            result.objects = result.objects.into_iter().skip(start).take(2).collect();
            Ok(PaginatedListResult { result, page_token })
        }
    }

    #[tokio::test]
    async fn only_a_sorted_listing_ends_at_the_page_of_the_last_name() {
        let entry = |sequence| ObjectName::LogEntry(Sequence(sequence));
        for (has_offsets, last, expected) in [(true, 3, 4), (true, 4, 4), (true, 9, 7), (false, 3, 7)] {
            let objects = Arc::new(InMemory::new());
            let pages = Some(Pages { client: Arc::new(PagesOfTwo(Arc::clone(&objects))), has_offsets });
            let dataset = Store { pages, ..Store::new("memory://pages", objects) }.dataset("items").unwrap();
            for sequence in 1..=7 {
                assert!(matches!(dataset.create(&entry(sequence), "entry").await, CreateOutcome::Created));
            }
            let listed = dataset.list_until(&entry(last)).await.unwrap();
            let names: Vec<_> = listed.into_iter().map(|object| object.name).collect();
            assert_eq!(names, (1..=expected).map(entry).collect::<Vec<_>>());
        }
    }
}
