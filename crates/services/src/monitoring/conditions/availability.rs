//! The conditions about servers that are slow or keep losing contact. Such servers look healthy
//! most of the time, so these conditions cover the last minute.

use chatty_core::node::availability::RecentFaults;

use super::{Code, Search};

impl Search<'_> {
    pub(super) fn availability(&mut self, faults: &RecentFaults) {
        let me = self.me;

        // A disk that refuses writes is a problem of its own.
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

        let action =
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
            let summary = format!("{me} keeps losing contact with the other servers.");
            self.add(Code::OftenCutOff, summary, action(me));
        } else {
            for name in &faults.flapping_peers {
                let summary = format!("{name} keeps losing contact with {me}.");
                self.add(Code::OftenCutOff, summary, action(name)).about(name);
            }
        }
    }
}
