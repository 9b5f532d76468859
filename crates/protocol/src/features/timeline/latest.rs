//! The request that reads the latest message of many conversations at once.

use chatty_derive::request;
use serde::{Deserialize, Serialize};

use crate::wire::session::Page;

/// Asks for the latest message of each room that the session has open, and of each of the user's
/// direct conversations.
///
/// - Response: One `Page` with all of those messages.
#[request(98, Reads, response = Page)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReadLatest;
