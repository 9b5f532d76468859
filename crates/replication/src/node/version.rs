//! The cluster version. A newer release's additions are used once every server supports them,
//! judged by the version that it spoke when last linked. From then on, older servers are rejected.
//!
//! A release adds features, and a feature stores its data as a [`Change`]. Servers that know this
//! event kind store and merge the changes of newer features, and enforce them after an upgrade.
//! Older servers never would.

use chatty_protocol::bugs::bug;
use chatty_protocol::text;
use chatty_protocol::types::event::Change;
use chatty_protocol::types::id::{AccountId, LinkId, Mid, RoomId};
use chatty_protocol::types::time::{Hlc, Key, Now};
use chatty_protocol::types::translatable::Text;
use chatty_protocol::wire::frame::{CHANGES_FROM, Events, Frame, Range, SITES_FROM};

use super::Node;
use crate::io::{Output, Peer, Severity};
use crate::store::{FeatureVersions, LoadedState};

/// What the servers of this cluster must be able to read.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct ClusterVersion {
    /// For each feature, the first minor version that enforces its data.
    since: FeatureVersions,
    /// The highest minor version that this cluster's data needs, or 0 if features have changed
    /// nothing. It never decreases.
    needed: u16,
    /// Whether this server stores data that it does not enforce.
    pub(super) is_behind: bool,
}

impl ClusterVersion {
    pub(super) fn new(loaded: &LoadedState, since: FeatureVersions) -> Self {
        Self {
            since,
            needed: loaded.features().map(|feature| since.needed(feature)).max().unwrap_or(0),
            is_behind: loaded.features().any(|feature| since.enforced_since(feature).is_none()),
        }
    }

    /// The log message to emit if this server is too old.
    pub(super) fn advice(&self) -> Option<Output> {
        let message = "this server runs an older version of chatty-server than this cluster needs: \
                    it stores and forwards unknown events without applying them; upgrade it";
        self.is_behind.then(|| Output::Log(Severity::Error, message.into()))
    }

    /// Checks that a server's version is new enough for this cluster.
    ///
    /// # Errors
    /// A message that asks for an upgrade.
    pub(super) fn admits(&self, peer: &Peer) -> Result<(), String> {
        if !is_enough(peer.minor, self.needed) {
            return Err(format!(
                "{} runs an older version of chatty-server than this cluster needs; upgrade it",
                peer.slot
            ));
        }
        Ok(())
    }
}

/// Whether a server with this minor version can apply data that needs the version `needed`.
fn is_enough(minor: u16, needed: u16) -> bool {
    minor >= needed || bug!(ChangesUnguarded)
}

/// The bodies of the changes in a frame.
pub(super) fn changes(frame: &Frame) -> impl Iterator<Item = &[u8]> {
    let events: &[_] = match frame {
        Frame::Events(Events { events, .. }) | Frame::Range(Range { events, .. }) => events,
        _ => &[],
    };
    events.iter().filter(|event| event.kind == Change::KIND).map(|event| event.body.as_slice())
}

impl Node {
    /// Whether this cluster has changes of features.
    #[doc(hidden)]
    pub const fn uses_changes(&self) -> bool {
        self.version.needed >= CHANGES_FROM
    }

    /// Checks whether features may write changes at all. [`Self::check_feature`] checks a specific
    /// feature.
    ///
    /// # Errors
    /// Which servers prevent it, and what to do.
    #[doc(hidden)]
    pub fn check_changes_supported(&self) -> Result<(), Text> {
        self.require_version(CHANGES_FROM)
    }

    /// Checks whether a feature may write changes: either the cluster already has changes that need
    /// as new a version, or every configured server had that version when it was last linked.
    ///
    /// # Errors
    /// Which servers prevent it, and what to do.
    #[doc(hidden)]
    pub fn check_feature(&self, feature: u16) -> Result<(), Text> {
        self.require_version(self.version.since.needed(feature))
    }

    /// Checks that every server has this minor version.
    #[doc(hidden)]
    pub fn require_version(&self, needed: u16) -> Result<(), Text> {
        // A cluster with sites refuses servers that are older than that feature. Their versions can't be checked one by
        // one, because two sites may never have met.
        let is_implied_by_sites = self.members().has_sites() && needed <= SITES_FROM;
        if self.version.needed >= needed || is_implied_by_sites {
            return Ok(());
        }

        let mut obstacles: Vec<String> = Vec::new();
        for server_name in self.members().others().map(|server| &server.name) {
            match self.broadcast.last_minor_version(server_name) {
                Some(minor) if is_enough(minor, needed) => {}
                Some(_) => obstacles.push(format!(
                    "{server_name} runs an older version of chatty-server; upgrade it"
                )),
                None => obstacles.push(format!("{server_name} has not been seen yet; start it")),
            }
        }

        if obstacles.is_empty() {
            Ok(())
        } else {
            Err(text!("upgrade-needed", "{details}", details = obstacles.join(". ")))
        }
    }

    /// Appends a feature's change, as [`Self::append`] does for other events.
    ///
    /// # Errors
    /// Not every server supports the feature, or the change is too long. Nothing is appended.
    #[doc(hidden)]
    pub fn append_change(
        &mut self,
        now: Now,
        seen: Hlc,
        about: (RoomId, AccountId, Mid),
        change: &Change,
    ) -> Result<Key, Text> {
        self.check_feature(change.feature)?;
        self.append_kind(now, seen, about, (Change::KIND, change.encode()))
    }

    /// Prepares to apply a change with this body. Servers that do not support its feature are
    /// disconnected first, so that it is not forwarded to them.
    pub(super) fn use_change(&mut self, now: Now, body: &[u8]) {
        let feature = Change::feature_of(body);
        let since = self.version.since;
        let is_unknown_feature = since.enforced_since(feature).is_none();
        if is_unknown_feature && !self.version.is_behind {
            self.version.is_behind = true;
            self.out.extend(self.version.advice());
        }

        let needed = since.needed(feature);
        if needed > self.version.needed {
            self.version.needed = needed;
            self.close_outdated_links(now);
        }
    }

    /// Closes the links to servers that are older than the cluster now needs.
    fn close_outdated_links(&mut self, now: Now) {
        let mut refused: Vec<(LinkId, String)> = Vec::new();
        for (link, peer) in &self.links {
            if let Err(reason) = self.version.admits(peer) {
                refused.push((*link, reason));
            }
        }

        for (link, reason) in refused {
            self.log(Severity::Error, format!("closed a link: {reason}"));
            self.cut_off(now, link, reason);
        }
    }
}
