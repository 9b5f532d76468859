//! Converts Mattermost's posts to chatty's messages. One line of the export holds a whole thread: a
//! post and all its replies.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::directory::usernames;
use super::identity::{channel_id, direct_id};
use super::markup::Names;
use super::{BulkExport, file_path, name, time};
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
    pub(super) room: String,
    /// The members of a direct conversation. Empty for a thread in a channel.
    pub(super) members: BTreeSet<String>,
    pub(super) root: &'a Value,
}

impl<'a> Thread<'a> {
    /// The thread in a line, or `None` if the line is not a post.
    pub(super) fn of(line: &'a Value) -> Option<Self> {
        let kind = text(line, "type");
        let root = &line[kind];
        match kind {
            "post" => {
                let room = channel_id(&name(root, "team"), &name(root, "channel"));
                Some(Self { room, members: BTreeSet::new(), root })
            }
            "direct_post" => {
                let mut members = usernames(root, "channel_members");
                // Without a list of members, only the author is known to have had access.
                if members.is_empty() {
                    let author = name(root, "user");
                    if !author.is_empty() {
                        members.insert(author);
                    }
                }
                Some(Self { room: direct_id(&members), members, root })
            }
            _ => None,
        }
    }

    pub(super) fn posts(&self) -> impl Iterator<Item = &'a Value> {
        std::iter::once(self.root).chain(list(self.root, "replies"))
    }

    pub(super) fn convert(&self, export: &BulkExport, source: &Source, out: &mut Parsed) {
        let root_id = export.ids.of(self, self.root);
        let root = self.message(export, source, self.root, &mut out.notes);

        // Replies carry the root's author and time, because a reply that is dated before the root
        // is imported first.
        let start = root.as_ref().ok().map(|root| (root.author.clone(), root.time));
        out.records.push(root.map(Record::Message));

        for post in list(self.root, "replies") {
            let message = self.message(export, source, post, &mut out.notes).map(|reply| Message {
                reply_to: Some(root_id.clone()),
                thread_start: start.clone(),
                thread_only: true,
                ..reply
            });
            out.records.push(message.map(Record::Message));
        }
    }

    fn message(
        &self,
        export: &BulkExport,
        source: &Source,
        post: &Value,
        notes: &mut Vec<&'static str>,
    ) -> Result<Message, Malformed> {
        check(post)?;
        let sent =
            time(post, "create_at").ok_or(("its time is missing or malformed", String::new()))?;
        if sent < YEAR_MS {
            notes.push("message dated 1970; create_at must be in milliseconds, not seconds");
        }

        let mut mentions = Vec::new();
        let markdown = simplify(&body(post, notes));
        let team = name(self.root, "team");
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
            None => name(post, "user"),
        };
        Ok(Message {
            room: self.room.clone(),
            id: export.ids.of(self, post),
            author,
            name: webhook.unwrap_or_default(),
            time: Timestamp(sent),
            text: body,
            edited: time(post, "edit_at").map(Timestamp),
            mentions,
            reactions: reactions(post, &export.names, notes),
            files: files.collect(),
            pinned: post["is_pinned"] == true,
            ..Message::default()
        })
    }
}

/// Fails if a post is not to be imported.
fn check(post: &Value) -> Result<(), Malformed> {
    for key in ["replies", "attachments", "reactions", "message"] {
        let value = &post[key];
        let has_right_type = if key == "message" { value.is_string() } else { value.is_array() };
        if !has_right_type && !value.is_null() {
            return Err(("malformed", format!("{key} has the wrong type")));
        }
    }

    let kind = text(post, "type");
    let reason = match kind.strip_prefix("system_") {
        None if kind == "burn_on_read" => "meant to be deleted once read",
        // A user wrote the text of an automatic reply.
        None | Some("auto_responder") => return Ok(()),
        // A notice that has replies is kept as the start of their thread.
        Some(_) if !list(post, "replies").is_empty() => return Ok(()),
        Some(action) if is_membership_change(action) => "notice that someone joined or left",
        Some(_) => "notice about the channel",
    };
    Err((reason, String::new()))
}

