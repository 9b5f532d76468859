//! Sending messages: each is accepted exactly once despite reconnects, and acknowledged when it is
//! safe.
//!
//! A message's identity is (room, account, mid). A known identity is answered with that message's
//! state and appends nothing. A second event for it can only come from a server that did not know
//! the first yet, and the store makes it an alias.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hasher as _};
use std::time::Duration;

use chatty_protocol::features::room::policy::{Door, RoomRules};

use super::acks::AckWaiter;
use super::attention::Draft;
use super::recent::{KnownMessage, MidLookup};
use crate::bugs::bug;
use crate::chat::features::timeline::{files, previews};
use crate::chat::sessions::delivery::message_updates::update_item;
use crate::chat::sessions::request::change_acks;
use crate::chat::sessions::request::disk_reads::ReadPurpose;
use crate::chat::sessions::request::inbox::RequestState;
use crate::chat::sessions::request::rate_limit::{NEW_CONVERSATION, ROOM_MENTION};
use crate::chat::sessions::request::refuse::{RequestRejection, busy, refusal};
use crate::chat::sessions::restrictions;
use crate::chat::state::{Naming, Refusal};
use crate::chat::{Chat, access};
use crate::node::Node;
use crate::store::is_before_cutoff;
use crate::text;
use crate::types::event::{Body, Direct, Identity, Msg, TrailingFields};
use crate::types::id::{EventId, Log, Mid, RequestId, RoomId, SessionId};
use crate::types::message::Extras;
use crate::types::message_style::Manner;
use crate::types::time::{Key, Now, Time};
use crate::types::translatable::Text;
use crate::wire::session::{
    ErrorReason, Item, Level, Line, Replicated, Send, Sent, Target, id_and_name, validate_text,
};

/// How long to wait for a message that was refused as busy, beyond its retry delay.
const RETRY_GRACE: Duration = Duration::from_secs(3);

/// The most message ids in one notice.
const NOTICES_MAX: usize = 4096;

impl RequestState {
    /// Reserves a busy-refused message's place in the order. Of several, the earliest goes first.
    pub(crate) fn await_retry(&mut self, now: Time, mid: Mid, rejection: &RequestRejection) {
        if rejection.code == ErrorReason::Busy
            && self.awaited.is_none_or(|(first, until)| mid <= first || until <= now)
        {
            let wait = Duration::from_millis(rejection.retry_ms.into());
            self.awaited = Some((mid, now + wait + RETRY_GRACE));
        }
    }

    /// Ends the wait for a message that has come back. Whatever becomes of it, later ones need not wait any more, unless it
    /// is refused as busy again.
    pub(crate) fn end_wait_for(&mut self, mid: Mid) {
        self.awaited.take_if(|(first, _)| *first == mid);
    }

    /// How many milliseconds a message must still wait for an earlier one, if any.
    fn waits_for_earlier(&self, now: Time, mid: Mid) -> Option<u32> {
        let (_, until) = self.awaited.filter(|(first, until)| *first < mid && now < *until)?;
        let wait = until.since(now).saturating_sub(RETRY_GRACE);
        Some(u32::try_from(wait.as_millis()).unwrap_or(u32::MAX))
    }
}

/// A request to send a message, with the room and the event body that it resolves to.
#[derive(Clone, Copy)]
struct ResolvedMessage<'a> {
    send: &'a Send,
    room: RoomId,
    body: &'a Body,
}

impl Chat {
    /// Handles a message. All checks come first, so a refused one changes nothing.
    pub(crate) fn send_request(
        &mut self,
        node: &mut Node,
        now: Now,
        id: SessionId,
        send: Send,
        extras: Extras,
    ) {
        if let Err(rejection) = self.accept(node, now, id, &send, &extras) {
            self.refuse_message(node, now, id, send.mid, rejection);
        }
    }

    /// Refuses a message. One that will be retried keeps its place: later ones already in flight
    /// are also refused until it returns or its sender must have given up.
    pub(crate) fn refuse_message(
        &mut self,
        node: &mut Node,
        now: Now,
        id: SessionId,
        mid: Mid,
        rejection: RequestRejection,
    ) {
        if let Some(session) = self.sessions.all.get_mut(&id) {
            session.requests.await_retry(now.time, mid, &rejection);
        }
        self.refuse(node, id, rejection);
    }

