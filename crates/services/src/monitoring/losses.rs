//! Remembers when this server first noticed that each lost file was lost.
//!
//! Some losses can't be ended, such as that of a file in a direct conversation whose sender has
//! left. So a loss is a problem only while it is *recent*, and a warning afterwards. The times are
//! saved in the data folder, so that a restart doesn't make a loss recent again.

use std::collections::BTreeSet;
use std::path::Path;
use std::time::SystemTime;

use chatty_core::event::Identity;
use chatty_core::replica::Replica;
use chatty_core::types::time::Now;
use chatty_runtime::system::state_file::StateFile;
use chatty_runtime::system::wall_clock::unix_ms;
use serde::{Deserialize, Serialize};

const FILE: &str = "lost-files.json";
/// How long a loss is recent: a week.
const RECENT_MS: u64 = 7 * 86_400_000;
/// How many losses are remembered. Those of the newest messages are kept.
const LOSSES_MAX: usize = 1000;

/// The losses that this server has noticed, and that have not ended.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Losses {
    noticed: Vec<Loss>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Loss {
    message: Identity,
    /// When the loss was first noticed, in Unix milliseconds.
    noticed_ms: u64,
}

impl Losses {
    /// Reads the losses from a data folder, and returns them with the file to save them in.
    pub(super) fn open(data: &Path) -> (StateFile, Self) {
        let (file, losses) = StateFile::open::<Self>(data, FILE);
        (file, losses.unwrap_or_default())
    }

    /// Adds the replica's new losses, and forgets those that have ended.
    pub(super) fn updated(mut self, replica: &Replica, now: Now) -> Self {
        // No file counts as lost while a server is unreachable, but that doesn't end a loss.
        let has_no_copy = |message: &Identity| {
            replica.file_state(now, message).is_some_and(|(_state, copies)| copies == 0)
        };
        self.update(&replica.lost_files(now), has_no_copy, unix_ms(SystemTime::now()));
        self
    }

    /// Whether a loss was first noticed within the last week.
    pub(super) fn has_recent(&self) -> bool {
        self.has_recent_at(unix_ms(SystemTime::now()))
    }

    fn update(&mut self, lost: &[Identity], has_no_copy: impl Fn(&Identity) -> bool, now_ms: u64) {
        self.noticed.retain(|loss| has_no_copy(&loss.message));

        let known: BTreeSet<Identity> = self.noticed.iter().map(|loss| loss.message).collect();
        let newest = lost.iter().rev().take(LOSSES_MAX);
        for &message in newest.filter(|message| !known.contains(*message)) {
            self.noticed.push(Loss { message, noticed_ms: now_ms });
        }

        self.noticed.sort_by_key(|loss| std::cmp::Reverse(loss.message.mid));
        self.noticed.truncate(LOSSES_MAX);
    }

    fn has_recent_at(&self, now_ms: u64) -> bool {
        // A time far ahead was recorded with a wrong clock.
        self.noticed.iter().any(|loss| now_ms.abs_diff(loss.noticed_ms) < RECENT_MS)
    }
}

#[cfg(test)]
mod tests {
    use chatty_core::id::{AccountId, Mid, RoomId};

    use super::*;

    fn message(mid: u128) -> Identity {
        Identity { room: RoomId::new(u128::MAX), account: AccountId::new(1), mid: Mid::new(mid) }
    }

    #[test]
    fn loss_is_recent_for_a_week_despite_restarts_and_unreachable_servers() {
        let mut losses = Losses::default();
        losses.update(&[message(1)], |_| true, 0);

        // After a restart, the server can't tell at first that the file is lost.
        let saved = serde_json::to_string(&losses).unwrap();
        let mut losses: Losses = serde_json::from_str(&saved).unwrap();
        losses.update(&[], |_| true, 1);
        losses.update(&[message(1)], |_| true, 2);

        assert!(losses.has_recent_at(RECENT_MS - 1));
        assert!(!losses.has_recent_at(RECENT_MS));
    }

    #[test]
    fn further_loss_is_recent_until_it_ends() {
        let mut losses = Losses::default();
        losses.update(&[message(1)], |_| true, 0);

        losses.update(&[message(1), message(2)], |_| true, RECENT_MS);
        assert!(losses.has_recent_at(RECENT_MS));

        losses.update(&[message(1)], |lost| *lost == message(1), RECENT_MS);
        assert!(!losses.has_recent_at(RECENT_MS));
    }
}
