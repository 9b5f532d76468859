//! Commands, buttons and private replies of apps, and their administration.

use std::collections::BTreeMap;
use std::time::Duration;

use chatty_protocol::client::Failure;
use chatty_protocol::features::apps::posting_only;
use chatty_protocol::features::apps::{
    APPS_SINCE, AppCredentials, AppInfo, AppList, AppSetup, ButtonSource, ChangeApp, ClickButton,
    CreateApp, INTERACTION_MS, InteractionHandled, ListApps, PrivateReply, RemoveApp,
    ReplaceAppTokens, Trigger, UseCommand,
};
use chatty_protocol::features::room::add::AddMember;
use chatty_protocol::features::user_ref::UserRef;
use chatty_protocol::features::{Feature, Tell};
use chatty_protocol::session::Fact;
use chatty_protocol::time::Time;
use chatty_protocol::types::button::{Button, ButtonStyle};

use crate::account::NO_CONVERSATION;
use crate::commands::grammar::is_built_in;
use crate::composer::Composer;
use crate::conversations::Conversations;
use crate::conversations::state::room_of;
use crate::conversations::timeline::RawEntry;
use crate::model::{
    AppAction, AppButton, AppEntry, AppSummary, AppsState, Click, ConversationId, EntryKind,
    RequestStatus,
};
use crate::requests::RequestPurpose;
use crate::session::Session;
use crate::tr;
use crate::translation::translate;

/// How long the acknowledgement of a command or a click may take to come back.
const ACKNOWLEDGEMENT_LIMIT: Duration = Duration::from_millis(INTERACTION_MS + 1000);

#[derive(Clone, Debug, Default)]
pub(crate) struct Apps {
    pub(crate) is_wanted: bool,
    all: Vec<AppInfo>,
    /// Whether the administration area shows them.
    is_shown: bool,
    status: RequestStatus,
    environment: Option<String>,
    last_id: u64,
    /// Each command or click that has not been acknowledged, with its conversation and its app's name.
    pending: BTreeMap<u64, (ConversationId, String, Time)>,
    /// The button whose question was shown last.
    confirming: Option<Click>,
}

/// A draft that is for apps.
enum AppInput<'a> {
    /// The apps that have this command, and the text after it.
    Command(Vec<&'a AppInfo>, String, &'a str),
    /// `/click` and a label.
    Click(&'a str),
}

fn first_word(text: &str) -> (&str, &str) {
    let (word, rest) = text.split_once(char::is_whitespace).unwrap_or((text, ""));
    (word, rest.trim())
}

fn clicks(entry: &RawEntry) -> impl Iterator<Item = (Click, &Button)> {
    (0..=u8::MAX)
        .map(|index| Click { entry: entry.id, index, edit: entry.edit })
        .zip(&entry.buttons)
}

pub(crate) fn render_entry(entry: &RawEntry) -> Option<AppEntry> {
    let button = |(click, button): (Click, &Button)| AppButton {
        label: button.label.clone(),
        is_primary: button.style == ButtonStyle::Primary,
        is_dangerous: button.style == ButtonStyle::Danger,
        question: Some(button.question.clone()).filter(|question| !question.is_empty()),
        click,
    };
    let is_private = entry.private.is_some();
    (is_private || !entry.buttons.is_empty())
        .then(|| AppEntry { is_private, buttons: clicks(entry).map(button).collect() })
}

impl Apps {
    pub(crate) fn deadline(&self) -> Option<Time> {
        self.pending.values().map(|(.., deadline)| *deadline).min()
    }

    fn parse<'a>(&'a self, draft: &'a str) -> Option<AppInput<'a>> {
        let (word, rest) =
            first_word(draft.trim().strip_prefix('/').filter(|_| !self.all.is_empty())?);
        let (name, (command, text)) = match word.to_lowercase().as_str() {
            "click" => return Some(AppInput::Click(rest)),
            "app" => (
                Some(first_word(rest).0.trim_start_matches('@')),
                first_word(first_word(rest).1.trim_start_matches('/')),
            ),
            _ if is_built_in(word) => return None,
            _ => (None, (word, rest)),
        };
        let command = command.to_lowercase();
        let has_it = |app: &&AppInfo| {
            app.commands.contains(&command)
                && name.is_none_or(|name| name.eq_ignore_ascii_case(&app.name))
        };
        let apps = Vec::from_iter(self.all.iter().filter(has_it));
        (name.is_some() || !apps.is_empty()).then_some(AppInput::Command(apps, command, text))
    }

    pub(crate) fn complete(&self, before: &str) -> impl Iterator<Item = String> {
        let typed = before.strip_prefix('/').map(str::to_lowercase);
        let commands =
            self.all.iter().flat_map(|app| &app.commands).filter(|command| !is_built_in(command));
        commands
            .filter(move |command| typed.as_ref().is_some_and(|typed| command.starts_with(typed)))
            .map(|command| format!("/{command}"))
    }

    pub(crate) fn load(&mut self, session: &mut Session) {
        if self.is_wanted && session.server_minor() >= Some(APPS_SINCE) {
            session.request_feature(
                NO_CONVERSATION,
                RequestPurpose::Background,
                &ListApps::default(),
            );
        }
    }