    fn accept(
        &mut self,
        node: &mut Node,
        now: Now,
        id: SessionId,
        send: &Send,
        extras: &Extras,
    ) -> Result<(), RequestRejection> {
        let request = send.request;
        let invalid = |reason: Text| refusal(request, ErrorReason::Invalid, reason);
        validate_text(&send.text).map_err(invalid)?;
        Self::check_writable(node, request)?;
        if self.sessions.acks.is_full() {
            return Err(busy(request, "too many messages are waiting for other servers", 1000));
        }

        let Some(session) = self.sessions.all.get(&id) else { return Ok(()) };
        let account = session.account;
        let (room, body) = self.address(node, now, id, send)?;
        if let Err(rejection) = self.check_retained(request, room, send.mid) {
            // A user who must not know of the room does not learn its retention cutoff.
            if let Some(name) = send.to.room_name()
                && RoomRules::of(&self.state, room).door == Door::Invited
            {
                self.authorize_send(node, now, id, request, room, name)?;
            }
            return Err(rejection);
        }

        let identity = Identity { room, account, mid: send.mid };
        let message = ResolvedMessage { send, room, body: &body };
        match self.sessions.recent.mids.lookup(&identity) {
            MidLookup::KnownMessage(known) => self.answer_known(node, now, id, message, known),
            MidLookup::New => self.append_message(node, now, id, message, extras),
            MidLookup::TooOld => {
                let reason = ReadPurpose::Message(send.clone(), extras.clone());
                let query = self.message_query(identity, &send.to);
                self.sessions.read(node, id, reason, query);
                Ok(())
            }
        }
    }

    /// Resumes a message after it was looked up on disk.
    pub(crate) fn send_looked_up(
        &mut self,
        node: &mut Node,
        now: Now,
        id: SessionId,
        send: &Send,
        extras: &Extras,
        found: Option<Line>,
    ) {
        let Some(account) = self.sessions.all.get(&id).map(|s| s.account) else { return };
        let result = self.address(node, now, id, send).and_then(|(room, body)| {
            let found = found.map(|entry| {
                if entry.event.is_update() && self.sessions.takes_message_updates(id) {
                    self.deliver_answer(node, vec![id], update_item(&entry));
                }
                // The original text of an edited or deleted message cannot be compared.
                let is_edited = entry.event.details().annotations.is_some_and(|a| a.edit.is_some());
                let original = entry.event.body().filter(|_| !is_edited);
                let content = content_hash(original.as_ref().unwrap_or(&body));
                (entry.event.room, KnownMessage { key: entry.key(), content })
            });

            // Another session of the account may have sent it during the read.
            let identity = Identity { room, account, mid: send.mid };
            let known = found.or_else(|| match self.sessions.recent.mids.lookup(&identity) {
                MidLookup::KnownMessage(known) => Some((room, known)),
                MidLookup::New | MidLookup::TooOld => None,
            });
            let message = ResolvedMessage { send, room, body: &body };
            match known {
                Some((room, known)) => {
                    self.answer_known(node, now, id, ResolvedMessage { room, ..message }, known)
                }
                None => {
                    // The state of the disk and the clock may also have changed.
                    Self::check_writable(node, send.request)?;
                    self.append_message(node, now, id, message, extras)
                }
            }
        });

        if let Err(rejection) = result {
            self.refuse_message(node, now, id, send.mid, rejection);
        }
    }

    /// Refuses a message whose ID predates the room's retention cutoff. It would be erased
    /// immediately, and may be a duplicate.
    fn check_retained(
        &self,
        request: RequestId,
        room: RoomId,
        mid: Mid,
    ) -> Result<(), RequestRejection> {
        if !is_before_cutoff(mid, self.state.cutoff_ms(room)) || bug!(FloorOnStamp) {
            return Ok(()); // a current timestamp is after every retention cutoff
        }
        let reason =
            text!("message-too-old", "the message is older than this room's retention limit");
        Err(refusal(request, ErrorReason::Expired, reason))
    }

