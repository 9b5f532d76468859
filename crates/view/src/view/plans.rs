//! Executes the actions about plans, which are scheduled messages and reminders. Texts move between
//! the composer and the schedule here: one that can't be scheduled returns to the draft.

use chatty_protocol::client::Failure;
use chatty_protocol::features::timeline::plans::ScheduleMessage;
use chatty_protocol::session::RawUpdate;

use super::View;
use crate::commands::grammar::ParsedInput;
use crate::conversations::composer_mode::Mode;
use crate::conversations::send_options::SendOptions;
use crate::messages::actions::change_in;
use crate::messages::link;
use crate::model::{ConversationId, EntryKind, PlanAction};
use crate::plans::{marked, target_of};
use crate::requests::PlanRequest;
use crate::requests::messages::Change;
use crate::session::NO_CONVERSATION;
use crate::tr;
use crate::translation::translate;

impl View {
    pub(super) fn act_on_plans(&mut self, action: PlanAction) {
        self.plans.clear_status();
        match action {
            PlanAction::Load => self.plans.load(&mut self.session),
            PlanAction::Remind(link, at_ms) => {
                let Some(message) = link::parse(&link) else { return };
                let conv = self.conversations.active_id().unwrap_or(NO_CONVERSATION);
                change_in(conv, message, Change::Remind { at_ms }, &mut self.session);
            }
            PlanAction::SendLater(at_ms) => {
                if let Some(conv) = self.conversations.active_id()
                    && let Err(reason) = self.send_later(conv, at_ms)
                {
                    self.show_in_active(EntryKind::Error, reason);
                }
            }
            PlanAction::Replace(link, text, at_ms) => {
                let conv = self.plans.conversation(&link).unwrap_or(NO_CONVERSATION);
                let prepared = self.prepare(conv, &text);
                if let Some(warning) = prepared.warning {
                    return self.plans.fail(warning);
                }

                let replacement = Some((prepared.text, at_ms.unwrap_or(0)));
                self.plans.cancel(&link, replacement, &self.conversations, &mut self.session);
                // To send the text now, the server's copy is deleted first, so save the text here.
                self.keep();
            }
            PlanAction::OpenThreadDraft(conv, link) => {
                self.go_to(conv);
                if let Some(root) = link::parse(&link)
                    && self.conversations.active_id() == Some(conv)
                {
                    self.open_thread_at(root.into(), None);
                }
            }
            PlanAction::Cancel(link) => {
                self.plans.cancel(&link, None, &self.conversations, &mut self.session)
            }
        }
    }

    /// Schedules the draft for `at_ms`, and clears the composer.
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

        // A warning is an error here, because the user won't be there to correct the message when
        // it is sent.
        let prepared = self.prepare(conv, &text);
        if let Some(warning) = prepared.warning {
            return Err(warning);
        }

        let request = ScheduleMessage::new(
            target_of(conv, &self.conversations),
            prepared.text,
            at_ms,
            reply,
            options.is_thread_only,
        );
        let request = marked(request, &self.session);
        self.plans.change(conv, PlanRequest::Schedule(draft), &request, &mut self.session);
        self.conversations.use_send_options(conv, options);
        self.conversations.cancel_composer_mode();
        self.composer.set_draft(String::new(), &mut self.conversations, &self.session);
        Ok(())
    }

    pub(super) fn on_plan_response(
        &mut self,
        conv: ConversationId,
        request: PlanRequest,
        failure: Option<&Failure>,
    ) {
        if request != PlanRequest::List {
            self.composer.save_later(&self.session);
        }

        self.plans.on_response(&request, failure, &mut self.session);
        match (request, failure) {
            (PlanRequest::Cancel(Some(next)), None) => {
                let options = SendOptions {
                    reply: next.reply,
                    is_thread_only: next.is_thread_only,
                    ..SendOptions::default()
                };
                if !self.send_with(conv, &next.text, options) {
                    self.return_to_draft(conv, &next.text);
                }

                // A restart must not bring a sent text back as a draft.
                self.keep();
            }
            (PlanRequest::Replace(link), None) => {
                let is_cancelling = self.plans.send_cancellation(
                    &link,
                    PlanRequest::CancelReplaced,
                    &mut self.session,
                );
                if !is_cancelling {
                    self.warn_of_both_versions();
                }
            }
            (PlanRequest::CancelReplaced, Some(_)) => self.warn_of_both_versions(),
            (PlanRequest::Schedule(text), Some(failure)) => {
                self.return_to_draft(conv, &text);
                let text = tr!(
                    "view-not-scheduled",
                    "Not scheduled: {failure}. It is saved as a draft.",
                    failure
                );
                let text = if self.prompts.is_wanted { translate(failure) } else { text };
                self.show_note(conv, EntryKind::Error, text);
            }
            (PlanRequest::Cancel(None), Some(failure)) => {
                self.show_note(conv, EntryKind::Error, translate(failure))
            }
            _ => {}
        }
    }

    /// Handles an update if it is about plans, and returns whether it was.
    pub(super) fn on_plans_update(&mut self, update: &RawUpdate) -> bool {
        let had_no_list = self.plans.waiting().is_none();
        let is_handled =
            self.plans.on_update(update, &self.preferences, &self.conversations, &mut self.session);

        if had_no_list {
            self.clear_scheduled_drafts();
        }
        is_handled
    }

    /// Clears the drafts that are already scheduled. A restart turns a text that was being
    /// scheduled back into a draft, and only the first list shows whether a server had received it.
    fn clear_scheduled_drafts(&mut self) {
        let Some(waiting) = self.plans.waiting() else { return };
        for (conv, text) in waiting {
            if let Some(conversation) = self.conversations.get_mut(&conv)
                && conversation.composer_mode.is_none()
                && conversation.draft.trim() == text
            {
                conversation.draft.clear();
                self.composer.save_later(&self.session);
            }
        }
    }

    fn warn_of_both_versions(&mut self) {
        let text = tr!(
            "view-scheduled-twice",
            "The new version is scheduled, but the original could not be cancelled, and may have been sent. Check your scheduled messages."
        );
        self.report_failure(text);
    }

    fn return_to_draft(&mut self, conv: ConversationId, text: &str) {
        if let Some(conversation) = self.conversations.get_mut(&conv) {
            conversation.draft = format!("{text}\n{}", conversation.draft).trim_end().to_owned();
            self.composer.save_later(&self.session);
        }
    }
}
