//! Lists the messages of a conversation that have a file, from the file ledger.

pub use chatty_protocol::features::timeline::file_list::{FILES_PER_PAGE, FileList, ListFiles};

use crate::bugs::bug;
use crate::chat::access::Permission;
use crate::chat::features::account::settings::ignores;
use crate::chat::features::room::imported_direct::readable_history;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, cost};
use crate::chat::gate::Readable;
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::store::is_before_cutoff;

/// The maximum number of files examined for one response.
const SCANNED_MAX: usize = 1000;

fn authorize(request: &ListFiles, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
    // With imported history, it is the requester's direct conversation, even before its first message.
    if readable_history(context, request.room).is_empty() {
        context.authorize_conversation(request.room, Permission::Download)?;
    }
    Ok(())
}

impl FeatureHandler for ListFiles {
    const ACCESS: Access<Self> =
        Access::new(Scopes::CHAT, Needs::Rule("Can download files", authorize), Audit::None);
    const COST: u64 = cost::READ;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let earlier = readable_history(context, self.room);

        let shown = context.shown_events();
        let ledger = context.file_ledger();
        let state = context.state();
        let mut lists: Vec<_> = earlier
            .into_iter()
            .map(Readable::room)
            .chain([self.room])
            .map(|room| {
                let cutoff_ms = state.cutoff_ms(room);
                let files = ledger.newest_in(room, self.before);
                files
                    .take_while(move |(message, _)| !is_before_cutoff(message.mid, cutoff_ms))
                    .peekable()
            })
            .collect();
        let mut files = std::iter::from_fn(move || {
            let heads = lists.iter_mut().filter_map(|list| Some((list.peek()?.0, list)));
            heads.max_by_key(|(message, _)| *message)?.1.next()
        });
        let mut messages = Vec::new();
        let mut last = None;
        for (message, event) in files.by_ref().take(SCANNED_MAX) {
            if !shown.covers(event) && !bug!(WithheldFileListed) {
                continue;
            }

            last = Some(message);
            if !state.is_account_erased(message.author)
                && !ignores(state, context.account(), message.author)
            {
                messages.push(message);
            }

            if messages.len() == FILES_PER_PAGE {
                break;
            }
        }
        let list = FileList::new(*self, messages, last.filter(move |_| files.next().is_some()));
        context.respond::<Self>(&list);
        Ok(())
    }
}
