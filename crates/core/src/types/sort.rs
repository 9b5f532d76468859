//! Sorting for code that is part of the web app.
//!
//! The standard sorts, including the one that collects a [`BTreeSet`], compile to about 5 KB for each type and
//! comparison. These functions share one copy.

use std::cmp::Ordering;
use std::collections::BTreeSet;

/// Like [`slice::sort_by`].
pub fn by<T>(items: &mut [T], compare: impl Fn(&T, &T) -> Ordering) {
    let swaps = swaps(items.len(), &|a, b| compare(&items[a], &items[b]));
    (0..).zip(swaps).for_each(|(a, b)| items.swap(a, b));
}

/// Like [`slice::sort_by_cached_key`].
pub fn by_key<T, K: Ord>(items: &mut [T], key: impl Fn(&T) -> K) {
    let keys = Vec::from_iter(items.iter().map(key));
    let swaps = swaps(keys.len(), &|a, b| keys[a].cmp(&keys[b]));
    (0..).zip(swaps).for_each(|(a, b)| items.swap(a, b));
}

/// Like [`BTreeSet::from_iter`].
pub fn set_of<T: Ord>(items: impl IntoIterator<Item = T>) -> BTreeSet<T> {
    let mut set = BTreeSet::new();
    set.extend(items);
    set
}

/// For each position in turn, the position to swap it with.
fn swaps(len: usize, compare: &dyn Fn(usize, usize) -> Ordering) -> Vec<usize> {
    let mut sources = Vec::from_iter(0..len);
    sources.sort_unstable_by(|&a, &b| compare(a, b).then(a.cmp(&b)));
    for at in 0..len {
        // An item that started before this position has been swapped away since.
        while sources[at] < at {
            sources[at] = sources[sources[at]];
        }
    }
    sources
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn result_is_that_of_a_stable_sort(items in prop::collection::vec((0..5u8, any::<u8>()), 0..50)) {
            let (mut expected, mut compared, mut keyed) = (items.clone(), items.clone(), items);
            expected.sort_by_key(|item| item.0);
            by(&mut compared, |a, b| a.0.cmp(&b.0));
            by_key(&mut keyed, |item| item.0);
            prop_assert_eq!(&compared, &expected);
            prop_assert_eq!(&keyed, &expected);
        }
    }
}
