//! Converts chatty's Markdown to Slack's markup, *mrkdwn*, so that an app that was written for
//! Slack receives a message as Slack's clients would have sent it:
//!
//! ```text
//! Markdown:  @ann: **see** [this](https://a.test) & *reply*
//! mrkdwn:    <@U1>: *see* <https://a.test|this> &amp; _reply_
//! ```
//!
//! The text is read from left to right. Where a character can start some markup, the function for
//! that markup gets the rest of the text. It returns a [`Token`], or `None` if the markup isn't
//! there after all, in which case the character is ordinary text. To keep the work linear, no such
//! function searches beyond the next place where it would be called again.

use super::mention_bounds::WORD_JOINER;

/// The most characters after an `@` that are tried as a name. A nickname is much shorter.
const NAME_CHARS_MAX: usize = 64;

/// A piece of Markdown that was found at the start of a text.
struct Token {
    /// The mrkdwn that replaces the piece.
    converted: String,
    /// The piece's length in the Markdown, in bytes.
    length: usize,
}

/// Escapes the three characters that mrkdwn reserves.
fn escape(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;")
}

/// Converts Markdown to mrkdwn. `user_id` looks up a name that follows an `@`, and returns that
/// user's Slack ID, or `None` if there is no such user.
pub fn to_mrkdwn(text: &str, user_id: &dyn Fn(&str) -> Option<String>) -> String {
    let mut out = String::with_capacity(text.len());
    let mut rest = text;
    while let Some(c) = rest.chars().next() {
        let consumed = &text[..text.len() - rest.len()];
        let starts_word = !consumed.ends_with(char::is_alphanumeric);
        let token = match c {
            '`' => code(rest),
            '[' => link(rest),
            '@' if starts_word => mention(rest, user_id),
            WORD_JOINER => mention(&rest[c.len_utf8()..], user_id)
                .map(|token| Token { length: c.len_utf8() + token.length, ..token }),
            'h' if starts_word => bare_url(rest),
            '*' | '~' if starts_word => emphasis(rest, user_id),
            _ => None,
        };

        let token = token.unwrap_or_else(|| {
            let length = c.len_utf8();
            Token { converted: escape(&rest[..length]), length }
        });
        out += &token.converted;
        rest = &rest[token.length..];
    }
    out
}

/// Copies a code span or block, which is only escaped.
fn code(text: &str) -> Option<Token> {
    let mark = if text.starts_with("```") { "```" } else { "`" };
    let inside_length = text[mark.len()..].find(mark)?;
    let length = inside_length + 2 * mark.len();
    Some(Token { converted: escape(&text[..length]), length })
}

/// Converts `[label](url)` to `<url|label>`.
fn link(text: &str) -> Option<Token> {
    let after_bracket = text.strip_prefix('[')?;
    let (label, rest) = after_bracket.split_at(after_bracket.find(['[', ']', '\n'])?);
    let rest = rest.strip_prefix("](")?;

    let (url_end, terminator) = rest
        .char_indices()
        .find(|&(at, c)| matches!(c, ')' | ' ' | '\n' | '|') || rest[at..].starts_with("]("))?;
    let url = &rest[..url_end];
    if terminator != ')' || !url.contains("://") {
        return None;
    }

    let converted = format!("<{}|{}>", escape(url), escape(label));
    Some(Token { converted, length: label.len() + url.len() + "[]()".len() })
}

/// Puts a web address in angle brackets. Punctuation or a mention at its end stays outside them.
fn bare_url(text: &str) -> Option<Token> {
    if !text.starts_with("https://") && !text.starts_with("http://") {
        return None;
    }

    let end = text.char_indices().find(|&(at, c)| {
        let starts_mention = c == WORD_JOINER && text[at + c.len_utf8()..].starts_with('@');
        starts_mention || c.is_whitespace() || matches!(c, '<' | '>' | '|')
    });
    let word = end.map_or(text, |(at, _)| &text[..at]);
    let url = word.trim_end_matches(['.', ',', ';', ':', '!', '?', ')', '*']);
    Some(Token { converted: format!("<{}>", escape(url)), length: url.len() })
}

/// The start of a text that could be a name. It ends at a space, or where another mention starts.
fn longest_name(text: &str) -> &str {
    let mut end = 0;
    for c in text.chars().take(NAME_CHARS_MAX) {
        let starts_mention = c == '@' && !text[..end].ends_with(char::is_alphanumeric);
        if c.is_whitespace() || c == WORD_JOINER || starts_mention {
            break;
        }
        end += c.len_utf8();
    }
    &text[..end]
}

/// Converts a user's `@name` to `<@ID>`, and `@channel` or `@here` to `<!channel>` or `<!here>`.
fn mention(text: &str, user_id: &dyn Fn(&str) -> Option<String>) -> Option<Token> {
    let mut name = longest_name(text.strip_prefix('@')?);
    // Punctuation may follow a name or be part of it, so try the longest candidate first. For
    // `@ann's,` the candidates are `ann's,` then `ann's` and then `ann`.
    loop {
        // A reference needs nothing to separate it from the text after it.
        let end = "@".len() + name.len();
        let length =
            if text[end..].starts_with(WORD_JOINER) { end + WORD_JOINER.len_utf8() } else { end };
        if let Some(id) = user_id(name) {
            return Some(Token { converted: format!("<@{id}>"), length });
        }
        if matches!(name, "channel" | "here") {
            return Some(Token { converted: format!("<!{name}>"), length });
        }

        let last_punctuation = name.rfind(|c: char| !c.is_alphanumeric())?;
        name = &name[..last_punctuation];
    }
}

/// Converts `**bold**`, `~~strikethrough~~` or `*italics*`, and the markup inside it. The
/// emphasized text must be on one line, and must not start or end with a space.
fn emphasis(text: &str, user_id: &dyn Fn(&str) -> Option<String>) -> Option<Token> {
    let (mark, slack_mark) = [("**", '*'), ("~~", '~'), ("*", '_')]
        .into_iter()
        .find(|(mark, _)| text.starts_with(mark))?;
    let (inside, _) = text[mark.len()..].split_once(mark)?;
    if inside.is_empty() || inside.contains('\n') || inside.trim() != inside {
        return None;
    }

    let converted = format!("{slack_mark}{}{slack_mark}", to_mrkdwn(inside, user_id));
    Some(Token { converted, length: inside.len() + 2 * mark.len() })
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
