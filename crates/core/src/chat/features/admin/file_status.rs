//! How many of the cluster's files a server holds.

pub use chatty_protocol::features::admin::file_status::FileStatus;
use chatty_protocol::features::admin::file_status::FileStatusFields;

use crate::node::files::{FileLedger, FileTotals};

pub(crate) fn file_status(ledger: &FileLedger) -> Option<FileStatus> {
    let FileTotals { files, bytes, to_fetch, incomplete, elsewhere } = ledger.totals();
    let [count, to_fetch, incomplete] =
        [files - elsewhere, to_fetch, incomplete].map(|count| count as u64);
    (count > 0).then_some(FileStatusFields { count, bytes, to_fetch, incomplete }.build())
}
