//! What clients were told and have not taken, of each and of all together.
//!
//! The bounds of a session are wide enough for a client that is slow for a while, but thousands that take nothing could
//! still fill the memory. So all of them together have bounds, too. At those, clients with more than their share are
//! cut off, first those that took nothing for longest. So clients that read are served, whatever others do.
//!
//! An answer is made for one client: their bytes add up. A line is in memory once, however many clients it waits for.
//! What counts is how much was shown after the oldest line that somebody has not taken.

use super::Sessions;
use super::owed::Owed;
use crate::chat::Chat;
use crate::config::Limits;
use crate::io::Severity;
use crate::node::Node;
use crate::types::id::SessionId;

/// Bytes told so far, each item once. This is the clock that shows who takes nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Default)]
pub(super) struct Told {
    all: u64,
    /// How many of these bytes were lines that went to more than one client.
    lines: u64,
    /// What `all` was when all queues were last looked at.
    looked: u64,
    /// The most bytes of lines that can have waited at that time.
    waited: u64,
}

/// Who is told something.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum To {
    One,
    Several,
}

impl To {
    pub(super) const fn these(sessions: &[SessionId]) -> Self {
        if sessions.len() == 1 { Self::One } else { Self::Several }
    }
}

impl Told {
    /// An item more, after it was put into the queues.
    pub(super) const fn add(&mut self, cost: usize, to: To) {
        self.all += cost as u64;
        if matches!(to, To::Several) {
            self.lines += cost as u64;
        }
    }
}

/// What one session was told and has not taken.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(super) struct Queue {
    bytes: usize,
    /// The most of these bytes that can have been told to it alone.
    alone: usize,
    /// What `Told::all` was when it last took something, or began to have something to take.
    taken_at: u64,
    /// All of it was told after `Told::lines` was this…
    oldest: u64,
    /// … and all but its first `before_mark` bytes after it was this.
    mark: u64,
    before_mark: usize,
}

impl Queue {
    pub(super) const fn bytes(&self) -> usize {
        self.bytes
    }

    pub(super) fn add(&mut self, told: Told, cost: usize, to: To) {
        if self.bytes == 0 {
            let (taken_at, now) = (told.all, told.lines);
            *self = Self { taken_at, oldest: now, mark: now, ..Self::default() };
        }
        self.bytes += cost;
        if to == To::One {
            self.alone += cost;
        }
    }

    /// This many bytes have left, the oldest first.
    pub(super) fn take(&mut self, told: Told, bytes: usize) {
        self.bytes = self.bytes.saturating_sub(bytes);
        self.alone = self.alone.min(self.bytes);
        self.taken_at = told.all;
        self.before_mark = self.before_mark.saturating_sub(bytes);
        if self.before_mark == 0 {
            (self.oldest, self.mark, self.before_mark) = (self.mark, told.lines, self.bytes);
        }
    }

    /// Bytes of lines shown since the oldest of it.
    const fn lag(&self, told: Told) -> u64 {
        if self.bytes == 0 { 0 } else { told.lines - self.oldest }
    }
}

impl Owed {
    /// The most bytes that can have been made for it alone, told or held back.
    const fn alone(&self) -> usize {
        self.queue.alone + self.held_bytes
    }
}

/// Bytes of answers kept when those who take nothing were cut off.
const fn answers_kept(limits: &Limits) -> usize {
    limits.answers_bytes / 4 * 3
}

impl Sessions {
    /// Who must go for the bounds of all queues to hold. It looks only each time an eighth of the smaller bound was
    /// told, so that it costs little for each item.
    fn overdue(&mut self, limits: &Limits) -> Vec<SessionId> {
        let told = self.told;
        let step = limits.answers_bytes.min(limits.lines_bytes) as u64 / 8;
        if told.all - told.looked < step {
            return Vec::new();
        }
        let lag_max = limits.lines_bytes as u64 / 4 * 3;
        // Who has little to take keeps no lines in memory, however long ago it was told.
        let waits = self.all.values().map(|session| session.owed.queue.bytes as u64).sum::<u64>();
        (self.told.looked, self.told.waited) = (told.all, waits.min(lag_max));
        let mut overdue = Vec::new();
        let mut others = Vec::new();
        let mut bytes = 0;
        for (id, session) in &self.all {
            if waits > lag_max && session.owed.queue.lag(told) > lag_max {
                overdue.push(*id);
                continue;
            }
            let answers = session.owed.alone();
            if answers > 0 {
                bytes += answers;
                others.push((answers, session.owed.queue.taken_at, *id));
            }
        }
        if bytes > answers_kept(limits) {
            // Clients that have no more than their share go last.
            let part = answers_kept(limits) / others.len();
            others
                .sort_unstable_by_key(|(answers, taken_at, id)| (*answers <= part, *taken_at, *id));
            for (answers, _, id) in others {
                if bytes <= answers_kept(limits) {
                    break;
                }
                bytes -= answers;
                overdue.push(id);
            }
        }
        overdue
    }

    /// The most bytes of answers that clients can have left untaken, and of lines, each counted once.
    pub(super) fn untaken(&self) -> (usize, u64) {
        let answers = self.all.values().map(|session| session.owed.alone());
        let lag = self.all.values().map(|session| session.owed.queue.lag(self.told)).max();
        let since = self.told.waited + (self.told.all - self.told.looked);
        (answers.sum(), lag.unwrap_or(0).min(since))
    }
}

impl Chat {
    /// Keeps what waits for all clients within its bounds.
    pub(crate) fn relieve(&mut self, node: &mut Node) {
        let overdue = self.sessions.overdue(&node.config.limits);
        if overdue.is_empty() {
            return;
        }
        let what = format!(
            "disconnected {} clients that are not reading: send queues are full",
            overdue.len()
        );
        node.log(Severity::Warn, what);
        for id in overdue {
            self.drop_session(node, id);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_queue_knows_since_when_it_waits_though_it_is_never_empty() {
        let (mut told, mut queue) = (Told::default(), Queue::default());
        told.add(1000, To::Several); // before it came
        let mut show = |queue: &mut Queue, cost: usize| {
            queue.add(told, cost, To::Several);
            told.add(cost, To::Several);
            told
        };
        for _ in 0..100 {
            let told = show(&mut queue, 10);
            // It takes what came before this.
            queue.take(told, queue.bytes() - 10);
            assert!(queue.lag(told) <= 30, "{queue:?}");
        }
        for n in 1..=5 {
            let told = show(&mut queue, 10);
            assert!((10 * n..=10 * n + 30).contains(&queue.lag(told)), "{queue:?}");
        }
        let told = show(&mut queue, 10);
        queue.take(told, usize::MAX);
        assert_eq!((queue.bytes(), queue.lag(told)), (0, 0));
    }

    #[test]
    fn what_one_was_told_alone_is_never_counted_for_less_than_it_is() {
        let (told, mut queue) = (Told::default(), Queue::default());
        queue.add(told, 10, To::Several);
        queue.add(told, 5, To::One);
        queue.take(told, 10);
        assert_eq!((queue.bytes(), queue.alone), (5, 5));
        queue.add(told, 10, To::Several);
        queue.take(told, 5);
        assert_eq!((queue.bytes(), queue.alone), (10, 5), "it may be among what is left");
        queue.take(told, 6);
        assert_eq!((queue.bytes(), queue.alone), (4, 4));
    }
}
