//! Reading profiles.

pub use chatty_protocol::features::profiles::profile::{
    GetProfiles, PROFILES_MAX, ProfileList, UserProfile, UserStatus,
};

use super::images::photo_of;
use super::update::resembles_label;
use super::visibility::Viewer;
use crate::chat::access::suspension;
use crate::chat::features::account::notifications::preferences_of;
use crate::chat::features::{
    FeatureHandler, FeatureUpdate, Refusal, RequestContext, TextField, cost,
};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::presence::Presence;
use crate::chat::registers;
use crate::chat::rooms::Rooms;
use crate::chat::rooms::profiles::ProfileField;
use crate::text;
use crate::types::id::AccountId;
use crate::wire::session::{ErrorReason, Item};

/// What every user can know about an account.
pub(super) fn bare_profile(rooms: &Rooms, account: AccountId) -> UserProfile {
    let mut profile = UserProfile::new(account, rooms.display_name(account));
    profile.is_deleted = rooms.is_account_deleted(account);
    profile
}

/// An account's profile. While it is suspended, only its names remain.
pub(crate) fn user_profile(
    rooms: &Rooms,
    presence: &Presence,
    now_ms: u64,
    account: AccountId,
) -> UserProfile {
    let user = rooms.identity_holder(account).unwrap_or(account);
    if rooms.is_account_deleted(user) {
        return bare_profile(rooms, account);
    }
    let name: String = rooms.profile_field(account, ProfileField::Name);
    let is_like_another =
        |name: &str| !name.is_empty() && (resembles_label(name) || rooms.has_namesake(user, name));
    let is_name_ambiguous = is_like_another(&name)
        || (name.is_empty()
            && account.is_imported()
            && is_like_another(&rooms.display_name(account)));
    let mut profile = bare_profile(rooms, account);
    profile.name = name;
    profile.is_name_ambiguous = is_name_ambiguous;
    profile.is_external = rooms.is_external(user) || (user.is_imported() && rooms.was_guest(user));
    if suspension(rooms, now_ms, account).is_some() {
        return profile;
    }
    let status: UserStatus = rooms.profile_value(account, registers::status);
    profile.title = rooms.profile_field(account, ProfileField::Title);
    profile.time_zone = rooms.profile_field(account, ProfileField::TimeZone);
    profile.status = status.is_shown(now_ms).then_some(status);
    profile.photo = photo_of(rooms, account);
    let preferences = preferences_of(rooms, account);
    let from_ms =
        if preferences.is_quiet(now_ms) { Some(0) } else { preferences.next_change_ms(now_ms) };
    profile.pause_ms = from_ms
        .map(|from| (from, preferences.next_change_ms(from.max(now_ms)).unwrap_or(u64::MAX)));
    profile.is_online = presence.is_attached(account);
    profile
}

impl FeatureHandler for GetProfiles {
    const ACCESS: Access<Self> = Access::new(Scopes::API, Needs::Nothing, Audit::None);

    fn cost(&self) -> u64 {
        cost::READ
    }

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
        let mut viewer = Viewer::of(context);
        let accounts = self.accounts.iter().copied().chain(named);
        let mut profiles: Vec<_> = accounts.map(|account| viewer.profile(account)).collect();
        // An unknown account is watched too, because its message can arrive before its name.
        context.chat.sessions.subscriptions.people.watch(context.id, &profiles);
        profiles.retain(|profile| !context.rooms().hides_user(context.account(), profile.account));
        profiles.retain(|profile| {
            profile.is_deleted
                || context.rooms().wanted_nick(profile.account).is_some()
                || (profile.account.is_imported()
                    && *profile != bare_profile(&context.chat.rooms, profile.account))
        });
        context.answer(ProfileList::new(profiles).to_item());
        context.done();
        Ok(())
    }
}
