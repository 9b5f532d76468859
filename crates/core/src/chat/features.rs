//! The handlers of the requests that [`chatty_protocol::features`] declares, in files of the same names.
//!
//! A handler declares who may send the request and what it costs, writes its registers and responds. It reaches the rest of
//! the server only through its `RequestContext`. Once a change is on a server's disk, `changed` applies its effects there,
//! only through its `CommitContext`.
//!
//! Messages and requests about the session or server (attach, ping) are not features: `chat/sessions` handles them.
//!
//! `docs/internals/adding-a-feature.md` walks through an example.

pub mod admin;
pub mod apps;
pub mod call;
pub mod members;
pub mod moderation;
pub mod account;
pub mod profiles;
pub mod room;
pub mod timeline;
pub(crate) mod capacity;
pub mod durability;
pub mod invite;
pub mod majority;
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

#[doc(hidden)]
pub use chatty_protocol::features::FeatureUpdate as Tell;
pub use chatty_protocol::features::{AlsoAnsweredBy, Query, Response};
pub use chatty_protocol::features::{
    Close, Effect, Feature, FeatureUpdate, History, Keep, Kick, LegacyRequest, ListRooms, Mark,
    Nick, Numbered, Open, Role, Topic, TopicLine, Who, refusal_detail, text_code,
};
pub(crate) use chatty_protocol::features::{effect, fixed_texts, request_id, unread};
use serde::de::DeserializeOwned;

pub(crate) use super::sessions::context::{CommitContext, RequestContext};
pub(crate) use super::state::Refusal;
use crate::chat::gate::{Access, Handler};
#[cfg(any(test, feature = "kit"))]
pub use crate::chat::registers::FUTURE_FEATURE;
use crate::chat::registers::RegisterKind;
pub use crate::chat::registers::SINCE;
use crate::chat::{Chat, registers as kinds};

use crate::types::event;
use crate::types::id::{AccountId, RoomId};
use crate::wire::session::{NICK_CHARS_MAX, ROOM_CHARS_MAX, RawRequest, RawUpdate, Request};
use crate::wire::{DecodeError, Raw, Wire};

// Generates the dispatch for the protocol's list of numbered requests.
macro_rules! dispatch {
    ($($request:ty),*) => {
        /// Decodes a numbered request into its handler. Returns `None` if this version cannot decode it.
        fn numbered_handler(request: &RawRequest) -> Option<Box<dyn Handler>> {
            match request.number {
                $(<$request>::NUMBER => decode_handler::<$request>(&request.what),)*
                _ => None,
            }
        }

        #[cfg(test)]
        const DECLARED_NUMBERS: &[u16] = &[$(<$request>::NUMBER),*];
    };
}
chatty_protocol::with_requests!(dispatch);

// Generates the dispatch for the first release's requests, each of which has its own variant of `Request`. Some of them
// also have a number.
macro_rules! dispatch_legacy {
    ($($kind:ident $(or $number:literal)? => $request:ty,)*) => {
        /// Decodes a request into its feature's handler. Returns `None` for session requests and
        /// those this version cannot decode.
        pub(crate) fn feature(request: &Request) -> Option<Box<dyn Handler>> {
            match request {
                $(Request::$kind(Raw(body)) => decode_handler::<$request>(body),)*
                Request::Feature(request) => match request.number {
                    $($($number => decode_handler::<$request>(&request.what),)?)*
                    _ => numbered_handler(request),
                },
                _ => None,
            }
        }

        /// All request numbers.
        #[cfg(test)]
        pub(crate) fn numbers() -> Vec<u16> {
            let mut numbers = [&[$($($number,)?)*], DECLARED_NUMBERS].concat();
            numbers.sort_unstable();
            numbers
        }
    };
}
chatty_protocol::with_legacy_requests!(dispatch_legacy);

