//! Honours `link_names: false`, with which an app says that an `@name` in its `text` is only text.
//!
//! Without the argument, such a name is a mention, because programs for 0.5.0 rely on that.

use serde_json::Value;

/// Whether the arguments turn `link_names` off. As in Slack, `parse: full` overrides that.
pub(super) fn is_off(arguments: &Value) -> bool {
    let is_false = match &arguments["link_names"] {
        Value::String(text) => text == "0" || text.eq_ignore_ascii_case("false"),
        value => value.as_bool() == Some(false) || value.as_u64() == Some(0),
    };
    is_false && arguments["parse"] != "full"
}

/// Writes each `@name` as code, which mentions nobody. Code, references such as `<@U123>`, email
/// addresses and URLs stay as they are.
pub(super) fn names_as_code(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    let mut rest = text;
    while let Some(at) = rest.find(['`', '<', '@']) {
        out += &rest[..at];
        rest = &rest[at..];

        let is_in_address = out.ends_with(|c: char| c.is_ascii_alphanumeric() || c == '/');
        let name = rest.strip_prefix('@').filter(|_| !is_in_address).map_or("", leading_name);
        let length = enclosed_length(rest).unwrap_or(1 + name.len());
        let mark = if name.is_empty() { "" } else { "`" };
        out.extend([mark, &rest[..length], mark]);
        rest = &rest[length..];
    }
    out + rest
}

/// The name at the start of a text, without the punctuation after it.
fn leading_name(text: &str) -> &str {
    let end = text.find(|c: char| c.is_whitespace() || "`<>@&,/".contains(c));
    text[..end.unwrap_or(text.len())].trim_end_matches(|c: char| !c.is_alphanumeric())
}

/// The length of the code or the reference at the start of a text, if there is one.
fn enclosed_length(text: &str) -> Option<usize> {
    if let Some(inside) = text.strip_prefix("```") {
        return Some(inside.find("```")? + "``````".len());
    }

    let (inside, stops, closing) = match text.split_at_checked(1)? {
        ("`", inside) => (inside, ['`', '\n'], '`'),
        ("<", inside) if !inside.starts_with(char::is_whitespace) => (inside, ['<', '>'], '>'),
        _ => return None,
    };
    let end = inside.find(stops)?;
    inside[end..].starts_with(closing).then_some(end + "<>".len())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_bare_names_become_code() {
        assert_eq!(names_as_code("@bob, (@é) a < @here > b"), "`@bob`, (`@é`) a < `@here` > b");
        for text in ["<@U1> <!subteam^S1|@ops>", "`@a` ```\n@b\n```", "a@b.test/@c", "@ ` <"] {
            assert_eq!(names_as_code(text), text);
        }
    }
}
