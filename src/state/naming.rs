//! Tells the consumer of a state which fields its program names while it reads.

use std::sync::{Arc, Weak};

use super::State;
use crate::schema::FieldsByType;

/// The way from a record to a member of a class. Each step has the names that its member reads, the preferred name
/// first.
pub(crate) type MemberPath = Vec<Vec<String>>;

/// Learns of the fields that a program names.
pub(crate) trait NameListener: Send + Sync {
    /// Takes dotted paths from a record.
    fn name_paths(&self, paths: FieldsByType);

    /// Takes the members of a class.
    fn name_members(&self, type_name: &str, paths: Vec<MemberPath>);

    /// Takes a derived struct.
    #[cfg(feature = "derive")]
    fn name_record(&self, id: std::any::TypeId, own: crate::record::private::Description);
}

impl State {
    pub(crate) fn set_name_listener(&self, listener: Weak<dyn NameListener>) {
        self.name_listener.get_or_init(|| listener);
    }

    pub(super) fn name_listener(&self) -> Option<Arc<dyn NameListener>> {
        self.name_listener.get()?.upgrade()
    }
}

/// Methods of [`State`] that only Hollowcast's own crates use.
pub trait StateNaming {
    /// Tells the consumer of this state that its program reads the fields of a type with these dotted names.
    fn name_fields(&self, type_name: &str, paths: Vec<String>);

    /// Does the same for the members of a class. Each step of a path has all names that its member reads.
    fn name_members(&self, type_name: &str, paths: Vec<MemberPath>);
}

impl StateNaming for State {
    fn name_fields(&self, type_name: &str, paths: Vec<String>) {
        if let Some(listener) = self.name_listener() {
            listener.name_paths(FieldsByType::of_type(type_name, paths));
        }
    }

    fn name_members(&self, type_name: &str, paths: Vec<MemberPath>) {
        if let Some(listener) = self.name_listener() {
            listener.name_members(type_name, paths);
        }
    }
}
