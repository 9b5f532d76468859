//! Executes [`RoomAction`]s, and handles their responses.

use chatty_protocol::client::{Answer, Failure, Ticket};
use chatty_protocol::features::room::flags::SetArchived;
use chatty_protocol::features::room::section::SetSection;
use chatty_protocol::features::timeline::conversations::{ConversationKind, ConversationsUpdate};
use chatty_protocol::features::timeline::pins::{Pin, Place};
use chatty_protocol::session::ErrorReason;

use crate::messages::link;
use crate::model::{ConversationId, EntryKind, RoomAction};
use crate::requests::{RequestPurpose, RoomRequest};
use crate::rooms::adding::{Offer, admit};
use crate::tr;
use crate::translation::translate;
use crate::view::View;

impl View {
    pub(super) fn act_on_rooms(&mut self, action: RoomAction) {
        let Self { rooms, conversations, session, .. } = self;
        match action {
            RoomAction::AddPeople(room, nicks) => rooms.add_people(room, nicks, session),
            RoomAction::AcceptAddOffer => rooms.offer.accept(conversations, session),
            RoomAction::DismissAddOffer => rooms.offer = Offer::default(),
            RoomAction::SetFavourite(conv, is_favourite) => {
                rooms.set_favourite(conv, is_favourite, session)
            }
            RoomAction::SetArchived(is_archived) => {
                if let Some(ConversationId::Room(room)) = conversations.active_id() {
                    rooms.submit(room, &SetArchived::new(room, is_archived), session);
                }
            }
            RoomAction::SetSection(name) => {
                if let Some(ConversationId::Room(room)) = conversations.active_id() {
                    rooms.submit(room, &SetSection::new(room, name), session);
                }
            }
            RoomAction::SetDefault(room, is_default) => {
                rooms.set_default(room, is_default, session);
                self.account.mark_default_rooms(self.rooms.defaults());
            }
            RoomAction::OpenPanel(tab) => rooms.panel.show(Some(tab)),
            RoomAction::LoadMoreFiles => rooms.panel.load_more(session),
            RoomAction::ClosePanel => rooms.panel.show(None),
            RoomAction::Unpin(link) => {
                if let Some(message) = link::parse(&link) {
                    let room = message.room;
                    let author = message.account;
                    let unpin = Pin { room, author, line: message.mid, place: Place::Down };
                    session.request_feature(
                        ConversationId::Room(room),
                        RequestPurpose::Nothing,
                        &unpin,
                    );
                }
            }
            RoomAction::Preview(room, name) => {
                conversations.get_or_insert(ConversationId::Room(room), &name).has_its_id = true;
                self.go_to(ConversationId::Room(room));
            }
        }
    }

    pub(super) fn on_room_response(
        &mut self,
        ticket: Ticket,
        conv: ConversationId,
        purpose: RoomRequest,
        response: Result<&Answer, &Failure>,
    ) {
        let reason = response
            .err()
            .and_then(|failure| self.session.client().refusals().why(ticket, failure));
        match (purpose, response.err()) {
            (RoomRequest::Form, failure) => {
                let failure = failure.filter(|_| reason != Some(ErrorReason::PersonIn));
                self.rooms.on_form_response(failure, &self.session);
                self.account.mark_default_rooms(self.rooms.defaults());
            }
            (RoomRequest::Add(_, nick), None) => {
                self.show_note(
                    conv,
                    EntryKind::Info,
                    tr!("rooms-added", "Added {nick} to the room.", nick),
                );
            }
            (RoomRequest::Add(room, nick), Some(failure)) => match reason {
                Some(ErrorReason::JoinFirst | ErrorReason::UnknownRequest) => {
                    admit(conv, room, nick, &mut self.session)
                }
                _ => self.show_note(conv, EntryKind::Error, translate(failure)),
            },
            (RoomRequest::Favourite, None) => {}
            (RoomRequest::Favourite, Some(failure)) => {
                self.rooms.revert_favourites();
                let text = if self.prompts.is_wanted {
                    translate(failure)
                } else {
                    tr!(
                        "rooms-favourite-failed",
                        "Your favourites could not be changed: {failure}",
                        failure
                    )
                };
                self.show_in_active(EntryKind::Error, text);
            }
            (RoomRequest::Panel, _) => {
                self.rooms.panel.on_response(ticket, response, &mut self.conversations)
            }
        }
    }

    /// Tells the user who has just added them to the rooms that are new in an update.
    pub(super) fn announce_additions(&mut self, list: &ConversationsUpdate) {
        for listing in &list.conversations {
            let conv = ConversationId::Room(listing.room);
            if let ConversationKind::Room { name, .. } = &listing.with
                && self.follower.knows_unread(listing.room)
                && self
                    .conversations
                    .get(&conv)
                    .is_none_or(|conversation| conversation.listed_at.is_none())
                && let Some(by) = self.rooms.added_by(conv)
                && !self.preferences.is_ignored(by.account)
            {
                let text = tr!(
                    "rooms-added-you",
                    "{nick} added you to {room}.",
                    nick = self.people.full_name(by.account).unwrap_or(&by.nick),
                    room = name
                );
                self.show_in_active(EntryKind::Info, text);
            }
        }
    }
}
