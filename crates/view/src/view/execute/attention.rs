//! Executes the actions and commands about Activity, unread messages, threads, urgent messages and
//! notifications.
//!
//! Activity is the panel that lists the user's mentions, threads and saved messages. Most commands
//! are translated into an [`AttentionAction`], and then run like one from the front end.

use chatty_protocol::features::account::notifications::{DAY_MINUTES, NotificationPreferences};
use chatty_protocol::features::room::flags::{RoomMentionRule, SetRoomMentions};
use chatty_protocol::features::timeline::activity::MarkedUnread;
use chatty_protocol::features::timeline::flags::{FlagChange, MarkAllRead};
use chatty_protocol::types::attention::ACKNOWLEDGEMENT;
use chatty_protocol::types::message::MessageRef;

use crate::attention::items::capped;
use crate::attention::panel::Panel;
use crate::commands::attention::{AttentionCommand, describe, parse_hours};
use crate::commands::grammar::{incomplete, split};
use crate::commands::messages::choose;
use crate::commands::moderation::parse_duration_ms;
use crate::conversations::composer_mode::Mode;
use crate::conversations::divider::Divider;
use crate::conversations::send_options::SendOptions;
use crate::conversations::timeline::RawEntry;
use crate::messages::actions::react;
use crate::messages::thread::jump_to_latest_reply;
use crate::model::{
    ActivityFilter, ActivityKind, AttentionAction, ConversationId, DoNotDisturb, EntryId,
    EntryKind, PagingAction,
};
use crate::prompts::offline_text;
use crate::requests::RequestPurpose;
use crate::session::room_of;
use crate::tr;
use crate::view::View;

impl View {
    pub(super) fn act_on_attention(&mut self, action: AttentionAction) {
        if let Err(problem) = self.try_attention_action(action) {
            self.show_in_active(EntryKind::Error, problem);
        }
    }

    fn require_activity(&self) -> Result<(), String> {
        if self.session.has_activity() {
            return Ok(());
        }
        if self.session.wants_activity() {
            return Err(tr!(
                "view-server-too-old",
                "This server is too old for that. Ask its operator to upgrade it."
            ));
        }
        Err("That only works in the web app and in the full-screen terminal client.".to_owned())
    }

