//! Makes records fit chatty's limits, whichever format they came from.

use std::collections::BTreeSet;

use chatty_core::event::{MENTIONS_MAX, TEXT_BYTES_MAX};
use chatty_core::session::{NICK_CHARS_MAX, ROOM_CHARS_MAX, TOPIC_BYTES_MAX};
use chatty_core::types::annotation::check_reaction;
use chatty_core::types::file::{format_size, safe_name};
use chatty_core::types::message::EMOJI_PER_MESSAGE_MAX;
use chatty_core::types::strings::invisible::is_invisible;
use chatty_core::types::strings::name::composed;

use crate::record::{Message, Room, RoomKind};

/// The maximum length of an ID, in bytes.
pub(super) const ID_BYTES_MAX: usize = 256;

/// A valid nickname that resembles this name.
pub(crate) fn nick(name: &str) -> String {
    valid_name(name, NICK_CHARS_MAX, "user")
}

fn valid_name(name: &str, chars_max: usize, fallback: &str) -> String {
    let name = composed(name);
    let words = name.split(|c| is_invisible(c) || c == '~').filter(|word| !word.is_empty());
    let name = words.collect::<Vec<_>>().join("-");
    let name = name.trim_start_matches(['#', '@', '/', '-']);
    if name.is_empty() { fallback.to_owned() } else { name.chars().take(chars_max).collect() }
}

pub(super) fn room(room: &mut Room, note: &mut dyn FnMut(&'static str)) {
    room.name = match room.kind {
        RoomKind::Direct => String::new(),
        RoomKind::Public | RoomKind::Private => valid_name(&room.name, ROOM_CHARS_MAX, "room"),
    };
    if room.topic.len() > TOPIC_BYTES_MAX {
        room.topic.truncate(room.topic.floor_char_boundary(TOPIC_BYTES_MAX));
        note("topic shortened to 1,024 bytes");
    }
    keep_first_of_each(&mut room.members);
}

fn keep_first_of_each(ids: &mut Vec<String>) {
    let mut seen = BTreeSet::new();
    ids.retain(|id| seen.insert(id.clone()));
}

/// The message, followed by further ones for the rest of a long text.
pub(super) fn message(mut message: Message, note: &mut dyn FnMut(&'static str)) -> Vec<Message> {
    if !message.name.is_empty() {
        message.name = nick(&message.name);
    }
    message.reply_to.take_if(|parent| *parent == message.id);
    message.thread.take_if(|root| *root == message.id);
    keep_first_of_each(&mut message.mentions);
    message.mentions.truncate(MENTIONS_MAX);
    let mut emojis = BTreeSet::new();
    message.reactions.retain_mut(|reaction| {
        keep_first_of_each(&mut reaction.users);
        let problem = if check_reaction(&reaction.emoji).is_err() {
            "reaction left out: a custom or unknown emoji"
        } else if emojis.len() >= EMOJI_PER_MESSAGE_MAX {
            "reaction left out: more than 20 different emoji"
        } else {
            emojis.insert(reaction.emoji.clone());
            return !reaction.users.is_empty();
        };
        note(problem);
        false
    });
    let label = message.file.as_mut().map_or(0, |file| {
        file.name = safe_name(&file.name);
        "[file: , ] ".len() + file.name.len() + format_size(file.size).len()
    });
    if label + message.text.len() <= TEXT_BYTES_MAX {
        return vec![message];
    }
    note("long message split into several");
    let text = std::mem::take(&mut message.text);
    let (first, mut rest) = split_text(&text, TEXT_BYTES_MAX - label);
    let plain = Message { mentions: vec![], reactions: vec![], file: None, ..message.clone() };
    let mut parts = vec![Message { text: first.to_owned(), ..message }];
    while !rest.is_empty() {
        let (part, after) = split_text(rest, TEXT_BYTES_MAX);
        let id = format!("{}#{}", plain.id, parts.len() + 1);
        parts.push(Message { id, text: part.to_owned(), ..plain.clone() });
        rest = after;
    }
    parts
}

/// Splits off at most `bytes_max` bytes, after a line or a word if one ends in their second half.
fn split_text(text: &str, bytes_max: usize) -> (&str, &str) {
    let head = &text[..text.floor_char_boundary(bytes_max)];
    let after = |c: char| head.rfind(c).filter(|at| *at > bytes_max / 2).map(|at| at + 1);
    let end = after('\n').or_else(|| after(' ')).filter(|_| head.len() < text.len());
    text.split_at(end.unwrap_or(head.len()))
}
