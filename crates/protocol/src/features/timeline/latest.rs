//! The latest message of each of a user's conversations.

use chatty_derive::request;
use serde::{Deserialize, Serialize};

use crate::wire::session::Page;

/// Asks for the latest message of each open room and each direct conversation. Answered by a page.
///
/// - Response: A `Page` with the latest message of each open room and each direct conversation.
#[request(98, Reads, response = Page)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReadLatest;
