//! Programs send and delete messages with files. `crate::files` moves the pieces.

use chatty_core::chat::features::timeline::annotations::DeleteMessage;
use chatty_core::session::{Level, Target};
use chatty_core::types::message::Extras;

use super::TextOrigin;
use crate::files::{UploadPlan, attachment};
use crate::world::World;

/// The room that the files are sent to.
const FILES_ROOM: &str = "album";

impl World {
    /// Has a program send a file's message. Does nothing for a user with a front end.
    pub(super) fn send_file(
        &mut self,
        p: usize,
        plan: UploadPlan,
        pieces: u32,
    ) -> Result<(), String> {
        self.send_named_file(p, plan.name(), pieces)
    }

    /// The same for a file with any name. Unless that is a plan's, a script uploads the file.
    pub(crate) fn send_named_file(
        &mut self,
        p: usize,
        name: &str,
        pieces: u32,
    ) -> Result<(), String> {
        let now = self.time;
        let user = &mut self.users[p];
        let ticket = user.ticket();
        let file = attachment(name, pieces);
        let text = file.text_with(&format!("{p}-{}", ticket.0));
        let Some(client) = user.front_end.bare() else { return Ok(()) };
        let message = (Target::Room(FILES_ROOM.into()), text.clone(), Level::Stored);
        client.send_with(now, ticket, message, Extras::new(None, Some(file)));
        user.record_sent(ticket, text, None, TextOrigin::Unique);
        self.perform_client_outputs(p)
    }

    /// Has a program delete the message of its newest file.
    pub(super) fn delete_file(&mut self, p: usize) -> Result<(), String> {
        let newest = self.users[p].account().and_then(|account| self.files.newest_of(account));
        newest.map_or(Ok(()), |message| self.request_feature(p, &DeleteMessage::new(message)))
    }
}
