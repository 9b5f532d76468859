//! Derives the audit log's record of a write, from the write and the state before it.
//!
//! A record's detail text must never hold a secret, a message's text, or anything that is erased
//! with an account, such as a device's name.

use chatty_protocol::features::room::modes::MaskList;

use super::{AuditAction as Action, Draft};
use crate::bugs::bug;
use crate::chat::access::moderates;
use crate::chat::accounts::{DeviceAccess, PASSWORD};
use crate::chat::features::account::api_tokens::ApiTokenId;
use crate::chat::features::account::app_passwords::APP_PASSWORD_PREFIX;
use crate::chat::features::account::settings::Switch;
use crate::chat::features::admin::suspend::Term;
use crate::chat::features::invite::{InvitationId, StoredInvitation, invitation_of_use};
use crate::chat::features::room::flags;
use crate::chat::features::room::policy::{door_word, listing_word, writers_words};
use crate::chat::registers as kinds;
use crate::chat::registers::values::Invitation;
use crate::chat::state::logins::CONFIRMED;
use crate::chat::state::masks::StoredMask;
use crate::chat::state::ownership::owner;
use crate::chat::state::{ReplicatedState, rules};
use crate::node::setting_table;
use crate::types::event::{Body, Change, Kick, Merge, Rank, Retention};
use crate::types::id::{AccountId, DeviceId, RoomId};
use crate::types::setting_kind::Kind;

const DAY_MS: u64 = 86_400_000;

const fn either(condition: bool, if_true: Action, if_false: Action) -> Action {
    if condition { if_true } else { if_false }
}

/// The record of a built-in event, if it needs one.
pub(crate) fn describe_event(
    actor: AccountId,
    room: RoomId,
    kind: u16,
    body: &[u8],
) -> Option<Draft> {
    let draft = |action: Action| Draft::new(action, actor);
    Some(match Body::decode(kind, body)? {
        // A ban and a transfer have their own records. The flag after a kick marks it as a ban.
        Body::Kick(_) if matches!(postcard::from_bytes::<(Kick, bool)>(body), Ok((_, true))) => {
            return None;
        }
        Body::Role(role) if role.role == Rank::Founder => return None,
        Body::Kick(kick) => {
            draft(Action::UserKicked).target(kick.account).room(room).detail(&kick.reason)
        }
        Body::Role(role) if room == RoomId::cluster() => {
            draft(either(role.role == Rank::Op, Action::InviterAdded, Action::InviterRemoved))
                .target(role.account)
        }
        Body::Role(role) => {
            draft(either(role.role == Rank::Op, Action::ModeratorAdded, Action::ModeratorRemoved))
                .target(role.account)
                .room(room)
        }
        Body::Keep(body) => {
            let Retention { age_ms, messages } = body.keep;
            let detail = format!("days = {}, messages = {messages}", age_ms.div_ceil(DAY_MS));
            draft(Action::RoomRetentionChanged).room(room).detail(&detail)
        }
        _ => return None,
    })
}

/// The record of a feature's change, if it needs one.
pub(crate) fn describe_change(
    state: &ReplicatedState,
    actor: AccountId,
    room: RoomId,
    change: &Change,
) -> Option<Draft> {
    if room == RoomId::cluster() {
        return describe_in_cluster(state, actor, change);
    }

    match describe_in_room(state, actor, room, change) {
        Some(draft) => Some(draft.room(room)),
        // Credentials are stored in their account's own room, which the record doesn't name.
        None => describe_credential(state, actor, change),
    }
}

