//! Runs the writes that no request waits for, from `losses.rs`, `overtaken.rs`, `resolutions.rs` and
//! `revived.rs`.
//!
//! They are done in batches. Like a request, a batch first reads the messages that it depends on.
//! Work stays pending until it is done, so a server that can't write now does it later.

use std::time::Duration;

use super::AlertPosts;
use super::losses::Loss;
use super::overtaken;
use super::resolutions::RefusedKey;
use super::revived::Suspect;
use super::stored::StoredAlert;
use super::writer::AlertWriter;
use crate::chat::Chat;
use crate::chat::features::room::paging::LossCause;
use crate::chat::notifications::push::may_be_behind;
use crate::io::Output;
use crate::node::Node;
use crate::store::{Query, Rows};
use crate::types::event::Identity;
use crate::types::id::{AccountId, ReadToken};
use crate::types::time::{Now, Time};

/// The most losses in one batch. Each looks up about 150 IDs.
const LOSSES_PER_BATCH: usize = 8;
/// The most overtaken alerts in one batch.
const OVERTAKEN_PER_BATCH: usize = 256;
/// The most revived alerts in one batch. Each looks up all messages of its key.
const REVIVED_PER_BATCH: usize = 32;
/// The most refused resolutions in one batch. Each looks up all messages of its key.
const RESOLUTIONS_PER_BATCH: usize = 32;
/// The pause between two batches.
const BATCH_GAP: Duration = Duration::from_millis(50);
/// The delay after a batch could not be read or written.
const RETRY_DELAY: Duration = Duration::from_secs(1);

/// A batch that waits for its disk read.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Batch {
    token: ReadToken,
    /// How far this server's log was on disk when the read began.
    durable_seq: u64,
    losses: Vec<Loss>,
    overtaken: Vec<Identity>,
    revived: Vec<Suspect>,
    resolutions: Vec<RefusedKey>,
}

/// The progress of the pending work.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Background {
    reading: Option<Batch>,
    /// The earliest time for the next batch.
    not_before: Time,
}

impl AlertPosts {
    /// When [`Chat::start_alert_batch`] next has something to do.
    pub(crate) fn next_deadline(&self) -> Option<Time> {
        let has_work = !self.losses.pending.is_empty() || !self.overtaken.pending.is_empty();
        let not_before = self.background.not_before;
        let delayed = [self.revived.next_deadline(), self.resolutions.next_deadline()];
        let due = if has_work {
            not_before
        } else {
            delayed.into_iter().flatten().min()?.max(not_before)
        };
        self.background.reading.is_none().then_some(due)
    }

    /// Whether this server may recently have lost an alert without paging anyone about that.
    pub(crate) fn has_silent_loss(&self, now_ms: u64) -> bool {
        self.losses.has_silent(now_ms)
    }

    /// Whether this module started the disk read with this token.
    pub(crate) fn expects(&self, token: ReadToken) -> bool {
        self.background.reading.as_ref().is_some_and(|batch| batch.token == token)
    }
}

impl Chat {
    /// Arranges for an alert that says that a webhook's alerts may be lost, unless there is a
    /// recent one.
    pub(crate) fn report_lost_alerts(
        &mut self,
        node: &mut Node,
        now: Now,
        webhook: AccountId,
        cause: LossCause,
    ) {
        let now_ms = node.clock.client_time_ms(now);
        self.alert_posts.losses.add(Loss { webhook, cause }, &self.pushes.open_alerts, now_ms);
        self.start_alert_batch(node, now);
    }

    /// Takes on the work that the open alerts have found. Call this after each of their disk reads.
    pub(crate) fn collect_alert_work(&mut self, node: &mut Node, now: Now) {
        let open_alerts = &mut self.pushes.open_alerts;
        let now_ms = node.clock.client_time_ms(now);

        for (_room, webhook) in open_alerts.take_overflowed() {
            let loss = Loss { webhook, cause: LossCause::TooManyOpen };
            self.alert_posts.losses.add(loss, open_alerts, now_ms);
        }
        self.alert_posts.overtaken.collect(open_alerts, node.config.timing.max_skew_ms);

        self.start_alert_batch(node, now);
    }

    /// Starts the disk read of the next batch, if one is due.
    pub(crate) fn start_alert_batch(&mut self, node: &mut Node, now: Now) {
        if self.alert_posts.next_deadline().is_none_or(|at| at > now.time) {
            return;
        }
        if !self.can_write_alerts(node, now) {
            self.alert_posts.background.not_before = now.time + RETRY_DELAY;
            return;
        }

        let posts = &self.alert_posts;
        let losses: Vec<_> = posts.losses.pending.iter().copied().take(LOSSES_PER_BATCH).collect();
        let overtaken: Vec<_> =
            posts.overtaken.pending.keys().copied().take(OVERTAKEN_PER_BATCH).collect();
        let revived: Vec<_> = posts.revived.due(now.time).take(REVIVED_PER_BATCH).collect();
        let resolutions: Vec<_> =
            posts.resolutions.due(now.time).take(RESOLUTIONS_PER_BATCH).collect();

        let now_ms = node.clock.client_time_ms(now);
        let mut messages = overtaken.clone();
        for loss in &losses {
            messages.extend(loss.candidate_messages(self, now_ms));
        }
        for suspect in &revived {
            messages.extend(suspect.candidate_messages(&self.pushes.open_alerts));
        }
        for key in &resolutions {
            messages.extend(key.candidate_messages(&self.pushes.open_alerts));
        }
        messages.sort_unstable();
        messages.dedup();

        let token = self.sessions.read_token();
        let durable_seq = node.broadcast.durable().upto(node.own_log());
        self.alert_posts.background.reading =
            Some(Batch { token, durable_seq, losses, overtaken, revived, resolutions });
        node.emit(Output::Read(token, Query::Lines(messages)));
    }

    /// Writes the batch whose disk read has ended.
    pub(crate) fn finish_alert_batch(&mut self, node: &mut Node, now: Now, rows: Rows) {
        let Some(batch) = self.alert_posts.background.reading.take() else { return };

        let has_succeeded = match rows {
            Rows::Page(lines, _) if self.can_write_alerts(node, now) => {
                let candidates: Vec<_> = lines.iter().filter_map(StoredAlert::of).collect();
                batch.write(&mut AlertWriter::new(self, node, now), &candidates)
            }
            _ => false,
        };

        let delay = if has_succeeded { BATCH_GAP } else { RETRY_DELAY };
        self.alert_posts.background.not_before = now.time + delay;
    }

    /// Whether this server can write, and is not about to learn that another has done the work.
    pub(super) fn can_write_alerts(&self, node: &Node, now: Now) -> bool {
        node.writable().is_ok()
            && !may_be_behind(node)
            && !self.alert_posts.stalls.is_catching_up(node, now.time)
    }
}

impl Batch {
    /// Returns whether every write has succeeded. One that fails doesn't hold up the others.
    fn write(&self, writer: &mut AlertWriter<'_>, candidates: &[StoredAlert]) -> bool {
        let mut has_succeeded = true;
        for loss in &self.losses {
            has_succeeded &= loss.post(writer, candidates, self.durable_seq).is_ok();
        }
        for message in &self.overtaken {
            has_succeeded &=
                overtaken::resolve(writer, *message, candidates, self.durable_seq).is_ok();
        }
        for suspect in &self.revived {
            has_succeeded &= suspect.replace(writer, candidates, self.durable_seq).is_ok();
        }
        for key in &self.resolutions {
            has_succeeded &= key.check(writer, candidates, self.durable_seq).is_ok();
        }
        has_succeeded
    }
}
