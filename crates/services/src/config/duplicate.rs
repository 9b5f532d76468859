//! Explains TOML's "duplicate key" error in `server.toml`. People often append a section that the
//! file already has.

/// What to do about the duplicate in line `index` (counted from 0) of `text`.
pub(super) fn explain(text: &str, index: usize) -> Option<String> {
    let names: Vec<&str> = text.lines().take(index + 1).map(name).collect();
    let (duplicate, earlier) = names.split_last()?;
    let first_line = earlier.iter().rposition(|name| name == duplicate)? + 1;

    let advice = if duplicate.starts_with('[') {
        format!(
            "the section {duplicate} already begins in line {first_line}; move these keys there \
             and delete this heading"
        )
    } else {
        format!("{duplicate} is already set in line {first_line}; delete one of the two")
    };
    Some(advice)
}

/// The key or the section heading in a line.
fn name(line: &str) -> &str {
    line.split(['=', '#']).next().unwrap_or_default().trim()
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use crate::config::parse;

    #[test]
    fn a_repeated_section_or_key_is_reported_with_both_lines() {
        let error = |text| parse(Path::new("f"), text).unwrap_err().to_string();

        let section = error("name = 's1'\n[web]\n[log]\n[web] # mine\nguests = 'no'\n");
        assert!(section.starts_with("f, line 4 "), "{section}");
        assert!(section.contains("[web] already begins in line 2; move these keys"), "{section}");

        let key = error("guests = 'no'\n[web]\nguests = 'no'\n# guests = 'no'\nguests='yes'\n");
        assert!(key.starts_with("f, line 5 "), "{key}");
        assert!(key.contains("guests is already set in line 3"), "{key}");
    }
}
