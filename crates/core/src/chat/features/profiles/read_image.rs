//! Reading a photo or a custom emoji without HTTP.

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

/// Responds with what was read.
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
        match locate_for(&mut context.viewer(), context.state(), self.id) {
            Some(EventId { log, seq }) => {
                let query = Query::Events { log, from: seq, to: seq, bytes_max: IMAGE_BYTES_MAX };
                context.read_image(self.id, query);
            }
            None => context.done(),
        }
        Ok(())
    }
}
