//! The sizes of a dataset, and its records.

use anyhow::{Result, bail};
use hollowcast::Schema;
use hollowcast::dynamic::RecordBuilder;
use hollowcast::schema::{DeclaredType, MemberDeclaration, SchemaDeclaration};
use hollowcast_measure::generator::Stream;
use hollowcast_measure::movies_capnp::movie;

/// The cases that run unless others are chosen.
pub(crate) const CASES: [&str; 5] = ["types", "records", "bytes", "versions", "entries"];

#[derive(Clone, Copy)]
pub(crate) struct Shape {
    pub(crate) title: &'static str,
    types: u32,
    /// Records of each type.
    pub(crate) records: u32,
    /// Random bytes in a record, besides its key and the number of its version.
    bytes: u32,
    pub(crate) versions: u32,
    /// Log entries without a version.
    pub(crate) entries: u32,
    /// Whether the records are the movies of `make rivals`.
    pub(crate) has_movies: bool,
}

impl Shape {
    /// Returns the shape of one of the [`CASES`] or of `movies`, with `tenths` of its size.
    pub(crate) fn of(case: &str, tenths: u32) -> Result<Self> {
        let usual = Self {
            title: "",
            types: 1,
            records: 10_000,
            bytes: 32,
            versions: 1,
            entries: 0,
            has_movies: false,
        };
        Ok(match case {
            "types" => Self { title: "200 types (20)", types: 20 * tenths, ..usual },
            "records" => Self {
                title: "50 M records of 8 bytes (5 M)",
                records: 5_000_000 * tenths,
                bytes: 0,
                ..usual
            },
            "bytes" => Self {
                title: "100 records of 10 MB (1 MB)",
                records: 100,
                bytes: 1_000_000 * tenths,
                ..usual
            },
            "versions" => Self { title: "10,000 versions (1,000)", versions: 1000 * tenths, ..usual },
            "entries" => Self { title: "100,000 log entries (10,000)", entries: 10_000 * tenths, ..usual },
            "movies" => {
                Self { title: "60 M movies (6 M)", records: 6_000_000 * tenths, has_movies: true, ..usual }
            }
            _ => bail!("there is no case {case}; choose from {}, movies", CASES.join(", ")),
        })
    }

    pub(crate) fn type_names(self) -> impl Iterator<Item = String> {
        (0..self.types).map(|number| format!("Type{number}"))
    }

    pub(crate) fn schema(self) -> Result<Schema> {
        if self.has_movies {
            return Ok(Schema::of::<movie::Owned>()?);
        }
        let mut declaration = SchemaDeclaration::default();
        for name in self.type_names() {
            let mut members = vec![
                MemberDeclaration::field("id", 0, DeclaredType::UInt32),
                MemberDeclaration::field("version", 1, DeclaredType::UInt32),
            ];
            members.extend((self.bytes > 0).then(|| MemberDeclaration::field("data", 2, DeclaredType::Data)));
            declaration.add_type(&name, &["id"], members);
        }
        Ok(Schema::from_declaration(&declaration)?)
    }

    /// Builds a record. Equal types would share their sections, so the bytes also depend on the number of the type.
    pub(crate) fn record(
        self,
        to: &mut RecordBuilder,
        of_type: u64,
        id: u32,
        version: u32,
    ) -> hollowcast::Result<&[u64]> {
        let root = to.root(1, (self.bytes > 0).into())?;
        to.set_bits_at(root, 0, 32, id.into());
        to.set_bits_at(root, 1, 32, version.into());
        if self.bytes > 0 {
            let mut stream = Stream::new(of_type << 32 | u64::from(id));
            let data: Vec<u8> = (0..self.bytes / 8).flat_map(|_| stream.draw().to_le_bytes()).collect();
            to.set_data(to.pointer(root, 0), &data)?;
        }
        Ok(to.words())
    }
}
