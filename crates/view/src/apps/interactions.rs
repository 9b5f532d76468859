//! Sends what a user does with an app, at most once, and tells them if it didn't arrive.
//!
//! An interaction is a command, a click, a shortcut or the use of a modal or App Home. Each carries
//! a [`Trigger`]: an ID, the only server that may accept it, and a deadline. The app's
//! acknowledgement, and any modal that it opens, refer to that ID.

use std::time::Duration;

use chatty_protocol::client::Failure;
use chatty_protocol::features::Feature;
use chatty_protocol::features::app_views::{
    AppView, ControlSource, Gesture, TRIGGER_MS, UseControl, UseShortcut, ViewPlace,
};
use chatty_protocol::features::apps::{ButtonSource, ClickButton, INTERACTION_MS, Trigger};
use chatty_protocol::id::{AccountId, Mid};
use chatty_protocol::time::Time;

use super::views::Home;
use super::{Apps, blocks};
use crate::conversations::Conversations;
use crate::conversations::timeline::RawEntry;
use crate::model::{AppSurface, Click, ConversationId, EntryId, EntryKind};
use crate::requests::RequestPurpose;
use crate::session::{NO_CONVERSATION, Session, room_of};
use crate::tr;
use crate::translation::translate;

/// How long an acknowledgement may take to come back.
const ACKNOWLEDGEMENT_LIMIT: Duration = Duration::from_millis(INTERACTION_MS + 1000);
/// How long after an interaction a modal that it opens may take to arrive.
const TRIGGER_LIMIT: Duration = Duration::from_millis(INTERACTION_MS + TRIGGER_MS + 1000);

/// Where a user did something, and so where they are told of a failure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Origin {
    Conversation(ConversationId),
    Form(Mid),
    Home,
    /// The user opened the App Home. The app answers by publishing the page.
    HomeOpened,
}

/// Something that was sent to an app.
#[derive(Clone, Debug)]
pub(super) struct Sent {
    app: AccountId,
    name: String,
    origin: Origin,
    at: Time,
    /// Whether the user is still waiting for the app, and must be told of a failure.
    pub(super) is_awaited: bool,
    /// Cleared once the app has opened a modal, because a trigger opens only one.
    can_open_modal: bool,
}

impl Sent {
    pub(super) fn deadline(&self) -> Time {
        self.at + if self.is_awaited { ACKNOWLEDGEMENT_LIMIT } else { TRIGGER_LIMIT }
    }
}

/// The error message for an entry that was edited or removed after the user saw it.
fn changed() -> String {
    tr!("view-button-changed", "That message has changed. Read it again before you click.")
}

fn author(entry: &RawEntry) -> Result<(AccountId, String), String> {
    entry.who.clone().ok_or_else(changed)
}

impl Apps {
    /// Sends the request that `request` builds from a new trigger, and returns the ID of the
    /// trigger.
    pub(super) fn interact<F: Feature>(
        &mut self,
        origin: Origin,
        (app, name): (AccountId, String),
        request: impl FnOnce(Trigger) -> F,
        session: &mut Session,
    ) -> Result<u64, String> {
        let offline = || tr!("view-app-offline", "You are not connected, so nothing was sent.");
        let server = session.client().server().cloned().ok_or_else(offline)?;
        let now_ms = session.clock_ms();

        // All of the user's devices get the acknowledgement, so the number must differ from theirs.
        let id = (self.last_id + 1).max(now_ms * 1000);
        self.last_id = id;
        let at = session.now();
        let sent = Sent { app, name, origin, at, is_awaited: true, can_open_modal: true };
        self.sent.insert(id, sent);

        let conv = if let Origin::Conversation(conv) = origin { conv } else { NO_CONVERSATION };
        let request = request(Trigger::new(id, server, now_ms + INTERACTION_MS));
        session.request_feature(conv, RequestPurpose::Interaction(id), &request);
        Ok(id)
    }

    /// Shows an error message where the user started the interaction.
    pub(super) fn fail(
        &mut self,
        origin: Origin,
        text: String,
        conversations: &mut Conversations,
        session: &Session,
    ) {
        match origin {
            Origin::Conversation(conv) => {
                conversations.show_note(conv, EntryKind::Error, text, session)
            }
            Origin::Form(id) => {
                if let Some(form) = self.views.form_mut(id) {
                    form.is_submitting = false;
                    form.error = Some(text);
                }
            }
            Origin::Home | Origin::HomeOpened => {
                // Opening the App Home has succeeded if the page has arrived.
                if let Some(home) = &mut self.views.home
                    && (origin == Origin::Home || home.view.is_none())
                {
                    home.error = Some(text);
                }
            }
        }
    }

    pub(crate) fn on_refused(
        &mut self,
        id: u64,
        failure: &Failure,
        conversations: &mut Conversations,
        session: &Session,
    ) {
        // Ignore the refusal of an interaction that is no longer awaited. The first server may have
        // passed it on before a second one refused it.
        if let Some(sent) = self.sent.get_mut(&id).filter(|sent| sent.is_awaited) {
            sent.is_awaited = false;
            let origin = sent.origin;
            self.fail(origin, translate(failure), conversations, session);
        }
    }

