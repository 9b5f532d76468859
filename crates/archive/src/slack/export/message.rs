//! Converts an entry in a Slack export's daily files to a chatty message.
//!
//! Every release must derive the same ID, author ID and time from an entry. Otherwise, importing an
//! export again would duplicate its messages.

use chatty_protocol::types::message::EMOJI_PER_MESSAGE_MAX;
use serde_json::Value;

use super::{Workspace, folder_of, strings};
use crate::read::normalize::nick;
use crate::record::{File, Message, Reaction, Timestamp};
use crate::slack::layout::join;
use crate::slack::mrkdwn::Converter;
use crate::slack::{files, first_text, is_within, list, text};

impl Workspace {
    /// Converts an entry of the file `day`, or returns the reason why it is skipped.
    pub(super) fn message(
        &self,
        day: &str,
        entry: &Value,
        notes: &mut Vec<&'static str>,
    ) -> Result<Message, &'static str> {
        let id = text(entry, "ts");
        let subtype = text(entry, "subtype");
        if let Some(reason) = skipped_subtype(subtype) {
            return Err(reason);
        }

        let room = self.channels.room_of(day)?;
        let time = timestamp(id).ok_or(match text(entry, "mimetype") {
            "application/vnd.slack-docs" => "a channel's canvas",
            _ => "its time is missing or malformed",
        })?;
        let (author, name) = author(entry).ok_or("it has no author")?;

        // The first message of a thread has its own ID as `thread_ts`.
        let parent =
            entry["thread_ts"].as_str().filter(|parent| !parent.is_empty() && *parent != id);
        let parent_author = entry["parent_user_id"].as_str().or(entry["root"]["user"].as_str());
        let is_broadcast = matches!(subtype, "thread_broadcast" | "reply_broadcast");

        let mut converter = Converter::new(&self.names);
        let mut message = Message {
            room: room.to_owned(),
            id: id.to_owned(),
            author,
            name,
            time,
            text: body(entry, &mut converter),
            edited: timestamp(text(&entry["edited"], "ts")),
            reply_to: parent.map(str::to_owned),
            thread_only: parent.is_some() && !is_broadcast,
            thread_start: parent_author.map(str::to_owned).zip(parent.and_then(timestamp)),
            reactions: reactions(entry, &mut converter),
            pinned: self.is_pinned(room, id, entry),
            ..Message::default()
        };

        for file in shared_files(entry) {
            self.add_file(day, file, &mut message);
            if !list(file, "attachments").is_empty() {
                notes.push("email's attachments only named");
            }
        }

        message.mentions = converter.mentions;
        notes.extend(converter.notes);
        Ok(message)
    }

    /// Adds a file and its caption to a message. A file that no longer exists is added too, because
    /// the IDs of the other files depend on their positions.
    fn add_file(&self, day: &str, file: &Value, message: &mut Message) {
        let id = text(file, "id");
        let name = files::file_name(file);
        let caption = files::caption(file, &message.text);
        message.text = join([std::mem::take(&mut message.text), caption], "\n");
        message.pinned |= self.is_pinned(&message.room, id, file);

        let is_hosted = !files::is_external(file) && file["mode"] != "tombstone";
        let permalink = text(file, "permalink");
        let is_linked = is_hosted && !permalink.is_empty() && message.text.contains(permalink);
        let url = files::download_url(first_text(file, &["url_private_download", "url_private"]));
        let is_html = matches!(text(file, "mode"), "email" | "quip" | "canvas");

        // This text stands for the file if its bytes are missing.
        let preview = files::preview(file);
        let link = if !is_linked {
            join([files::file_line(file), preview], "\n")
        } else if preview.is_empty() {
            permalink.to_owned()
        } else {
            preview
        };

        message.files.push(File {
            path: self.uploads.file(id, &name, folder_of(day)).filter(|_| is_hosted),
            url: url.filter(|_| is_hosted),
            name: if is_html { format!("{name}.html") } else { name },
            size: file["size"].as_u64().unwrap_or(0),
            link,
            ..File::default()
        });
    }

    fn is_pinned(&self, room: &str, id: &str, item: &Value) -> bool {
        list(item, "pinned_to").iter().any(|channel| channel == room)
            || self.channels.pins.get(room).is_some_and(|pins| pins.contains(id))
    }
}

