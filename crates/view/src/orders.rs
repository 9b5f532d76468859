//! What is typed to look after a room or to make a private one, and what the servers are asked for it.

use chatty_core::chat::features::ban::{Ban, Sentence};
use chatty_core::chat::features::doors::{Door, Listing, RoomIs, Rules, SetRoom, ToYou, Writers};
use chatty_core::chat::features::group::Group;
use chatty_core::chat::features::hand_over::HandOver;
use chatty_core::chat::features::let_in::LetIn;
use chatty_core::chat::features::quiet::Quiet;
use chatty_core::chat::features::settings::Switch;
use chatty_core::chat::features::whom::Whom;
use chatty_core::id::RoomId;

use crate::asked::Asked;
use crate::grammar::{person, split};
use crate::model::{ConversationId, EntryKind};
use crate::view::View;

/// What to tell somebody who opens a room to everybody.
const OLD_LINES: &str =
    "Everyone can now read this room, including its earlier messages. /room private undoes this.";

/// Something to be done about the room in front, but for [`Order::Group`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Order {
    /// Ban somebody, for this many milliseconds (0: for good), and why.
    Ban(String, u64, String),
    /// Let him come again.
    Unban(String),
    /// Have somebody read only, or write again.
    Quiet(String, Switch),
    /// Let somebody in.
    LetIn(String),
    /// Make somebody the founder.
    HandOver(String),
    /// Set how the room is; `None`: tell it.
    Room(Option<Rule>),
    /// Make a private room with these people.
    Group(Vec<String>),
}

/// One of the [`Rules`] of a room.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rule {
    /// Who may come in.
    Door(Door),
    /// Who sees it in the list.
    Listing(Listing),
    /// Who may write.
    Writers(Writers),
}

/// What a command of this kind says with what follows it, or what is wrong.
pub(crate) fn read(command: &str, rest: &str) -> Result<Order, String> {
    let (first, more) = split(rest);
    let nick = || person(command, first);
    Ok(match command {
        "ban" => {
            let (time, why) = split(more);
            match lasts_ms(time) {
                Some(for_ms) => Order::Ban(nick()?, for_ms, why.to_owned()),
                None => Order::Ban(nick()?, 0, more.to_owned()),
            }
        }
        "unban" => Order::Unban(nick()?),
        "quiet" => Order::Quiet(nick()?, Switch::On),
        "unquiet" => Order::Quiet(nick()?, Switch::Off),
        "invite" => Order::LetIn(nick()?),
        "transfer" => Order::HandOver(nick()?),
        "group" => {
            nick()?;
            let people = rest.split_whitespace().map(|name| person(command, name));
            Order::Group(people.collect::<Result<_, _>>()?)
        }
        "close-room" => Order::Room(Some(Rule::Door(Door::Invited))),
        _ => Order::Room(rule(rest)),
    })
}

/// A setting of a room, in our words or in those of IRC.
pub(crate) fn rule(said: &str) -> Option<Rule> {
    let said = said.to_lowercase();
    let said = said.strip_prefix("writers ").unwrap_or(&said);
    Some(match said.trim() {
        "public" | "open" | "-i" => Rule::Door(Door::Open),
        "invited" | "closed" | "private" | "+i" => Rule::Door(Door::Invited),
        "listed" | "-s" | "-p" => Rule::Listing(Listing::Listed),
        "hidden" | "secret" | "+s" | "+p" => Rule::Listing(Listing::Hidden),
        "all" | "-m" => Rule::Writers(Writers::All),
        "members" => Rule::Writers(Writers::Members),
        "registered" | "+r" => Rule::Writers(Writers::Registered),
        "ops" | "moderators" | "moderated" | "+m" => Rule::Writers(Writers::Ops),
        _ => return None,
    })
}

/// How long `30m`, `2h`, `7d` or `2w` is, in milliseconds; `None` if it is no time.
pub fn lasts_ms(text: &str) -> Option<u64> {
    let (at, unit) = text.char_indices().next_back()?;
    let minutes: u64 = match unit {
        'm' => 1,
        'h' => 60,
        'd' => 24 * 60,
        'w' => 7 * 24 * 60,
        _ => return None,
    };
    let count: u64 = text[..at].parse().ok()?;
    (count > 0).then(|| count.saturating_mul(minutes * 60_000))
}

/// How a room is, in words.
fn words(name: &str, rules: Rules) -> String {
    let door = match rules.door {
        Door::Open => "public",
        Door::Invited => "private",
    };
    let listing = match rules.listing {
        Listing::Listed => "listed",
        Listing::Hidden => "hidden",
    };
    let writers = match rules.writers {
        Writers::All => "anyone in it can post",
        Writers::Members => "only members can post",
        Writers::Registered => "only registered users can post",
        Writers::Ops => "only moderators can post",
    };
    format!("{name} is {door} and {listing}; {writers}")
}

