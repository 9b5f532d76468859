//! The `/accept` command, which accepts an invitation.
//!
//! A personal invitation also offers an *identity*: a person from an imported chat, with their
//! rooms and direct messages. The user claims that identity for their account with `/accept yes`.

use chatty_protocol::features::invite::{ClaimIdentity, IdentityOffer, UseInvitation};
use chatty_protocol::types::secret::Secret;

use crate::model::{ConversationId, OfferedIdentity};
use crate::requests::RequestPurpose;
use crate::session::Session;
use crate::tr;

/// What `/accept` takes in place of a link, to confirm the offer.
pub(super) const CONFIRMATION: &str = "yes";

/// The identity that waits for the user's confirmation.
#[derive(Clone, Debug, Default)]
pub(crate) struct IdentityClaim {
    /// An offer that has just arrived. The response that follows it says which link it belongs to.
    received: Option<IdentityOffer>,
    /// The offer that the user can confirm, with the secret of its link.
    offered: Option<(Secret, IdentityOffer)>,
}

pub(super) fn accept(conv: ConversationId, secret: Secret, session: &mut Session) {
    session.request_feature(
        conv,
        RequestPurpose::Accept(secret.clone()),
        &UseInvitation { secret },
    );
}

impl IdentityClaim {
    pub(crate) fn on_offer(&mut self, offer: IdentityOffer) {
        self.received = Some(offer);
    }

    /// Handles the response to a link without a room, and returns what to tell the user.
    pub(crate) fn on_accepted(&mut self, secret: Secret) -> String {
        let Some(offer) = self.received.take() else {
            return tr!("view-invitation-accepted", "Invitation accepted.");
        };

        let name = offer.label();
        self.offered = Some((secret, offer));
        tr!(
            "view-identity-offered",
            "This invitation is for {name}. To give their rooms and direct messages to this account, type /accept yes",
            name
        )
    }

    /// The request that claims the offered identity, if there is one.
    pub(super) fn request(&self) -> Option<ClaimIdentity> {
        self.offered.as_ref().map(|(secret, _)| ClaimIdentity::new(secret.clone()))
    }

    /// Executes `/accept yes`.
    pub(super) fn confirm(
        &mut self,
        conv: ConversationId,
        session: &mut Session,
    ) -> Result<(), String> {
        let (secret, offer) = self.offered.take().ok_or_else(no_offer)?;
        let done = tr!(
            "view-identity-claimed",
            "You now have the rooms and messages of {name}.",
            name = offer.label()
        );
        session.request_feature(conv, RequestPurpose::Done(done), &ClaimIdentity::new(secret));
        Ok(())
    }

    pub(crate) fn render(&self) -> Option<OfferedIdentity> {
        let (_, offer) = self.offered.as_ref()?;
        let IdentityOffer { nick, full_name, public_rooms, private_rooms, .. } = offer.clone();
        Some(OfferedIdentity { nick, full_name, public_rooms, private_rooms })
    }
}

pub(super) fn no_offer() -> String {
    tr!("view-no-identity-offer", "There is nothing to confirm. Use /accept LINK first.")
}
