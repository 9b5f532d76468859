//! Reminders, scheduled messages and the list of drafts. The servers only list plans, and this decides when one is due.

use std::collections::BTreeSet;
use std::time::Duration;

use chatty_protocol::client::Failure;
use chatty_protocol::event::Identity;
use chatty_protocol::features::timeline::plans::{
    self, CancelScheduled, Cancellation, ListPlans, PLANS_SINCE, PlansChanged, Reminder,
    ScheduleMessage, Scheduled, SetReminder,
};
use chatty_protocol::features::{Feature, Tell};
use chatty_protocol::session::{Fact, Target, by_id};
use chatty_protocol::time::Time;

use super::{Output, View};
use crate::account::NO_CONVERSATION;
use crate::attention::sending::SendOptions;
use crate::commands::grammar::{ParsedInput, password_at};
use crate::composer::modes::Mode;
use crate::conversations::entry_text;
use crate::messages::link;
use crate::model::{
    ConversationId, DraftItem, EntryId, EntryKind, Notification, PlanAction, PlansState,
    ReminderItem, RequestStatus, ScheduledItem,
};
use crate::requests::{PlanRequest, RequestPurpose};
use crate::tr;
use crate::translation::translate;

/// A reminder that is older than this when it is first listed makes no notification.
const NOTIFY_WITHIN_MS: u64 = 5 * 60_000;
/// The longest wait for a reminder, because a computer that sleeps stops its timers.
const WAIT_MAX_MS: u64 = 60_000;
/// The first wait before an unconfirmed cancellation is repeated. It doubles, up to [`WAIT_MAX_MS`].
const CONFIRM_WAIT_MS: u64 = 100;
/// How much of a draft is listed.
const DRAFT_CHARS_MAX: usize = 200;

#[derive(Clone, Debug, Default)]
pub(super) struct Plans {
    pub(super) is_wanted: bool,
    /// `None` until a server has listed them.
    scheduled: Option<Vec<Scheduled>>,
    reminders: Vec<(Identity, ReminderItem)>,
    /// The due reminders of which the user has been told.
    notified: BTreeSet<(Identity, u64)>,
    check_at: Option<Time>,
    is_loading: bool,
    /// Whether they have changed since that request.
    is_stale: bool,
    status: RequestStatus,
    may_still_be_sent: bool,
    cancellation: Option<PendingCancellation>,
}

/// The latest cancellation. A server answers once a majority has it, so only a repetition can confirm it.
#[derive(Clone, Debug)]
struct PendingCancellation {
    request: CancelScheduled,
    wait_ms: u64,
    repeat_at: Option<Time>,
}

impl Plans {
    pub(super) fn deadline(&self) -> Option<Time> {
        let repeat_at = self.cancellation.as_ref().and_then(|pending| pending.repeat_at);
        self.check_at.into_iter().chain(repeat_at).min()
    }

    pub(super) fn reset(&mut self) {
        *self = Self { is_wanted: self.is_wanted, ..Self::default() };
    }

    pub(super) fn reminder_ms(&self, message: Identity) -> Option<u64> {
        self.reminders.iter().find(|(held, _)| *held == message).map(|(_, item)| item.at_ms)
    }

    fn find(&self, link: &str) -> Option<&Scheduled> {
        self.scheduled.iter().flatten().find(|it| Some(it.message) == link::parse(link))
    }
}

fn conversation_of(scheduled: &Scheduled) -> ConversationId {
    scheduled
        .content
        .to
        .map_or(ConversationId::Room(scheduled.message.room), ConversationId::Person)
}

impl View {
    /// Adds [plans](crate::Snapshot::plans) and [quotations](crate::TimelineEntry::quotation). It needs
    /// [Activity](Self::with_activity).
    #[must_use]
    pub const fn with_plans(mut self) -> Self {
        self.plans.is_wanted = true;
        self
    }

    pub(super) fn load_plans(&mut self) {
        self.plans.is_stale = self.plans.is_loading;
        if self.plans.is_wanted
            && !self.plans.is_loading
            && self.session.server_minor() >= Some(PLANS_SINCE)
        {
            self.plans.is_loading = true;
            self.session.request_feature(
                NO_CONVERSATION,
                RequestPurpose::Plan(PlanRequest::List),
                &ListPlans::default(),
            );
        }
    }

