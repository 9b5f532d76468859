//! Revoking invitations, so that their links admit nobody else.
//!
//! A user names an invitation by its ID or its link, or revokes all invitations in their list.
//! Clients turn what the user typed into a request with [`RevokeInvitations::parse`].

use std::str::FromStr;

use chatty_derive::request;
use serde::{Deserialize, Serialize};

use super::SECRET_BYTES;
use super::list::InvitationId;
use crate::text;
use crate::types::secret::Secret;
use crate::types::secret_link::{LinkPurpose, parts};
use crate::types::translatable::Text;

/// Revokes one or all of the invitations that [`ListInvitations`](super::ListInvitations) would
/// show to the user.
#[request(31, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum RevokeInvitations {
    /// Revokes the invitation with this ID.
    Id(InvitationId),
    /// Revokes the invitation whose link has this secret.
    Link(Secret),
    /// Revokes all invitations that were created until now, including those that this server has
    /// not received yet.
    All,
}

const ONE_REVOKED: &str = "Invitation revoked. People who have already joined stay.";
const ALL_REVOKED: &str =
    "All invitations in your list are revoked. People who have already joined stay.";

impl RevokeInvitations {
    /// The sentence to show to the user once the request has succeeded.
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

/// Like [`RevokeInvitations::parse`], but the error is in English.
impl FromStr for RevokeInvitations {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        Ok(Self::parse(text)?)
    }
}

impl RevokeInvitations {
    /// Reads what a user typed or pasted: an ID, a link, the secret at the end of a link, or `all`.
    /// The error tells the user what to enter instead.
    pub fn parse(text: &str) -> Result<Self, Text> {
        let text = text.trim();
        if text.eq_ignore_ascii_case("all") {
            return Ok(Self::All);
        }
        if let Ok(id) = text.parse::<InvitationId>() {
            return Ok(Self::Id(id));
        }

        // `parts` splits a link into its base URL, its purpose and its secret.
        let secret = match parts(text) {
            Some((_, LinkPurpose::Own, _)) => {
                return Err(text!(
                    "revoke-owner-link",
                    "This is an owner's link. To cancel it, open a newer one from \
                            `chatty-server owner`."
                ));
            }
            Some((_, _, secret)) => secret,
            // The text is not a link, but may be a secret by itself.
            None => Secret::new(text),
        };

        let is_invitation_secret = secret.bytes().is_some_and(|bytes| bytes.len() == SECRET_BYTES);
        if is_invitation_secret {
            return Ok(Self::Link(secret));
        }

        Err(text!(
            "revoke-not-an-invitation",
            "That is not an invitation. Use an ID from the list, or paste the whole link."
        ))
    }
}
