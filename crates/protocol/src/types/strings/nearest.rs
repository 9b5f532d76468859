//! Suggests the intended name for a mistyped one, as in "did you mean lobby?" for `lobyb`.
//!
//! A *typo* is one omitted, added or changed letter, or two neighbouring letters that are swapped.
//! Case is ignored.

/// The one of `names` that differs from `typed` by the fewest typos. `None` if even that name is
/// too different to be intended.
pub fn nearest<'a>(typed: &str, names: impl Iterator<Item = &'a str>) -> Option<&'a str> {
    let typed = lowercase_letters(typed);

    // Allow one typo, plus one for every four letters.
    let typos_max = 1 + typed.len() / 4;
    let candidates = names.filter_map(|name| {
        let letters = lowercase_letters(name);
        // There are at least as many typos as the lengths differ by. This check saves the costly
        // comparison of a long text with a short name.
        if letters.len().abs_diff(typed.len()) > typos_max {
            return None;
        }
        Some((edit_distance(&typed, &letters), name))
    });

    // Of names with equally few typos, the first in sort order wins.
    let (typos, name) = candidates.min()?;

    // If every typed letter could be a typo, nothing suggests this name.
    let is_close = typos <= typos_max && typos < typed.len();
    is_close.then_some(name)
}

fn lowercase_letters(name: &str) -> Vec<char> {
    name.to_lowercase().chars().collect()
}

/// The fewest typos that turn `a` into `b` (the optimal string alignment distance).
fn edit_distance(a: &[char], b: &[char]) -> usize {
    // Row `i`, column `j` of the table is the distance between `a[..i]` and `b[..j]`. A row depends
    // only on the two above it.
    //
    // Row 0 is for an empty `a`, from which `b[..j]` takes `j` added letters. Likewise, column 0 of
    // row `i` is `i`.
    let mut above: Vec<usize> = (0..=b.len()).collect();
    let mut two_above = above.clone();
    for i in 1..=a.len() {
        let mut row = vec![i];
        for j in 1..=b.len() {
            // The last letter of `a[..i]` is kept, changed or omitted, or that of `b[..j]` is
            // added.
            let kept_or_changed = above[j - 1] + usize::from(a[i - 1] != b[j - 1]);
            let omitted = above[j] + 1;
            let added = row[j - 1] + 1;
            let mut least = kept_or_changed.min(omitted).min(added);

            let are_last_two_swapped =
                i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1];
            if are_last_two_swapped {
                least = least.min(two_above[j - 2] + 1);
            }
            row.push(least);
        }
        two_above = std::mem::replace(&mut above, row);
    }
    above[b.len()]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn typo_finds_name_and_other_word_does_not() {
        let found = |typed| nearest(typed, ["lobby", "tea", "Berlin-office"].into_iter());
        for typed in ["lobyb", "loby", "lobbby", "LOBBI"] {
            assert_eq!(found(typed), Some("lobby"), "{typed}");
        }
        assert_eq!(found("berlin_ofice"), Some("Berlin-office"));
        assert_eq!(found("te"), Some("tea"));
        for typed in ["kitchen", "x", "coffee"] {
            assert_eq!(found(typed), None, "{typed}");
        }
        assert_eq!(nearest("lobby", std::iter::empty()), None);
    }
}
