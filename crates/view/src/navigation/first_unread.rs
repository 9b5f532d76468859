//! Opens a conversation at its first unread message, and keeps what the user has jumped over unread.
//!
//! A read marker covers everything before it. So the read position stands still from the opening or the jump until the
//! screen has no unread messages above it, or the user goes to the newest ones.

use chatty_protocol::client::{Failure, Ticket};
use chatty_protocol::features::timeline::conversations::ReadUpto;
use chatty_protocol::features::timeline::read_messages::Selection;
use chatty_protocol::time::Key;
use chatty_protocol::types::message::MessageRef;

use crate::attention::items::Items;
use crate::attention::screen::Screen;
use crate::conversations::divider::{Divider, first_unread_in};
use crate::conversations::state::{Conversation, ConversationStatus};
use crate::conversations::timeline::{EntryLocation, NewerEntries, OlderEntries, RawEntry};
use crate::conversations::{Conversations, PAGE};
use crate::follower::Follower;
use crate::model::{EntryId, Focus};
use crate::navigation::Navigation;
use crate::preferences::Preferences;
use crate::reading::send_marks;
use crate::requests::{AttentionRequest, RequestPurpose, is_temporary};
use crate::session::{Session, room_of};

/// The way to the active conversation's first unread message.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct FirstUnread {
    stage: Stage,
    hold: Hold,
    /// The message from which it was marked as unread when it was opened.
    marked: Option<MessageRef>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Stage {
    /// Waiting until the conversation is open, and the server has said what is unread.
    Opening,
    /// Looking for the divider.
    Seeking,
    /// Loading the page that starts there.
    Loading(Ticket),
    #[default]
    Done,
}

/// Until when the read position stands still.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
enum Hold {
    #[default]
    Released,
    /// Until no unread message is above the screen.
    UnreadAbove,
    /// Until the front end has scrolled to the focus, and then as above.
    Scrolling,
    /// Until the user leaves, because they marked the conversation as unread.
    MarkedUnread,
}

impl FirstUnread {
    /// Handles a jump that has reached its message.
    pub(super) fn on_jumped(&mut self) {
        self.stage = Stage::Done;
        self.hold = self.hold.max(Hold::Scrolling);
    }

    /// Handles the user going to the newest messages.
    pub(super) fn on_latest(&mut self) {
        self.stage = Stage::Done;
        if self.hold != Hold::MarkedUnread {
            self.hold = Hold::Released;
        }
    }
}

impl Navigation {
    /// Starts the way in a conversation that the user has opened or returned to.
    pub(crate) fn open_at_first_unread(&mut self) {
        self.first_unread = FirstUnread { stage: Stage::Opening, ..FirstUnread::default() };
    }

    /// Goes back to the divider.
    pub(crate) const fn go_to_divider(&mut self) {
        self.first_unread.stage = Stage::Seeking;
    }

    pub(crate) fn hold_as_unread(&mut self) {
        self.first_unread = FirstUnread { hold: Hold::MarkedUnread, ..FirstUnread::default() };
    }

    /// The user has chosen the conversation in which the app started, so they read what they had marked.
    pub(crate) fn release_mark(&mut self) {
        if self.first_unread.hold == Hold::MarkedUnread && self.first_unread.marked.is_some() {
            self.first_unread.hold = Hold::Scrolling;
        }
    }

    /// Lets the read position follow the screen.
    pub(crate) fn release_reading(&mut self) {
        self.first_unread = FirstUnread::default();
    }

    /// Whether what is on screen must not advance the read position.
    pub(crate) fn holds_reading(&self) -> bool {
        self.first_unread.stage != Stage::Done || self.first_unread.hold != Hold::Released
    }

    /// Whether the timeline shows entries only on its way to others.
    pub(crate) fn is_passing(&self) -> bool {
        let FirstUnread { stage, hold, .. } = self.first_unread;
        self.is_jumping() || stage != Stage::Done || hold == Hold::Scrolling
    }

    /// Whether the loaded entries are about to be replaced.
    pub(crate) const fn is_loading_first_unread(&self) -> bool {
        matches!(self.first_unread.stage, Stage::Loading(_))
    }

    /// The message from which the conversation was marked as unread, once the user has started to read it.
    pub(crate) fn take_read_mark(&mut self) -> Option<MessageRef> {
        let is_reading = !self.holds_reading();
        self.first_unread.marked.take_if(|_| is_reading)
    }

