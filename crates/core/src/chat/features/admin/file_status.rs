//! Builds [`FileStatus`], which says how many of the cluster's uploaded files a server holds. It is
//! sent with the server's status.

pub use chatty_protocol::features::admin::file_status::FileStatus;
use chatty_protocol::features::admin::file_status::FileStatusFields;

use crate::node::files::{FileLedger, FileTotals};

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
