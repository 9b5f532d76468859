//! Declares every register: a replicated, typed value that a feature stores.
//!
//! Registers are grouped into numbered *kinds*. Within its kind, a register is identified by a room
//! and a 128-bit *subject*, such as a user's ID. Registers that belong to no real room are stored
//! in a pseudo-room: `cluster()` for the whole cluster, or `own(user)` for one account.
//!
//! The `registers!` macro generates a constant for each kind, and for each register a function that
//! returns its [`TypedKey`]. For example, `ban(room, user)` is the key of a register of the kind
//! `BANS`. The comment above the macro's invocation explains the syntax.
//!
//! A register whose value is `()` says something only by having been written. The *markers*, named
//! `…_used`, are of this sort. A marker is written before the first use of a feature, and keeps the
//! servers that are too old for the feature out of the cluster (see [`SINCE`]).

use std::collections::BTreeSet;

use chatty_protocol::features::account::api_tokens::ApiTokenId;
use chatty_protocol::features::account::email::EmailPreferences;
use chatty_protocol::features::account::notifications::NotificationPreferences;
use chatty_protocol::features::account::settings::{self, Setting, Switch};
use chatty_protocol::features::admin::identities::{IdentityContact, IdentityProfile};
use chatty_protocol::features::admin::suspend::Term;
use chatty_protocol::features::apps::{AppSetup, AppSocket};
use chatty_protocol::features::profiles::UserStatus;
use chatty_protocol::features::room::paging::Fallback;
use chatty_protocol::features::room::policy::{Door, Listing, Writers};
use chatty_protocol::features::timeline::pins::Place;

use super::values::{
    CodeUse, Invitation, Invitee, Position, PrivateCreation, SentEmails, StoredAddress,
    StoredApiToken, StoredLink, StoredSubscription,
};
use super::{Audience, RegisterKind, Revokes, Trailing, TypedKey};
use crate::chat::accounts::{GuestUsage, LAST_USED, NAME, PASSWORD, StoredDevice};
use crate::chat::state::bans::AddressBan;
use crate::chat::state::logins::{
    CONFIRMED, CURRENT, Confirmation, EXTENDED, LAPSED, Lapse, StoredFactor, Subject,
};
use crate::chat::state::masks::StoredMask;
use crate::chat::state::modes::Posting;
use crate::chat::state::ownership::Grant;
use crate::chat::state::profiles::ProfileField;
use crate::chat::state::read_state::ReadState;
use crate::chat::state::reports::{Evidence, Route};
use crate::chat::state::rules::{DELETED, FOUNDER, JOIN_POLICY, LISTING, WRITERS};
use crate::chat::state::visitors::VisitorTrace;
use crate::store::creations::{self, CreationMark};
use crate::store::register::FeatureKey;
use crate::store::{FeatureVersions, deleted_accounts};
use crate::types::event::Merge;
use crate::types::id::{AccountId, DeviceId, EventId, Mid, RoomId};
use crate::types::image::ImageChange;
use crate::types::push::SubscriptionId;
use crate::types::strings::name::fold;
use crate::types::time::Key;
use crate::types::token::LoginClaims;
use crate::types::{annotation, audit, first_sixteen, flag, image, setting_table};
use chatty_protocol::features::admin::external::External;

