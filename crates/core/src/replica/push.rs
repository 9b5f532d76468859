//! Connects [`crate::chat::notifications::push`], which decides who is notified, to the Web Push
//! client of the driver. The driver is the code that does the replica's I/O.
//!
//! The driver takes each notification from [`Replica::poll_push`], tries to send it, and reports
//! the outcome to [`Replica::on_push_sent`].
//!
//! Push notifications are also used for *paging*: alerting a group of users when a monitoring
//! system reports an incident. The driver can ask here whether paging works.

use super::Replica;
use crate::chat::features::room::paging::{PagingHealth, status};
use crate::types::push::{Push, PushId, PushOutcome, PushSettings};
use crate::types::time::Now;

impl Replica {
    /// Turns push notifications on. The driver must then call [`Self::poll_push`] in every
    /// iteration of its event loop.
    pub fn enable_push(&mut self, settings: PushSettings) {
        self.chat.pushes.settings = Some(settings);
    }

    /// Turns push notifications off.
    pub fn disable_push(&mut self) {
        self.chat.pushes.settings = None;
    }

    /// Takes the next notification to send. The driver must report the outcome to
    /// [`Self::on_push_sent`], because only a limited number of notifications can be in flight.
    pub fn poll_push(&mut self) -> Option<Push> {
        self.chat.pushes.poll()
    }

    /// Checks for problems with paging, such as an alert that reaches nobody.
    pub fn paging_health(&self, now: Now) -> PagingHealth {
        status::health(&self.chat, self.node.clock.client_time_ms(now))
    }

    /// Handles the outcome of an attempt to send the notification with this `id`.
    pub fn on_push_sent(&mut self, now: Now, id: PushId, outcome: PushOutcome) {
        let now = self.node.tick(now);
        let effects = self.chat.pushes.on_sent(&self.node, now, id, outcome);
        for effect in effects {
            effect.apply(&mut self.chat, &mut self.node, now);
        }
    }
}
