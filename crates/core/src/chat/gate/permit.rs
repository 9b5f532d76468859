//! Permits: proofs that a user's access to a conversation has been checked.
//!
//! A permit is a [`Readable`], a [`Joinable`] or a [`Writable`]. The functions that read, join or
//! post in a conversation take one instead of a room's ID. Only this file can create permits, so
//! code that leaves out the check doesn't compile.
//!
//! A *conversation* is a room or a direct conversation, and both have a [`RoomId`]. The methods of
//! [`Chat`] issue permits for any user, and those of [`RequestContext`] for the requester.

use crate::bugs::bug;
use crate::chat::Chat;
use crate::chat::access::direct::check_direct;
use crate::chat::access::{Denied, Permission, Scope};
use crate::chat::features::room::webhooks::StoredWebhook;
use crate::chat::sessions::context::RequestContext;
use crate::chat::state::Refusal;
use crate::text;
use crate::types::id::{AccountId, RoomId};
use crate::wire::session::{ErrorReason, Target};

/// An ID that no room has, so that reading it finds nothing.
const EMPTY_ROOM: RoomId = RoomId::new(0);

/// A conversation that the requester can read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Readable(RoomId);

impl Readable {
    pub(crate) const fn room(self) -> RoomId {
        self.0
    }
}

/// A room that the requester can join.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Joinable(RoomId);

impl Joinable {
    pub(crate) const fn room(self) -> RoomId {
        self.0
    }
}

/// A conversation in which the requester can post.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Writable {
    room: RoomId,
    /// The other user of a direct conversation, or `None` in a room.
    recipient: Option<AccountId>,
}

impl Writable {
    /// The permit to post in a webhook's room. The caller must have checked the webhook's secret,
    /// which is all the authorisation that a webhook needs.
    pub(crate) const fn of_webhook(webhook: &StoredWebhook) -> Self {
        Self { room: webhook.room, recipient: None }
    }

    /// Skips the check, for a seeded bug. Returns `None` unless that bug is switched on.
    pub(crate) fn unchecked(room: RoomId, recipient: Option<AccountId>) -> Option<Self> {
        bug!(ScheduledUnchecked).then_some(Self { room, recipient })
    }

    pub(crate) const fn room(self) -> RoomId {
        self.room
    }

    /// The other user of a direct conversation, or `None` in a room.
    pub(crate) const fn recipient(self) -> Option<AccountId> {
        self.recipient
    }
}

impl Chat {
    /// Checks that a user can post in a room, which need not exist yet.
    pub(crate) fn permit_posting(
        &self,
        now_ms: u64,
        author: AccountId,
        room: RoomId,
    ) -> Result<Writable, Denied> {
        self.check_access(now_ms, author, room, Permission::Say)?;
        Ok(Writable { room, recipient: None })
    }

    /// Checks that `author` can send a direct message to `recipient`.
    pub(crate) fn permit_direct(
        &self,
        now_ms: u64,
        author: AccountId,
        recipient: AccountId,
    ) -> Result<Writable, Refusal> {
        // An author from whom the recipient is hidden must not learn that the account existed.
        if self.state.is_account_deleted(recipient) && !self.state.hides_user(author, recipient) {
            return Err((
                ErrorReason::NoSuchPerson,
                text!("recipient-deleted", "that account was deleted"),
            ));
        }
        check_direct(&self.state, now_ms, author, recipient)?;
        Ok(Writable { room: RoomId::direct(author, recipient), recipient: Some(recipient) })
    }

    /// Checks that a user can watch a room, which means to have it open without joining. The room
    /// need not exist yet.
    pub(crate) fn permit_watching(
        &self,
        now_ms: u64,
        account: AccountId,
        room: RoomId,
    ) -> Result<Readable, Denied> {
        self.check_access(now_ms, account, room, Permission::Watch)?;
        Ok(Readable(room))
    }

    /// Checks that a user can join a room, which need not exist yet.
    pub(crate) fn permit_joining(
        &self,
        now_ms: u64,
        account: AccountId,
        room: RoomId,
    ) -> Result<Joinable, Denied> {
        self.check_access(now_ms, account, room, Permission::Join)?;
        Ok(Joinable(room))
    }
}

impl RequestContext<'_> {
    /// Checks that the requester can read a room or a direct conversation that exists.
    pub(crate) fn readable(&self, room: RoomId) -> Result<Readable, Refusal> {
        self.authorize_conversation(room, Permission::Read)?;
        Ok(Readable(room))
    }

    /// The permits for those of these conversations that the requester can read.
    pub(crate) fn only_readable(&self, rooms: impl IntoIterator<Item = RoomId>) -> Vec<Readable> {
        let account = self.account();
        let now_ms = self.clock_ms();
        let may_read = |room: &RoomId| self.access().may_read(now_ms, account, *room);
        rooms.into_iter().filter(may_read).map(Readable).collect()
    }

    /// The permit for the requester's direct conversation with `other`, whether or not it exists.
    /// Users can always read their own direct conversations.
    pub(crate) fn direct_to_read(&self, other: AccountId) -> Readable {
        Readable(RoomId::direct(self.account(), other))
    }

    /// Checks that the requester can read the room that `room_ref` gives by name or ID. The room
    /// need not exist. A room that is hidden from the requester reads as empty, like a nonexistent
    /// one.
    pub(crate) fn room_to_read(&mut self, room_ref: &str) -> Result<Readable, Refusal> {
        if self.actor().scope == Scope::PostingBot {
            return Err((ErrorReason::Forbidden, super::posting_only()));
        }

        let (room, name) = self.resolve_room(room_ref)?;
        if self.is_later_name(room, room_ref) {
            return Ok(Readable(EMPTY_ROOM));
        }

        match self.check_access_of(self.account(), room, Permission::Read) {
            Ok(()) => Ok(Readable(room)),
            Err(Denied::Unknown) => Ok(Readable(EMPTY_ROOM)),
            Err(denied) => Err(denied.to_refusal(name, Permission::Read)),
        }
    }

    /// The permit for a room, if the requesting session has it open. That is proof enough, because
    /// a room is closed when its user loses access.
    pub(crate) fn open_in_session(&self, room: RoomId) -> Option<Readable> {
        self.has_open(room).then_some(Readable(room))
    }

    /// Checks that the requester has `permission` in the existing room that `room_ref` gives by
    /// name or ID.
    pub(crate) fn room_to_write(
        &mut self,
        room_ref: &str,
        permission: Permission,
    ) -> Result<Writable, Refusal> {
        let room = self.authorize_named(room_ref, permission)?;
        Ok(Writable { room, recipient: None })
    }

    /// Checks that the requester can post to a room or a user that exists.
    pub(crate) fn writable(&mut self, target: &Target) -> Result<Writable, Refusal> {
        let recipient = match target {
            Target::Room(name) => return self.room_to_write(name, Permission::Say),
            Target::Nick(nick) => self.account_named(nick)?,
            // A user is known here if they have ever asked for a nickname.
            Target::Account(account) if self.state().wanted_nick(*account).is_some() => *account,
            Target::Account(_) => {
                return Err((
                    ErrorReason::NoSuchPerson,
                    text!("no-such-account", "there is no such account"),
                ));
            }
        };
        self.permit_direct(recipient)
    }
}
