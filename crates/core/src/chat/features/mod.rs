//! Features: the requests that users can make about rooms and each other, one file each.
//!
//! A file defines the request, its cost, its permissions, its writes and its response. The list
//! below maps it to its wire number. It reaches the rest of the server only through its
//! `RequestContext`.
//!
//! Messages and requests about the session or server (attach, ping) are not features. The wire
//! format defines their types, and `chat/sessions` handles them.
//!
//! A feature stores its state in registers, each holding one value about one subject in one room. A
//! register is written by a [`Change`](crate::types::event::Change), which itself says whether the
//! first or last write wins, so servers merge changes without knowing the feature. Once a change is
//! on a server's disk, `changed` in the feature's file applies its effects there, only through its
//! `CommitContext`.
//!
//! To add a feature, copy `annotations.rs` if it is about a message, `quiet.rs` if about a user,
//! `policy.rs` if about a room, or `TopicLine` in `topic.rs` if it is read-only. Permissions are
//! one table in [`crate::chat::access`]. Stored state needs an entry in `register_kinds!`, in
//! `chat/register_kinds.rs`. `docs/internals/adding-a-feature.md` lists the other files to change.

pub mod admin;
pub mod members;
pub mod moderation;
pub mod account;
pub mod profiles;
pub mod room;
pub mod timeline;
pub(crate) mod capacity;
pub mod durability;
pub mod invite;
pub mod refusal_detail;
pub mod text_code;
pub(crate) mod fixed_texts;
pub mod user_ref;

// The released paths of renamed modules.
#[doc(hidden)]
pub use account::devices;
#[doc(hidden)]
pub use account::login;
#[doc(hidden)]
pub use account::settings;
#[doc(hidden)]
pub use admin::census;
#[doc(hidden)]
pub use admin::suspend;
#[doc(hidden)]
pub use members::member_list as people;
#[doc(hidden)]
pub use room::policy as doors;

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::Chat;
use super::register_kinds as kinds;
#[cfg(any(test, feature = "kit"))]
pub use super::register_kinds::FUTURE_FEATURE;
pub use super::register_kinds::SINCE;
pub(crate) use super::rooms::Refusal;
pub(crate) use super::sessions::request::commit_context::CommitContext;
pub(crate) use super::sessions::request::context::RequestContext;
pub use account::nick::Nick;
pub use members::who::Who;
pub use moderation::kick::Kick;
pub use moderation::roles::Role;
pub use room::directory::ListRooms;
pub use room::open::{Close, Open};
pub use room::set_retention::Keep;
pub use room::topic::{Topic, TopicLine};
pub use timeline::history::History;
pub use timeline::mark_read::Mark;

use crate::types::event;
use crate::types::id::{AccountId, Mid, RequestId, RoomId};
use crate::types::message::MessageUpdate;
use crate::types::to_bytes;
use crate::wire::session::{Asked, Fact, NICK_CHARS_MAX, ROOM_CHARS_MAX, Request};
use crate::wire::{DecodeError, Raw, Wire};

