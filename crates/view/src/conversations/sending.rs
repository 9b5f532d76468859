//! Splits a text that is too long for one message into several *parts*, each of which is sent as a
//! message.
//!
//! Every part must make sense alone. So a prefix such as `/me` is repeated in each part, and a code
//! block that crosses a cut is closed in one part and opened again in the next. A *fence* is the
//! run of three or more backticks that opens and closes a code block.

use chatty_protocol::event::TEXT_BYTES_MAX;
use chatty_protocol::types::message_style::Manner;

/// The maximum number of parts of one text. Together they hold about 1 MB.
pub(crate) const PARTS_MAX: usize = 64;
/// The longest fence that is repeated to continue a code block in the next part.
const FENCE_BYTES_MAX: usize = 16;

/// The number of messages that a text becomes; `None` if it is too long to send.
pub(crate) fn message_count(text: &str) -> Option<usize> {
    split_message(text, PARTS_MAX).map(|parts| parts.len())
}

/// Splits a text into parts that each fit into a message. Returns `None` if that needs more than
/// `parts_max` parts.
pub(crate) fn split_message(text: &str, parts_max: usize) -> Option<Vec<String>> {
    let (manner, mut rest) = Manner::of(text);
    let prefix = manner.mark();
    let mut parts = Vec::new();

    // The fence and line break that reopen a code block which the previous part had to close.
    let mut opening = String::new();
    while prefix.len() + opening.len() + rest.len() > TEXT_BYTES_MAX {
        if parts.len() >= parts_max {
            return None;
        }

        // Leave space for a line break and a closing fence, in case this part needs them.
        let closing_bytes = if text.contains("```") { FENCE_BYTES_MAX + 1 } else { 0 };
        let available_bytes = TEXT_BYTES_MAX - prefix.len() - opening.len() - closing_bytes;
        let (head, tail) = cut(rest, available_bytes);

        let body = format!("{opening}{head}");
        let fence = open_fence(&body);
        let closing = fence.map(|fence| format!("\n{fence}")).unwrap_or_default();
        parts.push(format!("{prefix}{body}{closing}"));

        opening = fence.map(|fence| format!("{fence}\n")).unwrap_or_default();
        rest = tail;
    }

    // If only the code block's closing fence is left, the previous part already ends with one.
    let is_only_closing_fence = rest.trim() == opening.trim();
    if !rest.trim().is_empty() && !is_only_closing_fence {
        parts.push(format!("{prefix}{opening}{rest}"));
    }
    (parts.len() <= parts_max).then_some(parts)
}

/// Cuts a text into a head of at most `bytes_max` bytes, and the rest.
///
/// The cut is at the last line break that fits, or without one at the last space, and drops that
/// character. If this would leave the head no more than half full, it is between two characters.
fn cut(text: &str, bytes_max: usize) -> (&str, &str) {
    let longest_head = &text[..text.floor_char_boundary(bytes_max)];
    let separator = longest_head.rfind('\n').or_else(|| longest_head.rfind(' '));
    match separator {
        Some(at) if at > bytes_max / 2 => (&text[..at], &text[at + 1..]),
        _ => text.split_at(longest_head.len()),
    }
}

/// The opening fence of the code block that is still open at the end of a text. `None` if there is
/// no such block, or if its fence is too long to repeat.
fn open_fence(text: &str) -> Option<&str> {
    let mut rest = text;
    while let Some(at) = rest.find("```") {
        let after_fence = rest[at..].trim_start_matches('`');
        let fence = &rest[at..rest.len() - after_fence.len()];
        match after_fence.find(fence) {
            // This block is closed, so go on after its closing fence.
            Some(code_bytes) => rest = &after_fence[code_bytes + fence.len()..],
            None => return (fence.len() <= FENCE_BYTES_MAX).then_some(fence),
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_text_is_split_losslessly_at_line_breaks() {
        let line = "x".repeat(999);
        let text = vec![line.as_str(); 40].join("\n");
        let parts = split_message(&text, 64).unwrap();
        assert_eq!(parts.len(), 3);
        assert!(parts.iter().all(|part| part.len() <= TEXT_BYTES_MAX));
        assert_eq!(parts.join("\n"), text);
    }

    #[test]
    fn each_part_of_a_long_code_block_is_a_code_block() {
        let code = vec!["@channel".repeat(100); 50].join("\n");
        let parts = split_message(&format!("```\n{code}\n```"), 64).unwrap();
        assert!(parts.len() == 3 && parts.iter().all(|part| part.len() <= TEXT_BYTES_MAX));
        let without_fences = |part: &'_ String| {
            part.strip_prefix("```\n").unwrap().strip_suffix("\n```").unwrap().to_owned()
        };
        assert_eq!(parts.iter().map(without_fences).collect::<Vec<_>>().join("\n"), code);
    }

    #[test]
    fn unbroken_text_is_split_between_characters_up_to_the_limit() {
        let text = "ä".repeat(TEXT_BYTES_MAX);
        let parts = split_message(&text, 2).unwrap();
        assert_eq!(parts.concat(), text);
        assert_eq!(super::split_message(&text, 1), None);
    }
}
