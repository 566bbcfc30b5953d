//! A lookup into a borrowing struct allocates no memory.

use std::alloc::{GlobalAlloc, Layout, System};
use std::cell::Cell;

use hollowcast::Record;

use crate::Fixture;

thread_local! {
    static ALLOCATIONS: Cell<u64> = const { Cell::new(0) };
}

struct Counting;

#[global_allocator]
static COUNTING: Counting = Counting;

// SAFETY: the system's allocator does all the work. Counting only changes a thread-local number.
unsafe impl GlobalAlloc for Counting {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        let _ = ALLOCATIONS.try_with(|count| count.set(count.get() + 1));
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