/// Applies the effects of a committed change, and notifies the audiences that its kind of register declares.
fn changed(context: &mut CommitContext<'_>) {
    if matches!(context.change.feature, kinds::ROOM | kinds::ROOM_MODES | kinds::ARCHIVED) {
        room::defaults::room_changed(context);
    }

    match context.change.feature {
        kinds::SETTINGS => account::settings::changed(context),
        kinds::ROOM | kinds::IMPORTED_ROOM => room::policy::changed(context),
        kinds::BANS => moderation::ban::changed(context),
        kinds::REPORT => moderation::reports::changed(context),

        kinds::INVITED => moderation::admit::changed(context),
        kinds::ROOM_MODES | kinds::ROOM_MASKS => room::modes::changed(context),

        kinds::ACCOUNT | kinds::SECOND_FACTOR | kinds::PROVIDER_LINK => {
            account::register::changed(context)
        }
        kinds::PROVIDER_STATE => account::provider::expiry::changed(context),
        kinds::DEVICE => account::devices::changed(context),
        kinds::OWNER => admin::owner::changed(context),
        kinds::ADMINISTRATOR => admin::administrators::changed(context),
        kinds::EXTERNAL => admin::external::changed(context),
        kinds::USED => invite::used(context),
        kinds::SUSPENDED => admin::suspend::changed(context),
        kinds::CLUSTER_SETTING => admin::cluster_settings::changed(context),

        kinds::DELETED_ACCOUNT | kinds::ERASED_ACCOUNT => account::delete::changed(context),
        kinds::IMPORTED_MEMBERS => admin::identities::members_imported(context),
        kinds::IMPORTED_DIRECT => room::imported_direct::changed(context),
        kinds::ASSIGNMENT => admin::identities::assigned(context),
        kinds::PUSH_SUBSCRIPTION => context.add_push_subscriber(),
        kinds::NOTIFY_ALL => context.changed_push_settings(),
        kinds::PROFILE | kinds::PHOTO | kinds::CUSTOM_EMOJI | kinds::NOTIFICATIONS => {
            profiles::changed(context)
        }
        kinds::EMAIL => context.erase_superseded(),
        kinds::API_TOKEN => context.review_sessions(context.event.actor),
        _ => {}
    }

    context.erase_if_room_is_deleted();

    if let Some(kind) = RegisterKind::of(context.change.feature) {
        for audience in kind.notifies {
            context.notify(*audience);
        }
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
    Topic => room::topic::changed,
    // All others have numbers: see `chat/registers`.
    Change => changed,
}

/// The state sent to a room's subscribers, in order. A feature that adds to it needs an entry here,
/// and its register notifies the `Subscribers`.
pub(crate) fn room_updates(chat: &Chat, room: RoomId) -> Vec<RawUpdate> {
    let Chat { state, presence, away_statuses, .. } = chat;
    let mut updates = vec![
        members::member_list::members_update(room, state, presence, away_statuses).to_raw(),
        timeline::pins::pin_count(state, room).to_raw(),
    ];

    // A server that has not received the room yet does not know its name. A client that has it open
    // does.
    if state.name(room).is_some() {
        let details = room::policy::room_details(state, room, room::policy::RoomRelation::Open);
        updates.push(details.to_raw());
    }

    updates.extend(room::flags::subscriber_updates(state, room));
    push_update(&mut updates, admin::external::members(state, room));
    push_update(&mut updates, timeline::pins::pinned_messages(state, room));
    updates
}

/// The state that precedes a room in a member's conversation list, initially and when it has changed. A feature that
/// adds to it needs an entry here, and its register notifies the `Members`.
pub(crate) fn conversation_updates(
    chat: &Chat,
    room: RoomId,
    account: AccountId,
) -> Vec<RawUpdate> {
    let state = &chat.state;
    let mut updates: Vec<RawUpdate> = room::flags::member_updates(state, room).collect();
    push_update(&mut updates, room::group::group_members(state, room, account));
    push_update(&mut updates, room::imported_direct::imported_direct(state, room, account));
    push_update(&mut updates, room::add::added_by(state, room, account));

    let external_members = admin::external::members(state, room);
    push_update(&mut updates, external_members.filter(|members| members.count > 0));
    updates
}

/// The state sent to an account's followers besides its conversations. A feature that adds to it
/// needs an entry here, and its register notifies the `Author`.
pub(crate) fn account_updates(chat: &Chat, now_ms: u64, account: AccountId) -> Vec<RawUpdate> {
    let state = &chat.state;
    let is_internal = !state.is_external(account);

    let mut updates = vec![account::settings::settings_of(state, account).to_raw()];
    push_update(&mut updates, account::push::notify_all_rooms(state, account));
    push_update(&mut updates, account::ntfy::status(state, &chat.pushes, account));
    push_update(&mut updates, admin::identities::own_identities(state, account));
    push_update(&mut updates, account::notifications::stored_preferences(state, account));

    push_update(&mut updates, admin::administrators::administrator_status(state, account));
    if admin::owner::owner(state).is_some() || state.is_administrator(account) {
        updates.push(admin::chat_name::chat_info(state, account).to_raw());
    }
    if state.can_administer(account) {
        updates.push(admin::health::health_report(chat).to_raw());
    }

    push_update(&mut updates, account::favourites::favourites_of(state, account));
    push_update(&mut updates, admin::external::status(state, account));
    if is_internal {
        push_update(&mut updates, admin::external::guest_setting(state));
        push_update(&mut updates, room::defaults::default_rooms(state));
    }

    push_update(&mut updates, account::login::status::login_status_if_in_use(state, account));
    push_update(&mut updates, account::email::email_status(state, now_ms, account));
    push_update(&mut updates, chat.emails.refused_for(account));
    push_update(&mut updates, account::second_factor::wrong_codes(state, now_ms, account));

    push_update(&mut updates, timeline::files::file_setting(state));
    push_update(&mut updates, admin::offline::offline_policy(state));
    if is_internal {
        push_update(&mut updates, members::user_groups::names(state));
    }
    updates
}

/// Encodes an update and appends it, if there is one.
fn push_update(updates: &mut Vec<RawUpdate>, update: Option<impl FeatureUpdate>) {
    if let Some(update) = update {
        updates.push(update.to_raw());
    }
}

/// The server-side handler of a request.
pub(crate) trait FeatureHandler: Sized {
    /// Who may send it, and how it is recorded. The gate enforces this before either `execute` method runs.
    const ACCESS: Access<Self>;

    /// The tokens that it takes from the account's rate-limit bucket; see [`cost`].
    const COST: u64;

    /// Overridden if some requests of this type cost more or less than [`Self::COST`].
    fn cost(&self) -> u64 {
        Self::COST
    }

    /// Its text fields, which are validated before the request is queued.
    fn texts(&self) -> Vec<TextField<'_>> {
        Vec::new()
    }

    /// Whether the request is a list of fixed-size entries, whose number the handler limits itself. The size limit in
    /// bytes does not apply to such a request.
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

/// Decodes a request of type `R`. Returns `None` if the payload is malformed or has trailing bytes.
fn decode_handler<R: FeatureHandler + DeserializeOwned + 'static>(
    payload: &[u8],
) -> Option<Box<dyn Handler>> {
    let (handler, rest) = postcard::take_from_bytes::<R>(payload).ok()?;
    if !rest.is_empty() {
        return None;
    }
    Some(Box::new(handler))
}

