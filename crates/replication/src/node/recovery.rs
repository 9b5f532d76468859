//! Writes events again that were salvaged from a damaged database, and that no other server has.
//!
//! A log has no gaps. So a server that has lost one event of a log drops all later ones too, and
//! fetches them from its peers. The peers may lack some of those, although this server has already
//! acknowledged them to clients. `crates/services/src/runtime/salvage.rs` finds such events, and
//! this file appends them as new events of the current run.
//!
//! Each keeps its message ID and its original time. It is therefore not duplicated if a client
//! resends it, or if a disk with the original comes back.

use chatty_protocol::bugs::bug;
use chatty_protocol::types::event::{Change, EncodedBody, Event, Identity};
use chatty_protocol::types::time::{Hlc, Now};

use super::Node;
use super::import_log::ImportLog;
use crate::store::Entry;

impl Node {
    /// Appends the salvaged events again. This stops if the server rejects writes, and skips the
    /// changes of features that some server does not support yet. The caller later checks what is
    /// still missing.
    #[doc(hidden)]
    pub fn rewrite_recovered(&mut self, now: Now, entries: &[Entry]) {
        for Entry { log, event, .. } in entries {
            if self.writable().is_err() {
                return;
            }

            // Writing a change of a feature that is too new would disconnect all older servers.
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

            // The event gets a new timestamp, which need not follow any that a client has seen.
            let nothing_seen = Hlc::default();

            // This fails only if the body is too long, and it was accepted once before.
            let _ = self.append_with_time(now, event.wall_ms, nothing_seen, identity, body);
        }
    }

    /// Appends an event again that was imported from another chat. Such an event also keeps its
    /// timestamp, which orders it in its room. It therefore goes to an [`ImportLog`] instead of
    /// this run's own log.
    fn rewrite_imported(&mut self, event: &Event) {
        // Timestamps increase within a log, so an event that is older than the previous one starts
        // a new log.
        let reusable_log = self.recovered_imports.take().filter(|log| log.accepts(event.hlc));
        let mut log = reusable_log.unwrap_or_else(|| ImportLog::new(self));
        log.append(self, event.clone());
        self.recovered_imports = Some(log);
    }
}
