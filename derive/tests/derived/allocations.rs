//! A lookup into a borrowing struct allocates no memory, and none is spent on fields that a struct lacks.

use std::alloc::{GlobalAlloc, Layout, System};
use std::cell::Cell;

use hollowcast::Record;

use crate::{Fixture, start_packed};

thread_local! {
    static ALLOCATIONS: Cell<u64> = const { Cell::new(0) };
    static ALLOCATED_BYTES: Cell<usize> = const { Cell::new(0) };
}

/// Returns the bytes that `work` allocates on this thread, even if it frees them.
pub(crate) fn bytes_allocated_by(work: impl FnOnce()) -> usize {
    let before = ALLOCATED_BYTES.get();
    work();
    ALLOCATED_BYTES.get() - before
}

struct Counting;

#[global_allocator]
static COUNTING: Counting = Counting;

// SAFETY: the system's allocator does all the work. Counting only changes thread-local numbers.
unsafe impl GlobalAlloc for Counting {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        let _ = ALLOCATIONS.try_with(|count| count.set(count.get() + 1));
        let _ = ALLOCATED_BYTES.try_with(|bytes| bytes.set(bytes.get() + layout.size()));
        // SAFETY: the caller keeps the contract of this method.
        unsafe { System.alloc(layout) }
    }

    unsafe fn dealloc(&self, pointer: *mut u8, layout: Layout) {
        // SAFETY: as above.
        unsafe { System.dealloc(pointer, layout) }
    }
}

#[tokio::test]
async fn a_borrowing_lookup_does_not_allocate() {
    #[derive(Debug, PartialEq, Record)]
    struct Item<'a> {
        year: u16,
        title: &'a str,
    }
    let mut states = Vec::new();
    for key in ["7", "M-7"] {
        let fixture = Fixture::of_csv(&format!("id,title,year\n{key},Solaris,1972\n"), &[]).await;
        states.push(fixture.consumer().record::<Item>().start().await.unwrap().state());
    }
    let before = ALLOCATIONS.get();
    for found in [states[0].get(7), states[1].get("M-7")] {
        assert_eq!(found.unwrap(), Some(Item { year: 1972, title: "Solaris" }));
    }
    assert_eq!(ALLOCATIONS.get(), before);
    assert_ne!(before, 0);
}

/// The buffer of the thread would have to grow for the long list.
#[tokio::test]
async fn a_field_that_the_struct_lacks_is_not_unpacked() {
    #[derive(Record)]
    struct Item {
        #[hollowcast(index)]
        title: String,
    }
    let line = |id| {
        let tags = vec!["tag"; if id == 2 { 2000 } else { 1 }];
        format!(r#"{{"tags":{tags:?},"id":"M-{id}","title":"Part {id}"}}"#)
    };
    let fixture = Fixture::of_file(".jsonl", &(0..50).map(line).collect::<Vec<_>>().join("\n"), &[]).await;
    let (consumer, _folder) = start_packed(fixture.consumer().record::<Item>()).await;
    let state = consumer.read();
    let allocations = |key: &str, title: &str| {
        let before = ALLOCATIONS.get();
        assert_eq!(state.get::<Item>(key).unwrap().unwrap().title, title);
        assert!(state.get_many::<Item>([key]).unwrap()[0].is_some());
        assert_eq!(state.find(Item::TITLE, title).unwrap().len(), 1);
        ALLOCATIONS.get() - before
    };
    allocations("M-0", "Part 0");
    assert_eq!(allocations("M-1", "Part 1"), allocations("M-2", "Part 2"));
    let before = ALLOCATIONS.get();
    assert_eq!(state.all::<Item>().unwrap().flatten().count(), 50);
    assert_eq!(ALLOCATIONS.get() - before, 50 + 1, "the titles, and a buffer that never has to grow");
}
