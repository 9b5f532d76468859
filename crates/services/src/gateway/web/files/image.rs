//! Serves profile photos and custom emoji.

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

/// The ticket and the image in a path.
pub(super) fn parse(path: &str) -> Option<(&str, ImageId)> {
    let (ticket, id) = path.strip_prefix(PREFIX)?.split_once('/')?;
    Some((ticket, id.parse().ok()?))
}

impl WebGateway {
    pub(in crate::gateway::web) async fn download_image(
        &self,
        ticket: &str,
        id: ImageId,
        headers: &HeaderMap,
    ) -> Result<StreamedResponse, TransferRefusal> {
        let image = self.0.transfers.files().image(ticket, id).await?.ok_or_else(|| {
            TransferRefusal::new(RefusalCode::Incomplete, "this server has no such image")
        })?;
        let tag = format!("\"{id}\"");
        let mut answer = match select(headers, &tag, image.len() as u64) {
            Selection::NotModified => empty(StatusCode::NOT_MODIFIED),
            _ => response(StatusCode::OK, sniff(&image).unwrap_or(BINARY_TYPE), image),
        };
        answer.headers_mut().extend(HeaderValue::from_str(&tag).map(|tag| (ETAG, tag)));
        set_header(&mut answer, CACHE_CONTROL, "private, no-cache");
        Ok(streamed(answer))
    }
}
