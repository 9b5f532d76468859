//! Polling for conditions.

use std::time::{Duration, Instant};

/// Far longer than anything here takes on a busy machine.
pub const LONG: Duration = Duration::from_secs(60);
/// The timeout for something that should happen immediately.
pub const SHORT: Duration = Duration::from_secs(15);

/// The minimum pause between two polls.
const PAUSE: Duration = Duration::from_millis(20);
/// The maximum pause. A poll that took longer was itself waiting, for a page or a server, rather
/// than using the CPU.
const PAUSE_MAX: Duration = Duration::from_millis(500);

/// Polls until there is a result. A poll that starts a program competes for CPU with what it waits
/// for, so each pause is twice as long as the last poll took.
///
/// # Errors
/// After `within`: what was awaited, and the last reason why it failed.
pub fn until<T>(
    what: &str,
    within: Duration,
    mut ask: impl FnMut() -> Result<T, String>,
) -> Result<T, String> {
    let until = Instant::now() + within;
    loop {
        let started = Instant::now();
        match ask() {
            Ok(answer) => return Ok(answer),
            Err(reason) if Instant::now() >= until => {
                return Err(format!("not after {within:?}: {what}; the last time: {reason}"));
            }
            Err(_) => std::thread::sleep((started.elapsed() * 2).clamp(PAUSE, PAUSE_MAX)),
        }
    }
}

/// Like `until`, but fails the test on a timeout.
///
/// # Panics
/// After `within`.
#[track_caller]
pub fn eventually<T>(what: &str, within: Duration, ask: impl FnMut() -> Result<T, String>) -> T {
    match until(what, within, ask) {
        Ok(answer) => answer,
        Err(reason) => panic!("{reason}"),
    }
}
