//! The conditions about paging, which notifies whoever is on call of an alert from a webhook.
//! Whenever an alert would wake nobody, at least one of these conditions holds.

use std::time::Duration;

use super::{Code, Host, Search};

/// Enough for someone whose server has died to connect to another.
const RECONNECTION_GRACE: Duration = Duration::from_secs(10);

impl Search<'_> {
    pub(super) fn paging(&mut self, host: &Host) {
        let first = self.first_server();

        if host.paging.reaches_nobody {
            let summary =
                "A webhook pages a group in which nobody can be reached, and no fallback helps.";
            let action = "Run `chatty paging status` as an administrator, which says why.";
            self.add(Code::NobodyOnCall, summary.into(), action).about(first).grace =
                RECONNECTION_GRACE;
        }

        if host.paging.has_broken_webhook {
            let summary =
                "A paging webhook is paused, has lost its room or its group, or predates the keys.";
            let action = "Run `chatty paging status` as an administrator. Create a new webhook, and run `chatty paging revoke ID`.";
            self.add(Code::PagingBroken, summary.into(), action).about(first);
        }

        if host.paging.has_unacknowledged {
            let summary = "Nobody has acknowledged an alert for 30 minutes.";
            let action = "Run `chatty paging status` to find its room, and acknowledge it.";
            self.add(Code::AlertUnacknowledged, summary.into(), action).about(first);
        }
    }
}
