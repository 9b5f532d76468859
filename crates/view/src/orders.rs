//! Commands for moderating a room or creating a private one, and the requests that they send.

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

/// The notice for a user who makes a room public.
const OLD_LINES: &str =
    "Everyone can now read this room, including its earlier messages. /room private undoes this.";

/// A command about the active room, except for [`ModerationCommand::Group`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Order {
    /// Ban a user for this many milliseconds (0 means permanently), with a reason.
    Ban(String, u64, String),
    /// Lift a user's ban.
    Unban(String),
    /// Make a user read-only, or lift that.
    Quiet(String, Switch),
    /// Admit a user.
    LetIn(String),
    /// Make a user the founder.
    HandOver(String),
    /// Change a room setting, or show the settings if `None`.
    Room(Option<Rule>),
    /// Create a private room with these users.
    Group(Vec<String>),
}

/// One of the [`Rules`] of a room.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rule {
    /// Who can join.
    Door(Door),
    /// Who sees it in the directory.
    Listing(Listing),
    /// Who can post.
    Writers(Writers),
}

/// Parses a command of this group with its arguments, or returns an error message.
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

/// Parses a room setting, given by its name or as an IRC mode.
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

/// Parses `30m`, `2h`, `7d` or `2w` into milliseconds. Returns `None` for anything else.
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

/// Describes a room's settings.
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
            // Creating a group needs no room.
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
                // No confirmation is needed, because everyone in the room receives the new
                // settings.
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

    /// Admits a user to a room, and confirms in the conversation where it was requested.
    pub(crate) fn let_in(&mut self, front: ConversationId, room: RoomId, nick: String) {
        let text = format!("{nick} can now join, and is notified if online.");
        let let_in = LetIn { room, whom: Whom::Nick(nick) };
        self.ask_feature(front, Asked::Done(text), &let_in);
    }

    /// Whether a room is known to be public.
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

    /// Handles an update of a room's settings.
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
    fn ban_takes_optional_duration_and_reason() {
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
    fn room_settings_accept_irc_modes() {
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
    fn group_needs_members() {
        assert_eq!(read("group", "@bob cid"), Ok(Order::Group(vec!["bob".into(), "cid".into()])));
        assert!(read("group", "").is_err());
    }
}
