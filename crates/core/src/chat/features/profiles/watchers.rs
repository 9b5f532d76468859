//! Keeps clients' copies of profiles and custom emoji up to date.
//!
//! A session *watches* the profiles that it has requested most recently, and the emoji list once it
//! has asked for that. When something changes, [`PeopleWatchers`] only notes it. [`flush`] later
//! builds the affected profiles, and sends each session those that differ from its copy. A
//! *fingerprint*, which is a hash of a profile, stands for that copy.
//!
//! A session is *backlogged* while its client reads too slowly. It gets its updates in a later
//! flush.

use std::collections::{BTreeMap, BTreeSet};
use std::mem::take;

use chatty_protocol::features::profiles::WATCHED_MAX;

use super::visibility::Viewer;
use super::{PROFILES_MAX, ProfileList, UserProfile};
use crate::chat::Chat;
use crate::chat::features::FeatureUpdate as _;
use crate::chat::features::profiles::emoji::emoji_for;
use crate::node::Node;
use crate::types::id::{AccountId, SessionId};
use crate::types::image::digest;
use crate::types::to_bytes;

/// The watching sessions, and what has changed since their last update.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct PeopleWatchers {
    /// The sessions that watch profiles.
    sessions: BTreeMap<SessionId, Watcher>,
    /// The accounts whose profiles may have changed since the last flush.
    changed: BTreeSet<AccountId>,
    /// The sessions whose watched profiles must all be checked, for example because they were
    /// backlogged when one changed.
    needing_full_check: BTreeSet<SessionId>,
    /// The sessions that watch the custom emoji.
    emoji_sessions: BTreeSet<SessionId>,
    /// The sessions in `emoji_sessions` that lack the current list.
    emoji_outdated: BTreeSet<SessionId>,
}

/// The profiles that one session watches.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
struct Watcher {
    profiles: BTreeMap<AccountId, Watched>,
    /// How many profiles the session has requested so far, counting repeats.
    request_count: u64,
}

/// What is remembered about one profile that a session watches.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Watched {
    /// The value of [`Watcher::request_count`] when this profile was last requested. A higher
    /// number is a more recent request.
    request_number: u64,
    /// The fingerprint of the profile as it was last sent to the session.
    sent_fingerprint: u64,
}

/// A hash of everything in a profile.
fn fingerprint(profile: &UserProfile) -> u64 {
    // A profile's own encoding skips these two fields.
    digest(&to_bytes(&(profile, profile.pause_ms, profile.is_external))) as u64
}

impl Watcher {
    /// Those of `accounts` that this session watches. Iterates over the smaller of the two sets.
    fn watched_among(&self, accounts: &BTreeSet<AccountId>) -> Vec<AccountId> {
        if accounts.len() < self.profiles.len() {
            accounts.iter().copied().filter(|account| self.profiles.contains_key(account)).collect()
        } else {
            self.profiles.keys().copied().filter(|account| accounts.contains(account)).collect()
        }
    }
}

impl PeopleWatchers {
    /// Makes a session watch the profiles that it has just requested and been sent.
    pub(super) fn watch(&mut self, id: SessionId, profiles: &[UserProfile]) {
        let watcher = self.sessions.entry(id).or_default();
        for profile in profiles {
            watcher.request_count += 1;
            let watched = Watched {
                request_number: watcher.request_count,
                sent_fingerprint: fingerprint(profile),
            };
            watcher.profiles.insert(profile.account, watched);
        }

        // Above the limit, stop watching the profiles that were requested longest ago.
        if let Some(excess) = watcher.profiles.len().checked_sub(WATCHED_MAX) {
            let mut numbers: Vec<_> =
                watcher.profiles.values().map(|watched| watched.request_number).collect();
            // Exactly `excess` numbers are lower than the one that this selects.
            let (_, oldest_kept, _) = numbers.select_nth_unstable(excess);
            watcher.profiles.retain(|_, watched| watched.request_number >= *oldest_kept);
        }
    }

    pub(super) fn watch_emoji(&mut self, id: SessionId) {
        self.emoji_sessions.insert(id);
    }

    /// Ends all watching by a session.
    pub(crate) fn forget(&mut self, id: SessionId) {
        self.sessions.remove(&id);
        self.emoji_sessions.remove(&id);
        self.emoji_outdated.remove(&id);
    }

    /// Notes that an account's profile may have changed.
    pub(crate) fn profile_changed(&mut self, account: AccountId) {
        if !self.sessions.is_empty() {
            self.changed.insert(account);
        }
    }

