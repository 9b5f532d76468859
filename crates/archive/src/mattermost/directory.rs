//! Collects the teams, channels, users and emoji of a Mattermost export, and adds them to the
//! [`Catalog`], which holds everything about an export except its messages.
//!
//! In Mattermost, every channel belongs to a *team*, and a public channel is public only within
//! that team. chatty has no teams, so the channels of all teams become rooms of one chat. A team is
//! *closed* if some users are not members and can't join it. Its public channels become private.
//!
//! The export has no IDs. A user's ID here is their username. A channel's ID is `TEAM/CHANNEL`,
//! with the names that appear in its URL.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::identity::{channel_id, direct_id};
use super::markup::Names;
use super::post::Thread;
use super::{file_path, lowercase_name, time_ms};
use crate::read::Catalog;
use crate::read::normalize::room_name;
use crate::read::source::Source;
use crate::record::{Emoji, Room, RoomKind, User};
use crate::slack::{first_text, list, text};

#[derive(Default)]
struct Team {
    /// Whether every user of the server may join.
    is_open: bool,
    /// The members' usernames, without guests and deactivated users.
    members: BTreeSet<String>,
}

/// The usernames of a channel's members. The export lists them in the users' lines.
#[derive(Default)]
struct Members {
    all: Vec<String>,
    /// The first channel admin who is neither a guest nor deactivated. They become the owner.
    first_admin: Option<String>,
    /// The members who have the channel as a favourite.
    favourite_of: Vec<String>,
}

/// A channel, converted to a room that has no members yet.
struct Channel {
    /// The name of its team.
    team: String,
    room: Room,
}

/// Collects the lines that are not posts. They may come in any order.
#[derive(Default)]
pub(super) struct Directory {
    /// The teams, by name.
    teams: BTreeMap<String, Team>,
    channels: Vec<Channel>,
    /// The members of each channel, by the channel's ID.
    channel_members: BTreeMap<String, Members>,
    /// The direct conversations, by ID.
    conversations: BTreeMap<String, Room>,
    /// The users and bots, by username.
    users: BTreeMap<String, User>,
    /// The custom emoji, by name.
    emoji: BTreeMap<String, Emoji>,
    /// The usernames of the guests.
    pub(super) guests: BTreeSet<String>,
}

fn has_role(object: &Value, role: &str) -> bool {
    text(object, "roles").split_whitespace().any(|other| other == role)
}

/// The usernames in a field's list, whose entries are either names or objects. The result is a set,
/// because a conversation with oneself lists its user twice.
pub(super) fn usernames(object: &Value, key: &str) -> BTreeSet<String> {
    let names =
        list(object, key).iter().filter_map(|entry| entry.as_str().or(entry["username"].as_str()));
    names.filter(|name| !name.is_empty()).map(str::to_lowercase).collect()
}

/// Joins the texts of two fields, leaving out any that is empty.
fn joined(object: &Value, keys: [&str; 2], separator: &str) -> String {
    let texts = keys.into_iter().map(|key| text(object, key).trim());
    texts.filter(|text| !text.is_empty()).collect::<Vec<_>>().join(separator)
}

impl Directory {
    /// The number of teams, rooms, users and emoji so far.
    pub(super) fn size(&self) -> usize {
        // A channel is usually in both collections, but may have reached only one of them so far.
        let channels = self.channels.len().max(self.channel_members.len());
        let rooms = channels + self.conversations.len();
        self.teams.len() + rooms + self.users.len() + self.emoji.len()
    }

