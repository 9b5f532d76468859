//! Setting a profile photo, and loading photos and custom emoji in a browser.
//!
//! A browser loads these images over HTTP, outside its session. Their URLs therefore contain an
//! [`ImageTicket`], which tells the server who is asking.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

/// Replaces or removes the requester's profile photo.
///
/// - Response: `Done`.
#[request(133, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct SetPhoto {
    /// The bytes of an image file that passes [`check_image`](crate::types::image::check_image), or
    /// `None` to remove the photo.
    #[serde(with = "serde_bytes")]
    pub image: Option<Vec<u8>>,
}

/// Requests an [`ImageTicket`].
///
/// - Response: `ImageTicket` (83), then `Done`.
#[request(134, Reads, response = ImageTicket)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GetImageTicket;

/// A ticket with which a browser loads photos and custom emoji from `/images/TICKET/IMAGE_ID`. It
/// works on any server, as long as the user has access.
#[update(83)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ImageTicket {
    /// The text that replaces `TICKET` in the URL.
    pub ticket: String,
    /// When the ticket expires, in Unix milliseconds. A new ticket lasts at least 12 hours.
    pub expires_ms: u64,
}
