//! The tables of a publication that the dataset leaves out.

/// The entries of `postgres.exclude_tables`.
#[derive(Clone, Debug, Default)]
pub(crate) struct Exclusions(pub(crate) Vec<String>);

impl Exclusions {
    pub(crate) fn contains(&self, schema: &str, table: &str) -> bool {
        self.0.iter().any(|entry| names(entry, schema, table))
    }
}

/// Returns whether an entry names a table. Without a schema it is about `public`, and a `*` at its end stands for any text.
pub(crate) fn names(entry: &str, schema: &str, table: &str) -> bool {
    let fits = |name: &str| entry.strip_suffix('*').map_or(entry == name, |start| name.starts_with(start));
    (schema == "public" && fits(table)) || (entry.contains('.') && fits(&format!("{schema}.{table}")))
}
