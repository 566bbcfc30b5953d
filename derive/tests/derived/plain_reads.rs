//! A program that has asked for packed rows is told once if it reads plain ones.

use hollowcast::internal::prelude::*;
use hollowcast::state::RowBuffer;
use hollowcast::{Record, Result, State, Store};

use crate::{Fixture, Item, items, start_packed, warnings_of};

#[derive(Record)]
#[hollowcast(name = "Item")]
struct Borrowing<'a> {
    #[hollowcast(sorted)]
    value: &'a str,
}

/// A call, and the remedy that its warning names.
type Call = (fn(&State) -> bool, &'static str);

const CALLS: [Call; 6] = [
    (|state| state.get::<Borrowing>(1).unwrap().is_some(), "without a lifetime"),
    (|state| state.get_many::<Borrowing>([1]).unwrap()[0].is_some(), "Borrowing"),
    (|state| state.find(Borrowing::VALUE, "tea").unwrap().len() == 1, "Borrowing"),
    (|state| state.sorted(Borrowing::VALUE).unwrap().next().is_some(), "Borrowing"),
    (|state| state.all::<Borrowing>().unwrap().next().is_some(), "Borrowing"),
    (|state| state.records("Item").unwrap().get(1).unwrap().is_some(), "RowBuffer"),
];

#[tokio::test]
async fn only_the_first_call_that_reads_plain_rows_is_warned_of() -> Result<()> {
    let (fixture, warnings) = (Fixture(Store::memory().dataset("lent")?), || warnings_of("lent"));
    warnings();
    fixture.publish().all(&items(["tea", "coffee"].map(String::from))).await?;
    let builder = || fixture.consumer().record::<Borrowing>();
    let plain = builder().start().await?;
    // The bindings and the read service choose their own calls.
    let (binding, _folder) = start_packed(builder().unpacks_lookups()).await;
    for (call, remedy) in CALLS {
        let (consumer, _folder) = start_packed(builder()).await;
        let state = consumer.read();
        assert!(call(&plain.read()) && call(&binding.read()));
        assert!(state.get::<Item<String>>(1)?.is_some() && state.all::<Item<String>>()?.count() == 2);
        assert!(RowBuffer::new().get(state.records("Item")?, 1)?.is_some());
        assert_eq!(warnings(), [""; 0]);

        assert!(call(&state));
        let logged = warnings();
        assert!(matches!(&logged[..], [it] if it.contains("type Item") && it.contains(remedy)), "{logged:?}");
        assert!(CALLS.iter().all(|(call, _)| call(&state)));
        assert_eq!(warnings(), [""; 0]);
    }
    Ok(())
}
