//! Completes the markup of a message before it is sent.
//!
//! The web app's composer shows formatting while the user types, and accepts more than the message
//! parser does. So that every client shows what the sender saw, [`complete`] makes three changes:
//!
//! - Outside code, it turns `~text~` into the strikethrough `~~text~~`.
//! - It closes a code block that is still open at the end.
//! - It removes an empty last list item, which the composer adds after each line break in a list.
//!
//! A *fence* is the run of backticks that opens and closes a code span or a code block.

/// The fewest backticks that open a code block.
const BLOCK_FENCE_MIN: usize = 3;

/// Returns the typed text with its markup completed.
pub(crate) fn complete(typed: &str) -> String {
    let mut result = String::new();
    let mut rest = typed;
    while let Some(at) = rest.find(['`', '~']) {
        result.push_str(&rest[..at]);
        rest = &rest[at..];

        let starts_word = result.chars().next_back().is_none_or(|c| c.is_whitespace() || c == '(');
        if starts_word && let Some((struck, after)) = leading_strikethrough(rest) {
            result.extend(["~~", struck, "~~"]);
            rest = after;
            continue;
        }

        let after_fence = rest.trim_start_matches('`');
        let fence = &rest[..rest.len() - after_fence.len()];
        let unchanged_bytes = if fence.is_empty() {
            // This is a tilde that starts no strikethrough.
            1
        } else if let Some(code_bytes) = after_fence.find(fence) {
            // Code stays as it is, including any tildes in it.
            fence.len() + code_bytes + fence.len()
        } else if fence.len() >= BLOCK_FENCE_MIN && !after_fence.trim().is_empty() {
            // The rest is an open code block. One without a line break is closed on the same line,
            // because a single word before a line break would be taken for the code's language.
            let gap = if after_fence.trim_end().contains('\n') { "\n" } else { "" };
            return format!("{result}{}{gap}{fence}", rest.trim_end());
        } else {
            // These backticks open nothing.
            fence.len()
        };
        result.push_str(&rest[..unchanged_bytes]);
        rest = &rest[unchanged_bytes..];
    }

    result.push_str(rest);
    without_empty_item(&result).to_owned()
}

/// Removes the last line if it is only the marker that continues a list or a quote, such as `2.` or
/// `-`.
fn without_empty_item(text: &str) -> &str {
    let Some((before, last_line)) = text.rsplit_once('\n') else { return text };
    let marker = last_line.trim();

    let item_number = marker.strip_suffix('.').and_then(|digits| digits.parse::<u16>().ok());
    let continues_numbered_list = item_number.is_some_and(|number| {
        let previous_marker = format!("{}. ", number.saturating_sub(1));
        before.contains(&previous_marker)
    });

    let previous_line = before.lines().last().unwrap_or_default();
    let continues_bullets_or_quote = ["-", "*", ">"].contains(&marker)
        && previous_line.trim_start().starts_with(&format!("{marker} "));

    if continues_numbered_list || continues_bullets_or_quote { before } else { text }
}

/// If a text starts with `~phrase~`, returns the phrase and what follows the closing tilde. Paths
/// such as `~/a ~/b` and approximate numbers such as `~5 to ~10` don't match.
fn leading_strikethrough(text: &str) -> Option<(&str, &str)> {
    let (struck, after) = text.strip_prefix('~')?.split_once('~')?;
    let is_phrase = !struck.is_empty()
        && struck.trim() == struck
        && !struck.contains(['\n', '`'])
        && !struck.starts_with('/');
    let ends_word = !after.starts_with(|c: char| c.is_alphanumeric() || "~/".contains(c));
    (is_phrase && ends_word).then_some((struck, after))
}

#[cfg(test)]
mod tests {
    use super::complete;

    #[test]
    fn only_what_the_composer_shows_is_completed() {
        for (typed, sent) in [
            ("~no~, (~not now~)", "~~no~~, (~~not now~~)"),
            ("```\n~a~\n", "```\n~a~\n```"),
            ("```ls", "```ls```"),
            ("- a\n- ", "- a"),
            ("1. a\n2. ", "1. a"),
        ] {
            assert_eq!(complete(typed), sent);
            assert_eq!(complete(sent), sent);
        }
        for typed in
            ["~5 to ~10", "cp ~/a ~/b~", "@ann~2 and @bob~3", "` ~a~ `", "```", "a ` b", "~"]
        {
            assert_eq!(complete(typed), typed);
        }
    }
}
