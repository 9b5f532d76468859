//! The life of a session, from the moment that its client connects until it disconnects.
//!
//! A session starts without an account. Its client then attaches, which takes these steps:
//!
//! 1. `admission` checks that a client without an account may join, for example by invitation.
//! 2. `attach` finds or creates the client's account. `api` does so for a client with an API token.
//! 3. `welcome` reopens the client's rooms, and sends the response to the attach.
//! 4. `catch_up` delivers what the client missed. The session is then *live*: it receives new
//!    events as they arrive.
//!
//! `lifecycle` creates and ends sessions, `tokens` issues the tokens with which clients attach
//! again, and `session_index` finds the sessions of an account or a room.

pub(crate) mod admission;
mod api;
pub(crate) mod app_sockets;
pub(crate) mod attach;
pub(crate) mod catch_up;
pub(crate) mod lifecycle;
pub(crate) mod session_index;
pub(crate) mod tokens;
pub(crate) mod welcome;
#[cfg(test)]
mod tests;
