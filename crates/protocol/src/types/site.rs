//! Records which site each server is at. See `docs/operate/sites.md`.
//!
//! A *site* is a named group of servers behind a slow or metered link, such as a branch office or a
//! ship. Servers without a site form the *main site*. A server at another site may be away for
//! long, so it only becomes a voter if it is set up to.
//!
//! The roster's encoding has no field for sites. So a member's site is stored as an additional
//! entry in [`ClusterView::addresses`], where it is signed, stored and merged like an address. The
//! entry's key is derived from the member's *disk*, the ID of its data directory. Its `addr` is a
//! text such as `branch` or `branch voter`, or empty for a member that has moved back to the main
//! site.

use serde::{Deserialize, Serialize};

use super::id::{ServerId, ServerName};
use super::roster::{Address, ClusterView};

/// The name by which operators refer to the main site.
pub const MAIN_SITE: &str = "main";
/// Follows the site's name in the entry of a member that may vote.
const VOTER_SUFFIX: &str = " voter";

/// The site of one server. A server at the main site has no `Site`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Site {
    /// The site's name, which follows the same rules as a server's name.
    pub name: ServerName,
    /// Whether the server may become a voter.
    pub is_voter: bool,
}

/// The key under which [`ClusterView::addresses`] holds a disk's site: the disk's ID with all bits
/// flipped. Applied to such a key, this returns the disk. Servers before 0.3.0 drop the entry.
#[doc(hidden)]
pub const fn site_key(disk: ServerId) -> ServerId {
    ServerId::new(!disk.bits())
}

impl ClusterView {
    /// The site of the member with this disk. `None` for the main site.
    pub fn site(&self, disk: ServerId) -> Option<Site> {
        let text = &self.addresses.get(&site_key(disk))?.addr;
        let (name, is_voter) = match text.strip_suffix(VOTER_SUFFIX) {
            Some(name) => (name, true),
            None => (text.as_str(), false),
        };
        // The empty text of the main site is not a valid name.
        let name = ServerName::new(name).ok()?;
        Some(Site { name, is_voter })
    }

    /// The name of a member's site. `None` for the main site.
    pub fn site_name(&self, disk: ServerId) -> Option<ServerName> {
        self.site(disk).map(|site| site.name)
    }

    /// Whether a member may become a voter: it is at the main site, or its [`Site`] allows it.
    pub fn may_vote(&self, disk: ServerId) -> bool {
        self.site(disk).is_none_or(|site| site.is_voter || crate::bugs::bug!(SiteVotes))
    }

    /// Whether a member's absence is normal, because it neither may vote nor is still a voter.
    pub fn may_be_away(&self, disk: ServerId) -> bool {
        !self.may_vote(disk) && !self.roster.is_voter(disk)
    }

    /// Moves a member to a site, or with `None` to the main site. `now_ms` is the cluster time.
    pub fn set_site(&mut self, disk: ServerId, site: Option<&Site>, now_ms: u64) {
        // The highest version wins a merge, so the new entry must exceed the old one even if that
        // is dated ahead.
        let key = site_key(disk);
        let version_min = self.addresses.get(&key).map_or(0, |old| old.version.saturating_add(1));
        let version = version_min.max(now_ms);

        let text = match site {
            Some(site) => {
                let suffix = if site.is_voter { VOTER_SUFFIX } else { "" };
                format!("{}{suffix}", site.name)
            }
            None => String::new(),
        };
        self.addresses.insert(key, Address { version, addr: text });
    }
}
