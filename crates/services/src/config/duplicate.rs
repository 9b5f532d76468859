//! Explains TOML's "duplicate key" error in `server.toml`. People often append a section that the
//! file already has.

/// Returns advice about the duplicate key or section heading in the line `line_index` of `text`,
/// counted from 0. Returns `None` if no earlier line spells the name the same way.
pub(super) fn explain(text: &str, line_index: usize) -> Option<String> {
    let names: Vec<&str> = text.lines().take(line_index + 1).map(key_or_heading).collect();
    let (duplicate, earlier_names) = names.split_last()?;

    // Search backwards, because an earlier section may have a key with the same name.
    let original_index = earlier_names.iter().rposition(|name| name == duplicate)?;
    let original_line = original_index + 1;

    let advice = if duplicate.starts_with('[') {
        format!(
            "the section {duplicate} already begins in line {original_line}; move these keys \
             there and delete this heading"
        )
    } else {
        format!("{duplicate} is already set in line {original_line}; delete one of the two")
    };
    Some(advice)
}

/// The part of a line before any value or comment, such as `guests` or `[web]`.
fn key_or_heading(line: &str) -> &str {
    line.split(['=', '#']).next().unwrap_or_default().trim()
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use crate::config::parse;

    #[test]
    fn a_repeated_section_or_key_is_reported_with_both_lines() {
        let error = |text| parse(Path::new("f"), text).unwrap_err().to_string();

        let section_error = error("name = 's1'\n[web]\n[log]\n[web] # mine\nguests = 'no'\n");
        assert!(section_error.starts_with("f, line 4 "), "{section_error}");
        assert!(
            section_error.contains("[web] already begins in line 2; move these keys"),
            "{section_error}"
        );

        let key_error =
            error("guests = 'no'\n[web]\nguests = 'no'\n# guests = 'no'\nguests='yes'\n");
        assert!(key_error.starts_with("f, line 5 "), "{key_error}");
        assert!(key_error.contains("guests is already set in line 3"), "{key_error}");
    }
}
