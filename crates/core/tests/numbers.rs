//! Numbers that are stored on disk or sent between versions never change.

mod sources;

use chatty_core::session::CLIENT_MINOR;
use chatty_core::wire::frame::SERVER_MINOR;
use sources::sources;

/// The file that lists the features' numbers.
const LISTS: &str = concat!(
    include_str!("../src/chat/features/mod.rs"),
    include_str!("../src/chat/register_kinds.rs")
);
/// The newest server version that may be deployed, and the features that it enforces. Written by
/// `tests/released.sh`.
const RELEASED: &str = include_str!("../../../tests/released/obeys.txt");
/// Pages that name the newest versions.
const PROTOCOL: &str = include_str!("../../../docs/reference/protocol.md");
const MANUAL: &str = include_str!("../../../docs/operate/upgrading.md");

/// Names with their numbers.
type Numbers = &'static [(&'static str, u128)];
/// The same, as parsed from the sources.
type Listed = Vec<(String, u128)>;

/// The requests that also have their own frame kind.
const FIRST_RELEASE_REQUESTS: Numbers = &[
    ("Nick", 101),
    ("Topic", 102),
    ("Kick", 103),
    ("Role", 104),
    ("History", 105),
    ("Who", 106),
    ("Keep", 107),
    ("Open", 108),
    ("Close", 109),
];

