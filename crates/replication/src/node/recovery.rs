//! Rewrites events that only a damaged disk had.
//!
//! A log has no holes, so a disk that lost an event drops everything after it and fetches the rest
//! from other servers. Events that none of them has were still acknowledged. This run therefore
//! writes them again with their old ids and times, so that they are not duplicated if a client
//! resends them or a disk with the original comes back.

use chatty_protocol::bugs::bug;
use chatty_protocol::types::event::{Change, EncodedBody, Event, Identity};
use chatty_protocol::types::time::{Hlc, Now};

use super::Node;
use super::import_log::ImportLog;
use crate::store::Entry;

impl Node {
    /// Rewrites events that no server has. It stops if writes are rejected, and skips feature changes that some server
    /// does not support yet. The caller later checks what is still missing.
    #[doc(hidden)]
    pub fn rewrite_recovered(&mut self, now: Now, entries: &[Entry]) {
        for Entry { log, event, .. } in entries {
            if self.writable().is_err() {
                return;
            }

            // Writing a change of a feature that is too new would cut off all older servers.
            let is_change = event.kind == Change::KIND;
            if is_change && self.check_feature(Change::feature_of(&event.body)).is_err() {
                continue;
            }
            if log.origin.is_import() && !bug!(ImportRecoveredAsNew) {
                self.rewrite_imported(event);
                continue;
            }

            let identity = Identity { room: event.room, account: event.actor, mid: event.mid };
            let body = EncodedBody(event.kind, event.body.clone());

            // The result is ignored, because the body was accepted once before.
            let _ = self.append_with_time(now, event.wall_ms, Hlc::default(), identity, body);
        }
    }

    /// An imported event keeps its timestamp too, so it goes to an import log.
    fn rewrite_imported(&mut self, event: &Event) {
        // Timestamps increase within a log, so an older event needs a new one.
        let current = self.recovered_imports.take().filter(|log| log.accepts(event.hlc));
        let mut log = current.unwrap_or_else(|| ImportLog::new(self));
        log.append(self, event.clone());
        self.recovered_imports = Some(log);
    }
}
