//! Custom emoji.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::types::id::AccountId;
use crate::types::image::ImageId;

/// An image that is written as `:name:` in messages and reactions.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct CustomEmoji {
    /// Its name, without the colons.
    pub name: String,
    /// Its image.
    pub image: ImageId,
    /// Who added it.
    pub creator: AccountId,
}

/// All custom emoji, by name.
#[update(84)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct EmojiList {
    /// The emoji.
    pub emoji: Vec<CustomEmoji>,
}

/// Requests the [`EmojiList`], now and whenever it changes.
///
/// - Response: `EmojiList` (84), then `Done`, and a new list after each change.
#[request(135, Reads, response = EmojiList)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WatchEmoji;

/// Adds a custom emoji. Answered by done.
///
/// - Response: `Done`.
#[request(136, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct AddEmoji {
    /// An unused name that passes [`is_emoji_name`](crate::types::annotation::is_emoji_name).
    pub name: String,
    /// An image that passes [`check_image`](crate::types::image::check_image).
    #[serde(with = "serde_bytes")]
    pub image: Vec<u8>,
}

/// Removes a custom emoji. Messages and reactions then show its name. Answered by done.
///
/// - Response: `Done`.
#[request(137, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct RemoveEmoji {
    /// Its name.
    pub name: String,
}
