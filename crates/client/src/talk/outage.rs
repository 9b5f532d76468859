//! While no server answers: which are tried, and why that fails. Each reason is told once.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use chatty_client::chat::State;

/// Time without a server before a person is told. A fail-over mostly takes less.
const PATIENCE: Duration = Duration::from_secs(2);
/// Most reasons told in one outage. Reasons with a number in them could go on for ever.
const REASONS_MAX: usize = 32;

/// See the module.
#[derive(Default)]
pub struct Outage {
    since: Option<Instant>,
    told: BTreeSet<String>,
    told_any: bool,
}

impl Outage {
    /// Looks at the session, now and then. Gives what a person has not been told yet. `tried` names
    /// the servers, for as long as there is no reason.
    pub fn look(
        &mut self,
        now: Instant,
        state: &State,
        tried: impl FnOnce() -> String,
    ) -> Option<String> {
        if state.server.is_some() || state.ended.is_some() {
            *self = Self::default();
            return None;
        }
        let since = *self.since.get_or_insert(now);
        if now.duration_since(since) < PATIENCE {
            return None;
        }
        let mut news = state.reasons();
        news.retain(|reason| !self.told.contains(reason));
        news.truncate(REASONS_MAX.saturating_sub(self.told.len()));
        self.told.extend(news.iter().cloned());
        let first = !std::mem::replace(&mut self.told_any, true);
        match news.as_slice() {
            [] if first => Some(format!("no server has answered yet; trying {}", tried())),
            [] => None,
            news => Some(format!("no server answers, still trying: {}", news.join("; "))),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use chatty_client::LostWhy;
    use chatty_core::id::Slot;

    fn failing(servers: &[&str]) -> State {
        let trouble = |server: &&str| ((*server).to_owned(), LostWhy::Dead);
        State { troubles: servers.iter().map(trouble).collect(), ..State::default() }
    }

    fn seconds(after: u64) -> Duration {
        Duration::from_secs(after)
    }

    #[test]
    fn each_reason_is_told_once_in_an_outage() {
        let (mut outage, start) = (Outage::default(), Instant::now());
        let mut look =
            |after, state: &State| outage.look(start + seconds(after), state, || "a:1, b:1".into());
        let told = |reason: &str| Some(format!("no server answers, still trying: {reason}"));

        assert_eq!(look(0, &failing(&["a:1"])), None);
        assert_eq!(look(1, &failing(&["a:1"])), None, "a fail-over may take as long");
        assert_eq!(look(2, &failing(&["a:1"])), told("a:1: its process has exited"));
        assert_eq!(look(3, &failing(&["a:1"])), None);
        assert_eq!(look(4, &failing(&["b:1", "a:1"])), told("b:1: its process has exited"));

        let attached = State { server: Slot::new("s1").ok(), ..State::default() };
        assert_eq!(look(5, &attached), None);
        assert_eq!(look(6, &failing(&["a:1"])), None);
        assert_eq!(
            look(8, &failing(&["a:1"])),
            told("a:1: its process has exited"),
            "another outage"
        );
    }

    #[test]
    fn servers_that_keep_silent_are_named() {
        let (mut outage, start) = (Outage::default(), Instant::now());
        let mut look =
            |after, state: &State| outage.look(start + seconds(after), state, || "a:1, b:1".into());
        assert_eq!(look(0, &failing(&[])), None);
        let told = look(2, &failing(&[]));
        assert_eq!(told.as_deref(), Some("no server has answered yet; trying a:1, b:1"));
        assert_eq!(look(3, &failing(&[])), None);
        assert!(look(10, &failing(&["a:1"])).is_some(), "now there is a reason");
    }
}
