//! The request and the update for *signals*, which are what IRC clients send each other besides
//! messages. Servers relay a signal between gateway sessions, and never store it.

use chatty_derive::{request, update};
use serde::{Deserialize, Serialize};

use crate::types::id::{AccountId, Mid, RoomId};
use crate::types::message::MessageRef;
use crate::wire::session::Target;

/// The content of a signal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Signal {
    /// IRC message tags that are sent without a text.
    Tags(String),
    /// A client-to-client (CTCP) request, such as for the other client's version, or the reply to
    /// one.
    Ctcp {
        /// Whether it is a reply.
        is_reply: bool,
        /// The command and its parameters.
        text: String,
    },
    /// A message that the sender is about to delete, and their reason.
    DeletionReason(MessageRef, String),
}

/// Sends a signal, such as IRC tags without a message. Only a gateway session can send one.
///
/// - Response: `SignalReceived` (58) to the conversation's gateway sessions, then `Done`.
#[request(94, Reads)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SendSignal {
    /// The room or user to send to.
    pub to: Target,
    /// The signal.
    pub signal: Signal,
}

/// Delivers a signal. It is sent to the gateway sessions that receive the conversation's messages,
/// including the sender's.
#[update(58)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SignalReceived {
    /// The conversation.
    pub room: RoomId,
    /// The sender.
    pub from: AccountId,
    /// The sender's nickname.
    pub nick: String,
    /// The recipient in a direct conversation, or `None` in a room.
    pub to: Option<AccountId>,
    /// The `mid` of the request that sent the signal.
    pub mid: Mid,
    /// When it was sent, in Unix milliseconds.
    pub time_ms: u64,
    /// The signal.
    pub signal: Signal,
}
