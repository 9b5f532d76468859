//! How the user's rooms are organised: favourites, archived and default rooms, sections and group conversations.
//!
//! Servers report all of this in updates. [`Rooms`] stores those, and sends the requests of the forms that change it.

pub(crate) mod adding;
pub(crate) mod panel;

use std::collections::BTreeMap;

use chatty_protocol::client::Failure;
use chatty_protocol::features::account::favourites::{Favourites, SetFavourite};
use chatty_protocol::features::admin::external::{ExternalMembers, GuestSetting};
use chatty_protocol::features::room::add::AddedBy;
use chatty_protocol::features::room::defaults::{DefaultRooms, SetDefaultRoom};
use chatty_protocol::features::room::flags::ArchiveStatus;
use chatty_protocol::features::room::group::GroupMembers;
use chatty_protocol::features::room::imported_direct::ImportedDirect;
use chatty_protocol::features::room::section::RoomSection;
use chatty_protocol::features::{Feature, FeatureUpdate};
use chatty_protocol::id::{AccountId, RoomId};
use chatty_protocol::session::RawUpdate;
use chatty_protocol::types::strings::name::fold;

use crate::conversations::{CONVERSATIONS_MAX, Conversations};
use crate::model::{Author, ConversationId, RequestStatus, RoomsState, group_title};
use crate::requests::{RequestPurpose, RoomRequest};
use crate::rooms::adding::Offer;
use crate::rooms::panel::Panel;
use crate::session::{Session, room_of};
use crate::translation::translate;

/// What servers have reported about the organisation of the user's rooms.
#[derive(Clone, Debug, Default)]
pub(crate) struct Rooms {
    /// These are stored apart from [`Conversations`], because servers send them before the conversation itself.
    details: BTreeMap<ConversationId, Details>,
    favourites: RoomList,
    defaults: RoomList,
    /// The status of the latest form, which may have sent several requests.
    status: RequestStatus,
    /// The errors of that form's requests so far.
    refusals: Vec<String>,
    pub(crate) requires_invitation: bool,
    pub(crate) offer: Offer,
    pub(crate) panel: Panel,
}

/// What servers have reported about one room.
#[derive(Clone, Debug, Default)]
struct Details {
    is_archived: bool,
    /// The other members, if a server has listed any.
    group: Option<Vec<Author>>,
    /// Who added the user, unless they joined by themselves.
    added_by: Option<Author>,
    section: String,
    /// One of the room's external members, and how many it has.
    external_members: Option<(Author, u32)>,
}

/// A list of rooms that shows the user's changes before a server has confirmed them.
#[derive(Clone, Debug, Default)]
struct RoomList {
    /// The list as a server last reported it.
    reported: Vec<RoomId>,
    /// The reported list with the user's changes since then.
    shown: Vec<RoomId>,
}

impl RoomList {
    fn new(reported: Vec<RoomId>) -> Self {
        Self { shown: reported.clone(), reported }
    }

    fn set(&mut self, room: RoomId, is_listed: bool) {
        if !is_listed {
            self.shown.retain(|listed| *listed != room);
        } else if !self.shown.contains(&room) {
            self.shown.push(room);
        }
    }

    /// Drops the changes that no server has confirmed.
    fn revert(&mut self) {
        self.shown.clone_from(&self.reported);
    }
}

/// The room that an update describes, or `None` if the update isn't about the details of one room.
pub(crate) fn described_by(update: &RawUpdate) -> Option<RoomId> {
    (ArchiveStatus::read(update).map(|status| status.room))
        .or_else(|| RoomSection::read(update).map(|section| section.room))
        .or_else(|| ExternalMembers::read(update).map(|members| members.room))
        .or_else(|| GroupMembers::read(update).map(|group| group.room))
        .or_else(|| ImportedDirect::read(update).map(|direct| direct.room))
        .or_else(|| AddedBy::read(update).map(|added| added.room))
}

/// The [`Author`] for someone who is not the user.
fn other_user((account, nick): (AccountId, String)) -> Author {
    Author::new(account, &nick, false)
}

/// Whether a group's other members are exactly the users with these nicknames.
fn has_exactly(others: &[Author], nicks: &[String]) -> bool {
    others.len() == nicks.len()
        && others.iter().all(|user| {
            user.tag.is_none() && nicks.iter().any(|nick| fold(nick) == fold(&user.nick))
        })
}

impl Rooms {
    /// Handles an update if it is about the organisation of rooms, and returns whether it was.
    pub(crate) fn on_update(&mut self, update: &RawUpdate, conversations: &Conversations) -> bool {
        if let Some(favourites) = Favourites::read(update) {
            self.favourites = RoomList::new(favourites.rooms);
        } else if let Some(defaults) = DefaultRooms::read(update) {
            self.defaults = RoomList::new(defaults.rooms);
        } else if let Some(status) = ArchiveStatus::read(update) {
            self.details_mut(status.room, conversations).is_archived = status.is_archived;
        } else if let Some(group) = GroupMembers::read(update) {
            let others: Vec<Author> = group.others.into_iter().map(other_user).collect();
            self.details_mut(group.room, conversations).group =
                if others.is_empty() { None } else { Some(others) };
        } else if let Some(RoomSection { room, section, .. }) = RoomSection::read(update) {
            self.details_mut(room, conversations).section = section;
        } else if let Some(ExternalMembers { room, count, first, .. }) =
            ExternalMembers::read(update)
        {
            self.details_mut(room, conversations).external_members =
                first.map(|user| (other_user(user), count));
        } else if let Some(setting) = GuestSetting::read(update) {
            self.requires_invitation = setting.requires_invitation;
        } else if let Some(added) = AddedBy::read(update) {
            self.details_mut(added.room, conversations).added_by = added.user.map(other_user);
        } else {
            return self.offer.on_update(update);
        }
        true
    }

