//! Revoking invitations.

use std::str::FromStr;

use chatty_derive::request;
use serde::{Deserialize, Serialize};

use super::SECRET_BYTES;
use super::list::InvitationId;
use crate::text;
use crate::types::secret::Secret;
use crate::types::secret_link::{LinkPurpose, parts};
use crate::types::translatable::Text;

/// Revokes invitations that [`ListInvitations`](super::ListInvitations) would show to the user.
#[request(31, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum RevokeInvitations {
    /// The one with this ID.
    Id(InvitationId),
    /// The one whose link has this secret.
    Link(Secret),
    /// All that were created until now, including those that this server has not received yet.
    All,
}

const ONE_REVOKED: &str = "Invitation revoked. People who have already joined stay.";
const ALL_REVOKED: &str =
    "All invitations in your list are revoked. People who have already joined stay.";

impl RevokeInvitations {
    /// What to show the user when it is done.
    pub const fn confirmation(&self) -> &'static str {
        if matches!(self, Self::All) { ALL_REVOKED } else { ONE_REVOKED }
    }

    /// The translatable form of [`Self::confirmation`].
    pub fn confirmation_text(&self) -> Text {
        match self {
            Self::Id(_) | Self::Link(_) => text!("invitation-revoked-done", ONE_REVOKED),
            Self::All => text!("invitations-revoked-done", ALL_REVOKED),
        }
    }
}

/// Reads what a user typed or pasted: an ID, a link, the secret at the end of a link, or `all`.
impl FromStr for RevokeInvitations {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        Ok(Self::parse(text)?)
    }
}

impl RevokeInvitations {
    /// Like [`FromStr`], with an error that can be translated.
    pub fn parse(text: &str) -> Result<Self, Text> {
        let text = text.trim();
        if text.eq_ignore_ascii_case("all") {
            return Ok(Self::All);
        }
        if let Ok(id) = text.parse() {
            return Ok(Self::Id(id));
        }

        let secret = match parts(text) {
            Some((_, LinkPurpose::Own, _)) => {
                return Err(text!(
                    "revoke-owner-link",
                    "This is an owner's link. To cancel it, open a newer one from \
                            `chatty-server owner`."
                ));
            }
            Some((_, _, secret)) => secret,
            None => Secret::new(text),
        };
        if secret.bytes().is_some_and(|bytes| bytes.len() == SECRET_BYTES) {
            return Ok(Self::Link(secret));
        }

        Err(text!(
            "revoke-not-an-invitation",
            "That is not an invitation. Use an ID from the list, or paste the whole link."
        ))
    }
}
