//! The buttons of an app's message.

use serde::{Deserialize, Serialize};

/// The most buttons on a message.
pub const BUTTONS_MAX: usize = 25;
/// The most bytes of a message's buttons together. They also count towards its size.
pub const BUTTONS_BYTES_MAX: usize = 8 << 10;

/// A button. Everyone who can read its message gets all of it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Button {
    /// What it says.
    pub label: String,
    /// How it looks.
    pub style: ButtonStyle,
    /// A question that the user must confirm first, unless it is empty.
    pub question: String,
    /// The app's name for its group.
    pub block_id: String,
    /// The app's name for it.
    pub action_id: String,
    /// The app's data.
    pub value: String,
    /// Whether it is of an attachment, for which apps expect another format of click.
    pub is_legacy: bool,
}

/// How a button looks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum ButtonStyle {
    /// Like any other.
    #[default]
    Plain,
    /// As the expected choice.
    Primary,
    /// As a warning.
    Danger,
}

/// Whether buttons are within the limits.
pub fn fit(buttons: &[Button]) -> bool {
    buttons.len() <= BUTTONS_MAX && super::to_bytes(&buttons).len() <= BUTTONS_BYTES_MAX
}
