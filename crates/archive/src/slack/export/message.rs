//! Converts an entry of a Slack export's day files to a chatty message.
//!
//! A *day file* is a JSON array with one channel's *entries* of one day. An entry's `ts` is both
//! its time and its ID, as in `1452988821.000002`. Its `subtype`, if any, says that it is something
//! special, such as a bot's message or a notice that someone joined. Notices are skipped.
//!
//! A [`Converter`] turns Slack's markup into Markdown. It also collects the mentions, and the
//! *notes* that tell the operator what a message has lost.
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

/// The most files of one message whose captions and comments are imported. Each is compared with the
/// message's whole text. Slack allows 10 files.
const DESCRIBED_FILES_MAX: usize = 100;

/// The user or integration that sent a message.
struct Author {
    id: String,
    /// The name under which an integration posted. Empty for a user, whose name is in the export's
    /// list of users.
    name: String,
}

impl Workspace {
    /// Converts an entry of the day file at the path `day_file`, and adds its losses to `notes`.
    /// The error is the reason why the entry is skipped.
    pub(super) fn message(
        &self,
        day_file: &str,
        entry: &Value,
        notes: &mut Vec<&'static str>,
    ) -> Result<Message, &'static str> {
        let id = text(entry, "ts");
        let subtype = text(entry, "subtype");
        if let Some(reason) = reason_to_skip(subtype) {
            return Err(reason);
        }

        let room = self.channels.room_of(day_file)?;
        let Some(time) = timestamp(id) else {
            // A channel's folder may also describe its canvas, which is a document without a time.
            return Err(match text(entry, "mimetype") {
                "application/vnd.slack-docs" => "a channel's canvas",
                _ => "its time is missing or malformed",
            });
        };
        let author = author(entry).ok_or("it has no author")?;

        // `thread_ts` is the ID of the thread's first message, which has that field too but is no
        // reply. The export may lack that message, so a reply records its author and time.
        let parent =
            entry["thread_ts"].as_str().filter(|parent| !parent.is_empty() && *parent != id);
        let parent_author = entry["parent_user_id"].as_str().or(entry["root"]["user"].as_str());
        let parent_time = parent.and_then(timestamp);
        let is_also_in_channel = matches!(subtype, "thread_broadcast" | "reply_broadcast");

        let mut converter = Converter::new(&self.names);
        let mut message = Message {
            room: room.to_owned(),
            id: id.to_owned(),
            author: author.id,
            name: author.name,
            time,
            text: body(entry, &mut converter),
            edited: timestamp(text(&entry["edited"], "ts")),
            reply_to: parent.map(str::to_owned),
            thread_only: parent.is_some() && !is_also_in_channel,
            thread_start: parent_author.map(str::to_owned).zip(parent_time),
            reactions: reactions(entry, &mut converter),
            pinned: self.is_pinned(room, id, entry),
            ..Message::default()
        };

        for file in shared_files(entry) {
            self.add_file(day_file, file, &mut message);
            // Only a file that is an email has attachments.
            if !list(file, "attachments").is_empty() {
                notes.push("email's attachments only named");
            }
        }

        if message.files.len() > DESCRIBED_FILES_MAX {
            notes.push("captions left out, because the message has too many files");
        }

        message.mentions = converter.mentions;
        notes.extend(converter.notes);
        Ok(message)
    }

    /// Adds a file and its caption to a message. A file that no longer exists is added too, because
    /// further files become messages of their own, whose IDs depend on their positions.
    fn add_file(&self, day_file: &str, file: &Value, message: &mut Message) {
        let id = text(file, "id");
        let name = files::file_name(file);
        let is_described = message.files.len() < DESCRIBED_FILES_MAX;
        if is_described {
            let caption = files::caption(file, &message.text);
            message.text = join([std::mem::take(&mut message.text), caption], "\n");
        }
        message.pinned |= self.is_pinned(&message.room, id, file);

        // Slack has no bytes of another service's document, or of a deleted file.
        let is_hosted = !files::is_external(file) && file["mode"] != "tombstone";
        let url = files::download_url(first_text(file, &["url_private_download", "url_private"]));
        // Slack stores emails and its own documents as HTML.
        let is_html = matches!(text(file, "mode"), "email" | "quip" | "canvas");

        let permalink = text(file, "permalink");
        let is_linked_in_text =
            is_described && is_hosted && !permalink.is_empty() && message.text.contains(permalink);

        // If the file's bytes are missing, the import appends this text to the message, unless the
        // message contains it already. So the permalink alone adds nothing.
        let preview = files::preview(file);
        let stand_in = if !is_linked_in_text {
            join([files::file_line(file), preview], "\n")
        } else if preview.is_empty() {
            permalink.to_owned()
        } else {
            preview
        };

        message.files.push(File {
            path: self.uploads.file_path(id, &name, folder_of(day_file)).filter(|_| is_hosted),
            url: url.filter(|_| is_hosted),
            name: if is_html { format!("{name}.html") } else { name },
            size: file["size"].as_u64().unwrap_or(0),
            link: stand_in,
            ..File::default()
        });
    }

    /// Whether `item`, the message or file with this `id`, is pinned in a room. Either the item
    /// says so, or the room's entry in the list of channels does.
    fn is_pinned(&self, room: &str, id: &str, item: &Value) -> bool {
        list(item, "pinned_to").iter().any(|channel| channel == room)
            || self.channels.pins.get(room).is_some_and(|pins| pins.contains(id))
    }
}

