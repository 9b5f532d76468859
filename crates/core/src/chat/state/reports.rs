//! Stores the reports in which users bring a message to the attention of moderators.
//!
//! A user has a few registers for each server, and they are reused. A server files reports only in
//! its own registers, so the two sides of a partition don't overwrite each other's reports. Closing
//! a report leaves only its [`Route`] in the register, and compaction erases the rest.

use chatty_protocol::features::moderation::reports::{OWN_REPORTS_MAX, REPORT_DAYS, Recipients};
use serde::{Deserialize, Serialize};

use super::ReplicatedState;
use crate::chat::registers::{self, REPORT};
use crate::types::first_sixteen;
use crate::types::id::{AccountId, EventId, Mid, RoomId, ServerName};

/// How many registers a user has for each server. Half of them are spare, so that the register of
/// a closed report is not reused at once.
const REGISTERS_MAX: u128 = 2 * OWN_REPORTS_MAX as u128;

const DAY_MS: u64 = 86_400_000;

/// What decides who receives a report.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct Route {
    pub(crate) room: RoomId,
    pub(crate) author: AccountId,
    pub(crate) recipients: Recipients,
}

/// What is erased when a report is closed, besides the message's ID.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Evidence<'a> {
    pub(crate) reason: &'a str,
    pub(crate) text: &'a str,
    /// The removals that a server must know of before it shows the text.
    pub(crate) access: Vec<EventId>,
}

/// A report that has not been closed. `reporter` and `subkey` identify its register.
#[derive(Clone, Copy, Debug)]
pub(crate) struct OpenReport {
    pub(crate) reporter: AccountId,
    pub(crate) subkey: u128,
    pub(crate) route: Route,
    pub(crate) message: Mid,
    pub(crate) at_ms: u64,
}

impl OpenReport {
    pub(crate) const fn is_expired(&self, now_ms: u64) -> bool {
        now_ms.saturating_sub(self.at_ms) >= REPORT_DAYS * DAY_MS
    }
}

impl ReplicatedState {
    /// The reports that were not closed, including expired ones.
    pub(crate) fn open_reports(&self) -> impl Iterator<Item = OpenReport> + '_ {
        self.features_everywhere(REPORT).filter_map(|(_, subkey, value, reporter)| {
            let register = registers::report_header(reporter, subkey);
            let (route, message) = register.decode(value)?;
            Some(OpenReport {
                reporter,
                subkey,
                route,
                message: message?,
                at_ms: self.written_ms(register),
            })
        })
    }

    pub(crate) fn evidence(&self, report: &OpenReport) -> Option<Evidence<'_>> {
        let (_, content) = self.get(registers::report(report.reporter, report.subkey))?;
        content.map(|(_, evidence)| evidence)
    }

    /// The register for a user's next report at a server. It is the one that has been free for
    /// longest, because the other side of a partition may still close the report that a register
    /// last held.
    pub(crate) fn free_report_subkey(
        &self,
        reporter: AccountId,
        server: &ServerName,
    ) -> Option<u128> {
        let first = first_sixteen(&blake3::hash(server.as_str().as_bytes()));
        let register = |subkey: &u128| registers::report_header(reporter, *subkey);
        let is_open = |subkey: &u128| matches!(self.get(register(subkey)), Some((_, Some(_))));

        (0..REGISTERS_MAX)
            .map(|nth| first ^ nth)
            .filter(|subkey| !is_open(subkey))
            .min_by_key(|subkey| self.written_ms(register(subkey)))
    }
}
