//! Handles [`ReadAuditLog`], which serves a page of the audit log to the owner or an administrator.
//!
//! The handler starts a disk read. When the records arrive, `finish_read` turns those that the
//! reader may see into *entries*, which have names as well as IDs, and responds.
//!
//! A record about a private room is visible only to that room's moderators. Other administrators
//! don't see it at all. The owner sees it *redacted*: who did what, but not where or to whom.

pub use chatty_protocol::features::admin::audit::read::{
    AuditEntry, AuditPage, AuditUser, ENTRIES_PER_PAGE, ReadAuditLog,
};
use chatty_protocol::features::admin::audit::read::{AuditEntryFields, AuditPageFields};

use crate::chat::access::Permission;
use crate::chat::features::{FeatureHandler, FeatureUpdate, Refusal, RequestContext, cost};
use crate::chat::gate::{Access, Audit, ChatRank, Needs, Scopes};
use crate::chat::sessions::request::refuse::refusal;
use crate::chat::state::ReplicatedState;
use crate::chat::state::ownership::owner;
use crate::chat::{Chat, access};
use crate::node::Node;
use crate::store::audit::{AuditQuery, FoundRecords};
use crate::types::audit::AuditRecord;
use crate::types::id::{AccountId, Mid, RequestId, RoomId, SessionId};
use crate::types::time::{Key, Now};
use crate::wire::session::{Item, Plain};

/// Converts a stored record to the entry that a client receives, by looking up its names.
fn audit_entry(state: &ReplicatedState, id: String, at_ms: u64, record: AuditRecord) -> AuditEntry {
    // A visitor's name is stored in the record. `author_name` knows webhooks and imported users.
    let named_user = |account: AccountId| {
        let name = match record.visitor_names.iter().find(|(visitor, _)| *visitor == account) {
            Some((_, name)) => name.clone(),
            None => state.author_name(account).unwrap_or_else(|| state.display_name(account)),
        };
        AuditUser::new(account, name)
    };

    // The record only has the name of a room that was public. Others get their current name.
    let current_room_name = || Some(state.name(record.room?)?.to_owned());

    AuditEntryFields {
        id,
        at_ms,
        actor: record.actor.map(named_user),
        target: record.target.map(named_user),
        room: record.public_name.or_else(current_room_name),
        action: record.action,
        detail: record.detail,
        until_ms: record.until_ms,
    }
    .build()
}

/// Whether the reader moderates a room. The permission to kick stands for that here.
fn moderates(state: &ReplicatedState, now_ms: u64, reader: AccountId, room: RoomId) -> bool {
    access::authorize(state, now_ms, reader, room, Permission::Kick).is_ok()
}

/// Whether a reader can see a record in full.
///
/// A room's moderators see all its records. Others see a record only if the room was public then
/// and still is, because many rooms are public for only a moment. For the owner it is enough that
/// the room was public then: they see every room's name anyway, and nobody should be able to hide
/// their actions by making a room private.
fn is_visible(
    state: &ReplicatedState,
    now_ms: u64,
    reader: AccountId,
    record: &AuditRecord,
) -> bool {
    let Some(room) = record.room else { return true };
    let was_public = record.public_name.is_some();
    let may_know_room = access::is_public(state, room) || owner(state) == Some(reader);
    (was_public && may_know_room) || moderates(state, now_ms, reader, room)
}

/// What the owner sees of a record about another user's private room.
fn redacted(record: AuditRecord) -> AuditRecord {
    AuditRecord {
        target: None,
        room: None,
        public_name: None,
        detail: String::new(),
        until_ms: None,
        ..record
    }
}

impl FeatureHandler for ReadAuditLog {
    const ACCESS: Access<Self> =
        Access::new(Scopes::FULL, Needs::Rank(ChatRank::Administrator), Audit::None);
    const COST: u64 = cost::READ;

    fn has_long_response(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let state = context.state();
        let now_ms = context.clock_ms();
        let reader = context.account();

        // The query leaves out the private rooms that are not in this set. `None` leaves out
        // nothing.
        let moderated = if context.chat_rank() < ChatRank::Owner {
            let rooms = state.memberships(reader);
            Some(rooms.filter(|room| moderates(state, now_ms, reader, *room)).collect())
        } else {
            None
        };
        let query = AuditQuery {
            category: self.category,
            user: self.user,
            moderated,
            before: self.before.unwrap_or(Key::MAX),
            limit: ENTRIES_PER_PAGE,
            within: context.durable().clone(),
        };
        context.read_audit_log(*self, query);
        Ok(())
    }
}

/// Responds to a request once its records have been read from disk. The reader's permissions are
/// checked again, because they may have lost a role in the meantime.
pub(crate) fn finish_read(
    chat: &mut Chat,
    node: &mut Node,
    now: Now,
    session: SessionId,
    request_id: RequestId,
    request: ReadAuditLog,
    found: FoundRecords,
) {
    let state = &chat.state;
    let now_ms = node.clock.client_time_ms(now);
    let reader = chat.sessions.account(session);
    if let Err((code, reason)) = chat.actor(session).require(state, ChatRank::Administrator) {
        return chat.refuse(node, session, refusal(request_id, code, reason));
    }

    let is_owner = owner(state) == Some(reader);
    let entry_for_reader = |(key, id, record): (Key, Mid, AuditRecord)| {
        // The filter by user also matches a record's target. Showing a redacted record for that
        // reason would reveal its target.
        let is_found_by_target = request.user.is_some() && request.user != record.actor;

        let record = if is_visible(state, now_ms, reader, &record) {
            record
        } else if is_owner && !is_found_by_target {
            redacted(record)
        } else {
            return None;
        };
        Some(audit_entry(state, id.to_string(), key.hlc.ms(), record))
    };

    let entries = found.records.into_iter().filter_map(entry_for_reader).collect();
    let page = AuditPageFields {
        request,
        entries,
        next: found.next,
        is_complete: chat.is_complete(node, now),
    }
    .build();
    chat.answer(node, session, page.to_item());
    chat.answer(node, session, Item::Done(Plain { request: request_id }));
}
