//! [`SmallMap`] is an ordered map that takes little memory when it has only a few entries.
//!
//! A `BTreeMap` allocates space for eleven entries at once, which adds up when every user has a map
//! with just one. The methods here behave like those of `BTreeMap`, but inserting and removing take
//! linear time.

/// A map in a sorted vector, which grows by exactly one entry at a time.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[doc(hidden)]
pub struct SmallMap<K, V> {
    /// The keys and their values, in ascending order of the keys.
    entries: Vec<(K, V)>,
}

impl<K, V> Default for SmallMap<K, V> {
    fn default() -> Self {
        Self { entries: Vec::new() }
    }
}

impl<K: Ord, V> SmallMap<K, V> {
    /// `Ok` with the index of the key's entry, or `Err` with the index at which to insert it.
    fn search(&self, key: &K) -> Result<usize, usize> {
        self.entries.binary_search_by(|(other, _)| other.cmp(key))
    }

    /// Inserts an entry without allocating spare capacity.
    fn insert_at(&mut self, index: usize, key: K, value: V) {
        self.entries.reserve_exact(1);
        self.entries.insert(index, (key, value));
    }

    fn value_at_mut(&mut self, index: usize) -> &mut V {
        let (_, value) = &mut self.entries[index];
        value
    }

    /// Sets the value of a key, and returns the key's previous value if it had one.
    #[doc(hidden)]
    pub fn insert(&mut self, key: K, value: V) -> Option<V> {
        match self.search(&key) {
            Ok(index) => Some(std::mem::replace(self.value_at_mut(index), value)),
            Err(index) => {
                self.insert_at(index, key, value);
                None
            }
        }
    }

    #[doc(hidden)]
    pub fn remove(&mut self, key: &K) -> Option<V> {
        let index = self.search(key).ok()?;
        let (_, value) = self.entries.remove(index);
        Some(value)
    }

    #[doc(hidden)]
    pub fn get(&self, key: &K) -> Option<&V> {
        let index = self.search(key).ok()?;
        let (_, value) = &self.entries[index];
        Some(value)
    }

    #[doc(hidden)]
    pub fn get_mut(&mut self, key: &K) -> Option<&mut V> {
        let index = self.search(key).ok()?;
        Some(self.value_at_mut(index))
    }

    /// Returns the value of a key. A missing key is first inserted with the default value.
    pub(crate) fn get_or_default(&mut self, key: K) -> &mut V
    where
        V: Default,
    {
        match self.search(&key) {
            Ok(index) => self.value_at_mut(index),
            Err(index) => {
                self.insert_at(index, key, V::default());
                self.value_at_mut(index)
            }
        }
    }

    #[doc(hidden)]
    pub fn contains_key(&self, key: &K) -> bool {
        self.search(key).is_ok()
    }

    #[doc(hidden)]
    pub const fn len(&self) -> usize {
        self.entries.len()
    }

    #[doc(hidden)]
    pub const fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    /// The entries, in the order of their keys.
    #[doc(hidden)]
    pub fn iter(&self) -> std::slice::Iter<'_, (K, V)> {
        self.entries.iter()
    }

    #[doc(hidden)]
    pub fn keys(&self) -> impl Iterator<Item = &K> {
        self.entries.iter().map(|(key, _)| key)
    }

    #[doc(hidden)]
    pub fn values(&self) -> impl Iterator<Item = &V> {
        self.entries.iter().map(|(_, value)| value)
    }

    #[doc(hidden)]
    pub fn values_mut(&mut self) -> impl Iterator<Item = &mut V> {
        self.entries.iter_mut().map(|(_, value)| value)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    #[test]
    fn it_behaves_like_an_ordered_map() {
        let mut small = SmallMap::default();
        let mut model = BTreeMap::new();
        for step in 0..100 {
            // This visits the keys 0 to 10 repeatedly, out of order.
            let key = step * 7 % 11;
            if step % 3 == 0 {
                assert_eq!(small.remove(&key), model.remove(&key));
            } else {
                assert_eq!(small.insert(key, step), model.insert(key, step));
            }
            assert_eq!(small.get(&5), model.get(&5));
            assert!(small.keys().eq(model.keys()) && small.values().eq(model.values()));
        }
    }
}
