//! What this server remembers about the users who are writing or following a report.

use std::collections::BTreeSet;

use crate::chat::features::RequestContext;
use crate::chat::state::reports::OpenReport;
use crate::types::id::AccountId;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Reporters {
    /// The reports that were listed as returned, by reporter and subkey. There is at most one entry
    /// for each register of a report.
    listed_as_returned: BTreeSet<(AccountId, u128)>,
}

impl Reporters {
    /// Whether a report was listed as returned since the last call.
    pub(crate) fn take_listed_as_returned(&mut self, report: &OpenReport) -> bool {
        self.listed_as_returned.remove(&(report.reporter, report.subkey))
    }
}

impl RequestContext<'_> {
    /// Notes that the requester sees a returned report, so that they are told if it leaves again.
    pub(crate) fn note_listed_as_returned(&mut self, report: &OpenReport) {
        self.chat.reporters.listed_as_returned.insert((report.reporter, report.subkey));
    }
}
