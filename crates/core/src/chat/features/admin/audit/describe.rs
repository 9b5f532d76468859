//! Derives the record of a write, from the write and the state before it.
//!
//! A detail must never hold a secret, a message's text, or anything that is erased with an account, such as a device's name.

use chatty_protocol::features::room::modes::MaskList;
use chatty_protocol::features::room::policy::{Door, Listing, Writers};

use super::{AuditAction as Action, Draft};
use crate::chat::accounts::{DeviceAccess, StoredDevice};
use crate::chat::features::account::api_tokens::ApiTokenId;
use crate::chat::features::account::app_passwords::APP_PASSWORD_PREFIX;
use crate::chat::features::account::reset::StoredLink;
use crate::chat::features::account::settings::Switch;
use crate::chat::features::admin::suspend::Term;
use crate::chat::features::invite::{
    Invitation, InvitationId, Invitee, StoredInvitation, invitation_of_use,
};
use crate::chat::register_kinds as kinds;
use crate::chat::rooms::keys::replacement_register;
use crate::chat::rooms::logins::{CONFIRMED, Confirmation, StoredFactor, Subject};
use crate::chat::rooms::masks::StoredMask;
use crate::chat::rooms::modes::ModeRegister;
use crate::chat::rooms::ownership::{Grant, owner};
use crate::chat::rooms::rules::read;
use crate::chat::rooms::{Rooms, cluster_settings, rules};
use crate::node::setting_table;
use crate::types::event::{Body, Change, Kick, Merge, Rank, Retention};
use crate::types::id::{AccountId, DeviceId, Mid, RoomId};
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
        // A ban and a transfer have their own records.
        Body::Kick(_) if matches!(read::<(Kick, bool)>(body), Some((_, true))) => return None,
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
    rooms: &Rooms,
    actor: AccountId,
    room: RoomId,
    change: &Change,
) -> Option<Draft> {
    if room == RoomId::cluster() {
        describe_in_cluster(rooms, actor, change)
    } else {
        describe_in_room(rooms, actor, room, change)
            .map(|draft| draft.room(room))
            .or_else(|| describe_credential(rooms, actor, change))
    }
}

fn describe_in_room(
    rooms: &Rooms,
    actor: AccountId,
    room: RoomId,
    change: &Change,
) -> Option<Draft> {
    // Servers tidy up rooms by themselves.
    if actor == AccountId::new(0) {
        return None;
    }
    let (subject, value) = (AccountId::new(change.about), change.value.as_slice());
    let draft = |action: Action| Draft::new(action, actor);
    let access = |detail: &str| draft(Action::RoomAccessChanged).detail(detail);
    Some(match (change.feature, change.about) {
        (kinds::BANS, _) => match read::<Option<(u64, String)>>(value)? {
            Some((until_ms, reason)) => {
                draft(Action::UserBanned).target(subject).until(until_ms).detail(&reason)
            }
            None => draft(Action::BanLifted).target(subject),
        },
        (kinds::QUIET, _) => draft(either(
            read::<Switch>(value)? == Switch::On,
            Action::ReadOnlySet,
            Action::ReadOnlyLifted,
        ))
        .target(subject),
        (kinds::ROOM_MASKS, _) => {
            let stored =
                read::<StoredMask>(value).filter(|stored| stored.list == MaskList::Bans)?;
            draft(either(stored.is_listed, Action::BanMaskAdded, Action::BanMaskRemoved))
                .detail(&stored.mask)
        }
        (kinds::ARCHIVED, _) => {
            draft(either(read(value)?, Action::RoomArchived, Action::RoomUnarchived))
        }
        (kinds::ROOM, rules::FOUNDER) => {
            let founder: AccountId = read(value)?;
            let is_inherited = founder == actor && rooms.successor(room) == Some(founder);
            (!is_inherited).then(|| draft(Action::RoomTransferred).target(founder))?
        }
        (kinds::ROOM, rules::DELETED) => draft(Action::RoomDeleted),
        (kinds::ROOM, rules::JOIN_POLICY) => {
            access(if read::<Door>(value)? == Door::Open { "public" } else { "private" })
        }
        (kinds::ROOM, rules::LISTING) => {
            access(if read::<Listing>(value)? == Listing::Listed { "listed" } else { "hidden" })
        }
        (kinds::ROOM, rules::WRITERS) => access(match read(value)? {
            Writers::All => "writers = all",
            Writers::Members => "writers = members",
            Writers::Registered => "writers = registered",
            Writers::Ops => "writers = moderators",
        }),
        (kinds::ROOM, about) if rules::is_name(about) => {
            draft(Action::RoomRenamed).detail(&read::<String>(value)?)
        }
        (kinds::ROOM_MODES, about) if about == ModeRegister::Key as u128 => {
            access(if read::<Option<String>>(value)?.is_some() { "key" } else { "no key" })
        }
        _ => return None,
    })
}