    /// Reports the interactions that were not acknowledged in time, and forgets those that can no
    /// longer be answered. Returns whether it reported any.
    pub(crate) fn expire(
        &mut self,
        now: Time,
        conversations: &mut Conversations,
        session: &Session,
    ) -> bool {
        let mut late = Vec::new();
        for sent in self.sent.values_mut().filter(|sent| sent.is_awaited && sent.deadline() <= now)
        {
            sent.is_awaited = false;
            late.push((sent.origin, sent.name.clone()));
        }

        self.sent.retain(|_, sent| now < sent.deadline());
        let has_news = !late.is_empty();
        for (origin, name) in late {
            let text = match origin {
                Origin::HomeOpened => {
                    tr!("view-home-missing", "{name} has not sent its page. Try again later.", name)
                }
                _ => tr!(
                    "view-app-timeout",
                    "{name} didn't answer in time. It may have done it already, but won't do it later.",
                    name
                ),
            };
            self.fail(origin, text, conversations, session);
        }
        has_news
    }

    pub(super) fn on_view(
        &mut self,
        view: AppView,
        conversations: &mut Conversations,
        session: &Session,
    ) {
        match view.content.place.clone() {
            ViewPlace::Reply(id) => Self::add_to_reply(view, id, conversations, session),
            ViewPlace::Modal(modal) if modal.trigger.is_some() => {
                let sent = modal.trigger.and_then(|trigger| self.sent.get_mut(&trigger));
                let Some(sent) = sent else { return };
                if sent.app != view.app || !sent.can_open_modal {
                    return;
                }

                sent.can_open_modal = false;
                if self.has_forms {
                    let here = conversations.active_id().map(|conv| room_of(conv, session.me()));
                    self.views.open(view, modal, here);
                } else {
                    let text = tr!(
                        "view-form-needs-web",
                        "{name} has opened a form, which needs the web app.",
                        name = view.nick
                    );
                    conversations.show_in_active(EntryKind::Info, text, session);
                }
            }
            _ => self.views.update(view),
        }
    }

    /// Clicks a button or a choice of the active conversation.
    pub(super) fn click(
        &mut self,
        conv: ConversationId,
        click: Click,
        is_confirmed: bool,
        conversations: &Conversations,
        session: &mut Session,
    ) -> Result<(), String> {
        let entry = Self::entry(conv, click.entry, click.edit, conversations)?;
        let target =
            blocks::targets(entry).into_iter().nth(click.index.into()).ok_or_else(changed)?;

        // The first click shows the question, and a second click on the same button confirms it.
        let needs_confirmation = !target.question.is_empty() && !is_confirmed;
        if needs_confirmation && self.confirming != Some(click) {
            self.confirming = Some(click);
            return Err(tr!(
                "view-button-confirm",
                "{question} Do it again to confirm.",
                question = target.question
            ));
        }

        self.confirming = None;
        if let Some(layout) = &entry.layout {
            let mut values: Vec<_> =
                layout.controls().map(|control| control.initial.clone()).collect();
            values[target.index] = target.choice.into_iter().collect::<Vec<_>>();
            let gesture = Gesture::Control(target.index as u16);
            return self.use_in_entry(conv, entry, gesture, values, session);
        }

        let source = match (&entry.private, entry.message()) {
            (Some(reply), _) => ButtonSource::Private(reply.clone()),
            (None, message) => {
                let message = message.ok_or_else(changed)?;
                ButtonSource::Message(message.in_room(room_of(conv, session.me())), click.edit)
            }
        };
        let request = |trigger| ClickButton::new(trigger, source, click.index);
        self.interact(Origin::Conversation(conv), author(entry)?, request, session).map(drop)
    }

    /// Finds an entry, provided that `edit` is still its latest edit.
    fn entry(
        conv: ConversationId,
        id: EntryId,
        edit: Option<Mid>,
        conversations: &Conversations,
    ) -> Result<&RawEntry, String> {
        let entry = conversations.get(&conv).and_then(|conversation| conversation.entry(id));
        entry.filter(|entry| entry.edit == edit).ok_or_else(changed)
    }

    fn use_in_entry(
        &mut self,
        conv: ConversationId,
        entry: &RawEntry,
        gesture: Gesture,
        values: Vec<Vec<String>>,
        session: &mut Session,
    ) -> Result<(), String> {
        let source = match (&entry.private_view, entry.message()) {
            (Some(view), _) => ControlSource::View(view.clone()),
            (None, message) => {
                let message = message.ok_or_else(changed)?;
                ControlSource::Message(message.in_room(room_of(conv, session.me())), entry.edit)
            }
        };
        let request = |trigger| UseControl::new(trigger, source, gesture, values, Vec::new());
        self.interact(Origin::Conversation(conv), author(entry)?, request, session).map(drop)
    }

