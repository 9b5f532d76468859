//! Compares the settings that all servers must share. Servers exchange them in their hellos.
//!
//! Servers with different voters would disagree about what is *replicated*, so they do not link.
//! With different retention they link, and the most lenient setting applies.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

use chatty_core::event::Retention;
use chatty_core::id::ServerName;
use chatty_core::wire::frame::SharedConfig;

/// Returns why two servers must not link, worded identically on both sides.
pub(super) fn voters_differ(
    me: (&ServerName, &SharedConfig),
    other: (&ServerName, &SharedConfig),
) -> Option<String> {
    if me.1.voters == other.1.voters {
        return None;
    }

    // Ordering the servers by name gives both sides the same text.
    let (first, second) = if me.0 < other.0 { (me, other) } else { (other, me) };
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

/// The mismatch last logged for each server, so that it is not repeated on every dial.
#[derive(Default)]
pub struct MismatchLog(Mutex<BTreeMap<ServerName, String>>);

impl MismatchLog {
    /// Remembers a mismatch, and returns whether it differs from the last one for that server.
    fn should_log(&self, server_name: &ServerName, mismatch: &str) -> bool {
        let mut logged = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        // This is bounded, because only configured servers are greeted.
        logged
            .insert(server_name.clone(), mismatch.to_owned())
            .is_none_or(|before| before != mismatch)
    }

    /// Logs why a server is not linked, unless that reason was the last one logged for it.
    pub(super) fn error(&self, server_name: &ServerName, reason: &str) {
        // The reason may come from either side.
        let reason = reason.trim_start_matches(crate::transport::close::REMOTE_CLOSE_PREFIX);
        if self.should_log(server_name, reason) {
            tracing::error!("not linked with {server_name}: {reason}");
        }
    }

    /// Warns about a different retention. The servers link regardless.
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
            format!("days = {}, messages = {}", retention.age_ms / 86_400_000, retention.messages)
        };
        let mismatch = format!(
            "{server_name} has a different [retention] in its server.toml ({}) than this server ({}): rooms without \
             their own policy follow the most lenient server",
            describe(there),
            describe(here)
        );
        if self.should_log(server_name, &mismatch) {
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

    fn common(voters: &[u8]) -> SharedConfig {
        let voters = voters.iter().map(|n| nth_name(*n)).collect();
        SharedConfig { voters, retention: Retention::default() }
    }

    #[test]
    fn voter_mismatch_is_worded_identically_on_both_sides() {
        let s1 = nth_name(1);
        let s2 = nth_name(2);
        let few = common(&[1, 2]);
        let all = common(&[3, 2, 1]);
        assert_eq!(voters_differ((&s1, &all), (&s2, &common(&[1, 2, 3]))), None);
        let reason = voters_differ((&s1, &few), (&s2, &all)).unwrap();
        assert!(reason.contains("s1 has the voters s1, s2, but s2 has s1, s2, s3,"), "{reason}");
        assert_eq!(voters_differ((&s2, &all), (&s1, &few)), Some(reason));
    }

    #[test]
    fn mismatch_is_logged_once_until_it_is_fixed() {
        let mismatches = MismatchLog::default();
        assert!(mismatches.should_log(&nth_name(1), "this"));
        assert!(!mismatches.should_log(&nth_name(1), "this"));
        assert!(mismatches.should_log(&nth_name(2), "this"));
        assert!(mismatches.should_log(&nth_name(1), "that"));
        mismatches.compare_retention(&nth_name(1), Retention::default(), Retention::default());
        assert!(mismatches.should_log(&nth_name(1), "that"));
    }
}