/// The other requests.
const REQUESTS: Numbers = &[
    ("timeline::pins::Pin", 1),
    ("timeline::pins::ListPins", 2),
    ("timeline::conversations::FollowAccount", 3),
    ("members::member_list::WatchMembers", 4),
    ("members::away::SetAway", 5),
    ("account::settings::ChangeSetting", 6),
    ("moderation::ban::Ban", 7),
    ("moderation::quiet::SetReadOnly", 8),
    ("room::policy::SetRoom", 9),
    ("moderation::transfer::TransferRoom", 10),
    ("room::naming::DeleteRoom", 11),
    ("moderation::admit::AdmitUser", 12),
    ("account::register::RegisterAccount", 13),
    ("account::login::Login", 14),
    ("account::password::ChangePassword", 15),
    ("account::devices::ListDevices", 16),
    ("account::devices::RevokeDevice", 17),
    ("admin::owner::ClaimOwnership", 18),
    ("invite::Invite", 19),
    ("invite::UseInvitation", 20),
    ("admin::suspend::Suspend", 21),
    ("room::group::CreateGroup", 22),
    ("room::naming::RenameRoom", 23),
    ("admin::census::GetCensus", 24),
    ("admin::appoint::Appoint", 25),
    ("room::naming::MakeRoom", 26),
    ("room::naming::FindRoom", 27),
    ("admin::free_name::FreeName", 28),
    ("room::topic::TopicLine", 29),
    ("invite::ListInvitations", 30),
    ("invite::RevokeInvitations", 31),
    ("admin::chat_name::SetChatName", 32),
    ("admin::chat_name::GetChatInfo", 33),
    ("account::reset::MakeResetLink", 40),
    ("account::reset::ResetPassword", 41),
    ("account::check_name::CheckName", 42),
    ("moderation::quiet::GetReadOnly", 43),
    ("admin::health::GetHealth", 44),
    ("timeline::annotations::EditMessage", 45),
    ("timeline::annotations::DeleteMessage", 46),
    ("timeline::annotations::React", 47),
    ("timeline::replies::SendReply", 48),
    ("timeline::read_messages::ReadMessages", 49),
    ("timeline::typing::StartTyping", 50),
    ("timeline::search::Search", 51),
    ("account::delete::DeleteAccount", 52),
    ("timeline::files::SendFile", 53),
    ("timeline::files::CheckUpload", 54),
    ("timeline::files::GetFileTickets", 55),
    ("account::push::GetPushKey", 56),
    ("account::push::SubscribePush", 57),
    ("account::push::UnsubscribePush", 58),
    ("account::push::SetNotifyAll", 59),
    ("account::api_tokens::CreateApiToken", 60),
    ("account::api_tokens::ListApiTokens", 61),
    ("account::api_tokens::RevokeApiToken", 62),
    ("room::webhooks::CreateWebhook", 64),
    ("room::webhooks::ListWebhooks", 65),
    ("room::webhooks::RevokeWebhook", 66),
    ("room::webhooks::PostWebhook", 67),
    ("admin::identities::ListIdentities", 69),
    ("admin::identities::AssignIdentity", 70),
    ("room::export::NextExportStep", 73),
    ("account::gateway::StartGateway", 74),
    ("account::gateway::Synchronize", 75),
    ("account::gateway::Quit", 76),
    ("members::lookup::FindUsers", 77),
    ("members::lookup::CountUsers", 78),
    ("members::profile::SetProfile", 79),
    ("members::activity::WatchNicks", 80),
    ("room::leave::LeaveRoom", 81),
    ("room::modes::SetRoomMode", 82),
    ("room::modes::GetRoomModes", 83),
    ("room::entry::JoinRoom", 84),
    ("room::entry::InviteUser", 85),
    ("room::entry::ListInvitedRooms", 86),
    ("timeline::tagged::SendTagged", 93),
    ("timeline::signals::SendSignal", 94),
    ("account::positions::GetCursor", 95),
    ("account::positions::SaveCursor", 96),
    ("account::positions::ReadTime", 97),
    ("timeline::latest::ReadLatest", 98),
    ("account::certificate::AddCertificate", 99),
    ("durability::WatchChange", 110),
    ("account::reset::ListResetLinks", 111),
    ("account::reset::RevokeResetLink", 112),
    ("timeline::annotations::ClearReaction", 113),
    ("members::authors::FindAuthors", 114),
    ("account::push::TestPush", 115),
    ("admin::roster::GetRoster", 116),
    ("admin::cluster_settings::ListClusterSettings", 117),
    ("admin::cluster_settings::SetClusterSetting", 118),
    ("timeline::activity::WatchActivity", 119),
    ("timeline::activity::ListActivity", 120),
    ("timeline::activity::GetThreads", 121),
    ("timeline::flags::SetFlags", 122),
    ("timeline::flags::MarkAllRead", 123),
    ("timeline::flags::MarkPosition", 124),
    ("timeline::urgent::SendMessage", 125),
    ("timeline::urgent::GetMissingSites", 126),
    ("account::notifications::SetNotificationPreferences", 127),
    ("room::room_mentions::SetRoomMentions", 128),
    ("room::webhooks::PostUrgentWebhook", 129),
    ("profiles::GetProfiles", 130),
    ("profiles::SearchPeople", 131),
    ("profiles::UpdateProfile", 132),
    ("profiles::SetPhoto", 133),
    ("profiles::GetImageTicket", 134),
    ("profiles::WatchEmoji", 135),
    ("profiles::AddEmoji", 136),
    ("profiles::RemoveEmoji", 137),
    ("room::add::AddMember", 140),
    ("room::add::FindMentionedOutsiders", 141),
    ("room::archive::SetArchived", 142),
    ("room::defaults::SetDefaultRoom", 143),
    ("account::favourites::SetFavourite", 144),
    ("timeline::file_list::ListFiles", 145),
    ("room::directory::ListAllRooms", 146),
    ("account::login::LoginWithCode", 150),
    ("account::login::GetLoginStatus", 151),
    ("account::provider::ProviderLogin", 152),
    ("account::provider::UnlinkProvider", 153),
    ("account::approval::AwaitApproval", 154),
    ("account::approval::FindApproval", 155),
    ("account::approval::ApproveDevice", 156),
    ("account::app_passwords::CreateAppPassword", 157),
    ("admin::administrators::SetAdministrator", 160),
    ("admin::account_list::ListAccounts", 161),
    ("admin::audit::ReadAuditLog", 162),
    ("invite::InviteIdentities", 163),
    ("invite::GetIdentityOffer", 164),
    ("invite::ClaimIdentity", 165),
    ("room::imported_direct::ReadDirectHistory", 170),
    ("room::export_details::GetExportDetails", 173),
    ("profiles::ReadImage", 174),
];

