//! Serves pages of the audit log to administrators.
//!
//! The request starts a disk read. `finish_read` then hides the records about rooms that the
//! reader must not know of, and responds.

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

fn audit_entry(state: &ReplicatedState, id: String, at_ms: u64, record: AuditRecord) -> AuditEntry {
    let user = |account: AccountId| {
        let visitor = record.visitor_names.iter().find(|(visitor, _)| *visitor == account);
        let name = visitor.map(|(_, name)| name.clone()).or_else(|| state.author_name(account));
        AuditUser::new(account, name.unwrap_or_else(|| state.display_name(account)))
    };
    AuditEntryFields {
        id,
        at_ms,
        actor: record.actor.map(user),
        target: record.target.map(user),
        room: record.public_name.or_else(|| Some(state.name(record.room?)?.to_owned())),
        action: record.action,
        detail: record.detail,
        until_ms: record.until_ms,
    }
    .build()
}

fn moderates(state: &ReplicatedState, now_ms: u64, reader: AccountId, room: RoomId) -> bool {
    access::authorize(state, now_ms, reader, room, Permission::Kick).is_ok()
}

/// Whether a reader can see a record in full.
///
/// A room that has become private hides its earlier records too, because many rooms are public for
/// only a moment. The owner, who sees every room's name anyway, still sees those records, so that
/// nobody can hide their actions this way.
fn is_visible(
    state: &ReplicatedState,
    now_ms: u64,
    reader: AccountId,
    record: &AuditRecord,
) -> bool {
    let Some(room) = record.room else { return true };
    let knows_room = access::is_public(state, room) || owner(state) == Some(reader);
    (record.public_name.is_some() && knows_room) || moderates(state, now_ms, reader, room)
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

/// Responds with what was read. The reader may have lost a role in the meantime.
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

    let shown = |(key, id, record): (Key, Mid, AuditRecord)| {
        let record = if is_visible(state, now_ms, reader, &record) {
            record
        } else {
            // A filter by user must not reveal the target.
            let is_selected = request.user.is_none() || request.user == record.actor;
            if owner(state) != Some(reader) || !is_selected {
                return None;
            }
            redacted(record)
        };
        Some(audit_entry(state, id.to_string(), key.hlc.ms(), record))
    };

    let entries = found.records.into_iter().filter_map(shown).collect();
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
