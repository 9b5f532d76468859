//! Setting a profile photo, and access to photos and custom emoji.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

/// Replaces or removes the requester's photo. Answered by done.
///
/// - Response: `Done`.
#[request(133, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct SetPhoto {
    /// An image that passes [`check_image`](crate::types::image::check_image), or `None` to remove the photo.
    #[serde(with = "serde_bytes")]
    pub image: Option<Vec<u8>>,
}

/// Requests an [`ImageTicket`].
///
/// - Response: `ImageTicket` (83), then `Done`.
#[request(134, Reads, response = ImageTicket)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GetImageTicket;

/// Lets a browser load `/images/TICKET/IMAGE_ID` from any server, while its user has access.
#[update(83)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ImageTicket {
    /// The ticket.
    pub ticket: String,
    /// When it expires, in Unix milliseconds. That is at least 12 hours ahead.
    pub expires_ms: u64,
}
