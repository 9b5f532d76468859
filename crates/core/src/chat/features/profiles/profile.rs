//! Reading profiles.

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

/// What every user can know about an account.
pub(super) fn bare_profile(state: &ReplicatedState, account: AccountId) -> UserProfile {
    let mut profile = UserProfile::new(account, state.display_name(account));
    profile.is_deleted = state.is_account_deleted(account);
    profile
}

/// An account's profile. While it is suspended, only its names remain.
pub(crate) fn user_profile(
    state: &ReplicatedState,
    presence: &Presence,
    now_ms: u64,
    account: AccountId,
) -> UserProfile {
    let user = state.identity_holder(account).unwrap_or(account);
    if state.is_account_deleted(user) {
        return bare_profile(state, account);
    }

    let name: String = state.profile_field(account, ProfileField::Name);
    let is_like_another =
        |name: &str| !name.is_empty() && (resembles_label(name) || state.has_namesake(user, name));
    let is_name_ambiguous = is_like_another(&name)
        || (name.is_empty()
            && account.is_imported()
            && is_like_another(&state.display_name(account)));
    let mut profile = bare_profile(state, account);
    profile.name = name;
    profile.is_name_ambiguous = is_name_ambiguous;
    profile.is_external = state.is_external(user) || (user.is_imported() && state.was_guest(user));
    if suspension(state, now_ms, account).is_some() {
        return profile;
    }

    let status: UserStatus = state.profile_value(account, registers::status);
    profile.title = state.profile_field(account, ProfileField::Title);
    profile.time_zone = state.profile_field(account, ProfileField::TimeZone);
    profile.status = status.is_shown(now_ms).then_some(status);
    profile.photo = photo_of(state, account);

    let preferences = preferences_of(state, account);
    let from_ms =
        if preferences.is_quiet(now_ms) { Some(0) } else { preferences.next_change_ms(now_ms) };
    profile.pause_ms = from_ms
        .map(|from| (from, preferences.next_change_ms(from.max(now_ms)).unwrap_or(u64::MAX)));
    profile.is_online = presence.is_attached(account);
    profile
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

        let named = self.nicks.iter().filter_map(|nick| context.account_named(nick).ok());
        let mut viewer = context.viewer();
        let accounts = self.accounts.iter().copied().chain(named);
        let mut profiles: Vec<_> = accounts.map(|account| viewer.profile(account)).collect();

        // An unknown account is watched too, because its message can arrive before its name.
        let session = context.id;
        context.people_watchers().watch(session, &profiles);
        profiles.retain(|profile| !context.state().hides_user(context.account(), profile.account));
        profiles.retain(|profile| {
            profile.is_deleted
                || context.state().wanted_nick(profile.account).is_some()
                || (profile.account.is_imported()
                    && *profile != bare_profile(context.state(), profile.account))
        });
        context.respond::<Self>(&ProfileList::new(profiles));
        Ok(())
    }
}
