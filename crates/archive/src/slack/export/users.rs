//! Collects the users of a Slack export, chooses their nicknames, and works out which team was
//! exported. *Team* is the word for a workspace in Slack's data.
//!
//! A user's nickname is their display name. If that is missing or shared with someone else, it is
//! their full name, and after that their Slack username.
//!
//! An export also has users of other teams, who share channels with it through Slack Connect. So
//! the exported team is inferred. Its ID becomes the catalog's *source*, by which a later import
//! recognizes the same chat. The users of the other teams count as guests.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::uploads::Uploads;
use crate::read::Catalog;
use crate::read::normalize::nick;
use crate::record::User;
use crate::slack::files::download_url;
use crate::slack::{first_text, text};

/// The users found so far. They enter the catalog only once all are known, because their nicknames
/// depend on each other.
#[derive(Default)]
pub(super) struct Users {
    by_id: BTreeMap<String, Person>,
    /// The teams of the users in the export's lists, by team ID.
    teams: BTreeMap<String, TeamEvidence>,
}

/// A user's record, with what is needed to complete it.
struct Person {
    user: User,
    /// Empty if the export doesn't give the user's team.
    team_id: String,
    /// Whether Slack marks the user as a guest, or as a stranger from another organization.
    is_guest: bool,
    /// The nicknames to try if another user has the same one as `user`. The last is tried first.
    other_names: Vec<String>,
}

/// The evidence that a team is the one that was exported. The derived order compares the fields
/// from top to bottom. The number of users counts least, because another team's users may outnumber
/// those of the exported team.
#[derive(Default, PartialEq, Eq, PartialOrd, Ord)]
struct TeamEvidence {
    /// Whether one of the team's users is marked as the workspace's primary owner.
    has_primary_owner: bool,
    /// How many of the exported channels the team's users created.
    created_channels: usize,
    /// How many entries in the lists of users belong to the team.
    users: usize,
}

impl Users {
    pub(super) fn len(&self) -> usize {
        self.by_id.len()
    }

    pub(super) fn contains(&self, id: &str) -> bool {
        self.by_id.contains_key(id)
    }

    /// Adds an entry of a list such as `users.json`, and counts it as evidence for its team.
    pub(super) fn add_listed(&mut self, id: &str, entry: &Value, uploads: &Uploads) {
        let team = self.teams.entry(text(entry, "team_id").to_owned()).or_default();
        team.users += 1;
        team.has_primary_owner |= entry["is_primary_owner"] == true;

        // An organization and its workspaces list the same people, not always with their email
        // addresses. So a later entry replaces one that has no address.
        if self.by_id.get(id).is_none_or(|known| known.user.email.is_empty()) {
            self.add(id, entry, uploads);
        }
    }

    /// Adds or replaces a user, without counting them as evidence for their team. `entry` has the
    /// form of an entry of `users.json`.
    pub(super) fn add(&mut self, id: &str, entry: &Value, uploads: &Uploads) {
        let profile = &entry["profile"];
        // Reads a field of the profile, or else the field of the entry that has the same key.
        let field = |key: &str| match text(profile, key).trim() {
            "" => text(entry, key).trim(),
            value => value,
        };

        // The preferred name comes last, because names are popped. `nick` makes a name valid.
        let names = ["name", "real_name", "display_name"].map(field).into_iter();
        let mut other_names: Vec<_> = names.filter(|name| !name.is_empty()).map(nick).collect();

        // Slack generates a picture for users who have uploaded none. Those are not downloaded.
        let has_photo = profile["is_custom_image"] == true || !field("image_original").is_empty();
        let photo_url =
            download_url(first_text(profile, &["image_512", "image_original", "image_192"]));
        let photo = uploads.photo_path(id);
        let needs_download = has_photo && photo.is_none();

        let user = User {
            id: id.to_owned(),
            name: other_names.pop().unwrap_or_else(|| nick(id)),
            bot: entry["is_bot"] == true || super::message::is_bot_id(id),
            full_name: field("real_name").to_owned(),
            email: field("email").to_owned(),
            title: field("title").to_owned(),
            time_zone: field("tz").to_owned(),
            photo_url: photo_url.filter(|_| needs_download),
            photo,
            deactivated: entry["deleted"] == true,
        };

        let is_guest = ["is_restricted", "is_ultra_restricted", "is_stranger"]
            .iter()
            .any(|key| entry[key] == true);
        let team_id = text(entry, "team_id").to_owned();
        self.by_id.insert(id.to_owned(), Person { user, team_id, is_guest, other_names });
    }

    /// Counts a channel towards the team of the user who created it.
    pub(super) fn count_channel_of(&mut self, creator: &str) {
        if let Some(person) = self.by_id.get(creator)
            && let Some(team) = self.teams.get_mut(&person.team_id)
        {
            team.created_channels += 1;
        }
    }

    /// Adds the users to the catalog, and makes the exported team the catalog's source. Adds the
    /// IDs of active guests to `guests`, and returns all users' nicknames by ID.
    ///
    /// `is_grid` says that the export is of an Enterprise Grid organization. That has several teams
    /// of its own, so a user of another team is not taken for a guest.
    pub(super) fn finish(
        mut self,
        is_grid: bool,
        guests: &mut BTreeSet<String>,
        catalog: &mut Catalog,
    ) -> BTreeMap<String, String> {
        // A new nickname may be shared too, so repeat until nobody is renamed.
        while self.rename_namesakes() {}

        let likeliest_team = self.teams.iter().max_by_key(|(_, evidence)| *evidence);
        let exported_team = likeliest_team.map_or("", |(id, _)| id.as_str());
        catalog.source = format!("slack:{exported_team}");

        // Version 0.2.0 chose the team with the most users, so an earlier import may have used
        // another team as its source. The larger a team, the likelier that is.
        let mut others: Vec<_> = self.teams.iter().filter(|(id, _)| *id != exported_team).collect();
        others.sort_by_key(|(id, evidence)| Reverse((evidence.users, *id)));
        catalog.other_sources = others.iter().map(|(id, _)| format!("slack:{id}")).collect();

        let mut names = BTreeMap::new();
        for (id, Person { user, team_id, is_guest, .. }) in self.by_id {
            let is_external = !is_grid && !team_id.is_empty() && team_id != exported_team;
            if (is_guest || is_external) && !user.bot && !user.deactivated {
                catalog.notes.add(crate::GUEST_NOTE, || user.name.clone());
                guests.insert(id.clone());
            }
            names.insert(id, user.name.clone());
            catalog.add_user(user);
        }
        names
    }

    /// Gives every user who shares a nickname, ignoring case, the next of their `other_names`. A
    /// user who has none left keeps the nickname. Returns whether anyone was renamed.
    fn rename_namesakes(&mut self) -> bool {
        let mut by_name: BTreeMap<String, Vec<&mut Person>> = BTreeMap::new();
        for person in self.by_id.values_mut() {
            by_name.entry(person.user.name.to_lowercase()).or_default().push(person);
        }

        let mut has_renamed = false;
        let namesakes = by_name.into_values().filter(|people| people.len() > 1).flatten();
        for person in namesakes {
            if let Some(name) = person.other_names.pop() {
                person.user.name = name;
                has_renamed = true;
            }
        }
        has_renamed
    }
}
