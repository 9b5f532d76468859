//! Copies text, such as a message's link, to the user's clipboard. The terminal does the copying
//! when it receives an escape sequence (OSC 52), so this also works over SSH.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

/// Returns the escape sequence that puts `text` on the clipboard. The caller must write it to the
/// terminal. A terminal that doesn't allow copying ignores the sequence.
pub fn copy(text: &str) -> String {
    // `c` chooses the clipboard, as opposed to X11's primary selection.
    format!("\x1b]52;c;{}\x1b\\", STANDARD.encode(text))
}
