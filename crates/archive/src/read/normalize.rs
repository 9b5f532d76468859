//! Makes the names, rooms and messages of an export in any format fit chatty's limits.
//!
//! A message in chatty has a limited length and at most one file, so an imported message may be
//! split into *parts*. Each part's ID is derived from the message's. For the message `m`:
//!
//! ```text
//! m          the start of the text, and the first file if it fits
//! m#2, m#3   the rest of a long text
//! m#file2    the second file
//! ```
//!
//! A file without a `path` is *missing* from the export, and is only named in the text. A later
//! import may have that file, and must still arrive at the same IDs for the other parts.
//!
//! Several functions take a callback `note`. They call it with a description of each change that
//! the import's report should count.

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
    // chatty appends this suffix, `~hook`, to a webhook's name. No nickname may end with it.
    let name = name.strip_suffix(NAME_SUFFIX).unwrap_or(name);
    valid_name(name, NICK_CHARS_MAX, "user")
}

/// A valid name for a room that resembles this name.
pub(crate) fn room_name(name: &str) -> String {
    valid_name(name, ROOM_CHARS_MAX, "room")
}

/// Joins a name's words with hyphens, removes the signs that a name can't start with, and shortens
/// it. For example, `#main deck` becomes `main-deck`. Returns `fallback` if nothing is left.
fn valid_name(name: &str, chars_max: usize, fallback: &str) -> String {
    let nfc_name = composed(name);
    // Spaces count as invisible too.
    let words = nfc_name.split(|c| is_invisible(c) || c == '~').filter(|word| !word.is_empty());
    let hyphenated = words.collect::<Vec<_>>().join("-");
    let trimmed = hyphenated.trim_start_matches(['#', '@', '/', '-']);
    if trimmed.is_empty() { fallback.to_owned() } else { trimmed.chars().take(chars_max).collect() }
}

