//! The request that removes a message's link preview, which shows the title and description of the
//! first web page that the message links to.
//!
//! No request adds a preview, because the server fetches the page by itself. In the response, the
//! *linked servers* are those that the client's server is connected to.

use chatty_derive::{New, request};
use serde::{Deserialize, Serialize};

use crate::types::event::Identity;

/// Removes the link preview from one of the requester's messages. It also works while the preview
/// is still being fetched.
///
/// - Response: `Done`, once the linked servers have the change or after at most 0.6 s.
#[request(202, Changes, follows_messages)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct RemovePreview {
    /// The message.
    pub message: Identity,
}
