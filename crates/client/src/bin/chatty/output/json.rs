//! The JSON objects that `docs/integrate/scripts.md` documents. Fields are written in declaration order.

use std::time::Duration;

use chatty_client::sanitize::rfc3339;
use chatty_client::{
    Attachment, DetailedMessage, ErrorReason, Failure, Happening, Left, Level, MessageState,
    RoomMention, Target, What,
};
use chatty_protocol::event::Retention;
use chatty_protocol::session::{ClosedWhy, Participant, RoomClosed, RoomInfo};
use chatty_protocol::types::strings::hex;
use serde::Serialize;

use super::changes::ReactionObject;

/// A message, as `tail`, `history` and `join` show it.
#[derive(Serialize)]
pub struct MessageObject<'a> {
    /// `dm` for a direct message, `pinned` for a pinned message shown on joining. An ordinary room
    /// message has no type.
    #[serde(rename = "type", skip_serializing_if = "Option::is_none")]
    kind: Option<&'static str>,
    room: &'a str,
    mid: String,
    key: String,
    nick: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    to: Option<&'a str>,
    text: &'a str,
    time: String,
    late: bool,
    account: String,
    edited: Option<String>,
    reply_to: Option<String>,
    reactions: Vec<ReactionObject<'a>>,
    #[serde(flatten)]
    thread: Option<ThreadKeys>,
    #[serde(skip_serializing_if = "Option::is_none")]
    replies: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    file: Option<FileObject<'a>>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    bot: bool,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    imported: bool,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    thread_only: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    room_mention: Option<&'static str>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    urgent: bool,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    urgent_for: Vec<RecipientObject<'a>>,
    #[serde(flatten)]
    content: serde_json::Map<String, serde_json::Value>,
}

/// A user who must acknowledge an urgent message.
#[derive(Serialize)]
struct RecipientObject<'a> {
    nick: &'a str,
    account: String,
    acknowledged: bool,
    waiting: bool,
}

/// A message's file.
#[derive(Serialize)]
pub struct FileObject<'a> {
    name: &'a str,
    size: u64,
    #[serde(rename = "type")]
    media_type: &'a str,
    hash: String,
    width: Option<u32>,
    height: Option<u32>,
    caption: &'a str,
}

impl<'a> FileObject<'a> {
    pub fn new(file: &'a Attachment, caption: &'a str) -> Self {
        let (width, height) = file.dimensions.map(|size| (size.width, size.height)).unzip();
        let Attachment { name, size, media_type, hash, .. } = file;
        Self { name, size: *size, media_type, hash: hex::encode(hash), width, height, caption }
    }
}

/// The further keys of a reply.
#[derive(Serialize)]
struct ThreadKeys {
    reply_to_author: String,
    thread: String,
    thread_author: String,
}

impl<'a> MessageObject<'a> {
    /// As part of a timeline.
    pub fn of(message: &'a DetailedMessage) -> Self {
        let attention = &message.attention;
        let recipients = attention.urgent_for.iter().map(|(account, nick)| RecipientObject {
            nick,
            account: account.to_string(),
            acknowledged: message.is_acknowledged_by(*account),
            waiting: message.awaits(*account),
        });

        Self {
            kind: None,
            room: &message.room,
            mid: message.mid.to_string(),
            key: message.key.to_string(),
            nick: &message.nick,
            to: message.to.as_deref(),
            text: &message.text,
            time: rfc3339(message.time_ms),
            late: message.late,
            account: message.account.to_string(),
            edited: message.edited_ms.map(rfc3339),
            reply_to: message.reply.map(|reply| reply.parent.mid.to_string()),
            reactions: ReactionObject::list(&message.reactions),
            thread: message.reply.map(|reply| ThreadKeys {
                reply_to_author: reply.parent.author.to_string(),
                thread: reply.root.mid.to_string(),
                thread_author: reply.root.author.to_string(),
            }),
            replies: Some(message.replies).filter(|replies| *replies > 0),
            file: message.file.as_ref().map(|file| FileObject::new(file, message.caption())),
            bot: message.account.is_bot(),
            imported: message.account.is_imported(),
            thread_only: attention.is_thread_only,
            room_mention: attention
                .room_mention
                .map(|mention| if mention == RoomMention::Here { "here" } else { "channel" }),
            urgent: attention.is_urgent(),
            urgent_for: recipients.collect(),
            content: super::content::keys(message),
        }
    }

