//! The cluster's health: the problems that a person must act on.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::features::Feature;
use crate::types::id::{Mid, RequestId};
use crate::types::problem::Problem;
use crate::wire::session::{RawRequest, Request};

/// Asks for a [`HealthReport`]. Like a server's status, it needs no account, and is answered even
/// while the server accepts no clients.
#[request(44, Reads, response = HealthReport, also = HealthWarnings)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GetHealth {}

/// The problems of a server and its linked peers. The owner and administrators who follow their account
/// also receive this without asking: at the start and after each change.
#[update(29)]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct HealthReport {
    /// Empty if all is well.
    pub problems: Vec<Problem>,
}

/// Precedes the response to [`GetHealth`] if there is something that can wait.
#[update(147)]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct HealthWarnings {
    /// They don't make the cluster unhealthy.
    pub warnings: Vec<Problem>,
}

impl GetHealth {
    /// The request as it is sent without an account.
    pub fn before_attach(self, request: RequestId) -> Request {
        let payload = crate::types::to_bytes(&self);
        Request::Feature(RawRequest {
            request,
            mid: Mid::default(),
            number: Self::NUMBER,
            what: payload,
        })
    }
}
