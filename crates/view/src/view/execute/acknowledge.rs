//! Executes `/ack`. The error of each function is a text for the user, which has not been shown yet.

use crate::model::{AttentionAction, ConversationId, EntryId, PagingAction};
use crate::offline::table::Subject;
use crate::prompts::offline_text;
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

        let me = self.session.me();
        let Ok(id) = self.choose_message(words, |_, entry| entry.awaits_acknowledgement_by(me))
        else {
            return Err(tr!(
                "view-nothing-to-acknowledge",
                "No loaded message waits for your acknowledgement."
            ));
        };
        self.acknowledge_entry(id);
        Ok(())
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
