//! The checks of types that the compiler makes for `key`, `index` and `sorted`.

use std::collections::HashMap;

use hollowcast::Record;
use hollowcast::record::Value;

fn allowed<T: Value>() -> [bool; 3] {
    [T::USES.key, T::USES.index, T::USES.sorted]
}

#[test]
fn a_type_allows_only_the_attributes_that_work() {
    #[derive(Record)]
    struct Weight(f64);
    #[derive(Record)]
    enum Size {
        Small,
        Large,
    }
    assert_eq!([allowed::<Vec<u8>>(), allowed::<uuid::Uuid>()], [[true; 3]; 2]);
    assert_eq!(
        [allowed::<Weight>(), allowed::<Option<u8>>(), allowed::<Vec<String>>()],
        [[false, true, true]; 3]
    );
    assert_eq!(allowed::<Size>(), [true, true, false]);
    assert_eq!(
        [allowed::<HashMap<u8, u8>>(), allowed::<(u8, u8)>(), allowed::<crate::Item<u8>>()],
        [[false; 3]; 3]
    );
}