    fn try_attention_action(&mut self, action: AttentionAction) -> Result<(), String> {
        let works_without_activity = matches!(
            action,
            AttentionAction::Shown(_)
                | AttentionAction::SetTimeZone(..)
                | AttentionAction::PreviewUnread(_)
                | AttentionAction::RefreshUnread
        );
        if !works_without_activity {
            self.require_activity()?;
        }

        let now = self.session.now();
        let conv = self.conversations.active_id().unwrap_or_default();
        match action {
            AttentionAction::Shown(shown) => self.attention.screen.set(shown),
            AttentionAction::OpenActivity(filter) => {
                self.reports.load(&mut self.session);
                self.search.close();
                self.attention.panel = Some(Panel::new(filter, now));
            }
            AttentionAction::LoadMoreActivity => {
                if let Some(panel) = &mut self.attention.panel {
                    panel.load_more(now);
                }
            }
            AttentionAction::PreviewUnread(wanted) => self.unread.show(wanted),
            AttentionAction::RefreshUnread => self.unread.refresh(),
            AttentionAction::CloseActivity => self.attention.panel = None,
            AttentionAction::OpenItem(id) => self.open_activity_item(&id),
            AttentionAction::DismissItem(id) => self.dismiss_activity_item(&id),
            AttentionAction::MarkActivityRead => self.mark_all_read(MarkAllRead::Activity)?,
            AttentionAction::MarkConversationRead(conv) => {
                for room in self.session.imported.earlier(conv).collect::<Vec<_>>() {
                    self.mark_all_read(MarkAllRead::Conversation(room))?;
                }
                self.mark_all_read(MarkAllRead::Conversation(room_of(conv, self.session.me())))?;
            }
            AttentionAction::MarkEverythingRead => self.mark_all_read(MarkAllRead::Everything)?,
            AttentionAction::MarkUnread(id) => self.mark_unread(id)?,
            AttentionAction::SetSaved(id, is_saved) => {
                if let Some((_, message, _)) = self.conversations.target(id) {
                    self.set_flag(conv, message, FlagChange::Save(message, is_saved));
                }
            }
            AttentionAction::SetFollowing(follows) => {
                let (_, reply) = self.conversations.thread_reply().ok_or_else(no_thread)?;
                self.set_flag(conv, reply.root, FlagChange::Follow(reply.root, follows));
            }
            AttentionAction::SetAlsoSendToRoom(is_on) => {
                let thread =
                    self.conversations.active_mut().and_then(|active| active.thread.as_mut());
                let thread = thread.ok_or_else(no_thread)?;
                thread.also_sends_to_room = is_on;
            }
            AttentionAction::JumpToLatestReply => {
                jump_to_latest_reply(conv, &mut self.conversations, &mut self.session);
            }
            AttentionAction::SetUrgent(is_urgent) => {
                if let Some(conversation) = self.conversations.active_mut() {
                    conversation.is_draft_urgent = is_urgent;
                    self.composer.save_later(&self.session);
                }
            }
            AttentionAction::Acknowledge(id) => {
                react(id, ACKNOWLEDGEMENT, Some(true), &mut self.conversations, &mut self.session);
            }
            AttentionAction::RestrictRoomMentions(is_restricted) => {
                let ConversationId::Room(room) = conv else {
                    self.conversations.show_needs_room(conv, &self.session);
                    return Ok(());
                };
                let request = SetRoomMentions::new(RoomMentionRule::new(room, is_restricted));
                let purpose = RequestPurpose::Done(describe_rule(is_restricted).to_owned());
                self.session.request_feature(conv, purpose, &request);
            }
            AttentionAction::SetDoNotDisturb(pause) => self.change_notifications(|settings| {
                settings.paused_until_ms = match pause {
                    DoNotDisturb::Off => 0,
                    DoNotDisturb::On => u64::MAX,
                    DoNotDisturb::Until(until_ms) => until_ms,
                };
            })?,
            AttentionAction::SetQuietHours(hours) => self.set_quiet_hours(hours)?,
            AttentionAction::SetWeekendQuietHours(hours) => {
                let zone = self.preferences.notifications.time_zone.clone();
                self.change_notifications(|settings| {
                    settings.weekend_quiet_hours = hours;
                    settings.time_zone = zone.unwrap_or_else(|| settings.time_zone.clone());
                })?;
            }
            AttentionAction::SetRequiresAt(is_on) => {
                self.change_notifications(|settings| settings.requires_at = is_on)?;
            }
            AttentionAction::SetSilencesUrgent(is_on) => {
                self.change_notifications(|settings| settings.silences_urgent = is_on)?;
            }
            AttentionAction::SetTimeZone(name, offsets) => {
                self.preferences.notifications.set_time_zone(name, offsets);
            }
        }
        Ok(())
    }

    fn open_activity_item(&mut self, id: &str) {
        let Some(panel) = &self.attention.panel else { return };
        let Some(row) = panel.row(id) else { return };

        self.navigation.open_message(&row.shown.link, &mut self.conversations, &self.session);
        if row.shown.kind == ActivityKind::Thread {
            self.navigation.jump_to_its_thread();
        }
    }

    fn dismiss_activity_item(&mut self, id: &str) {
        let Some(panel) = &self.attention.panel else { return };
        let Some(row) = panel.row(id) else { return };

        let (room, change) = row.dismissal();
        if row.is_marked(&self.attention.items) {
            self.attention.items.flags.set(room, FlagChange::ClearUnread);
        }

        self.attention.items.flags.set(room, change);
        self.composer.save_later(&self.session);
        self.attention.items.flags.flush(&mut self.session);
    }

    /// `hours` has the start and the end, in minutes since midnight in this device's time zone.
    fn set_quiet_hours(&mut self, hours: Option<(u16, u16)>) -> Result<(), String> {
        if hours.is_some_and(|(start, end)| start == end || start.max(end) >= DAY_MINUTES) {
            return Err(tr!(
                "view-quiet-hours-invalid",
                "Quiet hours must start and end at two different times of day."
            ));
        }

        let zone = self.preferences.notifications.time_zone.clone();
        self.change_notifications(|settings| {
            settings.quiet_hours = hours;
            settings.time_zone = zone.unwrap_or_else(|| settings.time_zone.clone());
        })
    }

