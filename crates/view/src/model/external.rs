//! External members, who see only the rooms that they were added to, and the people in those rooms.
//!
//! An external member's access may have an end date, at which their account is suspended.
//! [`ExternalTerms`] holds that date for front ends, and converts to and from the protocol's
//! [`External`].

use chatty_protocol::features::admin::external::External;
use serde::{Deserialize, Serialize};

/// The terms of an external member.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct ExternalTerms {
    /// When the account is suspended, in Unix milliseconds.
    // `None` if the access has no end date.
    pub ends_ms: Option<u64>,
}

impl From<External> for ExternalTerms {
    fn from(External { ends_ms, .. }: External) -> Self {
        Self { ends_ms }
    }
}

impl From<ExternalTerms> for External {
    fn from(terms: ExternalTerms) -> Self {
        Self::new(terms.ends_ms)
    }
}
