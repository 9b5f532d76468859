//! Where people come from, as far as a ban needs it: somebody who is put out of a room and makes a new account is kept
//! out of it for a day at most. Registering a name for that account does not help him.
//!
//! An address is a keyed hash ([`TokenKey::address`](crate::types::token::TokenKey::address)). Servers tell each other
//! where people are, as they tell who is there, and write none of it down. Only a ban keeps an address, that of the
//! banned person. Addresses that many people share do not count: loopback, and a proxy that names no client.
//!
//! Each server tells a new link all that it knows, because the server that saw somebody may be gone. So words come late
//! and more than once. Each says when somebody was seen there, and the latest place counts.

use std::net::IpAddr;

use super::Chat;
use super::latest_accounts::LatestAccounts;
use super::register_kinds::BANS;
use super::rooms::bans::{BARRED_MS, Barred};
use super::rooms::members;
use crate::types::id::{AccountId, RoomId};
use crate::types::token::AddressHash;
use crate::wire::frame::Word;

/// The number of this [`Word`]. Its bytes are an `(AddressHash, u64)`: where somebody is, and since when, in unix
/// milliseconds.
pub(crate) const WORD: u16 = 4;

/// Whether an address tells people apart. Those of the machine itself do not: many people share them.
pub(crate) fn is_known(from: IpAddr) -> bool {
    let from = from.to_canonical();
    !from.is_loopback() && !from.is_unspecified()
}

/// Where each account was last seen.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct Addresses(LatestAccounts<AddressHash>);

impl Addresses {
    pub(crate) fn of(&self, account: AccountId) -> Option<AddressHash> {
        self.0.get(account).map(|(_, address)| *address)
    }

    /// Somebody attaches here; gives what the others are to be told.
    pub(crate) fn come(&mut self, now_ms: u64, account: AccountId, address: AddressHash) -> Word {
        // This must count more than what was known, even if another server's clock is ahead.
        let held = self.0.get(account).map(|(held_ms, _)| held_ms.saturating_add(1));
        let since_ms = held.map_or(now_ms, |after| now_ms.max(after));
        self.0.set(account, since_ms, address);
        word(account, address, since_ms)
    }

    /// Another server says where somebody was seen, and when.
    pub(crate) fn hear(&mut self, account: AccountId, (address, since_ms): (AddressHash, u64)) {
        let held = self.0.get(account).map(|(held_ms, held)| (held_ms, *held));
        if held.is_none_or(|held| held < (since_ms, address)) {
            self.0.set(account, since_ms, address);
        }
    }

    /// What a new link is to be told.
    pub(crate) fn words(&self) -> impl Iterator<Item = Word> + '_ {
        self.0.iter().map(|(account, since_ms, address)| word(account, *address, since_ms))
    }

    pub(crate) fn assert_invariants(&self) {
        self.0.assert_invariants();
    }
}

fn word(account: AccountId, address: AddressHash, since_ms: u64) -> Word {
    let what = crate::types::written(&(address, since_ms));
    Word { account, room: RoomId::new(0), number: WORD, what }
}

impl Chat {
    /// What a new ban keeps of somebody's address. `None` if many people share it, or if he has not been seen for long.
    /// Where a longer ban takes the place of a short one, accounts made since the first one stay out.
    pub(crate) fn bar(&self, now_ms: u64, (room, account): (RoomId, AccountId)) -> Option<Barred> {
        let now = self.addresses.of(account).map(|address| Barred { address, since_ms: now_ms });
        let kept = self.rooms.feature(BANS, room, account.bits());
        let before = kept.and_then(|(value, _)| Barred::read(value, now_ms));
        let is_there = |before: &Barred| now.is_none_or(|now| now.address == before.address);
        before.filter(|before| before.is_on(now_ms) && is_there(before)).or(now)
    }

    /// Whether a new account is kept out of a room because somebody from the same address was banned. If an op let him
    /// in, he is not.
    pub(crate) fn is_barred(&self, now_ms: u64, room: RoomId, account: AccountId) -> bool {
        self.barred_since(now_ms, room, account).is_some()
            && !members::was_let_in(&self.rooms, room, account)
    }

