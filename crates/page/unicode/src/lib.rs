//! The parts of `unicode-normalization` that the core uses, implemented with browser APIs.
//!
//! That crate's tables would be a quarter of the compressed download, and every browser already has
//! them. The normal forms of assigned characters never change, so the web app and a server agree on
//! names even if one is older.
#![cfg(target_arch = "wasm32")]

use std::vec::IntoIter;

use js_sys::JsString;

/// Unicode normalization of a text.
pub trait UnicodeNormalization {
    /// Canonical composition (NFC).
    fn nfc(&self) -> IntoIter<char>;

    /// Compatibility composition (NFKC), which also unifies presentation variants.
    fn nfkc(&self) -> IntoIter<char>;

    /// Compatibility decomposition (NFKD).
    fn nfkd(&self) -> IntoIter<char>;
}

impl UnicodeNormalization for str {
    fn nfc(&self) -> IntoIter<char> {
        normalized(self, "NFC")
    }

    fn nfkc(&self) -> IntoIter<char> {
        normalized(self, "NFKC")
    }

    fn nfkd(&self) -> IntoIter<char> {
        normalized(self, "NFKD")
    }
}

fn normalized(text: &str, form: &str) -> IntoIter<char> {
    let text = String::from(JsString::from(text).normalize(form));
    text.chars().collect::<Vec<_>>().into_iter()
}

/// Character properties.
pub mod char {
    use js_sys::RegExp;

    /// Whether a character is a combining mark.
    pub fn is_combining_mark(c: char) -> bool {
        RegExp::new(r"^\p{M}$", "u").test(c.encode_utf8(&mut [0; 4]))
    }
}
