//! Serves profile photos and custom emoji, at `/images/TICKET/IMAGE_ID`.
//!
//! The ticket is a signed text that says which user is asking, and works for all the images that
//! they may see. Unlike attachments, images are small, so each is sent from memory as a whole.

use chatty_core::types::file::{BINARY_TYPE, sniff};
use chatty_core::types::image::ImageId;
use chatty_core::wire::transfer::{RefusalCode, TransferRefusal};
use hyper::header::{CACHE_CONTROL, ETAG, HeaderValue};
use hyper::{HeaderMap, StatusCode};

use super::headers::{Selection, select};
use super::{StreamedResponse, streamed};
use crate::gateway::web::WebGateway;
use crate::gateway::web::assets::{empty, response, set_header};

/// What the paths of images start with.
pub(crate) const PREFIX: &str = "/images/";

/// Returns the ticket and the image's ID in a path, or `None` if the path is not an image's.
pub(super) fn parse(path: &str) -> Option<(&str, ImageId)> {
    let (ticket, id) = path.strip_prefix(PREFIX)?.split_once('/')?;
    Some((ticket, id.parse().ok()?))
}

impl WebGateway {
    /// Responds with an image, or with the status 304 if the request's `headers` show that the
    /// browser has it already.
    pub(in crate::gateway::web) async fn download_image(
        &self,
        ticket: &str,
        id: ImageId,
        headers: &HeaderMap,
    ) -> Result<StreamedResponse, TransferRefusal> {
        // An image that the ticket's holder may not see is reported as missing too.
        let image = self.0.transfers.files().image(ticket, id).await?;
        let image = image.ok_or_else(|| {
            TransferRefusal::new(RefusalCode::Incomplete, "this server has no such image")
        })?;

        // The ID contains a hash of the image, so it can serve as the `ETag`.
        let tag = format!("\"{id}\"");
        let mut answer = match select(headers, &tag, image.len() as u64) {
            Selection::NotModified => empty(StatusCode::NOT_MODIFIED),
            // A request for a range gets the whole image too.
            _ => {
                let media_type = sniff(&image).unwrap_or(BINARY_TYPE);
                response(StatusCode::OK, media_type, image)
            }
        };
        if let Ok(tag) = HeaderValue::from_str(&tag) {
            answer.headers_mut().insert(ETAG, tag);
        }

        // The browser keeps a copy but asks before each use, so access is checked every time.
        set_header(&mut answer, CACHE_CONTROL, "private, no-cache");
        Ok(streamed(answer))
    }
}
