//! Links between sites, which may be slow or metered.
//!
//! One server of a site chooses one of its uplinks as the *carrier*. Both ends push and request events only on that link, so each
//! crosses once. The other links are *spares*. They carry acknowledgements, and events only if the carrier doesn't deliver them.

use std::time::Duration;

use chatty_protocol::types::id::{LinkId, Log};
use chatty_protocol::types::time::Time;
use chatty_protocol::types::vector::Vector;

use super::{Broadcast, Frame, Link};
use crate::config::LinkKind;

/// A link between sites skips most of its turns to compare digests.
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

    /// Whether a link leads to another site, whose events take another link.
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

    /// Keeps one carrier while this is the first responsive server of its site.
    pub(super) fn choose_carrier(&mut self, now: Time) {
        let me = &self.members.me;
        if self.members.site(me).is_none() {
            return;
        }

        let is_first = self
            .links
            .values()
            .all(|link| link.is_remote() || link.suspect || link.peer.slot > *me);
        let uplinks = || self.links.iter().filter(|(_, link)| link.kind == LinkKind::Uplink);
        let best = uplinks().min_by_key(|(_, link)| {
            (link.suspect, self.members.site(&link.peer.slot), !link.is_carrier)
        });
        let best = best.map(|(id, _)| *id).filter(|_| is_first);
        let changed = uplinks().filter(|(id, link)| link.is_carrier != (Some(**id) == best));
        for link in changed.map(|(id, _)| *id).collect::<Vec<_>>() {
            self.send_control(link, Frame::Carrier(Some(link) == best));
            self.set_carrier(now, link, Some(link) == best);
        }
    }

    pub(super) fn set_carrier(&mut self, now: Time, id: LinkId, is_carrier: bool) {
        if let Some(link) = self.links.get_mut(&id).filter(|link| link.is_remote()) {
            link.is_carrier = is_carrier;
            self.files.set_remote(id, is_carrier);
            self.on_ping(now, id);
        }
    }

    /// Sends pending announcements to another site along with a ping or its answer.
    pub(crate) fn on_ping(&mut self, now: Time, link: LinkId) {
        if let Some(link) = self
            .links
            .get_mut(&link)
            .filter(|link| link.is_remote() && !link.unannounced.is_empty())
        {
            link.announce_at = Some(now);
        }
    }

    /// Like [`Self::claimed`], for the servers of this site.
    #[doc(hidden)]
    pub fn claimed_locally(&self) -> Vector {
        self.claimed_where(|link| !link.is_remote())
    }

    /// Whether every other server of this site has announced events that this disk lacks, linked or not. So it is after
    /// an empty disk has begun to catch up and was cut off.
    #[doc(hidden)]
    pub fn is_behind_site(&self) -> bool {
        let peers = self.members.others().filter(|peer| !self.members.is_remote(&peer.name));
        let mut disks = peers
            .filter_map(|peer| self.disks.get(&self.name_holders.get(&peer.name)?.server))
            .peekable();
        let lacks = |(log, upto): (&Log, &u64)| {
            self.durable.upto(*log) < *upto && !log.origin.is_import() && !self.is_forked(*log)
        };
        disks.peek().is_some() && disks.all(|disk| disk.iter().any(lacks))
    }

    /// Like [`Self::claimed`], without other sites that have no vote.
    #[doc(hidden)]
    pub fn claimed_by_relied(&self) -> Vector {
        self.claimed_where(|link| self.members.relies_on(&link.peer.slot))
    }

    /// The [lag](Self::lag) without the backlog of other sites, also where a server of this site passes it on.
    pub(crate) fn local_lag(&self) -> u64 {
        if !self.members.has_sites() || chatty_protocol::bugs::bug!(SiteBacklogBlocks) {
            return self.lag();
        }
        self.sum_claimed(|log, upto| if self.is_local(log) { self.lag_of(log, upto) } else { 0 })
    }

    /// Whether a linked server of this site writes the log.
    fn is_local(&self, log: Log) -> bool {
        self.links.values().any(|link| !link.is_remote() && link.is_own(log))
    }

    /// What these peers hold and this disk lacks, apart from imports, forked logs and the backlog of other sites.
    pub(crate) fn unsaved_claims(&self, links: impl Iterator<Item = LinkId>) -> Vector {
        let is_of_this_site =
            |log: Log| !self.members.has_sites() || log == self.own || self.is_local(log);
        links
            .flat_map(|link| self.held_by(link))
            .filter(|(log, upto)| self.lag_of(*log, *upto) > 0 && is_of_this_site(*log))
            .collect()
    }
}
