//! Admission to the cluster: listener policy, invitations and suspensions.
//!
//! Each listener either admits or refuses users without an account. Where it refuses them, the
//! client presents an invitation before the attach. An owner link is presented the same way,
//! because someone has to be first.
//!
//! An invitation counts as used as soon as the account is created, and that is persisted before the
//! welcome. A client that disconnects in between has therefore used it. If the use were written at
//! the welcome, a server crashing just then would admit one user too many, whom the other servers
//! would count later. The use is not refunded either, or a client could create unlimited accounts
//! with a single-use link by disconnecting each time.

use chatty_protocol::features::Feature as _;
use chatty_protocol::features::admin::external::External;
use chatty_protocol::features::invite::UseInvitation;

use crate::chat::author::Author;
use crate::chat::features::admin::owner;
use crate::chat::features::invite;
use crate::chat::features::invite::Validator;
use crate::chat::registers::values::{Invitation, InvitationAudience};
use crate::chat::sessions::auth::address_bans::is_identifying;
use crate::chat::sessions::request::refuse::{RequestRejection, SESSION, refusal};
use crate::chat::state::Refusal;
use crate::chat::{Chat, registers};
use crate::io::{ClientSource, GuestPolicy};
use crate::node::Node;
use crate::node::setting_table::GUESTS;
use crate::text;
use crate::types::id::SessionId;
use crate::types::secret::Secret;
use crate::types::secret_link::OwnerPass;
use crate::types::time::Now;
use crate::types::token::AddressHash;
use crate::wire::session::{Attach, ErrorReason, RawRequest};

/// What is known about a client before it identifies itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct ClientAdmission {
    guests: GuestPolicy,
    /// The client's address, used to throttle password attempts.
    pub(crate) from: AddressHash,
    /// The same address, unless it is a shared one.
    pub(crate) identifying_address: Option<AddressHash>,
    /// The link that the client presented, until it is redeemed.
    presented_link: Option<PresentedLink>,
}

/// The link presented by a user without an account.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum PresentedLink {
    Invitation(u128),
    Pass(OwnerPass),
}

impl PresentedLink {
    fn read(secret: &Secret, node: &Node) -> Option<Self> {
        let key = &node.config.token_key;
        if let Some(pass) = OwnerPass::open(secret, key, node.config.me.cluster) {
            return Some(Self::Pass(pass));
        }
        invite::id(secret, key).ok().map(Self::Invitation)
    }
}

/// Whether this request presents an invitation before the attach.
pub(crate) fn is_invitation(feature_request: &RawRequest) -> bool {
    feature_request.number == UseInvitation::NUMBER
}

fn session_refusal(cause: Refusal) -> RequestRejection {
    let (code, reason) = cause;
    refusal(SESSION, code, reason)
}

impl Chat {
    /// Records a client's address and its listener's guest policy.
    pub(crate) fn on_connected(&mut self, node: &Node, id: SessionId, source: ClientSource) {
        let hash = |from| node.config.token_key.address(from);
        let from = source.from.map(hash);
        let identifying_address = source.from.filter(|from| is_identifying(*from)).map(hash);
        if let Some(session) = self.sessions.all.get_mut(&id) {
            let from = from.unwrap_or_default();
            session.client.admission = ClientAdmission {
                guests: source.guests,
                from,
                identifying_address,
                presented_link: None,
            };
        }
    }

    /// Records an invitation presented before the attach. Any error is reported at the attach.
    pub(crate) fn present_invitation(
        &mut self,
        node: &Node,
        id: SessionId,
        feature_request: &RawRequest,
    ) {
        let link = match postcard::take_from_bytes::<UseInvitation>(&feature_request.what) {
            Ok((request, _)) => PresentedLink::read(&request.secret, node),
            Err(_) => None,
        };
        if let Some(session) = self.sessions.all.get_mut(&id) {
            session.client.admission.presented_link = link;
        }
    }