/// The updates.
const UPDATES: Numbers = &[
    ("timeline::conversations::ConversationsUpdate", 1),
    ("members::member_list::MembersUpdate", 2),
    ("account::settings::Settings", 3),
    ("admin::server_list::ServersUpdate", 4),
    ("timeline::pins::PinCount", 5),
    ("account::login::LoggedIn", 6),
    ("account::devices::DeviceList", 7),
    ("invite::InvitationIs", 8),
    ("room::policy::RoomDetails", 9),
    ("admin::census::CensusPage", 10),
    ("refusal_detail::RefusalDetail", 11),
    ("admin::tcp_addresses::TcpAddresses", 12),
    ("admin::chat_name::ChatInfo", 13),
    ("invite::InvitationList", 14),
    ("account::reset::ResetLink", 20),
    ("account::reset::PasswordResets", 21),
    ("moderation::removed::Removed", 27),
    ("moderation::quiet::ReadOnlyStatus", 28),
    ("admin::health::HealthReport", 29),
    ("MessageUpdate", 30),
    ("timeline::annotations::MessagesStale", 31),
    ("timeline::typing::Typing", 32),
    ("timeline::search::SearchResults", 33),
    ("timeline::files::FileTickets", 34),
    ("account::push::PushKey", 35),
    ("account::push::NotifyAllRooms", 36),
    ("admin::file_status::FileStatus", 38),
    ("account::api_tokens::CreatedApiToken", 39),
    ("account::api_tokens::ApiTokenList", 40),
    ("room::webhooks::CreatedWebhook", 41),
    ("room::webhooks::WebhookList", 42),
    ("admin::identities::IdentityList", 43),
    ("admin::identities::OwnIdentities", 44),
    ("room::export::ExportStep", 45),
    ("members::lookup::UserList", 46),
    ("members::lookup::UserCounts", 47),
    ("members::activity::UserChanged", 48),
    ("members::activity::RoomEntered", 49),
    ("room::modes::ModeChanged", 50),
    ("room::modes::RoomModes", 51),
    ("room::entry::UserInvited", 52),
    ("room::entry::InvitedRooms", 53),
    ("timeline::signals::SignalReceived", 58),
    ("account::positions::Cursor", 59),
    ("account::positions::ReadTimes", 60),
    ("account::positions::ReadTimeChanged", 61),
    ("durability::ChangeStatus", 62),
    ("account::reset::ResetLinkInfo", 63),
    ("admin::roster::ServerRoster", 64),
    ("admin::cluster_settings::ClusterSettingList", 65),
    ("admin::cluster_settings::ErasureWarning", 66),
    ("admin::sites::SitesUpdate", 67),
    ("admin::sites::NetworkStatus", 68),
    ("timeline::activity::ActivityUpdate", 69),
    ("timeline::activity::ActivityPage", 70),
    ("timeline::activity::ThreadSummaries", 71),
    ("timeline::urgent::MissingSites", 72),
    ("account::notifications::NotificationPreferences", 73),
    ("account::notifications::Alert", 74),
    ("room::room_mentions::RoomMentionRule", 75),
    ("account::positions::ReplayEnd", 76),
    ("text_code::TextCode", 77),
    ("admin::offline::OfflinePolicy", 80),
    ("profiles::ProfileList", 81),
    ("profiles::PeoplePage", 82),
    ("profiles::ImageTicket", 83),
    ("profiles::EmojiList", 84),
    ("room::add::AddedBy", 90),
    ("room::add::MentionedOutsiders", 91),
    ("room::archive::ArchiveStatus", 92),
    ("room::defaults::DefaultRooms", 93),
    ("account::favourites::Favourites", 94),
    ("timeline::file_list::FileList", 95),
    ("room::directory::DirectoryMarks", 96),
    ("room::group::GroupMembers", 97),
    ("timeline::pins::PinnedMessages", 98),
    ("account::login::LoginStatus", 100),
    ("account::approval::WaitingDevice", 101),
    ("account::app_passwords::AppPassword", 102),
    ("admin::administrators::AdministratorStatus", 105),
    ("admin::account_list::AccountPage", 106),
    ("admin::audit::AuditPage", 107),
    ("invite::PersonalInvitations", 108),
    ("invite::IdentityOffer", 109),
    ("room::imported_direct::ImportedDirect", 112),
    ("room::export_details::ExportDetails", 116),
    ("profiles::ImageData", 117),
];

