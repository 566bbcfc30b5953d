//! Options, pointers, lists, sets, maps and tuples.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet, VecDeque};
use std::hash::{BuildHasher, Hash};
use std::sync::Arc;

use crate::record::private::{
    Compound, Mapped, Member, RecordBuilder, Scalar, Scalars, Shape, Source, Target, Uses,
};
use crate::record::scalar::{expected, problem};
use crate::record::{Readable, Value};
use crate::schema::Type;

impl<T: Value> Value for Option<T> {
    const USES: Uses = T::USES.without_key();

    fn shape() -> Shape {
        Shape::Optional(T::shape)
    }

    fn write(&self, to: Target<'_>, out: &mut RecordBuilder) -> Mapped {
        to.optional(self.as_ref(), out)
    }

    fn searched<'v>(&'v self, values: &mut Scalars<'v>) -> Mapped {
        match self {
            Some(value) => value.searched(values)?,
            None => values.push(Scalar::Null),
        }
        Ok(())
    }

    fn is_indexed_as_null(&self) -> bool {
        self.is_none()
    }
}

impl<T: Value> Value for [T] {
    const USES: Uses = if T::IS_BYTE { Uses::ALL } else { T::USES.without_key() };

    fn shape() -> Shape {
        Shape::List(T::shape)
    }

    #[inline]
    fn write(&self, to: Target<'_>, out: &mut RecordBuilder) -> Mapped {
        match T::list_as_bytes(self) {
            Some(bytes) if !matches!(to.node.value_type, Type::List(_)) => {
                to.scalar(Scalar::Bytes(bytes), out)
            }
            _ => to.elements(self.iter(), out),
        }
    }

    fn searched<'v>(&'v self, values: &mut Scalars<'v>) -> Mapped {
        let bytes = T::list_as_bytes(self).ok_or_else(|| expected("one element to search for", "a list"))?;
        values.push(Scalar::Bytes(bytes));
        Ok(())
    }

    fn is_indexed_as_null(&self) -> bool {
        self.is_empty() && !T::IS_BYTE
    }
}

impl<'s: 'a, 'a> Readable<'s> for &'a [u8] {
    fn read(from: Source<'s>) -> Mapped<Self> {
        match from.bytes()? {
            Cow::Borrowed(bytes) => Ok(bytes),
            Cow::Owned(_) => Err(problem("only the type Data can be borrowed; read the field as a Vec<u8>")),
        }
    }
}

/// Implements types that are stored like the one that they point to.
macro_rules! pointers {
    ($([$($generics:tt)*] $own:ty => $inner:ty;)+) => {$(
        impl<$($generics)*> Value for $own {
            const USES: Uses = <$inner>::USES;

            fn shape() -> Shape {
                <$inner>::shape()
            }

            #[inline(always)]
            fn write(&self, to: Target<'_>, out: &mut RecordBuilder) -> Mapped {
                <$inner as Value>::write(self, to, out)
            }

            #[inline]
            fn searched<'v>(&'v self, values: &mut Scalars<'v>) -> Mapped {
                <$inner>::searched(self, values)
            }

            fn is_indexed_as_null(&self) -> bool {
                <$inner as Value>::is_indexed_as_null(self)
            }

            #[inline(always)]
            fn integer_key(&self) -> Option<i128> {
                <$inner>::integer_key(self)
            }

            #[inline(always)]
            fn text_key(&self) -> Option<&str> {
                <$inner as Value>::text_key(self)
            }
        }
    )+};
}

pointers! {
    [] String => str;
    [T: Value + ?Sized] &T => T;
    [T: Value + ?Sized] Box<T> => T;
    [T: Value + ?Sized] Arc<T> => T;
    [T: Value + ToOwned + ?Sized] Cow<'_, T> => T;
    [T: Value] Vec<T> => [T];
    [T: Value, const N: usize] [T; N] => [T];
}

macro_rules! collections {
    ($([$($generics:tt)*] $own:ty => $shape:expr, $uses:expr, $write:ident;)+) => {$(
        impl<$($generics)*> Value for $own {
            const USES: Uses = $uses.without_key();

            fn shape() -> Shape {
                $shape
            }

            fn write(&self, to: Target<'_>, out: &mut RecordBuilder) -> Mapped {
                to.$write(self.iter(), out)
            }

            fn is_indexed_as_null(&self) -> bool {
                self.is_empty()
            }
        }
    )+};
}