    /// A message's room and body.
    fn address(
        &mut self,
        node: &Node,
        now: Now,
        id: SessionId,
        send: &Send,
    ) -> Result<(RoomId, Body), RequestRejection> {
        let request = send.request;
        let account = self.sessions.account(id);
        let nick = self.nick_of(account);
        let text = send.text.clone();
        let to = match &send.to {
            Target::Room(room_ref) => {
                let room = self.resolve_message_room(node, now, id, send.mid, room_ref);
                let room = room.map_err(|(code, reason)| refusal(request, code, reason))?;
                return Ok((room, Body::Msg(Msg { nick, text })));
            }
            Target::Account(to) => *to,
            Target::Nick(to) => self.state.account_for(account, to).ok_or_else(|| {
                refusal(
                    request,
                    ErrorReason::NoSuchPerson,
                    text!("no-such-user", "no user is named {nick:?}", nick = to),
                )
            })?,
        };

        // A message that was accepted before its recipient was deleted can still be retried.
        let is_unknown = self.state.wanted_nick(to).is_none() && !self.state.is_account_deleted(to);
        if is_unknown || self.state.hides_user(account, to) {
            return Err(refusal(
                request,
                ErrorReason::NoSuchPerson,
                text!("no-such-account", "there is no such account"),
            ));
        }

        let body = Body::Direct(Direct { nick, to, to_nick: self.nick_of(to), text });
        Ok((RoomId::direct(account, to), body))
    }

    fn append_message(
        &mut self,
        node: &mut Node,
        now: Now,
        id: SessionId,
        message: ResolvedMessage<'_>,
        extras: &Extras,
    ) -> Result<(), RequestRejection> {
        let ResolvedMessage { send, room, body } = message;
        let request = send.request;
        let refused = |(code, reason): Refusal| refusal(request, code, reason);
        if send.mid.unix_ms() > node.latest_id_ms(now) {
            let reason = "the message id's time is in the future: use the server's clock";
            return Err(refusal(request, ErrorReason::BadMid, reason));
        }

        if extras.reply.is_some_and(|reply| reply.root.mid.unix_ms() > node.latest_id_ms(now)) {
            return Err(refusal(
                request,
                ErrorReason::Invalid,
                "the replied-to message's id is in the future",
            ));
        }

        let to = if let Body::Direct(direct) = body {
            self.permit_direct(self.sessions.account(id), direct.to).map_err(refused)?
        } else {
            let Target::Room(room_ref) = &send.to else {
                return Err(refused(access::no_such_room_id()));
            };

            let (by_id, name) = id_and_name(room_ref);
            if by_id.is_none() {
                let account = self.sessions.account(id);
                access::check_unambiguous(&self.state, account, name, room).map_err(refused)?;
            }

            // A removed user cannot post anything new. A retry of an earlier message still
            // succeeds.
            let permit = self.authorize_send(node, now, id, request, room, name)?;
            self.check_can_create(node, now, id, room, name, Naming::Implicit).map_err(refused)?;
            permit
        };

        if let Some(file) = &extras.file {
            files::check_limits(
                node,
                self.sessions.account(id),
                files::stranded(self, node, now, self.sessions.account(id)),
                file.size,
                file.stored_bytes(),
            )
            .map_err(refused)?;
        }
        let author = self.sessions.account(id);
        let mut extras = Cow::Borrowed(extras);

        // Beyond the limit, an ordinary message is better than a lost alert.
        if extras.is_urgent
            && author.is_app()
            && self.sessions.rates.check_urgent(now.time, author).is_err()
        {
            extras.to_mut().is_urgent = false;
        }

        let extras = &*extras;
        let draft = Draft { to, author, body, extras };
        let (mentions, attention) = draft.resolve(self, node, now).map_err(refused)?;
        if extras.is_urgent {
            // `Busy` would hold back the sender's later messages.
            self.sessions.rates.check_urgent(now.time, draft.author).map_err(|ms| {
                let reason = text!("urgent-throttled", "you have sent too many urgent messages; wait {seconds} s, or send it as an ordinary one", seconds = ms.div_ceil(1000));
                refusal(request, ErrorReason::Full, reason)
            })?;
        }

        let begins = matches!(body, Body::Direct(_)) && !self.state.has_direct(room);
        if begins {
            self.check_conversation_limit(node, id, room).map_err(refused)?;
            self.sessions.charge_extra(now, id, NEW_CONVERSATION);
        }

        let room_rate = node.config.limits.room_rate;
        let Some(session) = self.sessions.all.get(&id) else { return Ok(()) };
        let account = session.account;
        let seen = session.causal.seen;
        if let Some(wait) = session.requests.waits_for_earlier(now.time, send.mid) {
            return Err(busy(request, "an earlier message of yours must be sent first", wait));
        }

        let rate = self.sessions.rates.room(now.time, room, room_rate);
        rate.take(now.time, 1).map_err(|ms| {
            busy(request, text!("room-busy", "this room is receiving too many messages"), ms)
        })?;
        if !extras.is_empty() {
            self.begin_using_annotations(node, now, account).map_err(refused)?;
        }
        if let Some(name) = send.to.room_name() {
            self.create_room(node, now, id, room, name, None).map_err(refused)?;
        }
        if attention.room_mention.is_some() {
            self.sessions.charge_extra(now, id, ROOM_MENTION);
        }

        let in_room = matches!(body, Body::Msg(_)).then_some(room);
        let access = self.withheld.newest_changes(&self.state, node, in_room);
        let manner = if extras.is_literal { Manner::Said } else { manner_of(body) };
        let trailing_fields = TrailingFields { mentions, access, manner };
        let bytes = draft.encode(self, node, now, &trailing_fields, attention).map_err(refused)?;
        let key = node
            .append_kind(now, seen, (room, account, send.mid), (body.kind(), bytes))
            .map_err(|reason| refusal(request, ErrorReason::Invalid, reason))?;
        self.withheld.record_own(node, key.seq, trailing_fields.access);
        if extras.is_urgent {
            self.sessions.rates.count_urgent(now.time, account);
        }
        if let Some(file) = &extras.file {
            node.broadcast.files.reserve(key.seq, account, file.stored_bytes());
        }
        if begins {
            self.sessions.rates.conversations_started.entry(account).or_default().insert(room);
        }

        let identity = Identity { room, account, mid: send.mid };
        self.sessions.recent.mids.record(identity, key, || content_hash(body));
        previews::request(self, node, identity, &send.text, send.mid);
        if let Some(session) = self.sessions.all.get_mut(&id) {
            session.causal.barrier = key.seq;
        }
        self.wait_for(node, now, id, send, room, key);
        Ok(())
    }

