//! Builds the preview of a link: whether it works, who made it, and where it leads. The holder of
//! the link sees the preview before they use it. A preview does not count as a use.
//!
//! There are three kinds of link: an ordinary invitation, a personal invitation, which hands over
//! an imported identity, and an *owner's link*, which makes its user the cluster's owner.

use serde::Serialize;

use super::IdentityOffer;
use super::validity::{StoredInvitation, Validator};
use crate::chat::features::admin::{chat_name, owner};
use crate::chat::features::invite;
use crate::chat::features::invite::claim::identity_offer;
use crate::chat::state::profiles::ProfileField;
use crate::chat::{Chat, access};
use crate::config::Config;
use crate::types::secret::Secret;
use crate::types::secret_link::OwnerPass;

/// The preview of an invitation or an owner's link. Only a valid link reveals anything about the
/// chat.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(tag = "status", rename_all = "snake_case")]
#[non_exhaustive]
pub enum LinkPreview {
    /// An ordinary invitation or an owner's link that can be used.
    Valid {
        /// The chat's name, if it has one.
        chat: Option<String>,
        /// The nickname of the invitation's creator. An owner's link has none.
        creator: Option<String>,
        /// The name of the invitation's room, if that room is public and listed.
        room: Option<String>,
        /// Whether the link admits people who have no account, even where guests are not allowed.
        admits_newcomers: bool,
    },
    /// A personal invitation that can be used.
    #[serde(rename = "valid")]
    Personal {
        /// The chat's name, if it has one.
        chat: Option<String>,
        /// The owner's nickname.
        creator: Option<String>,
        /// Always `None`, because a personal invitation leads to no single room.
        room: Option<String>,
        /// Whether the link can still admit a person who has no account. It does so only once.
        admits_newcomers: bool,
        /// The imported identity that the link's user can take over.
        identity: IdentityOffer,
    },
    /// The link has expired.
    Expired,
    /// The link has no uses left.
    UsedUp,
    /// The invitation was revoked, or its creator lost the permission to invite.
    Revoked,
    /// This server does not know the link. A server that is unreachable at the moment may know it.
    Unknown,
}

impl LinkPreview {
    /// The full name in the profile of the invitation's creator. `self` must be the preview of the
    /// link with this `secret`.
    ///
    /// Returns `None` if the link is not a valid invitation, if its creator has set no full name,
    /// or if that name could be mistaken for another user's.
    pub(crate) fn creator_name(
        &self,
        chat: &Chat,
        config: &Config,
        secret: &Secret,
    ) -> Option<String> {
        if !matches!(self, Self::Valid { .. } | Self::Personal { .. }) {
            return None;
        }

        let creator = find_invitation(chat, config, secret)?.creator;
        let full_name = chat.state.profile_field(creator, ProfileField::Name);
        if full_name.is_empty() || chat.state.has_namesake(creator, &full_name) {
            return None;
        }
        Some(full_name)
    }

    /// The preview of the link with this secret.
    pub(crate) fn of(chat: &Chat, config: &Config, now_ms: u64, secret: &Secret) -> Self {
        // An owner's link is not stored. Its secret is a signed pass that any server can verify.
        if let Some(pass) = OwnerPass::open(secret, &config.token_key, config.me.cluster) {
            return Self::of_owner_link(chat, now_ms, pass);
        }

        match find_invitation(chat, config, secret) {
            Some(stored) => Self::of_invitation(chat, now_ms, &stored),
            None => Self::Unknown,
        }
    }

    fn of_owner_link(chat: &Chat, now_ms: u64, pass: OwnerPass) -> Self {
        if owner::is_redeemed(&chat.state, pass) {
            return Self::UsedUp;
        }
        if !pass.is_valid(now_ms) {
            return Self::Expired;
        }

        Self::Valid {
            chat: chat_name::name(&chat.state),
            creator: None,
            room: None,
            admits_newcomers: true,
        }
    }

    fn of_invitation(chat: &Chat, now_ms: u64, stored: &StoredInvitation) -> Self {
        let state = &chat.state;
        let terms = stored.terms;
        let validator = Validator::new(state, now_ms);
        if stored.is_claimed(state) {
            return Self::UsedUp;
        }
        if terms.until_ms <= now_ms {
            return Self::Expired;
        }
        if validator.check_for_accounts(stored.id).is_err() {
            return Self::Revoked;
        }

        // The invitation has not expired, so only the number of uses can fail this check.
        let has_uses_left = terms.check(now_ms, chat.invitations.uses(stored.id)).is_ok();

        // A personal invitation stays valid without uses left, until its identity is claimed.
        if let Some(invitee) = stored.invitee
            && let Some(identity) = identity_offer(state, invitee.identity)
        {
            return Self::Personal {
                chat: chat_name::name(state),
                creator: state.nick(stored.creator),
                room: None,
                admits_newcomers: has_uses_left,
                identity,
            };
        }
        if !has_uses_left {
            return Self::UsedUp;
        }

        let public_room = terms.room.filter(|room| access::is_public(state, *room));
        Self::Valid {
            chat: chat_name::name(state),
            creator: state.nick(stored.creator),
            room: public_room.and_then(|room| state.name(room)).map(str::to_owned),
            admits_newcomers: validator.admits_newcomers(stored),
        }
    }
}

/// The ordinary or personal invitation with this secret, if this server has it.
fn find_invitation(chat: &Chat, config: &Config, secret: &Secret) -> Option<StoredInvitation> {
    let id = invite::id(secret, &config.token_key).ok()?;
    StoredInvitation::find(&chat.state, id)
}
