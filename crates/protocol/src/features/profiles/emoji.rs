//! Custom emoji: small images that users add to the chat, and that everyone can then use by name.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::types::id::AccountId;
use crate::types::image::ImageId;

/// An image that is written as `:name:` in messages and reactions.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct CustomEmoji {
    /// The name, without the colons.
    pub name: String,
    /// The ID by which a client loads the image.
    pub image: ImageId,
    /// The user who added the emoji.
    pub creator: AccountId,
}

/// All custom emoji, sorted by name.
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

/// Adds a custom emoji.
///
/// - Response: `Done`.
#[request(136, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct AddEmoji {
    /// An unused name that passes [`is_emoji_name`](crate::types::annotation::is_emoji_name).
    pub name: String,
    /// The bytes of an image file that passes [`check_image`](crate::types::image::check_image).
    #[serde(with = "serde_bytes")]
    pub image: Vec<u8>,
}

/// Removes a custom emoji. Messages and reactions that use it then show its name instead.
///
/// - Response: `Done`.
#[request(137, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct RemoveEmoji {
    /// The emoji's name, without the colons.
    pub name: String,
}
