//! Reading a photo or a custom emoji without HTTP.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::types::image::ImageId;

/// Requests an image. Answered by [`ImageData`] if it is current and the user can see it, then `Done`.
#[request(174, Reads, response = ImageData, matches = |request, image| image.id == request.id)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ReadImage {
    /// Which one.
    pub id: ImageId,
}

/// An image.
#[update(117)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ImageData {
    /// Which one.
    pub id: ImageId,
    /// Its bytes.
    #[serde(with = "serde_bytes")]
    pub bytes: Vec<u8>,
}