macro_rules! features {
    (
        $($kind:ident $(or $also:literal)? => $released:ty,)*
        $($number:literal => $ask:ty,)*
    ) => {
        /// Decodes a request into its feature's handler. Returns `None` for session requests and
        /// those this version cannot decode.
        pub(crate) fn feature(request: &Request) -> Option<Box<dyn FeatureHandler>> {
            match request {
                $(Request::$kind(Raw(what)) => read::<$released>(what),)*
                Request::Feature(numbered_request) => match numbered_request.number {
                    $($($also => read::<$released>(&numbered_request.what),)?)*
                    $($number => read::<$ask>(&numbered_request.what),)*
                    _ => None,
                },
                _ => None,
            }
        }

        /// Whether the request with this number changes state.
        pub(crate) const fn effect(number: u16) -> Effect {
            match number {
                $($number => <$ask as Feature>::EFFECT,)*
                <History as LegacyRequest>::NUMBER | <Who as LegacyRequest>::NUMBER => Effect::Reads,
                _ => Effect::Changes,
            }
        }

        /// The request's opaque body, which only its feature can decode.
        pub(crate) fn unread(request: &Request) -> Option<&[u8]> {
            match request {
                $(Request::$kind(Raw(what)))|* => Some(what.as_slice()),
                Request::Feature(numbered_request) => Some(numbered_request.what.as_slice()),
                _ => None,
            }
        }

        $(
            $(
                impl LegacyRequest for $released {
                    const NUMBER: u16 = $also;
                }
            )?

            impl From<$released> for Request {
                fn from(submit: $released) -> Self {
                    Self::$kind(Raw(to_bytes(&submit)))
                }
            }
        )*

        $(
            impl Numbered for $ask {
                const WIRE_NUMBER: u16 = $number;
            }
        )*

        /// All request numbers.
        #[cfg(test)]
        pub(crate) const NUMBERS: &[u16] = &[$($($also,)?)* $($number,)*];
    };
}
features! {
    // First-release requests have their own wire kinds. Most can also be sent by number.
    Nick or 101 => Nick,
    Topic or 102 => Topic,
    Kick or 103 => Kick,
    Role or 104 => Role,
    History or 105 => History,
    Who or 106 => Who,
    Keep or 107 => Keep,
    Open or 108 => Open,
    Close or 109 => Close,
    Rooms => ListRooms,
    Mark => Mark,
    // All others, by their number in `Asked`. Numbers are never reused.
    1 => timeline::pins::Pin,
    2 => timeline::pins::ListPins,
    3 => timeline::conversations::FollowAccount,
    4 => members::member_list::WatchMembers,
    5 => members::away::SetAway,
    6 => account::settings::ChangeSetting,
    7 => moderation::ban::Ban,
    8 => moderation::quiet::SetReadOnly,
    9 => room::policy::SetRoom,
    10 => moderation::transfer::TransferRoom,
    11 => room::naming::DeleteRoom,
    12 => moderation::admit::AdmitUser,
    13 => account::register::RegisterAccount,
    14 => account::login::Login,
    15 => account::password::ChangePassword,
    16 => account::devices::ListDevices,
    17 => account::devices::RevokeDevice,
    18 => admin::owner::ClaimOwnership,
    19 => invite::Invite,
    20 => invite::UseInvitation,
    21 => admin::suspend::Suspend,
    22 => room::group::CreateGroup,
    23 => room::naming::RenameRoom,
    24 => admin::census::GetCensus,
    25 => admin::appoint::Appoint,
    26 => room::naming::MakeRoom,
    27 => room::naming::FindRoom,
    28 => admin::free_name::FreeName,
    29 => room::topic::TopicLine,
    30 => invite::ListInvitations,
    31 => invite::RevokeInvitations,
    32 => admin::chat_name::SetChatName,
    33 => admin::chat_name::GetChatInfo,
    40 => account::reset::MakeResetLink,
    41 => account::reset::ResetPassword,
    42 => account::check_name::CheckName,
    43 => moderation::quiet::GetReadOnly,
    44 => admin::health::GetHealth,
    45 => timeline::annotations::EditMessage,
    46 => timeline::annotations::DeleteMessage,
    47 => timeline::annotations::React,
    48 => timeline::replies::SendReply,
    49 => timeline::read_messages::ReadMessages,
    50 => timeline::typing::StartTyping,
    51 => timeline::search::Search,
    52 => account::delete::DeleteAccount,
    53 => timeline::files::SendFile,
    54 => timeline::files::CheckUpload,
    55 => timeline::files::GetFileTickets,
    56 => account::push::GetPushKey,
    57 => account::push::SubscribePush,
    58 => account::push::UnsubscribePush,
    59 => account::push::SetNotifyAll,
    60 => account::api_tokens::CreateApiToken,
    61 => account::api_tokens::ListApiTokens,
    62 => account::api_tokens::RevokeApiToken,
    64 => room::webhooks::CreateWebhook,
    65 => room::webhooks::ListWebhooks,
    66 => room::webhooks::RevokeWebhook,
    67 => room::webhooks::PostWebhook,
    69 => admin::identities::ListIdentities,
    70 => admin::identities::AssignIdentity,
    73 => room::export::NextExportStep,
    74 => account::gateway::StartGateway,
    75 => account::gateway::Synchronize,
    76 => account::gateway::Quit,
    77 => members::lookup::FindUsers,
    78 => members::lookup::CountUsers,
    79 => members::profile::SetProfile,
    80 => members::activity::WatchNicks,
    81 => room::leave::LeaveRoom,
    82 => room::modes::SetRoomMode,
    83 => room::modes::GetRoomModes,
    84 => room::entry::JoinRoom,
    85 => room::entry::InviteUser,
    86 => room::entry::ListInvitedRooms,
    93 => timeline::tagged::SendTagged,
    94 => timeline::signals::SendSignal,
    95 => account::positions::GetCursor,
    96 => account::positions::SaveCursor,
    97 => account::positions::ReadTime,
    98 => timeline::latest::ReadLatest,
    99 => account::certificate::AddCertificate,
    110 => durability::WatchChange,
    111 => account::reset::ListResetLinks,
    112 => account::reset::RevokeResetLink,
    113 => timeline::annotations::ClearReaction,
    114 => members::authors::FindAuthors,
    115 => account::push::TestPush,
    116 => admin::roster::GetRoster,
    117 => admin::cluster_settings::ListClusterSettings,
    118 => admin::cluster_settings::SetClusterSetting,
    119 => timeline::activity::WatchActivity,
    120 => timeline::activity::ListActivity,
    121 => timeline::activity::GetThreads,
    122 => timeline::flags::SetFlags,
    123 => timeline::flags::MarkAllRead,
    124 => timeline::flags::MarkPosition,
    125 => timeline::urgent::SendMessage,
    126 => timeline::urgent::GetMissingSites,
    127 => account::notifications::SetNotificationPreferences,
    128 => room::room_mentions::SetRoomMentions,
    129 => room::webhooks::PostUrgentWebhook,
    130 => profiles::GetProfiles,
    131 => profiles::SearchPeople,
    132 => profiles::UpdateProfile,
    133 => profiles::SetPhoto,
    134 => profiles::GetImageTicket,
    135 => profiles::WatchEmoji,
    136 => profiles::AddEmoji,
    137 => profiles::RemoveEmoji,
    140 => room::add::AddMember,
    141 => room::add::FindMentionedOutsiders,
    142 => room::archive::SetArchived,
    143 => room::defaults::SetDefaultRoom,
    144 => account::favourites::SetFavourite,
    145 => timeline::file_list::ListFiles,
    146 => room::directory::ListAllRooms,
    150 => account::login::LoginWithCode,
    151 => account::login::GetLoginStatus,
    152 => account::provider::ProviderLogin,
    153 => account::provider::UnlinkProvider,
    154 => account::approval::AwaitApproval,
    155 => account::approval::FindApproval,
    156 => account::approval::ApproveDevice,
    157 => account::app_passwords::CreateAppPassword,
    160 => admin::administrators::SetAdministrator,
    161 => admin::account_list::ListAccounts,
    162 => admin::audit::ReadAuditLog,
    163 => invite::InviteIdentities,
    164 => invite::GetIdentityOffer,
    165 => invite::ClaimIdentity,
    170 => room::imported_direct::ReadDirectHistory,
    173 => room::export_details::GetExportDetails,
    174 => profiles::ReadImage,
}

