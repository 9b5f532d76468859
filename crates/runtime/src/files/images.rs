//! Reads profile photos and custom emoji, which are stored in their events.

use chatty_core::id::EventId;
use chatty_core::store::StoreReader as _;
use chatty_core::types::image::ImageId;
use chatty_core::wire::transfer::TransferRefusal;

use super::transfer::{stopping, unavailable};
use super::{Files, OpenError};

impl Files {
    /// An image's bytes, if this server has them and the ticket's holder can see them.
    pub async fn image(
        &self,
        ticket: &str,
        id: ImageId,
    ) -> Result<Option<Vec<u8>>, TransferRefusal> {
        let inbox = &self.0.services.inbox;
        let ticket = ticket.to_owned();
        let located = inbox.request(move |replica, now| replica.locate_image(now, &ticket, id));
        let Some(EventId { log, seq }) = located.await.ok_or_else(stopping)?? else {
            return Ok(None);
        };

        let read = self.blocking(move |files| {
            let entries =
                files.0.services.store.with_view(|snapshot| snapshot.events(log, seq, seq, 1))?;
            Ok::<_, OpenError>(entries.first().and_then(|entry| entry.event.image(id)))
        });
        read.await.map_err(unavailable)
    }
}