    /// Handles an update if it is about plans, and returns whether it was.
    pub(super) fn on_plan_update(&mut self, update: &Fact) -> bool {
        if let Some(list) = plans::Plans::read(update) {
            self.on_plans(list);
        } else if let Some(cancellation) = Cancellation::read(update) {
            self.on_cancellation(cancellation.is_confirmed);
        } else if PlansChanged::read(update).is_some() {
            self.load_plans();
        } else {
            return false;
        }
        true
    }

    fn on_cancellation(&mut self, is_confirmed: bool) {
        self.plans.may_still_be_sent = !is_confirmed;
        if let Some(pending) = &mut self.plans.cancellation {
            let wait = Duration::from_millis(pending.wait_ms);
            pending.repeat_at = (!is_confirmed).then(|| self.session.now() + wait);
            pending.wait_ms = (2 * pending.wait_ms).min(WAIT_MAX_MS);
        }
    }

    fn repeat_cancellation(&mut self, now: Time) {
        if let Some(pending) = &mut self.plans.cancellation
            && pending.repeat_at.take_if(|at| *at <= now).is_some()
        {
            let purpose = RequestPurpose::Background;
            self.session.request_feature(NO_CONVERSATION, purpose, &pending.request);
        }
    }

    fn on_plans(&mut self, list: plans::Plans) {
        let item = |Reminder { at_ms, line, room_name, .. }: Reminder| {
            let (message, conversation) = (line.identity()?, self.session.conversation_of(&line)?);
            let entry = entry_text::entry(EntryId::default(), &line, None)?;
            let (name, author) = (
                self.conversations.name_or(room_name, conversation, &line, &self.session),
                self.session.author_of(&entry)?,
            );
            let (link, time_ms, text) = (link::format(message), entry.time_ms, entry.preview());
            Some((
                message,
                ReminderItem {
                    at_ms,
                    is_due: false,
                    link,
                    conversation,
                    name,
                    author,
                    time_ms,
                    text,
                },
            ))
        };
        self.plans.reminders = list.reminders.into_iter().filter_map(item).collect();
        let waited = self.plans.scheduled.iter().flatten().filter(|it| it.failure.is_none());
        let waited = BTreeSet::from_iter(waited.map(|it| it.message));
        for failed in
            list.scheduled.iter().filter(|it| it.failure.is_some() && waited.contains(&it.message))
        {
            self.outputs.push_back(Output::Notify(Notification {
                conversation: conversation_of(failed),
                name: failed.name.clone(),
                author: self.session.my_name().to_owned(),
                text: tr!("view-scheduled-not-sent", "Your scheduled message was not sent."),
                time_ms: self.session.clock_ms(),
                ..Notification::default()
            }));
        }
        self.plans.scheduled = Some(list.scheduled);
        self.plans.check_at = Some(self.session.now());
        self.notify_of_plans();
    }

    /// Marks the reminders that have become due, and repeats an unconfirmed cancellation.
    pub(super) fn notify_of_plans(&mut self) {
        let (now, now_ms) = (self.session.now(), self.session.clock_ms());
        self.repeat_cancellation(now);
        if self.plans.check_at.is_none_or(|at| now < at) {
            return;
        }
        let notified = std::mem::take(&mut self.plans.notified);
        for (message, item) in
            self.plans.reminders.iter_mut().filter(|(_, item)| item.at_ms <= now_ms)
        {
            self.changed |= !std::mem::replace(&mut item.is_due, true);
            self.plans.notified.insert((*message, item.at_ms));
            let is_news = !notified.contains(&(*message, item.at_ms))
                && now_ms < item.at_ms + NOTIFY_WITHIN_MS;
            if is_news && !self.preferences.notifications.is_quiet(&self.session) {
                self.outputs.push_back(Output::Notify(Notification {
                    conversation: item.conversation,
                    name: item.name.clone(),
                    author: item.author.label(),
                    text: tr!("view-reminder", "Reminder: {text}", text = item.text),
                    time_ms: item.at_ms,
                    link: Some(item.link.clone()),
                    ..Notification::default()
                }));
            }
        }
        let next_ms = self
            .plans
            .reminders
            .iter()
            .filter(|(_, item)| !item.is_due)
            .map(|(_, item)| item.at_ms)
            .min();
        self.plans.check_at = next_ms.map(|at_ms| {
            now + Duration::from_millis(at_ms.saturating_sub(now_ms).min(WAIT_MAX_MS))
        });
    }

