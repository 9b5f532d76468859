//! Finds the accounts behind an author's name, for the `FindAuthors` request and for searches by
//! author.
//!
//! A name on an old message need not be anybody's nickname now, and several authors may share it.
//! These are tried in order, and the first that matches is the answer:
//!
//! 1. An account ID, typed instead of a name.
//! 2. The user who has that nickname now.
//! 3. The authors without a nickname, such as webhooks, imported identities and deleted accounts.
//! 4. The author of the latest stored message under that name, who may have been renamed since.
//!
//! The last step reads the disk. The whole request then runs again, with the result in
//! `context.lookup`.

use std::collections::BTreeSet;
use std::sync::Arc;

pub use chatty_protocol::features::members::authors::FindAuthors;

use crate::chat::access::Permission;
use crate::chat::features::admin::suspend;
use crate::chat::features::room::webhooks;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, TextField, cost};
use crate::chat::gate::{Access, Audit, ChatRank, Needs, Scopes};
use crate::chat::message_lookup::MessageLookup;
use crate::chat::sessions::request::search::readable_conversations;
use crate::store::Query;
use crate::store::search::SearchQuery;
use crate::text;
use crate::types::event::Rank;
use crate::types::id::{AccountId, RoomId};
use crate::types::pattern::Pattern;
use crate::types::strings::name::fold;
use crate::types::time::Key;
use crate::wire::session::{ErrorReason, Item, NICK_CHARS_MAX, Participant, Participants};

/// The maximum number of authors that one name stands for.
const AUTHORS_MAX: usize = 1000;
/// The maximum number of account IDs in the error for an ambiguous name.
const SUGGESTED_MAX: usize = 10;

/// The accounts that a name stands for.
pub(crate) enum Authors {
    /// The accounts that were found without searching the messages. There is at least one.
    Known(Vec<AccountId>),
    /// The name occurs only on stored messages, and this account wrote the latest of them.
    Former(AccountId),
}

/// Finds the authors that a typed name stands for. `None` means that the caller must not respond:
/// either the request was refused as busy, or it runs again after a disk read.
pub(crate) fn find(
    context: &mut RequestContext<'_>,
    typed: &str,
) -> Result<Option<Authors>, Refusal> {
    let typed = typed.strip_prefix('@').unwrap_or(typed);
    if let Some(account) = author_by_id(context, typed) {
        return Ok(Some(Authors::Known(vec![account])));
    }
    let no_such_user = match context.account_named(typed) {
        Ok(account) => return Ok(Some(Authors::Known(vec![account]))),
        Err(refusal) => refusal,
    };

    // If the request is running again, the search at the end of this function has a result.
    match &context.lookup {
        MessageLookup::Unknown | MessageLookup::Plans(_) | MessageLookup::Several(_) => {}
        MessageLookup::Found(message)
            if context.state().hides_user(context.account(), message.actor) =>
        {
            return Err(no_such_user);
        }
        MessageLookup::Found(message) => return Ok(Some(Authors::Former(message.actor))),
        MessageLookup::Deleted | MessageLookup::Missing => return Err(no_such_user),
    }

    // The next step scans the rooms, the authors without a nickname, and the webhooks. If the
    // server is too busy for that, either charge refuses the request.
    let room_count = context.state().count();
    let entries = room_count + context.state().nameless_authors().count();
    if !context.pay_list(entries) || !webhooks::pay_scan(context) {
        return Ok(None);
    }

    let folded_name = fold(typed);
    let readable_rooms = readable_conversations(context);
    let authors = authors_without_nick(context, &folded_name, &readable_rooms);
    if !authors.is_empty() {
        return Ok(Some(Authors::Known(authors)));
    }

    // As a last resort, search the stored messages for the name.
    context.look_up(Query::Search(Arc::new(SearchQuery {
        pattern: Pattern::default(),
        rooms: readable_rooms,
        authors: Vec::new(),
        author_name: Some(folded_name),
        keys: Key::MIN..Key::MAX,
        limit: 1,
        within: Arc::clone(context.durable()),
        lost: context.lost_events().clone(),
    })));
    Ok(None)
}

