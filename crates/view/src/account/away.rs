//! The user's away status, which `/away` sets and `/back` clears.
//!
//! Servers don't store the status on disk, so the view remembers it and sends it again whenever the
//! client attaches to a server. If the user comes back on another device, the view learns that from
//! a member list, and stops sending the status.

use chatty_protocol::features::members::away::SetAway;
use chatty_protocol::features::members::member_list::{MembersUpdate, State};

use crate::account::Account;
use crate::model::ConversationId;
use crate::requests::RequestPurpose;
use crate::session::Session;
use crate::tr;

impl Account {
    pub(crate) const fn is_away(&self) -> bool {
        self.away_reason.is_some()
    }

    /// Marks the user as away for this reason, or as back if `reason` is `None`. The confirmation
    /// is shown in the conversation `active`.
    pub(crate) fn set_away(
        &mut self,
        active: ConversationId,
        reason: Option<String>,
        session: &mut Session,
    ) {
        let confirmation = if reason.is_some() {
            tr!("view-marked-away", "You are marked as away. Type /back when you return.")
        } else {
            tr!("view-marked-back", "You are no longer marked as away.")
        };
        self.away_reason.clone_from(&reason);
        self.is_listed_as_away = false;
        session.request_feature(
            active,
            RequestPurpose::Done(confirmation),
            &SetAway { why: reason },
        );
    }

    /// Tells the server to which the client has just attached that the user is away, if they are.
    pub(super) fn resend_away(&mut self, active: ConversationId, session: &mut Session) {
        self.is_listed_as_away = false;
        if self.is_away() {
            let request = SetAway { why: self.away_reason.clone() };
            session.request_feature(active, RequestPurpose::Nothing, &request);
        }
    }

    /// Looks for the user in an update of a member list. If the update shows that another device
    /// has ended the away status, this clears it, so that it is not sent to the next server.
    pub(crate) fn sync_own_away(&mut self, update: &MembersUpdate, session: &Session) {
        let me = session.me();
        let own_entry = update.people.iter().find(|member| member.account == me);
        match own_entry.map(|member| &member.state) {
            Some(State::Away { .. }) => self.is_listed_as_away = true,
            // Until the server has listed the user as away, `Here` may only mean that it has not
            // handled this device's request yet.
            Some(State::Here) if self.is_listed_as_away => {
                self.away_reason = None;
                self.is_listed_as_away = false;
            }
            _ => {}
        }
    }
}