macro_rules! updates {
    ($($number:literal => $update:ty,)*) => {
        $(
            impl Numbered for $update {
                const WIRE_NUMBER: u16 = $number;
            }
        )*
    };
}
updates! {
    // Updates, responses and refusal details. Numbers are never reused.
    1 => timeline::conversations::ConversationsUpdate,
    2 => members::member_list::MembersUpdate,
    3 => account::settings::Settings,
    4 => admin::server_list::ServersUpdate,
    5 => timeline::pins::PinCount,
    6 => account::login::LoggedIn,
    7 => account::devices::DeviceList,
    8 => invite::InvitationIs,
    9 => room::policy::RoomDetails,
    10 => admin::census::CensusPage,
    11 => refusal_detail::RefusalDetail,
    12 => admin::tcp_addresses::TcpAddresses,
    13 => admin::chat_name::ChatInfo,
    14 => invite::InvitationList,
    20 => account::reset::ResetLink,
    21 => account::reset::PasswordResets,
    27 => moderation::removed::Removed,
    28 => moderation::quiet::ReadOnlyStatus,
    29 => admin::health::HealthReport,
    30 => MessageUpdate,
    31 => timeline::annotations::MessagesStale,
    32 => timeline::typing::Typing,
    33 => timeline::search::SearchResults,
    34 => timeline::files::FileTickets,
    35 => account::push::PushKey,
    36 => account::push::NotifyAllRooms,
    38 => admin::file_status::FileStatus,
    39 => account::api_tokens::CreatedApiToken,
    40 => account::api_tokens::ApiTokenList,
    41 => room::webhooks::CreatedWebhook,
    42 => room::webhooks::WebhookList,
    43 => admin::identities::IdentityList,
    44 => admin::identities::OwnIdentities,
    45 => room::export::ExportStep,
    46 => members::lookup::UserList,
    47 => members::lookup::UserCounts,
    48 => members::activity::UserChanged,
    49 => members::activity::RoomEntered,
    50 => room::modes::ModeChanged,
    51 => room::modes::RoomModes,
    52 => room::entry::UserInvited,
    53 => room::entry::InvitedRooms,
    58 => timeline::signals::SignalReceived,
    59 => account::positions::Cursor,
    60 => account::positions::ReadTimes,
    61 => account::positions::ReadTimeChanged,
    62 => durability::ChangeStatus,
    63 => account::reset::ResetLinkInfo,
    64 => admin::roster::ServerRoster,
    65 => admin::cluster_settings::ClusterSettingList,
    66 => admin::cluster_settings::ErasureWarning,
    67 => admin::sites::SitesUpdate,
    68 => admin::sites::NetworkStatus,
    69 => timeline::activity::ActivityUpdate,
    70 => timeline::activity::ActivityPage,
    71 => timeline::activity::ThreadSummaries,
    72 => timeline::urgent::MissingSites,
    73 => account::notifications::NotificationPreferences,
    74 => account::notifications::Alert,
    75 => room::room_mentions::RoomMentionRule,
    76 => account::positions::ReplayEnd,
    77 => text_code::TextCode,
    80 => admin::offline::OfflinePolicy,
    81 => profiles::ProfileList,
    82 => profiles::PeoplePage,
    83 => profiles::ImageTicket,
    84 => profiles::EmojiList,
    90 => room::add::AddedBy,
    91 => room::add::MentionedOutsiders,
    92 => room::archive::ArchiveStatus,
    93 => room::defaults::DefaultRooms,
    94 => account::favourites::Favourites,
    95 => timeline::file_list::FileList,
    96 => room::directory::DirectoryMarks,
    97 => room::group::GroupMembers,
    98 => timeline::pins::PinnedMessages,
    100 => account::login::LoginStatus,
    101 => account::approval::WaitingDevice,
    102 => account::app_passwords::AppPassword,
    105 => admin::administrators::AdministratorStatus,
    106 => admin::account_list::AccountPage,
    107 => admin::audit::AuditPage,
    108 => invite::PersonalInvitations,
    109 => invite::IdentityOffer,
    112 => room::imported_direct::ImportedDirect,
    116 => room::export_details::ExportDetails,
    117 => profiles::ImageData,
}

