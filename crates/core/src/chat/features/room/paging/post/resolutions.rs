//! Posts a loss alert if a server has refused the resolution of a key that is still firing.
//!
//! That key's acknowledgement would hide its next outage. A loss alert prevents this for the
//! messages that are older than itself, so the one alert a day of `losses.rs` is not enough. Each
//! message of a key causes at most one further loss alert.

use std::collections::BTreeMap;
use std::time::Duration;

use super::keyed::{is_ongoing, latest_refusal_ms};
use super::losses::Loss;
use super::refusals;
use super::stored::StoredAlert;
use super::template::AlertTemplate;
use super::writer::AlertWriter;
use crate::chat::features::Refusal;
use crate::chat::features::room::paging::LossCause;
use crate::chat::notifications::push::open_alerts::OpenAlerts;
use crate::types::event::Identity;
use crate::types::id::{AccountId, Mid};
use crate::types::time::Time;
use crate::types::{first_sixteen, to_bytes};

/// The most keys that wait to be checked. That is twice a webhook's burst of alerts.
const PENDING_MAX: usize = 4096;
/// How long a key waits for a copy or a retry of its resolution, which another server may accept.
const COPY_DELAY: Duration = Duration::from_secs(3);

/// A key whose resolution was refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct RefusedKey {
    pub(super) webhook: AccountId,
    pub(super) fingerprint: u64,
}

/// The check that a key is waiting for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Check {
    due: Time,
    /// When this server last learned of a refusal.
    learned: Time,
    /// How long before that the latest refusal was. Unlike a time, this needs no agreement of clocks.
    age: Duration,
    /// Whether the peers are asked to do it too, because this server may be unable to.
    is_offered: bool,
}

impl Check {
    /// The time since the latest refusal.
    fn age_at(self, now: Time) -> Duration {
        self.age.saturating_add(now.since(self.learned))
    }
}

/// The keys that have yet to be checked.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct RefusedResolutions {
    pending: BTreeMap<RefusedKey, Check>,
}

impl RefusedResolutions {
    /// Adds a key whose resolution was refused `age` ago.
    pub(super) fn add(&mut self, now: Time, key: RefusedKey, age: Duration, is_offered: bool) {
        if self.pending.len() >= PENDING_MAX {
            return;
        }

        let new_check = Check { due: now + COPY_DELAY, learned: now, age, is_offered };
        let check = self.pending.entry(key).or_insert(new_check);
        check.age = check.age_at(now).min(age);
        check.learned = now;
        check.is_offered |= is_offered;
    }

    pub(super) fn remove(&mut self, key: RefusedKey) {
        self.pending.remove(&key);
    }

    pub(super) fn next_deadline(&self) -> Option<Time> {
        self.pending.values().map(|check| check.due).min()
    }

    pub(super) fn due(&self, now: Time) -> impl Iterator<Item = RefusedKey> {
        self.pending.iter().filter(move |(_, check)| check.due <= now).map(|(key, _)| *key)
    }

    pub(super) fn has_offer(&self) -> bool {
        self.pending.values().any(|check| check.is_offered)
    }

    /// The keys to offer, each with the time since its refusal.
    pub(super) fn offered(&self, now: Time) -> impl Iterator<Item = (RefusedKey, Duration)> {
        let offered = self.pending.iter().filter(|(_, check)| check.is_offered);
        offered.map(move |(key, check)| (*key, check.age_at(now)))
    }
}

impl RefusedKey {
    /// The key's messages, and the loss alerts that may cover them.
    pub(super) fn candidate_messages(self, open_alerts: &OpenAlerts) -> Vec<Identity> {
        let mut messages: Vec<_> = open_alerts.find(self.webhook, self.fingerprint).collect();
        let Some(room) = messages.first().map(|message| message.room) else { return messages };

        let just_changed = open_alerts.unread_in_room(room);
        messages.extend(just_changed.filter(|message| message.account == self.webhook));

        // The index doesn't have the loss alerts that were deleted.
        let derived: Vec<_> = messages.iter().copied().map(loss_alert_for).collect();
        messages.extend(derived);
        messages.extend(open_alerts.find(self.webhook, LossCause::Unwritable.fingerprint()));
        messages
    }

    /// Posts a loss alert if the key needs one. It stays pending until a read shows that it needs
    /// none. `candidates` were read when this server's log was on disk up to `durable_seq`.
    pub(super) fn check(
        self,
        writer: &mut AlertWriter<'_>,
        candidates: &[StoredAlert],
        durable_seq: u64,
    ) -> Result<(), Refusal> {
        // A peer may have confirmed it during the read.
        let pending = &writer.chat.alert_posts.resolutions.pending;
        let Some(check) = pending.get(&self).copied() else { return Ok(()) };

        let is_outdated = [self.fingerprint, LossCause::Unwritable.fingerprint()]
            .into_iter()
            .any(|fingerprint| writer.is_read_outdated(self.webhook, fingerprint, durable_seq));
        if is_outdated || writer.chat.pushes.open_alerts.is_loading() {
            return Ok(());
        }

        let now_ms = writer.now_ms();
        let age_ms = u64::try_from(check.age_at(writer.now.time).as_millis()).unwrap_or(u64::MAX);
        if let Some(alert) = self.missing_loss_alert(candidates, now_ms.saturating_sub(age_ms))
            && let Some(template) = AlertTemplate::for_webhook(writer.chat, now_ms, self.webhook)
        {
            return Loss::refusal(self.webhook).write(writer, &template, alert.mid);
        }

        refusals::confirm_resolution(writer.chat, self);
        Ok(())
    }

    /// The loss alert to post, if the key's ongoing message is newer than all that exist, and had
    /// fired by `refused_ms`.
    fn missing_loss_alert(self, candidates: &[StoredAlert], refused_ms: u64) -> Option<Identity> {
        let of_webhook = candidates.iter().filter(|stored| stored.message.account == self.webhook);
        let reported_ms = latest_refusal_ms(of_webhook.clone());

        let messages = of_webhook.filter(|stored| {
            stored.report().is_some_and(|shown| shown.fingerprint == self.fingerprint)
        });
        let resolved_ms = messages.clone().filter_map(|stored| stored.report()?.resolved_ms).max();
        let ongoing = messages.filter(|stored| is_ongoing(stored, resolved_ms, refused_ms));
        let newest = ongoing.max_by_key(|stored| stored.started_ms())?;

        let fired_ms = newest.content.as_ref()?.fired_ms;
        let is_covered = reported_ms.is_some_and(|reported_ms| fired_ms < reported_ms);
        let alert = loss_alert_for(newest.message);
        let exists = candidates.iter().any(|stored| stored.message == alert);
        (fired_ms <= refused_ms && !is_covered && !exists).then_some(alert)
    }
}

/// The loss alert that a key's message can cause. Every server derives the same ID.
fn loss_alert_for(message: Identity) -> Identity {
    let hash = blake3::derive_key("chatty refused resolutions", &to_bytes(&message.mid));
    Identity { mid: Mid::at(message.mid.unix_ms(), first_sixteen(&hash.into())), ..message }
}
