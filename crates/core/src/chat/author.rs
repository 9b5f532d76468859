//! The author of a write.

use crate::types::id::{AccountId, Mid};
use crate::types::time::Hlc;

/// On whose behalf a feature's register is written.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Author {
    pub(crate) account: AccountId,
    /// The client's change ID, if it sent one.
    pub(crate) mid: Option<Mid>,
    /// The write is ordered after this.
    pub(crate) seen: Hlc,
}

impl Author {
    /// The author of a write that the server makes for an account, outside any session.
    pub(crate) fn without_session(account: AccountId) -> Self {
        Self { account, mid: None, seen: Hlc::default() }
    }
}
