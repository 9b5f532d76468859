//! Completes the formatting that the web app's composer shows, so that every client's parser finds it too.

/// Closes an open code block, and turns `~text~` into `~~text~~` outside code.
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

        let code = rest.trim_start_matches('`');
        let fence = &rest[..rest.len() - code.len()];
        let length = match code.find(fence) {
            _ if fence.is_empty() => 1,
            Some(end) => end + 2 * fence.len(),
            None if fence.len() >= 3 && !code.trim().is_empty() => {
                // A single word before a line break would be taken for a language.
                let gap = if code.trim_end().contains('\n') { "\n" } else { "" };
                return format!("{result}{}{gap}{fence}", rest.trim_end());
            }
            None => fence.len(),
        };
        result.push_str(&rest[..length]);
        rest = &rest[length..];
    }
    without_empty_item(&(result + rest)).to_owned()
}

/// Removes the mark with which a line break has continued a list, if nothing follows it.
fn without_empty_item(text: &str) -> &str {
    let Some((before, last)) = text.rsplit_once('\n') else { return text };
    let mark = last.trim();
    let is_number = mark.strip_suffix('.').is_some_and(|number| {
        number
            .parse::<u16>()
            .is_ok_and(|number| before.contains(&format!("{}. ", number.saturating_sub(1))))
    });

    if is_number
        || (["-", "*", ">"].contains(&mark)
            && before
                .lines()
                .last()
                .is_some_and(|line| line.trim_start().starts_with(&format!("{mark} "))))
    {
        before
    } else {
        text
    }
}

/// The text between two single tildes, and what follows. Paths and approximate numbers don't match.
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
