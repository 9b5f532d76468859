//! Formats the answers to slash commands as plain text: lists of users, rooms, servers and pinned
//! messages, a room's topic, and a change of nickname. The view shows the text in the timeline, as
//! a note that only the user sees.

use std::cmp::Reverse;

use chatty_protocol::event::Rank;
use chatty_protocol::id::{AccountId, ServerName};
use chatty_protocol::session::{Participant, RoomInfo, Status};
use chatty_protocol::types::summary::labelled_name;

use crate::conversations::timeline::RawEntry;
use crate::tr;
use crate::translation::translate;

/// The maximum number of list entries that get their own line.
const LISTED_MAX: usize = 200;

/// Joins up to [`LISTED_MAX`] entries with line breaks, and says how many more there are. `total`
/// is the number of all entries. An empty list becomes "(none)".
pub(crate) fn listed(entries: impl Iterator<Item = String>, total: usize) -> String {
    let mut lines: Vec<String> = entries.take(LISTED_MAX).collect();
    if total > LISTED_MAX {
        lines.push(tr!("view-list-more", "and {count} more", count = total - LISTED_MAX));
    }

    if lines.is_empty() {
        format!("  {}", tr!("view-list-empty", "(none)"))
    } else {
        lines.join("\n")
    }
}

/// Lists a room's participants: those who are online first, then by rank and by name. The first
/// [`LISTED_MAX`] get a line each, and the rest are only named. `is_external` says whose name must
/// be labelled as that of an external user.
pub(crate) fn people(
    mut people: Vec<Participant>,
    is_external: impl Fn(AccountId) -> bool,
) -> String {
    people.sort_by_cached_key(|person| {
        let is_away = person.servers.is_empty();
        (is_away, Reverse(person.rank), person.nick.to_lowercase())
    });

    // Add labels such as "(bot)" to the names.
    for person in &mut people {
        person.nick =
            translate(&labelled_name(person.account, &person.nick, is_external(person.account)));
    }

    let (detailed, others) = people.split_at(people.len().min(LISTED_MAX));
    let text = listed(detailed.iter().map(participant_line), detailed.len());
    if others.is_empty() {
        return text;
    }

    let names: Vec<&str> = others.iter().map(|person| person.nick.as_str()).collect();
    let more = tr!(
        "view-list-more-names",
        "and {count} more: {names}",
        count = others.len(),
        names = names.join(", ")
    );
    format!("{text}\n  {more}")
}

/// A line such as `dan (moderator), at s2`, where `s2` is a server on which dan has the room open.
fn participant_line(person: &Participant) -> String {
    let rank = match person.rank {
        Rank::Founder => format!(" ({})", tr!("view-role-founder", "founder")),
        Rank::Op => format!(" ({})", tr!("view-role-moderator", "moderator")),
        Rank::Member => String::new(),
    };

    let presence = match person.servers.as_slice() {
        [] => tr!("view-away", "away"),
        servers => {
            let names: Vec<&str> = servers.iter().map(ServerName::as_str).collect();
            tr!("view-online-at", "at {servers}", servers = names.join(", "))
        }
    };
    format!("  {}{rank}, {presence}", person.nick)
}

/// Reports the user's current nickname. `taken` is the nickname that they asked for, if someone
/// else holds it.
pub(crate) fn nick_changed(nick: &str, taken: Option<&str>) -> String {
    match taken {
        Some(taken) => tr!(
            "view-nick-was-taken",
            "The name {taken} is taken. You are now known as {nick}.",
            taken,
            nick
        ),
        None => tr!("view-nick-changed", "You are now known as {nick}.", nick),
    }
}

/// Lists rooms, each with its size and topic.
pub(crate) fn rooms(rooms: &[RoomInfo]) -> String {
    listed(rooms.iter().map(room_line), rooms.len())
}

/// A line such as `tea, 3 people: at five`.
fn room_line(room: &RoomInfo) -> String {
    let topic = if room.topic.is_empty() { String::new() } else { format!(": {}", room.topic) };
    let people = if room.participants == 1 {
        tr!("view-one-person", "1 person")
    } else {
        tr!("view-people", "{count} people", count = room.participants)
    };
    format!("  {}, {people}{topic}", room.name)
}

