//! Collects the users of a Slack export, chooses their nicknames, and works out which team was
//! exported. *Team* is the word for a workspace in Slack's data.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::uploads::Uploads;
use crate::read::Catalog;
use crate::read::normalize::nick;
use crate::record::User;
use crate::slack::files::download_url;
use crate::slack::{first_text, text};

/// Collects users until all are known, because their names depend on each other.
#[derive(Default)]
pub(super) struct Users {
    by_id: BTreeMap<String, Person>,
    teams: BTreeMap<String, Team>,
}

struct Person {
    user: User,
    team: String,
    is_guest: bool,
    /// The names to try if another user has the same one. The last is tried first.
    other_names: Vec<String>,
}

/// The evidence that a team is the one that was exported, strongest first. Slack Connect adds the
/// users of other teams, who may outnumber its own.
#[derive(Default, PartialEq, Eq, PartialOrd, Ord)]
struct Team {
    has_primary_owner: bool,
    created_channels: usize,
    users: usize,
}

impl Users {
    pub(super) fn len(&self) -> usize {
        self.by_id.len()
    }

    pub(super) fn contains(&self, id: &str) -> bool {
        self.by_id.contains_key(id)
    }

    /// Adds an entry of a list of users.
    pub(super) fn add_listed(&mut self, id: &str, entry: &Value, uploads: &Uploads) {
        let team = self.teams.entry(text(entry, "team_id").to_owned()).or_default();
        team.users += 1;
        team.has_primary_owner |= entry["is_primary_owner"] == true;
        // An organization and its workspaces list the same people, not always with their addresses.
        if self.by_id.get(id).is_none_or(|known| known.user.email.is_empty()) {
            self.add(id, entry, uploads);
        }
    }

    /// Adds a user without counting their team.
    pub(super) fn add(&mut self, id: &str, entry: &Value, uploads: &Uploads) {
        let profile = &entry["profile"];
        let field = |key: &str| match text(profile, key).trim() {
            "" => text(entry, key).trim(),
            value => value,
        };
        let names = ["name", "real_name", "display_name"].map(field).into_iter();
        let mut other_names: Vec<_> = names.filter(|name| !name.is_empty()).map(nick).collect();

        // Slack generates a picture for users who have uploaded none. Those are not downloaded.
        let has_photo = profile["is_custom_image"] == true || !field("image_original").is_empty();
        let photo_url =
            download_url(first_text(profile, &["image_512", "image_original", "image_192"]));
        let photo = uploads.photo(id);
        let user = User {
            id: id.to_owned(),
            name: other_names.pop().unwrap_or_else(|| nick(id)),
            bot: entry["is_bot"] == true || super::message::is_bot_id(id),
            full_name: field("real_name").to_owned(),
            email: field("email").to_owned(),
            title: field("title").to_owned(),
            time_zone: field("tz").to_owned(),
            photo_url: photo_url.filter(|_| has_photo && photo.is_none()),
            photo,
            deactivated: entry["deleted"] == true,
        };

        let is_guest = ["is_restricted", "is_ultra_restricted", "is_stranger"]
            .iter()
            .any(|key| entry[key] == true);
        let team = text(entry, "team_id").to_owned();
        self.by_id.insert(id.to_owned(), Person { user, team, is_guest, other_names });
    }

    /// Counts a channel towards the team of the user who created it.
    pub(super) fn count_channel_of(&mut self, creator: &str) {
        if let Some(person) = self.by_id.get(creator)
            && let Some(team) = self.teams.get_mut(&person.team)
        {
            team.created_channels += 1;
        }
    }

    /// Adds the users to the catalog, makes the exported team its source, and collects the guests.
    /// Returns the users' names by ID.
    pub(super) fn finish(
        mut self,
        is_grid: bool,
        guests: &mut BTreeSet<String>,
        catalog: &mut Catalog,
    ) -> BTreeMap<String, String> {
        while self.rename_namesakes() {}
        let own = self.teams.iter().max_by_key(|(_, team)| *team).map_or("", |(id, _)| id);
        catalog.source = format!("slack:{own}");

        // Version 0.2.0 chose the team with the most users, so an earlier import may have used
        // another team as its source.
        let mut others: Vec<_> = self.teams.iter().filter(|(id, _)| *id != own).collect();
        others.sort_by_key(|(id, team)| Reverse((team.users, *id)));
        catalog.other_sources = others.iter().map(|(id, _)| format!("slack:{id}")).collect();

        let mut names = BTreeMap::new();
        for (id, Person { user, team, is_guest, .. }) in self.by_id {
            let is_external = !is_grid && !team.is_empty() && team != own;
            if (is_guest || is_external) && !user.bot && !user.deactivated {
                catalog.notes.add(crate::GUEST_NOTE, || user.name.clone());
                guests.insert(id.clone());
            }
            names.insert(id, user.name.clone());
            catalog.add_user(user);
        }
        names
    }

    /// Moves every user who shares a name on to the next of their `other_names`. Returns whether
    /// anyone was renamed.
    fn rename_namesakes(&mut self) -> bool {
        let mut by_name: BTreeMap<String, Vec<&mut Person>> = BTreeMap::new();
        for person in self.by_id.values_mut() {
            by_name.entry(person.user.name.to_lowercase()).or_default().push(person);
        }

        let mut has_renamed = false;
        for person in by_name.into_values().filter(|people| people.len() > 1).flatten() {
            if let Some(name) = person.other_names.pop() {
                person.user.name = name;
                has_renamed = true;
            }
        }
        has_renamed
    }
}