fn describe_in_room(
    state: &ReplicatedState,
    actor: AccountId,
    room: RoomId,
    change: &Change,
) -> Option<Draft> {
    // Servers tidy up rooms by themselves.
    if actor == AccountId::new(0) {
        return None;
    }

    let subject = AccountId::new(change.about);
    let value = change.value.as_slice();
    let draft = |action: Action| Draft::new(action, actor);
    let access = |detail: &str| draft(Action::RoomAccessChanged).detail(detail);
    Some(match (change.feature, change.about) {
        (kinds::BANS, _) => match kinds::ban(room, subject).decode(value)?.0 {
            Some((until_ms, reason)) => {
                draft(Action::UserBanned).target(subject).until(until_ms).detail(reason)
            }
            None => draft(Action::BanLifted).target(subject),
        },
        (kinds::QUIET, _) => {
            let is_read_only = kinds::read_only(room, subject).decode(value)?.0 == Switch::On;
            draft(either(is_read_only, Action::ReadOnlySet, Action::ReadOnlyLifted)).target(subject)
        }
        (kinds::ROOM_MASKS, _) => {
            let StoredMask { list, mask, is_listed, .. } =
                kinds::room_mask(room, change.about).decode(value)?;
            let no = if is_listed { "" } else { "no " };
            match list {
                MaskList::Bans => {
                    draft(either(is_listed, Action::BanMaskAdded, Action::BanMaskRemoved))
                        .detail(&mask)
                }
                MaskList::BanExceptions => access(&format!("{no}except-mask {mask}")),
                MaskList::Invited => access(&format!("{no}invite-mask {mask}")),
            }
        }

        // Users admit themselves by using a link, which has its own record.
        (kinds::INVITED, _) if subject != actor && !bug!(AdmissionUnaudited) => {
            draft(Action::UserAdmitted).target(subject)
        }
        (kinds::ADDED, _) if moderates(state, room, actor) => {
            draft(Action::UserAdded).target(subject)
        }
        (kinds::VOICED, _) => {
            let is_voiced = kinds::voiced(room, subject).decode(value)?;
            draft(either(is_voiced, Action::VoiceGiven, Action::VoiceRemoved)).target(subject)
        }
        (kinds::ROOM, rules::FOUNDER) => {
            let founder = kinds::founder(room).decode(value)?;
            let is_inherited = founder == actor && state.successor(room) == Some(founder);
            if is_inherited {
                return None;
            }
            draft(Action::RoomTransferred).target(founder)
        }
        (kinds::ROOM, rules::DELETED) => draft(Action::RoomDeleted),
        (kinds::ROOM, rules::JOIN_POLICY) => {
            access(door_word(kinds::join_policy(room).decode(value)?))
        }
        (kinds::ROOM, rules::LISTING) => access(listing_word(kinds::listing(room).decode(value)?)),
        (kinds::ROOM, rules::WRITERS) => {
            access(writers_words(kinds::writers(room).decode(value)?.0))
        }
        (kinds::ROOM, about) if rules::is_name(about) => {
            draft(Action::RoomRenamed).detail(kinds::room_name(room, about).decode(value)?)
        }
        (kinds::ROOM_MODES, about) if about == kinds::room_key(room).key.about => {
            access(if kinds::room_key(room).decode(value)?.is_some() { "key" } else { "no key" })
        }
        (kinds::ROOM_MODES, about) if about == kinds::member_limit(room).key.about => {
            let limit = kinds::member_limit(room).decode(value)?;
            access(&limit.map_or("no limit".into(), |limit| format!("limit = {limit}")))
        }
        (kinds::ROOM_MODES, about) if about == kinds::topic_locked(room).key.about => {
            let is_locked = kinds::topic_locked(room).decode(value)?;
            access(if is_locked { "topic-lock" } else { "no topic-lock" })
        }
        (kinds::ROOM_MODES, _) => {
            let has_stepped_down = kinds::stepped_down(room).decode(value)?.is_some();
            draft(either(has_stepped_down, Action::ModeratorRemoved, Action::ModeratorAdded))
                .target(state.founder(room)?)
        }
        (kinds::SECTION, _) => draft(Action::RoomSectionChanged),
        _ => {
            let (action, detail) = flags::audit_entry(room, change)?;
            draft(action).detail(detail)
        }
    })
}

