//! Roles that the cluster's owner grants: ownership, the right to invite users to the cluster, and
//! moderator of a room that has none left.

use serde::{Deserialize, Serialize};

use super::owner::owner;
use super::suspend::suspension;
use crate::bugs::bug;
use crate::chat::features::moderation::roles::set_rank;
use crate::chat::features::{Effect, Feature, FeatureHandler, Refusal, RequestContext, cost};
use crate::types::event::Rank;
use crate::types::id::{AccountId, RoomId};
use crate::wire::session::Why;

/// Gives a user a rank in a room or in the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Appoint {
    /// The room in which the user becomes a moderator, or [`RoomId::cluster`].
    pub room: RoomId,
    /// The user.
    pub account: AccountId,
    /// For the cluster, [`Rank::Founder`] transfers ownership and [`Rank::Op`] allows inviting
    /// users.
    pub rank: Rank,
}

impl Feature for Appoint {
    const EFFECT: Effect = Effect::Changes;
}

impl FeatureHandler for Appoint {
    fn cost(&self) -> u64 {
        cost::WRITE
    }

    fn execute(&self, turn: &mut RequestContext<'_>) -> Result<(), Refusal> {
        turn.require_owner()?;
        if turn.rooms().nick(self.account).is_none() {
            return Err((Why::NoSuchPerson, "there is no such account".into()));
        }
        if self.room == RoomId::cluster() {
            turn.rooms().require_account(self.account)?;
        }
        if self.rank > Rank::Member
            && suspension(turn.rooms(), turn.clock_ms(), self.account).is_some()
        {
            let why =
                format!("{} is suspended; lift the suspension first", turn.nick_of(self.account));
            return Err((Why::Forbidden, why));
        }
        match (self.room == RoomId::cluster(), self.rank) {
            // A cluster never loses its owner: ownership can only be transferred.
            (true, Rank::Founder) if owner(turn.rooms()) != Some(self.account) => {
                turn.transfer_cluster(self.account)?;
            }
            (true, Rank::Founder) => {}
            (true, rank) => self.write(turn, rank)?,
            (false, Rank::Op) => {
                self.check_unmoderated(turn)?;
                self.write(turn, Rank::Op)?;
            }
            (false, _) => {
                let why = "in a room without moderators you can only appoint a moderator";
                return Err((Why::Invalid, why.into()));
            }
        }
        turn.done();
        Ok(())
    }
}

impl Appoint {
    /// Checks that the room has no active moderators. The appointee must already be a member, so
    /// this grants no new read access.
    fn check_unmoderated(&self, turn: &RequestContext<'_>) -> Result<(), Refusal> {
        let (rooms, name) = (turn.rooms(), turn.name_of(self.room)?);
        let is_there = |account| suspension(rooms, turn.clock_ms(), account).is_none();
        let mut ops = rooms
            .members(self.room)
            .filter(|account| rooms.rank(self.room, *account) > Rank::Member);
        if ops.any(is_there) && !bug!(OwnerMeddles) {
            let why = format!(
                "{name} still has a moderator, who can appoint others; if they lost their account, suspend it first"
            );
            return Err((Why::Forbidden, why));
        }
        if !rooms.is_member(self.room, self.account) {
            let nick = turn.nick_of(self.account);
            let why =
                format!("{nick} is not a member of {name}; only members can become moderators");
            return Err((Why::PersonNotIn, why));
        }
        Ok(())
    }

    fn write(&self, turn: &mut RequestContext<'_>, rank: Rank) -> Result<(), Refusal> {
        if turn.rooms().rank(self.room, self.account) == rank && turn.is_caught_up() {
            return Ok(());
        }
        set_rank(turn, self.room, self.account, rank)
    }
}
