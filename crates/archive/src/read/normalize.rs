//! Makes records fit chatty's limits, whichever format they came from.

use std::collections::BTreeSet;

use chatty_protocol::event::{MENTIONS_MAX, TEXT_BYTES_MAX};
use chatty_protocol::features::room::webhooks::NAME_SUFFIX;
use chatty_protocol::session::{NICK_CHARS_MAX, ROOM_CHARS_MAX, TOPIC_BYTES_MAX};
use chatty_protocol::types::annotation::check_reaction;
use chatty_protocol::types::file::{format_size, safe_name};
use chatty_protocol::types::message::EMOJI_PER_MESSAGE_MAX;
use chatty_protocol::types::strings::invisible::is_invisible;
use chatty_protocol::types::strings::name::composed;

use crate::record::{File, Message, Room, RoomKind};

/// The maximum length of an ID, in bytes.
pub(super) const ID_BYTES_MAX: usize = 256;

/// A valid nickname that resembles this name.
pub(crate) fn nick(name: &str) -> String {
    let name = name.strip_suffix(NAME_SUFFIX).unwrap_or(name);
    valid_name(name, NICK_CHARS_MAX, "user")
}

/// A valid name for a room that resembles this name.
pub(crate) fn room_name(name: &str) -> String {
    valid_name(name, ROOM_CHARS_MAX, "room")
}

fn valid_name(name: &str, chars_max: usize, fallback: &str) -> String {
    let name = composed(name);
    let words = name.split(|c| is_invisible(c) || c == '~').filter(|word| !word.is_empty());
    let name = words.collect::<Vec<_>>().join("-");
    let name = name.trim_start_matches(['#', '@', '/', '-']);
    if name.is_empty() { fallback.to_owned() } else { name.chars().take(chars_max).collect() }
}

/// Makes a room's name, topic and members valid. Calls `note` if that loses something.
pub(super) fn room(room: &mut Room, note: &mut dyn FnMut(&'static str)) {
    room.name = match room.kind {
        RoomKind::Direct => String::new(),
        RoomKind::Public | RoomKind::Private => room_name(&room.name),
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

/// Makes a message valid, and returns its *parts*: the message itself, followed by further messages
/// for the rest of a long text and for its files. Calls `note` for each change to report.
pub(super) fn message(mut message: Message, note: &mut dyn FnMut(&'static str)) -> Vec<Message> {
    if !message.name.is_empty() {
        message.name = nick(&message.name);
    }

    message.reply_to.take_if(|parent| *parent == message.id);
    message.thread.take_if(|root| *root == message.id);
    keep_first_of_each(&mut message.mentions);
    message.mentions.truncate(MENTIONS_MAX);
    keep_valid_reactions(&mut message, note);

    let files = split_files(&mut message, note);
    let mut parts = split_long(message, note);
    parts.extend(files);
    parts
}

fn keep_valid_reactions(message: &mut Message, note: &mut dyn FnMut(&'static str)) {
    let mut emojis = BTreeSet::new();
    message.reactions.retain_mut(|reaction| {
        keep_first_of_each(&mut reaction.users);
        if check_reaction(&reaction.emoji).is_err() {
            note("reaction left out: a custom or unknown emoji");
            return false;
        }
        if emojis.len() >= EMOJI_PER_MESSAGE_MAX {
            note("reaction left out: more than 20 different emoji");
            return false;
        }

        emojis.insert(reaction.emoji.clone());
        !reaction.users.is_empty()
    });
}

/// The length of the text that precedes a file's caption.
fn label_bytes(file: &File) -> usize {
    "[file: , ] ".len() + file.name.len() + format_size(file.size).len()
}

/// Names the missing files in the text, and returns a part for each of the other files. Only file
/// number 1 may stay in the message itself, so that no file's ID depends on which ones are missing.
fn split_files(message: &mut Message, note: &mut dyn FnMut(&'static str)) -> Vec<Message> {
    for file in message.file.iter_mut().chain(&mut message.files) {
        file.name = safe_name(&file.name);
    }

    let files = std::mem::take(&mut message.files);
    for file in files.iter().filter(|file| file.path.is_none()) {
        note(match file.url {
            Some(_) => "file only linked, because it was not downloaded",
            None => "file only named, because the export lacks it",
        });
        if file.link.is_empty() || !message.text.contains(&file.link) {
            let separator = if message.text.is_empty() { "" } else { "\n" };
            let name = format!("📎 {}", file.name);
            message.text.extend([separator, if file.link.is_empty() { &name } else { &file.link }]);
        }
    }

    let mut parts = Vec::new();
    let first_number = if message.file.is_some() { 2 } else { 1 };
    let numbered = (first_number..).zip(files);
    for (number, file) in numbered.filter(|(_, file)| file.path.is_some()) {
        // A label would move the cuts in a long text, whose parts may already have been imported.
        if number == 1 && label_bytes(&file) + message.text.len() <= TEXT_BYTES_MAX {
            message.file = Some(file);
        } else {
            parts.push(message.file_part(number, file));
        }
    }
    parts
}

/// Splits a message whose text is too long into several.
fn split_long(mut message: Message, note: &mut dyn FnMut(&'static str)) -> Vec<Message> {
    let label = message.file.as_ref().map_or(0, label_bytes);
    if label + message.text.len() <= TEXT_BYTES_MAX {
        return vec![message];
    }

    note("long message split into several");
    let text = std::mem::take(&mut message.text);
    let edited = message.edited;
    let (first, mut rest) = split_text(&text, TEXT_BYTES_MAX - label);
    let mut parts = vec![Message { text: first.to_owned(), ..message }];
    while !rest.is_empty() {
        let (text, after) = split_text(rest, TEXT_BYTES_MAX);
        let part = parts[0].part(&(parts.len() + 1).to_string());
        parts.push(Message { text: text.to_owned(), edited, ..part });
        rest = after;
    }
    parts
}

/// Splits off at most `bytes_max` bytes, after a line or a word if one ends in their second half.
fn split_text(text: &str, bytes_max: usize) -> (&str, &str) {
    let head = &text[..text.floor_char_boundary(bytes_max)];
    if head.len() == text.len() {
        return (text, "");
    }

    let end_after = |c: char| head.rfind(c).filter(|at| *at > bytes_max / 2).map(|at| at + 1);
    let end = end_after('\n').or_else(|| end_after(' '));
    text.split_at(end.unwrap_or(head.len()))
}