    /// As a pinned message.
    pub fn pinned(message: &'a DetailedMessage) -> Self {
        Self { kind: Some("pinned"), ..Self::of(message) }
    }

    /// Among the events of rooms, where a direct message has a type.
    pub fn followed(message: &'a DetailedMessage) -> Self {
        Self { kind: message.to.as_ref().map(|_| "dm"), ..Self::of(message) }
    }
}

/// Any event other than a message.
#[derive(Serialize)]
pub struct EventObject<'a> {
    #[serde(rename = "type")]
    kind: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    room: Option<&'a str>,
    key: String,
    nick: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    target: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    reason: Option<&'a str>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    banned: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    topic: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    rank: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    before: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    keep: Option<RetentionObject>,
    time: String,
    late: bool,
}

/// A retention policy. 0 means no limit.
#[derive(Serialize)]
pub struct RetentionObject {
    seconds: u64,
    messages: u64,
}

impl From<Retention> for RetentionObject {
    fn from(retention: Retention) -> Self {
        Self { seconds: retention.age_ms / 1000, messages: retention.messages }
    }
}

impl<'a> EventObject<'a> {
    pub fn of(room_event: &'a Happening, banned: bool) -> Self {
        let mut object = Self {
            kind: "join",
            room: room_event.room.as_deref(),
            key: room_event.key.to_string(),
            nick: &room_event.nick,
            target: None,
            reason: None,
            banned,
            topic: None,
            rank: None,
            before: None,
            keep: None,
            time: rfc3339(room_event.time_ms),
            late: room_event.late,
        };

        match &room_event.what {
            What::Joined => {}
            What::Left => object.kind = "leave",
            What::Kicked { nick, reason, .. } => {
                object.kind = "kick";
                object.target = Some(nick);
                object.reason = Some(reason);
            }
            What::Role { nick, rank } => {
                object.kind = "role";
                object.target = Some(nick);
                object.rank = Some(rank.to_string());
            }
            What::Topic(topic) => {
                object.kind = "topic";
                object.topic = Some(topic);
            }
            What::Kept(keep) => {
                object.kind = "keep";
                object.keep = Some((*keep).into());
            }
            What::Created => object.kind = "create",
            What::Renamed { before } => {
                object.kind = "nick";
                object.before = Some(before);
            }
        }
        object
    }
}

/// This session was removed from a room.
#[derive(Serialize)]
pub struct ClosedObject<'a> {
    #[serde(rename = "type")]
    kind: &'static str,
    room: &'a str,
    why: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    by: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    reason: Option<&'a str>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    banned: bool,
}

impl<'a> ClosedObject<'a> {
    pub fn of(closed: &'a RoomClosed, banned: bool) -> Self {
        let (code, by, reason) = match &closed.why {
            ClosedWhy::Kicked { by, reason } => {
                ("kicked", Some(by.as_str()), Some(reason.as_str()))
            }
            ClosedWhy::Left => ("left", None, None),
        };
        Self { kind: "closed", room: &closed.name, why: code, by, reason, banned }
    }
}

/// The state of a message that was sent.
#[derive(Serialize)]
pub struct Receipt {
    line: u64,
    #[serde(flatten)]
    state: DeliveryState,
}

impl Receipt {
    pub fn of(message: u64, state: &MessageState) -> Self {
        Self { line: message, state: DeliveryState::of(state) }
    }
}

/// How durable a message is.
#[derive(Serialize)]
struct DeliveryState {
    mid: String,
    level: &'static str,
    replicas: u16,
    server: String,
    ms: f64,
}