macro_rules! registers {
    // The `@merge` rules turn a merge rule into a function of the value.
    (@merge First) => { |_| Merge::First };
    (@merge Last) => { |_| Merge::Last };
    (@merge $by_value:ident) => { $by_value };
    ($(
        $kind:ident = $number:literal since $since:literal, revokes $revokes:ident $(($subject:expr))?,
        notifies [$($audience:ident),*] {$(
            $(#[$doc:meta])*
            $name:ident($($part:ident: $part_type:ty),*) at ($room:expr, $about:expr) => $value:ty, $merge:ident;
        )*}
    )*) => {
        $(
            pub(crate) const $kind: u16 = $number;
            $(
                $(#[$doc])*
                #[allow(clippy::extra_unused_lifetimes, clippy::type_complexity)]
                pub(crate) fn $name<'a>($($part: $part_type),*) -> TypedKey<$value> {
                    TypedKey { key: FeatureKey::new($kind, $room, $about), merge: registers!(@merge $merge) }
                }
            )*
        )*

        /// Every kind of register.
        pub(crate) const ALL: &[RegisterKind] = &[$(
            RegisterKind {
                number: $kind,
                revokes: Revokes::$revokes $(($subject))?,
                notifies: &[$(Audience::$audience),*],
            },
        )*];

        /// The first [version](crate::wire::frame::SERVER_MINOR) of servers that enforces each kind
        /// of register. Nobody can use a kind until all servers have its version, and after its
        /// first use older servers are kept out.
        pub const SINCE: FeatureVersions = FeatureVersions(&[
            $(($kind, $since),)*
            #[cfg(any(test, feature = "kit"))]
            (FUTURE_FEATURE, crate::wire::frame::SERVER_MINOR + 1),
        ]);
    };
}

// The first line of a kind gives:
// - its number, which is never reused;
// - the first `SERVER_MINOR` that enforces it;
// - what a write revokes (see `Revokes`);
// - who is notified of a change (see `Audience`).
//
// Each register in its braces gives:
// - the function that returns its key;
// - after `at`, the room and the subject under which it is stored;
// - after the arrow, the type of its value;
// - the merge rule for concurrent writes: `First`, `Last`, or a function of the value.
//
// A `Trailing` field at the end of a value may be absent.
//
// A released kind gets no new register: deployed servers would not enforce it, and nothing would
// keep them out.
registers! {
    PINS = 1 since 3, revokes Nothing, notifies [Subscribers] {
        /// The message's author, and whether it is pinned.
        pin(room: RoomId, message: Mid) at (room, message.bits()) => (AccountId, Place), Last;
    }
    SETTINGS = 2 since 3, revokes Nothing, notifies [Author] {
        /// One of a user's muted rooms, blocked users or highlight words, and whether it is on.
        /// `hash` is derived from the setting.
        setting(user: AccountId, hash: u128) at (own(user), hash) => (Setting, Switch), Last;
    }
    ROOM = 3 since 3, revokes RoomAccess, notifies [Subscribers] {
        join_policy(room: RoomId) at (room, JOIN_POLICY) => Door, Last;
        /// Who can discover the room.
        listing(room: RoomId) at (room, LISTING) => Listing, Last;
        /// Who can post in the room: the strictest restriction, and then each one separately.
        writers(room: RoomId) at (room, WRITERS) => (Writers, Trailing<Posting>), Last;
        /// One of the names that the room was given. `subkey` is derived from the name. The trailing
        /// field has the earlier events that gave the room this name, oldest first.
        room_name(room: RoomId, subkey: u128) at (room, subkey) => (&'a str, Trailing<Vec<Key>>), Last;
        /// The room was deleted, with its messages up to this Unix millisecond.
        room_deletion(room: RoomId) at (room, DELETED) => u64, First;
        founder(room: RoomId) at (room, FOUNDER) => AccountId, Last;
    }
    BANS = 4 since 3, revokes RoomAccess, notifies [Subject, Subscribers] {
        /// The ban's end (0 is never) and reason, or `None` if it was lifted. The trailing field is
        /// the part of the ban that applies to new accounts.
        ban(room: RoomId, user: AccountId) at (room, user.bits())
            => (Option<(u64, &'a str)>, Trailing<Option<AddressBan>>), Last;
    }
    QUIET = 5 since 3, revokes Nothing, notifies [Subject] {
        /// Whether the user is barred from posting in the room. The trailing field recognises a
        /// visitor who reconnects under a new ID.
        read_only(room: RoomId, user: AccountId) at (room, user.bits())
            => (Switch, Trailing<Option<VisitorTrace>>), Last;
    }
    INVITED = 6 since 3, revokes Nothing, notifies [] {
        /// The user was invited to the room.
        admission(room: RoomId, user: AccountId) at (room, user.bits()) => (), Last;
    }
    // 7 was never used.
    ACCOUNT = 8 since 3, revokes TokensIfSubject(PASSWORD), notifies [] {
        registered_name(user: AccountId) at (own(user), NAME) => &'a str, Last;
        /// The ID of the change that set the password, and the password's hash.
        password(user: AccountId) at (own(user), PASSWORD) => (Mid, &'a str), Last;
        /// Whether a guest still uses their name, which is released after a long absence.
        guest_usage(user: AccountId) at (own(user), LAST_USED) => GuestUsage, Last;
    }
    DEVICE = 9 since 3, revokes TokensIfFinal, notifies [] {
        device(user: AccountId, id: DeviceId) at (own(user), id.bits())
            => DeviceValue, merge_device;
    }
    OWNER = 10 since 3, revokes RoomAccess, notifies [Everyone] {
        /// One grant of the cluster's ownership. The newest grant names the current owner.
        ownership(id: u128) at (cluster(), id) => Grant, First;
    }
    INVITATION = 11 since 3, revokes Nothing, notifies [] {
        invitation(id: u128) at (cluster(), id) => (Invitation, MadeWith), Last;
    }
    USED = 12 since 3, revokes Nothing, notifies [] {
        /// The user has used the invitation with this ID.
        invitation_use(id: u128, user: AccountId) at (cluster(), id ^ user.bits()) => (), First;
    }
    SUSPENDED = 13 since 3, revokes RoomAccess, notifies [] {
        /// The suspension's term and reason. The trailing field is as in `read_only`.
        suspension(user: AccountId) at (cluster(), user.bits())
            => (Term, &'a str, Trailing<Option<VisitorTrace>>), Last;
    }
    READ = 14 since 3, revokes Nothing, notifies [] {
        read_state(room: RoomId, user: AccountId) at (room, user.bits()) => ReadState, Last;
    }
    REVOKED = 15 since 4, revokes Nothing, notifies [] {
        invitation_revocation(id: u128) at (cluster(), id) => (), First;
    }
    REVOKED_BEFORE = 16 since 4, revokes Nothing, notifies [] {
        /// Revokes all earlier invitations in a scope. `scope` is the ID of their creator, of their
        /// room, or of `cluster()` for all of them.
        invitation_cutoff(scope: u128) at (cluster(), scope) => (), Last;
        /// When the cluster's keys were last replaced, in Unix milliseconds.
        key_replacement() at (cluster(), u128::MAX) => u64, Last;
    }
    CHAT_NAME = 17 since 4, revokes Nothing, notifies [Everyone] {
        chat_name() at (cluster(), 0) => &'a str, Last;
    }
    RESET_LINK = 20 since 4, revokes Nothing, notifies [] {
        /// The account's newest link for resetting its password.
        reset_link(user: AccountId) at (cluster(), user.bits()) => (StoredLink, MadeWith), Last;
    }
    RESET_CLAIM = 21 since 4, revokes Nothing, notifies [] {
        /// The ID of the one attempt that may use a reset link. `link` is the digest of that link.
        reset_claim(user: AccountId, link: u128) at (own(user), link) => Mid, First;
    }
    RESET_RECORD = 22 since 4, revokes Nothing, notifies [] {
        /// Who made the reset link with which a password was set, or `None` for an operator.
        /// `password` is the ID of the change that set it.
        reset_record(user: AccountId, password: Mid) at (own(user), password.bits())
            => Option<AccountId>, First;
    }
    // This number is for changes that write no register: see `types/annotation.rs`.
    ANNOTATION = 23 since 4, revokes Nothing, notifies [] {}
    ANNOTATIONS_USED = 24 since 4, revokes Nothing, notifies [] {
        /// The marker for edits, deletions, reactions and replies.
        annotations_used() at (cluster(), 0) => (), First;
    }
    ERASED_ACCOUNT = 25 since 4, revokes RoomAccess, notifies [] {
        /// The account was deleted with its messages.
        account_erasure(user: AccountId) at (cluster(), user.bits()) => (), First;
    }
    DELETED_ACCOUNT = 26 since 4, revokes RoomAccess, notifies [] {
        /// The account was deleted.
        account_deletion(user: AccountId) at (cluster(), user.bits()) => (), First;
    }
    PUSH_SUBSCRIPTION = 27 since 4, revokes Nothing, notifies [Author] {
        /// One of the user's subscriptions to push notifications, or `None` once it has ended.
        /// If it has ended because its push service no longer knows it, its ID follows.
        push_subscription(user: AccountId, subkey: u128) at (own(user), subkey)
            => (Option<StoredSubscription>, Trailing<SubscriptionId>), Last;
    }
    NOTIFY_ALL = 28 since 4, revokes Nothing, notifies [Author] {
        /// Whether every message in the room notifies the user.
        notify_all(user: AccountId, room: RoomId) at (own(user), room.bits()) => Switch, Last;
    }
    API_TOKEN = 29 since 4, revokes TokensIfFinal, notifies [] {
        /// One of the user's API tokens, or `None` once it is revoked.
        api_token(user: AccountId, id: ApiTokenId) at (own(user), id.subkey())
            => Option<StoredApiToken>, merge_token;
    }
    WEBHOOK = 30 since 4, revokes Nothing, notifies [] {
        /// The webhook's room and name.
        webhook(id: AccountId) at (cluster(), id.bits()) => (RoomId, &'a str), First;
    }
    WEBHOOK_REVOKED = 31 since 4, revokes Nothing, notifies [] {
        webhook_revocation(id: AccountId) at (cluster(), id.bits()) => (), First;
    }
    IMPORTED_USER = 32 since 4, revokes Nothing, notifies [] {
        /// Who an imported identity was in the other chat.
        imported_user(identity: AccountId) at (own(identity), 0) => IdentityProfile, First;
    }
    IMPORTED_MEMBERS = 33 since 4, revokes Nothing, notifies [] {
        /// One part of the list of an imported room's members. `hash` is the hash of that part.
        imported_members(room: RoomId, hash: u128) at (room, hash) => Vec<AccountId>, First;
    }
    // What applies to an imported room until someone changes it.
    IMPORTED_ROOM = 34 since 4, revokes Nothing, notifies [Subscribers] {
        imported_public(room: RoomId) at (room, 0) => bool, First;
        imported_topic(room: RoomId) at (room, 1) => &'a str, Last;
    }
    ASSIGNMENT = 35 since 4, revokes RoomAccess, notifies [Everyone] {
        /// The account that has taken over an imported identity. The change doesn't name the
        /// previous holder, so everyone is notified.
        assignment(identity: AccountId) at (cluster(), identity.bits()) => Option<AccountId>, Last;
    }
    IMPORTS_USED = 36 since 4, revokes Nothing, notifies [] {
        imports_used() at (cluster(), 0) => (), First;
    }
    ROOM_MODES = 38 since 4, revokes RoomAccess, notifies [Members] {
        /// The password that users need to join the room, if it has one.
        room_key(room: RoomId) at (room, 1) => Option<String>, Last;
        member_limit(room: RoomId) at (room, 2) => Option<u32>, Last;
        topic_locked(room: RoomId) at (room, 3) => bool, Last;
        /// The founder, if they have given up moderating.
        stepped_down(room: RoomId) at (room, 4) => Option<AccountId>, Last;
    }
    ROOM_MASKS = 39 since 4, revokes RoomAccess, notifies [Members] {
        /// One entry in one of the room's lists of masks, such as its bans. A mask is an IRC
        /// pattern that matches users.
        room_mask(room: RoomId, hash: u128) at (room, hash) => StoredMask, Last;
    }
    VOICED = 40 since 4, revokes Nothing, notifies [Subject] {
        /// Whether the user can post while the room is moderated.
        voiced(room: RoomId, user: AccountId) at (room, user.bits()) => bool, Last;
    }
    DEVICE_CURSOR = 43 since 4, revokes Nothing, notifies [] {
        /// The cursor that one of the user's gateway clients has left with the cluster.
        device_cursor(user: AccountId, hash: u128) at (own(user), hash) => Position, Last;
    }
    READ_TIME = 44 since 4, revokes Nothing, notifies [] {
        /// The time up to which the user has read the room, for gateway clients.
        read_time(user: AccountId, room: RoomId) at (own(user), room.bits()) => Position, Last;
    }
    CLUSTER_SETTING = 45 since 5, revokes Nothing, notifies [] {
        /// The value of one of the cluster's settings, if it is set.
        cluster_setting(setting: setting_table::Setting) at (cluster(), hash(setting.key))
            => Option<&'a str>, Last;
    }
    CHECKPOINT = 46 since 5, revokes Nothing, notifies [] {
        /// The access changes, such as bans, that a checkpoint stands for. A message can name the
        /// checkpoint instead of all of them.
        checkpoint(id: Mid) at (cluster(), id.bits()) => Vec<EventId>, First;
    }
    // This number is for changes that write no register: see `types/flag.rs`.
    FLAG = 47 since 5, revokes Nothing, notifies [] {}
    ACTIVITY_USED = 48 since 5, revokes Nothing, notifies [] {
        /// The marker for Activity, which is a user's list of mentions and thread replies.
        activity_used() at (cluster(), 0) => (), First;
    }
    NOTIFICATIONS = 49 since 5, revokes Nothing, notifies [Author] {
        notifications(user: AccountId) at (own(user), 0) => NotificationPreferences, Last;
    }
    ROOM_MENTIONS = 50 since 5, revokes Nothing, notifies [Subscribers] {
        /// Whether mentions of the whole room, such as `@channel`, are restricted.
        room_mentions_restricted(room: RoomId) at (room, 0) => bool, Last;
    }
    PROFILE = 51 since 5, revokes Nothing, notifies [] {
        profile_text(user: AccountId, field: ProfileField) at (own(user), field as u128)
            => String, Last;
        status(user: AccountId) at (own(user), STATUS_FIELD as u128) => UserStatus, Last;
    }
    // An image is written with a header, and only the header stays in its register. So each image
    // has one key for writing and one for reading. See `types/image.rs`.
    PHOTO = 52 since 5, revokes Nothing, notifies [] {
        /// The photo as it is written.
        photo(user: AccountId) at (own(user), 0) => ImageChange<'a>, Last;
        /// The same register as it is read: the image's digest.
        photo_header(user: AccountId) at (own(user), 0) => u128, Last;
    }
    CUSTOM_EMOJI = 53 since 5, revokes Nothing, notifies [] {
        /// A custom emoji as it is written. `hash` is derived from its name.
        emoji(hash: u128) at (cluster(), hash) => ImageChange<'a>, Last;
        /// The same register as it is read: the emoji's name and the image's digest.
        emoji_header(hash: u128) at (cluster(), hash) => (String, u128), Last;
    }
    ADDED = 55 since 5, revokes Nothing, notifies [] {
        /// Someone added the user to the room.
        added(room: RoomId, user: AccountId) at (room, user.bits()) => (), Last;
    }
    ARCHIVED = 56 since 5, revokes Nothing, notifies [Members, Subscribers] {
        archived(room: RoomId) at (room, 0) => bool, Last;
    }
    DEFAULT_ROOM = 57 since 5, revokes Nothing, notifies [Everyone] {
        default_room(room: RoomId) at (cluster(), room.bits()) => bool, Last;
    }
    FAVOURITE = 58 since 5, revokes Nothing, notifies [Author] {
        favourite(user: AccountId, room: RoomId) at (own(user), room.bits()) => bool, Last;
    }
    GENERATED_NAME = 59 since 5, revokes Nothing, notifies [] {
        /// The name that was generated for a group that was created without one.
        generated_name(room: RoomId) at (room, 0) => &'a str, First;
    }
    SECOND_FACTOR = 60 since 5, revokes TokensIfSubject(CURRENT), notifies [] {
        /// The ID of the change, and the factor, which is `None` if the change removed it.
        second_factor(user: AccountId) at (own(user), CURRENT) => (Mid, Option<StoredFactor>), Last;
    }
    CODE_USE = 61 since 5, revokes Nothing, notifies [Author] {
        /// The last use of a second factor's code. `code` is 0 for the authenticator app, 1 and up
        /// for the recovery codes, and has its highest value for a wrong code.
        code_use(user: AccountId, code: u128) at (own(user), code) => CodeUse, Last;
    }
    PROVIDER_LINK = 62 since 5, revokes TokensIfSubject(CURRENT), notifies [] {
        /// The account's link to a user at the single sign-on provider. It holds the ID of the
        /// change, the provider's user (`None` if the change unlinked them), and whether the
        /// password stays valid.
        provider_link(user: AccountId) at (own(user), CURRENT)
            => (Mid, Option<Subject>, bool), Last;
    }
    PROVIDER_STATE = 63 since 5, revokes TokensIfSubject(LAPSED), notifies [Author] {
        /// The account's last login at the single sign-on provider.
        confirmation(user: AccountId) at (own(user), CONFIRMED) => Confirmation, Last;
        /// The confirmation has run out, which pauses the account until its next login.
        lapse(user: AccountId) at (own(user), LAPSED) => Lapse, Last;
        /// The Unix millisecond until which the confirmation is extended because the provider is
        /// down.
        extension(user: AccountId) at (own(user), EXTENDED) => u64, Last;
    }
    LINKED_ACCOUNT = 64 since 5, revokes Nothing, notifies [] {
        /// A provider's user normally gets an account whose ID is derived from theirs. If this is
        /// written, they get the account that wrote it instead.
        linked_account(derived: AccountId) at (cluster(), derived.bits()) => (), First;
    }
    ADMINISTRATOR = 70 since 5, revokes Nothing, notifies [] {
        administrator(user: AccountId) at (cluster(), user.bits()) => bool, Last;
    }
    // This number is for changes that write no register: see `types/audit.rs`.
    AUDIT = 71 since 5, revokes Nothing, notifies [] {}
    AUDIT_USED = 72 since 5, revokes Nothing, notifies [] {
        audit_used() at (cluster(), 0) => (), First;
    }
    IDENTITY_CONTACT = 73 since 5, revokes Nothing, notifies [] {
        /// An imported identity's contact details, which only the owner sees.
        identity_contact(identity: AccountId) at (own(identity), 0) => IdentityContact, Last;
    }
    PERSONAL_INVITATION = 74 since 5, revokes Nothing, notifies [] {
        /// An invitation to take over one imported identity.
        personal_invitation(id: u128) at (cluster(), id) => (Invitee, Invitation, MadeWith), First;
    }
    IDENTITY_CLAIM = 75 since 5, revokes Nothing, notifies [] {
        /// The author of this write is the first user who accepted a personal invitation, and gets
        /// its identity. Concurrent invitations for one identity have the same `hash`.
        identity_claim(hash: u128) at (cluster(), hash) => (), First;
    }
    IMPORTED_DIRECT = 78 since 5, revokes Nothing, notifies [Members] {
        /// The room was a direct conversation in the other chat.
        imported_direct(room: RoomId) at (room, 0) => bool, First;
        /// Someone has posted in that conversation since the import.
        direct_resumed(room: RoomId) at (room, 1) => bool, First;
    }
    PROVIDER_REJECTION = 79 since 6, revokes Nothing, notifies [] {
        /// A hash of the client settings that the sign-on provider rejected at the last login.
        provider_rejection() at (cluster(), 0) => Option<u128>, Last;
    }
    CONVERSATION = 80 since 6, revokes Nothing, notifies [] {
        /// The accounts from which a group conversation's ID is derived.
        conversation_members(room: RoomId) at (room, 0) => BTreeSet<AccountId>, First;
    }
    APP = 81 since 6, revokes Nothing, notifies [] {
        /// The user responsible for the app, who never changes, and the app's setup.
        app(id: AccountId) at (cluster(), id.bits()) => (AccountId, AppSetup), Last;
    }
    APP_STATE = 82 since 6, revokes Nothing, notifies [] {
        /// The state of the socket that gets the app's events.
        app_socket(id: AccountId) at (own(id), 0) => AppSocket, Last;
        /// Why one of the app's requests was last refused.
        app_refusal(id: AccountId) at (own(id), 1) => &'a str, Last;
    }
    PLANS_USED = 83 since 6, revokes Nothing, notifies [] {
        /// The marker for plans (reminders and scheduled messages), votes and link previews.
        plans_used() at (cluster(), 0) => (), First;
    }
    USER_GROUP = 84 since 6, revokes Nothing, notifies [Everyone] {
        /// The group's name and editors, or `None` if the group was removed.
        user_group(name: &str) at (cluster(), hash(&fold(name)))
            => Option<(&'a str, Vec<AccountId>)>, Last;
    }
    // Stored apart from the group, so that an editor's change can't undo an administrator's.
    USER_GROUP_MEMBERS = 85 since 6, revokes Nothing, notifies [Everyone] {
        user_group_members(name: &str) at (cluster(), hash(&fold(name))) => Vec<AccountId>, Last;
    }
    EXTERNAL = 86 since 6, revokes RoomAccess, notifies [] {
        /// The terms of an external member, or `None` if the user is not one.
        external(user: AccountId) at (cluster(), user.bits()) => Option<External>, Last;
    }
    ADMITS_EXTERNAL = 87 since 6, revokes Nothing, notifies [] {
        /// Users who join by this invitation become external members. `id` is the ID of an
        /// invitation, or of an imported identity for its personal invitations.
        admits_external(id: u128) at (cluster(), id) => (), First;
    }
    // See `state/reports.rs`.
    REPORT = 88 since 6, revokes Nothing, notifies [] {
        /// A user's report of a message. It holds the route, which decides who receives the report,
        /// and until the report is closed, the message's ID and the evidence.
        report(reporter: AccountId, subkey: u128) at (own(reporter), subkey)
            => (Route, Option<(Mid, Evidence<'a>)>), Last;
        /// The same register, read without the evidence.
        report_header(reporter: AccountId, subkey: u128) at (own(reporter), subkey)
            => (Route, Option<Mid>), Last;
    }
    EMAIL = 90 since 6, revokes Nothing, notifies [Author] {
        /// The user's confirmed address, if they have one.
        email_address(user: AccountId) at (own(user), 0) => Option<StoredAddress>, Last;
        /// An address that awaits its confirmation, and the login that requested that.
        pending_email(user: AccountId) at (own(user), 1)
            => Option<(StoredAddress, LoginClaims)>, Last;
        email_preferences(user: AccountId) at (own(user), 2) => EmailPreferences, Last;
    }
    SENT_EMAILS = 91 since 6, revokes Nothing, notifies [] {
        /// Which missed messages the user has been mailed about.
        sent_emails(user: AccountId) at (own(user), 0) => SentEmails, Last;
    }
    EXTENSIONS_USED = 92 since 7, revokes Nothing, notifies [] {
        /// The marker for data format 7. It precedes the first message extension, and the first
        /// vote or closing of a poll with a limit of its own.
        extensions_used() at (cluster(), 0) => (), First;
    }
    SECTION = 93 since 7, revokes Nothing, notifies [Members, Subscribers] {
        /// The section under which the room is listed. It is empty if there is none.
        section(room: RoomId) at (room, 0) => &'a str, Last;
    }
    PAGED_GROUP = 94 since 7, revokes Nothing, notifies [] {
        /// The name of the user group that a webhook pages. It is written before the `webhook`
        /// register.
        paged_group(webhook: AccountId) at (cluster(), webhook.bits()) => &'a str, First;
    }
    USER_GROUP_FALLBACK = 95 since 7, revokes Nothing, notifies [Everyone] {
        /// The second group that is paged if this group leaves an alert unacknowledged.
        user_group_fallback(name: &str) at (cluster(), hash(&fold(name))) => Option<Fallback>, Last;
    }
    // These four kinds are explained in `state/creations.rs`.
    CREATION_MARK = 96 since 8, revokes Nothing, notifies [] {
        /// The creation of the room under which a log writes. `hash` is different for each mark.
        creation_mark(room: RoomId, hash: u128) at (room, hash) => CreationMark, First;
    }
    PRIVATE_CREATION = 97 since 8, revokes RoomAccess, notifies [] {
        /// The creation of the room that was made private. `log` is the origin of the write that
        /// recorded it. `None` withdraws the record.
        private_creation(room: RoomId, log: u128) at (room, log) => Option<PrivateCreation>, Last;
    }
    // This number is for rows that the store derives: see `store/creations.rs`.
    SHADOWS = 98 since 8, revokes Nothing, notifies [] {}
    CREATION_SETTLED = 99 since 8, revokes Nothing, notifies [] {
        /// The room's shadows can be erased, because it is deleted or none of its writes can be void.
        creation_settled(room: RoomId) at (room, 0) => (), First;
    }
    USER_GROUP_RECREATED = 100 since 8, revokes Nothing, notifies [] {
        /// A new group has taken the name of a removed one. Earlier fallbacks to or from that name
        /// were meant for the removed group.
        user_group_recreated(name: &str) at (cluster(), hash(&fold(name))) => (), Last;
    }
    // Stored apart from the device's record, so that it can't override a concurrent revocation.
    LOGOUT = 101 since 8, revokes TokensIfFinal, notifies [] {
        /// The device has logged itself out.
        logout(user: AccountId, id: DeviceId) at (own(user), id.bits()) => (), First;
    }
    ROOM_REVOKED_BEFORE = 102 since 8, revokes Nothing, notifies [] {
        /// Like `invitation_cutoff` with a room as its scope. It is stored in the room, so that it is
        /// void if its creation of the room is.
        room_invitation_cutoff(room: RoomId) at (room, 0) => (), Last;
    }
    READMISSION = 104 since 8, revokes Nothing, notifies [] {
        /// Until this write, a kick or a ban mask kept an app's responsible user out of its room.
        readmission(room: RoomId, user: AccountId) at (room, user.bits()) => (), Last;
    }
    ALERT_REFUSED = 105 since 8, revokes Nothing, notifies [] {
        /// When a webhook last posted that a server had refused a report, in Unix milliseconds. It
        /// outlasts that message, which a moderator may delete.
        alert_refused(webhook: AccountId) at (cluster(), webhook.bits()) => u64, Last;
    }
}

/// The subject of the `status` register, which follows the subjects of the [`ProfileField`]s.
pub(crate) const STATUS_FIELD: u8 = 3;

/// The login with which a link or an invitation was created. The link or invitation stops being
/// valid when that login ends.
type MadeWith = Trailing<Option<LoginClaims>>;
/// A device's record, followed by the devices that added it and the devices that approved it. See
/// [`DeviceOrigin`](crate::chat::accounts::DeviceOrigin).
type DeviceValue = (StoredDevice, Trailing<BTreeSet<DeviceId>>, Trailing<BTreeSet<DeviceId>>);

/// The merge rule of a device's record. A revocation is final, so that a late retry of the creation
/// can't undo it.
fn merge_device((device, ..): &DeviceValue) -> Merge {
    if crate::bugs::bug!(TakenBackForNow) { Merge::Last } else { device.access.merge() }
}

/// The merge rule of an API token. Revoking one, which writes `None`, is final for the same reason
/// as for a device.
const fn merge_token(token: &Option<StoredApiToken>) -> Merge {
    if token.is_some() { Merge::Last } else { Merge::First }
}

fn cluster() -> RoomId {
    RoomId::cluster()
}

fn own(account: AccountId) -> RoomId {
    RoomId::own(account)
}

/// Turns a text into a subject.
fn hash(text: &str) -> u128 {
    first_sixteen(&blake3::hash(text.as_bytes()))
}

// The store interprets these kinds, so its own copies of their numbers must match.
const _: () = {
    assert!(ANNOTATION == annotation::ANNOTATION && ERASED_ACCOUNT == annotation::ERASED_ACCOUNT);
    assert!(FLAG == flag::FLAG && ACTIVITY_USED == flag::ACTIVITY_USED);
    assert!(AUDIT == audit::AUDIT && SETTINGS == settings::SETTINGS);
    assert!(READ == creations::READ && CREATION_MARK == creations::CREATION_MARK);
    assert!(PRIVATE_CREATION == creations::PRIVATE_CREATION && SHADOWS == creations::SHADOWS);
    assert!(CREATION_SETTLED == creations::CREATION_SETTLED);
    assert!(PHOTO == image::PHOTO && CUSTOM_EMOJI == image::CUSTOM_EMOJI);
    assert!(DELETED_ACCOUNT == deleted_accounts::DELETED_ACCOUNT);

    // These are the kinds that hold an account's personal data.
    assert!(matches!(
        deleted_accounts::PERSONAL_FEATURES,
        [
            SETTINGS,
            ACCOUNT,
            DEVICE,
            RESET_CLAIM,
            RESET_RECORD,
            PUSH_SUBSCRIPTION,
            NOTIFY_ALL,
            API_TOKEN,
            IMPORTED_USER,
            DEVICE_CURSOR,
            READ_TIME,
            NOTIFICATIONS,
            PROFILE,
            PHOTO,
            FAVOURITE,
            SECOND_FACTOR,
            CODE_USE,
            PROVIDER_LINK,
            PROVIDER_STATE,
            IDENTITY_CONTACT,
            EMAIL,
            SENT_EMAILS,
            LOGOUT
        ]
    ));
};

/// The number of a hypothetical feature of the next release, for tests.
#[cfg(any(test, feature = "kit"))]
pub const FUTURE_FEATURE: u16 = u16::MAX;
