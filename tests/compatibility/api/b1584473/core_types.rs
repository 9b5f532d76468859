//! The types and methods of `chatty-core` that 0.3.0 newly exposes.

use std::fmt::{Debug, Display};
use std::hash::Hash;

use chatty_core::chat::features::admin::identities::IdentityContact;
use chatty_core::session::Why;
use chatty_core::store::activity::{ActivityFilter, ActivityKind};
use chatty_core::types::attention::{Attention, RoomMention};
use chatty_core::types::audit::{AuditAction, AuditCategory};
use chatty_core::types::id::{AccountId, ClusterId, Mid, Origin, RoomId, ServerId};
use chatty_core::types::image::{ImageId, ImageSubject};
use chatty_core::types::message::{Edit, Extras, Reaction};
use chatty_core::types::push::Subscription;
use chatty_core::types::secret::Secret;
use chatty_core::types::translatable::{Arg, Text};

some_fields! {
    IdentityContact { email: String, is_deactivated: bool }
}
implements! { IdentityContact: Clone + Debug + Default + Eq + Send + Sync }

some_variants! {
    ActivityFilter { All, Unread, Mentions, Threads, Saved, }
}
implements! { ActivityFilter: Clone + Copy + Debug + Default + Eq + Hash + Send + Sync }

some_variants! {
    ActivityKind { Urgent, Mention, RoomMention, Thread, Saved, }
}
implements! { ActivityKind: Clone + Copy + Debug + Eq + Hash + Ord + Send + Sync }

some_fields! {
    Attention {
        is_thread_only: bool,
        room_mention: Option<RoomMention>,
        urgent_for: Vec<(AccountId, String)>,
    }
}
implements! { Attention: Clone + Debug + Default + Eq + Hash + Send + Sync }
const _: fn(&Attention) -> bool = Attention::is_urgent;
const _: fn(&Attention, AccountId) -> bool = Attention::is_urgent_for;

some_variants! {
    RoomMention { Here, Channel, }
}
implements! { RoomMention: Clone + Copy + Debug + Eq + Hash + Ord + Send + Sync }
const _: [(&str, RoomMention); 4] = RoomMention::NAMES;

some_variants! {
    AuditAction {
        OwnershipClaimed,
        OwnershipTransferred,
        OwnerLinkCreated,
        AdministratorAdded,
        AdministratorRemoved,
        AdministratorGroupJoined,
        AdministratorGroupLeft,
        InviterAdded,
        InviterRemoved,
        ModeratorAdded,
        ModeratorRemoved,
        RoomTransferred,
        UserKicked,
        UserBanned,
        BanLifted,
        BanMaskAdded,
        BanMaskRemoved,
        ReadOnlySet,
        ReadOnlyLifted,
        UserSuspended,
        SuspensionLifted,
        MessageDeleted,
        ResetLinkCreated,
        ResetLinkRevoked,
        PasswordReset,
        SecondFactorAdded,
        SecondFactorRemoved,
        ProviderLinked,
        ProviderUnlinked,
        DeviceApproved,
        DeviceRevoked,
        AppPasswordCreated,
        AppPasswordRevoked,
        CertificateAdded,
        AccountDeleted,
        AccountErased,
        InvitationCreated,
        RoomInvitationCreated,
        PersonalInvitationCreated,
        InvitationUsed,
        InvitationRevoked,
        AllInvitationsRevoked,
        TokenCreated,
        TokenRevoked,
        WebhookCreated,
        WebhookRevoked,
        RoomRenamed,
        RoomAccessChanged,
        RoomRetentionChanged,
        RoomArchived,
        RoomUnarchived,
        RoomDeleted,
        SettingChanged,
        SettingReset,
        ChatRenamed,
        DefaultRoomAdded,
        DefaultRoomRemoved,
        ImportStarted,
        IdentityAssigned,
        IdentityClaimed,
        IdentityUnassigned,
        ExportStarted,
        BackupStarted,
        JoinLinkCreated,
        JoinLinksRevoked,
        ServerAdded,
        ServerRemovalStarted,
        ServerMoved,
        ClusterRecovered,
        KeysReplaced,
    }
}
implements! { AuditAction: Clone + Copy + Debug + Eq + Hash + Send + Sync }
const _: &[AuditAction] = AuditAction::ALL;
const _: fn(AuditAction) -> &'static str = AuditAction::code;
const _: fn(&str) -> Option<AuditAction> = AuditAction::from_code;
const _: fn(AuditAction) -> AuditCategory = AuditAction::category;

some_variants! {
    AuditCategory {
        Roles,
        Moderation,
        Accounts,
        Invitations,
        Integrations,
        Rooms,
        Settings,
        Data,
        Servers,
    }
}
implements! { AuditCategory: Clone + Copy + Debug + Eq + Hash + Send + Sync }
const _: &[AuditCategory] = AuditCategory::ALL;
const _: fn(AuditCategory) -> &'static str = AuditCategory::code;
const _: fn(&str) -> Option<AuditCategory> = AuditCategory::from_code;