impl View {
    pub(crate) fn order(&mut self, front: ConversationId, order: Order) {
        let room = match (front, &order) {
            (ConversationId::Room(room), _) => room,
            // It needs none.
            (ConversationId::Person(_), Order::Group(_)) => Default::default(),
            (ConversationId::Person(_), _) => return self.no_room(front),
        };
        match order {
            Order::Ban(nick, for_ms, reason) => {
                let text = format!("Banned {nick}. Use /unban {nick} to lift the ban.");
                let sentence = Sentence::Banned { for_ms, reason };
                let ban = Ban { room, whom: Whom::Nick(nick), sentence };
                self.ask_feature(front, Asked::Done(text), &ban);
            }
            Order::Unban(nick) => {
                let text = format!("Unbanned {nick}.");
                let ban = Ban { room, whom: Whom::Nick(nick), sentence: Sentence::Lifted };
                self.ask_feature(front, Asked::Done(text), &ban);
            }
            Order::Quiet(nick, to) => {
                let text = match to {
                    Switch::On => {
                        format!("{nick} is now read-only. Use /unquiet {nick} to undo this.")
                    }
                    Switch::Off => format!("{nick} can post again."),
                };
                let quiet = Quiet { room, whom: Whom::Nick(nick), to };
                self.ask_feature(front, Asked::Done(text), &quiet);
            }
            Order::LetIn(nick) => self.let_in(front, room, nick),
            Order::HandOver(nick) => {
                let hand_over = HandOver { room, to: Whom::Nick(nick) };
                self.ask_feature(front, Asked::Nothing, &hand_over);
            }
            Order::Room(Some(rule)) => {
                // Everybody in the room is told how it is then.
                let mut asked = Asked::Nothing;
                let mut set = SetRoom { room, door: None, listing: None, writers: None };
                match rule {
                    Rule::Door(door) => {
                        set.door = Some(door);
                        if door == Door::Open && !self.is_open(front) {
                            asked = Asked::Done(OLD_LINES.into());
                        }
                    }
                    Rule::Listing(listing) => set.listing = Some(listing),
                    Rule::Writers(writers) => set.writers = Some(writers),
                }
                self.ask_feature(front, asked, &set);
            }
            Order::Room(None) => self.tell_rules(front),
            Order::Group(people) => {
                let people = people.into_iter().map(Whom::Nick).collect();
                self.ask_feature(front, Asked::Group, &Group { name: None, people });
                self.type_ahead("the new room".into());
            }
        }
    }

    /// Lets somebody into a room, and tells that where it was asked for.
    pub(crate) fn let_in(&mut self, front: ConversationId, room: RoomId, nick: String) {
        let text = format!("{nick} can now join, and is notified if online.");
        let let_in = LetIn { room, whom: Whom::Nick(nick) };
        self.ask_feature(front, Asked::Done(text), &let_in);
    }

    /// Whether everybody may read there, as far as that is known.
    pub(crate) fn is_open(&self, conv: ConversationId) -> bool {
        let rules = self.conversations.get(&conv).and_then(|conversation| conversation.rules);
        rules.is_some_and(|rules| rules.door == Door::Open)
    }

    fn tell_rules(&mut self, conv: ConversationId) {
        let Some(conversation) = self.conversations.get(&conv) else { return };
        let text = words(&conversation.name, conversation.rules.unwrap_or_default());
        let how = "To change it: /room public, private, listed, hidden, all, members, registered or moderated";
        self.tell(conv, EntryKind::Info, format!("{text}. {how}"));
    }

    /// The servers tell how a room is.
    pub(crate) fn on_room_is(&mut self, is: RoomIs) {
        let RoomIs { room, name, rules, to_you } = is;
        match to_you {
            ToYou::Joinable { by } => {
                self.tell_front(
                    EntryKind::Info,
                    format!("{by} invited you to {name}: /join {name}"),
                );
            }
            ToYou::Open => {
                let conv = ConversationId::Room(room);
                self.called(conv, &name);
                let Some(conversation) = self.conversations.get_mut(&conv) else { return };
                let before = conversation.rules.replace(rules);
                if before.is_some_and(|before| before != rules) {
                    self.tell(conv, EntryKind::Info, words(&name, rules));
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_ban_may_say_how_long_and_why() {
        for (rest, for_ms, why) in [
            ("bob", 0, ""),
            ("@bob 2h", 7_200_000, ""),
            ("bob 30m too loud", 1_800_000, "too loud"),
            ("bob too loud", 0, "too loud"),
            ("bob 0m", 0, "0m"),
        ] {
            let ban = Order::Ban("bob".into(), for_ms, why.into());
            assert_eq!(read("ban", rest), Ok(ban), "{rest}");
        }
    }

    #[test]
    fn a_room_is_set_in_the_words_of_irc_too() {
        for (ours, theirs, rule) in [
            ("invited", "+i", Rule::Door(Door::Invited)),
            ("Hidden", "+s", Rule::Listing(Listing::Hidden)),
            ("writers ops", "+m", Rule::Writers(Writers::Ops)),
        ] {
            assert_eq!(
                [ours, theirs].map(|said| read("room", said)),
                [Ok(Order::Room(Some(rule))), Ok(Order::Room(Some(rule)))]
            );
        }
        assert_eq!(read("room", "what"), Ok(Order::Room(None)));
    }

    #[test]
    fn a_group_has_people() {
        assert_eq!(read("group", "@bob cid"), Ok(Order::Group(vec!["bob".into(), "cid".into()])));
        assert!(read("group", "").is_err());
    }
}
