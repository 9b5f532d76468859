//! Handles a search: decides which conversations to read, and checks the hits again when the read
//! ends.
//!
//! As in history, messages of blocked users are included, and clients hide them.

use std::collections::BTreeSet;
use std::ops::Range;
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

/// Restricts a search to some authors. The default allows all.
#[derive(Default)]
struct AuthorFilter {
    /// Only messages of these accounts match, unless the list is empty.
    accounts: Vec<AccountId>,
    /// Only messages that were sent under this folded name match.
    former_name: Option<String>,
}

/// Starts the read for a search. It also returns `Ok` if a step has refused the request as busy, or has started a read
/// of its own after which the request runs again.
pub(crate) fn start(context: &mut RequestContext<'_>, search: &Search) -> Result<(), Refusal> {
    let pattern = parse_pattern(search)?;
    let Some(mut author_filter) = resolve_authors(context, search)? else { return Ok(()) };
    let Some(rooms) = conversations_to_search(context, search)? else { return Ok(()) };

    // A webhook's name is looked up among the rooms that are searched, so this has to come after them.
    if let Some(name) = &search.from
        && name.ends_with(webhooks::NAME_SUFFIX)
    {
        if !webhooks::pay_scan(context) {
            return Ok(());
        }
        let name = fold(name.trim_start_matches('@'));
        author_filter.accounts = webhooks::authors_named(context.state(), &name, &rooms);
        // An empty list would allow all authors, so add an account that has no messages.
        author_filter.accounts.push(AccountId::of_webhook(0));
    }

    let query = Arc::new(SearchQuery {
        pattern,
        rooms,
        authors: author_filter.accounts,
        author_name: author_filter.former_name,
        keys: key_range(search),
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

/// Parses the words of a search. It needs at least one, unless the query is blank and there is a filter.
fn parse_pattern(search: &Search) -> Result<Pattern, Refusal> {
    let pattern = Pattern::parse(&search.query);
    let has_filter = search.within.is_some()
        || search.from.is_some()
        || search.since_ms.is_some()
        || search.until_ms.is_some();
    let is_filter_only = has_filter && search.query.trim().is_empty();

    if pattern.phrases().is_empty() && !is_filter_only {
        let reason =
            text!("search-needs-word", "enter a word to search for; punctuation is ignored");
        return Err((ErrorReason::Invalid, reason));
    }
    Ok(pattern)
}

/// Resolves the author that a search names, unless it is a webhook. Returns `None` if the request was refused as busy,
/// or runs again after a disk read.
fn resolve_authors(
    context: &mut RequestContext<'_>,
    search: &Search,
) -> Result<Option<AuthorFilter>, Refusal> {
    let mut filter = AuthorFilter::default();
    let Some(name) = &search.from else { return Ok(Some(filter)) };
    let name = name.trim_start_matches('@');
    if name.ends_with(webhooks::NAME_SUFFIX) {
        return Ok(Some(filter));
    }

    // "me" means the requester, unless it is someone's nickname.
    if name.eq_ignore_ascii_case("me") && context.account_named(name).is_err() {
        filter.accounts.push(context.account());
    } else if let Some(user) = user_with_full_name(context, name)? {
        filter.accounts.extend(context.state().identities_of(user));
        filter.accounts.push(user);
    } else {
        match authors::find(context, name)? {
            None => return Ok(None),
            Some(Authors::Known(accounts)) => filter.accounts = accounts,
            Some(Authors::Former(_)) => filter.former_name = Some(fold(name)),
        }
    }

    // A user's imported messages belong to the identities that are assigned to them.
    let state = context.state();
    let identities: Vec<AccountId> =
        filter.accounts.iter().flat_map(|author| state.identities_of(*author)).collect();
    filter.accounts.extend(identities);
    Ok(Some(filter))
}

/// The user with this full or first name. Returns `None` if there is none, or if the name is also a nickname, which
/// takes precedence.
fn user_with_full_name(
    context: &RequestContext<'_>,
    name: &str,
) -> Result<Option<AccountId>, Refusal> {
    /// The maximum number of nicknames in the error for an ambiguous name.
    const SUGGESTED_MAX: usize = 5;

    if context.account_named(name).is_ok() {
        return Ok(None);
    }

    let state = context.state();
    let mut users = state.with_name(name);
    users.retain(|user| !state.hides_user(context.account(), *user));
    if users.len() <= 1 {
        return Ok(users.first().copied());
    }

    let suggested: Vec<String> =
        users.iter().take(SUGGESTED_MAX).map(|user| context.nick_of(*user)).collect();
    let reason = text!(
        "name-ambiguous",
        "several people are named {name}; use one of their nicknames: {nicks}",
        name,
        nicks = suggested.join(", ")
    );
    Err((ErrorReason::NoSuchPerson, reason))
}

/// The conversations that a search covers and the requester can read. Returns `None` if the request was refused as
/// busy.
fn conversations_to_search(
    context: &mut RequestContext<'_>,
    search: &Search,
) -> Result<Option<BTreeSet<RoomId>>, Refusal> {
    let Some(target) = &search.within else {
        if !context.pay_list(context.state().count()) {
            return Ok(None);
        }
        return Ok(Some(readable_conversations(context)));
    };

    let account = context.account();
    let room = match target {
        Target::Room(name) => context.authorize_named(name, Permission::Read)?,
        Target::Nick(name) => match user_with_full_name(context, name)? {
            Some(peer) => RoomId::direct(account, peer),
            None => RoomId::direct(account, context.account_named(name)?),
        },
        Target::Account(peer) => RoomId::direct(account, *peer),
    };

    // The imported history of a direct conversation is in rooms of its own.
    let mut candidates = BTreeSet::from([room]);
    candidates.extend(readable_history(context, room).into_iter().map(Readable::room));
    Ok(Some(room_ids(context.only_readable(candidates))))
}

/// The part of the timeline that a search covers: its time range, up to where an earlier search left off.
fn key_range(search: &Search) -> Range<Key> {
    let since = first_key_at(search.since_ms.unwrap_or(0));
    let until = search.until_ms.map_or(Key::MAX, first_key_at);
    since..search.before.map_or(until, |before| before.min(until))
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
    let visible = visible_conversations(context.chat, context.account());
    room_ids(context.only_readable(visible))
}

fn room_ids(rooms: Vec<Readable>) -> BTreeSet<RoomId> {
    rooms.into_iter().map(Readable::room).collect()
}

impl PendingSearch {
    /// Responds with the hits. The caller must have applied the updates that were delivered during the read.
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
        let can_read_all =
            self.query.rooms.iter().all(|room| chat.access().may_read(now_ms, account, *room));
        if !can_read_all {
            // The user lost access to a room during the read, so the search starts again. Dropping that room's hits
            // is not enough, because `next` would still reveal them.
            chat.sessions.requeue_front(session, self.raw_request);
            return;
        }

        let is_complete = self.was_complete && !found.is_cut && chat.is_complete(node, now);
        let mut results =
            SearchResultsFields { id: self.id, hits: Vec::new(), next: found.next, is_complete }
                .build();

        let mut bytes = 0;
        for entry in chat.withheld.filter_visible(node, found.lines) {
            let Some(hit) = self.hit(chat, entry) else { continue };
            bytes += hit.line.event.cost() + size_of_val(hit.matches.as_slice());
            // The first hit is included whatever its size.
            if bytes > PAGE_BYTES_MAX
                && let Some(last) = results.hits.last()
            {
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
