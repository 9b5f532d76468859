//! Posts *loss alerts*, which say that some of a webhook's own alerts may page nobody.
//!
//! There is at most one a day for each webhook and cause. Its report has no start time, so its ID
//! is derived from the current period. Servers that post it at once therefore post one message, and
//! looking up the IDs of the last day finds an earlier one even if it was deleted.

use std::collections::{BTreeMap, BTreeSet};

use super::ids::{AlertIds, DAY_MS, RETRY_PERIOD_MS};
use super::stored::{StoredAlert, message_of};
use super::template::AlertTemplate;
use super::writer::AlertWriter;
use crate::bugs::bug;
use crate::chat::features::Refusal;
use crate::chat::features::room::paging::LossCause;
use crate::chat::features::room::webhooks::StoredWebhook;
use crate::chat::state::ReplicatedState;
use crate::chat::{Chat, registers};
use crate::types::alert::Report;
use crate::types::event::Identity;
use crate::types::id::AccountId;

/// The most losses that are remembered. There are a few causes for each of 200 webhooks.
const LOSSES_MAX: usize = 4096;

/// A reason for a loss alert.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Loss {
    pub(super) webhook: AccountId,
    pub(super) cause: LossCause,
}

/// The losses that this server has learned of.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Losses {
    /// Those whose alerts have yet to be posted, or found on the disk.
    pub(super) pending: BTreeSet<Loss>,
    /// Until which Unix millisecond each loss needs no further alert. This saves disk reads.
    reported_until_ms: BTreeMap<Loss, u64>,
}

impl Losses {
    pub(super) fn add(&mut self, loss: Loss, now_ms: u64) {
        let is_reported = self.reported_until_ms.get(&loss).is_some_and(|until| now_ms < *until);
        if !is_reported && self.pending.len() < LOSSES_MAX && !bug!(LossUnreported) {
            self.pending.insert(loss);
        }
    }

    fn mark_reported(&mut self, loss: Loss, until_ms: u64) {
        self.pending.remove(&loss);
        if self.reported_until_ms.len() >= LOSSES_MAX {
            self.reported_until_ms.pop_first();
        }
        self.reported_until_ms.insert(loss, until_ms);
    }
}

impl Loss {
    fn report(self) -> Report {
        Report {
            fingerprint: self.cause.fingerprint(),
            title: self.cause.title().into(),
            description: self.cause.advice().into(),
            ..Report::default()
        }
    }

    /// The webhook and the user group that it pages, unless the webhook can't post.
    fn poster(self, state: &ReplicatedState, now_ms: u64) -> Option<(StoredWebhook, &str)> {
        let group = state.get(registers::paged_group(self.webhook))?;
        let webhook = StoredWebhook::find_usable(state, now_ms, self.webhook).ok()?;
        Some((webhook, group))
    }

    /// The messages that may be recent alerts for this loss.
    pub(super) fn candidate_messages(self, chat: &Chat, now_ms: u64) -> Vec<Identity> {
        let Some((webhook, _group)) = self.poster(&chat.state, now_ms) else { return Vec::new() };

        let ids = AlertIds::of(&self.report(), now_ms);
        let derived = ids.of_last_day().map(|mid| message_of(&webhook, mid));
        // The index also has a message that retention made use another time.
        let indexed = chat.pushes.open_alerts.find(self.webhook, self.cause.fingerprint());
        derived.chain(indexed).collect()
    }

    /// Posts the alert for this loss, unless the `candidates` include one from the last 24 hours.
    pub(super) fn post(
        self,
        writer: &mut AlertWriter<'_>,
        candidates: &[StoredAlert],
    ) -> Result<(), Refusal> {
        let now_ms = writer.now_ms();
        let report = self.report();
        let ids = AlertIds::of(&report, now_ms);

        let earlier = candidates.iter().filter(|stored| {
            stored.message.account == self.webhook && ids.includes(stored.message.mid)
        });
        let until_ms = earlier.map(|stored| posted_by_ms(stored).saturating_add(DAY_MS)).max();
        if let Some(until_ms) = until_ms.filter(|until_ms| now_ms < *until_ms) {
            writer.chat.alert_posts.losses.mark_reported(self, until_ms);
            return Ok(());
        }

        let Some((webhook, group)) = self.poster(&writer.chat.state, now_ms) else {
            writer.chat.alert_posts.losses.pending.remove(&self);
            return Ok(());
        };
        let mid = ids.for_new_message(writer.chat.state.cutoff_ms(webhook.room), now_ms);
        let template = AlertTemplate::new(writer.chat, now_ms, webhook, group.to_owned());

        writer.post(&template, report, mid)?;
        writer.chat.alert_posts.losses.mark_reported(self, now_ms + DAY_MS);
        Ok(())
    }
}

/// The latest time at which a loss alert can have been posted, in Unix milliseconds.
fn posted_by_ms(stored: &StoredAlert) -> u64 {
    match &stored.content {
        Some(content) => content.fired_ms,
        // Of a deleted message, only the period in its ID is known.
        None => stored.message.mid.unix_ms() + RETRY_PERIOD_MS,
    }
}