    /// Checks that a client can attach on its listener.
    pub(crate) fn check_admission(
        &mut self,
        node: &Node,
        now: Now,
        id: SessionId,
        attach: &Attach,
    ) -> Result<(), RequestRejection> {
        // While the cluster has external members, nobody joins without an invitation.
        let needs_invitation = attach.token.is_empty() && self.state.has_external_members();
        let Some(session) = self.sessions.all.get_mut(&id) else { return Ok(()) };

        // The setting may have changed since the client connected.
        let is_open = session.client.admission.guests == GuestPolicy::Allowed
            && node.settings.stored.switch(GUESTS) != Some(false)
            && !needs_invitation;
        if !attach.token.is_empty() || is_open {
            session.client.admission.presented_link = None;
            return Ok(());
        }

        let Some(link) = session.client.admission.presented_link else {
            let reason = text!(
                "invitation-required",
                "guests are not allowed here: log in, or ask the cluster's owner for an invitation"
            );
            return Err(refusal(SESSION, ErrorReason::Forbidden, reason));
        };
        self.check_newcomer(node, now, link).map_err(session_refusal)
    }

    /// Whether anyone can join on some listener of this server.
    pub(crate) fn admits_strangers(&self, node: &Node) -> bool {
        node.settings.stored.switch(GUESTS).unwrap_or(!self.listeners.refuse_guests)
            && !self.state.has_external_members()
    }

    /// Whether a newcomer has presented an invitation for external members.
    pub(super) fn is_external_newcomer(&self, id: SessionId) -> bool {
        let Some(session) = self.sessions.all.get(&id) else { return false };
        match session.client.admission.presented_link {
            Some(PresentedLink::Invitation(invitation)) => {
                invite::admits_external(&self.state, invitation)
            }
            _ => false,
        }
    }

    /// Checks that a presented link can still admit a new user.
    fn check_newcomer(&self, node: &Node, now: Now, link: PresentedLink) -> Result<(), Refusal> {
        let now_ms = node.clock.client_time_ms(now);
        match link {
            PresentedLink::Pass(pass) => owner::check_unredeemed(&self.state, pass, now_ms),
            PresentedLink::Invitation(id) => {
                let invitation = Invitation::find(&self.state, id, &node.unreachable())?;
                invitation.check_newcomer(now_ms, self.invitations.uses(id))?;
                Validator::new(&self.state, now_ms).check(id, InvitationAudience::Anybody)
            }
        }
    }

    /// Redeems the presented invitation as the account is created. Others may have used it up since
    /// it was presented.
    pub(crate) fn redeem_presented(
        &mut self,
        node: &mut Node,
        now: Now,
        id: SessionId,
    ) -> Result<(), RequestRejection> {
        let Some(session) = self.sessions.all.get_mut(&id) else { return Ok(()) };
        let account = session.account;
        let Some(link) = session.client.admission.presented_link.take() else { return Ok(()) };
        self.check_newcomer(node, now, link).map_err(session_refusal)?;

        let PresentedLink::Invitation(invitation) = link else { return Ok(()) };
        let by = Author { account, mid: None, seen: self.sessions.seen(id) };
        if account.is_of_external() {
            let external = Some(External::default());
            self.write_change(node, now, by, registers::external(account), &external)
                .map_err(session_refusal)?;
        }

        let register = registers::invitation_use(invitation, account);
        let written = self.write_change(node, now, by, register, &()).map_err(session_refusal)?;
        self.sessions.await_own(id, written);
        self.invitations.record(invitation, account);
        Ok(())
    }

    /// Records a user's address and broadcasts it to the other servers.
    pub(crate) fn record_address(&mut self, now: Now, id: SessionId) {
        let Some(session) = self.sessions.all.get(&id) else { return };
        let account = session.account;
        let from = session.client.admission.identifying_address;
        if let Some(from) = from {
            self.ephemeral_outbox.push(self.addresses.record_local(now.wall_ms, account, from));
        }
    }
}
