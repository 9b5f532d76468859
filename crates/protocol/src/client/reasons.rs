//! Detailed rejection reasons, beyond the code in a [`Failure`].
//!
//! [`Failure`] is frozen since the first release, so the details are stored here until the
//! application asks.

use std::collections::BTreeMap;

use super::io::{Failure, Ticket};
use crate::wire::session::ErrorReason;

/// The maximum number of stored reasons: as many as can be queued for an application. Beyond that,
/// the oldest is reduced to its code.
const REFUSALS_MAX: usize = 8192;

/// The reasons for recent rejections, by ticket.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct Refusals(BTreeMap<Ticket, ErrorReason>);

impl Refusals {
    /// Why the request failed, or `None` if it was not rejected.
    pub fn why(&self, ticket: Ticket, failure: &Failure) -> Option<ErrorReason> {
        match failure {
            Failure::Refused(code, _) | Failure::Unsure(code, _) => {
                Some(self.0.get(&ticket).copied().unwrap_or_else(|| ErrorReason::from(*code)))
            }
            Failure::TimedOut | Failure::Ended => None,
        }
    }

    /// Records the detailed reason for a rejection.
    pub fn note(&mut self, ticket: Ticket, code: ErrorReason) {
        if self.0.len() >= REFUSALS_MAX {
            self.0.pop_first();
        }
        self.0.insert(ticket, code);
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
        let reason = |n, failure| refusals.why(Ticket(n), &failure);
        let kicked = || Failure::Refused(Code::Kicked, "out".into());
        assert_eq!(
            [0, 1, 9999].map(|n| reason(n, kicked())),
            [ErrorReason::Kicked, ErrorReason::Banned, ErrorReason::Kicked].map(Some)
        );
        assert_eq!(reason(1, Failure::TimedOut), None);
    }
}
