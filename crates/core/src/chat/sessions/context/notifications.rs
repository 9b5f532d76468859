//! Pushes, emails, Activity and read positions.

use super::RequestContext;
use crate::chat::history::positions::{self, PositionKey, Positions};
use crate::chat::history::read_markers::ReadMarkers;
use crate::chat::notifications::activity::{self, NewFlag};
use crate::chat::notifications::email::Emails;
use crate::chat::notifications::push::Pushes;
use crate::chat::notifications::push::on_call::OnCallTeam;
use crate::chat::registers::values::Position;
use crate::chat::sessions::gateway::replay;
use crate::chat::state::Refusal;
use crate::types::id::{AccountId, RoomId};
use crate::types::time::Key;
use crate::types::vector::Vector;

impl RequestContext<'_> {
    pub(crate) const fn pushes(&self) -> &Pushes {
        &self.chat.pushes
    }

    pub(crate) const fn pushes_mut(&mut self) -> &mut Pushes {
        &mut self.chat.pushes
    }

    /// The emails, for queueing one. It is not sent before the request's writes are safe.
    pub(crate) fn emails_after_writes(&mut self) -> &mut Emails {
        self.chat.emails.await_writes(self.node);
        &mut self.chat.emails
    }

    pub(crate) const fn emails_mut(&mut self) -> &mut Emails {
        &mut self.chat.emails
    }

    /// Whom a webhook's alerts in a room would page.
    pub(crate) fn on_call_team(&self, room: RoomId, webhook: AccountId, group: &str) -> OnCallTeam {
        OnCallTeam::of(self.chat, self.clock_ms(), room, webhook, group)
    }

    /// Writes the marker from which on Activity is recorded. Returns its key if it is new.
    pub(crate) fn begin_using_activity(&mut self) -> Result<Option<Key>, Refusal> {
        activity::begin_using(self.chat, self.node, self.now)
    }

    /// Sends the requester their Activity, now and whenever it changes.
    pub(crate) fn watch_activity(&mut self) {
        activity::watchers::watch(self.chat, self.node, self.now, self.id);
    }

    /// Marks the requester's Activity as seen, in each room up to a key.
    pub(crate) fn clear_activity_upto(&mut self, shown: &[(RoomId, Key)]) {
        let account = self.account();
        activity::watchers::clear_upto(self.chat, self.node, account, shown);
    }

    /// Writes flags of the requester, and returns the key of the last event.
    pub(crate) fn write_flags(&mut self, flags: &[NewFlag]) -> Result<Option<Key>, Refusal> {
        let account = self.account();
        activity::write_flags(self.chat, self.node, self.now, account, flags)
    }

    pub(crate) const fn read_markers(&self) -> &ReadMarkers {
        &self.chat.marks
    }

    /// The cursors and read times that servers keep for clients without state.
    pub(crate) const fn positions(&self) -> &Positions {
        &self.chat.positions
    }

    /// What the requester has been sent. `None` while messages are still waiting for them.
    pub(crate) fn delivered_cursor(&mut self) -> Option<Vector> {
        replay::delivered(self.chat, self.node, self.id)
    }

    /// Saves a device's cursor. Returns false if the account has too many.
    pub(crate) fn save_cursor(&mut self, key: PositionKey, confirmed: &Vector) -> bool {
        replay::save_cursor(self.chat, self.node, self.now, key, confirmed)
    }

    /// Saves a read time, and tells the account's gateway sessions. Returns false if the account has too many.
    pub(crate) fn save_read_time(&mut self, key: PositionKey, time_ms: u64) -> bool {
        let position = Position { time_ms, ..Position::default() };
        let is_saved = positions::save(self.chat, self.node, self.now, key, position);
        if is_saved {
            crate::chat::features::account::positions::announce(self.chat, self.node, key, time_ms);
        }
        is_saved
    }
}
