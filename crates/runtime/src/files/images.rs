//! Reads profile photos and custom emoji for clients that download them.
//!
//! Unlike an attached file, such an image is stored in the database, inside the event that set it.
//! The replica checks the client's *ticket*, a signed token that says who is asking, and names that
//! event. The event is then read on one of the file service's disk threads.

use chatty_core::id::EventId;
use chatty_core::store::StoreReader as _;
use chatty_core::types::image::ImageId;
use chatty_core::wire::transfer::TransferRefusal;

use super::transfer::{stopping, unavailable};
use super::{Files, OpenError};

/// The byte limit of the database read. A read returns at least one event, whatever its limit.
const READ_BYTES_MAX: usize = 1;

impl Files {
    /// Returns an image's bytes, or `None` if this server doesn't have the image or the ticket's
    /// holder may not see it.
    pub async fn image(
        &self,
        ticket: &str,
        id: ImageId,
    ) -> Result<Option<Vec<u8>>, TransferRefusal> {
        let inbox = &self.0.services.inbox;
        let ticket = ticket.to_owned();
        let request = inbox.request(move |replica, now| replica.locate_image(now, &ticket, id));
        let located = request.await.ok_or_else(stopping)?;
        let Some(EventId { log, seq }) = located? else { return Ok(None) };

        let read = self.blocking(move |files| {
            // The range from `seq` to `seq` is just the image's event.
            let store = &files.0.services.store;
            let entries = store.with_view(|view| view.events(log, seq, seq, READ_BYTES_MAX))?;
            Ok::<_, OpenError>(entries.first().and_then(|entry| entry.event.image(id)))
        });
        read.await.map_err(unavailable)
    }
}
