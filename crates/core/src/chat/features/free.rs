//! Freeing the name of a guest who does not come back.
//!
//! This happens by itself thirty days after a guest's last visit (`sessions/guests.rs`). But servers did not always
//! note visits, so for older guests nobody knows the last one. They keep their names until the owner of the cluster
//! frees them.

use serde::{Deserialize, Serialize};

use super::{Ask, Effect, Feature, Refusal, Turn, cost};
use crate::chat::accounts::{ACCOUNT, USED, Used};
use crate::store::register::RegisterKey;
use crate::types::id::AccountId;
use crate::wire::session::Why;

/// Frees the name of a guest who is not here. He keeps his account, and has the name again when he comes back, if
/// nobody took it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FreeName {
    /// Whose.
    pub account: AccountId,
}

impl Feature for FreeName {
    const EFFECT: Effect = Effect::Changes;
}

impl Ask for FreeName {
    fn cost(&self) -> u64 {
        cost::WRITE
    }

    fn written_for(&self) -> Option<AccountId> {
        Some(self.account)
    }

    fn carry_out(&self, turn: &mut Turn<'_>) -> Result<(), Refusal> {
        turn.must_own()?;
        let rooms = turn.rooms();
        let Some(nick) = rooms.nick(self.account) else {
            return Err((Why::NoSuchPerson, "there is no such account".into()));
        };
        if rooms.has_registered(self.account) {
            let why = format!("{nick} is a registered name and can't be released");
            return Err((Why::Forbidden, why));
        }
        if turn.presence().is_attached(self.account) {
            return Err((
                Why::Forbidden,
                format!("{nick} is online, so the name can't be released"),
            ));
        }
        if !turn.hears_most() {
            // He may be at one of the others.
            let why = "this server can't reach enough other servers to tell who is online";
            return Err((Why::NotReady, why.into()));
        }
        if !rooms.is_freed(self.account) || !turn.is_abreast() {
            // It stands among what is his own, as if he had given the name up, and counts against his claim to it.
            let claim = RegisterKey::Nick(self.account);
            turn.keep_for(self.account, (ACCOUNT, USED), &Used::Freed, claim)?;
        }
        turn.done();
        Ok(())
    }
}
