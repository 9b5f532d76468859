//! One request being carried out: who asks, and all that a feature may do about it. What belongs to one subject stands
//! with that: taking a name in `claims.rs`, making a room in `making.rs`.

use serde::Serialize;

use super::coming::Kicking;
use super::lists::{Piece, pieces};
use super::owed::Answer;
use super::reads::Reading;
use crate::chat::Chat;
use crate::chat::access::{self, Deed, Denied, Left, Out};
use crate::chat::features::{Open, Refusal};
use crate::chat::presence::Presence;
use crate::chat::retention::write_floor;
use crate::chat::rooms::Rooms;
use crate::chat::rooms::bans::Barred;
use crate::node::Node;
use crate::store::Query;
use crate::store::register::RegisterKey;
use crate::types::event::{Body, Encoded, Identity, Join, Kick, Merge};
use crate::types::id::{AccountId, EventId, Mid, RequestId, RoomId, SessionId, Slot};
use crate::types::time::{Hlc, Key, Now};
use crate::wire::session::{Item, Mode, Plain, Request, Why, id_and_name};

/// How many lines a room shows first when a feature's request opened it: a page.
const LINES: u32 = 50;

/// See the module.
pub(crate) struct Turn<'a> {
    pub(super) chat: &'a mut Chat,
    pub(super) node: &'a mut Node,
    pub(super) now: Now,
    /// Whose request it is.
    pub(super) id: SessionId,
    /// Which of his requests.
    pub(super) request: RequestId,
    /// The asker's name for a change.
    pub(super) mid: Option<Mid>,
    /// All of the request: it is carried out once more when the disk has answered.
    pub(super) whole: &'a Request,
    /// See [`Self::look_for`].
    pub(super) sought: Sought,
}

/// Whether the line that a request is about is there, and kept.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Sought {
    /// Only the disk knows.
    Unknown,
    /// It is.
    There,
    /// It is not.
    Missing,
}

