//! Room bans: the user is removed and cannot rejoin until the ban expires or is lifted.
//!
//! A ban is a register, a stored value that all servers merge identically. It is separate from the
//! membership register, so it also overrides a concurrent join on another server: see
//! `chat/rooms/membership.rs`. Only a join after the ban ends counts. The room sees a kick marked
//! as a ban.

use serde::{Deserialize, Serialize};

use super::kept::BANS;
use super::kick::{check_kickable, kick};
use super::let_in::is_let_in;
use super::whom::Whom;
use super::{After, Ask, Effect, Feature, Refusal, Text, Turn, cost};
use crate::chat::access::{Deed, out_of};
pub(crate) use crate::chat::rooms::bans::Banned;
use crate::store::register::{Membership, RegisterKey};
use crate::types::event::Merge;
use crate::types::id::{AccountId, RoomId};
use crate::wire::session::{ClosedWhy, TOPIC_BYTES_MAX, Why};

/// The feature number of its registers, which are keyed by account.
pub(crate) const KEPT: u16 = BANS;
/// The maximum number of accounts ever banned from a room. Ended bans stay stored.
pub const BANS_KEPT_MAX: usize = 10_000;

/// Bans a user from a room, or lifts the ban.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ban {
    /// The room.
    pub room: RoomId,
    /// The user.
    pub whom: Whom,
    /// Whether to ban or unban.
    pub sentence: Sentence,
}

/// Whether to ban or unban a user.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Sentence {
    /// Remove the user and keep them out.
    Banned {
        /// The duration in milliseconds; 0 means permanent.
        for_ms: u64,
        /// The reason, which may be empty.
        reason: String,
    },
    /// Allow the user to rejoin.
    Lifted,
}

impl Feature for Ban {
    const EFFECT: Effect = Effect::Changes;
}

impl Ask for Ban {
    fn cost(&self) -> u64 {
        2 * cost::WRITE
    }

    fn texts(&self) -> Vec<Text<'_>> {
        let reason = match &self.sentence {
            Sentence::Banned { reason, .. } => {
                Some(Text { what: "reason", text: reason, max: TOPIC_BYTES_MAX })
            }
            Sentence::Lifted => None,
        };
        self.whom.text().into_iter().chain(reason).collect()
    }

    fn carry_out(&self, turn: &mut Turn<'_>) -> Result<(), Refusal> {
        turn.may(self.room, Deed::Ban)?;
        let account = self.whom.find(turn)?;
        match &self.sentence {
            Sentence::Banned { for_ms, reason } => self.ban(turn, account, *for_ms, reason)?,
            Sentence::Lifted => self.lift(turn, account)?,
        }
        turn.done();
        Ok(())
    }

    /// Kicks the user if the requester banned them and they are still a member: a server may have
    /// crashed between the two writes. This reads the stored ban, not the request, because a
    /// different request can be mistaken for a retry.
    fn answer_again(&self, turn: &mut Turn<'_>) -> Result<(), Refusal> {
        if let Ok(account) = self.whom.find(turn) {
            let membership = turn.rooms().membership(self.room, account);
            let is_joined = matches!(membership, Some((_, Membership::Joined)));
            let own = self.standing(turn, account).filter(|ban| ban.by == turn.account());
            if let Some(ban) = own.filter(|_| is_joined) {
                let kick = kick(turn, account, &ban.reason).as_ban();
                turn.write(RegisterKey::Member(self.room, account), self.room, kick)?;
            }
        }
        turn.done();
        Ok(())
    }
}

impl Ban {
    /// The user's ban, if it is in force.
    fn standing(&self, turn: &Turn<'_>, account: AccountId) -> Option<Banned> {
        let ban = Banned::of(turn.rooms(), (self.room, account));
        ban.filter(|ban| !ban.is_over(turn.clock_ms()))
    }

    fn ban(
        &self,
        turn: &mut Turn<'_>,
        account: AccountId,
        for_ms: u64,
        reason: &str,
    ) -> Result<(), Refusal> {
        check_kickable(turn, self.room, account)?;
        let until_ms = match for_ms {
            0 => 0,
            for_ms => turn.clock_ms().saturating_add(for_ms),
        };
        let is_said = |ban: &Banned| ban.until_ms == until_ms && ban.reason == reason;
        if self.standing(turn, account).as_ref().is_some_and(is_said) && turn.is_abreast() {
            return Ok(());
        }
        let name = turn.name_of(self.room)?;
        let full = format!("{name} has reached the limit of {BANS_KEPT_MAX} banned users");
        turn.must_fit(KEPT, self.room, account.bits(), BANS_KEPT_MAX, full)?;
        let kick = kick(turn, account, reason);
        let member = RegisterKey::Member(self.room, account);
        // Both are written, or neither.
        turn.must_reach(member)?;
        // New accounts from the same address are also excluded for a while: see
        // `chat/address_bans.rs`.
        let ban = (Some((until_ms, reason)), turn.bar(self.room, account));
        turn.change(KEPT, self.room, account.bits(), Merge::Last, &ban)?;
        // Also kick a user who was admitted but has not joined, or they could join once the ban
        // expires.
        if turn.is_in(self.room, account) || is_let_in(turn.rooms(), self.room, account) {
            turn.write(member, self.room, kick.as_ban())?;
        }
        turn.banned_from_now_on(self.room, kick, for_ms);
        Ok(())
    }

    fn lift(&self, turn: &mut Turn<'_>, account: AccountId) -> Result<(), Refusal> {
        if self.standing(turn, account).is_some() {
            let lifted: Option<(u64, &str)> = None;
            return turn.change(KEPT, self.room, account.bits(), Merge::Last, &lifted);
        }
        if !turn.is_abreast() {
            // The requester may have seen the ban on another server.
            let why = "this server is still syncing recent changes; try again";
            return Err((Why::Busy, why.into()));
        }
        let (nick, name) = (turn.nick_of(account), turn.name_of(self.room)?);
        Err((Why::Unknown, format!("{nick} is not banned from {name}")))
    }
}

/// Removes the user, unless the ban has been lifted or has expired.
pub(super) fn changed(after: &mut After<'_>) {
    let (room, account) = (after.event.room, after.whom());
    let out = out_of(after.rooms(), after.clock_ms(), (account, room));
    let (by, reason) = (after.change.nick.clone(), out.map_or_else(String::new, |out| out.reason));
    after.put_out(account, &ClosedWhy::Kicked { by, reason });
    after.changed_for(account);
    after.changed_for_watchers();
}
