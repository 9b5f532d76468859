//! The values of the registers that only features read.

use serde::{Deserialize, Serialize};

use crate::types::id::{AccountId, Mid, Origin, RoomId};
use crate::types::push::Subscription;
use crate::types::time::Key;
use crate::types::token::LoginClaims;
use crate::types::vector::Vector;

/// An invitation as stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Invitation {
    pub(crate) room: Option<RoomId>,
    pub(crate) until_ms: u64,
    pub(crate) people: u32,
    pub(crate) lets_in: InvitationAudience,
}

/// Whom an invitation admits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum InvitationAudience {
    /// Also users without an account, on listeners that refuse guests.
    Anybody,
    /// Existing accounts only.
    Accounts,
}

/// What a personal invitation stores before the value of an ordinary one.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct Invitee {
    /// `ReplicatedState` reads this first field for its index.
    pub(crate) identity: AccountId,
    /// The identity's last assignment at that time.
    pub(crate) assignment: Option<Key>,
    /// The change that created the invitation.
    pub(crate) nonce: Mid,
    /// How many invitations the identity had before. Those that were created concurrently share one claim.
    pub(crate) round: usize,
}

/// A link as it is stored.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct StoredLink {
    /// The keyed hash of the secret.
    pub(crate) digest: u128,
    pub(crate) name: String,
    pub(crate) expires_ms: u64,
    /// The password that it replaces, or `None` for a guest.
    pub(crate) replaces: Option<Mid>,
    /// The owner who made it, or `None` for an operator.
    pub(crate) by: Option<AccountId>,
    /// How many owners the cluster has had. Comparing this keeps the link dead if its maker becomes owner again.
    pub(crate) owners: usize,
}

/// An email address.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct StoredAddress {
    pub(crate) address: String,
    /// It keeps the links to an address dead if that is removed and added again.
    pub(crate) requested_ms: u64,
}

/// The emails about missed messages that an account was sent.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct SentEmails {
    /// When the last one was sent.
    pub(crate) at_ms: u64,
    /// The newest of their messages in each log.
    pub(crate) newest: Vec<Key>,
}

/// The value of a token's register, which holds `None` once the token is revoked.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct StoredApiToken {
    pub(crate) name: String,
    pub(crate) created_ms: u64,
    /// The login of the session that created it, or `None` for a guest.
    pub(crate) login: Option<LoginClaims>,
}

/// The value of a subscription's register, which holds `None` once the subscription has ended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct StoredSubscription {
    pub(crate) subscription: Subscription,
    /// The login of the session that subscribed, or `None` for a guest.
    pub(crate) login: Option<LoginClaims>,
}

/// The record of a used code. The last one-time code has the subkey [`CURRENT`], and recovery codes the following ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct CodeUse {
    pub(crate) enrolment: Mid,
    /// The time step of a one-time code. Codes up to it are used up.
    pub(crate) step: u64,
    /// The login that used it.
    pub(crate) attempt: Mid,
    pub(crate) at_ms: u64,
}

/// A read time or a cursor.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
pub(crate) struct Position {
    /// The read time, or when the cursor was saved, in Unix milliseconds.
    pub(crate) time_ms: u64,
    /// The events that a cursor covers.
    pub(crate) events: Vector,
    /// A cursor also covers the logs that began before this one and are not in `events`.
    pub(crate) floor: Origin,
}
