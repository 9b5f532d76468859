//! Adding people to a room, and the offer to add those whom the user has mentioned.

use chatty_protocol::event::Rank;
use chatty_protocol::features::FeatureUpdate;
use chatty_protocol::features::moderation::admit::AdmitUser;
use chatty_protocol::features::room::add::{AddMember, FindMentionedOutsiders, MentionedOutsiders};
use chatty_protocol::features::room::policy::Door;
use chatty_protocol::features::user_ref::UserRef;
use chatty_protocol::id::RoomId;
use chatty_protocol::session::{ACTIVITY_SINCE, RawUpdate};

use crate::conversations::Conversations;
use crate::conversations::state::Conversation;
use crate::model::{Author, ConversationId, RequestStatus};
use crate::requests::{RequestPurpose, RoomRequest};
use crate::rooms::{Rooms, other_user};
use crate::session::Session;
use crate::tr;

/// The maximum number of users in one
/// [`RoomAction::AddPeople`](crate::model::RoomAction::AddPeople).
const ADDED_MAX: usize = 30;

/// The users outside a room whom the user's last message there mentioned.
#[derive(Clone, Debug, Default)]
pub(crate) struct Offer {
    room: Option<RoomId>,
    users: Vec<Author>,
}

impl Offer {
    pub(super) fn on_update(&mut self, update: &RawUpdate) -> bool {
        let Some(outsiders) = MentionedOutsiders::read(update) else { return false };
        if self.room == Some(outsiders.room) {
            self.users = outsiders.users.into_iter().map(other_user).collect();
        }
        true
    }

    /// The offered users who still aren't members. It is empty if the offer is for another
    /// conversation.
    pub(crate) fn users_in(
        &self,
        conv: ConversationId,
        conversations: &Conversations,
    ) -> Vec<Author> {
        let Some(room) = conversations.get(&conv) else { return Vec::new() };
        if self.room.map(ConversationId::Room) != Some(conv) {
            return Vec::new();
        }

        let members = &room.members.people;
        let is_outside =
            |user: &&Author| members.iter().all(|member| member.account != user.account);
        self.users.iter().filter(is_outside).cloned().collect()
    }

    pub(crate) fn accept(&mut self, conversations: &Conversations, session: &mut Session) {
        let offer = std::mem::take(self);
        let Some(room) = offer.room else { return };
        let conv = ConversationId::Room(room);
        for user in offer.users_in(conv, conversations) {
            let request = AddMember::new(room, UserRef::Account(user.account));
            session.request_feature(
                conv,
                RequestPurpose::Organise(RoomRequest::Add(room, user.nick)),
                &request,
            );
        }
    }
}

/// Whether the current server is too old to add users, list files or report which messages are
/// pinned.
pub(crate) fn is_server_too_old(session: &Session) -> bool {
    session.server_minor().is_some_and(|minor| minor < ACTIVITY_SINCE)
}

impl Rooms {
    pub(crate) fn can_add_people(
        &self,
        conv: ConversationId,
        conversations: &Conversations,
        session: &Session,
    ) -> bool {
        conversations.get(&conv).is_some_and(|room| room.lets_user_add_people(session))
            && !self.is_archived(conv)
    }

    pub(crate) fn add_people(&mut self, room: RoomId, nicks: Vec<String>, session: &mut Session) {
        if !(1..=ADDED_MAX).contains(&nicks.len()) {
            let reason =
                tr!("rooms-add-count", "Choose between 1 and {max} people.", max = ADDED_MAX);
            self.status = RequestStatus::Failed(reason);
            return;
        }
        for nick in nicks {
            self.submit(room, &AddMember::new(room, UserRef::Nick(nick)), session);
        }
    }

    /// Drops the offer when the user sends a message, and asks the server whether the new message
    /// mentions anyone outside the room.
    pub(crate) fn on_own_message(
        &mut self,
        conv: ConversationId,
        text: &str,
        conversations: &Conversations,
        session: &mut Session,
    ) {
        self.offer = Offer::default();
        if let ConversationId::Room(room) = conv
            && text.contains('@')
            && self.can_add_people(conv, conversations, session)
            && !is_server_too_old(session)
        {
            self.offer.room = Some(room);
            let request = FindMentionedOutsiders::new(room, text.to_owned());
            session.request_feature(conv, RequestPurpose::Background, &request);
        }
    }
}

/// Adds a user to a room, and confirms in the conversation where it was requested.
pub(crate) fn add(active: ConversationId, room: RoomId, nick: String, session: &mut Session) {
    if is_server_too_old(session) {
        return admit(active, room, nick, session);
    }

    let request = AddMember::new(room, UserRef::Nick(nick.clone()));
    session.request_feature(
        active,
        RequestPurpose::Organise(RoomRequest::Add(room, nick)),
        &request,
    );
}

/// Lets a user who can't be added join by themselves.
pub(crate) fn admit(active: ConversationId, room: RoomId, nick: String, session: &mut Session) {
    let text = tr!("view-user-admitted", "{nick} can now join, and is notified if online.", nick);
    let request = AdmitUser { room, whom: UserRef::Nick(nick) };
    session.request_feature(active, RequestPurpose::Done(text), &request);
}

impl Conversation {
    /// Whether the user may add people. This does not check whether the room is archived.
    pub(crate) fn lets_user_add_people(&self, session: &Session) -> bool {
        let required_rank = if self.join_policy == Door::Open { Rank::Member } else { Rank::Op };
        self.listed_at.is_some() && self.rank >= Some(required_rank) && session.external.is_none()
    }
}