    /// Takes the next steps towards the first unread message, as far as they are possible.
    pub(crate) fn seek_first_unread(
        &mut self,
        items: &Items,
        follower: &Follower,
        preferences: &Preferences,
        conversations: &mut Conversations,
        session: &mut Session,
    ) {
        let is_seeking = matches!(self.first_unread.stage, Stage::Opening | Stage::Seeking);
        let Some(conv) = conversations.active_id().filter(|_| is_seeking) else { return };
        let room = room_of(conv, session.me());
        let is_online = session.can_use_activity();
        let Some(conversation) = conversations.get_mut(&conv) else { return };
        let is_uninformed =
            !items.is_known() || !follower.knows_unread(room) || session.client().is_rereading();
        if self.is_jumping()
            || (is_online && is_uninformed)
            || conversation.status != ConversationStatus::Open
            || conversation.timeline.below() == NewerEntries::Loading
        {
            return;
        }

        if std::mem::replace(&mut self.first_unread.stage, Stage::Done) == Stage::Opening {
            let marked = items.marked_in_room(room);
            // Starting the app is not the user's choice to read what they marked.
            let is_start = !self.has_opened;
            self.has_opened |= is_online;
            if is_start && marked.is_some() {
                self.first_unread.hold = Hold::MarkedUnread;
            }

            self.first_unread.marked = marked.map(|marked| marked.message);
            let divider = match (current_divider(conversation), marked) {
                (unread, Some(marked))
                    if unread.as_ref().is_none_or(|unread| unread.is_read(marked.key)) =>
                {
                    Divider::At(marked.key)
                }
                (Some(unread), _) => unread,
                (None, _) => return,
            };
            conversation.divider = Some(divider);
        }

        let location = first_unread_in(conversation, preferences, session);
        let divider = conversation.divider.clone();
        match (location, divider) {
            (EntryLocation::Here(entry), _) => {
                let serial = conversations.next_entry_id().0;
                self.focus = Some(Focus { entry, serial, is_first_unread: true });
                self.first_unread.on_jumped();
            }
            (EntryLocation::OlderEntries, _) if !is_online => {
                self.first_unread.stage = Stage::Seeking;
                return;
            }
            (EntryLocation::OlderEntries, Some(divider)) => {
                let selection = match divider {
                    Divider::At(key) => Selection::RoomAfter { key: just_before(key), limit: PAGE },
                    Divider::Below(ReadUpto { since, seen, .. }) => {
                        Selection::FirstUnread { reader: session.me(), since, seen, limit: PAGE }
                    }
                };
                let purpose = RequestPurpose::Attention(AttentionRequest::FirstUnread);
                session.read(conv, purpose, selection);
                self.first_unread.stage = Stage::Loading(session.last_ticket());
            }
            _ => {}
        }
        conversations.mark_changed(true);
    }

    /// Handles the page that starts at the first unread message, and whether newer ones follow.
    pub(crate) fn on_first_unread(
        &mut self,
        ticket: Ticket,
        page: Result<Vec<(Key, RawEntry)>, &Failure>,
        has_more: bool,
        conversations: &mut Conversations,
        session: &mut Session,
    ) {
        if self.first_unread.stage != Stage::Loading(ticket) {
            return;
        }

        self.first_unread.stage = Stage::Seeking;
        let entries = match page {
            Ok(page) if !self.is_jumping() => page,
            Err(failure) if !is_temporary(failure) => return self.first_unread.on_jumped(),
            _ => return,
        };

        // Markers name loaded entries, so pending ones go out first.
        send_marks(conversations, session);
        let Some(conversation) = conversations.active_mut() else { return };
        conversation.divider = entries.first().map(|(key, _)| Divider::At(*key));
        let (Some((first, entry)), Some((last, _))) = (entries.first(), entries.last()) else {
            return;
        };

        let timeline = &mut conversation.timeline;
        if has_more && timeline.oldest().is_none_or(|oldest| *last < oldest) {
            timeline.detach_at(*first, entry.clone());
        }
        for (key, entry) in entries {
            timeline.insert(key, entry);
        }
        conversations.load_older(session);
    }

    /// Ends the hold if the screen allows it. Returns the lowest entry on screen then, if there is one.
    pub(crate) fn release_if_caught_up(
        &mut self,
        screen: &Screen,
        preferences: &Preferences,
        conversations: &Conversations,
        session: &Session,
    ) -> Option<Option<EntryId>> {
        let conversation = conversations.active()?;
        let state = &mut self.first_unread;
        if state.stage != Stage::Done || matches!(state.hold, Hold::Released | Hold::MarkedUnread) {
            return None;
        }

        let focus = self.focus.filter(|focus| conversation.timeline.get(focus.entry).is_some());
        let is_at_focus = focus.is_some_and(|focus| screen.contains(focus.entry));
        if state.hold == Hold::Scrolling && focus.is_some() && !is_at_focus {
            return None;
        }

        state.hold = Hold::UnreadAbove;
        let range = screen.range(conversation, preferences);
        let is_caught_up = match (current_divider(conversation), range) {
            _ if is_at_focus && focus.is_some_and(|focus| focus.is_first_unread) => true,
            (None, _) => true,
            (Some(unread), Some((top, _))) => {
                !has_unread_above(top, &unread, conversation, preferences, session)
            }
            (Some(_), None) => false,
        };
        is_caught_up.then(|| {
            state.hold = Hold::Released;
            range.map(|(_, lowest)| lowest)
        })
    }
}

/// Where the unread messages start, given also what was read here and the server may not know yet.
fn current_divider(conversation: &Conversation) -> Option<Divider> {
    Some(match (conversation.unread_divider()?, conversation.read) {
        (Divider::At(first), Some(read))
            if first <= read && Some(read) < conversation.counts.newest =>
        {
            Divider::At(Key { seq: read.seq.saturating_add(1), ..read })
        }
        (divider, _) => divider,
    })
}

fn has_unread_above(
    top: EntryId,
    unread: &Divider,
    conversation: &Conversation,
    preferences: &Preferences,
    session: &Session,
) -> bool {
    let timeline = &conversation.timeline;
    let above = timeline.newest_first().skip_while(|entry| entry.id != top).skip(1);
    let is_by_other =
        |entry: &RawEntry| entry.message().is_some_and(|message| message.author != session.me());
    let mut above = above.filter(|entry| is_by_other(entry) && preferences.is_wanted(entry));
    let unloaded = timeline.oldest().filter(|_| timeline.above() != OlderEntries::Nothing);
    let previous = above.next().and_then(|entry| entry.key).or(unloaded.map(just_before));
    previous.is_some_and(|key| !unread.is_read(key))
}

/// The greatest key before this one.
const fn just_before(key: Key) -> Key {
    Key { seq: key.seq.saturating_sub(1), ..key }
}
