//! Posts *loss alerts*, which say that some of a webhook's own alerts may page nobody.
//!
//! There is at most one a day for each webhook and cause, apart from those of `resolutions.rs`. Its
//! report has no start time, so its ID is derived from the current period. Servers that post it at
//! once therefore post one message, and looking up the IDs of the last day finds an earlier one even
//! if it was deleted.
//!
//! A loss is *silent* if that day's alert is no longer open, so that nobody is paged for it. The
//! server then fails its health check for a while. So does a server that has refused an alert
//! because it can't write, until it or a peer has posted the loss alert.

use std::collections::{BTreeMap, BTreeSet};

use super::ids::{AlertIds, DAY_MS, RETRY_PERIOD_MS};
use super::stored::{StoredAlert, message_of};
use super::template::AlertTemplate;
use super::writer::AlertWriter;
use crate::bugs::bug;
use crate::chat::Chat;
use crate::chat::features::Refusal;
use crate::chat::features::room::paging::LossCause;
use crate::chat::features::room::webhooks::StoredWebhook;
use crate::chat::notifications::push::open_alerts::OpenAlerts;
use crate::chat::registers;
use crate::chat::sessions::rooms::creations::append_without_author;
use crate::types::alert::Report;
use crate::types::event::Identity;
use crate::types::id::{AccountId, Mid, RoomId};

/// The most losses that are remembered. There are a few causes for each of 200 webhooks.
pub(super) const LOSSES_MAX: usize = 4096;
/// For how long a silent loss is a problem.
const SILENT_FOR_MS: u64 = 3_600_000;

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
    /// Until which Unix millisecond each silent loss is a problem.
    silent_until_ms: BTreeMap<Loss, u64>,
}

impl Losses {
    pub(super) fn add(&mut self, loss: Loss, open_alerts: &OpenAlerts, now_ms: u64) {
        if self.reported_until_ms(loss, now_ms).is_some() {
            if !loss.drops_alerts()
                || open_alerts.is_known_open(loss.webhook, loss.cause.fingerprint())
            {
                return;
            }

            // Only the first silent loss needs a disk read, to confirm that its alert has ended.
            if self.prolong_silence(loss, now_ms) {
                return;
            }
        }

        self.add_pending(loss);
    }

    /// Like [`Self::add`], without trusting what this server knows of an earlier alert.
    pub(super) fn add_pending(&mut self, loss: Loss) {
        if self.pending.len() < LOSSES_MAX && !bug!(LossUnreported) {
            self.pending.insert(loss);
        }
    }

    /// Records a repeat of a loss that is silent, and can't have a new alert yet. Returns whether
    /// this is such a loss.
    pub(super) fn prolong_silence(&mut self, loss: Loss, now_ms: u64) -> bool {
        let is_silent = self.silent_until_ms.get(&loss).is_some_and(|until_ms| now_ms < *until_ms)
            && self.reported_until_ms(loss, now_ms).is_some();
        if is_silent {
            self.mark_silent(loss, now_ms);
        }
        is_silent
    }

    /// The webhooks that have had an alert refused, and still need a loss alert for that.
    pub(super) fn pending_refusals(&self) -> impl Iterator<Item = AccountId> {
        let refusals = self.pending.iter().filter(|loss| loss.cause == LossCause::Unwritable);
        refusals.map(|loss| loss.webhook)
    }

    /// Whether there has been a silent loss in the last hour, or a loss waits for a server that can
    /// write.
    pub(super) fn has_silent(&self, now_ms: u64) -> bool {
        self.silent_until_ms.values().any(|until_ms| now_ms < *until_ms)
            || self.pending_refusals().next().is_some()
    }

    /// When a loss can get its next alert, or `None` if this server knows of no recent one.
    fn reported_until_ms(&self, loss: Loss, now_ms: u64) -> Option<u64> {
        self.reported_until_ms.get(&loss).copied().filter(|until_ms| now_ms < *until_ms)
    }

