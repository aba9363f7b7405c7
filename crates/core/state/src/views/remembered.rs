//! Per-thread cache of a value computed from documents, valid until any document changes. For data that every request
//! needs.

use super::Views;
use std::cell::RefCell;

/// Cached value with the [epoch](Views::documents_epoch) at which it was computed. Meant for thread locals.
#[derive(Debug)]
pub struct Remembered<T>(RefCell<Option<(u64, T)>>);

impl<T> Remembered<T> {
    /// Creates an empty cache.
    pub const fn new() -> Self {
        Self(RefCell::new(None))
    }
}

impl<T> Default for Remembered<T> {
    fn default() -> Self {
        Self::new()
    }
}

impl<T: Clone> Remembered<T> {
    /// Returns the value; computes it with `make` if any document has changed since. A caller that has passed a read
    /// barrier gets current data, because a change is acknowledged only after the epoch has changed (G2).
    pub fn get(&self, views: &Views, make: impl FnOnce() -> T) -> T {
        // Read before the documents: if a change is published in between, the next call computes the value again.
        let epoch = views.documents_epoch();
        if let Some((of, known)) = &*self.0.borrow()
            && *of == epoch
        {
            return known.clone();
        }
        let made = make();
        self.0.replace(Some((epoch, made.clone())));
        made
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn it_is_made_again_after_a_change_and_for_other_views() {
        let (views, others) = (Views::default(), Views::default());
        let remembered = Remembered::new();
        assert_eq!(remembered.get(&views, || 1), 1);
        assert_eq!(remembered.get(&views, || 2), 1);
        views.documents_changed();
        assert_eq!(remembered.get(&views, || 3), 3);
        // Same number of changes as the first, but other views.
        others.documents_changed();
        assert_eq!(remembered.get(&others, || 4), 4);
    }

    /// A change that is published during `make` must not be hidden by the cache.
    #[test]
    fn what_was_made_during_a_change_is_made_again() {
        let views = Views::default();
        let remembered = Remembered::new();
        let made = remembered.get(&views, || {
            views.documents_changed();
            1
        });
        assert_eq!((made, remembered.get(&views, || 2)), (1, 2));
    }
}
