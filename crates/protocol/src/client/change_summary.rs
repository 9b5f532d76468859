//! Summarises a change: a request that modifies something, such as a ban or an edit.
//!
//! The client keeps a summary of each change that is not replicated yet (see `changes.rs`). The
//! summary describes the change to the user if it is lost. It also says which messages rely on the
//! change, as messages sent after a ban rely on the banned user not reading them.

use super::request::{ClientRequest, OutgoingRequest};
use super::rooms::Rooms;
use crate::features::Feature;
use crate::features::account::api_tokens::RevokeApiToken;
use crate::features::account::delete::DeleteAccount;
use crate::features::account::devices::RevokeDevice;
use crate::features::account::password::ChangePassword;
use crate::features::admin::appoint::Appoint;
use crate::features::admin::external::SetExternal;
use crate::features::admin::suspend::{Suspend, Term};
use crate::features::durability::Dependents;
use crate::features::invite::revoke::RevokeInvitations;
use crate::features::moderation::admit::AdmitUser;
use crate::features::moderation::ban::{Ban, BanAction};
use crate::features::moderation::quiet::SetReadOnly;
use crate::features::moderation::transfer::TransferRoom;
use crate::features::profiles::update::UpdateProfile;
use crate::features::room::add::AddMember;
use crate::features::room::flags::SetArchived;
use crate::features::room::modes::SetRoomMode;
use crate::features::room::naming::{DeleteRoom, RenameRoom};
use crate::features::room::policy::{Door, SetRoom};
use crate::features::room::webhooks::RevokeWebhook;
use crate::features::timeline::annotations::{DeleteMessage, EditMessage, React};
use crate::features::timeline::pins::Pin;
use crate::features::timeline::plans::{ScheduleMessage, SetReminder};
use crate::features::timeline::polls::Vote;
use crate::features::user_ref::UserRef;
use crate::text;
use crate::types::id::RoomId;
use crate::types::translatable::Text;

/// The kind of a change. [`ChangeSummary::text`] has the words for each kind.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Subject {
    Ban,
    LiftedBan,
    Kick,
    Suspension,
    LiftedSuspension,
    Revocation,
    Account,
    Profile,
    Role,
    Membership,
    Privacy,
    Settings,
    Topic,
    Pin,
    Plan,
    Vote,
    Edit,
    Deletion,
    Reaction,
    Other,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct ChangeSummary {
    subject: Subject,
    room: Option<RoomId>,
    /// The nickname of the affected user, if the request has it.
    user: Option<String>,
    /// Whether the change may stop someone from reading.
    restricts: bool,
}

impl ChangeSummary {
    pub(super) const OTHER: Self = Self::new(Subject::Other, None);

    const fn new(subject: Subject, room: Option<RoomId>) -> Self {
        Self { subject, room, user: None, restricts: false }
    }

    const fn restriction(subject: Subject, room: Option<RoomId>) -> Self {
        Self { subject, room, user: None, restricts: true }
    }

    fn about(self, nick: &str) -> Self {
        Self { user: Some(nick.to_owned()), ..self }
    }

    pub(super) fn of(request: &OutgoingRequest, rooms: &Rooms) -> Self {
        match request.as_legacy() {
            Some(legacy) => Self::of_legacy(legacy, rooms),
            None => Self::of_room_feature(request, rooms)
                .or_else(|| Self::of_other_feature(request))
                .unwrap_or(Self::OTHER),
        }
    }

    /// Summarises a request from the first release, which predates feature requests.
    fn of_legacy(request: &ClientRequest, rooms: &Rooms) -> Self {
        let id_of = |name: &str| Some(rooms.id_of(name));
        match request {
            ClientRequest::Kick { room, nick, .. } => {
                Self::restriction(Subject::Kick, id_of(room)).about(nick)
            }
            ClientRequest::Role { room, nick, .. } => {
                Self::new(Subject::Role, id_of(room)).about(nick)
            }
            ClientRequest::Topic { room, .. } => Self::new(Subject::Topic, id_of(room)),
            ClientRequest::Keep { room, .. } => Self::new(Subject::Settings, id_of(room)),
            ClientRequest::Open { room, .. } | ClientRequest::Close { room, .. } => {
                Self::new(Subject::Membership, id_of(room))
            }
            ClientRequest::Nick { .. } => Self::new(Subject::Profile, None),
            _ => Self::OTHER,
        }
    }

