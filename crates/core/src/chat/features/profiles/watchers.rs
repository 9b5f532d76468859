//! Keeps clients' copies of profiles and custom emoji up to date.
//!
//! A session *watches* the profiles that it has requested most recently, and the emoji list once it
//! has asked for that. Changes are only noted when they happen, and [`flush`] sends them. A session
//! that is *backlogged*, because its client reads too slowly, gets them in a later flush.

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
    sessions: BTreeMap<SessionId, Watcher>,
    /// The accounts whose profiles may have changed.
    changed: BTreeSet<AccountId>,
    /// The sessions whose watched profiles must all be checked, for example because they were
    /// backlogged when one changed.
    lagging: BTreeSet<SessionId>,
    /// The sessions that watch the custom emoji.
    emoji_sessions: BTreeSet<SessionId>,
    /// The sessions in `emoji_sessions` that lack the current list.
    emoji_outdated: BTreeSet<SessionId>,
}

/// The profiles that one session watches.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
struct Watcher {
    profiles: BTreeMap<AccountId, Watched>,
    /// How many profiles the session has requested so far.
    requested: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Watched {
    /// The value of [`Watcher::requested`] when this profile was last requested.
    serial: u64,
    /// The fingerprint of the profile as it was last sent to the session.
    sent: u64,
}

fn fingerprint(profile: &UserProfile) -> u64 {
    digest(&to_bytes(&(profile, profile.pause_ms, profile.is_external))) as u64
}

impl Watcher {
    /// The given accounts that this session watches. Iterates over the smaller of the two sets.
    fn among(&self, accounts: &BTreeSet<AccountId>) -> Vec<AccountId> {
        if accounts.len() < self.profiles.len() {
            accounts.iter().copied().filter(|account| self.profiles.contains_key(account)).collect()
        } else {
            self.profiles.keys().copied().filter(|account| accounts.contains(account)).collect()
        }
    }
}

impl PeopleWatchers {
    /// Records the profiles that a session was sent on request.
    pub(super) fn watch(&mut self, id: SessionId, profiles: &[UserProfile]) {
        let watcher = self.sessions.entry(id).or_default();
        for profile in profiles {
            watcher.requested += 1;
            let watched = Watched { serial: watcher.requested, sent: fingerprint(profile) };
            watcher.profiles.insert(profile.account, watched);
        }

        // Above the limit, stop watching the profiles that were requested longest ago.
        if let Some(excess) = watcher.profiles.len().checked_sub(WATCHED_MAX) {
            let mut serials: Vec<_> =
                watcher.profiles.values().map(|watched| watched.serial).collect();
            let (_, oldest, _) = serials.select_nth_unstable(excess);
            watcher.profiles.retain(|_, watched| watched.serial >= *oldest);
        }
    }

    pub(super) fn watch_emoji(&mut self, id: SessionId) {
        self.emoji_sessions.insert(id);
    }

    pub(crate) fn forget(&mut self, id: SessionId) {
        self.sessions.remove(&id);
        self.emoji_sessions.remove(&id);
        self.emoji_outdated.remove(&id);
    }

    pub(crate) fn profile_changed(&mut self, account: AccountId) {
        if !self.sessions.is_empty() {
            self.changed.insert(account);
        }
    }

    /// Checks all watched profiles, after a change that doesn't say whom it affects.
    pub(crate) fn any_profile_changed(&mut self) {
        self.lagging.extend(self.sessions.keys());
    }

    pub(crate) fn emoji_changed(&mut self) {
        self.emoji_outdated.clone_from(&self.emoji_sessions);
    }

    /// Whether [`flush`] has anything to do.
    pub(crate) fn has_changes(&self) -> bool {
        !(self.changed.is_empty() && self.lagging.is_empty() && self.emoji_outdated.is_empty())
    }

    /// Returns the profiles that each session lacks, and records them as sent.
    fn take_profiles(
        &mut self,
        chat: &Chat,
        node: &Node,
        now_ms: u64,
    ) -> Vec<(SessionId, Vec<UserProfile>)> {
        let mut changed = take(&mut self.changed);
        let lagging = take(&mut self.lagging);

        // A new name can make other users' names ambiguous, which changes their profiles too.
        let namesakes: Vec<_> =
            changed.iter().flat_map(|account| chat.state.namesakes(*account)).collect();
        changed.extend(namesakes);

        // Sessions share each profile that is built: one form for the users who can see its
        // account, and one for those who can't.
        let mut current = BTreeMap::new();
        let mut updates = Vec::new();
        for (id, watcher) in &mut self.sessions {
            let due: Vec<AccountId> = if lagging.contains(id) {
                watcher.profiles.keys().copied().collect()
            } else {
                watcher.among(&changed)
            };
            if due.is_empty() {
                continue;
            }

            if chat.is_backlogged(node, *id) {
                self.lagging.insert(*id);
                continue;
            }

            let own = chat.sessions.account(*id);
            let mut viewer = Viewer::new(chat, node, now_ms, own);
            let mut profiles = Vec::new();
            for account in due {
                if chat.state.hides_user(own, account) {
                    continue;
                }

                let key = (account, viewer.sees(account));
                let (latest, profile) = current.entry(key).or_insert_with(|| {
                    let profile = viewer.profile(account);
                    (fingerprint(&profile), profile)
                });
                if let Some(watched) = watcher.profiles.get_mut(&account)
                    && watched.sent != *latest
                {
                    watched.sent = *latest;
                    profiles.push(profile.clone());
                }
            }
            updates.push((*id, profiles));
        }
        updates
    }
}

/// Sends the changed profiles and emoji to the watching sessions that are not backlogged.
pub(crate) fn flush(chat: &mut Chat, node: &mut Node, now_ms: u64) {
    if !chat.sessions.subscriptions.people.has_changes() {
        return;
    }

    let mut watchers = take(&mut chat.sessions.subscriptions.people);
    let updates = watchers.take_profiles(chat, node, now_ms);
    let is_ready = |id: &SessionId| !chat.is_backlogged(node, *id);
    let outdated: Vec<_> = watchers.emoji_outdated.extract_if(.., is_ready).collect();
    chat.sessions.subscriptions.people = watchers;

    for (id, profiles) in updates {
        for chunk in profiles.chunks(PROFILES_MAX) {
            // As an answer, so that it can't overtake an older profile that waits for the disk.
            chat.answer(node, id, ProfileList::new(chunk.to_vec()).to_item());
        }
    }

    // The emoji list has only two forms, so any session can stand for its whole group.
    let (external, others): (Vec<_>, Vec<_>) =
        outdated.into_iter().partition(|id| chat.state.is_external(chat.sessions.account(*id)));
    for sessions in [external, others] {
        let Some(viewer) = sessions.first().map(|id| chat.sessions.account(*id)) else { continue };
        let list = emoji_for(&chat.state, viewer);
        chat.send_update(node, sessions, &list);
    }
}