/// Passes a committed change to the feature that owns its register, if that feature reacts to changes.
fn changed(context: &mut CommitContext<'_>) {
    if matches!(context.change.feature, kinds::ROOM | kinds::ROOM_MODES | kinds::ARCHIVED) {
        room::defaults::room_changed(context);
    }
    match context.change.feature {
        kinds::PINS => timeline::pins::changed(context),
        kinds::SETTINGS => account::settings::changed(context),
        kinds::ROOM | kinds::IMPORTED_ROOM => room::policy::changed(context),
        kinds::BANS => moderation::ban::changed(context),
        kinds::QUIET => moderation::quiet::changed(context),
        kinds::INVITED => moderation::admit::changed(context),
        kinds::ROOM_MODES | kinds::ROOM_MASKS => room::modes::changed(context),
        kinds::VOICED => room::modes::voice_changed(context),
        kinds::ACCOUNT | kinds::SECOND_FACTOR | kinds::PROVIDER_LINK => {
            account::register::changed(context)
        }
        kinds::PROVIDER_STATE => account::provider::expiry::changed(context),
        kinds::DEVICE => account::devices::changed(context),
        kinds::OWNER => admin::owner::changed(context),
        kinds::ADMINISTRATOR => admin::administrators::changed(context),
        kinds::USED => invite::used(context),
        kinds::SUSPENDED => admin::suspend::changed(context),
        kinds::CLUSTER_SETTING => admin::cluster_settings::changed(context),
        kinds::CHAT_NAME => admin::chat_name::changed(context),
        kinds::DELETED_ACCOUNT | kinds::ERASED_ACCOUNT => account::delete::changed(context),
        kinds::IMPORTED_MEMBERS => admin::identities::members_imported(context),
        kinds::IMPORTED_DIRECT => room::imported_direct::changed(context),
        kinds::ASSIGNMENT => admin::identities::assigned(context),
        kinds::PUSH_SUBSCRIPTION => account::push::subscription_changed(context),
        kinds::NOTIFY_ALL => account::push::notify_all_changed(context),
        kinds::NOTIFICATIONS | kinds::FAVOURITE | kinds::CODE_USE => {
            context.changed_for_own_devices()
        }
        kinds::ROOM_MENTIONS => context.changed_for_subscribers(),
        kinds::ARCHIVED => room::archive::changed(context),
        kinds::DEFAULT_ROOM => context.changed_for_all_devices(),
        kinds::PROFILE | kinds::PHOTO | kinds::CUSTOM_EMOJI => profiles::changed(context),
        kinds::API_TOKEN => account::api_tokens::changed(context),
        _ => {}
    }
}