/// The values stored on disk.
const STORED: Numbers = &[
    ("PINS", 1),
    ("SETTINGS", 2),
    ("ROOM", 3),
    ("BANS", 4),
    ("QUIET", 5),
    ("INVITED", 6),
    ("ACCOUNT", 8),
    ("DEVICE", 9),
    ("OWNER", 10),
    ("INVITATION", 11),
    ("USED", 12),
    ("SUSPENDED", 13),
    ("READ", 14),
    ("REVOKED", 15),
    ("REVOKED_BEFORE", 16),
    ("CHAT_NAME", 17),
    ("RESET_LINK", 20),
    ("RESET_CLAIM", 21),
    ("RESET_RECORD", 22),
    ("ANNOTATION", 23),
    ("ANNOTATIONS_USED", 24),
    ("ERASED_ACCOUNT", 25),
    ("DELETED_ACCOUNT", 26),
    ("PUSH_SUBSCRIPTION", 27),
    ("NOTIFY_ALL", 28),
    ("API_TOKEN", 29),
    ("WEBHOOK", 30),
    ("WEBHOOK_REVOKED", 31),
    ("IMPORTED_USER", 32),
    ("IMPORTED_MEMBERS", 33),
    ("IMPORTED_ROOM", 34),
    ("ASSIGNMENT", 35),
    ("IMPORTS_USED", 36),
    ("ROOM_MODES", 38),
    ("ROOM_MASKS", 39),
    ("VOICED", 40),
    ("DEVICE_CURSOR", 43),
    ("READ_TIME", 44),
    ("CLUSTER_SETTING", 45),
    ("CHECKPOINT", 46),
    ("FLAG", 47),
    ("ACTIVITY_USED", 48),
    ("NOTIFICATIONS", 49),
    ("ROOM_MENTIONS", 50),
    ("PROFILE", 51),
    ("PHOTO", 52),
    ("CUSTOM_EMOJI", 53),
    ("ADDED", 55),
    ("ARCHIVED", 56),
    ("DEFAULT_ROOM", 57),
    ("FAVOURITE", 58),
    ("GENERATED_NAME", 59),
    ("SECOND_FACTOR", 60),
    ("CODE_USE", 61),
    ("PROVIDER_LINK", 62),
    ("PROVIDER_STATE", 63),
    ("LINKED_ACCOUNT", 64),
    ("ADMINISTRATOR", 70),
    ("AUDIT", 71),
    ("AUDIT_USED", 72),
    ("IDENTITY_CONTACT", 73),
    ("PERSONAL_INVITATION", 74),
    ("IDENTITY_CLAIM", 75),
    ("IMPORTED_DIRECT", 78),
];

/// The values stored under `ROOM`. Deployed servers would not enforce a new one, and nothing would
/// exclude them, so new values get a number in [`STORED`].
const STORED_PER_ROOM: Numbers = &[
    ("rooms/rules.rs JOIN_POLICY", 1),
    ("rooms/rules.rs LISTING", 2),
    ("rooms/rules.rs WRITERS", 3),
    ("rooms/rules.rs NAME", 4),
    ("rooms/rules.rs DELETED", 5),
    ("rooms/rules.rs FOUNDER", 6),
];

