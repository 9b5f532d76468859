//! Copies text through the terminal (OSC 52), which also works over SSH.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

/// The sequence that puts a text on the clipboard. Terminals that don't allow this ignore it.
pub fn copy(text: &str) -> String {
    format!("\x1b]52;c;{}\x1b\\", STANDARD.encode(text))
}