macro_rules! follow_up {
    ($($kind:ident => $changed:path,)*) => {
        /// Applies the effects of a persisted event, if a feature wrote it.
        pub(crate) fn follow_up(after: CommitContext<'_, ()>) {
            match after.event.kind {
                $(event::$kind::KIND => after.decode_and_run::<event::$kind>($changed),)*
                _ => {}
            }
        }
    };
}
follow_up! {
    // The events that features write, and their handlers. First-release events have their own
    // kinds.
    RoomCreate => room::naming::created,
    Join => room::open::joined,
    Leave => room::open::left,
    Kick => moderation::kick::changed,
    Role => moderation::roles::changed,
    Nick => account::nick::changed,
    // All others have numbers: see `register_kinds!`.
    Change => changed,
}

/// The state sent to a room's subscribers, in order. A feature that adds to it needs an entry here,
/// and its `changed` calls [`CommitContext::changed_for_subscribers`].
pub(crate) fn room_updates(chat: &Chat, room: RoomId) -> Vec<Fact> {
    let Chat { rooms, presence, away_statuses, .. } = chat;
    let mut updates = vec![
        members::member_list::MembersUpdate::of(room, rooms, presence, away_statuses).to_fact(),
        timeline::pins::PinCount::of(rooms, room).to_fact(),
    ];
    // A server that has not received the room yet does not know its name. A client that has it open
    // does.
    if rooms.name(room).is_some() {
        updates.push(
            room::policy::RoomDetails::of(rooms, room, room::policy::RoomRelation::Open).to_fact(),
        );
    }
    updates.extend(room::room_mentions::RoomMentionRule::of(rooms, room).map(|it| it.to_fact()));
    updates.extend(room::archive::ArchiveStatus::of(rooms, room).map(|it| it.to_fact()));
    updates.extend(timeline::pins::PinnedMessages::of(rooms, room).map(|it| it.to_fact()));
    updates
}

