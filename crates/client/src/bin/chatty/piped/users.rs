//! Keeps track of which account has which nickname, for the direct conversations of piped mode.
//!
//! Users can change their nicknames, and a nickname can move from one account to another. `/dm bob`
//! therefore looks up bob's account once, with [`find`], and the conversation stays with that
//! account. [`Users`] supplies the nickname to print for it. It learns nicknames from the messages
//! and room events that arrive. These can arrive out of order, so their timeline positions
//! ([`Key`]) decide which nickname is the newest.

use std::collections::BTreeMap;

use chatty_client::{Chat, Code, Failure, Target};
use chatty_protocol::event::Body;
use chatty_protocol::id::AccountId;
use chatty_protocol::session::Line;
use chatty_protocol::time::Key;

/// The most users that are remembered. Beyond that, the user with the lowest account ID is
/// forgotten.
const USERS_MAX: usize = 2000;

/// The newest known nickname of each account. No two accounts have the same one.
#[derive(Debug, Default)]
pub struct Users(BTreeMap<AccountId, KnownName>);

#[derive(Debug)]
struct KnownName {
    nick: String,
    /// The newest timeline position at which the user was seen. `None` if the user is only known
    /// from a lookup, which compares as older than any position.
    seen_at: Option<Key>,
}

impl Users {
    /// Records that `account` has the nickname `nick`, unless something newer is known.
    ///
    /// `seen_at` is the position of the timeline entry that has the nickname. It is `None` for the
    /// result of a lookup, which is current and therefore always accepted.
    pub fn learn(&mut self, account: AccountId, seen_at: Option<Key>, nick: &str) {
        let is_from_timeline = seen_at.is_some();
        if let Some(known) = self.0.get_mut(&account) {
            if is_from_timeline && seen_at < known.seen_at {
                return;
            }
            if is_from_timeline {
                known.seen_at = seen_at;
            }
            if known.nick == nick {
                return;
            }
        }

        if is_from_timeline && self.has_later_holder(account, seen_at, nick) {
            return;
        }

        // Forget the previous holder of the nickname, because their new nickname is unknown.
        self.0.retain(|other, known| *other == account || known.nick != nick);
        if self.0.len() >= USERS_MAX && !self.0.contains_key(&account) {
            self.0.pop_first();
        }

        let known = self.0.entry(account).or_insert(KnownName { nick: String::new(), seen_at });
        known.nick = nick.to_owned();
    }

    /// Whether another account was seen with this nickname after the position `seen_at`.
    fn has_later_holder(&self, account: AccountId, seen_at: Option<Key>, nick: &str) -> bool {
        self.0.iter().any(|(other, known)| {
            *other != account && known.nick == nick && known.seen_at > seen_at
        })
    }

    /// The newest known nickname of an account.
    pub fn name(&self, account: AccountId) -> Option<&str> {
        self.0.get(&account).map(|known| known.nick.as_str())
    }
}

/// The user whom [`find`] has found.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct User {
    pub account: AccountId,
    pub nick: String,
}

/// Looks up who has a nickname now.
pub async fn find(chat: &Chat, nick: &str) -> Result<User, Failure> {
    match chat.person(nick).await {
        Ok(found) => Ok(User { account: found.account, nick: found.nick }),
        // A server of the first release has no lookup, and rejects the request as invalid.
        Err(Failure::Refused(Code::Invalid, _)) => find_in_history(chat, nick).await,
        Err(failure) => Err(failure),
    }
}

/// Finds a user's account in the newest direct message between them and this session's user.
async fn find_in_history(chat: &Chat, nick: &str) -> Result<User, Failure> {
    let before = None;
    let limit = 1;
    let page = chat.page(Target::Nick(nick.to_owned()), before, limit).await?;

    let me = chat.state().account.unwrap_or_default();
    let Some(account) = page.lines.last().and_then(|entry| other_participant(entry, me)) else {
        let reason = format!(
            "nothing was said between {nick} and you yet, and this server is too old to tell who \
             that is; begin with /dm {nick} TEXT"
        );
        return Err(Failure::Refused(Code::Unknown, reason));
    };
    Ok(User { account, nick: nick.to_owned() })
}

/// The participant of a direct message who is not `me`. `None` if the entry is not a direct
/// message.
fn other_participant(entry: &Line, me: AccountId) -> Option<AccountId> {
    match entry.event.body()? {
        Body::Direct(direct) if entry.event.actor == me => Some(direct.to),
        Body::Direct(_) => Some(entry.event.actor),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use chatty_protocol::id::Origin;
    use chatty_protocol::time::Hlc;

    const BOB: AccountId = AccountId::new(1);
    const CYN: AccountId = AccountId::new(2);

    fn at(ms: u64) -> Option<Key> {
        Some(Key { hlc: Hlc::at_ms(ms), origin: Origin::new(1), seq: 1 })
    }

    #[test]
    fn the_newest_nickname_wins() {
        let mut users = Users::default();
        users.learn(BOB, at(1), "bob");
        users.learn(BOB, at(3), "rob");
        users.learn(BOB, at(2), "bob");
        assert_eq!(users.name(BOB), Some("rob"), "a late message has an old name");
        users.learn(BOB, None, "bert");
        assert_eq!(users.name(BOB), Some("bert"), "a lookup is always current");
    }

    #[test]
    fn a_nickname_has_only_its_newest_holder() {
        let mut users = Users::default();
        users.learn(BOB, at(1), "bob");
        users.learn(CYN, at(2), "bob");
        assert_eq!((users.name(BOB), users.name(CYN)), (None, Some("bob")));
        users.learn(BOB, at(1), "bob");
        assert_eq!(users.name(CYN), Some("bob"), "a late message does not reclaim a name");
        assert_eq!(users.0.len(), 1);
    }

    #[test]
    fn the_number_of_users_is_bounded() {
        let mut users = Users::default();
        for n in 0..=USERS_MAX as u128 {
            users.learn(AccountId::new(n), at(1), &n.to_string());
        }
        assert_eq!(users.0.len(), USERS_MAX);
    }
}
