//! What accounts have read of rooms, on its way to the disk.
//!
//! It is written as a change that takes the place of the one before: see `features/seen.rs`. While a program of the
//! first release may open this disk again, it is written as a mark that this one knows.

use super::{Seen, State, WRITE_SOON, Whose, in_turn};
use crate::chat::Chat;
use crate::chat::features::seen;
use crate::chat::rooms::Rooms;
use crate::io::Severity;
use crate::node::Node;
use crate::store::register::RegisterKey;
use crate::types::event::{Body, Event, Mark};
use crate::types::id::Mid;
use crate::types::time::{Hlc, Now};

/// The name of all marks. Nobody repeats one under its name, so it holds no time, and no disk keeps it.
const NAME: Mid = Mid::new(0x7265_6164);

/// Writes how far an account has read a room.
pub(super) fn write(node: &mut Node, now: Now, rooms: &Rooms, (account, room): Whose, read: &Seen) {
    let about = (room, account, NAME);
    let before = rooms.winner(&RegisterKey::Feature(seen::KEPT, room, account.bits()));
    let before = before.map_or_else(Hlc::default, |key| key.hlc);
    // No change can replace one that a clock far ahead has written, but a mark counts beside it.
    let written = if node.uses_changes() && node.clock.reaches(now, before) {
        let mut all = Seen::of(rooms, room, account);
        all.join(read);
        all.shorten();
        node.append_change(now, before, about, &all.change(account))
    } else {
        node.append(now, Hlc::default(), about, &Body::Mark(Mark { seen: read.read() }))
    };
    if let Err(why) = written {
        node.log(Severity::Error, format!("could not save a read marker: {why}"));
    }
}

impl Chat {
    /// If an event says how far an account has read a room, returns that together with what is kept of it before the
    /// event counts.
    pub(crate) fn read_with(&self, event: &Event) -> Option<(Whose, Seen)> {
        let (account, said) = Seen::said(event)?;
        let mut all = Seen::of(&self.rooms, event.room, account);
        all.join(&said);
        all.shorten();
        Some(((account, event.room), all))
    }

    /// If two changes say how far an account has read a room, only one counts. If two servers wrote without having
    /// heard of each other, the other change may hold something more, even days of reading during a cut. That is held
    /// here and written again soon.
    ///
    /// Every server that has both changes finds this out by itself, whichever came first, so nobody has to be told.
    pub(crate) fn keep_read(&mut self, node: &Node, now: Now, (whose, all): (Whose, Seen)) {
        self.mark_written(node, now, whose);
        let lost = all.besides(&Seen::known(&self.rooms, whose.1, whose.0));
        if !lost.is_empty() {
            self.marks.hold(whose, &lost, State::Heard, in_turn(node, now, WRITE_SOON));
        }
    }

    /// What an account has read of a room is on the disk.
    pub(crate) fn mark_written(&mut self, node: &Node, now: Now, whose: Whose) {
        let at = self.marks.write_at(node, now);
        self.marks.written(&self.rooms, whose, at);
        self.changed_for(now, whose.0, whose.1);
    }
}
