//! Raises the open file limit. Each TCP client needs a descriptor, and the default limit is 1024.

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

/// File descriptors for the database, the links and the log.
const OTHERS: u64 = 1024;

/// Raises the limit to fit this many clients, and logs a warning if the system does not allow that.
pub(super) fn raise(clients: usize) {
    let wanted = u64::try_from(clients).unwrap_or(u64::MAX).saturating_add(OTHERS);
    let Rlimit { current, maximum } = getrlimit(Resource::Nofile);
    if current.is_none_or(|current| current >= wanted) {
        return;
    }

    let most = maximum.map_or(wanted, |maximum| maximum.min(wanted));
    let allowed = match setrlimit(Resource::Nofile, Rlimit { current: Some(most), maximum }) {
        Ok(()) => most,
        Err(_) => current.unwrap_or(most),
    };
    if allowed < wanted {
        tracing::warn!(
            "the limit of {allowed} open files allows only {} web clients, fewer than `sessions`; set \
             LimitNOFILE={wanted} in the systemd unit",
            allowed.saturating_sub(OTHERS)
        );
    }
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use super::*;

    const IS_CHILD: &str = "CHATTY_TEST_FILE_LIMIT";

    #[test]
    fn limit_is_raised_as_far_as_the_system_allows() {
        // The limit applies to a whole process, so the test runs in one of its own.
        if std::env::var_os(IS_CHILD).is_none() {
            let child = Command::new(std::env::current_exe().unwrap())
                .arg("limit_is_raised_as_far_as_the_system_allows")
                .env(IS_CHILD, "yes")
                .output()
                .unwrap();
            let stdout = String::from_utf8_lossy(&child.stdout);
            assert!(stdout.contains(" 1 passed"), "{stdout}");
            return;
        }
        let maximum = getrlimit(Resource::Nofile).maximum;
        setrlimit(Resource::Nofile, Rlimit { current: Some(900), maximum }).unwrap();
        raise(1000);
        let allowed = getrlimit(Resource::Nofile).current;
        let wanted = 1000 + OTHERS;
        assert_eq!(allowed, Some(maximum.map_or(wanted, |maximum| maximum.min(wanted))));
    }
}
