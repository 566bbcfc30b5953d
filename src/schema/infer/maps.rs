//! Objects whose member names are data, which become maps instead of structs.
//!
//! The shape of a map has no members, only the shape of all their values. That bounds the memory of a shape, whatever the files contain.

use std::cmp::Reverse;

use super::shape::{MAX_MEMBERS, Member, ObjectShape, Place, Shape};
use crate::schema::limits;

/// With more columns in all than this, sparse objects are maps. Each record of a struct pays for the members that other records have.
const MANY_COLUMNS: usize = 4096;
/// A sparse object has more different members than this.
const FEW_MEMBERS: usize = 32;
/// On average, a sparse object has fewer than one in so many of its different members.
const SPARSITY: u64 = 10;

impl ObjectShape {
    /// Returns the shape for the member `name` of an object within a record, like [`ObjectShape::member`].
    ///
    /// Each new member takes one from `room`. If there is none left, or the object has [`MAX_MEMBERS`] others, it becomes a map, and this
    /// returns the shape of all its values.
    #[inline]
    pub fn member_or_values(
        &mut self,
        cursor: &mut usize,
        name: &str,
        place: Place,
        room: &mut usize,
    ) -> &mut Shape {
        if self.values.is_none() && self.members.get(*cursor).is_none_or(|member| member.name != name) {
            match self.find(*cursor, name) {
                Some(at) => *cursor = at,
                None if *room > 0 && self.members.len() < MAX_MEMBERS => {
                    (*cursor, *room) = (self.members.len(), *room - 1);
                    // Deep objects with a single member are common, and a vector would begin with room for four.
                    self.members.reserve_exact(usize::from(self.members.is_empty()));
                    self.members.push(Member { name: name.to_owned(), shape: Shape::default() });
                }
                None => self.become_map(place, name),
            }
        }
        *cursor += 1;
        match &mut self.values {
            Some(values) => values,
            None => &mut self.members[*cursor - 1].shape,
        }
    }

    /// Turns objects within these records into maps until there are at most [`limits::NODES`] columns. Takes time for each column.
    pub fn shrink(&mut self) {
        if self.columns() <= limits::NODES {
            return;
        }
        self.members.iter_mut().for_each(|member| member.shape.make_maps(Self::is_sparse));
        let mut columns = self.columns();
        let mut largest_first: Vec<_> = self.members.iter_mut().map(|member| &mut member.shape).collect();
        largest_first.sort_by_cached_key(|shape| Reverse(shape.columns()));
        for shape in largest_first {
            if columns > limits::NODES {
                columns -= shape.columns();
                shape.make_maps(|_| true);
                columns += shape.columns();
            }
        }
    }

    /// Adds the objects of a later part of the files to those of a column.
    pub(super) fn merge_within_record(&mut self, later: Self) {
        self.side.merge(later.side);
        if let Some(values) = later.values {
            let (place, name) = later.overflow.clone().unwrap_or_default();
            self.become_map(place, &name);
            self.values.get_or_insert_default().merge(*values);
        }
        let (mut cursor, mut room) = (0, usize::MAX);
        for member in later.members {
            self.member_or_values(&mut cursor, &member.name, member.shape.first(), &mut room)
                .merge(member.shape);
        }
        self.overflow = self.overflow.take().or(later.overflow);
    }

    #[cold]
    fn become_map(&mut self, place: Place, name: &str) {
        self.overflow.get_or_insert_with(|| (place, name.to_owned()));
        let values = self.values.get_or_insert_default();
        std::mem::take(&mut self.members).into_iter().for_each(|member| values.merge(member.shape));
    }

    /// Returns whether these records have so many columns that their sparse objects are maps.
    pub(super) fn has_many_columns(&self) -> bool {
        self.columns() > MANY_COLUMNS
    }

    /// Counts the members at all levels.
    fn columns(&self) -> usize {
        let members = self.members.iter().map(|member| &member.shape);
        members.chain(self.values.as_deref()).map(|shape| 1 + shape.columns()).sum()
    }
}

/// Methods of [`ObjectShape`] that only Hollowcast's own crates use.
pub trait SparseObject {
    /// Whether the objects have many different members, but each has only a few of them.
    #[must_use]
    fn is_sparse(&self) -> bool;
}

impl SparseObject for ObjectShape {
    fn is_sparse(&self) -> bool {
        let present: u64 = self.members.iter().map(|member| member.shape.count()).sum();
        self.members.len() > FEW_MEMBERS && present * SPARSITY < self.side.count * self.members.len() as u64
    }
}

impl Shape {
    /// Returns whether the objects of a column have too many different members for a struct, or are sparse where that is enough.
    pub(super) fn is_map(&self, if_sparse: bool) -> bool {
        self.declared.is_none()
            && self.object().is_some_and(|object| object.values.is_some() || if_sparse && object.is_sparse())
    }

    /// Returns the shape of the column as a map stores it: each object is a list of objects with `key` and `value`.
    #[must_use]
    pub fn as_entries(&self) -> Self {
        let mut shape = self.clone();
        let Some(mut object) = shape.object.take() else { return shape };
        let (place, mut entries) = (object.side.first, Self::default());
        object.become_map(place, "");
        let entry = entries.observe_list(place).observe_object(place);
        let mut key = Self::default();
        key.observe_text("", place);
        let members = [("key", key), ("value", *object.values.unwrap_or_default())];
        entry.members = members.map(|(name, shape)| Member { name: name.into(), shape }).into();
        shape.declared = None;
        entries.merge(shape);
        entries
    }

    /// Returns the values in the result of [`Shape::as_entries`].
    pub(super) fn values_of_entries(&mut self) -> Option<&mut Self> {
        Some(&mut self.list.as_mut()?.element.object.as_mut()?.members.get_mut(1)?.shape)
    }

    /// Returns whether there are only nulls, and lists and objects of such values.
    pub(super) fn is_void(&self) -> bool {
        let is_void = |object: &ObjectShape| {
            object.values.is_none() && object.members.iter().all(|member| member.shape.is_void())
        };
        [self.boolean, self.integer, self.float, self.text].iter().all(|side| !side.seen())
            && self.declared.is_none()
            && self.list().is_none_or(|list| list.element.is_void())
            && self.object().is_none_or(is_void)
    }

    /// Turns the chosen objects at all levels into maps.
    fn make_maps(&mut self, is_chosen: fn(&ObjectShape) -> bool) {
        if let Some(list) = &mut self.list {
            list.element.make_maps(is_chosen);
        }
        let Some(object) = &mut self.object else { return };
        if self.declared.is_none() && is_chosen(object) {
            let name = object.members.last().map(|member| member.name.clone());
            object.become_map(object.side.first, &name.unwrap_or_default());
        }
        let members = object.members.iter_mut().map(|member| &mut member.shape);
        members.chain(object.values.as_deref_mut()).for_each(|shape| shape.make_maps(is_chosen));
    }

    fn columns(&self) -> usize {
        self.list().map_or(0, |list| list.element.columns()) + self.object().map_or(0, ObjectShape::columns)
    }

    fn count(&self) -> u64 {
        self.sides().map(|side| side.count).sum()
    }
}
