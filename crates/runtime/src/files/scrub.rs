//! Reads and checks stored files for `chatty verify`, a few parts at a time.

use std::sync::Arc;

use chatty_core::event::Identity;
use chatty_core::id::ReadToken;
use chatty_core::io::Input;
use chatty_core::store::Rows;
use chatty_core::store::files::FileLookup;
use chatty_core::store::scrub::{ScrubPosition, ScrubStep};

use super::{Files, OpenError};
use crate::inbox::InboxEvent;

/// The parts that one step reads: 8 MiB.
const STEP_PARTS: usize = 16;

impl Files {
    /// Starts the scrub step at [`ScrubPosition::File`]. `ReadDone` follows.
    pub(crate) fn scrub(&self, token: ReadToken, message: Identity, from: usize) {
        let files = self.clone();
        self.runtime().spawn_blocking(move || {
            let step = files.scrub_step(message, from);
            let rows = step.map_or_else(|error| Rows::Failed(error.to_string()), Rows::Scrubbed);
            files.0.services.inbox.send(InboxEvent::Input(Input::ReadDone(token, rows)));
        });
    }

    fn scrub_step(&self, message: Identity, from: usize) -> Result<ScrubStep, OpenError> {
        let (file, FileLookup::Live(_, attachment)) =
            (self.stored(message), self.look_up(&message)?)
        else {
            return Ok(ScrubStep::default());
        };

        let attachment = Arc::new(*attachment);
        let to = from + STEP_PARTS;
        let is_intact = file.scrub(&attachment, from..to)?;
        Ok(ScrubStep {
            next: attachment.parts().nth(to).map(|_| ScrubPosition::File(message, to)),
            damage: (!is_intact).then(|| format!("the file of message {} is damaged", message.mid)),
            ..ScrubStep::default()
        })
    }
}
