//! Links between sites, which may be slow or metered.
//!
//! Sites are ordered by name, with the main site first. An *uplink* is a link to a server of an earlier site.
//!
//! One server of a site chooses one of its uplinks as the *carrier*. Both ends push and request events only on that
//! link, so each event crosses once. The other links between sites are *spares*. They carry acknowledgements, and they
//! carry events only if the carrier doesn't deliver them.

use std::time::Duration;

use chatty_protocol::bugs::bug;
use chatty_protocol::types::id::{LinkId, Log};
use chatty_protocol::types::time::Time;
use chatty_protocol::types::vector::Vector;

use super::{Broadcast, Frame, Link};
use crate::config::LinkKind;

/// A link between sites takes only one in this many of its turns to compare digests.
pub(super) const DIGEST_ONE_IN: u64 = 100;
/// How long events must have failed to arrive before a spare link is asked for them.
pub(super) const SPARE_AFTER: Duration = Duration::from_secs(30);
/// How long an announcement to another site waits for a ping to travel with.
pub(super) const ANNOUNCE_AFTER: Duration = Duration::from_secs(30);

impl Broadcast {
    /// Whether a link leads to another site.
    #[doc(hidden)]
    pub fn is_remote(&self, link: LinkId) -> bool {
        self.links.get(&link).is_some_and(Link::is_remote)
    }

    /// Whether a link leads to another site and is not the carrier.
    pub fn is_spare(&self, link: LinkId) -> bool {
        self.links.get(&link).is_some_and(Link::is_spare)
    }

    /// The links that must be reopened, because one end has moved to another site.
    pub(crate) fn moved_links(&self) -> Vec<LinkId> {
        self.links
            .iter()
            .filter(|(_, link)| link.kind != self.members.link_kind(&link.peer.slot))
            .map(|(id, _)| *id)
            .collect()
    }

    /// Keeps one carrier while this is the first responsive server of its site, and none otherwise.
    pub(super) fn choose_carrier(&mut self, now: Time) {
        // The main site has no uplinks.
        if self.members.site(&self.members.me).is_none() {
            return;
        }

        let carrier = if self.is_first_of_site() { self.best_uplink() } else { None };
        let changed: Vec<LinkId> = self
            .uplinks()
            .filter(|(id, link)| link.is_carrier != (Some(**id) == carrier))
            .map(|(id, _)| *id)
            .collect();

        for link in changed {
            let is_carrier = Some(link) == carrier;
            self.send_control(link, Frame::Carrier(is_carrier));
            self.set_carrier(now, link, is_carrier);
        }
    }

    /// Whether this server's name sorts before those of all responsive peers at its site.
    fn is_first_of_site(&self) -> bool {
        self.links
            .values()
            .filter(|link| !link.is_remote() && !link.suspect)
            .all(|link| link.peer.slot > self.members.me)
    }

    fn uplinks(&self) -> impl Iterator<Item = (&LinkId, &Link)> {
        self.links.iter().filter(|(_, link)| link.kind == LinkKind::Uplink)
    }

    /// The uplink that should be the carrier. It prefers a responsive link, then the earliest site, and then the link
    /// that is the carrier already.
    fn best_uplink(&self) -> Option<LinkId> {
        let (id, _) = self.uplinks().min_by_key(|(_, link)| {
            (link.suspect, self.members.site(&link.peer.slot), !link.is_carrier)
        })?;
        Some(*id)
    }

    /// Makes a link between sites the carrier or a spare, and sends its pending announcements.
    pub(super) fn set_carrier(&mut self, now: Time, id: LinkId, is_carrier: bool) {
        if let Some(link) = self.links.get_mut(&id)
            && link.is_remote()
        {
            link.is_carrier = is_carrier;
            self.files.set_remote(id, is_carrier);
            self.on_ping(now, id);
        }
    }

    /// Sends pending announcements to another site along with a ping or its answer.
    pub(crate) fn on_ping(&mut self, now: Time, link: LinkId) {
        if let Some(link) = self.links.get_mut(&link)
            && link.is_remote()
            && !link.unannounced.is_empty()
        {
            link.announce_at = Some(now);
        }
    }

    /// Like [`Self::claimed`], for the servers of this site.
    #[doc(hidden)]
    pub fn claimed_locally(&self) -> Vector {
        self.claimed_where(|link| !link.is_remote())
    }

    /// Whether every other server of this site, linked or not, has announced events that this disk lacks. That happens
    /// when an empty disk has begun to catch up and then loses its links.
    #[doc(hidden)]
    pub fn is_behind_site(&self) -> bool {
        let local_peers = self.members.others().filter(|peer| !self.members.is_remote(&peer.name));
        let mut peer_disks = local_peers
            .filter_map(|peer| self.disks.get(&self.name_holders.get(&peer.name)?.server))
            .peekable();

        let has_peers = peer_disks.peek().is_some();
        has_peers
            && peer_disks.all(|disk| disk.iter().any(|(log, upto)| self.is_behind_in(*log, *upto)))
    }

    /// Whether this disk has fewer than `upto` events of a log. Imports and forked logs don't count.
    fn is_behind_in(&self, log: Log, upto: u64) -> bool {
        self.durable.upto(log) < upto && !log.origin.is_import() && !self.is_forked(log)
    }

    /// Like [`Self::claimed`], without other sites that have no vote.
    #[doc(hidden)]
    pub fn claimed_by_relied(&self) -> Vector {
        self.claimed_where(|link| self.members.relies_on(&link.peer.slot))
    }

    /// The [lag](Self::lag) without the backlog of other sites, even if a server of this site already has that backlog.
    pub(crate) fn local_lag(&self) -> u64 {
        if !self.members.has_sites() || bug!(SiteBacklogBlocks) {
            return self.lag();
        }
        self.sum_claimed(|log, upto| if self.is_local(log) { self.lag_of(log, upto) } else { 0 })
    }

    /// Whether a linked server of this site writes the log.
    fn is_local(&self, log: Log) -> bool {
        self.links.values().any(|link| !link.is_remote() && link.is_own(log))
    }

    /// What these peers hold of the logs in which they are ahead of this disk. Imports, forked logs and the backlog of
    /// other sites are left out.
    pub(crate) fn unsaved_claims(&self, links: impl Iterator<Item = LinkId>) -> Vector {
        let is_of_this_site =
            |log: Log| !self.members.has_sites() || log == self.own || self.is_local(log);
        links
            .flat_map(|link| self.held_by(link))
            .filter(|(log, upto)| self.lag_of(*log, *upto) > 0 && is_of_this_site(*log))
            .collect()
    }
}