    /// Adds the `object` in a line of the type `kind`. Returns a note for the import's report if
    /// the line is left out or describes a guest.
    pub(super) fn add(
        &mut self,
        source: &Source,
        kind: &str,
        object: &Value,
    ) -> Option<&'static str> {
        // Users and bots have a `username`. Teams, channels and emoji have a `name`.
        let name = first_text(object, &["username", "name"]).to_lowercase();
        match kind {
            "team" | "channel" | "user" | "bot" | "emoji" if name.is_empty() => {
                return Some("line left out, because it has no name");
            }
            "team" => {
                let team = self.teams.entry(name).or_default();
                team.is_open = object["allow_open_invite"] == true;
            }
            "channel" => self.add_channel(&name, object),
            "user" | "bot" => {
                self.add_memberships(&name, object);
                let is_guest = has_role(object, "system_guest");
                if is_guest {
                    self.guests.insert(name.clone());
                }
                let is_bot = kind == "bot";
                self.add_user(source, name, is_bot, object);
                return is_guest.then_some(crate::GUEST_NOTE);
            }
            "emoji" => {
                let path = file_path(source, text(object, "image"));
                self.emoji.insert(name.clone(), Emoji { name, path, ..Emoji::default() });
            }
            "direct_channel" => {
                // An export may list the members under either key, so take the union.
                let members = &usernames(object, "members") | &usernames(object, "participants");
                let conversation = self.ensure_conversation(&members);
                conversation.topic = text(object, "header").to_owned();
            }
            "role" | "scheme" => return Some("role or permission scheme left out"),
            _ => return Some("line of an unknown type left out"),
        }
        None
    }

    /// Adds the direct conversation that a thread is in, if it is in one. Such a thread names the
    /// conversation's members, so the conversation needs no line of its own.
    pub(super) fn add_conversation_of(&mut self, thread: &Thread<'_>) {
        if !thread.direct_members.is_empty() {
            self.ensure_conversation(&thread.direct_members);
        }
    }

    /// Returns the direct conversation of these members, after adding it if it is new.
    fn ensure_conversation(&mut self, members: &BTreeSet<String>) -> &mut Room {
        self.conversations.entry(direct_id(members)).or_insert_with_key(|id| Room {
            id: id.clone(),
            kind: RoomKind::Direct,
            members: members.iter().cloned().collect(),
            ..Room::default()
        })
    }

    fn add_channel(&mut self, url_name: &str, channel: &Value) {
        let team = lowercase_name(channel, "team");
        let room = Room {
            id: channel_id(&team, url_name),
            // `O` stands for "open".
            kind: if channel["type"] == "O" { RoomKind::Public } else { RoomKind::Private },
            // Prefer the display name. If that has no Latin letters, the name in the URL is random.
            name: room_name(&first_text(channel, &["display_name", "name"]).to_lowercase()),
            topic: if channel["header"] == channel["purpose"] {
                text(channel, "header").to_owned()
            } else {
                joined(channel, ["header", "purpose"], " · ")
            },
            archived: time_ms(channel, "deleted_at").is_some(),
            default: url_name == "town-square",
            ..Room::default()
        };
        self.teams.entry(team.clone()).or_default();
        self.channels.push(Channel { team, room });
    }

    fn add_user(&mut self, source: &Source, username: String, is_bot: bool, object: &Value) {
        let mut full_name = joined(object, ["first_name", "last_name"], " ");
        if full_name.is_empty() {
            first_text(object, &["display_name", "nickname"]).clone_into(&mut full_name);
        }

        let photo = object["profile_image"].as_str().filter(|path| !path.is_empty());
        let user = User {
            id: username.clone(),
            name: username.clone(),
            bot: is_bot,
            full_name,
            email: text(object, "email").to_owned(),
            title: first_text(object, &["position", "description"]).to_owned(),
            photo: photo.map(|path| file_path(source, path)),
            deactivated: time_ms(object, "delete_at").is_some(),
            ..User::default()
        };
        self.users.insert(username, user);
    }

    /// Adds a user to the teams and the channels that their line lists.
    fn add_memberships(&mut self, username: &str, user: &Value) {
        let is_deactivated = time_ms(user, "delete_at").is_some();
        let is_full_member = !is_deactivated && !has_role(user, "system_guest");
        for team in list(user, "teams") {
            let team_name = lowercase_name(team, "name");
            for channel in list(team, "channels") {
                let room_id = channel_id(&team_name, &lowercase_name(channel, "name"));
                let members = self.channel_members.entry(room_id).or_default();
                members.all.push(username.to_owned());
                if channel["favorite"] == true {
                    members.favourite_of.push(username.to_owned());
                }
                if is_full_member && has_role(channel, "channel_admin") {
                    members.first_admin.get_or_insert_with(|| username.to_owned());
                }
            }

            if is_full_member {
                self.teams.entry(team_name).or_default().members.insert(username.to_owned());
            }
        }
    }

    /// Puts the team's name before a channel's name if another team has a channel of that name.
    fn prefix_ambiguous_names(&mut self) {
        let mut teams_by_room_name: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
        for Channel { team, room } in &self.channels {
            teams_by_room_name.entry(room.name.clone()).or_default().insert(team.clone());
        }

        for Channel { team, room } in &mut self.channels {
            if teams_by_room_name.get(&room.name).is_some_and(|teams| teams.len() > 1) {
                room.name = room_name(&format!("{team}-{}", room.name));
            }
        }
    }

    /// Makes the public channels of closed teams private. Returns the IDs of those channels.
    fn make_closed_channels_private(&mut self) -> BTreeSet<String> {
        let everyone: BTreeSet<_> = self.teams.values().flat_map(|team| &team.members).collect();
        let is_closed = |team: &Team| !team.is_open && team.members.len() < everyone.len();

        let mut closed_channels = BTreeSet::new();
        for Channel { team, room } in &mut self.channels {
            if room.kind == RoomKind::Public && self.teams.get(team).is_some_and(is_closed) {
                room.kind = RoomKind::Private;
                closed_channels.insert(room.id.clone());
            }
        }
        closed_channels
    }

    /// Fills the catalog. Returns the names that messages can refer to, and the IDs of the channels
    /// that became private because their teams are closed.
    pub(super) fn finish(mut self, catalog: &mut Catalog) -> (Names, BTreeSet<String>) {
        self.prefix_ambiguous_names();
        let closed_channels = self.make_closed_channels_private();

        // A `~channel` in a text is converted only if that channel was public in its team.
        let was_public =
            |room: &Room| room.kind == RoomKind::Public || closed_channels.contains(&room.id);
        let public_channels = self.channels.iter().filter(|channel| was_public(&channel.room));
        let names = Names {
            users: self.users.keys().cloned().collect(),
            channels: public_channels
                .map(|channel| (channel.room.id.clone(), channel.room.name.clone()))
                .collect(),
            emoji: self.emoji.keys().cloned().collect(),
        };

        for user in self.users.into_values() {
            catalog.add_user(user);
        }

        for Channel { team, room } in self.channels {
            let Members { all, first_admin, favourite_of } =
                self.channel_members.remove(&room.id).unwrap_or_default();
            let mut ignored_mentions = Vec::new();
            let topic = names.convert(&room.topic, &team, &mut ignored_mentions);
            catalog.add_room(Room {
                topic,
                members: all,
                owner: first_admin,
                favourite_of,
                ..room
            });
        }

        for room in self.conversations.into_values() {
            catalog.add_room(room);
        }
        catalog.emoji = self.emoji;
        (names, closed_channels)
    }
}
