//! Messages that fail after one server has stored them, because the client won't resend them to the next.

use chatty_protocol::client::{ClientEvent, Failure};

use super::*;

impl TestFrontEnd {
    /// Reports a message as stored on this server alone.
    pub(super) fn stores(&mut self, request: RequestId, mid: Mid) {
        self.item(Item::Sent(chatty_protocol::session::Sent {
            request,
            mid,
            room: RoomId::public("deck"),
            key: Key { hlc: Hlc::at_ms(MS + 500), origin: Origin::new(9), seq: 500 },
            level: Level::Stored,
            replicas: 1,
            to: None,
        }));
    }

    /// Sends a message, which the server stores and echoes.
    pub(super) fn sends_to_one_server(&mut self, text: &str) -> Mid {
        self.types(text);
        let Send { request, mid, .. } = *self.sent.last().unwrap();
        self.stores(request, mid);

        let echo = message(500, ME, text, None);
        let event = Event { mid, ..(*echo.event).clone() };
        self.receives(&Sent { event: Arc::new(event), ..echo });
        mid
    }

    /// Reports that the client has given up a message.
    pub(super) fn holds_back(&mut self, mid: Mid) {
        let ticket = self.view.client().ticket_of(mid).unwrap();
        let failure = Failure::Unsure(Code::Conflict, "held back".into());
        self.view.on_event(ClientEvent::Failed { ticket, failure });
        self.work();
    }
}

fn unconfirmed(text: &str) -> (String, DeliveryState) {
    let reason = "held back (an earlier server may still have accepted it)";
    (text.into(), DeliveryState::Unconfirmed(reason.into()))
}

#[test]
fn stored_message_that_fails_shows_its_reason_and_can_be_sent_again() {
    let mut front_end = in_deck(&[]);
    let mid = front_end.sends_to_one_server("between us");
    assert_eq!(front_end.entries(), [("between us".into(), DeliveryState::Stored)]);

    front_end.holds_back(mid);
    assert_eq!(front_end.entries(), [unconfirmed("between us")]);

    front_end.act(Action::Retry(front_end.entry("between us").id));
    assert_eq!(front_end.entries(), [("between us".into(), DeliveryState::Sending)]);
    assert_eq!(front_end.sent.last().unwrap().text, "between us");
    assert_ne!(front_end.sent.last().unwrap().mid, mid);
}

#[test]
fn its_text_survives_although_the_timeline_has_dropped_it() {
    let mut front_end = in_deck(&[]);
    let mid = front_end.sends_to_one_server("between us");
    front_end.view.conversations.active_mut().unwrap().timeline.clear();

    front_end.holds_back(mid);
    assert_eq!(front_end.entries(), [unconfirmed("between us")]);
}

#[test]
fn its_text_survives_a_restart() {
    let mut front_end = in_deck(&[]);
    front_end.view = front_end.view.with_prompts();
    let mid = front_end.sends_to_one_server("between us");
    front_end.holds_back(mid);

    let saved = SavedState::read(&front_end.saved);
    let texts: Vec<_> = saved.refused.iter().map(|message| message.text.as_str()).collect();
    assert_eq!(texts, ["between us"]);
}