    /// Sends a gesture in a message, the App Home or the top modal. On failure, returns where to
    /// show the error, and its text.
    pub(super) fn use_surface(
        &mut self,
        surface: AppSurface,
        gesture: Gesture,
        values: Vec<Vec<String>>,
        conversations: &Conversations,
        session: &mut Session,
    ) -> Option<(Origin, String)> {
        let (origin, outcome) = match surface {
            AppSurface::Entry(id, edit) => {
                let conv = conversations.active_id()?;
                let entry = Self::entry(conv, id, edit, conversations);
                let outcome = entry
                    .and_then(|entry| self.use_in_entry(conv, entry, gesture, values, session));
                (Origin::Conversation(conv), outcome)
            }
            AppSurface::Home(version) => {
                let home = self.views.home.as_mut()?;
                home.error = None;
                let view = home.view.clone().filter(|view| view.content.version == version)?;
                let sent = self.use_view(Origin::Home, view, gesture, values, Vec::new(), session);
                (Origin::Home, sent.map(drop))
            }
            AppSurface::Form(version) => {
                let id = self.views.forms.last()?.modal.id;
                (Origin::Form(id), self.use_form(version, gesture, values, session))
            }
        };
        outcome.err().map(|text| (origin, text))
    }

    /// Sends a gesture in a modal or App Home, and returns the ID of its trigger. `below` has the
    /// IDs of the modals under this one.
    fn use_view(
        &mut self,
        origin: Origin,
        view: AppView,
        gesture: Gesture,
        values: Vec<Vec<String>>,
        below: Vec<Mid>,
        session: &mut Session,
    ) -> Result<u64, String> {
        let app = (view.app, view.nick.clone());
        let source = ControlSource::View(Box::new(view));
        let request = |trigger| UseControl::new(trigger, source, gesture, values, below);
        self.interact(origin, app, request, session)
    }

    /// Handles a gesture in the top modal. `version` is the version that the user saw.
    fn use_form(
        &mut self,
        version: u64,
        gesture: Gesture,
        values: Vec<Vec<String>>,
        session: &mut Session,
    ) -> Result<(), String> {
        let Some((top, lower)) = self.views.forms.split_last_mut() else { return Ok(()) };
        let below: Vec<_> = lower.iter().map(|form| form.modal.id).collect();
        let origin = Origin::Form(top.modal.id);
        let view = top.view.clone();

        if matches!(gesture, Gesture::Close | Gesture::CloseAll) {
            let gesture = if top.modal.closes_all { Gesture::CloseAll } else { gesture };
            let is_reported = top.modal.reports_closing && !top.is_submitting;
            let kept = if gesture == Gesture::CloseAll { 0 } else { below.len() };
            self.views.forms.truncate(kept);
            if is_reported {
                self.use_view(origin, view, gesture, values, below, session)?;
            }
            return Ok(());
        }

        if view.content.version != version {
            return Err(tr!(
                "view-form-changed",
                "This form has just changed. Check it, and try again."
            ));
        }
        if top.is_submitting {
            return Ok(());
        }

        top.error = None;
        let trigger = self.use_view(origin, view, gesture, values, below, session)?;
        if gesture == Gesture::Submit
            && let Some(top) = self.views.forms.last_mut()
        {
            top.submission = Some(trigger);
            top.is_submitting = true;
            top.errors.clear();
        }
        Ok(())
    }

    pub(super) fn run_shortcut(
        &mut self,
        conv: ConversationId,
        app: AccountId,
        callback_id: String,
        entry: Option<EntryId>,
        conversations: &Conversations,
        session: &mut Session,
    ) -> Result<(), String> {
        let stored = |id| conversations.get(&conv)?.entry(id)?.message();
        let message = entry.map(|id| stored(id).ok_or_else(changed)).transpose()?;
        let message = message.map(|message| message.in_room(room_of(conv, session.me())));
        let request = |trigger| UseShortcut::new(trigger, app, Some(callback_id), message);
        self.interact(Origin::Conversation(conv), (app, self.name_of(app)), request, session)
            .map(drop)
    }

    pub(super) fn open_home(
        &mut self,
        app: AccountId,
        session: &mut Session,
    ) -> Result<(), String> {
        let nick = self.name_of(app);
        self.views.home = Some(Home { app, nick: nick.clone(), view: None, error: None });
        let request = |trigger| UseShortcut::new(trigger, app, None, None);
        let id = self.interact(Origin::HomeOpened, (app, nick), request, session)?;

        // As in Slack, opening an App Home is an event, which doesn't let the app open a modal.
        self.sent.entry(id).and_modify(|sent| sent.can_open_modal = false);
        Ok(())
    }

    /// Stops waiting for an interaction. The opening of an App Home stays awaited, because the app
    /// acknowledges it before it has published the page.
    pub(super) fn on_acknowledged(&mut self, id: u64) {
        if let Some(sent) = self.sent.get_mut(&id)
            && sent.origin != Origin::HomeOpened
        {
            sent.is_awaited = false;
        }
    }
}