    /// Handles an update if it is about apps, and returns whether it was.
    pub(crate) fn on_update(
        &mut self,
        update: &Fact,
        conversations: &mut Conversations,
        session: &Session,
    ) -> bool {
        if let Some(list) = AppList::read(update) {
            self.all = list.apps;
        } else if let Some(credentials) = AppCredentials::read(update) {
            self.environment = Some(credentials.environment());
        } else if let Some(handled) = InteractionHandled::read(update) {
            self.pending.remove(&handled.id);
        } else if let Some(reply) = PrivateReply::read(update) {
            Self::show_private_reply(reply, conversations, session);
        } else {
            return false;
        }
        true
    }

    fn show_private_reply(
        reply: PrivateReply,
        conversations: &mut Conversations,
        session: &Session,
    ) {
        let (id, time_ms) = (conversations.next_entry_id(), session.clock_ms());
        let conv = conversations.in_room(reply.room, session);
        let Some(timeline) =
            conv.and_then(|conv| conversations.get_mut(&conv)).map(|it| &mut it.timeline)
        else {
            return;
        };
        let is_earlier = |entry: &&RawEntry| {
            entry.private.as_ref().is_some_and(|it| (it.app, it.id) == (reply.app, reply.id))
        };
        let earlier = timeline.newest_first().find(is_earlier).map(|entry| entry.id);
        earlier.into_iter().for_each(|id| _ = timeline.remove(id));
        if !reply.text.is_empty() {
            let (who, buttons) = (Some((reply.app, reply.nick.clone())), reply.buttons.clone());
            let mut entry = RawEntry {
                id,
                who,
                time_ms,
                buttons,
                state: crate::model::DeliveryState::Replicated,
                ..RawEntry::default()
            };
            entry.set_text(&reply.text);
            timeline.note(RawEntry { private: Some(Box::new(reply)), ..entry });
        }
    }

    /// Executes the draft if it is for an app, and returns whether it is. One that can't be sent stays.
    pub(crate) fn submit(
        &mut self,
        conv: ConversationId,
        draft: &str,
        composer: &mut Composer,
        conversations: &mut Conversations,
        session: &mut Session,
    ) -> bool {
        let outcome = match self.parse(draft) {
            None => return false,
            Some(AppInput::Click(label)) => {
                let entries =
                    conversations.get(&conv).into_iter().flat_map(|it| it.timeline.newest_first());
                let found = entries
                    .flat_map(clicks)
                    .find(|(_, button)| button.label.to_lowercase() == label.to_lowercase());
                match found.map(|(click, _)| click) {
                    Some(click) => self.click(conv, click, false, conversations, session),
                    None => Err(tr!(
                        "view-no-such-button",
                        "No message here has that button. Type /click and its label."
                    )),
                }
            }
            Some(AppInput::Command(apps, command, text)) => match apps[..] {
                [app] => {
                    let (account, name, room, text) =
                        (app.app, app.name.clone(), room_of(conv, session.me()), text.to_owned());
                    self.interact(
                        conv,
                        name,
                        |trigger| UseCommand::new(trigger, account, room, command, text),
                        session,
                    )
                }
                _ => Err(tr!(
                    "view-app-command-usage",
                    "Name the app and one of its commands: /app NAME COMMAND."
                )),
            },
        };
        match outcome {
            Ok(()) => composer.set_draft(String::new(), conversations, session),
            Err(text) => conversations.show_note(conv, EntryKind::Error, text, session),
        }
        true
    }

    fn click(
        &mut self,
        conv: ConversationId,
        click: Click,
        is_confirmed: bool,
        conversations: &Conversations,
        session: &mut Session,
    ) -> Result<(), String> {
        let changed = || {
            tr!("view-button-changed", "That message has changed. Read it again before you click.")
        };
        let entry = conversations
            .get(&conv)
            .and_then(|it| it.timeline.get(click.entry))
            .ok_or_else(changed)?;
        let (_, button) = clicks(entry).find(|(it, _)| *it == click).ok_or_else(changed)?;
        if !button.question.is_empty()
            && !is_confirmed
            && self.confirming.replace(click) != Some(click)
        {
            return Err(tr!(
                "view-button-confirm",
                "{question} Do it again to confirm.",
                question = button.question
            ));
        }
        self.confirming = None;
        let source = match (&entry.private, entry.message()) {
            (Some(reply), _) => ButtonSource::Private(reply.clone()),
            (None, message) => ButtonSource::Message(
                message.ok_or_else(changed)?.in_room(room_of(conv, session.me())),
                click.edit,
            ),
        };
        let name = entry.who.as_ref().map(|(_, nick)| nick.clone()).unwrap_or_default();
        self.interact(conv, name, |trigger| ClickButton::new(trigger, source, click.index), session)
    }

