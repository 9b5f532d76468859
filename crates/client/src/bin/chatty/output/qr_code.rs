//! Draws a QR code in the terminal, so that an authenticator app can scan a second factor's key.
//!
//! A QR code is a grid of dark and light squares, called modules. A terminal's character is about
//! twice as high as it is wide, so each character draws two modules, one above the other.

use qrcodegen::{QrCode, QrCodeEcc};

/// The width of the light border, in modules. The standard asks for four, but then the QR code of a
/// key would not fit on a screen of 24 lines.
const BORDER: i32 = 2;
/// The ANSI sequence for black on white. Scanners expect dark on light, whatever the terminal's
/// theme.
const BLACK_ON_WHITE: &str = "\x1b[38;5;16;48;5;231m";
const RESET: &str = "\x1b[0m";

/// Returns the QR code of `text` as lines to print, or `None` if the text is too long for a QR
/// code.
pub fn render(text: &str) -> Option<String> {
    let code = QrCode::encode_text(text, QrCodeEcc::Low).ok()?;
    // The grid is square, so x and y have the same range. Modules outside the grid count as light,
    // which draws the border.
    let coordinates = -BORDER..code.size() + BORDER;

    let mut image = String::new();
    for y in coordinates.clone().step_by(2) {
        image.push_str(BLACK_ON_WHITE);
        for x in coordinates.clone() {
            let is_upper_dark = code.get_module(x, y);
            let is_lower_dark = code.get_module(x, y + 1);
            image.push(match (is_upper_dark, is_lower_dark) {
                (true, true) => '█',
                (true, false) => '▀',
                (false, true) => '▄',
                (false, false) => ' ',
            });
        }
        image.extend([RESET, "\n"]);
    }
    Some(image)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finder_pattern_is_dark_inside_a_light_border() {
        let image = render("hello").unwrap().replace(BLACK_ON_WHITE, "");
        let corner: Vec<String> =
            image.lines().take(4).map(|line| line.chars().take(10).collect()).collect();
        assert_eq!(corner, ["          ", "  █▀▀▀▀▀█ ", "  █ ███ █ ", "  █ ▀▀▀ █ "]);
    }
}
