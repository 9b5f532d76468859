//! One version for the cluster: what a newer release adds is used once every server knows it, by what it spoke
//! when it was last linked. From then on servers that do not know it are kept out.
//!
//! What a release adds is a feature, and what a feature keeps is a [`Change`]. Servers that know this kind of event
//! keep and merge the changes of newer features, and obey them after an upgrade. Older ones never would.

use super::Node;
use crate::bugs::bug;
use crate::io::{Output, Peer, Severity};
use crate::store::{Loaded, Since};
use crate::types::event::Change;
use crate::types::id::{AccountId, LinkId, Mid, RoomId};
use crate::types::time::{Hlc, Key, Now};
use crate::wire::frame::{CHANGES_FROM, Events, Frame, Range};

/// What the servers of this cluster must be able to read.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Version {
    since: Since,
    /// The newest minor version that something in this cluster's data needs; 0: features have changed nothing.
    /// It never falls.
    needed: u16,
    /// Whether something is kept here that this program does not obey.
    is_behind: bool,
}

impl Version {
    pub(super) fn new(loaded: &Loaded, since: Since) -> Self {
        Self {
            since,
            needed: loaded.features().map(|feature| since.needed(feature)).max().unwrap_or(0),
            is_behind: loaded.features().any(|feature| since.obeyed(feature).is_none()),
        }
    }

    /// What to do if this server itself is too old.
    pub(super) fn advice(&self) -> Option<Output> {
        let what = "this server runs an older version of chatty-server than this cluster needs: \
                    it stores and forwards unknown events without applying them; upgrade it";
        self.is_behind.then(|| Output::Log(Severity::Error, what.into()))
    }

    /// Whether a server's version is new enough for this cluster.
    ///
    /// # Errors
    /// It is not, and what to do.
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

fn is_enough(minor: u16, needed: u16) -> bool {
    minor >= needed || bug!(ChangesUnguarded)
}

/// The bodies of the changes that a frame brings.
pub(super) fn changes(frame: &Frame) -> impl Iterator<Item = &[u8]> {
    let events: &[_] = match frame {
        Frame::Events(Events { events, .. }) | Frame::Range(Range { events, .. }) => events,
        _ => &[],
    };
    let changes = events.iter().filter(|event| event.kind == Change::KIND);
    changes.map(|event| event.body.as_slice())
}

impl Node {
    /// Whether this cluster has changes of features.
    pub(crate) const fn uses_changes(&self) -> bool {
        self.version.needed >= CHANGES_FROM
    }

    /// Whether features may write changes at all. Of a certain one [`Self::may_use`] tells.
    ///
    /// # Errors
    /// Which servers are in the way, and what to do.
    pub(crate) fn may_use_changes(&self) -> Result<(), String> {
        self.all_speak(CHANGES_FROM)
    }

    /// Whether that feature may write changes: this cluster has some already that need as new a version, or
    /// every server of the configuration had it when it was last linked.
    ///
    /// # Errors
    /// Which servers are in the way, and what to do.
    pub(crate) fn may_use(&self, feature: u16) -> Result<(), String> {
        self.all_speak(self.version.since.needed(feature))
    }

    fn all_speak(&self, needed: u16) -> Result<(), String> {
        if self.version.needed >= needed {
            return Ok(());
        }
        let others = self.members().others().map(|server| &server.name);
        let in_the_way = others.filter_map(|slot| match self.broadcast.spoke(slot) {
            Some(minor) if is_enough(minor, needed) => None,
            Some(_) => Some(format!("{slot} runs an older version of chatty-server; upgrade it")),
            None => Some(format!("{slot} has not been seen yet; start it")),
        });
        let in_the_way: Vec<String> = in_the_way.collect();
        if in_the_way.is_empty() { Ok(()) } else { Err(in_the_way.join(". ")) }
    }

    /// Accepts a change of a feature, as [`Self::append`] does other events.
    ///
    /// # Errors
    /// Not every server knows the feature, or it is longer than they take; nothing is appended.
    pub(crate) fn append_change(
        &mut self,
        now: Now,
        seen: Hlc,
        about: (RoomId, AccountId, Mid),
        change: &Change,
    ) -> Result<Key, String> {
        self.may_use(change.feature)?;
        self.append_kind(now, seen, about, (Change::KIND, change.encode()))
    }

    /// A change with this body is about to be taken in. Servers that do not know its feature are cut off before
    /// that, so that it is not passed on to them.
    pub(super) fn use_change(&mut self, now: Now, body: &[u8]) {
        let (feature, since) = (Change::feature_of(body), self.version.since);
        if since.obeyed(feature).is_none() && !self.version.is_behind {
            self.version.is_behind = true;
            self.out.extend(self.version.advice());
        }
        if since.needed(feature) <= self.version.needed {
            return;
        }
        self.version.needed = since.needed(feature);
        let refused =
            |(link, peer): (&LinkId, &Peer)| Some((*link, self.version.admits(peer).err()?));
        let refused: Vec<(LinkId, String)> = self.links.iter().filter_map(refused).collect();
        for (link, why) in refused {
            self.log(Severity::Error, format!("closed a link: {why}"));
            self.say(Output::Close(link, why));
            let gone = self.link_down(now, link);
            self.cut_off.extend(gone.map(|peer| (link, peer)));
        }
    }
}
