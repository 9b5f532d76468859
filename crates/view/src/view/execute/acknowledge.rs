//! Executes `/ack`. The error of each function is a text for the user, which has not been shown yet.

use chatty_protocol::event::Identity;
use chatty_protocol::features::room::paging::GetPaging;
use chatty_protocol::features::timeline::annotations::React;
use chatty_protocol::types::attention::ACKNOWLEDGEMENT;
use chatty_protocol::types::message::MessageRef;

use crate::model::{AttentionAction, ConversationId, EntryId, PagingAction};
use crate::offline::table::Subject;
use crate::paging::acknowledge_all::{nothing_to_acknowledge, request_for_active_room};
use crate::paging::card::translate_own;
use crate::prompts::offline_text;
use crate::requests::RequestPurpose;
use crate::requests::paging::PagingCheck;
use crate::tr;
use crate::view::View;

impl View {
    /// Acknowledges the last message that contains `words` and waits for the user to do so.
    ///
    /// The word `all` is special in a conversation that has alerts from a monitoring system. There
    /// it acknowledges all of those alerts, which the `paging` part does.
    pub(super) fn run_acknowledge(
        &mut self,
        conv: ConversationId,
        words: &str,
    ) -> Result<(), String> {
        let has_alerts = self.paging.notified.has_page_from(conv)
            || self.choose_message("", |_, entry| entry.alert.is_some()).is_ok();
        if words == "all" && has_alerts {
            self.require_server_to_acknowledge_all()?;
            self.paging.act(PagingAction::AcknowledgeAll, &self.conversations, &mut self.session);
            return Ok(());
        }

        // The page has told the user to type `/ack`, however many messages have followed its alert.
        if let Some((message, title)) = self.unloaded_paged_alert(conv, words) {
            let confirmation = tr!("view-alert-acknowledged", "Acknowledged: {title}", title);
            let request = React::new(message, ACKNOWLEDGEMENT.to_owned(), true);
            self.session.request_feature(conv, RequestPurpose::Done(confirmation), &request);
            self.paging.unconfirmed.watch_last_request(&self.session);
            return Ok(());
        }

        let me = self.session.me();
        if let Ok(id) = self.choose_message(words, |_, entry| entry.awaits_acknowledgement_by(me)) {
            self.acknowledge_entry(id);
            return Ok(());
        }
        if words != "all" {
            return Err(nothing_to_acknowledge());
        }

        // Only a server knows whether this room has older alerts, or which other rooms have any.
        self.require_server_to_acknowledge_all()?;
        let check = PagingCheck::RoomsWithAlerts(request_for_active_room(&self.conversations));
        self.session.request_feature(
            conv,
            RequestPurpose::PagingCheck(check),
            &GetPaging::default(),
        );
        self.paging.unconfirmed.watch_last_request(&self.session);
        Ok(())
    }

    /// The message and the title of the alert of the latest page from `conv`, if it contains `words`
    /// and is not in the timeline.
    fn unloaded_paged_alert(
        &self,
        conv: ConversationId,
        words: &str,
    ) -> Option<(Identity, String)> {
        let (message, entry) = self.paging.notified.latest_paged_alert(conv)?;
        let title = &entry.alert.as_ref()?.report.title;

        let paged = MessageRef::from(message);
        let is_loaded = self.choose_message("", |loaded, _| loaded == paged).is_ok();
        let has_words = entry.text.to_lowercase().contains(&words.to_lowercase());
        (has_words && !is_loaded).then(|| (message, translate_own(title)))
    }

    fn require_server_to_acknowledge_all(&self) -> Result<(), String> {
        if self.session.server_minor().is_none() {
            return Err(format!("{} {}", Subject::Acknowledge.failure(), offline_text()));
        }
        Ok(())
    }

    fn acknowledge_entry(&mut self, id: EntryId) {
        self.act_on_attention(AttentionAction::Acknowledge(id));

        // A front end with a queue of changes has sent no request yet. It marks the entry instead.
        if self.session.changes.is_none() {
            self.paging.unconfirmed.watch_last_request(&self.session);
        }
    }
}
