//! Compares the settings that all servers must share, and logs the differences. Each server sends
//! these settings in its *hello*, the first frame on a new connection.
//!
//! Servers with different voters would disagree about what is *replicated*, so they do not link.
//! Servers with different *retention*, the limit on how long messages are kept, do link. The most
//! lenient retention then applies.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

use chatty_core::event::Retention;
use chatty_core::id::ServerName;
use chatty_core::wire::frame::SharedConfig;

const DAY_MS: u64 = 86_400_000;

/// Compares the voters of two servers, each given as its name and its settings. Returns `None` if
/// they agree. Otherwise returns why they must not link, worded identically on both sides.
pub(super) fn voters_differ(
    me: (&ServerName, &SharedConfig),
    other: (&ServerName, &SharedConfig),
) -> Option<String> {
    let (my_name, my_config) = me;
    let (other_name, other_config) = other;
    if my_config.voters == other_config.voters {
        return None;
    }

    // Ordering the servers by name gives both sides the same text.
    let (first, second) = if my_name < other_name { (me, other) } else { (other, me) };
    let (first_name, first_config) = first;
    let (second_name, second_config) = second;
    Some(format!(
        "the configurations differ: {0} has the voters {1}, but {2} has {3}, so they would disagree about what \
         is replicated. Give both the same [[servers]] list in server.toml, \
         and restart the one that was wrong",
        first_name,
        voter_list(first_config),
        second_name,
        voter_list(second_config)
    ))
}

fn voter_list(config: &SharedConfig) -> String {
    let names: Vec<_> = config.voters.iter().map(ServerName::as_str).collect();
    names.join(", ")
}

/// Logs configuration mismatches. It remembers the last one for each server, so that the same
/// message is not repeated on every dial.
#[derive(Default)]
pub struct MismatchLog(Mutex<BTreeMap<ServerName, String>>);

impl MismatchLog {
    /// Records a mismatch as the last one for a server. Returns `false` if it was that already.
    fn record_if_new(&self, server_name: &ServerName, mismatch: &str) -> bool {
        let mut logged = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        // The map is bounded, because it has one entry for each server that may link.
        let previous = logged.insert(server_name.clone(), mismatch.to_owned());
        previous.is_none_or(|previous| previous != mismatch)
    }

    /// Logs why a server is not linked, unless that reason was the last one logged for it.
    pub(super) fn log_refusal(&self, server_name: &ServerName, reason: &str) {
        // Either side may find the mismatch first. Without the prefix, both give the same text.
        let reason = reason.trim_start_matches(crate::transport::close::REMOTE_CLOSE_PREFIX);
        let is_new = self.record_if_new(server_name, reason);
        if is_new {
            tracing::error!("not linked with {server_name}: {reason}");
        }
    }

    /// Warns if a peer's retention, `there`, differs from this server's, `here`. This is the last
    /// check before the servers link. If they agree, the peer's last mismatch is forgotten.
    pub(super) fn compare_retention(
        &self,
        server_name: &ServerName,
        here: Retention,
        there: Retention,
    ) {
        if here == there {
            self.0.lock().unwrap_or_else(PoisonError::into_inner).remove(server_name);
            return;
        }

        let describe = |retention: Retention| {
            format!("days = {}, messages = {}", retention.age_ms / DAY_MS, retention.messages)
        };
        let mismatch = format!(
            "{server_name} has a different [retention] in its server.toml ({}) than this server ({}): rooms without \
             their own policy follow the most lenient server",
            describe(there),
            describe(here)
        );
        let is_new = self.record_if_new(server_name, &mismatch);
        if is_new {
            tracing::warn!("{mismatch}");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn nth_name(n: u8) -> ServerName {
        ServerName::new(format!("s{n}")).unwrap()
    }

    fn config_with_voters(voters: &[u8]) -> SharedConfig {
        let voters = voters.iter().map(|n| nth_name(*n)).collect();
        SharedConfig { voters, retention: Retention::default() }
    }

    #[test]
    fn voter_mismatch_is_worded_identically_on_both_sides() {
        let s1 = nth_name(1);
        let s2 = nth_name(2);
        let few = config_with_voters(&[1, 2]);
        let all = config_with_voters(&[3, 2, 1]);
        assert_eq!(voters_differ((&s1, &all), (&s2, &config_with_voters(&[1, 2, 3]))), None);
        let reason = voters_differ((&s1, &few), (&s2, &all)).unwrap();
        assert!(reason.contains("s1 has the voters s1, s2, but s2 has s1, s2, s3,"), "{reason}");
        assert_eq!(voters_differ((&s2, &all), (&s1, &few)), Some(reason));
    }

    #[test]
    fn mismatch_is_logged_once_until_it_is_fixed() {
        let mismatches = MismatchLog::default();
        assert!(mismatches.record_if_new(&nth_name(1), "this"));
        assert!(!mismatches.record_if_new(&nth_name(1), "this"));
        assert!(mismatches.record_if_new(&nth_name(2), "this"));
        assert!(mismatches.record_if_new(&nth_name(1), "that"));
        mismatches.compare_retention(&nth_name(1), Retention::default(), Retention::default());
        assert!(mismatches.record_if_new(&nth_name(1), "that"));
    }
}
