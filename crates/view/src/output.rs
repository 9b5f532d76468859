//! What the view asks its front end to do.

use chatty_protocol::client;

use crate::model::Notification;

/// An output that the front end must handle, in order.
#[derive(Clone, Debug, PartialEq)]
#[must_use]
pub enum Output {
    /// An output for the network. Client events are included for programs that store the account;
    /// the view has already processed them.
    Net(client::Output),
    /// Save these bytes for the next start, replacing the previous ones. They hold the drafts and
    /// the active conversation.
    Keep(Vec<u8>),
    /// The snapshot has changed.
    Changed,
    /// Notify the user of a mention or direct message.
    Notify(Notification),
}