    /// A room's details, which are created if necessary. To bound their number, those of unlisted rooms are dropped once
    /// there are too many.
    fn details_mut(&mut self, room: RoomId, conversations: &Conversations) -> &mut Details {
        if self.details.len() >= 2 * CONVERSATIONS_MAX {
            self.details.retain(|conv, _| conversations.contains_key(conv));
        }
        self.details.entry(ConversationId::Room(room)).or_default()
    }

    pub(crate) fn is_archived(&self, conv: ConversationId) -> bool {
        self.details.get(&conv).is_some_and(|details| details.is_archived)
    }

    /// The other members of a group conversation or an imported one, which is shown under their names.
    ///
    /// `None` for any other room. That includes an unnamed private room, which has a moderator.
    pub(crate) fn group(&self, conv: ConversationId, session: &Session) -> Option<Vec<Author>> {
        if !conv.is_group_conversation() && session.imported.state(conv).is_none() {
            return None;
        }
        self.details.get(&conv)?.group.clone()
    }

    pub(crate) fn section(&self, conv: ConversationId) -> String {
        self.details.get(&conv).map(|details| details.section.clone()).unwrap_or_default()
    }

    /// One of a room's external members, and how many it has.
    pub(crate) fn external_members(&self, conv: ConversationId) -> Option<(Author, u32)> {
        self.details.get(&conv)?.external_members.clone()
    }

    pub(crate) fn added_by(&self, conv: ConversationId) -> Option<Author> {
        self.details.get(&conv)?.added_by.clone()
    }

    /// Replaces a generated name by what the user calls the conversation.
    pub(crate) fn apply_title(&self, conv: ConversationId, name: &mut String, session: &Session) {
        if let Some(others) = self.group(conv, session) {
            *name = group_title(&others);
        } else if conv.is_group_conversation() {
            // Its members are unknown, so it gets a generic title.
            *name = group_title(&[]);
        }
    }

    /// The user's group conversation with exactly these others, whoever started it.
    pub(crate) fn group_with(
        &self,
        nicks: &[String],
        conversations: &Conversations,
    ) -> Option<ConversationId> {
        for (conv, details) in &self.details {
            if conv.is_group_conversation()
                && let Some(others) = &details.group
                && has_exactly(others, nicks)
                && conversations
                    .get(conv)
                    .is_some_and(|conversation| conversation.listed_at.is_some())
            {
                return Some(*conv);
            }
        }
        None
    }

    pub(crate) fn is_favourite(&self, conv: ConversationId, session: &Session) -> bool {
        !self.favourites.shown.is_empty()
            && self.favourites.shown.contains(&room_of(conv, session.me()))
    }

    pub(crate) fn set_favourite(
        &mut self,
        conv: ConversationId,
        is_favourite: bool,
        session: &mut Session,
    ) {
        let room = room_of(conv, session.me());
        self.favourites.set(room, is_favourite);
        let purpose = RequestPurpose::Organise(RoomRequest::Favourite);
        session.request_feature(conv, purpose, &SetFavourite::new(room, is_favourite));
    }

    pub(crate) fn revert_favourites(&mut self) {
        self.favourites.revert();
    }

    pub(crate) fn defaults(&self) -> &[RoomId] {
        &self.defaults.shown
    }

    /// A sort key that puts the default rooms first, in their order.
    pub(crate) fn landing_order(&self, conv: ConversationId) -> usize {
        self.defaults()
            .iter()
            .position(|room| ConversationId::Room(*room) == conv)
            .unwrap_or(usize::MAX)
    }

    pub(crate) fn set_default(&mut self, room: RoomId, is_default: bool, session: &mut Session) {
        self.defaults.set(room, is_default);
        self.submit(room, &SetDefaultRoom::new(room, is_default), session);
    }

    /// Sends one of a form's requests.
    pub(crate) fn submit(&mut self, room: RoomId, request: &impl Feature, session: &mut Session) {
        self.status = RequestStatus::Pending;
        session.request_feature(
            ConversationId::Room(room),
            RequestPurpose::Organise(RoomRequest::Form),
            request,
        );
    }

    /// Handles the response to one of a form's requests. The response to the last of them sets the form's status.
    pub(crate) fn on_form_response(&mut self, failure: Option<&Failure>, session: &Session) {
        if let Some(failure) = failure {
            self.refusals.push(translate(failure));
        }
        self.refusals.dedup();

        let form_request = RequestPurpose::Organise(RoomRequest::Form);
        if session.pending().any(|(_, purpose)| *purpose == form_request) {
            return;
        }

        if self.refusals.is_empty() {
            self.status = RequestStatus::Done;
        } else {
            self.defaults.revert();
            self.status = RequestStatus::Failed(std::mem::take(&mut self.refusals).join("\n"));
        }
    }

    pub(crate) fn render(&self) -> RoomsState {
        RoomsState { status: self.status.clone(), defaults: self.defaults().to_vec() }
    }
}
