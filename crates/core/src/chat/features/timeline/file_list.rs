//! Lists the messages of a conversation that have a file, newest first and a page at a time.
//!
//! The list comes from the *file ledger*, the server's index of all files in memory, so it needs no
//! disk read. A direct conversation's earlier history may be in rooms that were imported from
//! another chat. Their files are merged into its list.

pub use chatty_protocol::features::timeline::file_list::{FILES_PER_PAGE, FileList, ListFiles};

use crate::bugs::bug;
use crate::chat::access::Permission;
use crate::chat::features::account::settings::ignores;
use crate::chat::features::room::imported_direct::readable_history;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, cost};
use crate::chat::gate::{Access, Audit, Needs, Readable, Scopes};
use crate::store::is_before_cutoff;
use crate::types::id::{EventId, RoomId};
use crate::types::message::MessageRef;
use crate::types::vector::Vector;

/// The maximum number of files examined for one response.
const SCANNED_MAX: usize = 1000;

/// Checks that the requester can download the conversation's files.
fn authorize(request: &ListFiles, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
    // A conversation with imported history is the requester's own direct conversation. It would
    // fail the usual check until it has a message of its own.
    let has_imported_history = !readable_history(context, request.room).is_empty();
    if !has_imported_history {
        context.authorize_conversation(request.room, Permission::Download)?;
    }
    Ok(())
}

impl FeatureHandler for ListFiles {
    const ACCESS: Access<Self> =
        Access::new(Scopes::CHAT, Needs::Rule("Can download files", authorize), Audit::None);
    const COST: u64 = cost::READ;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let imported_rooms = readable_history(context, self.room);
        let shown = context.shown_events();

        let rooms = imported_rooms.into_iter().map(Readable::room).chain([self.room]);
        let files = newest_files(context, rooms, self.before);
        let page = build_page(self, context, files, &shown);
        context.respond::<Self>(&page);
        Ok(())
    }
}

/// The retained files of several rooms that are older than `before`, newest first. Each is given as
/// its message and that message's event.
fn newest_files(
    context: &RequestContext<'_>,
    rooms: impl Iterator<Item = RoomId>,
    before: Option<MessageRef>,
) -> impl Iterator<Item = (MessageRef, EventId)> {
    let ledger = context.file_ledger();
    let state = context.state();
    let mut lists = Vec::new();
    for room in rooms {
        let cutoff_ms = state.cutoff_ms(room);
        let retained = ledger
            .newest_in(room, before)
            .take_while(move |(message, _)| !is_before_cutoff(message.mid, cutoff_ms));
        lists.push(retained.peekable());
    }

    // Merge the lists by always taking from the one whose next file is the newest. Messages sort by
    // their IDs, which begin with a time.
    std::iter::from_fn(move || {
        let heads = lists.iter_mut().filter_map(|list| {
            let (message, _) = *list.peek()?;
            Some((message, list))
        });
        let (_, newest_list) = heads.max_by_key(|(message, _)| *message)?;
        newest_list.next()
    })
}

/// Fills a page from the start of `files`. `shown` has the events that clients may be shown, which
/// leaves out the messages that wait until this server knows who may read them.
fn build_page(
    request: &ListFiles,
    context: &RequestContext<'_>,
    mut files: impl Iterator<Item = (MessageRef, EventId)>,
    shown: &Vector,
) -> FileList {
    let state = context.state();
    let mut messages = Vec::new();
    let mut last_examined = None;
    for (message, event) in files.by_ref().take(SCANNED_MAX) {
        // A message that may not be shown must not even be named as the place to continue.
        if !shown.covers(event) && !bug!(WithheldFileListed) {
            continue;
        }

        last_examined = Some(message);
        if !state.is_account_erased(message.author)
            && !ignores(state, context.account(), message.author)
        {
            messages.push(message);
        }

        if messages.len() == FILES_PER_PAGE {
            break;
        }
    }

    let has_more = files.next().is_some();
    let continue_before = if has_more { last_examined } else { None };
    FileList::new(*request, messages, continue_before)
}