/// The state that precedes a room in a member's conversation list, initially and when it has changed. A feature that
/// adds to it needs an entry here, and its `changed` calls [`CommitContext::changed_for_all`].
pub(crate) fn conversation_updates(chat: &Chat, room: RoomId, account: AccountId) -> Vec<Fact> {
    let updates = [
        room::archive::ArchiveStatus::of(&chat.rooms, room).map(|it| it.to_fact()),
        room::group::GroupMembers::of(&chat.rooms, room, account).map(|it| it.to_fact()),
        room::imported_direct::ImportedDirect::of(&chat.rooms, room, account)
            .map(|it| it.to_fact()),
        room::add::AddedBy::of(&chat.rooms, room, account).map(|it| it.to_fact()),
    ];
    updates.into_iter().flatten().collect()
}

/// The state sent to an account's followers besides its conversations. A feature that adds to it
/// needs an entry here, and its `changed` calls [`CommitContext::changed_for_own_devices`].
pub(crate) fn account_updates(chat: &Chat, account: AccountId) -> Vec<Fact> {
    let mut updates = vec![account::settings::Settings::of(&chat.rooms, account).to_fact()];
    updates.extend(account::push::NotifyAllRooms::of(&chat.rooms, account).map(|it| it.to_fact()));
    updates
        .extend(admin::identities::OwnIdentities::of(&chat.rooms, account).map(|it| it.to_fact()));
    let preferences = account::notifications::NotificationPreferences::stored(&chat.rooms, account);
    updates.extend(preferences.map(|it| it.to_fact()));
    updates.extend(
        admin::administrators::AdministratorStatus::of(&chat.rooms, account).map(|it| it.to_fact()),
    );
    if admin::owner::owner(&chat.rooms).is_some() || chat.rooms.is_administrator(account) {
        updates.push(admin::chat_name::ChatInfo::of(&chat.rooms, account).to_fact());
    }
    if chat.rooms.can_administer(account) {
        updates.push(admin::health::HealthReport::of(chat).to_fact());
    }
    updates
        .extend(account::favourites::Favourites::of(&chat.rooms, account).map(|it| it.to_fact()));
    updates.extend(room::defaults::DefaultRooms::of(&chat.rooms).map(|it| it.to_fact()));
    updates.extend(
        account::login::LoginStatus::if_in_use(&chat.rooms, account).map(|it| it.to_fact()),
    );
    updates.extend(admin::offline::OfflinePolicy::of(&chat.rooms).map(|it| it.to_fact()));
    updates
}

/// The server-side handler of a request.
pub(crate) trait FeatureHandler {
    /// The tokens that it takes from the account's rate-limit bucket; see [`cost`].
    fn cost(&self) -> u64;

    /// Its text fields, which are validated before the request is queued.
    fn texts(&self) -> Vec<TextField<'_>> {
        Vec::new()
    }

    /// Whether it is a list of fixed-size entries whose number it limits itself, so that the limit in bytes does not apply.
    fn has_bounded_list(&self) -> bool {
        false
    }

    /// Whether the response may be long. Such a request waits until the client has consumed earlier
    /// long responses.
    fn has_long_response(&self) -> bool {
        false
    }

    /// The account for which the change is written, if not the requester's. Retries are
    /// deduplicated under it.
    fn written_for(&self) -> Option<AccountId> {
        None
    }

    /// Executes the request completely or not at all.
    ///
    /// # Errors
    /// The reason for the refusal.
    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal>;

    /// Answers a retry of a change that was already applied, without applying it again.
    ///
    /// # Errors
    /// As for [`Self::execute`].
    fn execute_retry(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        context.done();
        Ok(())
    }
}

/// A type that has a number in `features!` or `updates!`.
pub trait Numbered {
    /// The number.
    const WIRE_NUMBER: u16;
}

/// A request that clients send by number. A change that is retried after a failover is applied
/// once.
pub trait Feature: Numbered + Serialize + DeserializeOwned {
    /// Its number in [`Asked`].
    const NUMBER: u16 = Self::WIRE_NUMBER;
    /// Whether it reads or changes state.
    const EFFECT: Effect;
    /// Whether a client sends it only after its earlier messages, because it may refer to one.
    const FOLLOWS_MESSAGES: bool = false;
}

/// A request that first-release servers also know, as its own wire kind and without a change ID.
pub trait LegacyRequest: Serialize + DeserializeOwned + Into<Request> {
    /// Its number in [`Asked`].
    const NUMBER: u16;

