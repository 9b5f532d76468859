//! Handles a search: decides which conversations to read, and checks the hits again when the read
//! ends.
//!
//! As in history, messages of blocked users are included, and clients hide them.

use std::collections::BTreeSet;
use std::sync::Arc;

use chatty_protocol::features::FeatureUpdate as _;
use chatty_protocol::features::timeline::search::{
    HITS_MAX, Search, SearchHit, SearchResultsFields,
};

use super::disk_reads::ReadPurpose;
use crate::bugs::bug;
use crate::chat::Chat;
use crate::chat::access::{DirectoryVisibility, Permission, directory_visibility};
use crate::chat::features::members::authors::{self, Authors};
use crate::chat::features::room::imported_direct::readable_history;
use crate::chat::features::room::webhooks;
use crate::chat::gate::Readable;
use crate::chat::sessions::context::RequestContext;
use crate::chat::sessions::delivery::pages::PAGE_BYTES_MAX;
use crate::chat::state::Refusal;
use crate::node::Node;
use crate::store::search::{Found, SearchQuery};
use crate::store::{Query, is_retained};
use crate::text;
use crate::types::id::{AccountId, Origin, RequestId, RoomId, SessionId};
use crate::types::pattern::Pattern;
use crate::types::strings::name::fold;
use crate::types::time::{Hlc, Key, Now};
use crate::wire::session::{ErrorReason, Item, Line, Plain, Request, Target};

/// A search whose disk read is in progress.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct PendingSearch {
    pub(super) request: RequestId,
    /// The whole request, in case it has to be executed again.
    raw_request: Request,
    /// The client's ID of the search.
    id: u64,
    query: Arc<SearchQuery>,
    /// Whether the history was complete at the time of the request.
    was_complete: bool,
}

/// The user with this full or first name, unless it is a nickname.
fn shown_as(context: &RequestContext<'_>, name: &str) -> Result<Option<AccountId>, Refusal> {
    const NAMED_MAX: usize = 5;
    let state = context.state();
    let mut users = state.with_name(name);
    users.retain(|user| !state.hides_user(context.account(), *user));

    match users[..] {
        _ if context.account_named(name).is_ok() => Ok(None),
        [] => Ok(None),
        [user] => Ok(Some(user)),
        ref users => {
            let nicks = users
                .iter()
                .take(NAMED_MAX)
                .map(|user| context.nick_of(*user))
                .collect::<Vec<_>>()
                .join(", ");
            let reason = text!(
                "name-ambiguous",
                "several people are named {name}; use one of their nicknames: {nicks}",
                name,
                nicks
            );
            Err((ErrorReason::NoSuchPerson, reason))
        }
    }
}

/// Starts the read for a search.
pub(crate) fn start(context: &mut RequestContext<'_>, search: &Search) -> Result<(), Refusal> {
    let pattern = Pattern::parse(&search.query);
    let has_filter = search.within.is_some()
        || search.from.is_some()
        || search.since_ms.or(search.until_ms).is_some();
    if pattern.phrases().is_empty() && !(has_filter && search.query.trim().is_empty()) {
        return Err((
            ErrorReason::Invalid,
            text!("search-needs-word", "enter a word to search for; punctuation is ignored"),
        ));
    }

    let mut authors = Vec::new();
    let mut author_name = None;
    match search.from.as_deref().map(|name| name.trim_start_matches('@')) {
        None => {}
        Some(name) if name.eq_ignore_ascii_case("me") && context.account_named(name).is_err() => {
            authors.push(context.account())
        }
        // These are looked up below, in the rooms that are searched.
        Some(name) if name.ends_with(webhooks::NAME_SUFFIX) => {}
        Some(name) if let Some(user) = shown_as(context, name)? => {
            authors.extend(context.state().identities_of(user).chain([user]))
        }
        Some(name) => match authors::find(context, name)? {
            None => return Ok(()),
            Some(Authors::Known(accounts)) => authors = accounts,
            Some(Authors::Former(_)) => author_name = Some(fold(name)),
        },
    }

    authors.extend(
        authors
            .iter()
            .flat_map(|author| context.state().identities_of(*author))
            .collect::<Vec<_>>(),
    );

    let account = context.account();
    let mut candidates: BTreeSet<RoomId> = match &search.within {
        Some(Target::Room(name)) => [context.authorize_named(name, Permission::Read)?].into(),
        Some(Target::Nick(name)) => {
            let other = shown_as(context, name)?.map_or_else(|| context.account_named(name), Ok)?;
            [RoomId::direct(account, other)].into()
        }
        Some(Target::Account(other)) => [RoomId::direct(account, *other)].into(),
        None => {
            if !context.pay_list(context.state().count()) {
                return Ok(());
            }
            visible_conversations(context.chat, account)
        }
    };

    if let Some(room) = candidates.first().copied().filter(|_| search.within.is_some()) {
        candidates.extend(readable_history(context, room).into_iter().map(Readable::room));
    }

    let rooms = searched(context.only_readable(candidates));
    if let Some(nick) = search.from.as_deref().filter(|nick| nick.ends_with(webhooks::NAME_SUFFIX))
    {
        if !webhooks::pay_scan(context) {
            return Ok(());
        }
        authors =
            webhooks::authors_named(context.state(), &fold(nick.trim_start_matches('@')), &rooms);
        // An account without messages, because no authors would mean all.
        authors.push(AccountId::of_webhook(0));
    }

    let until = search.until_ms.map_or(Key::MAX, first_key_at);
    let query = Arc::new(SearchQuery {
        pattern,
        rooms,
        authors,
        author_name,
        keys: first_key_at(search.since_ms.unwrap_or(0))..until.min(search.before.unwrap_or(until)),
        limit: search.limit.clamp(1, HITS_MAX) as usize,
        within: Arc::clone(context.node.broadcast.durable()),
        lost: context.chat.withheld.lost().clone(),
    });

    let purpose = ReadPurpose::Search(Box::new(PendingSearch {
        request: context.request,
        raw_request: context.raw_request.clone(),
        id: search.id,
        query: Arc::clone(&query),
        was_complete: context.chat.is_complete(context.node, context.now),
    }));
    context.chat.sessions.read(context.node, context.id, purpose, Query::Search(query));
    Ok(())
}

