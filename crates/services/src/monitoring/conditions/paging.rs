//! Finds the conditions about paging. A paging webhook receives alerts from another system, and
//! notifies the user group that is on call. Whenever an alert would wake nobody, at least one of
//! these conditions holds.
//!
//! A *condition* is something that is wrong, with a summary and an action for the operator.
//! [`Search`] collects this server's conditions for the monitor, which reports each as a problem
//! once it has outlasted its `grace` period.

use std::time::Duration;

use super::{Code, Host, Search};

/// How long nobody on call may be reachable before that is a problem. It is enough for a user whose
/// server has died to connect to another. While an alert is open, there is no such wait.
const RECONNECTION_GRACE: Duration = Duration::from_secs(10);

impl Search<'_> {
    /// Adds the conditions about paging webhooks and their alerts.
    pub(super) fn paging(&mut self, host: &Host) {
        // These conditions concern the whole cluster. Every server names the alphabetically first
        // one as the affected server, so that their reports are merged.
        let first_server = self.first_server();

        if host.paging.reaches_nobody {
            let summary = "A webhook's pages reach nobody in its group, and no fallback helps.";
            let action = "Run `chatty paging status` as an administrator, which says why. If sending to a phone fails, fix the cause, and have its user run `chatty paging test`.";
            let grace =
                if host.paging.has_unheard_alert { Duration::ZERO } else { RECONNECTION_GRACE };
            self.add(Code::NobodyOnCall, summary.into(), action).about(first_server).grace = grace;
        }

        if host.paging.has_broken_webhook {
            let summary =
                "A paging webhook is paused, has lost its room or its group, or predates the keys.";
            let action = "Run `chatty paging status` as an administrator. Create a new webhook, and run `chatty paging revoke ID`.";
            self.add(Code::PagingBroken, summary.into(), action).about(first_server);
        }

        if host.paging.has_unacknowledged {
            let summary = "Nobody has acknowledged an alert for 30 minutes.";
            let action = "Run `chatty paging status` to find its room, and acknowledge it.";
            self.add(Code::AlertUnacknowledged, summary.into(), action).about(first_server);
        }

        if host.paging.has_silent_loss {
            self.silent_loss();
        }
    }

    /// Reports a lost alert. The condition names this server, although a peer may have refused it.
    fn silent_loss(&mut self) {
        let me = self.me;
        let summary =
            format!("{me} knows that an alert may be lost, and has paged nobody about that.");
        let action = "Check which alerts your monitoring system shows. If a server can't write, repair it; its log names the webhook. Otherwise follow the advice in the paging webhook's last alert about lost alerts.";

        // Of two conditions with the same code and server, only the first would be shown.
        let broken_webhook = self
            .found
            .iter_mut()
            .find(|condition| condition.code == Code::PagingBroken && condition.server == *me);
        if let Some(condition) = broken_webhook {
            condition.summary = format!("{} {summary}", condition.summary);
            condition.action = format!("{} {action}", condition.action);
        } else {
            self.add(Code::PagingBroken, summary, action);
        }
    }
}
