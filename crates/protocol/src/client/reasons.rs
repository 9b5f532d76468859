//! Remembers the detailed reason for each recent rejection, so that the application can ask for it.
//!
//! A [`Failure`] carries only a general code, such as `Kicked`, and its type can't change because
//! it is part of the first release's API. Newer servers also send a more specific [`ErrorReason`],
//! such as `Banned`. The client stores that here, under the ticket of the request that failed.

use std::collections::BTreeMap;

use super::io::{Failure, Ticket};
use crate::wire::session::ErrorReason;

/// The maximum number of stored reasons, which is as many events as can be queued for an
/// application. Beyond that, the reason with the lowest ticket is forgotten.
const REFUSALS_MAX: usize = 8192;

/// The reasons for recent rejections, by ticket.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct Refusals(BTreeMap<Ticket, ErrorReason>);

impl Refusals {
    /// Why the request with this ticket was rejected. If no detailed reason is stored, the reason
    /// is derived from the code in `failure`. Returns `None` if the failure was not a rejection.
    pub fn why(&self, ticket: Ticket, failure: &Failure) -> Option<ErrorReason> {
        match failure {
            Failure::Refused(code, _) | Failure::Unsure(code, _) => {
                let detailed = self.0.get(&ticket).copied();
                Some(detailed.unwrap_or_else(|| ErrorReason::from(*code)))
            }
            Failure::TimedOut | Failure::Ended => None,
        }
    }

    /// Records the detailed reason for a rejection.
    pub fn note(&mut self, ticket: Ticket, reason: ErrorReason) {
        if self.0.len() >= REFUSALS_MAX {
            self.0.pop_first();
        }
        self.0.insert(ticket, reason);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wire::session::Code;

    #[test]
    fn unknown_or_evicted_reason_falls_back_to_code() {
        let mut refusals = Refusals::default();
        (0..=REFUSALS_MAX as u64).for_each(|n| refusals.note(Ticket(n), ErrorReason::Banned));

        // Ticket 0 was evicted, ticket 1 is still stored, and ticket 9999 never was.
        let reason = |n, failure| refusals.why(Ticket(n), &failure);
        let kicked = || Failure::Refused(Code::Kicked, "out".into());
        assert_eq!(
            [0, 1, 9999].map(|n| reason(n, kicked())),
            [ErrorReason::Kicked, ErrorReason::Banned, ErrorReason::Kicked].map(Some)
        );
        assert_eq!(reason(1, Failure::TimedOut), None);
    }
}