fn describe_in_cluster(
    state: &ReplicatedState,
    actor: AccountId,
    change: &Change,
) -> Option<Draft> {
    let about = change.about;
    let subject = AccountId::new(change.about);
    let value = change.value.as_slice();
    let draft = |action: Action| Draft::new(action, actor);
    let about_invitation = |action: Action, id: u128| {
        let StoredInvitation { terms, creator, .. } = StoredInvitation::find(state, id)?;
        let room = terms.room;
        Some(draft(action).target(creator).room(room).detail(&InvitationId::of(id).to_string()))
    };

    Some(match change.feature {
        kinds::OWNER => match kinds::ownership(about).decode(value)?.account {
            owner if owner == actor => draft(Action::OwnershipClaimed),
            owner => draft(Action::OwnershipTransferred).target(owner),
        },
        kinds::ADMINISTRATOR => {
            let is_added = kinds::administrator(subject).decode(value)?;
            draft(either(is_added, Action::AdministratorAdded, Action::AdministratorRemoved))
                .target(subject)
        }
        kinds::SUSPENDED => match kinds::suspension(subject).decode(value)? {
            (Term::Over, ..) => draft(Action::SuspensionLifted),
            (Term::Until(until_ms), reason, _) => {
                draft(Action::UserSuspended).until(until_ms).detail(reason)
            }
            (Term::ForGood, reason, _) => draft(Action::UserSuspended).detail(reason),
        }
        .target(subject),
        kinds::RESET_LINK => match kinds::reset_link(subject).decode(value)?.0 {
            link if link.is_revoked() => draft(Action::ResetLinkRevoked),
            // A link that the operator creates is written in the name of the user it is for.
            _ if actor == subject => Draft::by_operator(Action::ResetLinkCreated),
            _ => draft(Action::ResetLinkCreated),
        }
        .target(subject),
        kinds::INVITATION => {
            let Invitation { room, until_ms, .. } = kinds::invitation(about).decode(value)?.0;
            let action =
                either(room.is_some(), Action::RoomInvitationCreated, Action::InvitationCreated);
            draft(action).room(room).until(until_ms).detail(&InvitationId::of(about).to_string())
        }
        kinds::PERSONAL_INVITATION => {
            let (invitee, terms, _) = kinds::personal_invitation(about).decode(value)?;
            draft(Action::PersonalInvitationCreated)
                .target(invitee.identity)
                .until(terms.until_ms)
                .detail(&InvitationId::of(about).to_string())
        }
        kinds::USED => about_invitation(Action::InvitationUsed, invitation_of_use(about, actor))?
            .occurrence(about),
        kinds::REVOKED => about_invitation(Action::InvitationRevoked, about)?,
        kinds::REVOKED_BEFORE if about == kinds::key_replacement().key.about => {
            draft(Action::KeysReplaced).occurrence(kinds::key_replacement().decode(value)?.into())
        }

        kinds::WEBHOOK => {
            let room = kinds::webhook(subject).decode(value)?.0;
            draft(Action::WebhookCreated).target(subject).room(room)
        }
        kinds::WEBHOOK_REVOKED => {
            let room = state.get(kinds::webhook(subject))?.0;
            draft(Action::WebhookRevoked).target(subject).room(room)
        }
        kinds::CLUSTER_SETTING => describe_setting(actor, change)?,
        kinds::CHAT_NAME => draft(Action::ChatRenamed).detail(kinds::chat_name().decode(value)?),
        kinds::DEFAULT_ROOM => {
            let room = RoomId::new(about);
            let is_added = kinds::default_room(room).decode(value)?;
            draft(either(is_added, Action::DefaultRoomAdded, Action::DefaultRoomRemoved)).room(room)
        }
        kinds::ASSIGNMENT => match kinds::assignment(subject).decode(value)? {
            Some(_) if owner(state) != Some(actor) => {
                draft(Action::IdentityClaimed).target(subject)
            }
            Some(holder) => {
                draft(Action::IdentityAssigned).target(holder).detail(&subject.to_string())
            }
            None => draft(Action::IdentityUnassigned).target(subject),
        },
        _ => return None,
    })
}

