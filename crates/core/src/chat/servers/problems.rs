//! The problems of this server and of its linked peers.
//!
//! The driver finds this server's problems. They are sent to all peers, so that any server can report
//! those of the whole cluster.

use std::collections::BTreeMap;

use crate::types::id::{AccountId, RoomId, Slot};
use crate::types::problem::Problem;
use crate::wire::frame::RawEphemeral;

/// The number of this [`RawEphemeral`], which has no account or room. Its payload is all of the
/// sender's problems.
pub(crate) const PROBLEMS_EVENT: u16 = 6;

/// The problems that each server last reported.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct Problems {
    own: Vec<Problem>,
    /// Only linked servers that have problems.
    remote: BTreeMap<Slot, Vec<Problem>>,
    /// Whether anything has changed since [`Self::take_changed`].
    is_changed: bool,
}

impl Problems {
    /// All problems, this server's first.
    pub(crate) fn all(&self) -> Vec<Problem> {
        Problem::merge(self.own.iter().chain(self.remote.values().flatten()))
    }

    /// Replaces this server's problems. Returns the event for the peers if they have changed.
    pub(crate) fn set_own(&mut self, problems: &[Problem]) -> Option<RawEphemeral> {
        let problems = Problem::merge(problems);
        (problems != self.own).then(|| {
            (self.own, self.is_changed) = (problems, true);
            self.event()
        })
    }

    /// The event for a new link, if there is anything to send.
    pub(crate) fn event_for_new_link(&self) -> Option<RawEphemeral> {
        (!self.own.is_empty()).then(|| self.event())
    }

    fn event(&self) -> RawEphemeral {
        let (account, room) = (AccountId::new(0), RoomId::new(0));
        let payload = crate::types::to_bytes(&self.own);
        RawEphemeral { account, room, number: PROBLEMS_EVENT, what: payload }
    }

    /// Handles another server's event.
    pub(crate) fn receive(&mut self, server: &Slot, event: &RawEphemeral) {
        let Ok(problems) = postcard::from_bytes::<Vec<Problem>>(&event.what) else { return };
        self.forget(server);
        if !problems.is_empty() {
            self.remote.insert(server.clone(), Problem::merge(&problems));
            self.is_changed = true;
        }
    }

    /// Drops what a server has reported.
    pub(crate) fn forget(&mut self, server: &Slot) {
        self.is_changed |= self.remote.remove(server).is_some();
    }

    /// Whether anything has changed since the last call.
    pub(crate) fn take_changed(&mut self) -> bool {
        std::mem::take(&mut self.is_changed)
    }
}
