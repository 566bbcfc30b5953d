//! Records as producers write them and consumers read them.

use capnp::any_pointer;
use capnp::introspect::Introspect;
use capnp::message::{Builder, HeapAllocator, Reader, ReaderOptions, SegmentArray};
use capnp::traits::Owned;
use hollowcast::Schema;
use hollowcast::dynamic::DynamicStruct;
use hollowcast::internal::wire::{CopyError, CopyPlans, StructReader};

/// A canonical message and its schema.
pub(crate) struct Record {
    schema: Schema,
    pub(crate) words: Vec<u64>,
}

impl Record {
    /// The record that `fill` builds, as a producer stores it.
    pub(crate) fn of<T: Owned + Introspect>(
        fill: impl FnOnce(<T as Owned>::Builder<'_>),
    ) -> Result<Self, CopyError> {
        let mut builder = Builder::new(HeapAllocator::new().first_segment_words(4096));
        fill(builder.init_root());
        let (schema, mut words) = (Schema::of::<T>().unwrap(), Vec::new());
        CopyPlans::new(&schema).copy_builder(schema.types()[0].structure, &builder, &mut words)?;
        Ok(Self { schema, words })
    }

    /// The record that `fill` builds, in Cap'n Proto's own canonical form, with all elements in the order of `fill`.
    pub(crate) fn canonical_by_capnp<T: Owned + Introspect>(
        fill: impl FnOnce(<T as Owned>::Builder<'_>),
    ) -> Vec<u64> {
        let mut builder = Builder::new_default();
        fill(builder.init_root());
        let canonical = builder.into_reader().canonicalize().unwrap();
        let bytes = capnp::Word::words_to_bytes(&canonical);
        bytes.as_chunks().0.iter().copied().map(u64::from_le_bytes).collect()
    }

    /// A record of `T` from words that no producer wrote.
    pub(crate) fn foreign<T: Owned + Introspect>(words: Vec<u64>) -> Self {
        Self { schema: Schema::of::<T>().unwrap(), words }
    }

    /// Reads the record through generated code.
    pub(crate) fn typed<R>(&self, read: impl FnOnce(any_pointer::Reader<'_>) -> R) -> R {
        let segments = [bytemuck::cast_slice(&self.words)];
        let options = ReaderOptions { traversal_limit_in_words: None, nesting_limit: 64 };
        read(Reader::new(SegmentArray::new(&segments), options).get_root().unwrap())
    }

    /// Reads the record without generated code.
    pub(crate) fn dynamic(&self) -> DynamicStruct<'_> {
        let structure = self.schema.types()[0].structure;
        DynamicStruct::new(&self.schema, structure, StructReader::root(&self.words).unwrap())
    }
}