    fn set_flag(&mut self, conv: ConversationId, message: MessageRef, change: FlagChange) {
        self.attention.items.flags.set(self.session.identity(conv, message).room, change);
        self.attention.items.flags.flush(&mut self.session);
        self.composer.save_later(&self.session);
    }

    fn change_notifications(
        &mut self,
        change: impl FnOnce(&mut NotificationPreferences),
    ) -> Result<(), String> {
        // The request replaces all preferences, so the stored ones must be known.
        if !self.session.can_use_activity() || self.follower.is_waiting() {
            return Err(offline_text());
        }
        self.preferences.notifications.change(change, &mut self.session);
        Ok(())
    }

    /// Marks everything in `scope` as read. The request is never queued while offline, because it
    /// would cover messages that arrive before it is sent.
    fn mark_all_read(&mut self, scope: MarkAllRead) -> Result<(), String> {
        if !self.session.can_use_activity() {
            return Err(offline_text());
        }

        let me = self.session.me();
        let active = self.conversations.active_id();
        for (conv, conversation) in self.conversations.iter_mut() {
            let room = room_of(*conv, me);
            if scope != MarkAllRead::Everything && scope != MarkAllRead::Conversation(room) {
                continue;
            }

            if self.attention.items.marked_unread(room).is_some() {
                self.attention.items.flags.set(room, FlagChange::ClearUnread);
            }
            conversation.divider = None;
            if active == Some(*conv) {
                self.navigation.release_reading();
            }
        }

        self.attention.items.flags.flush(&mut self.session);
        self.session.request_feature(active.unwrap_or_default(), RequestPurpose::Nothing, &scope);
        Ok(())
    }

    fn mark_unread(&mut self, id: EntryId) -> Result<(), String> {
        let Some((conv, message, entry)) = self.conversations.target(id) else { return Ok(()) };
        if self.session.imported.room_of(conv, message).is_some() {
            return Err(tr!(
                "imported-never-unread",
                "An imported message can't be marked as unread. Save it for later instead."
            ));
        }

        let Some(key) = entry.key else { return Ok(()) };
        let thread = entry.only_in_thread();
        let Some(conversation) = self.conversations.get_mut(&conv) else { return Ok(()) };
        let count = if let Some(root) = thread {
            self.set_flag(conv, root, FlagChange::Follow(root, true));
            0
        } else {
            let is_counted =
                |entry: &&RawEntry| entry.mid.is_some() && self.preferences.is_wanted(entry);
            let later = conversation.timeline.newest_first().filter(|entry| entry.key >= Some(key));

            // Leave out the messages that the conversation already counts as unread.
            let count =
                later.filter(is_counted).count().saturating_sub(conversation.counts.unread.into());
            conversation.divider = Some(Divider::At(key));
            self.navigation.hold_as_unread();
            capped(count.max(1))
        };

        if thread.is_some() {
            // In an open thread, the reply would be marked as read again at once.
            self.messages.close_thread(conv, &mut self.conversations);
        }

        self.composer.save_later(&self.session);
        let marked = MarkedUnread::new(message, key, count);
        self.attention.items.flags.mark_unread(room_of(conv, self.session.me()), marked);
        self.attention.items.flags.flush(&mut self.session);
        Ok(())
    }

    /// The ID of the open panel's item with this number, counting from 1.
    pub(super) fn activity_item(&self, number: &str) -> Result<String, String> {
        let panel = self.render_activity().and_then(|activity| activity.panel).unwrap_or_default();
        let index = number.parse::<usize>().ok().and_then(|number| number.checked_sub(1));
        match index.and_then(|index| panel.items.get(index)) {
            Some(item) => Ok(item.id.clone()),
            None => Err(tr!("view-no-such-item", "No item has that number. /activity lists them.")),
        }
    }

    /// Runs a command. If it fails, `draft` returns to the composer.
    pub(super) fn run_attention_command(
        &mut self,
        conv: ConversationId,
        command: AttentionCommand,
        draft: &str,
    ) {
        let result = self.answer_attention_command(conv, command);
        if result != Ok(true) {
            self.composer.set_draft(draft.to_owned(), &mut self.conversations, &self.session);
        }
        if let Err(problem) = result {
            self.show_note(conv, EntryKind::Error, problem);
        }
    }

