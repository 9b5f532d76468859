//! Connects the driver's HTTP client to [`crate::chat::features::timeline::previews`].

use super::Replica;
use crate::chat::features::timeline::previews::{self, PagePreview, PreviewRequest};
use crate::types::time::Now;

impl Replica {
    /// Takes the links whose pages are to be fetched.
    pub fn poll_preview_requests(&mut self) -> Vec<PreviewRequest> {
        std::mem::take(&mut self.chat.preview_requests)
    }

    /// Stores what a page says about itself.
    pub fn on_preview_fetched(&mut self, now: Now, request: &PreviewRequest, page: PagePreview) {
        let now = self.node.tick(now);
        previews::store(&mut self.chat, &mut self.node, now, request, page);
    }
}