    /// Builds the request with the client's change ID, for servers from
    /// [`FEATURES_SINCE`](crate::wire::session::FEATURES_SINCE) on, or from
    /// [`JOINS_SINCE`](crate::wire::session::JOINS_SINCE) on for joining and leaving.
    fn with_mid(&self, request: RequestId, mid: Mid) -> Request {
        Request::Feature(Asked { request, mid, number: Self::NUMBER, what: to_bytes(self) })
    }
}

/// An update that a feature sends to clients.
pub trait Tell: Numbered + Serialize + DeserializeOwned {
    /// Its number in [`Fact`].
    const NUMBER: u16 = Self::WIRE_NUMBER;

    /// Encodes it for the wire.
    fn to_fact(&self) -> Fact {
        Fact { number: Self::NUMBER, what: to_bytes(self) }
    }

    /// Decodes it, or returns `None` for another update. Trailing fields from newer servers are
    /// ignored.
    fn read(update: &Fact) -> Option<Self> {
        if update.number != Self::NUMBER {
            return None;
        }
        postcard::take_from_bytes(&update.what).ok().map(|(decoded, _)| decoded)
    }
}

/// Whether a request changes state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effect {
    /// It is read-only.
    Reads,
    /// It changes state.
    Changes,
}

fn read<A: FeatureHandler + DeserializeOwned + 'static>(
    payload: &[u8],
) -> Option<Box<dyn FeatureHandler>> {
    let (handler, rest) = postcard::take_from_bytes::<A>(payload).ok()?;
    rest.is_empty().then(|| Box::new(handler) as Box<dyn FeatureHandler>)
}

/// Checks that a request's body matches its kind, which the wire layer cannot do for a [`Raw`]
/// body. Gateways call this after [`Wire::decode`]. Numbered requests always pass: they may come
/// from a newer client, and are refused when handled.
///
/// # Errors
/// [`DecodeError::Malformed`].
pub fn validate_body(request: Request) -> Result<Request, DecodeError> {
    let is_read = match &request {
        Request::Feature(_) => true,
        request => unread(request).is_none() || feature(request).is_some(),
    };
    if is_read { Ok(request) } else { Err(DecodeError::Malformed(request.kind())) }
}

/// The ID that the response to a feature request echoes.
pub(crate) fn request_id(request: &Request) -> Option<RequestId> {
    match request {
        Request::Feature(feature_request) => Some(feature_request.request),
        // It is the first field of every first-release request.
        request => postcard::take_from_bytes(unread(request)?).ok().map(|(id, _)| id),
    }
}

/// Rate-limit costs, in units of one message.
pub(crate) mod cost {
    /// A lookup in memory.
    pub(crate) const LOOKUP: u64 = 1;
    /// A page from the disk, or a list.
    pub(crate) const READ: u64 = 10;
    /// A register write, which takes disk space and memory on every server.
    pub(crate) const WRITE: u64 = 20;
}

/// The maximum length of a name in bytes: that of the longest room name, which exceeds any nickname
/// with its suffix.
const NAME_BYTES_MAX: usize = 4 * ROOM_CHARS_MAX;
const _: () = assert!(NAME_BYTES_MAX > 4 * NICK_CHARS_MAX + 8);

/// A text field of a request.
#[derive(Clone, Copy, Debug)]
pub(crate) struct TextField<'a> {
    /// The field's name, for the error when it is too long.
    pub(crate) what: &'static str,
    pub(crate) text: &'a str,
    /// The maximum length in bytes.
    pub(crate) max: usize,
}

