//! Shows alerts, and changes the settings for paging.
//!
//! An *alert* is a message that a monitoring system posts through a webhook. It *pages* a user
//! group: it notifies the members until someone acknowledges it, or the monitoring system resolves
//! it. Until then, the alert is *open*, or *firing*. An acknowledgement is stored as a reaction to
//! the message.
//!
//! The settings are the webhooks, each group's *fallback* (another group, which is paged after a
//! delay), and the user's subscription to ntfy, a service that sends pages to their phone.
//!
//! For loading pages of history, see `conversations/paging.rs` instead.

use chatty_protocol::client::Failure;
use chatty_protocol::features::account::ntfy::{Ntfy, NtfyStatus, SetNtfy, TestPage};
use chatty_protocol::features::room::paging::{
    AcknowledgeAlerts, GetPaging, RevokePagingWebhook, SetFallback,
};
use chatty_protocol::features::{Feature, FeatureUpdate as _, Query as _};
use chatty_protocol::id::AccountId;
use chatty_protocol::session::RawUpdate;
use chatty_protocol::time::Key;
use chatty_protocol::types::alert::{PAGES_FOR_MS, State, acknowledgers};

use crate::conversations::Conversations;
use crate::conversations::timeline::{NewerEntries, RawEntry};
use crate::model::{
    AlertCard, AlertState, Author, ConversationId, PagingAction, PagingState, RequestStatus,
    TimelineEntry, Urgency,
};
use crate::requests::RequestPurpose;
use crate::session::{NO_CONVERSATION, Session};
use crate::translation::translate;

const MINUTE_MS: u64 = 60_000;

/// The part of the view that loads and changes the settings for paging.
#[derive(Clone, Debug, Default)]
pub(crate) struct Paging {
    /// The settings as a server last sent them, and the status of the latest change.
    pub(crate) state: PagingState,
}

impl Paging {
    /// Handles an update if it is about paging, and returns whether it was.
    pub(crate) fn on_update(&mut self, update: &RawUpdate) -> bool {
        if let Some(ntfy) = NtfyStatus::read(update) {
            self.state.ntfy = ntfy;
        } else if let Some(settings) = GetPaging::response_in(update) {
            self.state.webhooks = settings.webhooks;
            self.state.fallbacks = settings.fallbacks;
            self.state.ntfy = settings.ntfy;
        } else {
            return false;
        }
        true
    }

    pub(crate) fn act(
        &mut self,
        action: PagingAction,
        conversations: &Conversations,
        session: &mut Session,
    ) {
        match action {
            PagingAction::Load => {
                self.state.status = RequestStatus::default();
                session.load(&GetPaging::default());
            }
            PagingAction::SetFallback(group, fallback) => {
                let group = group.trim().trim_start_matches('@').to_owned();
                self.send_change(&SetFallback::new(group, fallback), session);
            }
            PagingAction::Revoke(id) => self.send_change(&RevokePagingWebhook::new(id), session),
            PagingAction::SetNtfy { url, token, shows_text, language } => {
                let ntfy = Ntfy::pasted(url.reveal(), token.reveal(), shows_text, language);
                self.send_change(&SetNtfy::new(Some(ntfy)), session);
            }
            PagingAction::RemoveNtfy => self.send_change(&SetNtfy::new(None), session),
            PagingAction::Test => self.send_change(&TestPage::default(), session),
            PagingAction::AcknowledgeAll => acknowledge_all(conversations, session),
        }
    }

    /// Sends a change to the settings, or a test page. [`Self::on_response`] gets the result.
    fn send_change(&mut self, request: &impl Feature, session: &mut Session) {
        self.state.status = RequestStatus::Pending;
        session.request_feature(NO_CONVERSATION, RequestPurpose::Paging, request);
    }

    /// Records how a change to the settings has ended, and loads them again.
    pub(crate) fn on_response(&mut self, failure: Option<&Failure>, session: &mut Session) {
        self.state.status = match failure {
            Some(failure) => RequestStatus::Failed(translate(failure)),
            None => RequestStatus::Done,
        };
        session.load(&GetPaging::default());
    }
}

/// Acknowledges the open alerts of the active room.
fn acknowledge_all(conversations: &Conversations, session: &mut Session) {
    let Some(conv @ ConversationId::Room(room)) = conversations.active_id() else { return };
    let Some(conversation) = conversations.get(&conv) else { return };
    let timeline = &conversation.timeline;

    // Acknowledge only up to the newest entry, so that an alert that fires after the click stays
    // open. If the end of the timeline isn't loaded, that entry is unknown, and there is no limit.
    let is_end_loaded = timeline.below() == NewerEntries::Nothing;
    let upto = timeline.newest().filter(|_| is_end_loaded).unwrap_or(Key::MAX);
    session.request_feature(conv, RequestPurpose::Quiet, &AcknowledgeAlerts::new(room, upto));
}

impl RawEntry {
    /// Whether this entry is an alert that is neither acknowledged nor resolved.
    pub(crate) fn is_open_alert(&self) -> bool {
        self.alert.as_ref().is_some_and(|alert| alert.state(&self.reactions) == State::Firing)
    }
}

/// Adds the alert of `entry`, if it has one, to its rendered form `shown`. `newest_first` are the
/// loaded entries of its conversation, and `me` is the user's account.
pub(crate) fn render<'a>(
    entry: &RawEntry,
    newest_first: impl Iterator<Item = &'a RawEntry>,
    me: AccountId,
    shown: &mut TimelineEntry,
) {
    let Some(alert) = &entry.alert else { return };
    let author = |(user, nick): &(AccountId, String)| Author::new(*user, nick, *user == me);
    let is_open = entry.is_open_alert();

    // An alert is acknowledged with the same controls as an urgent message.
    shown.urgency = Some(Urgency {
        acknowledged: acknowledgers(&entry.reactions).map(author).collect(),
        needs_my_acknowledgement: is_open,
        ..Urgency::default()
    });

    // The newest of several open alerts offers to acknowledge them all. The first `next()` is the
    // newest open alert, and the second shows whether there is another.
    let mut open_alerts = newest_first.filter(|other| other.is_open_alert());
    let is_newest_open = is_open && open_alerts.next().is_some_and(|newest| newest.id == entry.id);
    let is_last_of_several = is_newest_open && open_alerts.next().is_some();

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
        title: report.title.clone(),
        description: report.description.clone(),
        labels: report.labels.iter().map(ToString::to_string).collect(),
        source: report.source.clone(),
        runbook: report.runbook.clone(),
        // The monitoring system reports the start, and `fired_ms` is when a server learned of it.
        // Show whichever is earlier.
        started_ms: report.started_ms.map_or(alert.fired_ms, |ms| ms.min(alert.fired_ms)),
        lasted_ms,
        group: alert.group.clone(),
        paged: entry.attention.urgent_for.iter().map(author).collect(),
        // The fallback group, and the time from which it is paged.
        escalation: alert.fallback.as_ref().map(|fallback| {
            let delay_ms = u64::from(fallback.after_minutes) * MINUTE_MS;
            (fallback.group.clone(), alert.fired_ms.saturating_add(delay_ms))
        }),
        // The delay is 0 if nobody in the alert's own group could be reached.
        skipped_group: alert.fallback.as_ref().is_some_and(|fallback| fallback.after_minutes == 0),
        is_unpaged: alert.is_unpaged,
        pages_until_ms: alert.fired_ms.saturating_add(PAGES_FOR_MS),
        is_last_of_several,
    }));
}