/// The author's ID and name. The name is empty for a user, because the catalog has it.
fn author(entry: &Value) -> Option<(String, String)> {
    let user = non_empty_id(&entry["user"]).or_else(|| non_empty_id(&entry["comment"]["user"]));
    let bot = non_empty_id(&entry["bot_id"]);
    let is_from_bot = entry["subtype"] == "bot_message" && bot.is_some();
    if !is_from_bot && let Some(user) = user {
        return Some((user, String::new()));
    }

    let names = [text(entry, "username"), text(&entry["bot_profile"], "name")];
    let name = names.into_iter().find(|name| !name.is_empty());
    let author = bot
        .or_else(|| name.map(|name| format!("B:{}", nick(name))))
        .or_else(|| non_empty_id(&shared_files(entry).next()?["user"]))
        .or_else(|| non_empty_id(&entry["room"]["created_by"]))?;
    Some((author, name.unwrap_or_default().into()))
}

fn non_empty_id(value: &Value) -> Option<String> {
    value.as_str().filter(|id| !id.is_empty()).map(str::to_owned)
}

/// Whether an author's ID is an integration's rather than a user's.
pub(super) fn is_bot_id(id: &str) -> bool {
    id.starts_with('B') || id == "USLACKBOT"
}

/// The files that a message shares. Until 2018, a message had a single `file`. Each comment on that
/// file repeated it, which doesn't count as sharing.
fn shared_files(entry: &Value) -> impl Iterator<Item = &Value> {
    let only =
        entry.get("file").filter(|file| file.is_object() && entry["subtype"] != "file_comment");
    list(entry, "files").iter().chain(only)
}

/// A message's text in Markdown, followed by any comments on its files that the text lacks.
fn body(entry: &Value, converter: &mut Converter<'_>) -> String {
    let mut body = converter.message(entry);
    let first_comments = shared_files(entry).map(|file| &file["initial_comment"]);
    for comment in first_comments.chain([&entry["comment"]]) {
        let comment = text(comment, "comment");
        if !is_within(comment, text(entry, "text")) {
            body = join([body, converter.mrkdwn(comment)], "\n");
        }
    }

    match text(entry, "subtype") {
        "me_message" => format!("/me {body}"),
        "huddle_thread" | "sh_room_created" | "sh_room_shared" if body.is_empty() => {
            join(["📞 A huddle started".to_owned(), text(&entry["room"], "name").to_owned()], ": ")
        }
        "file_comment" if !body.contains(text(&entry["file"], "permalink")) => {
            join([body, files::file_line(&entry["file"])], "\n")
        }
        _ => body,
    }
}

fn reactions(entry: &Value, converter: &mut Converter<'_>) -> Vec<Reaction> {
    let items = [entry, &entry["comment"]].into_iter().chain(shared_files(entry));
    let mut reactions: Vec<Reaction> = Vec::new();
    for reaction in items.flat_map(|item| list(item, "reactions")) {
        let emoji = converter.emoji(text(reaction, "name"));
        let users = strings(reaction, "users");
        if reaction["count"].as_u64().is_some_and(|count| count > users.len() as u64) {
            converter
                .notes
                .insert("reaction undercounted, because the export doesn't name all of its users");
        }

        // An emoji may have several names, whose reactions are merged.
        let mut earlier = reactions.iter_mut().take(EMOJI_PER_MESSAGE_MAX);
        match earlier.find(|reaction| reaction.emoji == emoji) {
            Some(same) => same.users.extend(users),
            None => reactions.push(Reaction { emoji, users }),
        }
    }
    reactions
}

/// Reads a time such as `1452988821.000002`, without the rounding of a floating-point number.
fn timestamp(ts: &str) -> Option<Timestamp> {
    let (seconds, fraction) = ts.split_once('.').unwrap_or((ts, ""));
    // Pad or cut the fraction to three digits.
    let ms: u64 = format!("{fraction:0<3.3}").parse().ok()?;
    seconds.parse::<u64>().ok()?.checked_mul(1000)?.checked_add(ms).map(Timestamp)
}

/// Why entries of this subtype are not messages.
fn skipped_subtype(subtype: &str) -> Option<&'static str> {
    let action = subtype.strip_prefix("channel_").or_else(|| subtype.strip_prefix("group_"));
    match action {
        Some("join" | "leave") => return Some("notice that someone joined or left"),
        Some(_) => return Some("notice about the channel"),
        None => {}
    }

    match subtype {
        "pinned_item" | "unpinned_item" => Some("notice about the channel"),
        "bot_add" | "bot_remove" | "bot_enable" | "bot_disable" => {
            Some("notice about an integration")
        }
        "tombstone" | "message_deleted" => Some("deleted in Slack"),
        "message_changed" | "message_replied" => Some("another version of a message"),
        _ => None,
    }
}
