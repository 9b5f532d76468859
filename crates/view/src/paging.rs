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
//! - `card` renders an alert, and `acknowledge_all` acknowledges all alerts of a room.
//! - `unconfirmed` notifies the user when an acknowledgement has not reached a server.
//! - `notified` finds out when a page or another urgent notification is outdated.
//! - `warnings` notifies the user when a change would affect paging, and `silence` when their own
//!   settings keep pages from them.
//!
//! For loading pages of history, see `conversations/paging.rs` instead.

pub(crate) mod acknowledge_all;
pub(crate) mod card;
pub(crate) mod notified;
pub(crate) mod silence;
pub(crate) mod unconfirmed;
pub(crate) mod warnings;

use std::time::Duration;

use chatty_protocol::client::Failure;
use chatty_protocol::features::account::ntfy::{
    Ntfy, NtfyDelivery, NtfyFailure, NtfyStatus, SetNtfy, TestPage,
};
use chatty_protocol::features::room::paging::{
    AcknowledgeAlerts, GetPaging, PagingWebhook, RevokePagingWebhook, SetFallback,
};
use chatty_protocol::features::{Feature, FeatureUpdate as _, Query as _};
use chatty_protocol::session::{PAGE_RESULTS_SINCE, RawUpdate};
use chatty_protocol::time::Time;
use chatty_protocol::types::strings::name::fold;

use crate::conversations::Conversations;
use crate::model::{EntryKind, PagingAction, PagingState, RequestStatus};
use crate::paging::acknowledge_all::AcknowledgeAll;
use crate::paging::notified::NotifiedMessages;
use crate::paging::unconfirmed::Unconfirmed;
use crate::preferences::Preferences;
use crate::requests::RequestPurpose;
use crate::session::{NO_CONVERSATION, Session};
use crate::tr;
use crate::translation::translate;

/// How often the settings are loaded while an open alert is on screen. Servers don't report who can
/// be reached, and that decides whether the alert has been escalated.
const REFRESH_INTERVAL: Duration = Duration::from_secs(15);
/// The same while an alert is new. A server then finds out whether its first page gets through, and
/// pages the fallback early if it doesn't.
const NEW_ALERT_REFRESH_INTERVAL: Duration = Duration::from_secs(3);
/// For this long after it has fired, an alert is new.
const NEW_ALERT_MS: u64 = 60_000;

/// The part of the view that is about paging.
#[derive(Clone, Debug, Default)]
pub(crate) struct Paging {
    /// The settings as a server last sent them, and the status of the latest change.
    state: PagingState,
    /// When the settings arrived, in Unix milliseconds.
    loaded_ms: Option<u64>,
    /// When an alert on screen last made the settings load, or `None` if they are outdated.
    refreshed_at: Option<Time>,
    /// When they load again, if an open alert is on screen.
    refresh_at: Option<Time>,
    /// Whether the front end itself shows that the user's phone gets no pages. If not, the view adds
    /// a note to the timeline.
    pub(crate) has_banner: bool,
    /// Whether the user has yet to be notified that their ntfy subscription has ended.
    has_unannounced_end: bool,
    pub(crate) notified: NotifiedMessages,
    pub(crate) acknowledge_all: AcknowledgeAll,
    pub(crate) unconfirmed: Unconfirmed,
}

impl Paging {
    pub(crate) fn render(&self, preferences: &Preferences) -> PagingState {
        PagingState { notified: self.notified.render(preferences), ..self.state.clone() }
    }

    /// The paging webhooks that concern the user, as a server last sent them.
    pub(crate) fn webhooks(&self) -> &[PagingWebhook] {
        &self.state.webhooks
    }

    pub(crate) fn deadline(&self) -> Option<Time> {
        let deadlines = [self.refresh_at, self.notified.deadline(), self.unconfirmed.deadline()];
        deadlines.into_iter().flatten().min()
    }

    /// Sends the background requests that are due. `newest_fired_ms` is when the newest open alert
    /// on screen fired, if there is one.
    pub(crate) fn advance(&mut self, newest_fired_ms: Option<u64>, session: &mut Session) {
        self.notified.advance(session);

        self.refresh_at = None;
        let Some(fired_ms) = newest_fired_ms else { return };
        if session.server_minor().is_none() {
            return;
        }

        let is_new = session.clock_ms().saturating_sub(fired_ms) < NEW_ALERT_MS;
        let interval = if is_new { NEW_ALERT_REFRESH_INTERVAL } else { REFRESH_INTERVAL };
        let now = session.now();
        if self.refreshed_at.is_none_or(|refreshed_at| refreshed_at + interval <= now) {
            self.refreshed_at = Some(now);
            session.load(&GetPaging::default());
        }
        self.refresh_at = self.refreshed_at.map(|refreshed_at| refreshed_at + interval);
    }

    /// Makes an open alert on screen load the settings at once.
    pub(crate) const fn on_groups_changed(&mut self) {
        self.refreshed_at = None;
    }