    fn mark_silent(&mut self, loss: Loss, now_ms: u64) {
        if self.silent_until_ms.len() >= LOSSES_MAX {
            self.silent_until_ms.pop_first();
        }
        self.silent_until_ms.insert(loss, now_ms + SILENT_FOR_MS);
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
    /// The loss of a report that a server could not store.
    pub(super) const fn refusal(webhook: AccountId) -> Self {
        Self { webhook, cause: LossCause::Unwritable }
    }

    /// Whether alerts may be gone. If too many are open, all are stored, and only page later.
    fn drops_alerts(self) -> bool {
        self.cause != LossCause::TooManyOpen
    }

    fn report(self) -> Report {
        Report {
            fingerprint: self.cause.fingerprint(),
            title: self.cause.title().into(),
            description: self.cause.advice().into(),
            ..Report::default()
        }
    }

    /// The messages that may be recent alerts for this loss.
    pub(super) fn candidate_messages(self, chat: &Chat, now_ms: u64) -> Vec<Identity> {
        let Ok(webhook) = StoredWebhook::find_usable(&chat.state, now_ms, self.webhook) else {
            return Vec::new();
        };

        let ids = AlertIds::of(&self.report(), now_ms);
        let derived = ids.of_last_day().map(|mid| message_of(&webhook, mid));
        // The index also has a message that retention made use another time.
        let indexed = chat.pushes.open_alerts.find(self.webhook, self.cause.fingerprint());
        derived.chain(indexed).collect()
    }

    /// Posts the alert for this loss, unless the `candidates` include one from the last 24 hours.
    /// They were read when this server's log was on disk up to `durable_seq`. If they are outdated,
    /// the loss stays pending.
    pub(super) fn post(
        self,
        writer: &mut AlertWriter<'_>,
        candidates: &[StoredAlert],
        durable_seq: u64,
    ) -> Result<(), Refusal> {
        if writer.is_read_outdated(self.webhook, self.cause.fingerprint(), durable_seq) {
            return Ok(());
        }

        let now_ms = writer.now_ms();
        let ids = AlertIds::of(&self.report(), now_ms);

        let recent: Vec<&StoredAlert> = candidates
            .iter()
            .filter(|stored| stored.message.account == self.webhook)
            .filter(|stored| ids.includes(stored.message.mid) && now_ms < next_alert_ms(stored))
            .collect();
        let is_open =
            recent.iter().any(|stored| stored.content.is_some() && !stored.is_acknowledged);

        // The limit also holds if retention has removed the alert from the disk.
        let losses = &mut writer.chat.alert_posts.losses;
        let stored_until_ms = recent.into_iter().map(next_alert_ms).max();
        if let Some(until_ms) = stored_until_ms.or_else(|| losses.reported_until_ms(self, now_ms)) {
            losses.mark_reported(self, until_ms);
            if !is_open && self.drops_alerts() {
                losses.mark_silent(self, now_ms);
            }
            return Ok(());
        }

        let Some(template) = AlertTemplate::for_webhook(writer.chat, now_ms, self.webhook) else {
            writer.chat.alert_posts.losses.pending.remove(&self);
            return Ok(());
        };
        let mid = ids.for_new_message(writer.chat.state.cutoff_ms(template.webhook.room), now_ms);
        self.write(writer, &template, mid)?;

        // The new alert also stands for the losses that were silent.
        let losses = &mut writer.chat.alert_posts.losses;
        losses.mark_reported(self, now_ms + DAY_MS);
        losses.silent_until_ms.remove(&self);
        Ok(())
    }

    /// Writes an alert for this loss, regardless of earlier ones.
    pub(super) fn write(
        self,
        writer: &mut AlertWriter<'_>,
        template: &AlertTemplate,
        mid: Mid,
    ) -> Result<(), Refusal> {
        writer.post(template, self.report(), mid)?;

        // While some server is too old for the register, the alert is the only record.
        if self.cause == LossCause::Unwritable {
            let change = registers::alert_refused(self.webhook).change(&writer.now_ms());
            append_without_author(writer.node, writer.now, RoomId::cluster(), &change);
        }
        Ok(())
    }
}

/// The earliest time for the loss alert that follows this one, in Unix milliseconds.
fn next_alert_ms(stored: &StoredAlert) -> u64 {
    let posted_by_ms = match &stored.content {
        Some(content) => content.fired_ms,
        // Of a deleted message, only the period in its ID is known.
        None => stored.message.mid.unix_ms() + RETRY_PERIOD_MS,
    };
    posted_by_ms.saturating_add(DAY_MS)
}
