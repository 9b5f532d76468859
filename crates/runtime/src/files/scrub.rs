//! Checks attached files for damage, for `chatty verify`.
//!
//! A *scrub* reads everything that a server has stored, and compares it with its hashes. The
//! replica runs a scrub in short *steps*, each of which says where the next one starts. Attached
//! files are outside the database, so the event loop passes their steps to this module. A step
//! checks a few of one file's *parts*: its list of hashes, its thumbnail, and the 512 KiB pieces of
//! its content.

use std::sync::Arc;

use chatty_core::event::Identity;
use chatty_core::id::ReadToken;
use chatty_core::io::Input;
use chatty_core::store::Rows;
use chatty_core::store::files::FileLookup;
use chatty_core::store::scrub::{ScrubPosition, ScrubStep};

use super::{Files, OpenError};
use crate::inbox::InboxEvent;

/// The number of parts that one step reads, which is up to 8 MiB.
const STEP_PARTS: usize = 16;

impl Files {
    /// Starts a step on a disk thread. It checks a message's file from the part with the index
    /// `first_part`. The replica gets the result as an [`Input::ReadDone`] with this `token`.
    pub(crate) fn scrub(&self, token: ReadToken, message: Identity, first_part: usize) {
        let files = self.clone();
        self.runtime().spawn_blocking(move || {
            let rows = match files.scrub_step(message, first_part) {
                Ok(step) => Rows::Scrubbed(step),
                Err(error) => Rows::Failed(error.to_string()),
            };
            files.0.services.inbox.send(InboxEvent::Input(Input::ReadDone(token, rows)));
        });
    }

    /// Checks up to [`STEP_PARTS`] parts of a message's file. This blocks on the disk.
    fn scrub_step(&self, message: Identity, first_part: usize) -> Result<ScrubStep, OpenError> {
        // Get the file before the lookup, so that a concurrent deletion shows in one of the two.
        let file = self.stored(message);
        let FileLookup::Live(_, attachment) = self.look_up(&message)? else {
            // The message is deleted, expired or unknown. This step has no damage and no next step.
            return Ok(ScrubStep::default());
        };

        let attachment = Arc::new(*attachment);
        let next_part = first_part + STEP_PARTS;
        let is_intact = file.scrub(&attachment, first_part..next_part)?;
        let has_more_parts = attachment.parts().nth(next_part).is_some();
        Ok(ScrubStep {
            next: has_more_parts.then_some(ScrubPosition::File(message, next_part)),
            damage: (!is_intact).then(|| format!("the file of message {} is damaged", message.mid)),
            ..ScrubStep::default()
        })
    }
}