/// Describes a room's topic. `set_by` is the nickname of the user who set it and the time in Unix
/// milliseconds, if those are known.
pub(crate) fn topic(room: &str, topic: &str, set_by: Option<(String, u64)>, now_ms: u64) -> String {
    const HOUR_MS: u64 = 3_600_000;
    let Some((nick, at_ms)) = set_by else {
        return tr!("view-topic", "Topic of {room}: {topic}", room, topic);
    };

    // Use relative times, because the time zone is unknown here.
    let age_hours = now_ms.saturating_sub(at_ms) / HOUR_MS;
    let when = match age_hours {
        0 => tr!("view-ago-minutes", "less than an hour ago"),
        1 => tr!("view-ago-hour", "an hour ago"),
        hours @ 2..24 => tr!("view-ago-hours", "{count} hours ago", count = hours),
        24..48 => tr!("view-ago-day", "a day ago"),
        hours => tr!("view-ago-days", "{count} days ago", count = hours / 24),
    };

    tr!(
        "view-topic-set-by",
        "Topic of {room}, set by {nick} {when}: {topic}",
        room,
        nick,
        when,
        topic
    )
}

/// Lists the servers with their states: first the server to which the client is connected, and then
/// its peers as that server sees them.
pub(crate) fn servers(status: &Status) -> String {
    let connected = tr!("view-server-connected", "connected");
    let mut lines = vec![format!("  {}: {} ({connected})", status.server, status.state)];

    for link in &status.links {
        let behind = if link.behind > 0 {
            format!(", {}", tr!("view-server-behind", "{count} events behind", count = link.behind))
        } else {
            String::new()
        };
        lines.push(format!("  {}: {}{behind}", link.server, link.state));
    }
    tr!("view-servers", "Servers:\n{list}", list = lines.join("\n"))
}

/// Lists the pinned messages, each with its author. `is_external` says whose name must be labelled
/// as an external member's.
pub(crate) fn pinned(entries: &[&RawEntry], is_external: impl Fn(AccountId) -> bool) -> String {
    if entries.is_empty() {
        return tr!("view-no-pins", "No pinned messages. Moderators can pin one with /pin TEXT.");
    }

    let line = |entry: &&RawEntry| {
        let author = entry.who.as_ref().map(|(account, nick)| {
            translate(&labelled_name(*account, nick, is_external(*account)))
        });
        format!("  {}: {}", author.unwrap_or_default(), entry.summary())
    };
    tr!("view-pins", "pinned:\n{list}", list = listed(entries.iter().map(line), entries.len()))
}

#[cfg(test)]
mod tests {
    use chatty_protocol::id::AccountId;

    use super::*;

    fn participant(nick: &str, rank: Rank, servers: &[&str]) -> Participant {
        let account = AccountId::new(1);
        let nick = nick.to_owned();
        let servers = servers.iter().map(|name| ServerName::new(*name).unwrap()).collect();
        Participant { account, nick, rank, member: true, servers }
    }

    #[test]
    fn participants_are_sorted_by_presence_rank_and_name() {
        let all = vec![
            participant("ann", Rank::Founder, &[]),
            participant("cid", Rank::Member, &["s1"]),
            participant("Bob", Rank::Member, &["s1", "s2"]),
            participant("dan", Rank::Op, &["s2"]),
        ];
        let text =
            "  dan (moderator), at s2\n  Bob, at s1, s2\n  cid, at s1\n  ann (founder), away";
        assert_eq!(people(all, |_| false), text);
    }

    #[test]
    fn topic_shows_author_and_age() {
        let expected = |when| format!("Topic of deck, set by cook {when}: soup");
        for (hours, when) in [
            (0, "less than an hour ago"),
            (1, "an hour ago"),
            (23, "23 hours ago"),
            (24, "a day ago"),
            (49, "2 days ago"),
        ] {
            let now_ms = 5 + hours * 3_600_000;
            assert_eq!(topic("deck", "soup", Some(("cook".into(), 5)), now_ms), expected(when));
        }
        assert_eq!(topic("deck", "soup", None, 5), "Topic of deck: soup");
    }

    #[test]
    fn large_room_names_everyone() {
        let numbered = |nth| participant(&format!("p{nth:04}"), Rank::Member, &[]);
        let text = people((1..=2000).map(numbered).collect(), |_| false);
        assert_eq!(text.lines().count(), LISTED_MAX + 1);
        assert!(text.contains("\n  and 1800 more: p0201, p0202, ") && text.ends_with(", p2000"));
    }
}
