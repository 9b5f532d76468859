//! An ordered map for a few entries.

/// A map in a sorted vector without spare capacity. A `BTreeMap` allocates room for eleven entries,
/// which adds up when every user has a map with one.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[doc(hidden)]
pub struct SmallMap<K, V>(Vec<(K, V)>);

impl<K, V> Default for SmallMap<K, V> {
    fn default() -> Self {
        Self(Vec::new())
    }
}

impl<K: Ord, V> SmallMap<K, V> {
    fn position(&self, key: &K) -> Result<usize, usize> {
        self.0.binary_search_by(|(other, _)| other.cmp(key))
    }

    /// Returns the value that it replaces.
    #[doc(hidden)]
    pub fn insert(&mut self, key: K, value: V) -> Option<V> {
        match self.position(&key) {
            Ok(at) => Some(std::mem::replace(&mut self.0[at].1, value)),
            Err(at) => {
                self.0.reserve_exact(1);
                self.0.insert(at, (key, value));
                None
            }
        }
    }

    #[doc(hidden)]
    pub fn remove(&mut self, key: &K) -> Option<V> {
        self.position(key).ok().map(|at| self.0.remove(at).1)
    }

    #[doc(hidden)]
    pub fn get(&self, key: &K) -> Option<&V> {
        self.position(key).ok().map(|at| &self.0[at].1)
    }

    #[doc(hidden)]
    pub fn get_mut(&mut self, key: &K) -> Option<&mut V> {
        self.position(key).ok().map(|at| &mut self.0[at].1)
    }

    /// Returns the value of a key, which is inserted if it is missing.
    pub(crate) fn get_or_default(&mut self, key: K) -> &mut V
    where
        V: Default,
    {
        let at = self.position(&key).unwrap_or_else(|at| {
            self.0.reserve_exact(1);
            self.0.insert(at, (key, V::default()));
            at
        });
        &mut self.0[at].1
    }

    #[doc(hidden)]
    pub fn contains_key(&self, key: &K) -> bool {
        self.position(key).is_ok()
    }

    #[doc(hidden)]
    pub const fn len(&self) -> usize {
        self.0.len()
    }

    #[doc(hidden)]
    pub const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The entries, in the order of their keys.
    #[doc(hidden)]
    pub fn iter(&self) -> std::slice::Iter<'_, (K, V)> {
        self.0.iter()
    }

    #[doc(hidden)]
    pub fn keys(&self) -> impl Iterator<Item = &K> {
        self.0.iter().map(|(key, _)| key)
    }

    #[doc(hidden)]
    pub fn values(&self) -> impl Iterator<Item = &V> {
        self.0.iter().map(|(_, value)| value)
    }

    #[doc(hidden)]
    pub fn values_mut(&mut self) -> impl Iterator<Item = &mut V> {
        self.0.iter_mut().map(|(_, value)| value)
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
