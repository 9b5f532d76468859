//! Finds the webhooks with an open alert for which nobody has got a page.
//!
//! Usually a subscription fails first, and its user then counts as unreachable. But a page can also
//! be held up without any failure, for example while its host is paused. This check looks only at
//! the result, so that `health` fails whatever the reason is.

use std::collections::{BTreeMap, BTreeSet};

use super::Pushes;
use super::notices::SentPage;
use super::on_call::OnCallTeam;
use super::open_alerts::{OpenAlert, Source};
use crate::chat::features::room::paging::Reach;
use crate::chat::notifications::Context;
use crate::node::Node;
use crate::types::id::{AccountId, Origin};
use crate::wire::frame::PUSH_RECORDS_FROM;

/// How long an alert may be without a page. That allows for the minute between two pages, and for
/// a second server's turn.
const UNDELIVERED_MAX_MS: u64 = 75_000;

/// The pages that anyone has got, by their webhook and by the log of the alerts that they covered.
struct SentPages(BTreeMap<(AccountId, Origin), Vec<SentPage>>);

impl SentPages {
    fn known_to(pushes: &Pushes) -> Self {
        let mut by_log: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for (webhook, page) in pushes.notices.all_pages() {
            by_log.entry((webhook, page.newest_alert.origin)).or_default().push(page);
        }
        Self(by_log)
    }

    fn cover(&self, webhook: AccountId, alert: &OpenAlert) -> bool {
        let key = alert.key();
        let mut pages = self.0.get(&(webhook, key.origin)).into_iter().flatten();
        pages.any(|page| page.covers(key, alert.content.fired_ms))
    }
}

impl Pushes {
    /// The webhooks that have an alert whose page is overdue.
    pub(super) fn find_undelivered(
        &self,
        context: &Context<'_>,
        node: &Node,
        now_ms: u64,
    ) -> BTreeSet<AccountId> {
        let sent = SentPages::known_to(self);
        let mut webhooks = BTreeSet::new();
        for (source, alerts) in self.open_alerts.by_webhook() {
            let is_any_overdue = alerts.iter().any(|alert| {
                now_ms.saturating_sub(alert.content.fired_ms) >= UNDELIVERED_MAX_MS
                    && !sent.cover(source.webhook, alert)
            });
            if is_any_overdue && !self.may_be_paged_unreported(context, node, now_ms, source) {
                webhooks.insert(source.webhook);
            }
        }
        webhooks
    }

    /// Whether someone may have got a page in a session at an older server, which reports none.
    fn may_be_paged_unreported(
        &self,
        context: &Context<'_>,
        node: &Node,
        now_ms: u64,
        source: Source<'_>,
    ) -> bool {
        if node.links.values().all(|peer| peer.minor >= PUSH_RECORDS_FROM) {
            return false;
        }
        let team = OnCallTeam::in_context(context, self, now_ms, source);
        team.everyone().any(|member| member.reach == Reach::Session)
    }
}