impl DeliveryState {
    fn of(state: &MessageState) -> Self {
        let level = match state.level {
            Level::Stored => "stored",
            Level::Replicated => "replicated",
        };
        Self {
            mid: state.mid.to_string(),
            level,
            replicas: state.replicas,
            server: state.server.to_string(),
            ms: milliseconds(state.elapsed),
        }
    }
}

/// A duration in milliseconds, with three decimals.
pub fn milliseconds(duration: Duration) -> f64 {
    (duration.as_secs_f64() * 1e6).round() / 1e3
}

/// An input line of `send` that failed.
#[derive(Serialize)]
pub struct RefusedObject<'a> {
    #[serde(rename = "type")]
    kind: &'static str,
    pub line: u64,
    pub reason: &'a str,
    /// The message may have been posted anyway.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    unsure: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    why: Option<&'static str>,
}

impl<'a> RefusedObject<'a> {
    pub fn new(line: u64, reason: &'a str, unsure: bool, code: Option<ErrorReason>) -> Self {
        Self { kind: "refused", line, reason, unsure, why: code.map(ErrorReason::word) }
    }
}

/// Reports that the input lines up to this one are persisted in the outbox.
#[derive(Serialize)]
pub struct PersistedObject {
    #[serde(rename = "type")]
    kind: &'static str,
    upto: u64,
}

impl PersistedObject {
    pub const fn new(upto: u64) -> Self {
        Self { kind: "kept", upto }
    }
}

/// The outcome of a message that an earlier run left in the outbox.
#[derive(Serialize)]
pub struct RestoredObject<'a> {
    #[serde(rename = "type")]
    kind: &'static str,
    room: String,
    text: &'a str,
    #[serde(flatten)]
    state: Option<DeliveryState>,
    #[serde(skip_serializing_if = "Option::is_none")]
    reason: Option<String>,
    /// The message may have been posted anyway.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    unsure: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    why: Option<&'static str>,
}

impl<'a> RestoredObject<'a> {
    pub fn of(left: &'a Left, state: &MessageState) -> Self {
        let state = Some(DeliveryState::of(state));
        let room = target_name(&left.to);
        let text = &left.text;
        Self { kind: "resent", room, text, state, reason: None, unsure: false, why: None }
    }

    pub fn refused(left: &'a Left, failure: &Failure, code: Option<ErrorReason>) -> Self {
        let reason = Some(failure.to_string());
        let unsure = !failure.is_certain();
        let room = target_name(&left.to);
        let text = &left.text;
        let code = code.map(ErrorReason::word);
        Self { kind: "refused", room, text, state: None, reason, unsure, why: code }
    }
}

/// Formats a recipient for the `room` field of a message.
pub fn target_name(to: &Target) -> String {
    match to {
        Target::Room(room) => room.clone(),
        Target::Nick(nick) => format!("@{nick}"),
        Target::Account(account) => format!("@{account}"),
    }
}

/// A room in the list of rooms.
#[derive(Serialize)]
pub struct RoomObject<'a> {
    room: &'a str,
    topic: &'a str,
    participants: u32,
    messages: u64,
}

impl<'a> RoomObject<'a> {
    pub fn of(room: &'a RoomInfo) -> Self {
        let RoomInfo { name, topic, participants, messages, .. } = room;
        Self { room: name, topic, participants: *participants, messages: *messages }
    }
}

/// A participant of a room.
#[derive(Serialize)]
pub struct ParticipantObject<'a> {
    room: &'a str,
    nick: &'a str,
    account: String,
    rank: String,
    member: bool,
    servers: Vec<&'a str>,
    away: bool,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    external: bool,
}

impl<'a> ParticipantObject<'a> {
    pub fn of(room: &'a str, person: &'a Participant, external: bool) -> Self {
        Self {
            room,
            nick: &person.nick,
            account: person.account.to_string(),
            rank: person.rank.to_string(),
            member: person.member,
            servers: person.servers.iter().map(|slot| slot.as_str()).collect(),
            away: person.servers.is_empty(),
            external,
        }
    }
}

