//! Connects the link previews of [`crate::chat::features::timeline::previews`] to the HTTP client
//! of the driver. The driver is the code that does the replica's I/O.
//!
//! The core queues a request for each link that needs a preview. The driver fetches the page, and
//! passes back its description.

use super::Replica;
use crate::chat::features::timeline::previews::{self, PagePreview, PreviewRequest};
use crate::types::time::Now;

impl Replica {
    /// Takes the queued requests. Each names a link to fetch and the message that contains it.
    pub fn poll_preview_requests(&mut self) -> Vec<PreviewRequest> {
        std::mem::take(&mut self.chat.preview_requests)
    }

    /// Stores `page` as the preview of the message that `request` names. If that fails, the message
    /// just has no preview.
    pub fn on_preview_fetched(&mut self, now: Now, request: &PreviewRequest, page: PagePreview) {
        let now = self.node.tick(now);
        previews::store(&mut self.chat, &mut self.node, now, request, page);
    }
}