implements! { AccountId: Clone + Copy + Debug + Default + Display + Eq + Hash + Ord + Send + Sync }
const _: fn(u128) -> AccountId = AccountId::new;
const _: fn(AccountId) -> u128 = AccountId::bits;
const _: fn(AccountId) -> [u8; 16] = AccountId::to_bytes;
const _: fn([u8; 16]) -> AccountId = AccountId::from_bytes;
const _: fn(u128) -> AccountId = AccountId::of_provider;
const _: fn(AccountId) -> bool = AccountId::is_of_provider;

implements! { ClusterId: Clone + Copy + Debug + Default + Display + Eq + Hash + Ord + Send + Sync }
const _: fn(u128) -> ClusterId = ClusterId::new;
const _: fn(ClusterId) -> u128 = ClusterId::bits;
const _: fn(ClusterId) -> [u8; 16] = ClusterId::to_bytes;
const _: fn([u8; 16]) -> ClusterId = ClusterId::from_bytes;

implements! { Mid: Clone + Copy + Debug + Default + Display + Eq + Hash + Ord + Send + Sync }
const _: fn(u128) -> Mid = Mid::new;
const _: fn(Mid) -> u128 = Mid::bits;
const _: fn(Mid) -> [u8; 16] = Mid::to_bytes;
const _: fn([u8; 16]) -> Mid = Mid::from_bytes;
const _: u64 = Mid::KEYED_PERIOD_MS;

implements! { Origin: Clone + Copy + Debug + Default + Display + Eq + Hash + Ord + Send + Sync }
const _: fn(u128) -> Origin = Origin::new;
const _: fn(Origin) -> u128 = Origin::bits;
const _: fn(Origin) -> [u8; 16] = Origin::to_bytes;
const _: fn([u8; 16]) -> Origin = Origin::from_bytes;

implements! { RoomId: Clone + Copy + Debug + Default + Display + Eq + Hash + Ord + Send + Sync }
const _: fn(u128) -> RoomId = RoomId::new;
const _: fn(RoomId) -> u128 = RoomId::bits;
const _: fn(RoomId) -> [u8; 16] = RoomId::to_bytes;
const _: fn([u8; 16]) -> RoomId = RoomId::from_bytes;

implements! { ServerId: Clone + Copy + Debug + Default + Display + Eq + Hash + Ord + Send + Sync }
const _: fn(u128) -> ServerId = ServerId::new;
const _: fn(ServerId) -> u128 = ServerId::bits;
const _: fn(ServerId) -> [u8; 16] = ServerId::to_bytes;
const _: fn([u8; 16]) -> ServerId = ServerId::from_bytes;

some_fields! {
    ImageId { subject: ImageSubject, digest: u128 }
}
implements! { ImageId: Clone + Copy + Debug + Display + Eq + Hash + Ord + Send + Sync }
const _: fn(ImageSubject, u128) -> ImageId = ImageId::new;

some_variants! {
    ImageSubject {
        Photo(value: AccountId),
        Emoji(value: u128),
    }
}
implements! { ImageSubject: Clone + Copy + Debug + Eq + Hash + Ord + Send + Sync }

const _: fn(&Edit) -> Option<u64> = Edit::edited_ms;

some_fields! {
    Extras { is_thread_only: bool, is_urgent: bool }
}
const _: fn(&Extras) -> bool = Extras::needs_activity;

const _: fn(&mut Reaction, AccountId) = Reaction::remove;

const _: fn(&Subscription) -> bool = Subscription::is_at_google;

const _: fn(&Secret) -> Result<(), Text> = Secret::validate_new;

some_variants! {
    Arg {
        String(value: String),
        Number(value: u64),
        Bytes(value: u64),
        Time(value: u64),
        Text(value: Text),
    }
}
implements! { Arg: Clone + Debug + Display + Eq + Hash + Send + Sync }

implements! { Text: Clone + Debug + Default + Display + Eq + Hash + Send + Sync }
const _: fn(&Text) -> Option<&str> = Text::code;
const _: fn(&Text) -> &[(String, Arg)] = Text::args;

some_variants! {
    Why {
        Invalid,
        Unknown,
        Forbidden,
        Kicked,
        Busy,
        ClockSkew,
        NotReady,
        BadToken,
        Conflict,
        BadMid,
        Protocol,
        Storage,
        Expired,
        UnknownRequest,
        NoSuchRoom,
        NoSuchPerson,
        NotIn,
        JoinFirst,
        PersonNotIn,
        PersonIn,
        CannotWrite,
        ByInvitation,
        Banned,
        AddressBanned,
        BadLink,
        OpsOnly,
        Full,
        NameTaken,
        WrongPassword,
        NotHere,
        WrongKey,
        RoomFull,
        CodeRequired,
        WrongCode,
        SecondFactorRequired,
        LoginExpired,
        NoAccountYet,
        ApprovalPending,
    }
}