/// The confirmation of a command that has no other result.
#[derive(Default, Serialize)]
pub struct DoneObject<'a> {
    #[serde(rename = "type")]
    pub kind: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub room: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub mid: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub nick: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub before: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub taken: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rank: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub topic: Option<&'a str>,
    /// When the topic was set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub time: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub keep: Option<RetentionObject>,
    /// The duration. 0 means permanent.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub seconds: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub door: Option<&'static str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub listing: Option<&'static str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub writers: Option<&'static str>,
}

#[cfg(test)]
mod tests {
    use super::*;
    use chatty_protocol::event::{Body, Event, Msg};
    use chatty_protocol::id::{AccountId, Mid, Origin, RoomId};
    use chatty_protocol::session::Line;
    use chatty_protocol::time::Hlc;

    fn message() -> DetailedMessage {
        let body = Body::Msg(Msg { nick: "ann".into(), text: "hi\u{1b}".into() }).encode();
        let room = RoomId::public("lobby");
        let actor = AccountId::new(4);
        let mid = Mid::new(1);
        let hlc = Hlc::at_ms(1);
        let kind = Msg::KIND;
        let event = Event { seq: 3, hlc, wall_ms: 1000, room, actor, mid, kind, body };
        let message = Line { origin: Origin::new(2), event: event.into() };
        DetailedMessage::of(&message, false, Some("lobby"), actor).unwrap()
    }

    #[test]
    fn refusal_includes_reason_code_and_uncertainty() {
        let written = |unsure, code| {
            chatty_client::sanitize::json(&RefusedObject::new(8, "out", unsure, code)).unwrap()
        };
        let banned = r#"{"type":"refused","line":8,"reason":"out","why":"banned"}"#;
        assert_eq!(written(false, Some(ErrorReason::Banned)), banned);
        let unsure = r#"{"type":"refused","line":8,"reason":"out","unsure":true}"#;
        assert_eq!(written(true, None), unsure);
    }

    #[test]
    fn a_message_has_the_promised_keys_in_their_order() {
        let written = chatty_client::sanitize::json(&MessageObject::of(&message())).unwrap();
        assert_eq!(
            written,
            r#"{"room":"lobby","mid":"00000000-0000-0000-0000-000000000001","key":"000000000001000000000000000000000000000000000002-0000000000000003","nick":"ann","text":"hi\u001b","time":"1970-01-01T00:00:01.000Z","late":false,"account":"00000000-0000-0000-0000-000000000004","edited":null,"reply_to":null,"reactions":[]}"#
        );
    }

    #[test]
    fn webhooks_and_imported_users_are_flagged_after_the_other_keys() {
        for (account, end) in [
            (AccountId::of_webhook(7), r#""reactions":[],"bot":true}"#),
            (AccountId::imported("slack", "U1"), r#""reactions":[],"imported":true}"#),
        ] {
            let mut message = message();
            message.message.account = account;
            let written = chatty_client::sanitize::json(&MessageObject::of(&message)).unwrap();
            assert!(written.ends_with(end), "{written}");
        }
    }

    #[test]
    fn everything_but_room_messages_has_a_type() {
        let mut direct = message();
        direct.message.to = Some("bob".into());
        direct.message.room = "@bob".into();
        let written = chatty_client::sanitize::json(&MessageObject::followed(&direct)).unwrap();
        assert!(written.starts_with(r#"{"type":"dm","room":"@bob""#), "{written}");
        let account = AccountId::new(5);
        let kicked = What::Kicked { account, nick: "bob".into(), reason: "enough".into() };
        let room_event = Happening {
            room: Some("lobby".into()),
            key: message().key,
            account: AccountId::new(4),
            nick: "ann".into(),
            time_ms: 0,
            late: false,
            what: kicked,
        };
        let written = chatty_client::sanitize::json(&EventObject::of(&room_event, false)).unwrap();
        assert!(written.starts_with(r#"{"type":"kick","room":"lobby""#), "{written}");
        assert!(written.contains(r#""target":"bob","reason":"enough""#), "{written}");
    }
}