impl<'a> TextField<'a> {
    /// The name of a room or a user.
    pub(crate) const fn name(text: &'a str) -> Self {
        Self { what: "name", text, max: NAME_BYTES_MAX }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::event::{Rank, Retention};
    use crate::types::id::Origin;
    use crate::types::time::{Hlc, Key};
    use crate::wire::frame::{CHANGES_FROM, SERVER_MINOR};
    use crate::wire::session::{CloseMode, Mode, Target};

    #[test]
    fn stored_features_are_unique_and_supported_by_this_version() {
        let (later, kinds) = SINCE.0.split_last().unwrap();
        assert_eq!(*later, (FUTURE_FEATURE, SERVER_MINOR + 1));
        let is_obeyed = |since: u16| (CHANGES_FROM..=SERVER_MINOR).contains(&since);
        let reason = "raise `SERVER_MINOR` to the newest `since`";
        assert!(kinds.iter().all(|(_, since)| is_obeyed(*since)), "{reason}: {kinds:?}");
        assert!(kinds.is_sorted_by(|one, other| one.0 < other.0), "{kinds:?}");
    }

    #[test]
    fn debug_output_hides_update_payload() {
        let update = Fact { number: invite::InvitationIs::NUMBER, what: b"secret".to_vec() };
        assert_eq!(format!("{update:?}"), "Fact(number 8, 6 bytes)");
    }

    /// One of each first-release request, with its kind and postcard-encoded body.
    fn released() -> [(Request, &'static [u8]); 11] {
        let request = RequestId(300);
        let (room, nick) = (|| "tea".to_string(), || "bob".to_string());
        let (text, reason) = (Some("milk".to_string()), "spam".to_string());
        let topic = Topic { request, room: room(), text };
        let kick = Kick { request, room: room(), nick: nick(), reason };
        let role = Role { request, room: room(), nick: nick(), rank: Rank::Op };
        let history = History { request, of: Target::Nick(nick()), before: None, limit: 500 };
        let keep = Keep { request, room: room(), keep: Retention { age_ms: 5, messages: 300 } };
        let open = Open { request, room: room(), last: 300, mode: Mode::Watch };
        let close = Close { request, room: room(), mode: CloseMode::Keep };
        let origin = Origin::from_bytes(*b"the-log's--bytes");
        let key = Key { hlc: Hlc::from_bits(300), origin, seq: 5 };
        let mark = Mark { request, shown: vec![(RoomId::from_bytes(*b"the-room's-bytes"), key)] };
        [
            (open.into(), b"\x02\xac\x02\x03tea\xac\x02\x01"),
            (close.into(), b"\x03\xac\x02\x03tea\x01"),
            (Nick { request, nick: nick() }.into(), b"\x05\xac\x02\x03bob"),
            (topic.into(), b"\x06\xac\x02\x03tea\x01\x04milk"),
            (kick.into(), b"\x07\xac\x02\x03tea\x03bob\x04spam"),
            (role.into(), b"\x08\xac\x02\x03tea\x03bob\x01"),
            (history.into(), b"\x09\xac\x02\x01\x03bob\x00\xf4\x03"),
            (ListRooms { request }.into(), b"\x0a\xac\x02"),
            (Who { request, room: room() }.into(), b"\x0b\xac\x02\x03tea"),
            (mark.into(), b"\x0e\xac\x02\x01the-room's-bytes\xac\x02the-log's--bytes\x05"),
            (keep.into(), b"\x11\xac\x02\x03tea\x05\xac\x02"),
        ]
    }

    #[test]
    fn first_release_requests_keep_their_encoding() {
        for (request, bytes) in released() {
            let mut frame = vec![request.kind()];
            request.encode_body(&mut frame);
            assert_eq!(frame, bytes);
            assert_eq!(request_id(&request), Some(RequestId(300)));
            assert_eq!(Request::decode(bytes[0], &bytes[1..]).and_then(validate_body), Ok(request));
        }
    }

    #[test]
    fn undecodable_body_is_malformed_unless_numbered() {
        let read = |kind: u8, body: &[u8]| Request::decode(kind, body).and_then(validate_body);
        for kind in [2, 3, 5, 6, 7, 8, 9, 10, 11, 14, 17] {
            assert_eq!(read(kind, b"\x07\x09tea"), Err(DecodeError::Malformed(kind)));
        }
        assert_eq!(read(11, b"\x07\x03teas"), Err(DecodeError::Malformed(11)), "too long");
        let (request, mid) = (RequestId(7), Mid::new(1));
        let newer = Request::Feature(Asked { request, mid, number: u16::MAX, what: vec![1] });
        assert_eq!(validate_body(newer.clone()), Ok(newer));
    }
}
