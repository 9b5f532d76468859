//! The author of a write to a register.
//!
//! Code that writes a register passes an [`Author`], from which the server takes the account, the
//! ID and the earliest timestamp of the resulting `Change` event.

use crate::types::id::{AccountId, Mid};
use crate::types::time::Hlc;

/// The account on whose behalf a register is written, and what its client has supplied for that
/// write.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Author {
    pub(crate) account: AccountId,
    /// The ID of the change, by which a client's retry is recognized. With `None`, the server
    /// generates an ID.
    pub(crate) mid: Option<Mid>,
    /// The latest timestamp that the author is known to have seen. The write gets a later one, so
    /// it is ordered after everything that the author knew of.
    pub(crate) seen: Hlc,
}

impl Author {
    /// The author of a write that the server makes for an account, outside any session.
    pub(crate) fn without_session(account: AccountId) -> Self {
        Self { account, mid: None, seen: Hlc::default() }
    }
}
