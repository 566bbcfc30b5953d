//! Tells a program which of the fields that it names the served version does not fill (keeps semantics 38).

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};

use super::names::Names;
use super::{FieldsByType, Need, fields_of, filled_fields};
use crate::advice::escaped;
use crate::fleet::{Membership, NamedFields};
use crate::identifiers::Version;
use crate::schema::Schema;
use crate::state::{MemberPath, NameListener, State};

/// The fields that the program of one consumer names. It does no work while those and the schema stay.
#[derive(Default)]
pub(crate) struct FieldWatch(Mutex<Watched>);

#[derive(Default)]
struct Watched {
    names: Names,
    /// Those without whose values the consumer refuses a version.
    needed: Names,
    /// Those that it only needs to be in the schema.
    present: Names,
    /// The types that it needs, each with its [typed fields](NamedFields::typed).
    typed: FieldsByType,
    /// The fields of generated code that it cannot read as null.
    never_null: FieldsByType,
    served: Option<Served>,
    /// Whether `unfilled` and the report lag behind `names` or `served`.
    is_stale: bool,
    unfilled: Vec<String>,
    /// The name of the dataset in warnings; `None` if the program is in another process, and logs them itself.
    dataset: Option<String>,
    membership: Weak<Membership>,
}

/// What matters of a state. It keeps no records in memory.
struct Served {
    version: Version,
    schema: Arc<Schema>,
    list: Option<Arc<FieldsByType>>,
    types: Vec<String>,
    has_chosen_types: bool,
}

impl FieldWatch {
    /// Sets who is told: the log, under the name of the `dataset`, and the fleet.
    pub(crate) fn connect(&self, dataset: Option<&str>, membership: Option<&Arc<Membership>>) {
        let mut watched = self.locked();
        watched.dataset = dataset.map(str::to_owned);
        watched.membership = membership.map_or_default(Arc::downgrade);
    }

    /// Adds names, and updates the status and the report at once.
    pub(crate) fn name(&self, add: impl FnOnce(&mut Names)) {
        self.name_later(add);
        self.update();
    }

    /// Adds fields under the names that manifests have. It is cheap if they are known, as for a handle that is made anew.
    pub(crate) fn name_stored(&self, fields: FieldsByType) {
        let is_new = fields.without(&self.locked().names.stored).has_fields();
        if is_new {
            self.name(|names| names.stored.merge(fields));
        }
    }

    /// Adds the fields of generated code, whose getters return a default for a number that the version does not fill.
    pub(crate) fn name_generated(&self, own: &Schema) {
        for record_type in own.types() {
            let fields = fields_of(own, &record_type.name).into_iter().filter(|field| !field.can_be_null);
            let fields = FieldsByType::of_type(&record_type.name, fields.map(|field| field.name));
            self.locked().never_null.merge(fields);
        }
        self.name_stored(filled_fields(own, &FieldsByType::default()));
    }

    /// Adds names for which the consumer refuses versions, so that `pin` and `rollback` can tell.
    pub(crate) fn require(&self, need: Need, add: impl FnOnce(&mut Names)) {
        let mut watched = self.locked();
        add(match need {
            Need::Values => &mut watched.needed,
            Need::Presence => &mut watched.present,
        });
        watched.is_stale = true;
    }

    /// Adds a type that the consumer needs. Each of the `fields` has a name of its type, or "" if any will do.
    pub(crate) fn require_type(&self, type_name: &str, fields: &BTreeMap<String, String>) {
        let typed = fields.iter().filter(|(_, expected)| !expected.is_empty());
        let typed = typed.map(|(path, expected)| NamedFields::typed(path, expected));
        let mut watched = self.locked();
        watched.typed.merge(FieldsByType::of_type(type_name, typed));
        watched.is_stale = true;
    }

    /// Adds names, which count from the next question on. That is cheaper for many calls in a row.
    pub(crate) fn name_later(&self, add: impl FnOnce(&mut Names)) {
        let mut watched = self.locked();
        add(&mut watched.names);
        watched.is_stale = true;
    }

    /// Notes the state that the program is about to see.
    pub(crate) fn serve(&self, state: &State) {
        let (mut watched, next) = (self.locked(), Served::of(state));
        watched.is_stale |= !watched.served.as_ref().is_some_and(|served| served.has_fields_of(&next));
        watched.served = Some(next);
        drop(watched);
        self.update();
    }

    /// Returns the served version, and the sorted names of the named fields that it does not fill.
    pub(crate) fn unfilled(&self) -> (Version, Vec<String>) {
        self.update();
        let watched = self.locked();
        (watched.served.as_ref().map_or(Version::NONE, |served| served.version), watched.unfilled.clone())
    }

