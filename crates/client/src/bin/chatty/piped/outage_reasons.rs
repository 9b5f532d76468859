//! Reports why no server is responding, each reason once per outage.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use chatty_client::chat::State;

/// An outage is reported after this long. Most failovers are quicker.
const REPORT_AFTER: Duration = Duration::from_secs(2);
/// The most reasons reported in one outage. Reasons that contain a number could be endless.
const REASONS_MAX: usize = 32;

/// What has been reported about the current outage.
#[derive(Default)]
pub struct Outage {
    since: Option<Instant>,
    reported: BTreeSet<String>,
    is_announced: bool,
}

impl Outage {
    /// Call periodically. Returns anything not yet reported. `tried` lists the servers, for when no reason is known.
    pub fn poll(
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
        if now.duration_since(since) < REPORT_AFTER {
            return None;
        }

        let mut unreported = state.reasons();
        unreported.retain(|reason| !self.reported.contains(reason));
        unreported.truncate(REASONS_MAX.saturating_sub(self.reported.len()));
        self.reported.extend(unreported.iter().cloned());

        let first = !std::mem::replace(&mut self.is_announced, true);
        match unreported.as_slice() {
            [] if first => Some(format!("no server has answered yet; trying {}", tried())),
            [] => None,
            unreported => {
                Some(format!("no server answers, still trying: {}", unreported.join("; ")))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use chatty_client::LostWhy;
    use chatty_protocol::id::ServerName;

    fn failing(servers: &[&str]) -> State {
        let error = |server: &&str| ((*server).to_owned(), LostWhy::Dead);
        State { troubles: servers.iter().map(error).collect(), ..State::default() }
    }

    fn seconds(after: u64) -> Duration {
        Duration::from_secs(after)
    }

    #[test]
    fn each_reason_is_reported_once_per_outage() {
        let mut outage = Outage::default();
        let start = Instant::now();
        let mut poll =
            |after, state: &State| outage.poll(start + seconds(after), state, || "a:1, b:1".into());
        let reported = |reason: &str| Some(format!("no server answers, still trying: {reason}"));

        assert_eq!(poll(0, &failing(&["a:1"])), None);
        assert_eq!(poll(1, &failing(&["a:1"])), None, "a fail-over may take as long");
        assert_eq!(poll(2, &failing(&["a:1"])), reported("a:1: its process has exited"));
        assert_eq!(poll(3, &failing(&["a:1"])), None);
        assert_eq!(poll(4, &failing(&["b:1", "a:1"])), reported("b:1: its process has exited"));

        let attached = State { server: ServerName::new("s1").ok(), ..State::default() };
        assert_eq!(poll(5, &attached), None);
        assert_eq!(poll(6, &failing(&["a:1"])), None);
        assert_eq!(
            poll(8, &failing(&["a:1"])),
            reported("a:1: its process has exited"),
            "another outage"
        );
    }

    #[test]
    fn unresponsive_servers_are_named() {
        let mut outage = Outage::default();
        let start = Instant::now();
        let mut poll =
            |after, state: &State| outage.poll(start + seconds(after), state, || "a:1, b:1".into());
        assert_eq!(poll(0, &failing(&[])), None);
        let reported = poll(2, &failing(&[]));
        assert_eq!(reported.as_deref(), Some("no server has answered yet; trying a:1, b:1"));
        assert_eq!(poll(3, &failing(&[])), None);
        assert!(poll(10, &failing(&["a:1"])).is_some(), "now there is a reason");
    }
}
