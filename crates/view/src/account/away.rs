//! The user's away status, which each new server must be sent again.

use chatty_protocol::features::members::away::SetAway;
use chatty_protocol::features::members::member_list::{MembersUpdate, State};

use crate::account::Account;
use crate::model::ConversationId;
use crate::requests::RequestPurpose;
use crate::session::Session;
use crate::tr;

impl Account {
    pub(crate) const fn is_away(&self) -> bool {
        self.away.is_some()
    }

    /// Goes away with this reason, or comes back if `None`.
    pub(crate) fn set_away(
        &mut self,
        active: ConversationId,
        reason: Option<String>,
        session: &mut Session,
    ) {
        let text = if reason.is_some() {
            tr!("view-marked-away", "You are marked as away. Type /back when you return.")
        } else {
            tr!("view-marked-back", "You are no longer marked as away.")
        };
        self.away.clone_from(&reason);
        self.is_seen_away = false;
        session.request_feature(active, RequestPurpose::Done(text), &SetAway { why: reason });
    }

    pub(super) fn resend_away(&mut self, active: ConversationId, session: &mut Session) {
        self.is_seen_away = false;
        if self.is_away() {
            session.request_feature(
                active,
                RequestPurpose::Nothing,
                &SetAway { why: self.away.clone() },
            );
        }
    }

    /// Clears the away status if another device ended it, so that it is not sent to the next
    /// server.
    pub(crate) fn sync_own_away(&mut self, people: &MembersUpdate, session: &Session) {
        let me = session.me();
        match people.people.iter().find(|person| person.account == me).map(|me| &me.state) {
            Some(State::Away { .. }) => self.is_seen_away = true,
            Some(State::Here) if self.is_seen_away => {
                self.away = None;
                self.is_seen_away = false;
            }
            _ => {}
        }
    }
}
