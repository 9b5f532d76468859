//! What a request about the whole cluster asks of its server: secrets and what stands for them, how people reach the
//! cluster, and whether a change stands for good.

use super::turn::Turn;
use crate::chat::invitations::Invitations;
use crate::io::{Peer, Standing};
use crate::store::register::RegisterKey;
use crate::types::id::Slot;
use crate::types::link::{Pass, Purpose, link};
use crate::types::secret::Secret;
use crate::types::time::Key;
use crate::types::token::TokenKey;
use crate::types::vector::Vector;

/// What new secrets are made for.
const SECRETS: &str = "chatty 1 secrets of links";

impl Turn<'_> {
    /// The key that turns a secret into what may be kept on disks.
    pub(crate) fn token_key(&self) -> &TokenKey {
        &self.node.config.token_key
    }

    /// The pass in a link, if it is of this cluster.
    pub(crate) fn pass(&self, secret: &Secret) -> Option<Pass> {
        Pass::open(secret, self.token_key(), self.node.config.me.cluster)
    }

    /// A secret that only the asker gets to know; the same one if he asks again, at whatever server.
    pub(crate) fn new_secret(&self) -> Secret {
        let asked = [self.account().to_bytes(), self.mid.unwrap_or_default().to_bytes()].concat();
        Secret::of(&self.token_key().sign(SECRETS, &asked).to_be_bytes())
    }

    /// The links with a secret, one for each way to reach the cluster.
    pub(crate) fn links(&self, purpose: Purpose, secret: &Secret) -> Vec<Secret> {
        let places = self.chat.places.iter().map(String::as_str);
        let places = places.chain(self.chat.listeners.main_web_address());
        places.map(|place| link(place, purpose, secret)).collect()
    }

    /// The link to this server's own web app, if it has one.
    pub(crate) fn local_link(&self, purpose: Purpose, secret: &Secret) -> Option<Secret> {
        let address = self.chat.listeners.web_address(&self.node.config.me.slot)?;
        Some(link(address, purpose, secret))
    }

    /// Who used which invitation.
    pub(crate) const fn invitations(&self) -> &Invitations {
        &self.chat.invitations
    }

    /// The asker uses an invitation: whoever comes next counts him.
    pub(crate) fn note_use(&mut self, invitation: u128) {
        let account = self.account();
        self.chat.invitations.note(invitation, account);
    }

    /// The servers that this one does not reach.
    pub(crate) fn unreachable(&self) -> Vec<Slot> {
        self.node.unreachable()
    }

    /// Whether this server and those that it is linked to are most of the voters: no two parts of the cluster are.
    pub(crate) fn hears_most(&self) -> bool {
        let members = self.node.members();
        let is_heard = |slot: &&Slot| **slot == members.me || self.node.is_linked(slot);
        members.voters().filter(is_heard).count() >= members.majority()
    }

    /// Whether this server is linked to all others.
    pub(crate) fn hears_all(&self) -> bool {
        self.node.hears_all()
    }

    /// Whether a register in which the first write counts stays as it is: its event is on most servers' disks and on
    /// those of all that are linked, and this server has what these had by then. Whoever wrote it before is known here.
    pub(crate) fn is_settled(&self, register: &RegisterKey) -> bool {
        let Some(event) = self.rooms().made_by(register).map(Key::event) else { return false };
        let of: Vector = [(event.log, event.seq)].into_iter().collect();
        let broadcast = &self.node.broadcast;
        // A disk that was rolled back counts for nothing, also here.
        let counts = |peer: &&Peer| peer.standing != Standing::RolledBack;
        let mut linked = self.node.links.values().filter(counts);
        broadcast.not_replicated(&of) == 0
            && linked.all(|peer| broadcast.missing_on(&peer.slot, &of) == 0)
            && broadcast.durable().covers_all(&broadcast.claimed())
    }
}
