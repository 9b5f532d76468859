//! The client's side of apps: their slash commands, buttons and private replies, and their
//! administration.
//!
//! A private reply is an app's answer that only this user sees. `blocks` prepares an app's layouts
//! for a front end, `interactions` sends what the user does to the app, and `views` holds the open
//! modals and App Home.

mod blocks;
mod interactions;
mod views;

use std::collections::BTreeMap;
use std::sync::Arc;

use chatty_protocol::client::Failure;
use chatty_protocol::features::app_views::{AppSurfaces, AppView, FormAnswered};
use chatty_protocol::features::apps::{
    APPS_SINCE, AppCredentials, AppInfo, AppSetup, ChangeApp, CreateApp, InteractionHandled,
    ListApps, PrivateReply, RemoveApp, ReplaceAppTokens, UseCommand, posting_only,
};
use chatty_protocol::features::room::add::AddMember;
use chatty_protocol::features::user_ref::UserRef;
use chatty_protocol::features::{Feature, FeatureUpdate, Query as _};
use chatty_protocol::id::{AccountId, Mid};
use chatty_protocol::session::RawUpdate;
use chatty_protocol::time::Time;
use chatty_protocol::types::layout::{Block, Layout};
use chatty_protocol::types::text::MentionMatcher;
use interactions::{Origin, Sent};

use crate::commands::grammar::is_built_in;
use crate::composer::Composer;
use crate::conversations::Conversations;
use crate::conversations::timeline::RawEntry;
use crate::model::{
    AppAction, AppButton, AppEntry, AppLauncher, AppSummary, AppSurface, AppsState, Author, Click,
    ConversationId, EntryKind, RequestStatus,
};
use crate::requests::RequestPurpose;
use crate::session::{NO_CONVERSATION, Session, room_of};
use crate::tr;
use crate::translation::translate;

#[derive(Clone, Debug, Default)]
pub(crate) struct Apps {
    /// Whether the front end supports apps.
    pub(crate) is_wanted: bool,
    /// Whether the front end draws blocks and modals.
    pub(crate) has_forms: bool,
    all: Vec<AppInfo>,
    surfaces: Vec<(AccountId, AppSurfaces)>,
    /// Whether the administration area shows the list of apps.
    is_shown: bool,
    /// The status of the last administrative change.
    status: RequestStatus,
    /// The environment variables of the app that has just received tokens.
    environment: Option<String>,
    /// The ID of the last trigger.
    last_id: u64,
    /// The interactions that an app can still answer, by trigger ID.
    sent: BTreeMap<u64, Sent>,
    /// The button whose question was shown last.
    confirming: Option<Click>,
    views: views::Views,
}

/// A draft that is meant for an app, and is not a message or a built-in command.
enum AppInput<'a> {
    /// The apps that have the command, the command's name, and the text after it.
    Command(Vec<&'a AppInfo>, String, &'a str),
    /// `/click` and a label.
    Click(&'a str),
}

/// Splits a text into its first word and the trimmed rest.
fn first_word(text: &str) -> (&str, &str) {
    let (word, rest) = text.split_once(char::is_whitespace).unwrap_or((text, ""));
    (word, rest.trim())
}

/// Everything that can be clicked in an entry, each with the `Click` that refers to it.
fn clicks(entry: &RawEntry) -> impl Iterator<Item = (Click, blocks::Target)> {
    (0..=u8::MAX)
        .map(|index| Click { entry: entry.id, index, edit: entry.edit })
        .zip(blocks::targets(entry))
}

/// Finds the target of `/click LABEL` in the first of the entries that has that label.
fn find_click<'a>(
    entries: impl Iterator<Item = &'a RawEntry>,
    label: &str,
) -> Result<Click, String> {
    let typed = label.to_lowercase();
    for entry in entries {
        if let Some((click, _)) =
            clicks(entry).find(|(_, target)| target.label.to_lowercase() == typed)
        {
            return Ok(click);
        }

        // Buttons with the same words have numbered labels, and the user left the number out.
        let same = clicks(entry).filter(|(_, target)| target.words.to_lowercase() == typed);
        let labels = same.map(|(_, target)| target.label).collect::<Vec<_>>().join(", ");
        if !labels.is_empty() {
            return Err(tr!(
                "view-button-ambiguous",
                "Several buttons say that. Type /click and one of these: {labels}",
                labels
            ));
        }
    }
    Err(tr!("view-no-such-button", "No message here has that button. Type /click and its label."))
}

