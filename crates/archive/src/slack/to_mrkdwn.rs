//! Converts chatty's Markdown to *mrkdwn*, as Slack's clients would have sent it.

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

/// Each of these converts what is at the start of a text, and returns it with its length there.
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
    is_url.then(|| (format!("<{}|{}>", escape(url), escape(label)), label.len() + url.len() + 4))
}

fn bare_url(text: &str) -> Token {
    let word = text.split(|c: char| c.is_whitespace() || matches!(c, '<' | '>' | '|')).next()?;
    let url = word.trim_end_matches(['.', ',', ';', ':', '!', '?', ')', '*']);
    (url.starts_with("https://") || url.starts_with("http://"))
        .then(|| (format!("<{}>", escape(url)), url.len()))
}

fn mention(text: &str, user_id: &dyn Fn(&str) -> Option<String>) -> Token {
    let mut name = text[1..].split(char::is_whitespace).next()?;
    // Punctuation may follow, and may also be part of a name.
    loop {
        let reference = user_id(name).map(|id| format!("<@{id}>"));
        let everyone = || matches!(name, "channel" | "here").then(|| format!("<!{name}>"));
        if let Some(reference) = reference.or_else(everyone) {
            return Some((reference, 1 + name.len()));
        }
        name = &name[..name.rfind(|c: char| !c.is_alphanumeric())?];
    }
}

fn emphasis(text: &str, user_id: &dyn Fn(&str) -> Option<String>) -> Token {
    let (mark, new) = [("**", '*'), ("~~", '~'), ("*", '_')]
        .into_iter()
        .find(|(mark, _)| text.starts_with(mark))?;
    let (inside, _) = text[mark.len()..].lines().next()?.split_once(mark)?;
    let is_marked = !inside.is_empty() && inside.trim() == inside;
    is_marked.then(|| {
        (format!("{new}{}{new}", to_mrkdwn(inside, user_id)), inside.len() + 2 * mark.len())
    })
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