fn describe_setting(actor: AccountId, change: &Change) -> Option<Draft> {
    let setting = setting_table::ALL
        .iter()
        .find(|setting| kinds::cluster_setting(**setting).key.about == change.about)?;
    let Some(value) = kinds::cluster_setting(*setting).decode(&change.value)? else {
        return Some(Draft::new(Action::SettingReset, actor).detail(setting.key));
    };

    let draft = Draft::new(Action::SettingChanged, actor);
    Some(match setting.kind {
        Kind::Switch | Kind::Number(..) | Kind::Size(_) => {
            draft.detail(&format!("{} = {value}", setting.key))
        }
        // Only operators can see the other values, and some are secret.
        _ => draft.detail(setting.key),
    })
}

/// The record of a change to how an account logs in.
fn describe_credential(
    state: &ReplicatedState,
    actor: AccountId,
    change: &Change,
) -> Option<Draft> {
    let draft = |action: Action| Draft::new(action, actor);
    Some(match change.feature {
        kinds::ACCOUNT if change.about == PASSWORD => draft(Action::PasswordSet)
            .occurrence(kinds::password(actor).decode(&change.value)?.0.bits()),
        kinds::RESET_RECORD => draft(Action::PasswordReset).occurrence(change.about),
        kinds::EMAIL if change.about == kinds::email_address(actor).key.about => {
            draft(Action::EmailChanged)
        }
        kinds::API_TOKEN => {
            draft(either(change.merge == Merge::First, Action::TokenRevoked, Action::TokenCreated))
                .detail(&ApiTokenId::of_subkey(change.about).to_string())
        }
        kinds::DEVICE => draft(device_action(actor, change)?).occurrence(change.about),
        kinds::SECOND_FACTOR => match kinds::second_factor(actor).decode(&change.value)? {
            (id, Some(_)) => draft(Action::SecondFactorAdded).occurrence(id.bits()),
            (id, None) if state.has_second_factor(actor) => {
                draft(Action::SecondFactorRemoved).occurrence(id.bits())
            }
            _ => return None,
        },
        kinds::PROVIDER_LINK => match kinds::provider_link(actor).decode(&change.value)? {
            (id, Some(_), _) => draft(Action::ProviderLinked).occurrence(id.bits()),
            // The owner unlinks an account, but the change is written in that account's name.
            (_, None, _) => Draft::new(Action::ProviderUnlinked, owner(state)?).target(actor),
        },
        kinds::PROVIDER_STATE if change.about == CONFIRMED => {
            let old = state.confirmation(actor);
            let new = kinds::confirmation(actor).decode(&change.value)?;
            if new.admin_group == old.admin_group {
                return None;
            }

            let action = either(
                new.admin_group.is_some(),
                Action::AdministratorGroupJoined,
                Action::AdministratorGroupLeft,
            );
            draft(action).target(actor).occurrence(old.at_ms.into())
        }
        _ => return None,
    })
}

/// What a write to a device's register does, unless it is an ordinary login.
fn device_action(user: AccountId, change: &Change) -> Option<Action> {
    let (device, sources, _) =
        kinds::device(user, DeviceId::new(change.about)).decode(&change.value)?;
    let is_app_password = device.name.starts_with(APP_PASSWORD_PREFIX);
    Some(if device.access == DeviceAccess::TakenBack {
        either(is_app_password, Action::AppPasswordRevoked, Action::DeviceRevoked)
    } else if !sources.0?.is_empty() {
        either(is_app_password, Action::AppPasswordCreated, Action::CertificateAdded)
    } else {
        Action::DeviceApproved
    })
}