/// The values stored under `ACCOUNT`. The same applies here.
const STORED_PER_ACCOUNT: Numbers =
    &[("accounts.rs NAME", 1), ("accounts.rs PASSWORD", 2), ("accounts.rs LAST_USED", 3)];

/// The values stored for second factors and single sign-on, likewise.
const STORED_PER_LOGIN: Numbers = &[
    ("rooms/logins.rs CURRENT", 0),
    ("rooms/logins.rs CONFIRMED", 1),
    ("rooms/logins.rs LAPSED", 2),
    ("rooms/logins.rs EXTENDED", 3),
];

/// The values stored under `IMPORTED_DIRECT` besides its mark, likewise.
const STORED_PER_IMPORTED_DIRECT: Numbers = &[("rooms/imported_direct.rs RESUMED", 1)];

/// The ephemeral events between servers.
const EPHEMERAL_EVENTS: Numbers = &[
    ("read_markers.rs READ_EVENT", 1),
    ("away_status.rs AWAY_EVENT", 2),
    ("login_cache.rs LOGIN_EVENT", 3),
    ("address_bans.rs ADDRESS_EVENT", 4),
    ("listeners.rs LISTENERS_EVENT", 5),
    ("problems.rs PROBLEMS_EVENT", 6),
    ("features/timeline/typing.rs TYPING_EVENT", 7),
    ("push/notices.rs PUSH_EVENT", 8),
    ("features/account/approval.rs WAITING_EVENT", 9),
    ("sessions/gateway/notices.rs NOTICE_EVENT", 20),
    ("sessions/gateway/users.rs PROFILE_EVENT", 21),
    ("features/room/entry.rs INVITATION_EVENT", 25),
    ("features/timeline/signals.rs SIGNAL_EVENT", 26),
    ("positions.rs POSITION_EVENT", 27),
];

/// The advice for a new entry in a list.
const GOES_LAST: &str = "what is new goes to the end of the list here, too";
/// The advice for lists that must not grow.
const CLOSED: &str = "servers in use would not obey it, and nothing would keep them out: what is \
                      new gets a number in `register_kinds!`. (Constants of type u128 count as such \
                      numbers. If yours is none, give it another type)";
/// The advice for a new ephemeral event.
const NEW_EPHEMERAL_EVENT: &str = "a new event goes to the end of the list here, too. (Constants of type u16 \
                    count as event numbers. If yours is none, give it another type)";

/// The lines of a list, in its order.
fn lines(list: &str) -> impl Iterator<Item = &'static str> {
    let list = LISTS.split_once(list).and_then(|(_, rest)| rest.split_once("\n}"));
    list.map_or("", |(lines, _)| lines).lines().map(str::trim)
}

/// The name and the number in a line of `features!` or `updates!`.
fn numbered_type(line: &str) -> Option<(String, u128)> {
    let (number, name) = line.strip_suffix(',')?.split_once(" => ")?;
    Some((name.to_string(), number.parse().ok()?))
}

/// The same for a line of `register_kinds!`.
fn register_kind(line: &str) -> Option<(String, u128)> {
    let (name, rest) = line.split_once(" = ")?;
    Some((name.to_string(), rest.split_once(" since ")?.0.parse().ok()?))
}

/// The same for a constant of this type.
fn constant(line: &str, of: &str) -> Option<(String, u128)> {
    let (name, number) = line.split_once("const ")?.1.split_once(&format!(": {of} = "))?;
    Some((name.to_string(), number.strip_suffix(';')?.parse().ok()?))
}

