//! Converts Mattermost's posts to chatty's messages, for an import. One line of the export holds a
//! whole thread: its *root* post, which has all the replies in its `replies` field.
//!
//! Mattermost uses the word "attachments" for two things. A post's `attachments` are its files. Its
//! `props.attachments` are the cards that a webhook or a plugin adds, in Slack's format. Cards are
//! converted to text.
//!
//! Several functions take `notes`. They add a description of each thing that they change or leave
//! out, and the import's report counts those.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::directory::usernames;
use super::identity::{channel_id, direct_id};
use super::markup::Names;
use super::{BulkExport, file_path, lowercase_name, time_ms};
use crate::markdown::simplify;
use crate::read::Parsed;
use crate::read::json::Malformed;
use crate::read::normalize::nick;
use crate::read::source::Source;
use crate::record::{File, Message, Reaction, Record, Timestamp};
use crate::slack::{first_text, list, payload_text, text};

/// The prefix of the author ID of a webhook's messages. No username has a space, so such an ID
/// can't be a user's.
pub(super) const WEBHOOK_PREFIX: &str = "webhook ";
const YEAR_MS: u64 = 365 * 24 * 60 * 60 * 1000;

/// A post with its replies.
pub(super) struct Thread<'a> {
    /// The ID of the channel or the direct conversation that the thread is in.
    pub(super) room: String,
    /// The usernames of the direct conversation's members. Empty for a thread in a channel.
    pub(super) direct_members: BTreeSet<String>,
    pub(super) root: &'a Value,
}

impl<'a> Thread<'a> {
    /// The thread in a line, or `None` if the line is not a post.
    pub(super) fn from_line(line: &'a Value) -> Option<Self> {
        // A line's type is also the key of its contents.
        let kind = text(line, "type");
        let root = &line[kind];
        match kind {
            "post" => {
                let room =
                    channel_id(&lowercase_name(root, "team"), &lowercase_name(root, "channel"));
                Some(Self { room, direct_members: BTreeSet::new(), root })
            }
            "direct_post" => {
                let mut members = usernames(root, "channel_members");
                // Without a list of members, only the author is known to have had access.
                if members.is_empty() {
                    let author = lowercase_name(root, "user");
                    if !author.is_empty() {
                        members.insert(author);
                    }
                }
                Some(Self { room: direct_id(&members), direct_members: members, root })
            }
            _ => None,
        }
    }

    /// The root, followed by its replies.
    pub(super) fn posts(&self) -> impl Iterator<Item = &'a Value> {
        std::iter::once(self.root).chain(list(self.root, "replies"))
    }

    /// Adds a record to `out` for each post: its message, or the reason why it is skipped.
    pub(super) fn convert(&self, export: &BulkExport, source: &Source, out: &mut Parsed) {
        let root_id = export.post_ids.id_of(self, self.root);
        let root = self.convert_post(export, source, self.root, &mut out.notes);

        // Replies carry the root's author and time, because a reply that is dated before the root
        // is imported first.
        let thread_start = root.as_ref().ok().map(|root| (root.author.clone(), root.time));
        out.records.push(root.map(Record::Message));

        for post in list(self.root, "replies") {
            let converted = self.convert_post(export, source, post, &mut out.notes);
            let reply = converted.map(|message| Message {
                reply_to: Some(root_id.clone()),
                thread_start: thread_start.clone(),
                thread_only: true,
                ..message
            });
            out.records.push(reply.map(Record::Message));
        }
    }

    /// Converts the root or a reply, without the fields that link a reply to its thread. Fails with
    /// the reason and its details if the post is skipped.
    fn convert_post(
        &self,
        export: &BulkExport,
        source: &Source,
        post: &Value,
        notes: &mut Vec<&'static str>,
    ) -> Result<Message, Malformed> {
        check_field_types(post)?;
        if let Some(reason) = reason_to_skip(post) {
            return Err((reason, String::new()));
        }

        let sent_ms = time_ms(post, "create_at")
            .ok_or(("its time is missing or malformed", String::new()))?;
        if sent_ms < YEAR_MS {
            notes.push("message dated 1970; create_at must be in milliseconds, not seconds");
        }

        // First rewrite the Markdown that chatty can't show, and then the mentions and emoji codes.
        let markdown = simplify(&text_with_cards(post, notes));
        let team = lowercase_name(self.root, "team");
        let mut mentions = Vec::new();
        let body = export.names.convert(&markdown, &team, &mut mentions);

        if !list(post, "flagged_by").is_empty() {
            notes.push("message not added to the saved messages of those who had saved it");
        }

        let paths = list(post, "attachments").iter().map(|file| text(file, "path"));
        let files = paths.map(|path| File {
            name: path.rsplit(['/', '\\']).next().unwrap_or_default().to_owned(),
            path: Some(file_path(source, path)),
            ..File::default()
        });

        let webhook = webhook_name(&post["props"]);
        let author = match &webhook {
            Some(webhook_name) => format!("{WEBHOOK_PREFIX}{webhook_name}"),
            None => lowercase_name(post, "user"),
        };
        Ok(Message {
            room: self.room.clone(),
            id: export.post_ids.id_of(self, post),
            author,
            // An empty name stands for the author's own.
            name: webhook.unwrap_or_default(),
            time: Timestamp(sent_ms),
            text: body,
            edited: time_ms(post, "edit_at").map(Timestamp),
            mentions,
            reactions: reactions(post, &export.names, notes),
            files: files.collect(),
            pinned: post["is_pinned"] == true,
            ..Message::default()
        })
    }
}

