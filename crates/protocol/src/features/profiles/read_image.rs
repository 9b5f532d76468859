//! The request that downloads a profile photo or a custom emoji over the client's session, for
//! clients that don't fetch images by HTTP.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::types::image::ImageId;

/// Requests the bytes of a profile photo or a custom emoji.
///
/// - Response: `ImageData` (117), then `Done`. There is only `Done` if the image is unknown, was
///   replaced, or is hidden from the user.
#[request(174, Reads, response = ImageData, matches = |request, image| image.id == request.id)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ReadImage {
    /// The image to download.
    pub id: ImageId,
}

/// The response to [`ReadImage`].
#[update(117)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ImageData {
    /// The ID that was requested.
    pub id: ImageId,
    /// The contents of the image file.
    #[serde(with = "serde_bytes")]
    pub bytes: Vec<u8>,
}
