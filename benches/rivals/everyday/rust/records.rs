//! The structs that a program would write for the three datasets.

use std::hint::black_box;

use hollowcast::Record;

/// A record with two texts and a number.
pub(crate) trait Item {
    fn three(&self) -> (&str, &str, i64);

    /// Returns a checksum, and keeps the compiler from skipping other fields.
    fn sum(&self) -> i64 {
        let (name, text, number) = black_box(self).three();
        (name.len() + text.len()) as i64 + number
    }
}

/// Declares a record with a name, a second text, a number, and further fields.
macro_rules! item {
    ($type_name:ident, $text:ident, { $($field:ident: $type:ty),* }) => {
        #[derive(Clone, Record)]
        #[hollowcast(name = "Item")]
        pub(crate) struct $type_name {
            #[hollowcast(index)]
            name: String,
            $text: String,
            number: i64,
            $(pub(crate) $field: $type),*
        }

        impl Item for $type_name {
            fn three(&self) -> (&str, &str, i64) {
                (&self.name, &self.$text, self.number)
            }
        }
    };
}

type Text = Option<String>;

item!(Three, group, {});
item!(Last, note, {});
item!(Keyed, group, { key: String });
item!(Airport, group, {
    key: String, iata: Text, city: Text, subd: Text, lat: f64, lon: f64, tz: String, lid: Text, note: String
});
item!(City, group, {
    key: String, latitude: f64, longitude: f64, timezone: String, admin1code: Text, alternatenames: Vec<String>,
    note: String
});
item!(Feature, group, {
    key: String, description: Text, spec_url: Vec<String>, tags: Vec<String>, status: Option<Status>,
    support: Vec<Support>, note: String
});

#[derive(Clone, Record)]
pub(crate) struct Status {
    deprecated: bool,
    experimental: bool,
    standard_track: bool,
}

#[derive(Clone, Record)]
pub(crate) struct Support {
    browser: String,
    supported: bool,
    version_added: Text,
    version_removed: Text,
    version_last: Text,
    partial_implementation: Option<bool>,
    prefix: Text,
    alternative_name: Text,
    flags: Vec<Flag>,
    impl_url: Vec<String>,
    notes: Vec<String>,
}

#[derive(Clone, Record)]
struct Flag {
    r#type: String,
    name: String,
    value_to_set: Text,
}
