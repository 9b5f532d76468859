//! What the holder of a link is shown before using it. Looking at a link does not count as a use.

use serde::Serialize;

use super::IdentityOffer;
use super::validity::{StoredInvitation, Validator};
use crate::chat::features::admin::{chat_name, owner};
use crate::chat::features::invite::claim::identity_offer;
use crate::chat::registers::values::InvitationAudience;
use crate::chat::state::profiles::ProfileField;
use crate::chat::{Chat, access};
use crate::config::Config;
use crate::types::secret::Secret;
use crate::types::secret_link::OwnerPass;

/// The state of an invitation or an owner's link. Only a valid link reveals anything about the chat.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(tag = "status", rename_all = "snake_case")]
#[non_exhaustive]
pub enum LinkPreview {
    /// It can be used.
    Valid {
        /// The chat's name, if it has one.
        chat: Option<String>,
        /// The nickname of the invitation's creator. An owner's link has none.
        creator: Option<String>,
        /// The name of its room, if that is public and listed.
        room: Option<String>,
        /// Whether it admits people without an account where guests are not allowed.
        admits_newcomers: bool,
    },
    /// It can be used, and carries an imported identity.
    #[serde(rename = "valid")]
    Personal {
        /// The chat's name, if it has one.
        chat: Option<String>,
        /// The owner's nickname.
        creator: Option<String>,
        /// Always `None`, because it leads to no single room.
        room: Option<String>,
        /// Whether it has not admitted its one newcomer yet.
        admits_newcomers: bool,
        /// Whom it is for.
        identity: IdentityOffer,
    },
    /// Its time is over.
    Expired,
    /// As many people as it was for have used it.
    UsedUp,
    /// It was revoked, or its creator lost the permission to invite.
    Revoked,
    /// This server does not know it. A server that it cannot reach may.
    Unknown,
}

impl LinkPreview {
    /// The full name of the creator whose nickname this preview of the link has.
    pub(crate) fn creator_name(
        &self,
        chat: &Chat,
        config: &Config,
        secret: &Secret,
    ) -> Option<String> {
        if !matches!(self, Self::Valid { .. } | Self::Personal { .. }) {
            return None;
        }
        let stored =
            StoredInvitation::find(&chat.state, super::id(secret, &config.token_key).ok()?)?;
        let name = chat.state.profile_field(stored.creator, ProfileField::Name);
        (!name.is_empty() && !chat.state.has_namesake(stored.creator, &name)).then_some(name)
    }

    pub(crate) fn of(chat: &Chat, config: &Config, now_ms: u64, secret: &Secret) -> Self {
        let state = &chat.state;
        let key = &config.token_key;
        let name = chat_name::name(state);
        if let Some(pass) = OwnerPass::open(secret, key, config.me.cluster) {
            return if owner::is_redeemed(state, pass) {
                Self::UsedUp
            } else if pass.is_valid(now_ms) {
                Self::Valid { chat: name, creator: None, room: None, admits_newcomers: true }
            } else {
                Self::Expired
            };
        }

        let Some(stored) =
            super::id(secret, key).ok().and_then(|id| StoredInvitation::find(state, id))
        else {
            return Self::Unknown;
        };

        let terms = stored.terms;
        let validator = Validator::new(state, now_ms);
        if stored.is_claimed(state) {
            return Self::UsedUp;
        }
        if terms.until_ms <= now_ms {
            return Self::Expired;
        }
        if validator.check(stored.id, InvitationAudience::Accounts).is_err() {
            return Self::Revoked;
        }

        let admits_newcomers = terms.check(now_ms, chat.invitations.uses(stored.id)).is_ok();
        if let Some(identity) =
            stored.invitee.and_then(|invitee| identity_offer(state, invitee.identity))
        {
            let creator = state.nick(stored.creator);
            return Self::Personal { chat: name, creator, room: None, admits_newcomers, identity };
        }
        if !admits_newcomers {
            return Self::UsedUp;
        }

        let public_room = terms.room.filter(|room| access::is_public(state, *room));
        Self::Valid {
            chat: name,
            creator: state.nick(stored.creator),
            room: public_room.and_then(|room| state.name(room)).map(str::to_owned),
            admits_newcomers: validator.admits_newcomers(&stored),
        }
    }
}