    /// Forgets what belongs to the account.
    pub(crate) fn reset(&mut self) {
        *self = Self { has_banner: self.has_banner, ..Self::default() };
    }

    /// Records whether the user's pages get through to ntfy, and notifies them if that has changed.
    pub(crate) fn on_delivery(
        &mut self,
        delivery: NtfyDelivery,
        conversations: &mut Conversations,
        session: &Session,
    ) {
        if delivery.failure == Some(NtfyFailure::TurnedOff) {
            self.has_unannounced_end = false;
        }
        self.announce_end(conversations, session);

        let previous = std::mem::replace(&mut self.state.ntfy_failure, delivery.failure);
        if previous == delivery.failure || self.has_banner {
            return;
        }

        let NtfyStatus { host, has_ended, .. } = &self.state.ntfy;
        let (kind, text) = match delivery.failure {
            // The server also says this to a user who has no topic.
            Some(NtfyFailure::TurnedOff) if host.is_none() => return,
            Some(failure) => (EntryKind::Error, describe_failure(failure)),
            // The failures have only ended because the subscription has.
            None if host.is_none() || *has_ended => return,
            None => (EntryKind::Info, tr!("view-ntfy-working", "Your pages go to ntfy again.")),
        };
        conversations.show_in_active(kind, text, session);
    }

    /// Records the user's ntfy subscription, and notifies them if it has ended.
    fn on_ntfy_status(
        &mut self,
        ntfy: NtfyStatus,
        conversations: &mut Conversations,
        session: &Session,
    ) {
        let has_just_ended = ntfy.has_ended && !self.state.ntfy.has_ended;
        self.state.ntfy = ntfy;
        self.has_unannounced_end |= has_just_ended && !self.has_banner;

        // A newer server says next whether the reason is that push is turned off.
        if session.server_minor().is_none_or(|minor| minor < PAGE_RESULTS_SINCE) {
            self.announce_end(conversations, session);
        }
    }

    fn announce_end(&mut self, conversations: &mut Conversations, session: &Session) {
        if std::mem::take(&mut self.has_unannounced_end) {
            let text = tr!(
                "view-ntfy-ended",
                "Your pages no longer go to ntfy, because the login that set that up has ended or that ntfy server is no longer allowed. Run “chatty paging ntfy” again."
            );
            conversations.show_in_active(EntryKind::Error, text, session);
        }
    }

    /// Handles an update if it is about paging, and returns whether it was.
    pub(crate) fn on_update(
        &mut self,
        update: &RawUpdate,
        conversations: &mut Conversations,
        session: &Session,
    ) -> bool {
        if let Some(ntfy) = NtfyStatus::read(update) {
            self.on_ntfy_status(ntfy, conversations, session);
        } else if let Some(settings) = GetPaging::response_in(update) {
            self.state.webhooks = settings.webhooks;
            self.state.fallbacks = settings.fallbacks;
            self.on_ntfy_status(settings.ntfy, conversations, session);
            self.loaded_ms = Some(session.clock_ms());
        } else {
            return false;
        }
        true
    }

    /// The known webhooks that page `group` from the room with this name.
    fn webhooks_for(&self, room: &str, group: &str) -> Vec<&PagingWebhook> {
        let is_match = |webhook: &&PagingWebhook| {
            is_in_room(webhook, room) && fold(&webhook.group) == fold(group)
        };
        self.state.webhooks.iter().filter(is_match).collect()
    }

    /// How many open alerts page `group` from the room with this name.
    pub(crate) fn open_alerts(&self, room: &str, group: &str) -> u32 {
        let counts = self.webhooks_for(room, group).into_iter().map(|webhook| webhook.open_alerts);
        counts.fold(0, u32::saturating_add)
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
            PagingAction::AcknowledgeAll => {
                if let Some(request) = acknowledge_all::request_for_active_room(conversations) {
                    self.start_acknowledging_all(request, session);
                }
            }
        }
    }

    pub(crate) fn start_acknowledging_all(
        &mut self,
        request: AcknowledgeAlerts,
        session: &mut Session,
    ) {
        self.acknowledge_all.start(request, session);
        self.unconfirmed.watch_last_request(session);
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

/// Whether a webhook posts in the room with this name.
fn is_in_room(webhook: &PagingWebhook, room: &str) -> bool {
    webhook.room.as_deref().is_some_and(|name| fold(name) == fold(room))
}

/// Says why the user's phone gets no pages, and what to do about it in a terminal.
fn describe_failure(failure: NtfyFailure) -> String {
    match failure {
        NtfyFailure::Refused => tr!(
            "view-ntfy-refused",
            "ntfy refuses your pages. Run “chatty paging ntfy” with a valid topic and access token, and then “chatty paging test”."
        ),
        NtfyFailure::TurnedOff => tr!(
            "view-ntfy-turned-off",
            "Your pages don't go to ntfy, because the operator has turned off push notifications."
        ),
        _ => tr!(
            "view-ntfy-unreachable",
            "Your pages don't get through to ntfy. Run “chatty paging test”, and tell the operator if that fails."
        ),
    }
}