    /// Checks that this session can start a direct conversation. The total counts only persisted
    /// ones, so a few concurrent extras may pass. The per-account limit counts only those that the
    /// account started, so that others cannot use it up by writing to them.
    pub(crate) fn check_conversation_limit(
        &self,
        node: &Node,
        id: SessionId,
        room: RoomId,
    ) -> Result<(), Refusal> {
        let limits = &node.config.limits;
        let full = |reason: Text| Err((ErrorReason::Full, reason));
        let max = limits.conversations;
        if self.state.conversations() >= max {
            return full(text!(
                "limit-conversations",
                "the cluster has reached the limit of {max} conversations; the server operator can raise the limit",
                max
            ));
        }

        let max = limits.conversations_each;
        let account = self.sessions.all.get(&id).map(|session| session.account);
        let begun =
            account.and_then(|account| self.sessions.rates.conversations_started.get(&account));
        if begun.is_some_and(|begun| begun.len() >= max && !begun.contains(&room)) {
            let reason = text!(
                "limit-own-conversations",
                "you have reached the limit of {max} conversations started on this server; the server operator can raise the limit",
                max
            );
            return full(reason);
        }
        Ok(())
    }

    fn answer_known(
        &mut self,
        node: &mut Node,
        now: Now,
        id: SessionId,
        message: ResolvedMessage<'_>,
        known: KnownMessage,
    ) -> Result<(), RequestRejection> {
        let ResolvedMessage { send, room, body } = message;
        if known.content != content_hash(body) {
            let reason = "another message was already sent with this id";
            return Err(refusal(send.request, ErrorReason::Conflict, reason));
        }

        self.wait_for(node, now, id, send, room, known.key);
        let event = known.key.event();
        if node.broadcast.durable().covers(event) {
            self.answer_stored(node, event);
        }
        Ok(())
    }

