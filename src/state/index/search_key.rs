//! The keys that a search takes.

use super::IndexValue;

/// The values for the fields of an index in a [`Search`](super::Search).
///
/// One value stands alone, as in `"DE"`, `42` or `None::<&str>`. Several make a tuple, or a slice of [`IndexValue`].
pub trait SearchKey<'v> {
    /// Returns the values, in the order of the fields.
    fn index_values(&self) -> impl AsRef<[IndexValue<'v>]>;
}

impl<'v, V: Into<IndexValue<'v>> + Copy> SearchKey<'v> for V {
    fn index_values(&self) -> impl AsRef<[IndexValue<'v>]> {
        [(*self).into()]
    }
}

impl<'v> SearchKey<'v> for &[IndexValue<'v>] {
    fn index_values(&self) -> impl AsRef<[IndexValue<'v>]> {
        *self
    }
}

macro_rules! composite_keys {
    ($(($($part:ident)+))+) => {$(
        impl<'v, $($part: Into<IndexValue<'v>> + Copy),+> SearchKey<'v> for ($($part,)+) {
            #[allow(non_snake_case)]
            fn index_values(&self) -> impl AsRef<[IndexValue<'v>]> {
                let ($($part,)+) = *self;
                [$($part.into()),+]
            }
        }
    )+};
}

composite_keys! { (A B) (A B C) (A B C D) (A B C D E) (A B C D E F) (A B C D E F G) (A B C D E F G H) }
