//! Why a request about the account or the cluster was sent.

use chatty_protocol::event::Rank;
use chatty_protocol::id::RoomId;
use chatty_protocol::session::Participant;
use chatty_protocol::types::secret::Secret;

use crate::model::ConversationId;

/// What to reload after a request succeeds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Refresh {
    Nothing,
    Account,
    People,
    Rooms,
    /// The rooms, of which this one was deleted.
    RoomsWithout(RoomId),
    Invitations,
    Credentials(Option<RoomId>),
    Identities,
    /// The identities, once all of a mailing's requests are done.
    Mailing,
    Restrictions(RoomId),
    Settings,
}

/// What to do with the room list, which arrives in chunks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ClusterRoomAction {
    /// List them all.
    List,
    /// Make this user a moderator of the named room.
    Appoint(Participant, String),
    /// Delete the named room.
    Delete(String),
}

/// A room that is being created.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct NewRoom {
    pub(crate) name: String,
    /// The active conversation and its draft at the time of the request.
    pub(crate) origin: (Option<ConversationId>, String),
}

/// A command about a user or an account.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AccountCommand {
    /// One step of a password change: the current password, then the new one twice. `None` shows
    /// instructions.
    Password(Option<Secret>),
    /// List the devices that are logged in.
    Devices,
    /// Log out this device, or list the devices if empty.
    LogOut(String),
    /// Show who a user is and where they are connected.
    Whois(String),
    /// End a user's suspension.
    Unsuspend(String),
    /// Make a link with which a user sets a new password.
    ResetPassword(String),
    /// Release the name of a guest who does not return.
    FreeName(String),
    /// Appoint a moderator for the active or named room, if it has none left.
    Appoint(String, Option<String>),
    /// Set a user's cluster role: owner, inviter or neither.
    ClusterRole(String, Rank),
    /// Delete an account.
    Delete(Deletion),
    /// Finish a login with a second factor's code. `None` shows instructions.
    Verify(Option<Secret>),
    /// Look up the device that shows this code, or approve it with `yes`.
    Approve(String),
}

/// A request to delete an account.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Deletion {
    /// Whose account, or `None` for the user's own.
    pub nick: Option<String>,
    /// Whether its messages and reactions are deleted too.
    pub messages: bool,
}