/// Finds the author of an entry. `None` if the entry names nobody.
fn author(entry: &Value) -> Option<Author> {
    let user_id = non_empty_id(&entry["user"]).or_else(|| non_empty_id(&entry["comment"]["user"]));
    let bot_id = non_empty_id(&entry["bot_id"]);
    let is_from_bot = entry["subtype"] == "bot_message" && bot_id.is_some();
    if !is_from_bot && let Some(id) = user_id {
        return Some(Author { id, name: String::new() });
    }

    let names = [text(entry, "username"), text(&entry["bot_profile"], "name")];
    let name = names.into_iter().find(|name| !name.is_empty());

    // An integration without an ID gets one from its name, with a `B` as `is_bot_id` expects. The
    // last resorts are the user who uploaded the first file, and the one who started the call.
    let id = bot_id
        .or_else(|| name.map(|name| format!("B:{}", nick(name))))
        .or_else(|| non_empty_id(&shared_files(entry).next()?["user"]))
        .or_else(|| non_empty_id(&entry["room"]["created_by"]))?;
    Some(Author { id, name: name.unwrap_or_default().into() })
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
    let single_file =
        entry.get("file").filter(|file| file.is_object() && entry["subtype"] != "file_comment");
    list(entry, "files").iter().chain(single_file)
}

/// A message's text in Markdown, followed by any comments on its files that the text lacks.
fn body(entry: &Value, converter: &mut Converter<'_>) -> String {
    let mut body = converter.message(entry);
    let first_comments =
        shared_files(entry).take(DESCRIBED_FILES_MAX).map(|file| &file["initial_comment"]);
    for comment in first_comments.chain([&entry["comment"]]) {
        let comment_text = text(comment, "comment");
        if !is_within(comment_text, text(entry, "text")) {
            body = join([body, converter.mrkdwn(comment_text)], "\n");
        }
    }

    match text(entry, "subtype") {
        "me_message" => format!("/me {body}"),
        // A huddle is a call. Here `room` describes that call, and not a channel.
        "huddle_thread" | "sh_room_created" | "sh_room_shared" if body.is_empty() => {
            join(["📞 A huddle started".to_owned(), text(&entry["room"], "name").to_owned()], ": ")
        }
        // A comment gets a link to its file, unless it has one.
        "file_comment" if !body.contains(text(&entry["file"], "permalink")) => {
            join([body, files::file_line(&entry["file"])], "\n")
        }
        _ => body,
    }
}

/// Converts the reactions to an entry, to its comment and to its files, as one list.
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

        // Reactions with the same emoji are merged, even if Slack has several names for it. The
        // search ends at the number of emoji that a message can have.
        let mut earlier_reactions = reactions.iter_mut().take(EMOJI_PER_MESSAGE_MAX);
        match earlier_reactions.find(|earlier| earlier.emoji == emoji) {
            Some(earlier) => earlier.users.extend(users),
            None => reactions.push(Reaction { emoji, users }),
        }
    }
    reactions
}

/// Converts Unix seconds such as `1452988821.000002` to milliseconds, without the rounding of a
/// floating-point number.
fn timestamp(ts: &str) -> Option<Timestamp> {
    let (seconds, fraction) = ts.split_once('.').unwrap_or((ts, ""));
    // Pad or cut the fraction to three digits.
    let ms: u64 = format!("{fraction:0<3.3}").parse().ok()?;
    let seconds: u64 = seconds.parse().ok()?;
    seconds.checked_mul(1000)?.checked_add(ms).map(Timestamp)
}

/// The reason why entries of this subtype are skipped, or `None` if they are messages.
fn reason_to_skip(subtype: &str) -> Option<&'static str> {
    // A notice has a subtype such as `channel_join`, or `group_join` in a private channel.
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
