//! The buttons that an app can put on its message, and their limits.
//!
//! Apps use Slack's API, so the fields follow Slack's. When a user clicks a button, the app gets
//! back the IDs and the value that it gave that button.

use serde::{Deserialize, Serialize};

/// The maximum number of buttons on a message.
pub const BUTTONS_MAX: usize = 25;
/// The maximum encoded size of all of a message's buttons, in bytes. They also count towards the
/// size of the message.
pub const BUTTONS_BYTES_MAX: usize = 8 << 10;

/// A button on a message. Everyone who can read the message receives all of these fields, including
/// those that are meant for the app.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Button {
    /// The text on the button.
    pub label: String,
    /// How the button looks.
    pub style: ButtonStyle,
    /// A question that the user must confirm before a click takes effect. It is empty if the button
    /// needs no confirmation.
    pub question: String,
    /// The app's ID for the block, or group of buttons, that contains this button.
    pub block_id: String,
    /// The app's ID for this button.
    pub action_id: String,
    /// Data of the app's choice, which it gets back with a click.
    pub value: String,
    /// Whether the button comes from a Slack *attachment*, the format that preceded blocks. Apps
    /// expect a different payload for a click on such a button.
    pub is_legacy: bool,
}

/// How a button looks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum ButtonStyle {
    /// An ordinary button.
    #[default]
    Plain,
    /// Highlighted as the expected choice.
    Primary,
    /// Highlighted as a warning.
    Danger,
}

/// Whether one message can have these buttons: they exceed neither [`BUTTONS_MAX`] nor
/// [`BUTTONS_BYTES_MAX`].
pub fn fit(buttons: &[Button]) -> bool {
    buttons.len() <= BUTTONS_MAX && super::to_bytes(&buttons).len() <= BUTTONS_BYTES_MAX
}
