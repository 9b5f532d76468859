//! Collects the teams, channels, users and emoji of a Mattermost export, and adds them to the
//! [`Catalog`], which holds everything about an export except its messages.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::identity::{channel_id, direct_id};
use super::markup::Names;
use super::post::Thread;
use super::{file_path, name, time};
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
    first_admin: Option<String>,
    favourite_of: Vec<String>,
}

struct Channel {
    team: String,
    room: Room,
}

/// Collects the lines that are not posts. They may come in any order.
#[derive(Default)]
pub(super) struct Directory {
    teams: BTreeMap<String, Team>,
    channels: Vec<Channel>,
    /// By the channel's ID.
    members: BTreeMap<String, Members>,
    /// The direct conversations, by ID.
    conversations: BTreeMap<String, Room>,
    users: BTreeMap<String, User>,
    emoji: BTreeMap<String, Emoji>,
    pub(super) guests: BTreeSet<String>,
}

fn has_role(object: &Value, role: &str) -> bool {
    text(object, "roles").split_whitespace().any(|other| other == role)
}

/// The distinct usernames in a list, whose entries are either names or objects. A conversation with
/// oneself lists its user twice.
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
        let rooms = self.channels.len().max(self.members.len()) + self.conversations.len();
        self.teams.len() + rooms + self.users.len() + self.emoji.len()
    }

    /// Adds a line's object. Returns a note if something is left out.
    pub(super) fn add(
        &mut self,
        source: &Source,
        kind: &str,
        object: &Value,
    ) -> Option<&'static str> {
        let id = first_text(object, &["username", "name"]).to_lowercase();
        match kind {
            "team" | "channel" | "user" | "bot" | "emoji" if id.is_empty() => {
                return Some("line left out, because it has no name");
            }
            "team" => {
                self.teams.entry(id).or_default().is_open = object["allow_open_invite"] == true
            }
            "channel" => self.add_channel(&id, object),
            "user" | "bot" => {
                self.add_memberships(&id, object);
                let is_guest = has_role(object, "system_guest");
                if is_guest {
                    self.guests.insert(id.clone());
                }
                self.add_user(source, id, kind == "bot", object);
                return is_guest.then_some(crate::GUEST_NOTE);
            }
            "emoji" => {
                let path = file_path(source, text(object, "image"));
                self.emoji.insert(id.clone(), Emoji { name: id, path, ..Emoji::default() });
            }
            "direct_channel" => {
                let members = &usernames(object, "members") | &usernames(object, "participants");
                self.conversation(&members).topic = text(object, "header").to_owned();
            }
            "role" | "scheme" => return Some("role or permission scheme left out"),
            _ => return Some("line of an unknown type left out"),
        }
        None
    }

    /// A direct post names its conversation's members, so it needs no other line.
    pub(super) fn add_conversation_of(&mut self, thread: &Thread<'_>) {
        if !thread.members.is_empty() {
            self.conversation(&thread.members);
        }
    }

    /// The direct conversation of these members, which is added if it is new.
    fn conversation(&mut self, members: &BTreeSet<String>) -> &mut Room {
        self.conversations.entry(direct_id(members)).or_insert_with_key(|id| Room {
            id: id.clone(),
            kind: RoomKind::Direct,
            members: members.iter().cloned().collect(),
            ..Room::default()
        })
    }

    fn add_channel(&mut self, url_name: &str, channel: &Value) {
        let team = name(channel, "team");
        let room = Room {
            id: channel_id(&team, url_name),
            kind: if channel["type"] == "O" { RoomKind::Public } else { RoomKind::Private },
            // The name in its URL is random if the display name has no Latin letters.
            name: room_name(&first_text(channel, &["display_name", "name"]).to_lowercase()),
            topic: if channel["header"] == channel["purpose"] {
                text(channel, "header").to_owned()
            } else {
                joined(channel, ["header", "purpose"], " · ")
            },
            archived: time(channel, "deleted_at").is_some(),
            default: url_name == "town-square",
            ..Room::default()
        };
        self.teams.entry(team.clone()).or_default();
        self.channels.push(Channel { team, room });
    }

    fn add_user(&mut self, source: &Source, id: String, bot: bool, user: &Value) {
        let mut full_name = joined(user, ["first_name", "last_name"], " ");
        if full_name.is_empty() {
            first_text(user, &["display_name", "nickname"]).clone_into(&mut full_name);
        }

        let photo = user["profile_image"].as_str().filter(|path| !path.is_empty());
        let user = User {
            id: id.clone(),
            name: id.clone(),
            bot,
            full_name,
            email: text(user, "email").to_owned(),
            title: first_text(user, &["position", "description"]).to_owned(),
            photo: photo.map(|path| file_path(source, path)),
            deactivated: time(user, "delete_at").is_some(),
            ..User::default()
        };
        self.users.insert(id, user);
    }

    fn add_memberships(&mut self, id: &str, user: &Value) {
        let is_regular = time(user, "delete_at").is_none() && !has_role(user, "system_guest");
        for team in list(user, "teams") {
            let team_name = name(team, "name");
            for channel in list(team, "channels") {
                let room_id = channel_id(&team_name, &name(channel, "name"));
                let members = self.members.entry(room_id).or_default();
                members.all.push(id.to_owned());
                if channel["favorite"] == true {
                    members.favourite_of.push(id.to_owned());
                }
                if is_regular && has_role(channel, "channel_admin") {
                    members.first_admin.get_or_insert_with(|| id.to_owned());
                }
            }

            if is_regular {
                self.teams.entry(team_name).or_default().members.insert(id.to_owned());
            }
        }
    }

    /// Puts the channels of all teams together, because chatty has no teams.
    ///
    /// A channel gets its team's name as a prefix if another team has a channel of the same name.
    /// A public channel becomes private if its team is *closed*, which means that some users are
    /// not members and can't join. Returns the IDs of the channels that became private.
    fn merge_teams(&mut self) -> BTreeSet<String> {
        let mut closed = BTreeSet::new();
        let everyone: BTreeSet<_> = self.teams.values().flat_map(|team| &team.members).collect();
        let is_closed = |team: &Team| !team.is_open && team.members.len() < everyone.len();
        let mut teams_by_name: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
        for Channel { team, room } in &self.channels {
            teams_by_name.entry(room.name.clone()).or_default().insert(team.clone());
        }

        for Channel { team, room } in &mut self.channels {
            if teams_by_name.get(&room.name).is_some_and(|teams| teams.len() > 1) {
                room.name = room_name(&format!("{team}-{}", room.name));
            }
            if room.kind == RoomKind::Public && self.teams.get(team).is_some_and(is_closed) {
                room.kind = RoomKind::Private;
                closed.insert(room.id.clone());
            }
        }
        closed
    }

    /// Fills the catalog. Returns the names that messages can refer to, and the IDs of the public
    /// channels of closed teams.
    pub(super) fn finish(mut self, catalog: &mut Catalog) -> (Names, BTreeSet<String>) {
        let closed = self.merge_teams();
        let is_public = |room: &Room| room.kind == RoomKind::Public || closed.contains(&room.id);
        let public = self.channels.iter().filter(|channel| is_public(&channel.room));
        let names = Names {
            users: self.users.keys().cloned().collect(),
            channels: public
                .map(|channel| (channel.room.id.clone(), channel.room.name.clone()))
                .collect(),
            emoji: self.emoji.keys().cloned().collect(),
        };
        self.users.into_values().for_each(|user| catalog.add_user(user));

        for Channel { team, room } in self.channels {
            let Members { all, first_admin, favourite_of } =
                self.members.remove(&room.id).unwrap_or_default();
            let topic = names.convert(&room.topic, &team, &mut Vec::new());
            catalog.add_room(Room {
                topic,
                members: all,
                owner: first_admin,
                favourite_of,
                ..room
            });
        }

        self.conversations.into_values().for_each(|room| catalog.add_room(room));
        catalog.emoji = self.emoji;
        (names, closed)
    }
}