    /// The reminders whose messages the user still has.
    fn reminders(&self) -> impl Iterator<Item = &ReminderItem> {
        let kept = self.plans.reminders.iter().filter(|(message, item)| {
            !self.messages.deleted().contains(message)
                && self.conversations.removal_reason(item.conversation).is_none()
        });
        kept.map(|(_, item)| item)
    }

    /// How many plans need the user's attention.
    pub(super) fn due_plans(&self) -> u32 {
        let failed =
            self.plans.scheduled.iter().flatten().filter(|it| it.failure.is_some()).count();
        u32::try_from(failed + self.reminders().filter(|item| item.is_due).count()).unwrap_or(0)
    }

    pub(super) fn act_on_plans(&mut self, action: PlanAction) {
        self.plans.status = RequestStatus::default();
        match action {
            PlanAction::Load => self.load_plans(),
            PlanAction::Remind(link, at_ms) => {
                let Some(message) = link::parse(&link) else { return };
                let conv = self.conversations.active_id().unwrap_or(NO_CONVERSATION);
                self.change_plans(conv, PlanRequest::Remind, &SetReminder::new(message, at_ms));
            }
            PlanAction::SendLater(at_ms) => {
                if let Some(Err(reason)) =
                    self.conversations.active_id().map(|conv| self.send_later(conv, at_ms))
                {
                    self.show_in_active(EntryKind::Error, reason);
                }
            }
            PlanAction::Replace(link, text, at_ms) => {
                self.cancel(&link, Some((text, at_ms.unwrap_or(0))))
            }
            PlanAction::Cancel(link) => self.cancel(&link, None),
        }
    }

    fn change_plans(&mut self, conv: ConversationId, purpose: PlanRequest, request: &impl Feature) {
        self.plans.status = RequestStatus::Pending;
        self.session.request_feature(conv, RequestPurpose::Plan(purpose), request);
    }

    fn target_of(&self, conv: ConversationId) -> Target {
        match conv {
            ConversationId::Room(room) => {
                Target::Room(by_id(room, self.conversations.get(&conv).map_or("", |it| &it.name)))
            }
            ConversationId::Person(account) => Target::Account(account),
        }
    }

    fn send_later(&mut self, conv: ConversationId, at_ms: u64) -> Result<(), String> {
        let draft = self.composer.draft(&self.conversations).to_owned();
        let ordinary_only =
            || tr!("view-schedule-ordinary", "Only an ordinary message can be sent later.");
        let reply = match self.composer.mode(&self.conversations) {
            Some(Mode::Edit(_)) => return Err(ordinary_only()),
            Some(Mode::Reply(reply)) => Some(*reply),
            None => None,
        };
        let options = self.send_options(conv, reply);
        let text = match self.parse(&draft) {
            _ if options.is_urgent => return Err(ordinary_only()),
            ParsedInput::Text(text) => text,
            ParsedInput::Marked(manner, text) => format!("{}{text}", manner.mark()),
            ParsedInput::Hashtag(_) => draft.trim().to_owned(),
            _ => return Err(ordinary_only()),
        };
        // The request is not kept across a reload, unlike the draft.
        if self.session.client().server().is_none() {
            return Err(tr!("view-app-offline", "You are not connected, so nothing was sent."));
        }
        let request = ScheduleMessage::new(
            self.target_of(conv),
            self.with_nicks(conv, &text).0,
            at_ms,
            reply,
            options.is_thread_only,
        );
        self.change_plans(conv, PlanRequest::Schedule(draft), &request);
        self.conversations.use_send_options(conv, options);
        self.conversations.cancel_composer_mode();
        self.composer.set_draft(String::new(), &mut self.conversations, &self.session);
        Ok(())
    }