/// The smallest key of a Unix millisecond.
fn first_key_at(ms: u64) -> Key {
    let hlc = Hlc::at_ms(ms.min(Key::MAX.hlc.ms()));
    Key { hlc, origin: Origin::new(0), seq: 0 }
}

/// A user's direct conversations, and the rooms that the directory shows them. Anyone may read an
/// unlisted public room, but a search must not reveal it.
fn visible_conversations(chat: &Chat, account: AccountId) -> BTreeSet<RoomId> {
    let rooms = chat.state.rooms().map(|(room, _)| room);
    let is_visible = |room: &RoomId| {
        directory_visibility(&chat.state, account, *room) == DirectoryVisibility::All
    };
    rooms
        .filter(|room| is_visible(room) || bug!(SearchInAllRooms))
        .chain(chat.state.directs(account))
        .collect()
}

/// Those of the requester's visible conversations that they can read.
pub(crate) fn readable_conversations(context: &RequestContext<'_>) -> BTreeSet<RoomId> {
    searched(context.only_readable(visible_conversations(context.chat, context.account())))
}

fn searched(rooms: Vec<Readable>) -> BTreeSet<RoomId> {
    rooms.into_iter().map(Readable::room).collect()
}

impl PendingSearch {
    /// Responds with what was found, which must reflect the updates delivered during the read.
    pub(super) fn finish(
        self,
        chat: &mut Chat,
        node: &mut Node,
        now: Now,
        session: SessionId,
        found: Found,
    ) {
        let account = chat.sessions.account(session);
        let now_ms = node.clock.client_time_ms(now);
        if !self.query.rooms.iter().all(|room| chat.access().may_read(now_ms, account, *room)) {
            // Dropping that room's hits is not enough, because `next` would still reveal them.
            return chat.sessions.requeue_front(session, self.raw_request);
        }

        let is_complete = self.was_complete && !found.is_cut && chat.is_complete(node, now);
        let mut results =
            SearchResultsFields { id: self.id, hits: Vec::new(), next: found.next, is_complete }
                .build();
        let mut bytes = 0;
        for entry in chat.withheld.filter_visible(node, found.lines) {
            let Some(hit) = self.hit(chat, entry) else { continue };
            bytes += hit.line.event.cost() + size_of_val(hit.matches.as_slice());
            if let Some(last) = results.hits.last().filter(|_| bytes > PAGE_BYTES_MAX) {
                results.next = Some(last.line.key());
                break;
            }
            results.hits.push(hit);
        }

        let entries: Vec<Line> = results.hits.iter().map(|hit| hit.line.clone()).collect();
        chat.cover_with_token(node, session, &entries);
        chat.answer(node, session, results.to_item());
        chat.answer(node, session, Item::Done(Plain { request: self.request }));
    }

    /// The hit for a message, unless it was deleted, expired or stopped matching during the read.
    fn hit(&self, chat: &Chat, entry: Line) -> Option<SearchHit> {
        let event = &entry.event;
        if chat.state.is_account_erased(event.actor)
            || !is_retained(event, chat.state.cutoff_ms(event.room))
        {
            return None;
        }

        let matches = self.query.pattern.find(event.searchable_text()?)?;
        let room_name = chat.state.name(event.room).map(str::to_owned);
        Some(SearchHit::new(entry, room_name, matches))
    }
}
