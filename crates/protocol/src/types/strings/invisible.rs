//! Recognizes invisible characters. In a name, they would let two different names look the same. In
//! a message, some could reorder the text around it.
//!
//! Different characters that look alike, such as a Latin and a Cyrillic `a`, are not handled here.
//! So where certainty matters, compare account IDs instead of names. [`super::name`] handles
//! equivalent spellings of one name.

/// Whether a character is invisible: whitespace, a control character, one that Unicode says to
/// ignore when rendering, or one of a few symbols that render as blanks.
pub fn is_invisible(c: char) -> bool {
    c.is_whitespace()
        || c.is_control()
        // Unicode's `Default_Ignorable_Code_Point`. The ranges include those that are reserved for
        // future characters of this kind.
        || matches!(c,
            '\u{ad}' | '\u{34f}' | '\u{61c}' | '\u{115f}'..='\u{1160}' | '\u{17b4}'..='\u{17b5}'
            | '\u{180b}'..='\u{180f}' | '\u{200b}'..='\u{200f}' | '\u{202a}'..='\u{202e}'
            | '\u{2060}'..='\u{206f}' | '\u{3164}' | '\u{fe00}'..='\u{fe0f}' | '\u{feff}'
            | '\u{ffa0}' | '\u{fff0}'..='\u{fff8}' | '\u{1bca0}'..='\u{1bca3}'
            | '\u{1d173}'..='\u{1d17a}' | '\u{e0000}'..='\u{e0fff}')
        // Interlinear annotation marks, the Braille blank and the null notehead.
        || matches!(c, '\u{fff9}'..='\u{fffb}' | '\u{2800}' | '\u{1d159}')
}

/// Whether a character is an invisible one that affects the direction or the line breaks of the
/// surrounding text: a bidirectional control, or a zero-width space.
pub const fn is_layout_control(c: char) -> bool {
    matches!(c,
        '\u{61c}' | '\u{200b}' | '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}'
        | '\u{2066}'..='\u{2069}' | '\u{feff}')
}

/// Normalizes a typed label, such as the chat's name, to one line with single spaces between its
/// words. A text of only whitespace gives an empty label.
///
/// Returns `None` if the label has control characters or layout controls, or consists of only
/// invisible characters. Joiners and variation selectors are allowed beside visible characters,
/// because emoji and some scripts need them.
pub fn visible_label(typed: &str) -> Option<String> {
    let label = typed.split_whitespace().collect::<Vec<_>>().join(" ");
    let has_control = label.chars().any(|c| c.is_control() || is_layout_control(c));
    let is_all_invisible = !label.is_empty() && label.chars().all(is_invisible);
    (!has_control && !is_all_invisible).then_some(label)
}

#[cfg(test)]
mod tests {
    // These functions validate the names and texts that clients send.
    use crate::wire::session::{check_nick, check_room, check_text};

    #[test]
    fn names_reject_invisible_characters() {
        let invisible = [
            '\u{ad}',
            '\u{fe0f}',
            '\u{3164}',
            '\u{2800}',
            '\u{200b}',
            '\u{34f}',
            '\u{61c}',
            '\u{180e}',
            '\u{feff}',
            '\u{e0041}',
            '\u{115f}',
            '\u{ffa0}',
            '\u{a0}',
            '\u{1d173}',
            '\u{fffa}',
            '\u{7f}',
        ];
        for c in invisible {
            for name in [format!("ann{c}"), format!("{c}ann"), format!("a{c}nn"), c.to_string()] {
                let error = check_nick(&name).unwrap_err();
                assert!(error.contains(&format!("U+{:04X}", u32::from(c))), "{error}");
                assert!(check_room(&name).is_err(), "{name:?}");
            }
        }
        for name in ["ann", "Zoë", "Œuvre", "Ελένη", "Ольга", "सीता", "王芳", "がく", "😀", "a_b.c"]
        {
            assert_eq!((check_nick(name), check_room(name)), (Ok(()), Ok(())), "{name}");
        }
    }

    #[test]
    fn a_text_of_blanks_is_a_text() {
        assert_eq!(check_text(" "), Ok(()));
        assert_eq!(check_text("\n\u{3000}"), Ok(()));
        assert!(check_text("").is_err());
    }

    #[test]
    fn user_name_given_as_room_is_explained() {
        let error = check_room("@dana").unwrap_err();
        assert!(error.contains("\"@dana\" is a user, not a room"), "{error}");
    }
}
