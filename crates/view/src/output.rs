//! What the view asks its front end to do.
//!
//! The view does no I/O of its own. After each input or timeout, the front end takes the view's
//! [`Output`]s and executes them.

use chatty_protocol::client;

use crate::model::Notification;

/// Something that the front end must do for the view. Outputs must be handled in order.
#[derive(Clone, Debug, PartialEq)]
#[must_use]
pub enum Output {
    /// An output of the client state machine, such as a frame to send. It may also be a client
    /// event. The view has already processed those, and passes them on for programs that store the
    /// account.
    Net(client::Output),
    /// Save these bytes for the next start, replacing the previous ones. They hold the drafts and
    /// the active conversation.
    Keep(Vec<u8>),
    /// The [snapshot](crate::View::snapshot) has changed, so the front end should draw it again.
    Changed,
    /// Notify the user, for example of a mention, a direct message or a reminder.
    Notify(Notification),
}
