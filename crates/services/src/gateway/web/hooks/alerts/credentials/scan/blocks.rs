//! Finds a YAML value that is indented below its name, as after `password:` or `password: |`.

use std::ops::Range;

use super::{Name, Sensitivity, first_word, looks_generated};

/// The position of the value below the line that has the colon after `name`, if that is a credential.
pub(super) fn value_below(text: &str, colon: usize, name: &Name<'_>) -> Option<Range<usize>> {
    let after_colon = text[colon..].strip_prefix(':')?.trim_start_matches([' ', '\t']);
    let indicators = after_colon.strip_prefix(['|', '>']);
    let line_end = indicators.map_or(after_colon, |rest| rest.trim_start_matches(is_modifier));
    let below = line_end.trim_start_matches([' ', '\t', '\r']).strip_prefix('\n')?;

    // The dash of a list's item counts as indentation of the name.
    let name_line = text[..colon].rsplit('\n').next()?;
    let name_indent = name_line.len() - name_line.trim_start_matches([' ', '\t', '-']).len();

    let first_line = below.trim_start().lines().next()?;
    if name.sensitivity() == Sensitivity::Key && !looks_generated(first_line) {
        return None;
    }
    if indicators.is_none() && !is_plain_value(first_line.trim_end(), name) {
        return None;
    }

    // Without its quotes or its dash, the value is also recognized elsewhere in the alert.
    let block = indented_lines(below, name_indent).trim_end().trim_end_matches(['"', '\'']);
    let unindented = block.trim_start();
    let value = unindented.strip_prefix("- ").unwrap_or(unindented).trim_start_matches(['"', '\'']);

    let end = text.len() - below.len() + block.len();
    (!value.is_empty()).then_some(end - value.len()..end)
}

/// Whether a character can follow the `|` or `>` that starts a block.
fn is_modifier(character: char) -> bool {
    matches!(character, '+' | '-' | '1'..='9')
}

/// Whether a line is neither the rest of a sentence, nor a nested field with a name of its own.
fn is_plain_value(line: &str, name: &Name<'_>) -> bool {
    let is_field = !line.starts_with(['"', '\'']) && (line.ends_with(':') || line.contains(": "));
    let word = first_word(line);
    !is_field && !name.is_followed_by_prose(word, &line[word.len()..])
}

/// The lines at the start of a text that are blank, or indented by more than `indent`.
fn indented_lines(text: &str, indent: usize) -> &str {
    let lines = text.split_inclusive('\n').take_while(|line| {
        let content = line.trim_start();
        content.is_empty() || line.len() - content.len() > indent
    });
    let length: usize = lines.map(str::len).sum();
    &text[..length]
}
