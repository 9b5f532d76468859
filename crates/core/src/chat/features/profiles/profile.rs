//! Builds a user's profile from their registers and presence, and handles `GetProfiles`.
//!
//! `user_profile` builds the whole profile, without asking who may see it. `Viewer` (in
//! `visibility.rs`) decides that, and gives everyone else the *bare* profile, which has little more
//! than the nickname. A session that requests profiles also *watches* them, so it is sent their
//! later changes.

pub use chatty_protocol::features::profiles::profile::{
    GetProfiles, PROFILES_MAX, ProfileList, UserProfile, UserStatus,
};

use super::images::photo_of;
use super::update::resembles_label;
use crate::chat::access::suspension;
use crate::chat::features::account::notifications::preferences_of;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, TextField, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::presence::Presence;
use crate::chat::registers;
use crate::chat::state::ReplicatedState;
use crate::chat::state::profiles::ProfileField;
use crate::text;
use crate::types::id::AccountId;
use crate::wire::session::ErrorReason;

/// What every user can know about an account: its nickname, and whether it was deleted.
pub(super) fn bare_profile(state: &ReplicatedState, account: AccountId) -> UserProfile {
    let mut profile = UserProfile::new(account, state.display_name(account));
    profile.is_deleted = state.is_account_deleted(account);
    profile
}

/// The whole profile of an account or an imported identity. A suspended account shows only its
/// names, and a deleted one only its bare profile.
pub(crate) fn user_profile(
    state: &ReplicatedState,
    presence: &Presence,
    now_ms: u64,
    account: AccountId,
) -> UserProfile {
    // `person` differs from `account` only for an imported identity that a user has taken over.
    let person = state.identity_holder(account).unwrap_or(account);
    let mut profile = bare_profile(state, account);
    if state.is_account_deleted(person) {
        return profile;
    }

    profile.name = state.profile_field(account, ProfileField::Name);
    profile.is_name_ambiguous = if profile.name.is_empty() {
        // The nickname is shown instead. That is unique, except for an imported identity's.
        account.is_imported() && is_ambiguous(state, person, &profile.nick)
    } else {
        is_ambiguous(state, person, &profile.name)
    };

    // A guest of an imported chat counts as external even before anybody takes over their identity.
    profile.is_external =
        state.is_external(person) || (person.is_imported() && state.was_guest(person));
    if suspension(state, now_ms, account).is_some() {
        return profile;
    }

    let status: UserStatus = state.profile_value(account, registers::status);
    profile.title = state.profile_field(account, ProfileField::Title);
    profile.time_zone = state.profile_field(account, ProfileField::TimeZone);
    profile.status = status.is_shown(now_ms).then_some(status);
    profile.photo = photo_of(state, account);
    profile.pause_ms = notification_pause_ms(state, now_ms, account);
    profile.is_online = presence.is_attached(account);
    profile
}

/// Whether a name that is shown for `person` could be mistaken for someone else's, or partly for a
/// label that clients add to names, such as a bot's tag.
fn is_ambiguous(state: &ReplicatedState, person: AccountId, name: &str) -> bool {
    !name.is_empty() && (resembles_label(name) || state.has_namesake(person, name))
}

/// The start and the end of the current or next pause of a user's notifications, in Unix
/// milliseconds. The start is 0 if the pause has begun, and the end is `u64::MAX` if none is in
/// sight. Returns `None` if there is no pause within a week.
fn notification_pause_ms(
    state: &ReplicatedState,
    now_ms: u64,
    account: AccountId,
) -> Option<(u64, u64)> {
    // `next_change_ms` gives the next time at which a pause starts or ends.
    let preferences = preferences_of(state, account);
    let is_paused = preferences.is_quiet(now_ms);
    let start_ms = if is_paused { 0 } else { preferences.next_change_ms(now_ms)? };
    let end_ms = preferences.next_change_ms(start_ms.max(now_ms)).unwrap_or(u64::MAX);
    Some((start_ms, end_ms))
}

/// Whether this server knows the account of a profile. An imported identity counts only if its
/// profile says more than the bare one does.
fn is_known(state: &ReplicatedState, profile: &UserProfile) -> bool {
    let account = profile.account;
    let has_nick = state.wanted_nick(account).is_some();
    profile.is_deleted
        || has_nick
        || (account.is_imported() && *profile != bare_profile(state, account))
}

impl FeatureHandler for GetProfiles {
    const ACCESS: Access<Self> = Access::new(Scopes::API, Needs::Nothing, Audit::None);
    const COST: u64 = cost::READ;

    fn texts(&self) -> Vec<TextField<'_>> {
        self.nicks.iter().map(|nick| TextField::name(nick)).collect()
    }

    fn has_bounded_list(&self) -> bool {
        self.accounts.len() + self.nicks.len() <= PROFILES_MAX
    }

    fn has_long_response(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        if !self.has_bounded_list() {
            let reason = text!(
                "profiles-too-many",
                "request at most {limit} profiles at once",
                limit = PROFILES_MAX
            );
            return Err((ErrorReason::Invalid, reason));
        }

        let accounts_by_nick =
            self.nicks.iter().filter_map(|nick| context.account_named(nick).ok());
        let mut viewer = context.viewer();
        let accounts = self.accounts.iter().copied().chain(accounts_by_nick);
        let mut profiles: Vec<_> = accounts.map(|account| viewer.profile(account)).collect();

        // Watch the profiles before leaving any out. An account that is unknown now may become
        // known, because its message can arrive before its name.
        let session = context.id;
        context.people_watchers().watch(session, &profiles);

        // An external member must not learn of users outside their own conversations.
        let state = context.state();
        profiles.retain(|profile| !state.hides_user(context.account(), profile.account));
        profiles.retain(|profile| is_known(state, profile));
        context.respond::<Self>(&ProfileList::new(profiles));
        Ok(())
    }
}