    fn cancel(&mut self, link: &str, replacement: Option<(String, u64)>) {
        let Some(old) = self.plans.find(link).cloned() else {
            self.plans.status = RequestStatus::Failed(tr!(
                "view-scheduled-gone",
                "That message no longer waits. It may have been sent."
            ));
            return;
        };
        let (conv, content) = (conversation_of(&old), &old.content);
        let next = replacement.map(|(text, at_ms)| {
            Box::new(ScheduleMessage::new(
                self.target_of(conv),
                self.with_nicks(conv, &text).0,
                at_ms,
                content.reply,
                content.is_thread_only,
            ))
        });
        // Its text would have nowhere to go if the new one were refused.
        if next.is_some() && !self.conversations.contains_key(&conv) {
            self.plans.status = RequestStatus::Failed(tr!(
                "view-scheduled-no-conversation",
                "Open that conversation first, or copy the text."
            ));
            return;
        }
        let request = CancelScheduled::new(old.message, old.content.site);
        self.change_plans(conv, PlanRequest::Cancel(next), &request);
        self.plans.cancellation =
            Some(PendingCancellation { request, wait_ms: CONFIRM_WAIT_MS, repeat_at: None });
    }

    pub(super) fn on_plan_response(
        &mut self,
        conv: ConversationId,
        request: PlanRequest,
        failure: Option<&Failure>,
    ) {
        if request == PlanRequest::List {
            self.plans.is_loading = false;
            if self.plans.is_stale {
                self.load_plans();
            }
            return;
        }
        self.plans.status = failure
            .map_or(RequestStatus::Done, |failure| RequestStatus::Failed(translate(failure)));
        match (request, failure) {
            (PlanRequest::Cancel(Some(next)), None) if next.at_ms == 0 => {
                let options = SendOptions {
                    reply: next.reply,
                    is_thread_only: next.is_thread_only,
                    is_urgent: false,
                };
                if !self.send_with(conv, &next.text, options) {
                    self.return_to_draft(conv, &next.text);
                }
            }
            (PlanRequest::Cancel(Some(next)), None) => {
                self.change_plans(conv, PlanRequest::Schedule(next.text.clone()), &*next)
            }
            (PlanRequest::Schedule(text), Some(failure)) => {
                self.return_to_draft(conv, &text);
                let text = tr!(
                    "view-not-scheduled",
                    "Not scheduled: {failure}. It is saved as a draft.",
                    failure
                );
                self.show_note(conv, EntryKind::Error, text);
            }
            (PlanRequest::Remind, Some(failure)) => {
                self.show_note(conv, EntryKind::Error, translate(failure))
            }
            _ => {}
        }
    }

    fn return_to_draft(&mut self, conv: ConversationId, text: &str) {
        if let Some(conversation) = self.conversations.get_mut(&conv) {
            conversation.draft = format!("{text}\n{}", conversation.draft).trim_end().to_owned();
            self.composer.save_later(&self.session);
        }
    }

    pub(super) fn render_plans(&self) -> Option<PlansState> {
        let scheduled = self.plans.scheduled.as_ref()?.iter().map(|it| ScheduledItem {
            at_ms: it.message.mid.unix_ms(),
            link: link::format(it.message),
            conversation: conversation_of(it),
            name: it.name.clone(),
            text: it.content.text.clone(),
            failure: it.failure.map(|reason| translate(&reason.text())),
        });
        let drafts = self.conversations.iter().flat_map(|(conv, conversation)| {
            let threads = conversation
                .thread_drafts
                .iter()
                .map(|(root, draft)| (Some(*root), draft.text.as_str()));
            let all = [(None, conversation.lasting_draft())].into_iter().chain(threads);
            all.filter(|(_, text)| !text.trim().is_empty() && password_at(text).is_none()).map(
                |(root, text)| DraftItem {
                    conversation: *conv,
                    name: conversation.name.clone(),
                    thread: root.map(|root| link::format(self.session.identity(*conv, root))),
                    text: text.chars().take(DRAFT_CHARS_MAX).collect(),
                },
            )
        });
        Some(PlansState {
            reminders: self.reminders().cloned().collect(),
            scheduled: scheduled.collect(),
            drafts: drafts.collect(),
            status: self.plans.status.clone(),
            may_still_be_sent: self.plans.may_still_be_sent,
        })
    }
}