/// Whether the layout has controls that a plain list of its buttons would not show properly: one
/// that belongs beside a section, or one that is not among those buttons.
fn needs_rows(layout: &Layout, button_count: usize) -> bool {
    let has_accessory =
        layout.blocks().any(|block| matches!(block, Block::Section { accessory: Some(_), .. }));
    has_accessory || layout.controls().count() > button_count
}

/// Whether the entry is this app's private reply with this ID.
fn is_private_reply(entry: &RawEntry, app: AccountId, id: Mid) -> bool {
    entry.private.as_ref().is_some_and(|reply| reply.app == app && reply.id == id)
}

/// An app's row in the administration area, or `None` if the server sent no details of the app.
fn summary(app: &AppInfo) -> Option<AppSummary> {
    let mut details = app.details.clone()?;
    // The limitation arrives as a refusal, so that older clients show it too.
    let limitation = details.refusal.take_if(|(_, reason)| *reason == String::from(posting_only()));
    let commands: Vec<_> = app.commands.iter().map(|command| format!("/{command}")).collect();

    Some(AppSummary {
        account: app.app,
        name: app.name.clone(),
        commands: commands.join(" "),
        url: details.url,
        responsible: details.responsible,
        is_own: details.is_own,
        is_paused: details.is_paused,
        is_connected: details.is_connected,
        missed: details.missed,
        limitation: limitation.map(|_| translate(&posting_only())),
        refusal: details.refusal,
    })
}

impl Apps {
    pub(crate) fn deadline(&self) -> Option<Time> {
        self.sent.values().map(Sent::deadline).min()
    }

    fn name_of(&self, app: AccountId) -> String {
        self.all
            .iter()
            .find(|info| info.app == app)
            .map(|info| info.name.clone())
            .unwrap_or_default()
    }

    /// The buttons and blocks to show with an entry, or `None` if it is an ordinary message.
    pub(crate) fn render_entry(
        &self,
        entry: &RawEntry,
        names: &MentionMatcher,
    ) -> Option<AppEntry> {
        let button = |(click, target): (Click, blocks::Target)| AppButton {
            label: target.label,
            is_primary: target.is_primary,
            is_dangerous: target.is_dangerous,
            question: Some(target.question).filter(|question| !question.is_empty()),
            click,
        };
        let buttons: Vec<_> =
            clicks(entry).filter(|(_, target)| target.choice.is_none()).map(button).collect();
        let is_of_app = blocks::is_of_app(entry);

        // A front end that can't draw blocks gets them as text, if the buttons are not enough.
        let drawn =
            entry.layout.as_ref().filter(|layout| self.has_forms && blocks::adds_to_text(layout));
        let can_use_text = self.is_wanted && !self.has_forms && is_of_app;
        let in_text = entry
            .layout
            .as_ref()
            .filter(|layout| can_use_text && needs_rows(layout, buttons.len()));

        let shown = AppEntry {
            is_private: entry.private.is_some(),
            parts: drawn.map(|layout| blocks::parts(layout, names, &[], None)),
            surface: drawn.filter(|_| is_of_app).map(|_| AppSurface::Entry(entry.id, entry.edit)),
            text: in_text.map(|layout| blocks::text(layout, &blocks::targets(entry), names)),
            buttons,
        };
        let has_blocks = drawn.is_some() || in_text.is_some();
        let is_needed = shown.is_private || !shown.buttons.is_empty() || has_blocks;
        is_needed.then_some(shown)
    }

    /// Recognises `/click LABEL`, `/app NAME COMMAND TEXT` and an app's own `/COMMAND TEXT`.
    fn parse<'a>(&'a self, draft: &'a str) -> Option<AppInput<'a>> {
        if self.all.is_empty() {
            return None;
        }

        let (word, rest) = first_word(draft.trim().strip_prefix('/')?);
        let (name, command, text) = match word.to_lowercase().as_str() {
            "click" => return Some(AppInput::Click(rest)),
            "app" => {
                let (name, after_name) = first_word(rest);
                let (command, text) = first_word(after_name.trim_start_matches('/'));
                (Some(name.trim_start_matches('@')), command, text)
            }
            _ if is_built_in(word) => return None,
            _ => (None, word, rest),
        };

        let command = command.to_lowercase();
        let has_command = |app: &&AppInfo| {
            app.commands.contains(&command)
                && name.is_none_or(|name| name.eq_ignore_ascii_case(&app.name))
        };
        let apps: Vec<_> = self.all.iter().filter(has_command).collect();
        if name.is_none() && apps.is_empty() {
            return None;
        }
        Some(AppInput::Command(apps, command, text))
    }