/// Fails if one of a post's main fields has the wrong JSON type. They may be missing.
fn check_field_types(post: &Value) -> Result<(), Malformed> {
    for key in ["replies", "attachments", "reactions", "message"] {
        let value = &post[key];
        let has_right_type = if key == "message" { value.is_string() } else { value.is_array() };
        if !has_right_type && !value.is_null() {
            return Err(("malformed", format!("{key} has the wrong type")));
        }
    }
    Ok(())
}

/// Why a post of this type is not imported, or `None` if it is imported.
fn reason_to_skip(post: &Value) -> Option<&'static str> {
    let kind = text(post, "type");
    if kind == "burn_on_read" {
        return Some("meant to be deleted once read");
    }

    // The notices that Mattermost writes itself have this prefix. All other posts are imported.
    let action = kind.strip_prefix("system_")?;

    // A user wrote the text of an automatic reply, and a notice with replies starts their thread.
    if action == "auto_responder" || !list(post, "replies").is_empty() {
        None
    } else if is_membership_change(action) {
        Some("notice that someone joined or left")
    } else {
        Some("notice about the channel")
    }
}

fn is_membership_change(action: &str) -> bool {
    let prefixes = ["join_", "guest_join_", "leave_", "add_", "remove_"];
    prefixes.iter().any(|prefix| action.starts_with(prefix))
}

/// The name that a webhook's post is shown under, or `None` for other posts. The post's `user`
/// won't do, because that is the webhook's creator.
fn webhook_name(props: &Value) -> Option<String> {
    let is_webhook = props["from_webhook"] == "true" || props["from_webhook"] == true;
    if !is_webhook {
        return None;
    }

    let name = first_text(props, &["override_username", "webhook_display_name"]);
    Some(nick(if name.is_empty() { "webhook" } else { name }))
}

/// The user who created the webhook that sent a message, or `None` if no webhook sent it. Imports
/// by version 0.3.0 stored that user as the message's author.
pub(super) fn webhook_creator(message: &Message) -> Option<&str> {
    if !message.author.starts_with(WEBHOOK_PREFIX) {
        return None;
    }

    // The message's ID is `TIME-USER`, which `/NUMBER` or `#PART` may follow.
    let (_, after_time) = message.id.split_once('-')?;
    after_time.split(['/', '#']).next()
}

/// A post's text, followed by the text of its cards.
fn text_with_cards(post: &Value, notes: &mut Vec<&'static str>) -> String {
    let kind = text(post, "type");
    let message = text(post, "message");
    let props = &post["props"];

    // Mattermost stores `/me waves` as `*waves*`, in a post of the type `me`.
    let starred = message.strip_prefix('*').and_then(|rest| rest.strip_suffix('*'));
    let main_text = match starred {
        Some(action) if kind == "me" => format!("/me {action}"),
        _ => message.to_owned(),
    };

    let mut parts = vec![main_text];
    for card in list(props, "attachments") {
        parts.push(card_text(card.clone(), notes));
    }
    // Despite its key, this is only Markdown, which Mattermost shows in a side panel.
    parts.push(text(props, "card").to_owned());
    if kind.starts_with("custom_") || !list(props, "app_bindings").is_empty() {
        notes.push("plugin's post imported as its text only");
    }

    parts.retain(|part| !part.trim().is_empty());
    parts.join("\n")
}

/// Flattens a card to text with the converter for Slack's attachments.
fn card_text(mut card: Value, notes: &mut Vec<&'static str>) -> String {
    if !list(&card, "actions").is_empty() {
        notes.push("buttons and menus imported as their labels only");
    }
    if !text(&card, "thumb_url").is_empty() {
        notes.push("attachment's thumbnail left out");
    }

    // Unlike Slack's, a card's texts are Markdown already.
    mark_as_markdown(&mut card, "pretext");
    mark_as_markdown(&mut card, "text");
    for field in list_mut(&mut card, "fields") {
        mark_as_markdown(field, "value");
    }

    // The converter would leave buttons and menus out, so replace each with its label.
    for action in list_mut(&mut card, "actions") {
        *action = text(action, "name").into();
    }
    payload_text(&json!({"attachments": [card]}))
}

/// Wraps a string field in a text object of the type `markdown`, so that it is not read as Slack's
/// markup.
fn mark_as_markdown(object: &mut Value, key: &str) {
    if let Some(value) = object.get_mut(key)
        && value.is_string()
    {
        *value = json!({"type": "markdown", "text": value.take()});
    }
}

/// The elements of an array field. There are none if the field is missing or not an array.
fn list_mut<'a>(object: &'a mut Value, key: &str) -> impl Iterator<Item = &'a mut Value> {
    object.get_mut(key).and_then(Value::as_array_mut).into_iter().flatten()
}

/// Groups a post's reactions by emoji, earliest first.
fn reactions(post: &Value, names: &Names, notes: &mut Vec<&'static str>) -> Vec<Reaction> {
    let mut sorted: Vec<_> = list(post, "reactions").iter().collect();
    sorted.sort_by_key(|reaction| time_ms(reaction, "create_at"));

    let mut grouped: Vec<Reaction> = Vec::new();
    for reaction in sorted {
        let user = lowercase_name(reaction, "user");
        if user.is_empty() {
            notes.push("reaction left out, because it has no user");
            continue;
        }

        let emoji_name = lowercase_name(reaction, "emoji_name");
        let emoji = names.emoji_named(&emoji_name).unwrap_or_else(|| {
            notes.push("custom emoji shown by its name, because the export lacks its image");
            format!(":{emoji_name}:")
        });
        match grouped.iter_mut().find(|group| group.emoji == emoji) {
            Some(group) => group.users.push(user),
            None => grouped.push(Reaction { emoji, users: vec![user] }),
        }
    }
    grouped
}
