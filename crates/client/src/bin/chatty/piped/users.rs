//! Tracks the current nickname of each account that a piped session has seen. A nickname can move
//! from one account to another.

use std::collections::BTreeMap;

use chatty_client::{Chat, Code, Failure, Target};
use chatty_protocol::event::Body;
use chatty_protocol::id::AccountId;
use chatty_protocol::session::Line;
use chatty_protocol::time::Key;

/// The most users that are remembered.
const USERS_MAX: usize = 2000;

/// The latest known nickname of each user, and the timeline position where it was seen.
#[derive(Debug, Default)]
pub struct Users(BTreeMap<AccountId, KnownName>);

#[derive(Debug)]
struct KnownName {
    nick: String,
    /// `None` if the user is only known from a lookup.
    seen_at: Option<Key>,
}

impl Users {
    /// Records a nickname seen at position `at`, or a current one if `None`. Older information is
    /// ignored.
    pub fn learn(&mut self, account: AccountId, at: Option<Key>, nick: &str) {
        if let Some(known) = self.0.get_mut(&account) {
            if at.is_some() && at < known.seen_at {
                return;
            }
            known.seen_at = at.or(known.seen_at);
            if known.nick == nick {
                return;
            }
        }

        if at.is_some() && self.has_later_holder(account, at, nick) {
            return;
        }

        // Forget the previous holder, because their new nickname is unknown.
        self.0.retain(|other, known| *other == account || known.nick != nick);
        if self.0.len() >= USERS_MAX && !self.0.contains_key(&account) {
            self.0.pop_first();
        }
        let known = self.0.entry(account).or_insert(KnownName { nick: String::new(), seen_at: at });
        known.nick = nick.to_owned();
    }

    /// Whether another account was seen with this nickname after position `at`.
    fn has_later_holder(&self, account: AccountId, at: Option<Key>, nick: &str) -> bool {
        self.0
            .iter()
            .any(|(other, known)| *other != account && known.nick == nick && known.seen_at > at)
    }

    pub fn name(&self, account: AccountId) -> Option<&str> {
        self.0.get(&account).map(|known| known.nick.as_str())
    }
}

/// The result of a lookup.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct User {
    pub account: AccountId,
    pub nick: String,
}

/// Looks up who has a nickname now.
pub async fn find(chat: &Chat, nick: &str) -> Result<User, Failure> {
    match chat.person(nick).await {
        Ok(found) => Ok(User { account: found.account, nick: found.nick }),
        Err(Failure::Refused(Code::Invalid, _)) => find_in_history(chat, nick).await,
        Err(failure) => Err(failure),
    }
}

/// Servers of the first release have no lookup, so take the account from an earlier direct message.
async fn find_in_history(chat: &Chat, nick: &str) -> Result<User, Failure> {
    let page = chat.page(Target::Nick(nick.to_owned()), None, 1).await?;
    let me = chat.state().account.unwrap_or_default();
    let Some(account) = page.lines.last().and_then(|message| other(message, me)) else {
        let reason = format!(
            "nothing was said between {nick} and you yet, and this server is too old to tell who that \
             is; begin with /dm {nick} TEXT"
        );
        return Err(Failure::Refused(Code::Unknown, reason));
    };
    Ok(User { account, nick: nick.to_owned() })
}

/// The other participant of a direct message.
fn other(message: &Line, me: AccountId) -> Option<AccountId> {
    match message.event.body()? {
        Body::Direct(direct) if message.event.actor == me => Some(direct.to),
        Body::Direct(_) => Some(message.event.actor),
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
