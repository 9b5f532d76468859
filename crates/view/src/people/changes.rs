//! Sends a [`PeopleChange`], and holds its result for the form that made it.

use chatty_protocol::client::{Answer, ClientRequest, Failure, Ticket};
use chatty_protocol::features::account::settings::{ChangeSetting, Setting, Switch};
use chatty_protocol::features::profiles::{
    AddEmoji, RemoveEmoji, SetPhoto, UpdateProfile, UserStatus,
};
use chatty_protocol::session::{ErrorReason, Named};

use super::send;
use crate::model::{ConversationId, PeopleChange, ProfileStatus, RequestStatus};
use crate::requests::PeopleRequest::Change;
use crate::requests::RequestPurpose;
use crate::session::Session;
use crate::tr;
use crate::translation::translate;

#[derive(Clone, Debug, Default)]
pub(super) struct LatestChange {
    ticket: Option<Ticket>,
    status: RequestStatus,
}

impl LatestChange {
    pub(super) fn status(&self) -> RequestStatus {
        self.status.clone()
    }

    pub(super) fn start(&mut self, change: PeopleChange, session: &mut Session) {
        *self = if session.client().server().is_some() {
            send_change(change, session);
            Self { ticket: Some(session.last_ticket()), status: RequestStatus::Pending }
        } else {
            let error =
                tr!("people-change-offline", "You're offline. Try again when you're connected.");
            Self { ticket: None, status: RequestStatus::Failed(error) }
        };
    }

    pub(super) fn on_response(
        &mut self,
        ticket: Ticket,
        response: Result<&Answer, &Failure>,
        session: &Session,
    ) {
        if self.ticket != Some(ticket) {
            return;
        }

        let reason =
            response.err().and_then(|failure| session.client().refusals().why(ticket, failure));
        self.status = match response {
            Ok(Answer::Named(Named { taken: Some(nick), .. })) => RequestStatus::Failed(tr!(
                "people-handle-taken",
                "Someone else has the nickname {nick}. Choose another one.",
                nick
            )),
            Ok(_) => RequestStatus::Done,
            Err(_)
                if matches!(reason, Some(ErrorReason::Unknown | ErrorReason::UnknownRequest)) =>
            {
                RequestStatus::Failed(tr!(
                    "people-change-unsupported",
                    "This isn't available until the chat has been updated."
                ))
            }
            Err(failure) => RequestStatus::Failed(translate(failure)),
        };
    }
}

fn send_change(change: PeopleChange, session: &mut Session) {
    let mut update = UpdateProfile::default();
    match change {
        PeopleChange::UpdateProfile { name, title, time_zone } => {
            update.name = name;
            update.title = title;
            update.time_zone = time_zone;
            send(Change, &update, session);
        }
        PeopleChange::SetStatus(status) => {
            let ProfileStatus { emoji, text, expires_ms } = status.unwrap_or_default();
            update.status = Some(UserStatus::new(emoji, text, expires_ms));
            send(Change, &update, session);
        }
        PeopleChange::SetNick(nick) => {
            let purpose = RequestPurpose::People(Change);
            session.request(ConversationId::default(), purpose, ClientRequest::Nick { nick });
        }
        PeopleChange::SetBlocked(account, is_blocked) => {
            let to = if is_blocked { Switch::On } else { Switch::Off };
            send(Change, &ChangeSetting { what: Setting::Ignored(account), to }, session);
        }
        PeopleChange::SetPhoto(image) => send(Change, &SetPhoto::new(image), session),
        PeopleChange::AddEmoji(name, image) => send(Change, &AddEmoji::new(name, image), session),
        PeopleChange::RemoveEmoji(name) => send(Change, &RemoveEmoji::new(name), session),
    }
}