    fn interact<F: Feature>(
        &mut self,
        conv: ConversationId,
        name: String,
        request: impl FnOnce(Trigger) -> F,
        session: &mut Session,
    ) -> Result<(), String> {
        let offline = || tr!("view-app-offline", "You are not connected, so nothing was sent.");
        let (server, now_ms) =
            (session.client().server().cloned().ok_or_else(offline)?, session.clock_ms());
        // All of the user's devices get the acknowledgement, so the number must differ from theirs.
        let id = (self.last_id + 1).max(now_ms * 1000);
        self.last_id = id;
        self.pending.insert(id, (conv, name, session.now() + ACKNOWLEDGEMENT_LIMIT));
        session.request_feature(
            conv,
            RequestPurpose::Interaction(id),
            &request(Trigger::new(id, server, now_ms + INTERACTION_MS)),
        );
        Ok(())
    }

    pub(crate) fn on_refused(
        &mut self,
        id: u64,
        failure: &Failure,
        conversations: &mut Conversations,
        session: &Session,
    ) {
        if let Some((conv, ..)) = self.pending.remove(&id) {
            conversations.show_note(conv, EntryKind::Error, translate(failure), session);
        }
    }

    pub(crate) fn expire(
        &mut self,
        now: Time,
        conversations: &mut Conversations,
        session: &Session,
    ) {
        for (_, (conv, name, _)) in
            Vec::from_iter(self.pending.extract_if(.., |_, (.., deadline)| *deadline <= now))
        {
            let text = tr!(
                "view-app-timeout",
                "{name} didn't answer in time. It may have done it already, but won't do it later.",
                name
            );
            conversations.show_note(conv, EntryKind::Error, text, session);
        }
    }

    pub(crate) fn act(
        &mut self,
        action: AppAction,
        conversations: &mut Conversations,
        session: &mut Session,
    ) {
        match (action, conversations.active_id()) {
            (
                ref action @ (AppAction::Click(click) | AppAction::ClickConfirmed(click)),
                Some(conv),
            ) => {
                if let Err(text) = self.click(
                    conv,
                    click,
                    matches!(action, AppAction::ClickConfirmed(_)),
                    conversations,
                    session,
                ) {
                    conversations.show_note(conv, EntryKind::Error, text, session);
                }
            }
            (AppAction::Dismiss(entry), _) => {
                let timeline = conversations.active_mut().map(|it| &mut it.timeline);
                timeline
                    .filter(|it| it.get(entry).is_some_and(|entry| entry.private.is_some()))
                    .and_then(|it| it.remove(entry));
            }
            (AppAction::Load, _) => {
                self.is_shown = true;
                self.load(session);
            }
            (AppAction::Create(name, commands, url), _) => self.change(
                &CreateApp::new(name.trim().into(), AppSetup::parse(&commands, &url)),
                session,
            ),
            (AppAction::Change(app, commands, url), _) => {
                self.change(&ChangeApp::new(app, AppSetup::parse(&commands, &url)), session)
            }
            (AppAction::AddTo(app, conv), _) => self.change(
                &AddMember::new(room_of(conv, session.me()), UserRef::Account(app)),
                session,
            ),
            (AppAction::ReplaceTokens(app), _) => self.change(&ReplaceAppTokens::new(app), session),
            (AppAction::Remove(app), _) => self.change(&RemoveApp::new(app), session),
            (AppAction::Close, _) => (self.environment, self.status) = Default::default(),
            (AppAction::Click(_) | AppAction::ClickConfirmed(_), None) => {}
        }
    }

    fn change(&mut self, request: &impl Feature, session: &mut Session) {
        self.status = RequestStatus::Pending;
        session.request_feature(NO_CONVERSATION, RequestPurpose::ChangeApp, request);
    }

    pub(crate) fn on_changed(&mut self, failure: Option<&Failure>, session: &mut Session) {
        self.status = failure
            .map_or(RequestStatus::Done, |failure| RequestStatus::Failed(translate(failure)));
        self.load(session);
    }

    pub(crate) fn render(&self, composer: &Composer, conversations: &Conversations) -> AppsState {
        let summary = |app: &AppInfo| {
            let mut details = app.details.clone()?;
            // It arrives as a refusal, which older clients show too.
            let limitation =
                details.refusal.take_if(|(_, reason)| *reason == String::from(posting_only()));
            Some(AppSummary {
                account: app.app,
                name: app.name.clone(),
                commands: Vec::from_iter(app.commands.iter().map(|command| format!("/{command}")))
                    .join(" "),
                url: details.url,
                responsible: details.responsible,
                is_own: details.is_own,
                is_paused: details.is_paused,
                is_connected: details.is_connected,
                missed: details.missed,
                limitation: limitation.map(|_| translate(&posting_only())),
                refusal: details.refusal,
            })
        };
        let draft_recipient = match self.parse(composer.draft(conversations)) {
            Some(AppInput::Command(apps, ..)) if apps.len() == 1 => Some(apps[0].name.clone()),
            _ => None,
        };
        AppsState {
            apps: self.is_shown.then(|| self.all.iter().filter_map(summary).collect()),
            status: self.status.clone(),
            environment: self.environment.clone(),
            draft_recipient,
        }
    }
}
