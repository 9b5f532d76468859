//! The server's side of `chatty-server confirm-date`.
//!
//! If a server's date jumps far ahead, its clock may be wrong, or the machine may have been off for
//! a long time. Until a majority of the voters or the operator confirms the date, the server
//! distrusts it, so that messages don't expire by mistake. This command is the operator's
//! confirmation.

use std::time::Duration;

use chatty_core::node::DateConfirmation;
use chatty_core::types::strings::calendar::utc_minute;
use chatty_runtime::inbox::InboxSender;

/// How long the confirmation may take to reach the disk.
const SAVE_LIMIT: Duration = Duration::from_secs(10);
/// How often to check whether the confirmation is on disk.
const POLL_INTERVAL: Duration = Duration::from_millis(10);
const STOPPING: &str = "the server is stopping";

/// Confirms the date, waits until that is on disk, and returns the final reply for the operator.
pub(super) async fn confirm_date(inbox: &InboxSender) -> Result<String, String> {
    let outcome = inbox.request(|replica, now| replica.confirm_date(now)).await;
    let date_ms = match outcome.ok_or(STOPPING)? {
        DateConfirmation::Confirmed(date_ms) => date_ms,
        DateConfirmation::NotNeeded => return Ok("the date needs no confirmation".into()),
        DateConfirmation::ClockBehind => {
            let reason = "the server uses a later date than this machine's clock shows. Correct \
                          the clock; if it is right and was ahead before, see \
                          `chatty-server reset-clock --help`";
            return Err(reason.into());
        }
        DateConfirmation::Outvoted => {
            return Err("most servers have another time: correct this machine's clock".into());
        }
    };
    let date = utc_minute(date_ms);
    tracing::info!("the operator confirmed the date {date}");

    match tokio::time::timeout(SAVE_LIMIT, wait_until_saved(inbox, date_ms)).await {
        Ok(Ok(())) => Ok(format!("confirmed the date {date}")),
        Ok(Err(stopping)) => Err(stopping),
        Err(_timeout) => {
            let reason =
                "the date is confirmed, but the disk has not stored that yet; see the server's log";
            Err(reason.into())
        }
    }
}

/// Waits until the last confirmed date on disk has reached `date_ms`, which is in Unix
/// milliseconds. Fails if the server is stopping.
async fn wait_until_saved(inbox: &InboxSender, date_ms: u64) -> Result<(), String> {
    loop {
        let saved_ms = inbox.request(|replica, _| replica.saved_date_ms()).await.ok_or(STOPPING)?;
        if saved_ms >= date_ms {
            return Ok(());
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}
