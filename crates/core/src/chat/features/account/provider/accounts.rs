//! Finds, creates or links the account of a user who logs in through single sign-on.
//!
//! A *subject* is a user at the sign-on provider. Every server derives the same sequence of account
//! IDs from it. A *link* can put an existing account in place of one of those IDs. The subject's
//! account is the first in the sequence that was neither deleted nor unlinked.

use super::{Proof, ProviderIdentity, hash};
use crate::bugs::bug;
use crate::chat::access::suspension;
use crate::chat::features::account::email::adopt_verified;
use crate::chat::features::account::settings::Switch;
use crate::chat::features::admin::external::keep_guest_external;
use crate::chat::features::profiles::imported_field;
use crate::chat::features::{Refusal, RequestContext};
use crate::chat::registers;
use crate::chat::registers::{BANS, QUIET, Trailing};
use crate::chat::state::bans::StoredBan;
use crate::chat::state::logins::{Confirmation, Generation, Lapse, Subject};
use crate::chat::state::profiles::ProfileField;
use crate::chat::state::typed::Written;
use crate::chat::state::{ReplicatedState, members};
use crate::node::setting_table::SSO_ADMIN_GROUP;
use crate::store::register::RegisterKey;
use crate::text;
use crate::types::id::{AccountId, Mid, RoomId};
use crate::types::strings::invisible::is_invisible;
use crate::wire::session::{ErrorReason, NICK_CHARS_MAX};

/// The characters of a nickname that are kept free for a number.
const NUMBER_CHARS: usize = 6;

/// The account that a subject currently leads to.
#[derive(Clone, Debug)]
pub(crate) struct Resolution {
    subject: Subject,
    /// The ID at the subject's current position in its sequence.
    derived: AccountId,
    /// The linked account, or else the derived one, which may not exist yet.
    pub(crate) account: AccountId,
    /// The accounts whose restrictions `account` inherits.
    predecessors: Vec<AccountId>,
}

impl Resolution {
    pub(crate) fn of(state: &ReplicatedState, subject: Subject) -> Self {
        let mut position = 0_u64;
        let mut predecessors = Vec::new();
        loop {
            let derived = AccountId::of_provider(hash(&(subject.id, position)));
            let account = state.author(registers::linked_account(derived)).unwrap_or(derived);
            predecessors.push(derived);
            if !state.is_account_deleted(account)
                && state.link(account).is_none_or(|linked| linked == Some(subject))
            {
                return Self { subject, derived, account, predecessors };
            }

            predecessors.push(account);
            position += 1;
        }
    }

    pub(crate) fn is_linked_to(&self, state: &ReplicatedState, account: AccountId) -> bool {
        self.account == account && state.link(account).is_some()
    }
}

pub(crate) fn resolve(context: &RequestContext<'_>, mut subject: Subject) -> Resolution {
    if bug!(ProviderAccountPerServer) {
        subject.id ^= context.origin().bits();
    }
    Resolution::of(context.state(), subject)
}

/// Checks that `account` can be linked to the subject of `found`.
pub(crate) fn check_linkable(
    context: &RequestContext<'_>,
    found: &Resolution,
    account: AccountId,
) -> Result<(), Refusal> {
    let state = context.state();
    let is_replaceable = found.account == found.derived && state.owner != Some(found.account);
    if found.account != account && !is_replaceable {
        let reason = text!(
            "provider-identity-linked",
            "you have already linked the account {nick}; the owner can unlink it",
            nick = context.nick_of(found.account)
        );
        return Err((ErrorReason::Conflict, reason));
    }

    let is_other_user =
        |subject: Subject| subject.issuer == found.subject.issuer && subject != found.subject;
    if state.link(account).flatten().is_some_and(is_other_user) {
        let reason = text!(
            "provider-account-linked",
            "that account is linked to someone else; the owner can unlink it"
        );
        return Err((ErrorReason::Conflict, reason));
    }

    if state.wanted_nick(account).is_none() && state.accounts() >= context.limits().accounts {
        let reason = text!(
            "limit-accounts",
            "this cluster has reached its account limit; log in with an existing account"
        );
        return Err((ErrorReason::Full, reason));
    }
    context.require_login_features()
}

