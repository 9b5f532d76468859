//! The methods of [`RequestContext`] through which a request handler learns about the cluster: its
//! servers, which events they have, and the secrets and addresses that go into links such as
//! invitations.

use std::sync::Arc;

use super::RequestContext;
use crate::chat::features::invite::uses::InvitationUses;
use crate::config::Members;
use crate::io::{DiskHealth, Peer};
use crate::store::register::RegisterKey;
use crate::types::id::{ClusterId, EventId, ServerName};
use crate::types::problem::Problem;
use crate::types::roster::RosterId;
use crate::types::secret::Secret;
use crate::types::secret_link::{LinkPurpose, OwnerPass, link};
use crate::types::time::Key;
use crate::types::token::TokenKey;
use crate::types::vector::Vector;
use crate::wire::session::ServerState;

/// The key derivation context for new secrets.
const SECRET_CONTEXT: &str = "chatty 1 secrets of links";

impl RequestContext<'_> {
    pub(crate) fn cluster_id(&self) -> ClusterId {
        self.node.config.me.cluster
    }

    pub(crate) fn members(&self) -> &Members {
        self.node.members()
    }

    /// The current roster, unless the cluster has none yet.
    pub(crate) fn roster_id(&self) -> Option<RosterId> {
        self.node.membership.roster().map(|roster| roster.id)
    }

    /// How many other servers this one is linked to.
    pub(crate) fn link_count(&self) -> usize {
        self.node.links.len()
    }

    /// Whether this server may lack recent events, because it is still catching up or a link is
    /// down.
    pub(crate) fn may_be_outdated(&self) -> bool {
        self.node.reported_state() != ServerState::Ready
            || self.link_count() + 1 < self.members().all.len()
    }

    /// The events on this server's disk.
    pub(crate) fn durable(&self) -> &Arc<Vector> {
        self.node.broadcast.durable()
    }

    /// Whether a server is known to have an event on its disk.
    pub(crate) fn is_on_disk_of(&self, server: &ServerName, event: EventId) -> bool {
        self.node.broadcast.on_disk_of(server, event.log) >= event.seq
    }

    /// Whether a page of history from this server can be reported as complete.
    pub(crate) fn is_history_complete(&self) -> bool {
        self.chat.is_complete(self.node, self.now)
    }

    /// Whether this server has every event that is replicated.
    pub(crate) fn has_all_replicated(&self) -> bool {
        self.chat.has_all_replicated(self.node, self.now)
    }

    /// The key that hashes secrets for storage.
    pub(crate) fn token_key(&self) -> &TokenKey {
        &self.node.config.token_key
    }

    /// The owner pass in a link's secret, if it belongs to this cluster.
    pub(crate) fn pass(&self, secret: &Secret) -> Option<OwnerPass> {
        OwnerPass::open(secret, self.token_key(), self.node.config.me.cluster)
    }

    /// A secret that only the requester learns. A retry yields the same one on any server.
    pub(crate) fn new_secret(&self) -> Secret {
        let seed = [self.account().to_bytes(), self.mid.unwrap_or_default().to_bytes()].concat();
        Secret::of(&self.token_key().sign(SECRET_CONTEXT, &seed).to_be_bytes())
    }

    /// The links with a secret, one for each way to reach the cluster.
    pub(crate) fn links(&self, purpose: LinkPurpose, secret: &Secret) -> Vec<Secret> {
        let base_urls = self.chat.public_urls.iter().map(String::as_str);
        let base_urls = base_urls.chain(self.chat.listeners.main_web_address());
        base_urls.map(|base_url| link(base_url, purpose, secret)).collect()
    }

    /// The link to this server's own web app, if it has one.
    pub(crate) fn local_link(&self, purpose: LinkPurpose, secret: &Secret) -> Option<Secret> {
        let address = self.chat.listeners.web_address(&self.node.config.me.slot)?;
        Some(link(address, purpose, secret))
    }

    /// Who used which invitation.
    pub(crate) const fn invitations(&self) -> &InvitationUses {
        &self.chat.invitations
    }

    /// Records the requester's use of an invitation, so that the next request counts it.
    pub(crate) fn record_invitation_use(&mut self, invitation: u128) {
        let account = self.account();
        self.chat.invitations.record(invitation, account);
    }

    /// The problems of this server and its linked peers.
    pub(crate) fn problems(&self) -> Vec<Problem> {
        self.chat.problems.all()
    }

    /// The findings that are not problems yet.
    pub(crate) fn warnings(&self) -> Vec<Problem> {
        self.chat.problems.warnings()
    }

    /// The servers that this one cannot reach.
    pub(crate) fn unreachable(&self) -> Vec<ServerName> {
        self.node.unreachable()
    }

    /// Whether this server and its linked peers form a majority of the voters. At most one side of
    /// a partition does.
    pub(crate) fn has_quorum(&self) -> bool {
        self.node.has_quorum()
    }

    /// Whether a cut-off server's clients would be better off here: this server is part of a
    /// working majority, and has the events in `needs` on its disk.
    pub(crate) fn confirms_majority(&self, needs: &Vector) -> bool {
        self.node.confirms_majority() && self.node.broadcast.durable().covers_all(needs)
    }

    /// Whether this server is linked to all others, apart from sites without a vote.
    pub(crate) fn is_linked_to_all(&self) -> bool {
        self.node.relied_links().all(|(link, _)| self.node.broadcast.has_announced(*link))
            && self.missing_servers().is_empty()
    }

    /// The servers that this one relies on and cannot reach.
    pub(crate) fn missing_servers(&self) -> Vec<ServerName> {
        self.unreachable().into_iter().filter(|name| self.node.members().relies_on(name)).collect()
    }

    /// Whether every server that this one relies on is known to have an event.
    pub(crate) fn is_everywhere(&self, event: EventId) -> bool {
        let members = self.node.members();
        members.all.iter().all(|server| {
            !members.relies_on(&server.name) || self.is_on_disk_of(&server.name, event)
        })
    }

    /// Whether a first-write-wins register is final: its event is on a majority of disks and on all
    /// linked servers, and this server has everything that they had by then. Any earlier write is
    /// therefore known here.
    pub(crate) fn is_settled(&self, register: &RegisterKey) -> bool {
        let Some(event) = self.state().written_by(register).map(Key::event) else { return false };
        let events: Vector = [(event.log, event.seq)].into_iter().collect();
        let broadcast = &self.node.broadcast;

        // A disk that was rolled back does not count here either.
        let is_counted = |peer: &&Peer| peer.standing != DiskHealth::RolledBack;
        let mut linked = self.node.relied_links().map(|(_, peer)| peer).filter(is_counted);
        broadcast.not_replicated(&events) == 0
            && linked.all(|peer| broadcast.missing_on(&peer.slot, &events) == 0)
            && broadcast.durable().covers_all(&broadcast.claimed_by_relied().without_imports())
    }
}
