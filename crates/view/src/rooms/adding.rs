//! Adds users to a room: from a form, by a command, or by accepting an [`Offer`].
//!
//! When the user sends a message that mentions someone outside the room, the front end offers to
//! add them. The view asks the server whom the message mentions, and stores the answer as the
//! offer.
//!
//! To *add* a user makes them a member at once. To *admit* them only lets them join by themselves.
//! That is the fallback where adding isn't possible, such as on an older server.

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

/// An offer to add the users whom the user's last message mentioned, and who aren't in its room.
/// The default value offers nobody.
#[derive(Clone, Debug, Default)]
pub(crate) struct Offer {
    /// The message's room, or `None` if there is no offer.
    room: Option<RoomId>,
    /// The users to add. This is empty until the server has answered.
    users: Vec<Author>,
}

impl Offer {
    /// Handles an update if it lists the mentioned users outside a room, and returns whether it
    /// did.
    pub(super) fn on_update(&mut self, update: &RawUpdate) -> bool {
        let Some(outsiders) = MentionedOutsiders::read(update) else { return false };
        if self.room == Some(outsiders.room) {
            self.users = outsiders.users.into_iter().map(other_user).collect();
        }
        true
    }

    /// The offered users who still aren't members. The list is empty unless the offer is for
    /// `conv`.
    pub(crate) fn users_in(
        &self,
        conv: ConversationId,
        conversations: &Conversations,
    ) -> Vec<Author> {
        let Some(conversation) = conversations.get(&conv) else { return Vec::new() };
        if self.room.map(ConversationId::Room) != Some(conv) {
            return Vec::new();
        }

        let members = &conversation.members.people;
        let is_outside =
            |user: &&Author| members.iter().all(|member| member.account != user.account);
        self.users.iter().filter(is_outside).cloned().collect()
    }

    /// Adds the offered users to the room, and ends the offer.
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

/// Whether the current server is too old to add users, to list files, or to report by itself which
/// messages are pinned. All three came with the protocol version [`ACTIVITY_SINCE`]. Returns
/// `false` while there is no server.
pub(crate) fn is_server_too_old(session: &Session) -> bool {
    session.server_minor().is_some_and(|minor| minor < ACTIVITY_SINCE)
}

impl Rooms {
    /// Whether the user may add people to a conversation.
    pub(crate) fn can_add_people(
        &self,
        conv: ConversationId,
        conversations: &Conversations,
        session: &Session,
    ) -> bool {
        conversations
            .get(&conv)
            .is_some_and(|conversation| conversation.lets_user_add_people(session))
            && !self.is_archived(conv)
    }

    /// Adds the users with these nicknames to a room, for a form that shows the result.
    pub(crate) fn add_people(&mut self, room: RoomId, nicks: Vec<String>, session: &mut Session) {
        if !(1..=ADDED_MAX).contains(&nicks.len()) {
            let reason =
                tr!("rooms-add-count", "Choose between 1 and {max} people.", max = ADDED_MAX);
            self.form_status = RequestStatus::Failed(reason);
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

/// Adds a user to a room, or admits them if the server is too old for that. The result is shown in
/// the conversation `result_in`.
pub(crate) fn add(result_in: ConversationId, room: RoomId, nick: String, session: &mut Session) {
    if is_server_too_old(session) {
        return admit(result_in, room, nick, session);
    }

    let request = AddMember::new(room, UserRef::Nick(nick.clone()));
    session.request_feature(
        result_in,
        RequestPurpose::Organise(RoomRequest::Add(room, nick)),
        &request,
    );
}

/// Admits a user to a room, so that they can join by themselves. The result is shown in the
/// conversation `result_in`.
pub(crate) fn admit(result_in: ConversationId, room: RoomId, nick: String, session: &mut Session) {
    let text = tr!("view-user-admitted", "{nick} can now join, and is notified if online.", nick);
    let request = AdmitUser { room, whom: UserRef::Nick(nick) };
    session.request_feature(result_in, RequestPurpose::Done(text), &request);
}

impl Conversation {
    /// Whether the user may add people. This does not check whether the room is archived.
    pub(crate) fn lets_user_add_people(&self, session: &Session) -> bool {
        // Any member may add people to a public room, but only moderators to a private one.
        let required_rank = if self.join_policy == Door::Open { Rank::Member } else { Rank::Op };
        let has_rank = self.rank.is_some_and(|rank| rank >= required_rank);
        let is_in_users_list = self.listed_at.is_some();
        let is_external_member = session.external.is_some();
        is_in_users_list && has_rank && !is_external_member
    }
}