/// The authors who appear under this name without having it as their nickname, as far as the
/// requester can see them.
fn authors_without_nick(
    context: &RequestContext<'_>,
    folded_name: &str,
    readable_rooms: &BTreeSet<RoomId>,
) -> Vec<AccountId> {
    let state = context.state();

    // These are the imported identities, the deleted accounts and the visitors who left recently.
    let mut authors: Vec<_> = state
        .nameless_authors()
        .filter(|author| {
            fold(&state.display_name(*author)) == folded_name
                && !state.hides_user(context.account(), *author)
        })
        .collect();
    authors.extend(webhooks::authors_named(state, folded_name, readable_rooms));

    // Administrators also find suspended visitors, by the last name that they had.
    if context.chat_rank() >= ChatRank::Administrator {
        let suspended = suspend::visitors(state).filter(|(_, nick)| fold(nick) == folded_name);
        authors.extend(suspended.map(|(account, _)| account));
    }

    // An erased account was deleted together with its messages.
    authors.retain(|account| !state.is_account_erased(*account));
    authors.truncate(AUTHORS_MAX);
    authors
}

/// The author whose account ID was typed instead of a name, if the requester can see them.
fn author_by_id(context: &RequestContext<'_>, typed: &str) -> Option<AccountId> {
    // No nickname is as long as a hyphenated account ID.
    if typed.len() <= NICK_CHARS_MAX {
        return None;
    }

    let account: AccountId = typed.parse().ok()?;
    let state = context.state();
    let is_visible = state.may_be_author(account) && !state.hides_user(context.account(), account);
    is_visible.then_some(account)
}

/// The refusal for a name that stands for several authors.
fn ambiguous(accounts: &[AccountId]) -> Refusal {
    let suggested: Vec<_> = accounts.iter().take(SUGGESTED_MAX).map(AccountId::to_string).collect();
    let ids = suggested.join(", ");
    let reason = text!(
        "author-ambiguous",
        "several authors have that name; use an account ID instead: {ids}",
        ids
    );
    (ErrorReason::Conflict, reason)
}

impl FeatureHandler for FindAuthors {
    const ACCESS: Access<Self> =
        Access::new(Scopes::CHAT, Needs::Permit(Permission::Read), Audit::None);
    const COST: u64 = cost::READ;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![TextField::name(&self.name)]
    }

    fn has_long_response(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let accounts = match find(context, &self.name)? {
            None => return Ok(()),
            Some(Authors::Known(accounts)) => accounts,
            Some(Authors::Former(account)) => match context.state().nick(account) {
                // A client asks for a unique author before an action that can't be undone. That
                // action must not reach a user through a name that is no longer theirs.
                Some(nick) if self.must_be_unique => {
                    return Err((
                        ErrorReason::NoSuchPerson,
                        text!(
                            "author-renamed",
                            "no user is named {name:?}; its last author is now {nick}",
                            name = self.name,
                            nick
                        ),
                    ));
                }
                _ => vec![account],
            },
        };

        if self.must_be_unique && accounts.len() > 1 {
            return Err(ambiguous(&accounts));
        }

        // The response has the format of a room's participant list. There is no room here, so only
        // the accounts and their names mean anything, and `room` repeats the name with an `@`.
        let describe = |account| Participant {
            account,
            nick: context.nick_of(account),
            rank: Rank::Member,
            member: false,
            servers: Vec::new(),
        };

        let authors = accounts.into_iter().map(describe).collect();
        let request = context.request;
        context.answer_list(authors, |people, more| {
            Item::Participants(Participants {
                request,
                room: format!("@{}", self.name),
                people,
                more,
            })
        });
        Ok(())
    }
}