    /// When the ban was made that would keep him out if no op had let him in, in unix milliseconds.
    pub(crate) fn barred_since(
        &self,
        now_ms: u64,
        room: RoomId,
        account: AccountId,
    ) -> Option<u64> {
        // Most accounts are older than that.
        if account.made_ms().saturating_add(BARRED_MS) < now_ms {
            return None;
        }
        let address = self.addresses.of(account)?;
        let bans = self.rooms.bars.of(room, address).filter_map(|banned| {
            let (value, _) = self.rooms.feature(BANS, room, banned.bits())?;
            Barred::read(value, now_ms)
        });
        let held = bans.filter(|barred| barred.holds(now_ms, address, account));
        held.map(|barred| barred.since_ms).max()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::chat::rooms::Rooms;
    use crate::chat::rooms::bans::Bars;
    use crate::store::register::{Register, RegisterKey};
    use crate::types::event::Merge;
    use crate::types::time::Key;
    use crate::types::token::TokenKey;

    const NOW_MS: u64 = 1_700_000_000_000;

    fn address(text: &str) -> AddressHash {
        TokenKey::new([7; 32]).address(text.parse().unwrap())
    }

    #[test]
    fn nobody_is_known_by_an_address_of_the_machine_itself() {
        let known = ["127.0.0.1", "::1", "::", "::ffff:127.0.0.1", "10.0.0.1", "2001:db8::1"]
            .map(|text| is_known(text.parse().unwrap()));
        assert_eq!(known, [false, false, false, false, true, true]);
    }

    #[test]
    fn a_ban_holds_for_a_day_for_accounts_made_after_it_at_the_same_address() {
        let there = address("10.0.0.1");
        let barred = Barred { address: there, since_ms: NOW_MS };
        let made = |ms| AccountId::at(ms, 5);
        assert!(barred.holds(NOW_MS + 9, there, made(NOW_MS + 9)));
        assert!(!barred.holds(NOW_MS + 9, there, made(NOW_MS - 1)), "he was here before");
        assert!(!barred.holds(NOW_MS + 9, address("10.0.0.2"), made(NOW_MS + 9)));
        assert!(!barred.holds(NOW_MS + BARRED_MS, there, made(NOW_MS + 9)), "a day later");
    }

    #[test]
    fn a_room_knows_from_where_people_are_banned_until_that_is_lifted() {
        let (mut rooms, room, pat) = (Rooms::default(), RoomId::new(7), AccountId::new(5));
        let barred = Barred { address: address("10.0.0.1"), since_ms: NOW_MS };
        let mut write = |seq, until: Option<(u64, &str)>| {
            let value = postcard::to_allocvec(&(until, until.map(|_| barred))).unwrap();
            let key = Key { seq, ..Key::MIN };
            let value = Register::Feature { key, merge: Merge::Last, value, by: pat };
            rooms.write_for_tests(RegisterKey::Feature(BANS, room, pat.bits()), value);
            rooms.bars.of(room, barred.address).collect::<Vec<_>>()
        };
        assert_eq!(write(2, Some((0, "spam"))), [pat]);
        assert_eq!(write(1, None), [pat], "older news is none");
        assert_eq!(write(3, None), []);
        assert_eq!(rooms.bars, Bars::default());
    }

    fn hears(server: &mut Addresses, words: &[Word]) {
        for word in words {
            server.hear(word.account, postcard::from_bytes(&word.what).unwrap());
        }
    }

    #[test]
    fn servers_agree_where_somebody_was_last_in_whatever_order_they_hear_of_it() {
        let [mut one, mut two, mut three] = [(); 3].map(|()| Addresses::default());
        let (pat, [home, work]) = (AccountId::new(7), ["10.0.0.1", "10.0.0.2"].map(address));
        // The first two do not hear each other, and the third hears both.
        let told = [
            one.come(NOW_MS, pat, home),
            two.come(NOW_MS + 5, pat, work),
            one.come(NOW_MS + 9, pat, home),
        ];
        hears(&mut three, &told);
        hears(&mut two, &one.words().collect::<Vec<_>>());
        hears(&mut one, &told[1..2]);
        assert_eq!([one.of(pat), two.of(pat), three.of(pat)], [Some(home); 3]);
    }

    #[test]
    fn where_somebody_was_is_told_on_when_the_server_that_saw_him_is_gone() {
        let [mut one, mut two, mut three] = [(); 3].map(|()| Addresses::default());
        let (pat, there) = (AccountId::new(7), address("10.0.0.1"));
        hears(&mut two, &[one.come(NOW_MS, pat, there)]);
        hears(&mut three, &two.words().collect::<Vec<_>>());
        assert_eq!(three.of(pat), Some(there));
    }

    #[test]
    fn what_is_read_here_stands_behind_a_ban_and_ends_with_it() {
        let barred = Barred { address: address("10.0.0.1"), since_ms: NOW_MS };
        let ban = |ban: Option<(u64, &str)>| postcard::to_allocvec(&(ban, Some(barred))).unwrap();
        let read = |bytes: &[u8]| Barred::read(bytes, NOW_MS + 9);
        assert_eq!(read(&ban(Some((0, "spam")))), Some(barred), "for good");
        assert_eq!(read(&[ban(Some((NOW_MS + 9, "spam"))), vec![7]].concat()), Some(barred));
        assert_eq!([read(&ban(Some((NOW_MS, "spam")))), read(&ban(None))], [None; 2]);
        let alone = postcard::to_allocvec(&Some((0_u64, "spam"))).unwrap();
        assert_eq!(read(&alone), None, "of somebody who comes from where many do");
    }

    #[test]
    #[should_panic(expected = "each has its time once")]
    fn an_address_without_a_time_breaks_a_rule() {
        Addresses(LatestAccounts::broken()).assert_invariants();
    }
}
