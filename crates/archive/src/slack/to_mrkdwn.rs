//! Converts chatty's Markdown to Slack's markup, *mrkdwn*, as Slack's clients would have sent it.

fn escape(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;")
}

/// Converts a text. `user_id` gives the ID of the user whom a name after `@` means.
pub fn to_mrkdwn(text: &str, user_id: &dyn Fn(&str) -> Option<String>) -> String {
    let mut out = String::with_capacity(text.len());
    let mut rest = text;
    while let Some(c) = rest.chars().next() {
        let starts_word = !text[..text.len() - rest.len()].ends_with(char::is_alphanumeric);
        let token = match c {
            '`' => code(rest),
            '[' => link(rest),
            '@' if starts_word => mention(rest, user_id),
            'h' if starts_word => bare_url(rest),
            '*' | '~' if starts_word => emphasis(rest, user_id),
            _ => None,
        };
        let (converted, length) =
            token.unwrap_or_else(|| (escape(&rest[..c.len_utf8()]), c.len_utf8()));
        out += &converted;
        rest = &rest[length..];
    }
    out
}

/// What the functions below return if a text starts with their kind of markup: the mrkdwn for it,
/// and the number of bytes of the text that it replaces.
type Token = Option<(String, usize)>;

fn code(text: &str) -> Token {
    let mark = if text.starts_with("```") { "```" } else { "`" };
    let length = text[mark.len()..].find(mark)? + 2 * mark.len();
    Some((escape(&text[..length]), length))
}

fn link(text: &str) -> Token {
    let (label, rest) = text[1..].split_once(']').filter(|(label, _)| !label.contains('\n'))?;
    let (url, _) = rest.strip_prefix('(')?.split_once(')')?;
    let is_url = url.contains("://") && !url.contains([' ', '\n', '|']);
    if !is_url {
        return None;
    }

    let length = label.len() + url.len() + "[]()".len();
    Some((format!("<{}|{}>", escape(url), escape(label)), length))
}

fn bare_url(text: &str) -> Token {
    let word = text.split(|c: char| c.is_whitespace() || matches!(c, '<' | '>' | '|')).next()?;
    let url = word.trim_end_matches(['.', ',', ';', ':', '!', '?', ')', '*']);
    if !url.starts_with("https://") && !url.starts_with("http://") {
        return None;
    }
    Some((format!("<{}>", escape(url)), url.len()))
}

fn mention(text: &str, user_id: &dyn Fn(&str) -> Option<String>) -> Token {
    let mut name = text[1..].split(char::is_whitespace).next()?;
    // Punctuation may follow a name or be part of it, so try the longest candidate first.
    loop {
        let length = 1 + name.len();
        if let Some(id) = user_id(name) {
            return Some((format!("<@{id}>"), length));
        }
        if matches!(name, "channel" | "here") {
            return Some((format!("<!{name}>"), length));
        }
        name = &name[..name.rfind(|c: char| !c.is_alphanumeric())?];
    }
}

fn emphasis(text: &str, user_id: &dyn Fn(&str) -> Option<String>) -> Token {
    let (mark, slack_mark) = [("**", '*'), ("~~", '~'), ("*", '_')]
        .into_iter()
        .find(|(mark, _)| text.starts_with(mark))?;
    let (inside, _) = text[mark.len()..].lines().next()?.split_once(mark)?;
    if inside.is_empty() || inside.trim() != inside {
        return None;
    }

    let converted = to_mrkdwn(inside, user_id);
    Some((format!("{slack_mark}{converted}{slack_mark}"), inside.len() + 2 * mark.len()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn markup_mentions_and_links_are_converted_outside_code() {
        for (markdown, expected) in [
            ("@ann: **a** *b* ~~c~~ 2 * 3 * 4", "<@U1>: *a* _b_ ~c~ 2 * 3 * 4"),
            (
                "a<b & x@ann @bob @here, `@ann **<`",
                "a&lt;b &amp; x@ann @bob <!here>, `@ann **&lt;`",
            ),
            (
                "[a>](https://x.org/?a&b) https://x.org/ä. [b] (c)",
                "<https://x.org/?a&amp;b|a&gt;> <https://x.org/ä>. [b] (c)",
            ),
            ("<@U2> @ann's", "&lt;@U2&gt; <@U1>'s"),
        ] {
            assert_eq!(to_mrkdwn(markdown, &|name| (name == "ann").then(|| "U1".into())), expected);
        }
    }
}
