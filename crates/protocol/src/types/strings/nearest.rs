//! Suggests the intended name for a typo.

/// The closest of these names, if it is close enough to be intended.
pub fn nearest<'a>(typed: &str, names: impl Iterator<Item = &'a str>) -> Option<&'a str> {
    let typed = lowercase_letters(typed);

    // Allow one typo, plus one for every four letters.
    let typos_max = 1 + typed.len() / 4;
    let distances = names.filter_map(|name| {
        let letters = lowercase_letters(name);
        // The difference in length is a lower bound, so a long text need not be compared with a
        // short name.
        if letters.len().abs_diff(typed.len()) > typos_max {
            return None;
        }
        Some((edit_distance(&typed, &letters), name))
    });

    let (typos, name) = distances.min()?;
    let is_close = typos <= typos_max && typos < typed.len();
    is_close.then_some(name)
}

fn lowercase_letters(name: &str) -> Vec<char> {
    name.to_lowercase().chars().collect()
}

/// The number of omitted, added, changed or transposed letters (optimal string alignment).
fn edit_distance(a: &[char], b: &[char]) -> usize {
    // Row `i`, column `j` of the table is the distance between `a[..i]` and `b[..j]`. A row depends
    // only on the two above it.
    let mut above: Vec<usize> = (0..=b.len()).collect();
    let mut two_above = above.clone();
    for i in 1..=a.len() {
        let mut row = vec![i];
        for j in 1..=b.len() {
            let changed = above[j - 1] + usize::from(a[i - 1] != b[j - 1]);
            let mut least = changed.min(above[j] + 1).min(row[j - 1] + 1);
            let is_transposed = i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1];
            if is_transposed {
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
