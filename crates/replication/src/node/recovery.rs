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
    /// Rewrites events that no server has. Does nothing while writes are rejected, and the caller
    /// later checks what is still missing. It also skips feature changes that some server does not
    /// support yet, because writing one would cut off all older servers.
    #[doc(hidden)]
    pub fn rewrite_recovered(&mut self, now: Now, entries: &[Entry]) {
        for Entry { log, event, .. } in entries {
            if self.writable().is_err() {
                return;
            }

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
            // Other servers have accepted this body before.
            let _ = self.append_with_time(now, event.wall_ms, Hlc::default(), identity, body);
        }
    }

    /// An imported event keeps its timestamp too, so it goes to an import log.
    fn rewrite_imported(&mut self, event: &Event) {
        let current = self.recovered_imports.take().filter(|log| log.accepts(event.hlc));
        let mut log = current.unwrap_or_else(|| ImportLog::new(self));
        log.append(self, event.clone());
        self.recovered_imports = Some(log);
    }
}