    fn of_room_feature(request: &OutgoingRequest, rooms: &Rooms) -> Option<Self> {
        if let Some(Ban { room, whom, sentence }) = decode(request) {
            let summary = match sentence {
                BanAction::Banned { .. } => Self::restriction(Subject::Ban, Some(room)),
                BanAction::Lifted => Self::new(Subject::LiftedBan, Some(room)),
            };
            return Some(match whom {
                UserRef::Nick(nick) => summary.about(&nick),
                UserRef::Account(_) => summary,
            });
        }
        if let Some(SetRoom { room, door, .. }) = decode(request) {
            return Some(match door {
                Some(Door::Invited) => Self::restriction(Subject::Privacy, Some(room)),
                _ => Self::new(Subject::Settings, Some(room)),
            });
        }
        if let Some(SetRoomMode { mut room, .. }) = decode(request) {
            let room = rooms.resolve(&mut room).unwrap_or_else(|| rooms.id_of(&room));
            return Some(Self::restriction(Subject::Settings, Some(room)));
        }

        if let Some(EditMessage { message, .. }) = decode(request) {
            return Some(Self::new(Subject::Edit, Some(message.room)));
        }
        if let Some(DeleteMessage { message }) = decode(request) {
            return Some(Self::new(Subject::Deletion, Some(message.room)));
        }
        if let Some(React { message, .. }) = decode(request) {
            return Some(Self::new(Subject::Reaction, Some(message.room)));
        }

        let (number, payload) = number_and_payload(request)?;
        let subject = match number {
            RenameRoom::NUMBER | DeleteRoom::NUMBER | SetArchived::NUMBER => Subject::Settings,
            Appoint::NUMBER | TransferRoom::NUMBER | SetReadOnly::NUMBER => Subject::Role,
            AddMember::NUMBER | AdmitUser::NUMBER => Subject::Membership,
            Pin::NUMBER => Subject::Pin,
            _ => return None,
        };

        // The first field of each of these requests is its room, so only that is decoded.
        let room: Option<RoomId> = postcard::from_bytes(payload).ok();
        Some(Self::new(subject, room))
    }

    fn of_other_feature(request: &OutgoingRequest) -> Option<Self> {
        if let Some(Suspend { term, .. }) = decode(request) {
            return Some(match term {
                Term::Over => Self::new(Subject::LiftedSuspension, None),
                Term::Until(_) | Term::ForGood => Self::restriction(Subject::Suspension, None),
            });
        }

        let (number, _) = number_and_payload(request)?;
        Some(match number {
            RevokeDevice::NUMBER | RevokeApiToken::NUMBER => {
                Self::restriction(Subject::Revocation, None)
            }
            RevokeWebhook::NUMBER | RevokeInvitations::NUMBER => {
                Self::new(Subject::Revocation, None)
            }
            ChangePassword::NUMBER | DeleteAccount::NUMBER | SetExternal::NUMBER => {
                Self::restriction(Subject::Account, None)
            }
            UpdateProfile::NUMBER => Self::new(Subject::Profile, None),
            ScheduleMessage::NUMBER | SetReminder::NUMBER => Self::new(Subject::Plan, None),
            Vote::NUMBER => Self::new(Subject::Vote, None),
            _ => return None,
        })
    }

    /// Estimates which messages rely on the change. A server of the current version reports them
    /// itself, and more precisely.
    pub(super) fn dependents(&self) -> Dependents {
        if !self.restricts {
            return Dependents::None;
        }
        match self.room {
            Some(room) => Dependents::Room(room),
            None => Dependents::All,
        }
    }

    /// Describes the change to the user, for example as "a ban in #lobby (bob)".
    pub(super) fn text(&self, rooms: &Rooms) -> Text {
        let change = match self.subject {
            Subject::Ban => text!("change-ban", "a ban"),
            Subject::LiftedBan => text!("change-lifted-ban", "the lifting of a ban"),
            Subject::Kick => text!("change-kick", "the removal of a member"),
            Subject::Suspension => text!("change-suspension", "a suspension"),
            Subject::LiftedSuspension => {
                text!("change-lifted-suspension", "the lifting of a suspension")
            }
            Subject::Revocation => {
                text!("change-revocation", "the revocation of a login, a token or a link")
            }
            Subject::Account => text!("change-account", "a change to an account or its password"),
            Subject::Profile => text!("change-profile", "a change to your name or profile"),
            Subject::Role => text!("change-role", "a change to a member's role"),
            Subject::Membership => {
                text!("change-membership", "joining, leaving or adding a member")
            }
            Subject::Privacy => text!("change-privacy", "the change to a private room"),
            Subject::Settings => text!("change-settings", "a change to the settings"),
            Subject::Topic => text!("change-topic", "a new topic"),
            Subject::Pin => text!("change-pin", "a change to the pinned messages"),
            Subject::Plan => text!("change-plan", "a scheduled message or a reminder"),
            Subject::Vote => text!("change-vote", "a vote"),
            Subject::Edit => text!("change-edit", "an edit of a message"),
            Subject::Deletion => text!("change-deletion", "the deletion of a message"),
            Subject::Reaction => text!("change-reaction", "a reaction"),
            Subject::Other => text!("change-other", "another change of yours"),
        };

        let change = match self.room.and_then(|room| rooms.known_name(room)) {
            Some(room) => text!("change-in-room", "{change} in #{room}", change, room),
            None => change,
        };
        match self.user.as_deref() {
            Some(nick) => text!("change-of-user", "{change} ({nick})", change, nick),
            None => change,
        }
    }
}

/// Returns `None` unless this is a feature request.
fn number_and_payload(request: &OutgoingRequest) -> Option<(u16, &[u8])> {
    match request {
        OutgoingRequest::Feature { number, payload, .. } => Some((*number, payload)),
        OutgoingRequest::Query(_) | OutgoingRequest::Change(..) => None,
    }
}

/// Decodes the request if it is an `F`.
fn decode<F: Feature>(request: &OutgoingRequest) -> Option<F> {
    let (number, payload) = number_and_payload(request)?;
    if number != F::NUMBER {
        return None;
    }
    postcard::from_bytes(payload).ok()
}
