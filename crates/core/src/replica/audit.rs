//! Records the operator's commands in the audit log.

use chatty_protocol::features::admin::audit::AuditAction;

use super::Replica;
use crate::chat::features::admin::audit::Draft;
use crate::types::time::{Hlc, Now};

impl Replica {
    /// Records a command that writes nothing from which a record could be derived.
    pub fn audit(&mut self, now: Now, action: AuditAction, detail: &str) {
        let now = self.node.tick(now);
        Draft::by_operator(action).detail(detail).write(
            &self.chat.state,
            &mut self.node,
            now,
            None,
            Hlc::default(),
        );
    }
}