/// All constants of this type in `chat` that are in no list, sorted by number.
fn constants(of: &str) -> Listed {
    let mut found = Vec::new();
    for (file, text) in sources("core/src/chat").unwrap_or_default() {
        let own = text.lines().filter(|line| !line.starts_with(' '));
        let own = own.filter_map(|line| constant(line, of));
        found.extend(own.map(|(name, number)| (format!("{file} {name}"), number)));
    }
    found.sort_by_key(|(_, number)| *number);
    found
}

#[test]
fn numbers_are_stable_and_never_reused() {
    let first_release_type = |line: &str| numbered_type(line.split_once(" or ")?.1);
    // Parts of stored values use this number type. Ephemeral events use the other.
    let (of_accounts, of_rooms): (Vec<_>, Vec<_>) =
        constants("u128").into_iter().partition(|(name, _)| name.starts_with("accounts.rs "));
    let (of_logins, of_rooms): (Vec<_>, Vec<_>) =
        of_rooms.into_iter().partition(|(name, _)| name.starts_with("rooms/logins.rs "));
    let (of_imports, of_rooms): (Vec<_>, Vec<_>) =
        of_rooms.into_iter().partition(|(name, _)| name.starts_with("rooms/imported_direct.rs "));
    let all: [(Listed, Numbers, &str); 9] = [
        (
            lines("\nfeatures! {").filter_map(first_release_type).collect(),
            FIRST_RELEASE_REQUESTS,
            GOES_LAST,
        ),
        (lines("\nfeatures! {").filter_map(numbered_type).collect(), REQUESTS, GOES_LAST),
        (lines("\nupdates! {").filter_map(numbered_type).collect(), UPDATES, GOES_LAST),
        (lines("\nregister_kinds! {").filter_map(register_kind).collect(), STORED, GOES_LAST),
        (of_rooms, STORED_PER_ROOM, CLOSED),
        (of_accounts, STORED_PER_ACCOUNT, CLOSED),
        (of_logins, STORED_PER_LOGIN, CLOSED),
        (of_imports, STORED_PER_IMPORTED_DIRECT, CLOSED),
        (constants("u16"), EPHEMERAL_EVENTS, NEW_EPHEMERAL_EVENT),
    ];
    for (listed, known, advice) in &all {
        let listed: Vec<_> = listed.iter().map(|(name, number)| (name.as_str(), *number)).collect();
        assert_eq!(listed, *known, "{advice}");
        assert!(known.is_sorted_by(|one, other| one.1 < other.1), "used again: {known:?}");
    }
}

#[test]
fn unreleased_feature_requires_newer_version() {
    let (version, obeyed) = RELEASED.split_once('\n').unwrap();
    let version: u16 = version.strip_prefix("SERVER_MINOR = ").unwrap().parse().unwrap();
    let kinds =
        lines("\nregister_kinds! {").filter_map(|line| Some(line.split_once(" revokes ")?.0));
    let kinds: Vec<(&str, u16)> = kinds
        .filter_map(|line| Some((line, line.rsplit_once(" since ")?.1.parse().ok()?)))
        .collect();
    assert_eq!(kinds.len(), STORED.len(), "{kinds:?}");
    let is_new = |line: &str| obeyed.lines().all(|known| known != line);
    let early = kinds.iter().filter(|(line, since)| is_new(line) && *since <= version);
    let early: Vec<_> = early.collect();
    let next = version + 1;
    let advice = format!("they lack {early:?}: say `since {next}`, and raise `SERVER_MINOR`");
    assert!(early.is_empty(), "servers in use have version {version}, and {advice}");
}

#[test]
fn the_documentation_names_the_newest_versions() {
    let versions = format!("(servers {SERVER_MINOR}, clients {CLIENT_MINOR})");
    assert!(PROTOCOL.contains(&versions), "docs/reference/protocol.md is to say {versions:?}");
    let format = format!("\n- Format {SERVER_MINOR}: ");
    assert!(
        MANUAL.contains(&format),
        "docs/operate/upgrading.md is to say what format {SERVER_MINOR} is"
    );
}
