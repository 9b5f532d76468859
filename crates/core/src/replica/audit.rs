//! Records the operator's commands in the audit log.
//!
//! Most audit records are derived from the change that they describe, when that change is written.
//! This file is for the commands that write no such change.

use chatty_protocol::features::admin::audit::AuditAction;

use super::Replica;
use crate::chat::features::admin::audit::Draft;
use crate::types::time::{Hlc, Now};

impl Replica {
    /// Records that the operator has performed `action`, with `detail` as further text.
    ///
    /// Nothing is recorded if this server can't write, or a server is too old for the audit log.
    pub fn audit(&mut self, now: Now, action: AuditAction, detail: &str) {
        let now = self.node.tick(now);
        let record = Draft::by_operator(action).detail(detail);

        // No client request causes the record, so it has no change ID and no timestamp to follow.
        let change_id = None;
        let nothing_seen = Hlc::default();
        record.write(&self.chat.state, &mut self.node, now, change_id, nothing_seen);
    }
}
