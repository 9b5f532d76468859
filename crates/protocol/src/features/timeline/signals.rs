//! Signals: what the clients of gateways send each other besides messages.

use chatty_derive::{request, update};
use serde::{Deserialize, Serialize};

use crate::types::id::{AccountId, Mid, RoomId};
use crate::types::message::MessageRef;
use crate::wire::session::Target;

/// The content of a signal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Signal {
    /// Tags without a message.
    Tags(String),
    /// A request to an IRC client, such as for its version, or the reply to one.
    Ctcp {
        /// Whether it is a reply.
        is_reply: bool,
        /// The command and its parameters.
        text: String,
    },
    /// Why the sender is about to delete a message.
    DeletionReason(MessageRef, String),
}

/// Sends a signal from a gateway session. Answered by done.
///
/// - Response: `SignalReceived` (58) to the conversation's gateway sessions, then `Done`.
#[request(94, Reads)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SendSignal {
    /// The recipient.
    pub to: Target,
    /// The signal.
    pub signal: Signal,
}

/// Sent to the gateway sessions that receive a conversation's messages, including the sender's.
#[update(58)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SignalReceived {
    /// The conversation.
    pub room: RoomId,
    /// The sender.
    pub from: AccountId,
    /// Their name.
    pub nick: String,
    /// The recipient, in a direct conversation.
    pub to: Option<AccountId>,
    /// The ID of the request that sent it.
    pub mid: Mid,
    /// When it was sent, in Unix milliseconds.
    pub time_ms: u64,
    /// The signal.
    pub signal: Signal,
}
