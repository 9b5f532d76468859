//! Sends a profile photo or a custom emoji over the client's session, for clients that don't fetch
//! images by HTTP.
//!
//! An image's bytes are stored in the event that set the image. The handler of [`ReadImage`] only
//! starts reading that event from the disk. When the read is complete, `finish_read` responds.

pub use chatty_protocol::features::profiles::read_image::{ImageData, ReadImage};

use super::images::locate_for;
use crate::chat::Chat;
use crate::chat::features::{FeatureHandler, FeatureUpdate, Refusal, RequestContext, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::node::Node;
use crate::store::{Entry, Query};
use crate::types::id::{EventId, RequestId, SessionId};
use crate::types::image::{IMAGE_BYTES_MAX, ImageId};
use crate::wire::session::{Item, Plain};

/// Responds to a [`ReadImage`] with the image's bytes. `entries` is the result of the disk read,
/// which asked for a single event. If it doesn't contain the image, the response is only `Done`.
pub(crate) fn finish_read(
    image: ImageId,
    chat: &mut Chat,
    node: &mut Node,
    session: SessionId,
    request: RequestId,
    entries: &[Entry],
) {
    if let Some(bytes) = entries.first().and_then(|entry| entry.event.image(image)) {
        chat.answer(node, session, ImageData::new(image, bytes).to_item());
    }
    chat.answer(node, session, Item::Done(Plain { request }));
}

impl FeatureHandler for ReadImage {
    const ACCESS: Access<Self> = Access::new(Scopes::CHAT, Needs::Nothing, Audit::None);
    const COST: u64 = cost::READ;

    fn has_long_response(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let image_event = locate_for(&mut context.viewer(), context.state(), self.id);
        match image_event {
            Some(EventId { log, seq }) => {
                let query = Query::Events { log, from: seq, to: seq, bytes_max: IMAGE_BYTES_MAX };
                context.read_image(self.id, query);
            }
            // The image is unknown, was replaced, or is hidden from the requester.
            None => context.done(),
        }
        Ok(())
    }
}