    /// Returns these names for a state that is not served yet.
    pub(crate) fn unfilled_in(&self, state: &State) -> Vec<String> {
        let (watched, next) = (self.locked(), Served::of(state));
        match &watched.served {
            Some(served) if served.has_fields_of(&next) && !watched.is_stale => watched.unfilled.clone(),
            _ => next.unfilled(&watched.names.resolve(&next.schema, &next.types)),
        }
    }

    fn update(&self) {
        // A subscriber may ask for the status, so the lock is released first.
        let warning = self.locked().update();
        if let Some(warning) = warning {
            tracing::warn!("{warning}");
        }
    }

    fn locked(&self) -> MutexGuard<'_, Watched> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl NameListener for FieldWatch {
    fn name_paths(&self, paths: FieldsByType) {
        let is_new = paths.without(&self.locked().names.paths).has_fields();
        if is_new {
            self.name(|names| names.paths.merge(paths));
        }
    }

    fn name_members(&self, type_name: &str, paths: Vec<MemberPath>) {
        self.name(|names| names.members.entry(type_name.to_owned()).or_default().extend(paths));
    }

    #[cfg(feature = "derive")]
    fn name_record(&self, id: std::any::TypeId, own: crate::record::private::Description) {
        self.name(|names| names.records.extend([(id, own)]));
    }
}

impl Watched {
    /// Returns a warning of the fields that generated code reads as their defaults from now on.
    fn update(&mut self) -> Option<String> {
        let served = self.served.as_ref().filter(|_| self.is_stale)?;
        self.is_stale = false;
        if self.names.is_empty() && self.typed.0.is_empty() && !served.has_chosen_types {
            return None;
        }
        let mut named = self.names.resolve(&served.schema, &served.types);
        named.fields.0.retain(|_, fields| served.has_chosen_types || !fields.is_empty());
        let before = std::mem::replace(&mut self.unfilled, served.unfilled(&named));
        if let Some(membership) = self.membership.upgrade() {
            let resolved = |names: &Names| names.resolve(&served.schema, &served.types).fields;
            named.needed = resolved(&self.needed).iter().collect();
            named.present = resolved(&self.present).without(&named.needed);
            named.present.merge(self.typed.clone());
            membership.set_named_fields(named);
        }
        let news = self.unfilled.iter().filter(|name| before.binary_search(name).is_err());
        let never_null = self.never_null.names();
        let news: Vec<_> = news
            .filter(|name| never_null.contains(&name[..]))
            .map(|name| escaped(name).into_owned())
            .collect();
        let dataset = self.dataset.as_ref().filter(|_| !news.is_empty())?;
        let them = if news.len() == 1 { "it" } else { "them" };
        Some(format!(
            "{dataset}: version {} does not populate {}, so generated code reads {them} as 0 or another default; \
             stop reading {them}, or restore {them} in the producer",
            served.version,
            news.join(", ")
        ))
    }
}

impl Served {
    fn of(state: &State) -> Self {
        Self {
            version: state.version(),
            schema: Arc::clone(state.schema()),
            list: state.unfilled_list().cloned(),
            types: state.tables().iter().map(|table| table.name().to_owned()).collect(),
            has_chosen_types: !state.filter().is_everything(),
        }
    }

    fn has_fields_of(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.schema, &other.schema) && self.list == other.list
    }

    fn unfilled(&self, named: &NamedFields) -> Vec<String> {
        if !named.fields.has_fields() {
            return Vec::new();
        }
        let filled = filled_fields(&self.schema, self.list.as_deref().unwrap_or(&FieldsByType::default()));
        named.fields.without(&filled).names().into_iter().map(str::to_owned).collect()
    }
}

impl State {
    /// Returns the sorted names of the fields that this version does not fill, such as `Item.price`.
    ///
    /// Such a field is still in the schema, but its producer no longer writes it, so it reads as null.
    /// The list covers all loaded types, and is empty for a version of a producer that does not tell.
    /// [`Status::unfilled_fields`](crate::consumer::Status::unfilled_fields) has only those that the program names.
    #[must_use]
    pub fn unfilled_fields(&self) -> Vec<String> {
        let Some(list) = self.unfilled_list().filter(|list| list.has_fields()) else { return Vec::new() };
        let (filled, mut names) = (filled_fields(self.schema(), list), BTreeSet::new());
        for table in self.tables() {
            let fields = fields_of(self.schema(), table.name()).into_iter().map(|field| field.name);
            names.extend(fields.filter(|name| !filled.contains(table.name(), name)));
        }
        names.into_iter().collect()
    }
}
