//! Builds [`FileStatus`], which says how many of the cluster's uploaded files a server holds. It is
//! sent with the server's status, and so is [`IncompleteFiles`], which says whether any are lost.

pub use chatty_protocol::features::admin::file_status::{FileStatus, IncompleteFiles};
use chatty_protocol::features::admin::file_status::{
    FileStatusFields, IncompleteFilesFields, LOST_LISTED_MAX,
};

use crate::chat::access;
use crate::chat::state::ReplicatedState;
use crate::node::Node;
use crate::node::files::{FileLedger, FileTotals};
use crate::types::event::Identity;
use crate::types::time::Time;

/// Summarizes this server's record of files. Returns `None` if there is no file that it should
/// hold.
pub(crate) fn file_status(ledger: &FileLedger) -> Option<FileStatus> {
    let FileTotals { files, bytes, to_fetch, incomplete, elsewhere } = ledger.totals();

    // The files that are `elsewhere` stay at other sites until a user reads them. This server is
    // not meant to hold them, so they don't count.
    let count = files - elsewhere;
    if count == 0 {
        return None;
    }

    let fields = FileStatusFields {
        count: count as u64,
        bytes,
        to_fetch: to_fetch as u64,
        incomplete: incomplete as u64,
    };
    Some(fields.build())
}

/// Explains the files that `status` counts as incomplete. Returns `None` if there are none. Lost
/// files in public rooms are listed if `names_public_rooms` is set, and others never are.
pub(crate) fn incomplete_files(
    state: &ReplicatedState,
    node: &Node,
    now: Time,
    status: FileStatus,
    names_public_rooms: bool,
) -> Option<IncompleteFiles> {
    if status.incomplete == 0 {
        return None;
    }

    let in_public_room = |message: &Identity| {
        let name = state.name(message.room)?;
        let may_be_named = names_public_rooms && access::is_public(state, message.room);
        may_be_named.then(|| (name.to_owned(), message.mid))
    };
    let lost_files = node.lost_files(now);
    let listed = lost_files.iter().filter_map(in_public_room).take(LOST_LISTED_MAX).collect();

    let lost = lost_files.len() as u64;
    let unfinished = node.broadcast.files.unfinished_count() as u64;
    let undecided = status.incomplete.saturating_sub(lost + unfinished);
    Some(IncompleteFilesFields { unfinished, lost, undecided, listed }.build())
}

/// Describes the oldest lost files for the operator, each by its sender, room and message.
pub(crate) fn describe_lost_files(state: &ReplicatedState, node: &Node, now: Time) -> Vec<String> {
    let describe = |message: Identity| {
        let sender = state.display_name(message.account);
        let room = state.name(message.room).unwrap_or("a direct conversation");
        format!("the file that {sender} sent in {room} as message {}", message.mid)
    };
    node.lost_files(now).into_iter().take(LOST_LISTED_MAX).map(describe).collect()
}