    fn wait_for(
        &mut self,
        node: &mut Node,
        now: Now,
        id: SessionId,
        send: &Send,
        room: RoomId,
        key: Key,
    ) {
        let waiter = AckWaiter {
            session: id,
            request: send.request,
            mid: send.mid,
            room,
            key,
            answer_at: Some(send.level),
            late: false,
            deadline: node.ack_deadline(now.time),
        };
        self.sessions.acks.wait(key.event(), waiter);
    }

    /// Acknowledges the messages and changes that have become safe.
    pub(crate) fn check_acks(&mut self, node: &mut Node, now: Now) {
        change_acks::poll(self, node, now);
        restrictions::end_replicated(self, node);
        for log in self.sessions.acks.logs() {
            self.answer_replicated(node, log);
            let durable = node.broadcast.durable().upto(log);
            for seq in self.sessions.acks.stored(log, durable) {
                self.answer_stored(node, EventId { log, seq });
            }
        }

        for event in self.sessions.acks.expire(now.time) {
            if node.broadcast.durable().covers(event) {
                self.answer_stored(node, event);
            }
        }
    }

    /// Sends the final acknowledgement for everything in a log that is on a majority of disks.
    fn answer_replicated(&mut self, node: &mut Node, log: Log) {
        // Only up to what was delivered here. An acknowledgement implies everything before it in
        // the log, so it must not overtake entries that wait for a slow disk.
        let upto = node.broadcast.replicated_upto(log).min(node.broadcast.durable().upto(log));

        // A message that no server would show is not safe yet.
        let upto = if log == node.own_log() {
            self.withheld.replicated_with_dependencies(node, upto)
        } else {
            upto
        };

        let mut notices: BTreeMap<SessionId, Vec<(Mid, u16)>> = BTreeMap::new();
        for (seq, waiters) in self.sessions.acks.replicated(log, upto) {
            let replicas = self.replicas(node, EventId { log, seq });
            for waiter in waiters {
                match waiter.answer_at {
                    Some(_) => self.answer_sent(node, &waiter, Level::Replicated, replicas),
                    None => {
                        notices.entry(waiter.session).or_default().push((waiter.mid, replicas));
                    }
                }
            }
        }

        for (session, mids) in notices {
            for mids in mids.chunks(NOTICES_MAX) {
                let mids = mids.to_vec();
                self.deliver_proof(node, session, Item::Replicated(Replicated { mids }));
            }
        }
    }

    /// Acknowledges a locally stored event to waiters that asked for no more, or have timed out.
    fn answer_stored(&mut self, node: &mut Node, event: EventId) {
        // This server's disk has it, even if the server has no vote and so isn't counted.
        let replicas = self.replicas(node, event).max(1);
        for waiter in self.sessions.acks.take_stored_acks(event) {
            self.answer_sent(node, &waiter, Level::Stored, replicas);
        }
    }

    fn answer_sent(&mut self, node: &mut Node, waiter: &AckWaiter, level: Level, replicas: u16) {
        let AckWaiter { session, request, mid, room, key, .. } = *waiter;
        let account = self.sessions.all.get(&session).map(|session| session.account);
        let to = account.and_then(|account| self.state.direct_with(room, account));
        let sent = Sent { request, mid, room, key, level, replicas, to };
        self.deliver_proof(node, session, Item::Sent(sent));
    }

    fn replicas(&self, node: &Node, event: EventId) -> u16 {
        u16::try_from(node.broadcast.replicas(event)).unwrap_or(u16::MAX)
    }
}

/// The manner of a message, such as an action.
pub(super) fn manner_of(body: &Body) -> Manner {
    match body {
        Body::Msg(Msg { text, .. }) | Body::Direct(Direct { text, .. }) => Manner::of(text).0,
        _ => Manner::Said,
    }
}

/// An eight-byte hash of a message's text, without the names that may change between retries. It is
/// compared only on this server, and only within one account.
pub(crate) fn content_hash(body: &Body) -> u64 {
    let text = match body {
        Body::Msg(msg) => &msg.text,
        Body::Direct(direct) => &direct.text,
        _ => return 0,
    };
    let mut hasher = DefaultHasher::new();
    hasher.write(text.as_bytes());
    hasher.finish()
}