/// Links `account` to the subject of `found`, and returns that change of its credentials.
pub(crate) fn link(
    context: &mut RequestContext<'_>,
    found: &Resolution,
    account: AccountId,
    proof: &Proof,
) -> Result<Generation, Refusal> {
    let mut id = Mid::default();
    if account != found.derived {
        context.write_own_of(account, registers::linked_account(found.derived), &())?;
        id = Mid::new(hash(proof));
        if context.state().link(found.derived).is_some() {
            // No login leads to the derived account any more, so the provider could not end its
            // sessions. Pause it now.
            context.write_own_of(
                found.derived,
                registers::lapse(found.derived),
                &Lapse::REPLACED,
            )?;
        }
    }

    let address = proof.email.0.as_deref().unwrap_or_default();
    if account == found.derived
        && !proof.identity.is_admin
        && context.state().is_address_of_guest(address)
    {
        keep_guest_external(context, account)?;
    }

    // The link comes last, so that the next login completes what a crash interrupts.
    context.give_name(account, nick_candidates(&proof.identity))?;
    confirm(context, found, account, proof)?;
    let register = registers::provider_link(account);
    let state = context.state();
    let keeps_password = state.owner == Some(account) && state.password(account).is_some();
    context.change_credential(account, register, id, &(id, Some(found.subject), keeps_password))
}

/// Records a login at the provider, and updates the account with what the provider has reported.
pub(super) fn confirm(
    context: &mut RequestContext<'_>,
    found: &Resolution,
    account: AccountId,
    proof: &Proof,
) -> Result<(), Refusal> {
    let Proof { identity, issued_ms, email } = proof;
    for earlier in found.predecessors.iter().filter(|predecessor| **predecessor != account) {
        inherit_restrictions(context, *earlier, account)?;
    }

    let previous_name = context.state().confirmation(account).full_name;
    let full_name = imported_field(ProfileField::Name, &identity.full_name).unwrap_or_default();
    let zone = imported_field(ProfileField::TimeZone, &identity.time_zone).unwrap_or_default();

    // Keep what the user has entered in their profile: only replace the name that the provider gave
    // last time, or an empty time zone.
    for (field, value, replaceable) in [
        (ProfileField::Name, &full_name, previous_name),
        (ProfileField::TimeZone, &zone, String::new()),
    ] {
        let current: String = context.state().profile_field(account, field);
        if current == replaceable && current != *value && !value.is_empty() {
            context.write_own_of(account, registers::profile_text(account, field), value)?;
        }
    }

    adopt_verified(context, account, email.0.as_deref().unwrap_or_default());

    let admin_group =
        context.state().cluster_setting(SSO_ADMIN_GROUP).filter(|_| identity.is_admin);
    let confirmation = Confirmation { at_ms: *issued_ms, admin_group, full_name };
    context.write_own_of(account, registers::confirmation(account), &confirmation)
}

/// Copies the bans, read-only marks and suspension of an earlier account, unless a later decision
/// has replaced them.
fn inherit_restrictions(
    context: &mut RequestContext<'_>,
    earlier: AccountId,
    account: AccountId,
) -> Result<(), Refusal> {
    let now_ms = context.clock_ms();
    let state = context.state();
    let register = registers::suspension(earlier);
    if suspension(state, now_ms, earlier).is_some()
        && state.written_ms(registers::suspension(account)) < state.written_ms(register)
        && let Some(Written { value: (term, reason, _), by, .. }) = state.written(register)
    {
        let reason = reason.to_owned();
        context.write_own_of(
            by,
            registers::suspension(account),
            &(term, reason.as_str(), Trailing::ABSENT),
        )?;
    }

    for (room, by) in newer_restrictions(context.state(), BANS, earlier, account) {
        if let Some(ban) =
            StoredBan::of(context.state(), room, earlier).filter(|ban| !ban.is_expired(now_ms))
        {
            context.write_own_of(
                by,
                registers::ban(room, account),
                &(Some((ban.until_ms, ban.reason.as_str())), Trailing::ABSENT),
            )?;
        }
    }

    for (room, by) in newer_restrictions(context.state(), QUIET, earlier, account) {
        if members::is_quiet(context.state(), room, earlier) {
            context.write_own_of(
                by,
                registers::read_only(room, account),
                &(Switch::On, Trailing::ABSENT),
            )?;
        }
    }
    Ok(())
}

