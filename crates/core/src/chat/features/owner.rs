//! Who owns the cluster: whoever opened the newest link first, or was given it by the owner before him.
//!
//! Links are made on a server's machine ([`Pass`]), also for clusters that are older than this feature. The log says
//! who opened one. If two people open it at the same moment at two servers, the register merges so that the first has
//! it everywhere. Nobody is told that he owns the cluster while an earlier opening can still turn up.

use serde::{Deserialize, Serialize};

use super::doors::{Door, Rules};
use super::kept::OWNER;
use super::{After, Ask, Effect, Feature, Refusal, Text, Turn, cost};
use crate::chat::rooms::Rooms;
pub(crate) use crate::chat::rooms::ownership::owned_since;
pub use crate::chat::rooms::ownership::owner;
use crate::chat::rooms::ownership::{Grant, newest, owners};
use crate::store::register::RegisterKey;
use crate::types::event::{Merge, Rank};
use crate::types::id::{AccountId, RoomId};
use crate::types::link::{Pass, SECRET_BYTES_MAX};
use crate::types::secret::Secret;
use crate::wire::session::Why;

/// The number of its changes.
pub(crate) const KEPT: u16 = OWNER;

/// The most owners that a cluster may ever have had. Each one is kept…
const OWNERS_KEPT_MAX: usize = 2000;
/// … and this many of them got it from the owner before. The rest is for links, so that the people who run the servers
/// can always take the cluster back.
const HANDED_OVER_MAX: usize = 1000;
/// What stands for a link that was opened.
const OPENED: &str = "chatty 1 opened links that make an owner";

/// Opens a link that makes the asker the owner. It is done when that stands on most servers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Own {
    /// The link's secret: a [`Pass`].
    pub secret: Secret,
}

impl Feature for Own {
    const EFFECT: Effect = Effect::Changes;
}

/// What somebody may do for the whole cluster: [`Rank::Founder`] owns it, [`Rank::Op`] invites people to it.
pub fn office(rooms: &Rooms, account: AccountId) -> Rank {
    match owner(rooms) {
        Some(owner) if owner == account => Rank::Founder,
        _ => rooms.rank(RoomId::cluster(), account).min(Rank::Op),
    }
}

impl Turn<'_> {
    /// For what only the owner of the cluster may do.
    pub(crate) fn must_own(&self) -> Result<(), Refusal> {
        let why = match owner(self.rooms()) {
            Some(owner) if owner == self.account() => return Ok(()),
            Some(_) => "only the owner of this cluster can do that",
            None => {
                "this cluster has no owner yet; run `chatty-server owner` on a server to get an owner's link"
            }
        };
        Err((Why::Forbidden, why.into()))
    }

    /// Gives the cluster to somebody else.
    pub(super) fn hand_cluster_over(&mut self, account: AccountId) -> Result<(), Refusal> {
        self.check_owners_kept(HANDED_OVER_MAX)?;
        let before = newest(self.rooms()).map_or(0, |(_, grant)| grant.since_ms);
        let since_ms = self.clock_ms().max(before.saturating_add(1));
        let about = account.bits() ^ u128::from(since_ms);
        self.change(KEPT, RoomId::cluster(), about, Merge::First, &Grant { since_ms, account })
    }

    fn check_owners_kept(&self, most: usize) -> Result<(), Refusal> {
        if self.rooms().features(KEPT, RoomId::cluster()).count() < most {
            return Ok(());
        }
        let why = format!("this cluster has reached the limit of {most} owners");
        Err((Why::Full, why))
    }
}

impl Ask for Own {
    fn cost(&self) -> u64 {
        cost::WRITE
    }

    fn texts(&self) -> Vec<Text<'_>> {
        vec![Text { what: "link", text: self.secret.reveal(), max: SECRET_BYTES_MAX }]
    }

    fn carry_out(&self, turn: &mut Turn<'_>) -> Result<(), Refusal> {
        let (Some(pass), Some(bytes)) = (turn.pass(&self.secret), self.secret.bytes()) else {
            let why = "this link is incomplete or belongs to another cluster; copy all of it";
            return Err((Why::Invalid, why.into()));
        };
        if is_opened(turn.rooms(), pass) {
            return tell(turn);
        }
        check_day(pass, turn.clock_ms())?;
        if !turn.hears_most() {
            let why =
                "this server can't reach enough other servers to tell who opened the link first";
            return Err((Why::NotReady, why.into()));
        }
        turn.check_owners_kept(OWNERS_KEPT_MAX)?;
        let about = turn.token_key().sign(OPENED, &bytes);
        let grant = Grant { since_ms: pass.made_ms, account: turn.account() };
        turn.change(KEPT, RoomId::cluster(), about, Merge::First, &grant)?;
        Err(not_yet())
    }

    fn answer_again(&self, turn: &mut Turn<'_>) -> Result<(), Refusal> {
        tell(turn)
    }
}

/// Whether somebody opened that link, or a newer one: it makes nobody owner any more.
pub(super) fn is_opened(rooms: &Rooms, pass: Pass) -> bool {
    newest(rooms).is_some_and(|(_, grant)| grant.since_ms >= pass.made_ms)
}

fn check_day(pass: Pass, now_ms: u64) -> Result<(), Refusal> {
    if pass.is_good(now_ms) {
        return Ok(());
    }
    let why =
        "this link expired after a day; run `chatty-server owner` on a server to get a new one";
    Err((Why::BadLink, why.into()))
}

/// Whether somebody without an account may come in to open that link.
pub(crate) fn check_unopened(rooms: &Rooms, pass: Pass, now_ms: u64) -> Result<(), Refusal> {
    if is_opened(rooms, pass) {
        let why =
            "someone else opened this link first and owns this cluster; ask for an invitation";
        return Err((Why::BadLink, why.into()));
    }
    check_day(pass, now_ms)
}

/// Tells the asker that he owns the cluster, or who does.
fn tell(turn: &mut Turn<'_>) -> Result<(), Refusal> {
    let Some((about, grant)) = newest(turn.rooms()) else { return Err(not_yet()) };
    if grant.account != turn.account() {
        let owner = turn.nick_of(grant.account);
        let why = format!(
            "{owner} opened a link first and owns this cluster; ask {owner} or the server operator"
        );
        return Err((Why::Forbidden, why));
    }
    if !turn.is_settled(&RegisterKey::Feature(KEPT, RoomId::cluster(), about)) {
        return Err(not_yet());
    }
    turn.done();
    Ok(())
}

/// The program asks again by itself, under the same name, until it is settled.
fn not_yet() -> Refusal {
    (Why::Busy, "the change has not reached a majority of servers yet".into())
}

/// The new owner may do more in all his rooms, and the old one less. The old one may also have rooms open that he never
/// joined and could only see as the owner: these are closed for him.
pub(super) fn changed(after: &mut After<'_>) {
    for account in owners(after.rooms()) {
        after.changed_everywhere(account);
    }
    after.changed_for_all_devices();
    for room in after.open_rooms() {
        if Rules::of(after.rooms(), room).door == Door::Invited {
            let why = "the room is private, and you no longer own the cluster";
            after.put_out_strangers(room, after.change.nick.clone(), why);
        }
    }
}
