//! The problems of this server and of its linked peers.
//!
//! The driver finds this server's problems. They are sent to all peers, so that any server can report
//! those of the whole cluster.

use std::collections::BTreeMap;

use crate::types::id::{AccountId, RoomId, ServerName};
use crate::types::problem::{Findings, Problem};
use crate::wire::frame::RawEphemeral;

/// The number of this [`RawEphemeral`], which has no account or room. Its payload is all of the
/// sender's problems.
pub(crate) const PROBLEMS_EVENT: u16 = 6;
/// The same for its [`Findings`].
pub(crate) const FINDINGS_EVENT: u16 = 31;

/// The problems that each server last reported.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct Problems {
    own: Vec<Problem>,
    own_findings: Option<Findings>,
    pub(crate) peer_findings: BTreeMap<ServerName, Findings>,
    /// Only linked servers that have problems.
    remote: BTreeMap<ServerName, Vec<Problem>>,
    /// Whether anything has changed since [`Self::take_changed`].
    is_changed: bool,
}

impl Problems {
    /// All problems, this server's first.
    pub(crate) fn all(&self) -> Vec<Problem> {
        Problem::merge(self.own.iter().chain(self.remote.values().flatten()))
    }

    pub(crate) fn warnings(&self) -> Vec<Problem> {
        Problem::merge(
            self.own_findings
                .iter()
                .chain(self.peer_findings.values())
                .flat_map(|findings| &findings.warnings),
        )
    }

    /// Returns the event for the peers if they have changed.
    pub(crate) fn set_findings(&mut self, mut findings: Findings) -> Option<RawEphemeral> {
        findings.warnings = Problem::merge(&findings.warnings);
        let before = self.own_findings.replace(findings);
        (before != self.own_findings).then(|| self.findings_event())?
    }

    pub(crate) fn findings_event(&self) -> Option<RawEphemeral> {
        let what = crate::types::to_bytes(self.own_findings.as_ref()?);
        Some(RawEphemeral {
            account: AccountId::new(0),
            room: RoomId::new(0),
            number: FINDINGS_EVENT,
            what,
        })
    }

    pub(crate) fn receive_findings(&mut self, server: &ServerName, event: &RawEphemeral) {
        if let Ok(findings) = postcard::from_bytes(&event.what) {
            self.peer_findings.insert(server.clone(), findings);
        }
    }

    /// Replaces this server's problems. Returns the event for the peers if they have changed.
    pub(crate) fn set_own(&mut self, problems: &[Problem]) -> Option<RawEphemeral> {
        let problems = Problem::merge(problems);
        (problems != self.own).then(|| {
            self.own = problems;
            self.is_changed = true;
            self.event()
        })
    }

    /// The event for a new link, if there is anything to send.
    pub(crate) fn event_for_new_link(&self) -> Option<RawEphemeral> {
        (!self.own.is_empty()).then(|| self.event())
    }

    fn event(&self) -> RawEphemeral {
        let account = AccountId::new(0);
        let room = RoomId::new(0);
        let payload = crate::types::to_bytes(&self.own);
        RawEphemeral { account, room, number: PROBLEMS_EVENT, what: payload }
    }

    /// Handles another server's event.
    pub(crate) fn receive(&mut self, server: &ServerName, event: &RawEphemeral) {
        let Ok(problems) = postcard::from_bytes::<Vec<Problem>>(&event.what) else { return };
        self.is_changed |= self.remote.remove(server).is_some();
        if !problems.is_empty() {
            self.remote.insert(server.clone(), Problem::merge(&problems));
            self.is_changed = true;
        }
    }

    /// Drops what a server has reported.
    pub(crate) fn forget(&mut self, server: &ServerName) {
        self.peer_findings.remove(server);
        self.is_changed |= self.remote.remove(server).is_some();
    }

    /// Whether anything has changed since the last call.
    pub(crate) fn take_changed(&mut self) -> bool {
        std::mem::take(&mut self.is_changed)
    }
}
