//! Admission to the cluster: listener policy, invitations and suspensions.
//!
//! Each listener either admits or refuses users without an account. Where it refuses them, the
//! client presents an invitation before the attach. An owner link is presented the same way,
//! because someone has to be first.
//!
//! An invitation counts as used as soon as the account is created, and that is persisted before the
//! welcome. A client that disconnects in between has therefore used it. If the use were written at
//! the welcome, a server crashing just then would admit one user too many, whom the other servers
//! would count later. The use is not refunded either, or a client could create unlimited accounts
//! with a single-use link by disconnecting each time.

use super::refuse::{No, SESSION, refusal};
use crate::chat::Chat;
use crate::chat::addresses::is_known;
use crate::chat::features::invite::{self, Invitation, LetsIn, UseInvitation, Validator};
use crate::chat::features::{Feature as _, Refusal, owner, suspend};
use crate::io::{Came, Guests};
use crate::node::Node;
use crate::types::event::Merge;
use crate::types::id::{AccountId, RoomId, SessionId};
use crate::types::link::Pass;
use crate::types::secret::Secret;
use crate::types::time::Now;
use crate::types::token::AddressHash;
use crate::wire::session::{Asked, Attach, Why};

/// What is known about a client before it identifies itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Default)]
pub(super) struct Door {
    guests: Guests,
    /// Its address, used to throttle password attempts.
    pub(super) from: AddressHash,
    /// The same address, unless it is a shared one.
    own: Option<AddressHash>,
    /// The link that it presented, until redeemed.
    shown: Option<Shown>,
}

/// The link presented by a user without an account.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Shown {
    Invitation(u128),
    Pass(Pass),
}

impl Shown {
    fn read(secret: &Secret, node: &Node) -> Option<Self> {
        let key = &node.config.token_key;
        let pass = Pass::open(secret, key, node.config.me.cluster).map(Self::Pass);
        pass.or_else(|| invite::id(secret, key).ok().map(Self::Invitation))
    }
}

/// Whether this request presents an invitation before the attach.
pub(super) fn is_invitation(asked: &Asked) -> bool {
    asked.number == UseInvitation::NUMBER
}

fn turned_away((why, reason): Refusal) -> No {
    refusal(SESSION, why, reason)
}

impl Chat {
    /// Records a client's address and its listener's guest policy.
    pub(crate) fn on_came(&mut self, node: &Node, id: SessionId, came: Came) {
        let hash = |from| node.config.token_key.address(from);
        let (from, own) = (came.from.map(hash), came.from.filter(|from| is_known(*from)).map(hash));
        if let Some(session) = self.sessions.all.get_mut(&id) {
            let from = from.unwrap_or_default();
            session.client.door = Door { guests: came.guests, from, own, shown: None };
        }
    }

    /// Records an invitation presented before the attach. Any error is reported at the attach.
    pub(super) fn show_invitation(&mut self, node: &Node, id: SessionId, asked: &Asked) {
        let shown = postcard::take_from_bytes::<UseInvitation>(&asked.what).ok();
        let shown = shown.and_then(|(shown, _)| Shown::read(&shown.secret, node));
        if let Some(session) = self.sessions.all.get_mut(&id) {
            session.client.door.shown = shown;
        }
    }

    /// Checks that a client can attach on its listener.
    pub(super) fn check_door(
        &mut self,
        node: &Node,
        now: Now,
        id: SessionId,
        attach: &Attach,
    ) -> Result<(), No> {
        let Some(session) = self.sessions.all.get_mut(&id) else { return Ok(()) };
        if !attach.token.is_empty() || session.client.door.guests == Guests::Welcome {
            session.client.door.shown = None;
            return Ok(());
        }
        let Some(shown) = session.client.door.shown else {
            let why =
                "guests are not allowed here: log in, or ask the cluster's owner for an invitation";
            return Err(refusal(SESSION, Why::Forbidden, why));
        };
        self.check_newcomer(node, now, shown).map_err(turned_away)
    }

    fn check_newcomer(&self, node: &Node, now: Now, shown: Shown) -> Result<(), Refusal> {
        let now_ms = node.clock.told_ms(now);
        match shown {
            Shown::Pass(pass) => owner::check_unopened(&self.rooms, pass, now_ms),
            Shown::Invitation(id) => {
                let invitation = Invitation::find(&self.rooms, id, &node.unreachable())?;
                invitation.check_newcomer(now_ms, self.invitations.uses(id))?;
                Validator::new(&self.rooms, now_ms).check(id, LetsIn::Anybody)
            }
        }
    }

    /// Redeems the presented invitation as the account is created. Others may have used it up since
    /// it was presented.
    pub(super) fn use_shown(&mut self, node: &mut Node, now: Now, id: SessionId) -> Result<(), No> {
        let Some(session) = self.sessions.all.get_mut(&id) else { return Ok(()) };
        let (account, shown) = (session.account, session.client.door.shown.take());
        let Some(shown) = shown else { return Ok(()) };
        self.check_newcomer(node, now, shown).map_err(turned_away)?;
        let Shown::Invitation(shown) = shown else { return Ok(()) };
        let by = (account, None, self.sessions.seen(id));
        let what = (invite::USES, RoomId::cluster(), invite::use_of(shown, account));
        let written = self.write_change(node, now, by, what, Merge::First, &());
        self.sessions.await_own(id, written.map_err(turned_away)?);
        self.invitations.note(shown, account);
        Ok(())
    }

    /// Records a user's address and broadcasts it to the other servers.
    pub(super) fn note_address(&mut self, now: Now, id: SessionId) {
        let Some(session) = self.sessions.all.get(&id) else { return };
        let (account, from) = (session.account, session.client.door.own);
        if let Some(from) = from {
            self.words.push(self.addresses.come(now.wall_ms, account, from));
        }
    }

    /// The refusal for a suspended account.
    pub(super) fn suspended(&self, now_ms: u64, account: AccountId) -> Option<No> {
        let why = suspend::suspension(&self.rooms, now_ms, account)?;
        Some(refusal(SESSION, Why::Forbidden, why))
    }
}