    /// Runs a command and shows its answer. Returns whether the command's text was accepted, or
    /// else a problem that the user has not been shown yet.
    fn answer_attention_command(
        &mut self,
        conv: ConversationId,
        command: AttentionCommand,
    ) -> Result<bool, String> {
        self.require_activity()?;
        if let AttentionCommand::Urgent(text) = &command {
            return Ok(self.send_urgent(conv, text));
        }

        let answer = self.try_attention_command(conv, command)?;
        if !answer.is_empty() {
            self.show_note(conv, EntryKind::Info, answer);
        }
        Ok(true)
    }

    /// Returns whether the text was accepted. If not, it shows an error.
    fn send_urgent(&mut self, conv: ConversationId, text: &str) -> bool {
        let reply = match self.composer.mode(&self.conversations) {
            Some(Mode::Reply(reply)) => Some(*reply),
            _ => None,
        };
        let options = SendOptions { is_urgent: true, ..self.send_options(conv, reply) };
        let is_sent = self.send_with(conv, text, options);
        if is_sent {
            self.conversations.take_reply(conv);
        }
        is_sent
    }

    /// Runs a command as the matching action. Returns the answer to show, which may be empty.
    fn try_attention_command(
        &mut self,
        conv: ConversationId,
        command: AttentionCommand,
    ) -> Result<String, String> {
        use AttentionAction as Action;
        let me = self.session.me();
        let now_ms = self.session.clock_ms();
        let chosen = |words: &str, fits: &dyn Fn(MessageRef, &RawEntry) -> bool| {
            choose(words, fits, &self.preferences, &self.conversations, &self.session)
        };
        let settings = self.preferences.notifications.render(&self.session);
        let (action, answer) = match command {
            AttentionCommand::Activity(arguments) => {
                (self.activity_action(&arguments)?, String::new())
            }
            AttentionCommand::Acknowledge { words }
                if words == "all" && chosen("", &|_, entry| entry.alert.is_some()).is_ok() =>
            {
                self.paging.act(
                    PagingAction::AcknowledgeAll,
                    &self.conversations,
                    &mut self.session,
                );
                return Ok(String::new());
            }
            AttentionCommand::Acknowledge { words } => {
                let id = chosen(&words, &|_, entry| entry.awaits_acknowledgement_by(me));
                let id = id.map_err(|_| {
                    tr!(
                        "view-nothing-to-acknowledge",
                        "No loaded message waits for your acknowledgement."
                    )
                })?;
                (Action::Acknowledge(id), String::new())
            }
            AttentionCommand::MarkRead(scope) => match scope.as_str() {
                "" => (Action::MarkConversationRead(conv), String::new()),
                "all" => (Action::MarkEverythingRead, String::new()),
                _ => return Err(incomplete("markread")),
            },
            AttentionCommand::MarkUnread { words } => {
                let id = chosen(&words, &|message, _| message.author != me)?;
                (Action::MarkUnread(id), String::new())
            }
            AttentionCommand::Later { words } => {
                let id = chosen(&words, &|_, _| true)?;
                let is_saved = self.conversations.target(id).is_some_and(|(_, message, _)| {
                    let room = self.session.identity(conv, message).room;
                    self.attention.items.is_saved(room, message)
                });
                let answer = if is_saved {
                    tr!("view-unsaved", "Removed from your saved messages.")
                } else {
                    tr!("view-saved", "Saved for later. /saved lists your saved messages.")
                };
                (Action::SetSaved(id, !is_saved), answer)
            }
            AttentionCommand::Follow(true) => {
                (Action::SetFollowing(true), tr!("view-thread-followed", "You follow this thread."))
            }
            AttentionCommand::Follow(false) => (
                Action::SetFollowing(false),
                tr!("view-thread-unfollowed", "You no longer follow this thread."),
            ),
            AttentionCommand::Broadcast => {
                let thread = self.conversations.active().and_then(|active| active.thread.as_ref());
                let turns_on = thread.is_some_and(|thread| !thread.also_sends_to_room);
                (Action::SetAlsoSendToRoom(turns_on), String::new())
            }
            AttentionCommand::RoomMentions(who) => match who.as_str() {
                "" => return Ok(describe_rule(self.attention.rules.is_restricted(conv))),
                "all" | "everyone" => (Action::RestrictRoomMentions(false), String::new()),
                "moderators" | "ops" => (Action::RestrictRoomMentions(true), String::new()),
                _ => {
                    return Err(tr!(
                        "view-usage",
                        "Usage: {usage}",
                        usage = "/room mentions [all|moderators]"
                    ));
                }
            },
            AttentionCommand::QuietHours(arguments) | AttentionCommand::Alerts(arguments)
                if arguments.is_empty() =>
            {
                return Ok(describe(&settings, now_ms));
            }
            command => {
                let action = setting_action(command, settings.do_not_disturb, now_ms)?;
                self.try_attention_action(action)?;

                let changed = self.preferences.notifications.render(&self.session);
                return Ok(describe(&changed, now_ms));
            }
        };
        self.try_attention_action(action)?;
        Ok(answer)
    }

