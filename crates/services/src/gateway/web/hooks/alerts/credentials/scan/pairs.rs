//! Finds the name of a setting that is given in two fields, such as
//! `{"name":"DB_PASSWORD","value":"abc"}` or `<add key="password" value="abc"/>`.

/// How far before `value` the other field may start. This keeps the time of a search linear.
const DISTANCE_BYTES_MAX: usize = 200;

/// If a text ends with `value`, returns what the `name` or `key` just before that holds.
pub(super) fn name_of_value(text: &str) -> Option<&str> {
    let before = strip_word(text, "value")?;
    let nearby =
        &before[before.floor_char_boundary(before.len().saturating_sub(DISTANCE_BYTES_MAX))..];
    let field = nearby.strip_suffix(is_padding)?.trim_end_matches(is_padding);

    // The name may have a colon in it, as in `Database:Password`.
    let (separator, _) = field.rmatch_indices([':', '=']).find(|(separator, _)| {
        let label = field[..*separator].trim_end_matches(is_padding);
        strip_word(label, "name").is_some() || strip_word(label, "key").is_some()
    })?;
    let name = field[separator + 1..].trim_start_matches(is_padding);
    let Some((name, others)) = name.split_once(['"', '\\']) else {
        return (!name.contains(is_padding)).then_some(name);
    };

    // Further fields of the same object, such as a type, may stand between the two.
    (!name.contains(is_padding) && !others.contains(['{', '}', '<', '>'])).then_some(name)
}

/// Removes a word from the end of a text, in any case.
fn strip_word<'a>(text: &'a str, word: &str) -> Option<&'a str> {
    let (before, end) = text.split_at_checked(text.len().checked_sub(word.len())?)?;
    end.eq_ignore_ascii_case(word).then_some(before)
}

/// Whether a character can surround a field's name or value.
fn is_padding(character: char) -> bool {
    character.is_whitespace() || matches!(character, '"' | '\'' | '\\' | ',')
}