/// An endless sequence of valid nicknames for a user, best first: `ann`, `ann2` and so on.
fn nick_candidates(identity: &ProviderIdentity) -> impl Iterator<Item = String> + use<> {
    let mut names =
        [&identity.user_name, &identity.full_name].map(|name| to_nick(name)).into_iter();
    let base = names.find(|name| !name.is_empty()).unwrap_or_else(|| "user".into());
    (1_u32..).map(move |n| if n == 1 { base.clone() } else { format!("{base}{n}") })
}

/// Reduces a name or an email address to what a nickname can contain. The result may be empty.
fn to_nick(name: &str) -> String {
    let local_part = name.split('@').next().unwrap_or_default();
    let dotted = local_part.split_whitespace().collect::<Vec<_>>().join(".");

    let is_allowed =
        |c: &char| !is_invisible(*c) && (!c.is_ascii_punctuation() || matches!(c, '.' | '-' | '_'));
    let allowed = dotted.chars().filter(is_allowed).skip_while(char::is_ascii_punctuation);
    allowed.take(NICK_CHARS_MAX - NUMBER_CHARS).collect()
}

impl RequestContext<'_> {
    /// Registers an account's nickname, or else the first free one of `candidates`.
    fn give_name(
        &mut self,
        account: AccountId,
        candidates: impl Iterator<Item = String>,
    ) -> Result<(), Refusal> {
        if self.state().has_registered(account) {
            return Ok(());
        }

        let own = self.state().wanted_nick(account).map(str::to_owned);
        let mut candidates = own.clone().into_iter().chain(candidates);
        let name =
            candidates.find(|candidate| self.require_nick_free_for(account, candidate).is_ok());
        let name = name.unwrap_or_default();
        if own.as_ref() != Some(&name) || self.state().is_freed(account) {
            self.write_nick_of(account, &name)?;
        }
        self.write_own_of(account, registers::registered_name(account), &name.as_str())
    }
}

/// The rooms in which a register of this kind is newer for `earlier` than for `account`, each with
/// its author.
fn newer_restrictions(
    state: &ReplicatedState,
    kind: u16,
    earlier: AccountId,
    account: AccountId,
) -> Vec<(RoomId, AccountId)> {
    let written_ms = |room, user: AccountId| {
        state
            .written_by(&RegisterKey::Feature(kind, room, user.bits()))
            .map_or(0, |key| key.hlc.ms())
    };
    let about_earlier =
        state.features_everywhere(kind).filter(|(_, about, ..)| *about == earlier.bits());
    let newer =
        about_earlier.filter(|(room, ..)| written_ms(*room, account) < written_ms(*room, earlier));
    newer.map(|(room, _, _, by)| (room, by)).collect()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::wire::session::validate_nick;

    fn candidates(user_name: &str, full_name: &str) -> Vec<String> {
        let user_name = user_name.into();
        let full_name = full_name.into();
        let identity = ProviderIdentity { user_name, full_name, ..ProviderIdentity::new("", "") };
        nick_candidates(&identity).take(2).collect()
    }

    #[test]
    fn nickname_comes_from_user_name_or_full_name() {
        assert_eq!(candidates("ann@example.org", "Ann Lee"), ["ann", "ann2"]);
        assert_eq!(candidates("", " Ann  O'Lee"), ["Ann.OLee", "Ann.OLee2"]);
        assert_eq!(candidates("-#~", ""), ["user", "user2"]);
    }

    proptest! {
        #[test]
        fn every_nickname_is_valid(user_name in ".{0,80}", full_name in ".{0,80}") {
            for nick in candidates(&user_name, &full_name) {
                prop_assert!(validate_nick(&nick).is_ok(), "{nick:?}");
            }
        }
    }
}