/// Checks that a request's body matches its kind, which the wire layer cannot do for a [`Raw`]
/// body. Gateways call this after [`Wire::decode`]. Numbered requests always pass: they may come
/// from a newer client, and are refused when handled.
///
/// # Errors
/// [`DecodeError::Malformed`].
pub fn validate_body(request: Request) -> Result<Request, DecodeError> {
    let is_valid = match &request {
        Request::Feature(_) => true,
        // A request without a raw body was already decoded in full.
        request => unread(request).is_none() || feature(request).is_some(),
    };
    if is_valid { Ok(request) } else { Err(DecodeError::Malformed(request.kind())) }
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
/// with its suffix. A character takes up to 4 bytes.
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
    use crate::types::id::{Mid, Origin, RequestId};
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
        let update = RawUpdate { number: invite::InvitationIs::NUMBER, what: b"secret".to_vec() };
        assert_eq!(format!("{update:?}"), "RawUpdate(number 8, 6 bytes)");
    }

    /// One of each first-release request, with its kind and postcard-encoded body.
    fn released() -> [(Request, &'static [u8]); 11] {
        let request = RequestId(300);
        let room = || "tea".to_string();
        let nick = || "bob".to_string();
        let text = Some("milk".to_string());
        let reason = "spam".to_string();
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
        let request = RequestId(7);
        let mid = Mid::new(1);
        let newer = Request::Feature(RawRequest { request, mid, number: u16::MAX, what: vec![1] });
        assert_eq!(validate_body(newer.clone()), Ok(newer));
    }
}