impl Turn<'_> {
    /// The rooms and people as they are on this server's disk.
    pub(crate) const fn rooms(&self) -> &Rooms {
        &self.chat.rooms
    }

    /// Who is where.
    pub(crate) const fn presence(&self) -> &Presence {
        &self.chat.presence
    }

    /// Who asks.
    pub(crate) fn account(&self) -> AccountId {
        self.chat.sessions.account(self.id)
    }

    /// The name of who asks.
    pub(crate) fn nick(&self) -> String {
        self.nick_of(self.account())
    }

    /// The name somebody goes by.
    pub(crate) fn nick_of(&self, account: AccountId) -> String {
        self.chat.nick_of(account)
    }

    /// Who goes by a name.
    pub(crate) fn person(&self, nick: &str) -> Result<AccountId, Refusal> {
        let nobody = || (Why::NoSuchPerson, format!("no user is named {nick:?}"));
        self.rooms().account(nick).ok_or_else(nobody)
    }

    /// The room that a name means, whether it exists or not.
    pub(crate) fn room_of(&mut self, name: &str) -> Result<RoomId, Refusal> {
        self.chat.room_of(self.node, self.id, name)
    }

    /// The room that a request means, and its name there.
    fn meant<'a>(&mut self, said: &'a str) -> Result<(RoomId, &'a str), Refusal> {
        self.chat.room_meant(self.node, self.id, said)
    }

    /// The room that a request means, if the asker may know of it.
    pub(crate) fn room(&mut self, said: &str) -> Result<RoomId, Refusal> {
        let (room, name) = self.meant(said)?;
        let is_by_name = name == said;
        let unknown = || if is_by_name { access::unknown(name) } else { access::nowhere() };
        self.rooms().name(room).ok_or_else(unknown)?;
        self.judge(room, Deed::Find).map_err(|denied| match denied {
            Denied::Unknown => unknown(),
            denied => denied.words(name, Deed::Find),
        })?;
        Ok(room)
    }

    /// The room that a request means, whether it exists or not, to read in it. If the asker may not know of it, this is
    /// a room where nothing is, the same as when there is none.
    pub(crate) fn room_to_read(&mut self, said: &str) -> Result<RoomId, Refusal> {
        let (room, name) = self.meant(said)?;
        match self.judge(room, Deed::Read) {
            Ok(()) => Ok(room),
            Err(Denied::Unknown) => Ok(RoomId::new(0)),
            Err(denied) => Err(denied.words(name, Deed::Read)),
        }
    }

    /// The name of a room that exists.
    pub(crate) fn name_of(&self, room: RoomId) -> Result<String, Refusal> {
        self.rooms().name(room).map(str::to_string).ok_or_else(access::nowhere)
    }

    /// Whether somebody is in a room, as a member or while a session lasts.
    pub(crate) fn is_in(&self, room: RoomId, account: AccountId) -> bool {
        self.chat.takes_part(room, account)
    }

    /// The servers at which somebody is attached, with that room open if one is named.
    pub(crate) fn servers_of(&self, account: AccountId, room: Option<RoomId>) -> Vec<Slot> {
        self.presence().servers(account, room, &self.node.config.me.slot)
    }

    /// The servers' clock, unix milliseconds.
    pub(crate) fn clock_ms(&self) -> u64 {
        self.node.clock.told_ms(self.now)
    }

    /// How many milliseconds another server's clock may be ahead of this one's.
    pub(crate) fn max_skew_ms(&self) -> u64 {
        self.node.config.timing.max_skew_ms
    }

    /// Whether the asker may do that with a room that he named by its id.
    pub(crate) fn may(&self, room: RoomId, deed: Deed) -> Result<(), Refusal> {
        self.rooms().name(room).ok_or_else(access::nowhere)?;
        self.judge(room, deed).map_err(|denied| denied.words_by_id(self.rooms(), room, deed))
    }

    /// The room that a request means, if the asker may do that with it.
    pub(crate) fn may_in(&mut self, said: &str, deed: Deed) -> Result<RoomId, Refusal> {
        let room = self.room(said)?;
        self.judge(room, deed).map_err(|denied| denied.words(id_and_name(said).1, deed))?;
        Ok(room)
    }

    fn judge(&self, room: RoomId, deed: Deed) -> Result<(), Denied> {
        self.chat.judge(self.clock_ms(), (self.account(), room), deed)
    }

    /// Whether somebody may not come into a room now.
    pub(crate) fn is_banned(&self, room: RoomId, account: AccountId) -> bool {
        let out = access::out_of(self.rooms(), self.clock_ms(), (account, room));
        out.is_some_and(|out| out.ban.is_some())
    }

    /// What stands behind the ban of somebody: see [`crate::chat::addresses`].
    pub(crate) fn bar(&self, room: RoomId, account: AccountId) -> Option<Barred> {
        self.chat.bar(self.clock_ms(), (room, account))
    }

    /// Since when the asker is kept out of a room for where he comes from, in unix milliseconds; also if he was let
    /// in since.
    pub(crate) fn barred_since(&self, room: RoomId) -> Option<u64> {
        self.chat.barred_since(self.clock_ms(), room, self.account())
    }

    /// Whether this server has all that the asker saw elsewhere. If not, what is here may be older than what he wants
    /// to change. Check this before you write nothing because it is so already, or refuse because something is not
    /// there.
    pub(crate) fn is_abreast(&self) -> bool {
        let session = self.chat.sessions.all.get(&self.id);
        session.is_some_and(|s| self.node.broadcast.durable().covers_all(&s.past.lacked))
    }

    /// For a change that was made already: whether it wrote this register, or somebody did after it. A server that died
    /// may have told the others only a part of the change.
    pub(crate) fn has_written(&self, register: &RegisterKey) -> bool {
        self.rooms().winner(register) >= self.made()
    }

    /// Writes a register. What the asker is told afterwards waits until it is on this server's disk.
    pub(crate) fn write(
        &mut self,
        register: RegisterKey,
        room: RoomId,
        body: impl Into<Encoded>,
    ) -> Result<(), Refusal> {
        self.must_not_undo(&register)?;
        self.chat.write(self.node, self.now, self.id, (register, self.mid), room, body)
    }

    /// Whether features may write changes: see [`Self::change`].
    pub(crate) fn may_change(&self) -> Result<(), Refusal> {
        self.node.may_use_changes().map_err(|why| (Why::Forbidden, why))
    }

    /// Whether a write of that register would count: it does not if a clock far ahead wrote it last. Ask this of
    /// all before the first, if you write several things of which each is nothing without the others.
    pub(crate) fn must_reach(&self, register: RegisterKey) -> Result<(), Refusal> {
        self.chat.stamp_floor(self.node, self.now, Hlc::default(), register).map(drop)
    }

    /// Writes what a feature keeps about something in a room.
    pub(crate) fn change(
        &mut self,
        feature: u16,
        room: RoomId,
        about: u128,
        merge: Merge,
        value: &impl Serialize,
    ) -> Result<(), Refusal> {
        self.must_not_undo(&RegisterKey::Feature(feature, room, about))?;
        let by = (self.account(), self.mid, self.chat.sessions.seen(self.id));
        self.change_as(by, (feature, room, about), merge, value).map(drop)
    }

    /// The same in the name of some account.
    pub(super) fn change_as(
        &mut self,
        by: (AccountId, Option<Mid>, Hlc),
        what: (u16, RoomId, u128),
        merge: Merge,
        value: &impl Serialize,
    ) -> Result<Key, Refusal> {
        let key = self.chat.write_change(self.node, self.now, by, what, merge, value)?;
        self.chat.sessions.await_own(self.id, key);
        Ok(key)
    }

    /// Messages of a room are gone, if their ids are from that unix millisecond or before.
    pub(crate) fn set_floor(&mut self, room: RoomId, ms: u64) -> Result<(), Refusal> {
        let floor =
            write_floor(self.node, self.now, room, ms).map_err(|why| (Why::Invalid, why))?;
        self.chat.sessions.await_own(self.id, floor);
        Ok(())
    }

    /// From now on, the person whom that kick is about counts as put out of the room.
    pub(crate) fn put_out_from_now_on(&mut self, room: RoomId, kick: Kick) {
        self.put_out(room, kick, None);
    }

    /// The same, and he may not come back for this many milliseconds; 0: for good.
    pub(crate) fn banned_from_now_on(&mut self, room: RoomId, kick: Kick, for_ms: u64) {
        self.put_out(room, kick, Some(Left::of(for_ms)));
    }

    fn put_out(&mut self, room: RoomId, kick: Kick, ban: Option<Left>) {
        let seq = self.chat.sessions.all.get(&self.id).map_or(0, |session| session.past.barrier);
        let out = Out { by: kick.nick, reason: kick.reason, ban };
        self.chat.sessions.coming.kicking.insert((room, kick.account), Kicking { seq, out });
    }

    /// Makes somebody a member, as if he had joined.
    pub(crate) fn take_in(&mut self, room: RoomId, account: AccountId) -> Result<(), Refusal> {
        let member = RegisterKey::Member(room, account);
        let seen = self.chat.stamp_floor(self.node, self.now, Hlc::default(), member)?;
        let mid = Mid::at(self.now.wall_ms, self.node.rng.bits128());
        let body = Body::Join(Join { nick: self.nick_of(account) });
        let key = self.node.append(self.now, seen, (room, account, mid), &body);
        let key = key.map_err(|why| (Why::Invalid, why))?;
        self.chat.sessions.await_own(self.id, key);
        Ok(())
    }

    /// Has the asker join a room once all that he caused is on the disk. The open room is the answer. If this request
    /// brought him in before, he only looks in: somebody may have put him out since.
    pub(crate) fn open(&mut self, room: String) {
        let is_over = self.has_come(&room) || self.was_put_out_since(&room);
        let mode = if is_over { Mode::Watch } else { Mode::Join };
        let open = Open { request: self.request, room, last: LINES, mode };
        self.chat.sessions.go_on_with(self.id, open.into());
    }

    /// Whether the asker came into a room, or went, after this request had begun to be carried out.
    fn has_come(&mut self, name: &str) -> bool {
        let Ok(room) = self.room_of(name) else { return false };
        let member = RegisterKey::Member(room, self.account());
        self.made().is_some_and(|begun| self.rooms().winner(&member) > Some(begun))
    }

    /// Where the request stands, if it is for a change that was made already, or a part of it.
    pub(super) fn made(&self) -> Option<Key> {
        let change = Identity::of_change(self.account(), self.mid?);
        self.chat.sessions.made(self.id, &change)
    }

    /// Has the request carried out once more when all that it caused is on the disk. The second time gives the answer.
    pub(crate) fn once_more(&mut self) {
        self.chat.sessions.go_on_with(self.id, self.whole.clone());
    }

    /// The same, once the linked servers have heard of that, too: if the asker moves to one of them, it is there.
    pub(crate) fn once_more_when_settled(&mut self) {
        if let Some(session) = self.chat.sessions.all.get_mut(&self.id) {
            let event = EventId { log: self.node.own_log(), seq: session.past.barrier };
            self.node.settle(self.now, event);
            session.past.settling = Some(event);
        }
        self.once_more();
    }

    /// Reads a page of a room from the disk, which is the answer.
    pub(crate) fn read_page(&mut self, room: RoomId, before: Key, limit: usize) {
        let within = self.node.broadcast.durable().clone();
        self.read(room, Query::Page { room, before, limit, within });
    }

    /// Reads some messages of a room from the disk; those that are kept are the answer.
    pub(crate) fn read_lines(&mut self, room: RoomId, messages: Vec<Identity>) {
        self.read(room, Query::Lines(messages));
    }

    /// Reads one event of a room from the disk, by its place; a page with it is the answer.
    pub(crate) fn read_event(&mut self, room: RoomId, at: Key) {
        let EventId { log, seq } = at.event();
        self.read(room, Query::Events { log, from: seq, to: seq, bytes_max: 1 });
    }

    /// Looks for the line that the request is about. While that is unknown the disk is asked, and the request
    /// is carried out once more with the answer: leave it at that for now.
    pub(crate) fn look_for(&mut self, line: Identity) -> Sought {
        if self.sought == Sought::Unknown {
            let why = Reading::Line(Box::new(self.whole.clone()));
            self.chat.sessions.read(self.node, self.id, why, Query::Lines(vec![line]));
        }
        self.sought
    }

    fn read(&mut self, room: RoomId, query: Query) {
        let complete = self.chat.is_complete(self.node, self.now);
        let why = Reading::Page { request: self.request, room, complete };
        self.chat.sessions.read(self.node, self.id, why, query);
    }

    /// Takes this many entries out of what the server goes through for all its clients. If too few are left, the asker
    /// is told so.
    pub(crate) fn pay_list(&mut self, entries: usize) -> bool {
        self.chat.pay_list(self.node, self.now, self.id, self.request, entries)
    }

    /// Answers; after all that this session caused before.
    pub(crate) fn answer(&mut self, item: Item) {
        self.chat.answer(self.node, self.id, item);
    }

    /// Answers with a list, in as many items as it needs.
    pub(crate) fn answer_list<T: Piece>(
        &mut self,
        list: Vec<T>,
        item: impl Fn(Vec<T>, bool) -> Item,
    ) {
        for (piece, more) in pieces(list) {
            self.answer(item(piece, more));
        }
    }

    /// It is done.
    pub(crate) fn done(&mut self) {
        self.answer(Item::Done(Plain { request: self.request }));
    }

    /// Answers with the name of who asks, as it is when the answer goes.
    pub(crate) fn answer_with_name(&mut self) {
        self.chat.answer_later(self.node, self.id, Answer::Named(self.request));
    }

    /// Whether there is room for what a feature would keep about something in a room. It keeps `most` such things: none
    /// of them ever goes, but each can be changed again.
    ///
    /// # Errors
    /// `full`, which says that there is no room.
    pub(crate) fn must_fit(
        &self,
        feature: u16,
        room: RoomId,
        about: u128,
        most: usize,
        full: String,
    ) -> Result<(), Refusal> {
        let is_new = self.rooms().feature(feature, room, about).is_none();
        if is_new && self.rooms().features(feature, room).count() >= most {
            return Err((Why::Full, full));
        }
        Ok(())
    }
}
