//! Sites: servers that are somewhere else, behind a slow or metered link. See `docs/operate/sites.md`.

use serde::{Deserialize, Serialize};

use super::id::{ServerId, ServerName};
use super::roster::{Address, ClusterView};

/// What operators call the site of the servers that have none.
pub const MAIN_SITE: &str = "main";
const VOTER_SUFFIX: &str = " voter";

/// Where a server is, unless it is at the main site.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Site {
    /// The site's name, which has the form of a server's.
    pub name: ServerName,
    /// Whether the server may vote.
    pub is_voter: bool,
}

/// The key of a disk's site in [`ClusterView::addresses`], and the reverse. There it is signed, stored and merged with the
/// roster, whose encoding stays the same. Servers before 0.3.0 drop the entry.
#[doc(hidden)]
pub const fn site_key(disk: ServerId) -> ServerId {
    ServerId::new(!disk.bits())
}

impl ClusterView {
    /// A member's site.
    pub fn site(&self, disk: ServerId) -> Option<Site> {
        let text = &self.addresses.get(&site_key(disk))?.addr;
        let name = text.strip_suffix(VOTER_SUFFIX);
        Some(Site { name: ServerName::new(name.unwrap_or(text)).ok()?, is_voter: name.is_some() })
    }

    /// The name of a member's site.
    pub fn site_name(&self, disk: ServerId) -> Option<ServerName> {
        self.site(disk).map(|site| site.name)
    }

    /// Whether a member gets a vote that is free.
    pub fn may_vote(&self, disk: ServerId) -> bool {
        self.site(disk).is_none_or(|site| site.is_voter || crate::bugs::bug!(SiteVotes))
    }

    /// Whether a disk is a member at a site without a vote, so that its absence is normal.
    pub fn may_be_away(&self, disk: ServerId) -> bool {
        !self.may_vote(disk) && !self.roster.is_voter(disk)
    }

    /// Moves a member to a site, at this cluster time.
    pub fn set_site(&mut self, disk: ServerId, site: Option<&Site>, now_ms: u64) {
        let after =
            self.addresses.get(&site_key(disk)).map_or(0, |old| old.version.saturating_add(1));
        let text =
            |site: &Site| format!("{}{}", site.name, if site.is_voter { VOTER_SUFFIX } else { "" });
        self.addresses.insert(
            site_key(disk),
            Address { version: after.max(now_ms), addr: site.map(text).unwrap_or_default() },
        );
    }
}
