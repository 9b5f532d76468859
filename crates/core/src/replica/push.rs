//! Connects the driver's Web Push client to [`crate::chat::notifications::push`].

use super::Replica;
use crate::chat::features::room::paging::{PagingHealth, status};
use crate::types::push::{Push, PushId, PushOutcome, PushSettings};
use crate::types::time::Now;

impl Replica {
    /// Turns push notifications on. The driver must then call [`Self::poll_push`] in every tick.
    pub fn enable_push(&mut self, settings: PushSettings) {
        self.chat.pushes.settings = Some(settings);
    }

    /// Turns them off.
    pub fn disable_push(&mut self) {
        self.chat.pushes.settings = None;
    }

    /// Returns the next push to send. Its result must be reported to [`Self::on_push_sent`], which
    /// bounds how many are sent at once.
    pub fn poll_push(&mut self) -> Option<Push> {
        self.chat.pushes.poll()
    }

    /// What is wrong with paging.
    pub fn paging_health(&self, now: Now) -> PagingHealth {
        status::health(&self.chat, self.node.clock.client_time_ms(now))
    }

    /// Handles the result of sending a push.
    pub fn on_push_sent(&mut self, now: Now, id: PushId, outcome: PushOutcome) {
        let now = self.node.tick(now);
        for effect in self.chat.pushes.on_sent(&self.node, now, id, outcome) {
            effect.apply(&mut self.chat, &mut self.node, now);
        }
    }
}
