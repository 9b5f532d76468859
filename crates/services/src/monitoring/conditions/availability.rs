//! Finds the conditions about servers that are slow or keep losing contact. Such servers look
//! healthy most of the time, so these conditions cover the last minute.
//!
//! A *condition* is something that is wrong, with a summary and an action for the operator.
//! [`Search`] collects this server's conditions for the monitor. A condition concerns this server,
//! unless `about` names another.

use chatty_core::node::availability::RecentFaults;

use super::{Code, Search};

impl Search<'_> {
    /// Adds the conditions that follow from the faults of the last minute.
    pub(super) fn availability(&mut self, faults: &RecentFaults) {
        self.slowness(faults);
        self.lost_contact(faults);
    }

    /// Adds a condition if this server has withdrawn, or its disk is slow.
    fn slowness(&mut self, faults: &RecentFaults) {
        let me = self.me;

        // A disk that refuses writes is slow too, but has a condition of its own.
        if (faults.is_withdrawn || faults.is_slow) && !self.server.is_disk_failing {
            let summary = if faults.is_withdrawn {
                format!(
                    "{me} is much slower than the other servers, so it has sent its clients to them."
                )
            } else {
                format!("Messages have been taking seconds to reach the disk of {me}.")
            };
            let action = format!(
                "Check the disk, the load and the network of {me}, and read its log. It recovers by itself once it keeps up."
            );
            self.add(Code::Slow, summary, action);
        }
    }

    /// Adds the conditions about *flapping* peers, which keep falling silent without having
    /// restarted. If this server also keeps losing its majority, the fault may be its own.
    fn lost_contact(&mut self, faults: &RecentFaults) {
        let me = self.me;
        let check_network_of =
            |name| format!("Check the network of {name}, and whether its machine is being paused.");
        if faults.is_often_cut_off
            && let [peer] = &faults.flapping_peers[..]
        {
            // Without a third server to compare with, the fault could be at either end.
            let summary = format!("{me} and {peer} keep losing contact with each other.");
            let action =
                "Check the network between them, and whether one of the machines is being paused.";
            self.add(Code::OftenCutOff, summary, action);
        } else if faults.is_often_cut_off {
            // Several peers keep falling silent, so this server is the likely cause.
            let summary = format!("{me} keeps losing contact with the other servers.");
            self.add(Code::OftenCutOff, summary, check_network_of(me));
        } else {
            // This server mostly keeps its majority, so each flapping peer is blamed.
            for name in &faults.flapping_peers {
                let summary = format!("{name} keeps losing contact with {me}.");
                self.add(Code::OftenCutOff, summary, check_network_of(name)).about(name);
            }
        }
    }
}