    /// Makes the next flush check all watched profiles, after a change that doesn't say whom it
    /// affects.
    pub(crate) fn any_profile_changed(&mut self) {
        self.needing_full_check.extend(self.sessions.keys());
    }

    /// Notes that every session that watches the emoji needs the list again.
    pub(crate) fn emoji_changed(&mut self) {
        self.emoji_outdated.clone_from(&self.emoji_sessions);
    }

    /// Whether [`flush`] has anything to do.
    pub(crate) fn has_changes(&self) -> bool {
        !(self.changed.is_empty()
            && self.needing_full_check.is_empty()
            && self.emoji_outdated.is_empty())
    }

    /// Consumes the noted profile changes. Returns sessions with the profiles to send to each, and
    /// records those profiles as sent.
    fn take_profile_updates(
        &mut self,
        chat: &Chat,
        node: &Node,
        now_ms: u64,
    ) -> Vec<(SessionId, Vec<UserProfile>)> {
        let mut changed = take(&mut self.changed);
        let needing_full_check = take(&mut self.needing_full_check);

        // A new name can make other users' names ambiguous, which changes their profiles too.
        let namesakes: Vec<_> =
            changed.iter().flat_map(|account| chat.state.namesakes(*account)).collect();
        changed.extend(namesakes);

        // Each profile is built once and shared between the sessions. The key is its account and
        // whether the viewer can see that account, because a profile has a full and a bare form.
        // The value is the fingerprint and the profile.
        let mut built_profiles = BTreeMap::new();
        let mut updates = Vec::new();
        for (id, watcher) in &mut self.sessions {
            let to_check: Vec<AccountId> = if needing_full_check.contains(id) {
                watcher.profiles.keys().copied().collect()
            } else {
                watcher.watched_among(&changed)
            };
            if to_check.is_empty() {
                continue;
            }

            // The next flush won't have this set of changes, so it must check all that the session
            // watches.
            if chat.is_backlogged(node, *id) {
                self.needing_full_check.insert(*id);
                continue;
            }

            let viewer_account = chat.sessions.account(*id);
            let mut viewer = Viewer::new(chat, node, now_ms, viewer_account);
            let mut to_send = Vec::new();
            for account in to_check {
                // An external member is sent nothing about a user who is hidden from them.
                if chat.state.hides_user(viewer_account, account) {
                    continue;
                }

                let key = (account, viewer.sees(account));
                let (new_fingerprint, profile) = built_profiles.entry(key).or_insert_with(|| {
                    let profile = viewer.profile(account);
                    (fingerprint(&profile), profile)
                });
                if let Some(watched) = watcher.profiles.get_mut(&account)
                    && watched.sent_fingerprint != *new_fingerprint
                {
                    watched.sent_fingerprint = *new_fingerprint;
                    to_send.push(profile.clone());
                }
            }
            updates.push((*id, to_send));
        }
        updates
    }
}

/// Sends the changed profiles and emoji to the watching sessions that are not backlogged.
pub(crate) fn flush(chat: &mut Chat, node: &mut Node, now_ms: u64) {
    if !chat.sessions.subscriptions.people.has_changes() {
        return;
    }

    // The watchers are part of `chat`. They are moved out so that they can change while it is read.
    let mut watchers = take(&mut chat.sessions.subscriptions.people);
    let updates = watchers.take_profile_updates(chat, node, now_ms);
    let is_ready = |id: &SessionId| !chat.is_backlogged(node, *id);
    let emoji_recipients: Vec<_> = watchers.emoji_outdated.extract_if(.., is_ready).collect();
    chat.sessions.subscriptions.people = watchers;

    for (id, profiles) in updates {
        for chunk in profiles.chunks(PROFILES_MAX) {
            // This is queued like a response, so that it can't overtake an earlier response that
            // has an older profile and still waits for the disk.
            chat.answer(node, id, ProfileList::new(chunk.to_vec()).to_item());
        }
    }
    send_emoji(chat, node, emoji_recipients);
}

/// Sends the current list of custom emoji to these sessions.
fn send_emoji(chat: &mut Chat, node: &mut Node, recipients: Vec<SessionId>) {
    // The list has one form for external members and one for everyone else. So it is built once
    // for each of the two groups, as the group's first session sees it.
    let (external, others): (Vec<_>, Vec<_>) =
        recipients.into_iter().partition(|id| chat.state.is_external(chat.sessions.account(*id)));
    for sessions in [external, others] {
        let Some(viewer) = sessions.first().map(|id| chat.sessions.account(*id)) else { continue };
        let list = emoji_for(&chat.state, viewer);
        chat.send_update(node, sessions, &list);
    }
}
