//! The value types of registers that have no module of their own in `chat/state`.
//!
//! `kinds.rs` says which register holds each type. The logic for a type is with the feature that
//! uses it. Values are stored with postcard, so the order of fields and variants is part of the
//! disk format. Fields that end in `_ms` are Unix milliseconds.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::types::id::{AccountId, Mid, Origin, RoomId};
use crate::types::push::Subscription;
use crate::types::time::Key;
use crate::types::token::LoginClaims;
use crate::types::vector::Vector;

/// The terms of an invitation link: what it is for, until when, and for whom.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Invitation {
    /// The room to which the link invites, or `None` if it invites to the chat as a whole.
    pub(crate) room: Option<RoomId>,
    /// When the invitation expires.
    pub(crate) until_ms: u64,
    /// The most users who can use the invitation.
    pub(crate) people: u32,
    pub(crate) lets_in: InvitationAudience,
}

/// Whom an invitation admits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum InvitationAudience {
    /// Existing accounts and newcomers. A newcomer can create an account even where guests are
    /// refused.
    Anybody,
    /// Existing accounts only.
    Accounts,
}

/// The user for whom a personal invitation is meant. Such an invitation lets its recipient take
/// over an imported identity. Its register holds this value, followed by an [`Invitation`].
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct Invitee {
    /// The imported identity. This field must stay first, because `ReplicatedState` decodes it
    /// alone to index the invitations.
    pub(crate) identity: AccountId,
    /// The event that had last assigned the identity to an account, or unassigned it, when the
    /// invitation was created. `None` if there was none. Any later assignment ends the invitation.
    pub(crate) assignment: Option<Key>,
    /// The ID of the change that created the invitation. The link's secret is derived from it.
    pub(crate) nonce: Mid,
    /// How many invitations the identity had before this one. Invitations that were created
    /// concurrently have the same number, and only one user can accept any of them.
    pub(crate) round: usize,
}

/// A password reset link. Only a hash of its secret is stored.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct StoredLink {
    /// The keyed hash of the link's secret.
    pub(crate) digest: u128,
    /// The account's name when the link was made. It is part of the secret.
    pub(crate) name: String,
    /// When the link expires, or 0 if it was revoked.
    pub(crate) expires_ms: u64,
    /// The ID of the change that set the password which the link resets. `None` if the account had
    /// no password.
    pub(crate) replaces: Option<Mid>,
    /// The cluster's owner who made the link, or `None` if an operator made it on a server.
    pub(crate) by: Option<AccountId>,
    /// How many owners the cluster had had when the link was made. An owner's link ends when this
    /// count changes, so it stays invalid even if its maker becomes the owner again.
    pub(crate) owners: usize,
}

/// A user's email address.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct StoredAddress {
    pub(crate) address: String,
    /// When the user asked to add the address. The links in emails to it are signed with this time,
    /// so old links stay invalid if the address is removed and added again.
    pub(crate) requested_ms: u64,
}

/// A record of the emails about missed messages that an account was sent, so that no message is
/// mailed twice.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct SentEmails {
    /// When the last email was sent.
    pub(crate) at_ms: u64,
    /// For each log, the key of the newest message that an email has dealt with.
    pub(crate) newest: Vec<Key>,
}

/// An API token, without its secret. Its register holds `None` instead once the token is revoked.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct StoredApiToken {
    /// The label that the user gave the token.
    pub(crate) name: String,
    pub(crate) created_ms: u64,
    /// The login of the session that created the token, or `None` for a guest. The token ends with
    /// that login.
    pub(crate) login: Option<LoginClaims>,
}

/// A device's subscription to push notifications. Its register holds `None` instead once the
/// subscription has ended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct StoredSubscription {
    pub(crate) subscription: Subscription,
    /// The login of the session that subscribed, or `None` for a guest.
    pub(crate) login: Option<LoginClaims>,
}

/// A record that a code of an account's second factor was entered, which keeps the code from being
/// used again.
///
/// An account has one such register for the latest one-time code from its authenticator app, and
/// one for each used recovery code. A further one records wrong codes, so that the user can be
/// warned.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct CodeUse {
    /// The ID of the change that set up the second factor. Records of an earlier setup are ignored.
    pub(crate) enrolment: Mid,
    /// The TOTP time step of a one-time code. The codes of this and all earlier steps are used up.
    /// It is 0 for recovery codes and wrong codes.
    pub(crate) step: u64,
    /// The ID of the login attempt that entered the code. A prompt retry of that attempt can use
    /// the code again.
    pub(crate) attempt: Mid,
    /// When the code was entered.
    pub(crate) at_ms: u64,
}

/// How far a user of a gateway, such as IRC, has got. The servers store this because such clients
/// keep no state.
///
/// A position is either a *read time*, up to which the user has read one conversation, or the
/// cursor of one device. A read time uses only `time_ms`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
pub(crate) struct Position {
    /// The read time, or when the cursor was saved.
    pub(crate) time_ms: u64,
    /// The events that the cursor covers, apart from the old logs that `floor` stands for.
    pub(crate) events: Vector,
    /// Keeps the cursor short. A log that began before this origin and is missing from `events`
    /// counts as completely covered.
    pub(crate) floor: Origin,
}

/// The creation of a room that a user has made private.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct PrivateCreation {
    /// The creating event. Its content follows, because the event is erased if an earlier competing
    /// creation has no mark.
    pub(crate) created: Key,
    pub(crate) creator: AccountId,
    pub(crate) name: String,
    /// This creation, and those that the user's server had already merged with it.
    pub(crate) accepted: BTreeSet<Origin>,
    /// Whether a user who knew of a competing creation has made the room public again.
    pub(crate) is_reopened: bool,
    /// Whether the room is being deleted. The record then yields to any that was made without
    /// knowing of that, so that the deletion doesn't take another private room with it.
    pub(crate) is_deleted: bool,
}