/// Makes a room's name, topic and members valid.
pub(super) fn room(room: &mut Room, note: &mut dyn FnMut(&'static str)) {
    room.name = match room.kind {
        RoomKind::Direct => String::new(),
        RoomKind::Public | RoomKind::Private => room_name(&room.name),
    };
    if room.topic.len() > TOPIC_BYTES_MAX {
        room.topic.truncate(room.topic.floor_char_boundary(TOPIC_BYTES_MAX));
        note("topic shortened to 1,024 bytes");
    }
    remove_duplicates(&mut room.members);
}

/// Keeps the first occurrence of each ID, in the original order.
fn remove_duplicates(ids: &mut Vec<String>) {
    let mut seen = BTreeSet::new();
    ids.retain(|id| seen.insert(id.clone()));
}

/// Makes a message valid, and returns its parts: first those of its text, and then those of its
/// files. The first part has the message's ID, mentions and reactions.
pub(super) fn message(mut message: Message, note: &mut dyn FnMut(&'static str)) -> Vec<Message> {
    if !message.name.is_empty() {
        message.name = nick(&message.name);
    }

    // A message can't reply to itself.
    message.reply_to.take_if(|parent| *parent == message.id);
    message.thread.take_if(|root| *root == message.id);

    remove_duplicates(&mut message.mentions);
    message.mentions.truncate(MENTIONS_MAX);
    keep_valid_reactions(&mut message, note);

    // The files are handled first, because they can add to the text.
    let file_parts = split_off_files(&mut message, note);
    let mut parts = split_long_message(message, note);
    parts.extend(file_parts);
    parts
}

fn keep_valid_reactions(message: &mut Message, note: &mut dyn FnMut(&'static str)) {
    let mut accepted_emoji = BTreeSet::new();
    message.reactions.retain_mut(|reaction| {
        remove_duplicates(&mut reaction.users);
        if check_reaction(&reaction.emoji).is_err() {
            note("reaction left out: a custom or unknown emoji");
            return false;
        }
        if accepted_emoji.len() >= EMOJI_PER_MESSAGE_MAX {
            note("reaction left out: more than 20 different emoji");
            return false;
        }

        accepted_emoji.insert(reaction.emoji.clone());
        !reaction.users.is_empty()
    });
}

/// The length of a file's label, such as `[file: deck.jpg, 1.2 MB]`, with the space after it. The
/// label is stored before the text of a message with a file, and counts towards the text's limit.
fn label_bytes(file: &File) -> usize {
    "[file: , ] ".len() + file.name.len() + format_size(file.size).len()
}

/// Empties [`Message::files`]. It names the missing files in the text, and returns a part for each
/// of the others. Only file number 1 may move to [`Message::file`] instead, so that no part's ID
/// depends on which files are missing.
fn split_off_files(message: &mut Message, note: &mut dyn FnMut(&'static str)) -> Vec<Message> {
    for file in message.file.iter_mut().chain(&mut message.files) {
        file.name = safe_name(&file.name);
    }

    let files = std::mem::take(&mut message.files);
    for file in files.iter().filter(|file| file.path.is_none()) {
        note(match file.url {
            Some(_) => "file only linked, because it was not downloaded",
            None => "file only named, because the export lacks it",
        });
        name_missing_file(&mut message.text, file);
    }

    let mut parts = Vec::new();
    let first_number = if message.file.is_some() { 2 } else { 1 };
    let numbered = (first_number..).zip(files);
    for (number, file) in numbered.filter(|(_, file)| file.path.is_some()) {
        // The file stays out of a long message, because its label would change where the text is
        // split. An earlier import, which lacked the file, may already have stored those parts.
        if number == 1 && label_bytes(&file) + message.text.len() <= TEXT_BYTES_MAX {
            message.file = Some(file);
        } else {
            parts.push(message.file_part(number, file));
        }
    }
    parts
}

/// Adds a line with a missing file's link, or else its name, unless the text has the link already.
fn name_missing_file(text: &mut String, file: &File) {
    let has_link = !file.link.is_empty();
    if has_link && text.contains(&file.link) {
        return;
    }

    if !text.is_empty() {
        text.push('\n');
    }
    if has_link {
        text.push_str(&file.link);
    } else {
        text.push_str("📎 ");
        text.push_str(&file.name);
    }
}

/// Splits a message into as many parts as its text needs, which is usually one.
fn split_long_message(mut message: Message, note: &mut dyn FnMut(&'static str)) -> Vec<Message> {
    let label_length = message.file.as_ref().map_or(0, label_bytes);
    if label_length + message.text.len() <= TEXT_BYTES_MAX {
        return vec![message];
    }

    note("long message split into several");
    let whole_text = std::mem::take(&mut message.text);
    let edited = message.edited;
    let (first_text, mut rest) = split_text(&whole_text, TEXT_BYTES_MAX - label_length);
    let mut parts = vec![Message { text: first_text.to_owned(), ..message }];
    while !rest.is_empty() {
        let (part_text, after) = split_text(rest, TEXT_BYTES_MAX);
        let number = parts.len() + 1;
        let empty_part = parts[0].part(&number.to_string());
        parts.push(Message { text: part_text.to_owned(), edited, ..empty_part });
        rest = after;
    }
    parts
}

/// Splits a text into a head of at most `bytes_max` bytes, and the rest. The head ends after a line
/// or else after a word, unless that would make it shorter than half of `bytes_max`.
fn split_text(text: &str, bytes_max: usize) -> (&str, &str) {
    let longest_head = &text[..text.floor_char_boundary(bytes_max)];
    if longest_head.len() == text.len() {
        return (text, "");
    }

    let end_after_last = |separator: char| {
        let index = longest_head.rfind(separator)?;
        (index > bytes_max / 2).then_some(index + 1)
    };
    let end = end_after_last('\n').or_else(|| end_after_last(' '));
    text.split_at(end.unwrap_or(longest_head.len()))
}