    /// The action of `/activity` with these arguments.
    fn activity_action(&self, arguments: &str) -> Result<AttentionAction, String> {
        Ok(match split(arguments) {
            ("" | "all", "") => AttentionAction::OpenActivity(ActivityFilter::All),
            ("unread", "") => AttentionAction::OpenActivity(ActivityFilter::Unread),
            ("mentions", "") => AttentionAction::OpenActivity(ActivityFilter::Mentions),
            ("threads", "") => AttentionAction::OpenActivity(ActivityFilter::Threads),
            ("saved", "") => AttentionAction::OpenActivity(ActivityFilter::Saved),
            ("more", "") => AttentionAction::LoadMoreActivity,
            ("close", "") => AttentionAction::CloseActivity,
            ("read", "") => AttentionAction::MarkActivityRead,
            ("dismiss", number) => AttentionAction::DismissItem(self.activity_item(number)?),
            _ => {
                return Err(tr!(
                    "view-usage",
                    "Usage: {usage}",
                    usage = "/activity [unread|mentions|threads|more|close|read|dismiss N]"
                ));
            }
        })
    }
}

/// The action of a command that changes a notification setting.
fn setting_action(
    command: AttentionCommand,
    pause: DoNotDisturb,
    now_ms: u64,
) -> Result<AttentionAction, String> {
    Ok(match command {
        AttentionCommand::DoNotDisturb(time) => AttentionAction::SetDoNotDisturb(match &*time {
            "" if pause == DoNotDisturb::Off => DoNotDisturb::On,
            "" | "off" => DoNotDisturb::Off,
            "on" => DoNotDisturb::On,
            time => {
                let duration_ms = parse_duration_ms(time).ok_or_else(|| incomplete("dnd"))?;
                DoNotDisturb::Until(now_ms.saturating_add(duration_ms))
            }
        }),
        AttentionCommand::QuietHours(ref hours) if let ("weekend", hours) = split(hours) => {
            AttentionAction::SetWeekendQuietHours(match hours {
                "off" => None,
                "all" => Some((0, 0)),
                hours => Some(parse_hours(hours).ok_or_else(|| incomplete("quiet-hours"))?),
            })
        }
        AttentionCommand::QuietHours(hours) => AttentionAction::SetQuietHours(match &*hours {
            "off" => None,
            hours => Some(parse_hours(hours).ok_or_else(|| incomplete("quiet-hours"))?),
        }),
        AttentionCommand::Alerts(ref setting)
            if let (name, value @ ("on" | "off")) = split(setting) =>
        {
            match name {
                "name" => AttentionAction::SetRequiresAt(value == "off"),
                "urgent" => AttentionAction::SetSilencesUrgent(value == "off"),
                _ => return Err(incomplete("alerts")),
            }
        }
        _ => return Err(incomplete("alerts")),
    })
}

fn describe_rule(is_restricted: bool) -> String {
    if is_restricted {
        tr!(
            "view-room-mentions-moderators",
            "Only moderators can use @channel and @here in this room."
        )
    } else {
        tr!("view-room-mentions-everyone", "Everyone can use @channel and @here in this room.")
    }
}

fn no_thread() -> String {
    tr!("view-no-thread", "No thread is open. /thread opens one.")
}