    /// The apps' commands that start with the text before the cursor.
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
            session.load(&ListApps::default());
        }
    }

    /// Handles an update if it is about apps, and returns whether it was.
    pub(crate) fn on_update(
        &mut self,
        update: &RawUpdate,
        conversations: &mut Conversations,
        session: &Session,
    ) -> bool {
        if let Some(list) = ListApps::response_in(update) {
            self.all = list.apps;
            self.surfaces = list.surfaces;
        } else if let Some(credentials) = AppCredentials::read(update) {
            self.environment = Some(credentials.environment());
        } else if let Some(handled) = InteractionHandled::read(update) {
            self.on_acknowledged(handled.id);
        } else if let Some(view) = AppView::read(update) {
            self.on_view(view, conversations, session);
        } else if let Some(FormAnswered { app, id, outcome, .. }) = FormAnswered::read(update) {
            self.on_acknowledged(id);
            self.views.on_answer(app, id, outcome);
        } else if let Some(reply) = PrivateReply::read(update) {
            Self::show_private_reply(reply, conversations, session);
        } else {
            return false;
        }
        true
    }

    /// Shows a private reply in place of any earlier one with its ID. A reply without text only
    /// removes the earlier one.
    fn show_private_reply(
        reply: PrivateReply,
        conversations: &mut Conversations,
        session: &Session,
    ) {
        let id = conversations.next_entry_id();
        let time_ms = session.clock_ms();
        let conv = conversations.in_room(reply.room, session);
        let Some(conversation) = conv.and_then(|conv| conversations.get_mut(&conv)) else { return };
        let timeline = &mut conversation.timeline;

        let earlier = timeline
            .newest_first()
            .find(|entry| is_private_reply(entry, reply.app, reply.id))
            .map(|entry| entry.id);
        if let Some(earlier) = earlier {
            timeline.remove(earlier);
        }

        if !reply.text.is_empty() {
            let who = Some((reply.app, reply.nick.clone()));
            let buttons = reply.buttons.clone();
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

    /// Adds blocks to the private reply that has just arrived.
    fn add_to_reply(view: AppView, id: Mid, conversations: &mut Conversations, session: &Session) {
        let conv = conversations.in_room(view.content.room, session);
        let Some(conversation) = conv.and_then(|conv| conversations.get_mut(&conv)) else { return };
        let is_reply = |entry: &&RawEntry| is_private_reply(entry, view.app, id);
        let Some(mut entry) = conversation.timeline.newest_first().find(is_reply).cloned() else {
            return;
        };

        conversation.timeline.remove(entry.id);
        entry.layout = Some(Arc::new(view.content.layout.clone()));
        entry.private_view = Some(Box::new(view));
        conversation.timeline.note(entry);
    }

    /// Executes the draft if it is meant for an app, and returns whether it is. A draft that can't
    /// be sent stays in the composer.
    pub(crate) fn submit(
        &mut self,
        conv: ConversationId,
        draft: &str,
        composer: &mut Composer,
        conversations: &mut Conversations,
        session: &mut Session,
    ) -> bool {
        let outcome = match self.parse(draft) {
            None => {
                // The command may belong to a new app. Reload the list for the next attempt.
                let is_unknown = draft
                    .trim()
                    .strip_prefix('/')
                    .is_some_and(|rest| !is_built_in(first_word(rest).0));
                if is_unknown && session.client().server().is_some() {
                    self.load(session);
                }
                return false;
            }
            Some(AppInput::Click(label)) => {
                let conversation = conversations.get(&conv);
                let in_thread =
                    conversation.iter().flat_map(|open| &open.thread).map(|thread| &thread.replies);
                let timelines = in_thread.chain(conversation.map(|open| &open.timeline));
                let entries = timelines.flat_map(|timeline| timeline.newest_first());
                let is_confirmed = false;
                find_click(entries, label)
                    .and_then(|click| self.click(conv, click, is_confirmed, conversations, session))
            }
            Some(AppInput::Command(apps, command, text)) => match apps[..] {
                [app] => {
                    let account = app.app;
                    let name = app.name.clone();
                    let room = room_of(conv, session.me());
                    let text = text.to_owned();
                    let request = |trigger| UseCommand::new(trigger, account, room, command, text);
                    self.interact(Origin::Conversation(conv), (account, name), request, session)
                        .map(drop)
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

    pub(crate) fn act(
        &mut self,
        action: AppAction,
        conversations: &mut Conversations,
        session: &mut Session,
    ) {
        // An open thread may hide the conversation, so it shows the app's answer too.
        let may_be_answered = matches!(
            action,
            AppAction::Click(_)
                | AppAction::ClickConfirmed(_)
                | AppAction::Use(..)
                | AppAction::Shortcut(..)
        );
        if may_be_answered {
            let next = conversations.next_entry_id();
            if let Some(active) = conversations.active_mut()
                && let Some(thread) = &mut active.thread
            {
                thread.notes_after.get_or_insert(next);
            }
        }

        let is_confirmed = matches!(action, AppAction::ClickConfirmed(_));
        match (action, conversations.active_id()) {
            (AppAction::Click(click) | AppAction::ClickConfirmed(click), Some(conv)) => {
                if let Err(text) = self.click(conv, click, is_confirmed, conversations, session) {
                    conversations.show_note(conv, EntryKind::Error, text, session);
                }
            }
            (AppAction::Use(surface, gesture, values), _) => {
                if let Some((origin, text)) =
                    self.use_surface(surface, gesture, values, conversations, session)
                {
                    self.fail(origin, text, conversations, session);
                }
            }
            (AppAction::Shortcut(app, callback_id, entry), Some(conv)) => {
                if let Err(text) =
                    self.run_shortcut(conv, app, callback_id, entry, conversations, session)
                {
                    conversations.show_note(conv, EntryKind::Error, text, session);
                }
            }
            (AppAction::OpenHome(app), _) => {
                if let Err(text) = self.open_home(app, session) {
                    self.fail(Origin::Home, text, conversations, session);
                }
            }
            (AppAction::CloseHome, _) => self.views.home = None,
            (AppAction::Refresh, _) if session.client().server().is_some() => self.load(session),
            (AppAction::Dismiss(id), _) => {
                if let Some(active) = conversations.active_mut()
                    && active.timeline.get(id).is_some_and(|entry| entry.private.is_some())
                {
                    active.timeline.remove(id);
                }
            }
            (AppAction::Load, _) => {
                self.is_shown = true;
                self.load(session);
            }
            (AppAction::Create(name, commands, url), _) => {
                let request = CreateApp::new(name.trim().into(), AppSetup::parse(&commands, &url));
                self.change(&request, session);
            }
            (AppAction::Change(app, commands, url), _) => {
                let request = ChangeApp::new(app, AppSetup::parse(&commands, &url));
                self.change(&request, session);
            }
            (AppAction::AddTo(app, conv), _) => {
                let request = AddMember::new(room_of(conv, session.me()), UserRef::Account(app));
                self.change(&request, session);
            }
            (AppAction::ReplaceTokens(app), _) => self.change(&ReplaceAppTokens::new(app), session),
            (AppAction::Remove(app), _) => self.change(&RemoveApp::new(app), session),
            (AppAction::Close, _) => {
                self.environment = None;
                self.status = RequestStatus::default();
            }
            (
                AppAction::Click(_) | AppAction::ClickConfirmed(_) | AppAction::Shortcut(..),
                None,
            )
            | (AppAction::Refresh, _) => {}
        }
    }

    /// Sends an administrative request. Its response goes to [`Self::on_changed`].
    fn change(&mut self, request: &impl Feature, session: &mut Session) {
        self.status = RequestStatus::Pending;
        session.request_feature(NO_CONVERSATION, RequestPurpose::ChangeApp, request);
    }

    pub(crate) fn on_changed(&mut self, failure: Option<&Failure>, session: &mut Session) {
        self.status = match failure {
            Some(failure) => RequestStatus::Failed(translate(failure)),
            None => RequestStatus::Done,
        };
        self.load(session);
    }

    pub(crate) fn render(&self, composer: &Composer, conversations: &Conversations) -> AppsState {
        let draft_recipient = match self.parse(composer.draft(conversations)) {
            Some(AppInput::Command(apps, ..)) if apps.len() == 1 => Some(apps[0].name.clone()),
            _ => None,
        };
        let launcher = |(app, surfaces): &(AccountId, AppSurfaces)| AppLauncher {
            app: Author::new(*app, &self.name_of(*app), false),
            has_home: surfaces.has_home,
            shortcuts: surfaces.shortcuts.clone(),
        };
        let offered = self
            .surfaces
            .iter()
            .filter(|(_, surfaces)| surfaces.has_home || !surfaces.shortcuts.is_empty());

        AppsState {
            forms: self.views.render_forms(),
            home: self.views.render_home(),
            launchers: offered.map(launcher).collect(),
            statuses: Vec::new(),
            apps: self.is_shown.then(|| self.all.iter().filter_map(summary).collect()),
            status: self.status.clone(),
            environment: self.environment.clone(),
            draft_recipient,
        }
    }
}