fn is_membership_change(action: &str) -> bool {
    let prefixes = ["join_", "guest_join_", "leave_", "add_", "remove_"];
    prefixes.iter().any(|prefix| action.starts_with(prefix))
}

/// The name that a webhook's post is shown under, or `None` for other posts. The post's `user` is
/// the webhook's creator.
fn webhook_name(props: &Value) -> Option<String> {
    let is_webhook = props["from_webhook"] == "true" || props["from_webhook"] == true;
    if !is_webhook {
        return None;
    }

    let name = first_text(props, &["override_username", "webhook_display_name"]);
    Some(nick(if name.is_empty() { "webhook" } else { name }))
}

/// The user who created the webhook of a message. Version 0.3.0 took them for its author.
pub(super) fn webhook_creator(message: &Message) -> Option<&str> {
    if !message.author.starts_with(WEBHOOK_PREFIX) {
        return None;
    }

    // The ID is `TIME-USER`, which `/NUMBER` or `#PART` may follow.
    let (_, user) = message.id.split_once('-')?;
    user.split(['/', '#']).next()
}

/// A post's text, followed by what an integration attached to it.
fn body(post: &Value, notes: &mut Vec<&'static str>) -> String {
    let kind = text(post, "type");
    let message = text(post, "message");
    let props = &post["props"];
    let starred = message.strip_prefix('*').and_then(|rest| rest.strip_suffix('*'));
    let main_text = match starred {
        Some(action) if kind == "me" => format!("/me {action}"),
        _ => message.to_owned(),
    };

    let mut parts = vec![main_text];
    for attachment in list(props, "attachments") {
        parts.push(attachment_text(attachment.clone(), notes));
    }
    parts.push(text(props, "card").to_owned());
    if kind.starts_with("custom_") || !list(props, "app_bindings").is_empty() {
        notes.push("plugin's post imported as its text only");
    }
    parts.retain(|part| !part.trim().is_empty());
    parts.join("\n")
}

/// An attachment has Slack's layout, but its texts are Markdown already.
fn attachment_text(mut attachment: Value, notes: &mut Vec<&'static str>) -> String {
    if !list(&attachment, "actions").is_empty() {
        notes.push("buttons and menus imported as their labels only");
    }
    if !text(&attachment, "thumb_url").is_empty() {
        notes.push("attachment's thumbnail left out");
    }

    mark_as_markdown(&mut attachment, "pretext");
    mark_as_markdown(&mut attachment, "text");
    for field in items(&mut attachment, "fields") {
        mark_as_markdown(field, "value");
    }
    for action in items(&mut attachment, "actions") {
        *action = text(action, "name").into();
    }
    payload_text(&json!({"attachments": [attachment]}))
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

fn items<'a>(object: &'a mut Value, key: &str) -> impl Iterator<Item = &'a mut Value> {
    object.get_mut(key).and_then(Value::as_array_mut).into_iter().flatten()
}

/// Groups a post's reactions by emoji, earliest first.
fn reactions(post: &Value, names: &Names, notes: &mut Vec<&'static str>) -> Vec<Reaction> {
    let mut sorted: Vec<_> = list(post, "reactions").iter().collect();
    sorted.sort_by_key(|reaction| time(reaction, "create_at"));
    let mut grouped: Vec<Reaction> = Vec::new();
    for reaction in sorted {
        let user = name(reaction, "user");
        if user.is_empty() {
            notes.push("reaction left out, because it has no user");
            continue;
        }

        let code = name(reaction, "emoji_name");
        let emoji = names.emoji(&code).unwrap_or_else(|| {
            notes.push("custom emoji shown by its name, because the export lacks its image");
            format!(":{code}:")
        });
        match grouped.iter_mut().find(|group| group.emoji == emoji) {
            Some(group) => group.users.push(user),
            None => grouped.push(Reaction { emoji, users: vec![user] }),
        }
    }
    grouped
}
