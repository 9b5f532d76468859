//! Splits a long text into several messages.

use chatty_protocol::event::TEXT_BYTES_MAX;
use chatty_protocol::types::message_style::Manner;

/// The maximum number of messages that one text is split into: 1 MB.
pub(crate) const PARTS_MAX: usize = 64;
/// The most backticks that are repeated to continue a code block in the next message.
const FENCE_BYTES_MAX: usize = 16;

/// The number of messages that a text becomes; `None` if it is too long to send.
pub(crate) fn message_count(text: &str) -> Option<usize> {
    split_message(text, PARTS_MAX).map(|pieces| pieces.len())
}

/// Splits a text into messages, at line breaks or between words if possible. Returns `None` if that
/// needs too many.
pub(crate) fn split_message(text: &str, limit: usize) -> Option<Vec<String>> {
    let (manner, mut rest) = Manner::of(text);
    let mark = manner.mark();
    let mut pieces = Vec::new();

    // Continues the code block that the previous piece had to close.
    let mut opening = String::new();
    while mark.len() + opening.len() + rest.len() > TEXT_BYTES_MAX {
        if pieces.len() >= limit {
            return None;
        }

        let closing_bytes = if text.contains("```") { FENCE_BYTES_MAX + 1 } else { 0 };
        let room = TEXT_BYTES_MAX - mark.len() - opening.len() - closing_bytes;
        let head = &rest[..rest.floor_char_boundary(room)];
        let at = head.rfind('\n').or_else(|| head.rfind(' ')).filter(|at| *at > room / 2);
        let (piece, more) = match at {
            Some(at) => (&rest[..at], &rest[at + 1..]),
            None => rest.split_at(head.len()),
        };
        let piece = format!("{opening}{piece}");
        let fence = open_fence(&piece);
        opening = fence.map(|fence| format!("{fence}\n")).unwrap_or_default();

        let closing = fence.map(|fence| format!("\n{fence}")).unwrap_or_default();
        pieces.push(format!("{mark}{piece}{closing}"));
        rest = more;
    }

    if !rest.trim().is_empty() && rest.trim() != opening.trim() {
        pieces.push(format!("{mark}{opening}{rest}"));
    }
    (pieces.len() <= limit).then_some(pieces)
}

/// The backticks of the code block in which a text ends.
fn open_fence(text: &str) -> Option<&str> {
    let mut rest = text;
    while let Some(at) = rest.find("```") {
        let code = rest[at..].trim_start_matches('`');
        let fence = &rest[at..rest.len() - code.len()];
        match code.find(fence) {
            Some(end) => rest = &code[end + fence.len()..],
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
        let pieces = split_message(&text, 64).unwrap();
        assert_eq!(pieces.len(), 3);
        assert!(pieces.iter().all(|piece| piece.len() <= TEXT_BYTES_MAX));
        assert_eq!(pieces.join("\n"), text);
    }

    #[test]
    fn each_part_of_a_long_code_block_is_a_code_block() {
        let code = vec!["@channel".repeat(100); 50].join("\n");
        let pieces = split_message(&format!("```\n{code}\n```"), 64).unwrap();
        assert!(pieces.len() == 3 && pieces.iter().all(|piece| piece.len() <= TEXT_BYTES_MAX));
        let inside = |piece: &'_ String| {
            piece.strip_prefix("```\n").unwrap().strip_suffix("\n```").unwrap().to_owned()
        };
        assert_eq!(pieces.iter().map(inside).collect::<Vec<_>>().join("\n"), code);
    }

    #[test]
    fn unbroken_text_is_split_between_characters_up_to_the_limit() {
        let text = "ä".repeat(TEXT_BYTES_MAX);
        let pieces = split_message(&text, 2).unwrap();
        assert_eq!(pieces.concat(), text);
        assert_eq!(super::split_message(&text, 1), None);
    }
}
