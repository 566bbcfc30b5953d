//! Values that are shared by name for as long as somebody uses them.

use std::sync::{Arc, Weak};

use arc_swap::ArcSwapOption;

/// The id of a process, a name, and its value.
type Entry<T> = (u32, Arc<str>, Weak<T>);

/// Finds the values of this process by name. The child of a fork finds none of its parent's, and there is no lock that a fork could leave held.
#[derive(Debug)]
pub(crate) struct Registry<T>(ArcSwapOption<Vec<Entry<T>>>);

impl<T> Registry<T> {
    pub(crate) const fn new() -> Self {
        Self(ArcSwapOption::const_empty())
    }

    /// Returns the value called `name`, if it is still in use.
    pub(crate) fn get(&self, name: &str) -> Option<Arc<T>> {
        let (process, entries) = (std::process::id(), self.0.load_full()?);
        let mut named = entries.iter().filter(|(owner, known, _)| *owner == process && **known == *name);
        named.find_map(|(_, _, value)| value.upgrade())
    }

    /// Returns the value called `name`. If there is none, it is `new` from now on.
    pub(crate) fn share(&self, name: &str, new: T) -> Arc<T> {
        self.get(name).unwrap_or_else(|| {
            let new = Arc::new(new);
            let entry: Entry<T> = (std::process::id(), name.into(), Arc::downgrade(&new));
            self.0.rcu(|entries| {
                let used =
                    entries.as_deref().into_iter().flatten().filter(|entry| entry.2.strong_count() > 0);
                Some(Arc::new(used.chain([&entry]).cloned().collect::<Vec<_>>()))
            });
            // Another thread may have been first.
            self.get(name).unwrap_or(new)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_is_shared_while_it_is_used() {
        let registry = Registry::new();
        let first = registry.share("a", 1);
        assert_eq!((*registry.share("a", 2), *registry.share("b", 3)), (1, 3));
        drop(first);
        assert_eq!(*registry.share("a", 4), 4);
        assert_eq!(registry.0.load_full().unwrap().len(), 1);
    }

    #[test]
    fn the_values_of_a_parent_process_are_not_found() {
        let inherited = Arc::new(1);
        let entry = (std::process::id() + 1, "a".into(), Arc::downgrade(&inherited));
        assert_eq!(*Registry(ArcSwapOption::from_pointee(vec![entry])).share("a", 2), 2);
    }
}