fn describe_in_cluster(rooms: &Rooms, actor: AccountId, change: &Change) -> Option<Draft> {
    let (about, subject, value) =
        (change.about, AccountId::new(change.about), change.value.as_slice());
    let draft = |action: Action| Draft::new(action, actor);
    let about_invitation = |action: Action, id: u128| {
        let StoredInvitation { terms, creator, .. } = StoredInvitation::find(rooms, id)?;
        let room = terms.room;
        Some(draft(action).target(creator).room(room).detail(&InvitationId::of(id).to_string()))
    };
    Some(match change.feature {
        kinds::OWNER => match read::<Grant>(value)?.account {
            owner if owner == actor => draft(Action::OwnershipClaimed),
            owner => draft(Action::OwnershipTransferred).target(owner),
        },
        kinds::ADMINISTRATOR => {
            draft(either(read(value)?, Action::AdministratorAdded, Action::AdministratorRemoved))
                .target(subject)
        }
        kinds::SUSPENDED => match read::<(Term, String)>(value)? {
            (Term::Over, _) => draft(Action::SuspensionLifted),
            (Term::Until(until_ms), reason) => {
                draft(Action::UserSuspended).until(until_ms).detail(&reason)
            }
            (Term::ForGood, reason) => draft(Action::UserSuspended).detail(&reason),
        }
        .target(subject),
        kinds::RESET_LINK => match read::<StoredLink>(value)? {
            link if link.is_revoked() => draft(Action::ResetLinkRevoked),
            // The operator's link is written as its user.
            _ if actor == subject => Draft::by_operator(Action::ResetLinkCreated),
            _ => draft(Action::ResetLinkCreated),
        }
        .target(subject),
        kinds::DELETED_ACCOUNT => draft(Action::AccountDeleted).target(subject),
        kinds::ERASED_ACCOUNT => draft(Action::AccountErased).target(subject),
        kinds::INVITATION => {
            let Invitation { room, until_ms, .. } = read(value)?;
            let action =
                either(room.is_some(), Action::RoomInvitationCreated, Action::InvitationCreated);
            draft(action).room(room).until(until_ms).detail(&InvitationId::of(about).to_string())
        }
        kinds::PERSONAL_INVITATION => {
            let (invitee, terms) = read::<(Invitee, Invitation)>(value)?;
            draft(Action::PersonalInvitationCreated)
                .target(invitee.identity)
                .until(terms.until_ms)
                .detail(&InvitationId::of(about).to_string())
        }
        kinds::USED => about_invitation(Action::InvitationUsed, invitation_of_use(about, actor))?
            .occurrence(about),
        kinds::REVOKED => about_invitation(Action::InvitationRevoked, about)?,
        kinds::REVOKED_BEFORE if about == replacement_register().about => {
            draft(Action::KeysReplaced).occurrence(read::<u64>(value)?.into())
        }
        // The same request also writes one for each room that it covers.
        kinds::REVOKED_BEFORE if subject == actor || about == RoomId::cluster().bits() => {
            draft(Action::AllInvitationsRevoked)
        }
        kinds::WEBHOOK => {
            draft(Action::WebhookCreated).target(subject).room(read::<RoomId>(value)?)
        }
        kinds::WEBHOOK_REVOKED => {
            let (webhook, _) = rooms.feature(kinds::WEBHOOK, RoomId::cluster(), about)?;
            draft(Action::WebhookRevoked).target(subject).room(read::<RoomId>(webhook)?)
        }
        kinds::CLUSTER_SETTING => {
            let setting = setting_table::ALL
                .iter()
                .find(|it| cluster_settings::register(**it).about == about)?;
            match (read::<Option<String>>(value)?, setting.kind) {
                (None, _) => draft(Action::SettingReset).detail(setting.key),
                (Some(value), Kind::Switch | Kind::Number(..) | Kind::Size(_)) => {
                    draft(Action::SettingChanged).detail(&format!("{} = {value}", setting.key))
                }
                // Only operators can see the other values, and some are secret.
                (Some(_), _) => draft(Action::SettingChanged).detail(setting.key),
            }
        }
        kinds::CHAT_NAME => draft(Action::ChatRenamed).detail(&read::<String>(value)?),
        kinds::DEFAULT_ROOM => {
            draft(either(read(value)?, Action::DefaultRoomAdded, Action::DefaultRoomRemoved))
                .room(RoomId::new(about))
        }
        kinds::ASSIGNMENT => match read::<Option<AccountId>>(value)? {
            Some(_) if owner(rooms) != Some(actor) => {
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

fn describe_credential(rooms: &Rooms, actor: AccountId, change: &Change) -> Option<Draft> {
    let draft = |action: Action| Draft::new(action, actor);
    Some(match change.feature {
        kinds::RESET_RECORD => draft(Action::PasswordReset).occurrence(change.about),
        kinds::API_TOKEN => {
            draft(either(change.merge == Merge::First, Action::TokenRevoked, Action::TokenCreated))
                .detail(&ApiTokenId::of_subkey(change.about).to_string())
        }
        kinds::DEVICE => draft(device_action(&change.value)?).occurrence(change.about),
        kinds::SECOND_FACTOR => match read::<(Mid, Option<StoredFactor>)>(&change.value)? {
            (id, Some(_)) => draft(Action::SecondFactorAdded).occurrence(id.bits()),
            (id, None) if rooms.has_second_factor(actor) => {
                draft(Action::SecondFactorRemoved).occurrence(id.bits())
            }
            _ => return None,
        },
        kinds::PROVIDER_LINK => match read::<(Mid, Option<Subject>)>(&change.value)? {
            (id, Some(_)) => draft(Action::ProviderLinked).occurrence(id.bits()),
            // The owner's request is written as its user.
            (_, None) => Draft::new(Action::ProviderUnlinked, owner(rooms)?).target(actor),
        },
        kinds::PROVIDER_STATE if change.about == CONFIRMED => {
            let (old, new) = (rooms.confirmation(actor), read::<Confirmation>(&change.value)?);
            let action = either(
                new.admin_group.is_some(),
                Action::AdministratorGroupJoined,
                Action::AdministratorGroupLeft,
            );
            (new.admin_group != old.admin_group)
                .then(|| draft(action).target(actor).occurrence(old.at_ms.into()))?
        }
        _ => return None,
    })
}

/// What a write to a device's register does, unless it is an ordinary login.
fn device_action(value: &[u8]) -> Option<Action> {
    let (device, sources) = postcard::take_from_bytes::<StoredDevice>(value).ok()?;
    let is_app_password = device.name.starts_with(APP_PASSWORD_PREFIX);
    Some(if device.access == DeviceAccess::TakenBack {
        either(is_app_password, Action::AppPasswordRevoked, Action::DeviceRevoked)
    } else if !read::<Vec<DeviceId>>(sources)?.is_empty() {
        either(is_app_password, Action::AppPasswordCreated, Action::CertificateAdded)
    } else {
        Action::DeviceApproved
    })
}
