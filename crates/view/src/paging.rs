//! Shows alerts, and changes the settings for paging.
//!
//! An *alert* is a message that a monitoring system posts through a webhook. It *pages* a user
//! group: it notifies the members until someone acknowledges it or it is resolved. The settings are
//! the webhooks, each group's fallback group, and the user's ntfy push notifications.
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

#[derive(Clone, Debug, Default)]
pub(crate) struct Paging {
    pub(crate) state: PagingState,
}

impl Paging {
    /// Handles an update if it is about paging, and returns whether it was.
    pub(crate) fn on_update(&mut self, update: &RawUpdate) -> bool {
        if let Some(ntfy) = NtfyStatus::read(update) {
            self.state.ntfy = ntfy;
        } else if let Some(status) = GetPaging::response_in(update) {
            self.state.webhooks = status.webhooks;
            self.state.fallbacks = status.fallbacks;
            self.state.ntfy = status.ntfy;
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
            PagingAction::Load => self.load(RequestStatus::default(), session),
            PagingAction::SetFallback(group, fallback) => {
                let group = group.trim().trim_start_matches('@').to_owned();
                self.request(&SetFallback::new(group, fallback), session);
            }
            PagingAction::Revoke(id) => self.request(&RevokePagingWebhook::new(id), session),
            PagingAction::SetNtfy { url, token, shows_text, language } => {
                let ntfy = Ntfy::pasted(url.reveal(), token.reveal(), shows_text, language);
                self.request(&SetNtfy::new(Some(ntfy)), session);
            }
            PagingAction::RemoveNtfy => self.request(&SetNtfy::new(None), session),
            PagingAction::Test => self.request(&TestPage::default(), session),
            PagingAction::AcknowledgeAll => acknowledge_all(conversations, session),
        }
    }

    fn request(&mut self, request: &impl Feature, session: &mut Session) {
        self.state.status = RequestStatus::Pending;
        session.request_feature(NO_CONVERSATION, RequestPurpose::Paging, request);
    }

    /// Records how a change to the settings has ended, and loads them again.
    pub(crate) fn on_response(&mut self, failure: Option<&Failure>, session: &mut Session) {
        let status = match failure {
            Some(failure) => RequestStatus::Failed(translate(failure)),
            None => RequestStatus::Done,
        };
        self.load(status, session);
    }

    fn load(&mut self, status: RequestStatus, session: &mut Session) {
        self.state.status = status;
        session.load(&GetPaging::default());
    }
}

/// Acknowledges the open alerts of the active room.
fn acknowledge_all(conversations: &Conversations, session: &mut Session) {
    let Some(conv @ ConversationId::Room(room)) = conversations.active_id() else { return };
    let Some(conversation) = conversations.get(&conv) else { return };
    let timeline = &conversation.timeline;

    // An alert that fires after the click stays open, unless the timeline's end isn't loaded
    // anyway.
    let is_at_end = timeline.below() == NewerEntries::Nothing;
    let upto = timeline.newest().filter(|_| is_at_end).unwrap_or(Key::MAX);
    session.request_feature(conv, RequestPurpose::Quiet, &AcknowledgeAlerts::new(room, upto));
}

impl RawEntry {
    /// Whether this entry is an alert that is neither acknowledged nor resolved.
    pub(crate) fn is_open_alert(&self) -> bool {
        self.alert.as_ref().is_some_and(|alert| alert.state(&self.reactions) == State::Firing)
    }
}

/// Adds an entry's alert, if it has one, to `shown`. `newest_first` are the loaded entries of its
/// conversation.
pub(crate) fn render<'a>(
    entry: &RawEntry,
    newest_first: impl Iterator<Item = &'a RawEntry>,
    me: AccountId,
    shown: &mut TimelineEntry,
) {
    let Some(alert) = &entry.alert else { return };
    let author = |(user, nick): &(AccountId, String)| Author::new(*user, nick, *user == me);
    let is_open = entry.is_open_alert();
    shown.urgency = Some(Urgency {
        acknowledged: acknowledgers(&entry.reactions).map(author).collect(),
        needs_my_acknowledgement: is_open,
        ..Urgency::default()
    });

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
        started_ms: report.started_ms.map_or(alert.fired_ms, |ms| ms.min(alert.fired_ms)),
        lasted_ms,
        group: alert.group.clone(),
        paged: entry.attention.urgent_for.iter().map(author).collect(),
        escalation: alert.fallback.as_ref().map(|fallback| {
            let delay_ms = u64::from(fallback.after_minutes) * 60_000;
            (fallback.group.clone(), alert.fired_ms.saturating_add(delay_ms))
        }),
        skipped_group: alert.fallback.as_ref().is_some_and(|fallback| fallback.after_minutes == 0),
        is_unpaged: alert.is_unpaged,
        pages_until_ms: alert.fired_ms.saturating_add(PAGES_FOR_MS),
        is_last_of_several,
    }));
}
