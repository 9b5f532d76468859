//! Renders an alert as an [`AlertCard`].
//!
//! An alert records its group's fallback as it was when the alert fired. Servers page by the
//! current fallback, and at once whenever nobody in the group can be reached. So a card goes by the
//! loaded settings if they are newer than the alert.

use chatty_protocol::id::AccountId;
use chatty_protocol::types::alert::{AlertContent, Fallback, PAGES_FOR_MS, State, acknowledgers};
use chatty_protocol::types::loss_texts;
use chatty_protocol::types::strings::name::fold;

use super::Paging;
use crate::conversations::state::Conversation;
use crate::conversations::timeline::RawEntry;
use crate::model::{AlertCard, AlertState, Author, TimelineEntry, Urgency};
use crate::session::Session;
use crate::translation::translate;

const MINUTE_MS: u64 = 60_000;

/// Whom an alert pages besides its own group.
struct Escalation<'a> {
    fallback: Option<&'a Fallback>,
    /// Whether nobody in the alert's own group can be reached now.
    is_group_unreachable: bool,
}

impl RawEntry {
    /// Whether this entry is an alert that is neither acknowledged nor resolved.
    pub(crate) fn is_open_alert(&self) -> bool {
        self.alert.as_ref().is_some_and(|alert| alert.state(&self.reactions) == State::Firing)
    }
}

impl Paging {
    /// Adds the alert of `entry`, if it has one, to its rendered form `shown`.
    pub(crate) fn render_alert(
        &self,
        entry: &RawEntry,
        conversation: Option<&Conversation>,
        session: &Session,
        shown: &mut TimelineEntry,
    ) {
        let Some(alert) = entry.alert.as_deref() else { return };
        let me = session.me();
        let author = |(user, nick): &(AccountId, String)| Author::new(*user, nick, *user == me);
        let is_open = entry.is_open_alert();

        // An alert is acknowledged with the same controls as an urgent message.
        shown.urgency = Some(Urgency {
            acknowledged: acknowledgers(&entry.reactions).map(author).collect(),
            needs_my_acknowledgement: is_open,
            ..Urgency::default()
        });

        let recorded =
            Escalation { fallback: alert.fallback.as_ref(), is_group_unreachable: false };
        let Escalation { fallback, is_group_unreachable } = conversation
            .filter(|_| is_open)
            .and_then(|room| self.current_escalation(alert, &room.name, session))
            .unwrap_or(recorded);

        // The recorded delay is 0 if nobody in the alert's own group could be reached. The users
        // who were paged first are then those of the recorded fallback, which may have changed.
        let paged_at_once = alert.fallback.as_ref().filter(|recorded| recorded.after_minutes == 0);
        let skipped_group = paged_at_once
            .zip(fallback)
            .is_some_and(|(recorded, current)| fold(&recorded.group) == fold(&current.group));
        let paged = if paged_at_once.is_some() && !skipped_group {
            Vec::new()
        } else {
            entry.attention.reached_by_alert().map(author).collect()
        };

        let escalation = fallback.map(|fallback| {
            let waits = !skipped_group && !is_group_unreachable;
            let delay_ms = if waits { u64::from(fallback.after_minutes) * MINUTE_MS } else { 0 };
            (fallback.group.clone(), alert.fired_ms.saturating_add(delay_ms))
        });

        let report = &alert.report;
        let lasted_ms = match (report.started_ms, report.resolved_ms) {
            (Some(start_ms), Some(end_ms)) if end_ms > start_ms => Some(end_ms - start_ms),
            _ => None,
        };

        shown.alert = Some(Box::new(AlertCard {
            state: match alert.state(&entry.reactions) {
                State::Firing => AlertState::Firing,
                State::Acknowledged => AlertState::Acknowledged,
                State::Resolved => AlertState::Resolved,
            },
            title: translate_own(&report.title),
            description: translate_own(&report.description),
            labels: report.labels.iter().map(ToString::to_string).collect(),
            source: report.source.clone(),
            runbook: report.runbook.clone(),
            // The monitoring system reports the start, and `fired_ms` is when a server learned of
            // it. Show whichever is earlier.
            started_ms: report.started_ms.map_or(alert.fired_ms, |ms| ms.min(alert.fired_ms)),
            lasted_ms,
            group: alert.group.clone(),
            paged,
            escalation,
            skipped_group,
            is_group_unreachable,
            is_unpaged: alert.is_unpaged,
            pages_until_ms: alert.fired_ms.saturating_add(PAGES_FOR_MS),
            is_last_of_several: is_open
                && conversation.is_some_and(|room| is_last_of_several(entry, room)),
        }));
    }

    /// An alert's escalation according to the loaded settings, or `None` if they don't tell.
    fn current_escalation(
        &self,
        alert: &AlertContent,
        room: &str,
        session: &Session,
    ) -> Option<Escalation<'_>> {
        if self.loaded_ms? < alert.fired_ms {
            return None;
        }

        // An external member is sent neither the list of fallbacks nor a group's other members.
        let sees_groups = session.external.is_none();
        if let Some(webhook) = self.webhooks_for(room, &alert.group).into_iter().next() {
            let is_reachable = webhook.members.iter().any(|member| member.reach.is_reachable());
            let fallback = webhook.fallback.as_ref();
            return Some(Escalation {
                fallback,
                is_group_unreachable: sees_groups && !is_reachable,
            });
        }

        // Only the users whom a webhook concerns may know who can be reached.
        let listed =
            self.state.fallbacks.iter().find(|(group, _)| fold(group) == fold(&alert.group));
        let fallback = listed.map(|(_, fallback)| fallback);
        sees_groups.then_some(Escalation { fallback, is_group_unreachable: false })
    }
}

/// Whether an entry is the newest of several open alerts that are loaded.
fn is_last_of_several(entry: &RawEntry, room: &Conversation) -> bool {
    let mut open_alerts = room.timeline.newest_first().filter(|other| other.is_open_alert());
    let is_newest = open_alerts.next().is_some_and(|newest| newest.id == entry.id);
    is_newest && open_alerts.next().is_some()
}

/// Translates a title or a description if it is from an alert that a server has posted by itself.
pub(crate) fn translate_own(english: &str) -> String {
    loss_texts::find(english).map_or_else(|| english.to_owned(), |text| translate(&text))
}