collections! {
    [T: Value] VecDeque<T> => Shape::List(T::shape), T::USES, elements;
    [T: Value] BTreeSet<T> => Shape::Set(T::shape), T::USES, set;
    [T: Value, S] HashSet<T, S> => Shape::Set(T::shape), T::USES, set;
    [K: Value, V: Value] BTreeMap<K, V> => map::<K, V>(), Uses::NONE, entries;
    [K: Value, V: Value, S] HashMap<K, V, S> => map::<K, V>(), Uses::NONE, entries;
}

fn map<K: Value, V: Value>() -> Shape {
    Shape::Map(Compound::of::<BTreeMap<K, V>>("", vec![Member::of::<K>("key"), Member::of::<V>("value")]))
}

macro_rules! readable {
    ($s:lifetime, $from:ident: $([$($generics:tt)*] $own:ty = $value:expr;)+) => {$(
        impl<$s, $($generics)*> Readable<$s> for $own {
            #[inline]
            fn read($from: Source<$s>) -> Mapped<Self> {
                $value
            }
        }
    )+};
}

readable! { 's, from:
    [] String = from.text().map(Self::from);
    [] Box<str> = from.text().map(Self::from);
    [] Arc<str> = from.text().map(Self::from);
    [T: Readable<'s>] Option<T> = from.optional()?.map(T::read).transpose();
    [T: Readable<'s>] Box<T> = T::read(from).map(Self::new);
    [T: Readable<'s>] Arc<T> = T::read(from).map(Self::new);
    [T: Value + ToOwned<Owned: Readable<'s>> + ?Sized] Cow<'_, T> = Readable::read(from).map(Cow::Owned);
    [T: Readable<'s>] Vec<T> = T::read_list(from);
    [T: Readable<'s>] Box<[T]> = T::read_list(from).map(Self::from);
    [T: Readable<'s>] Arc<[T]> = T::read_list(from).map(Self::from);
    [T: Readable<'s>] VecDeque<T> = T::read_list(from).map(Self::from);
    [T: Readable<'s>, const N: usize] [T; N] =
        T::read_list(from)?.try_into().map_err(|all: Vec<T>| expected(format_args!("{N} elements"), all.len()));
    [T: Readable<'s> + Ord] BTreeSet<T> = T::read_list(from).map(Self::from_iter);
    [T: Readable<'s> + Eq + Hash, S: BuildHasher + Default] HashSet<T, S> = T::read_list(from).map(Self::from_iter);
    [K: Readable<'s> + Ord, V: Readable<'s>] BTreeMap<K, V> = from.entries().map(Self::from_iter);
    [K: Readable<'s> + Eq + Hash, V: Readable<'s>, S: BuildHasher + Default] HashMap<K, V, S> =
        from.entries().map(Self::from_iter);
}

macro_rules! tuples {
    ($(($($part:ident $at:tt)*))+) => {$(
        #[allow(unused_variables)]
        impl<$($part: Value),*> Value for ($($part,)*) {
            fn shape() -> Shape {
                Shape::Tuple(Compound::of::<Self>("", vec![$(Member::of::<$part>(stringify!($at))),*]))
            }

            fn write(&self, to: Target<'_>, out: &mut RecordBuilder) -> Mapped {
                let members = to.tuple(out)?;
                $(members.write($at, |to| self.$at.write(to, out))?;)*
                Ok(())
            }

            fn searched<'v>(&'v self, values: &mut Scalars<'v>) -> Mapped {
                $(self.$at.searched(values)?;)*
                Ok(())
            }
        }

        #[allow(unused_variables)]
        impl<'s, $($part: Readable<'s>),*> Readable<'s> for ($($part,)*) {
            fn read(from: Source<'s>) -> Mapped<Self> {
                let members = from.members()?;
                Ok(($(members.read($at, $part::read)?,)*))
            }
        }
    )+};
}

tuples! {
    () (A 0) (A 0 B 1) (A 0 B 1 C 2) (A 0 B 1 C 2 D 3) (A 0 B 1 C 2 D 3 E 4) (A 0 B 1 C 2 D 3 E 4 F 5)
    (A 0 B 1 C 2 D 3 E 4 F 5 G 6) (A 0 B 1 C 2 D 3 E 4 F 5 G 6 H 7)
}
