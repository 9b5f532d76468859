//! Typing indicators: tells others that the user is typing, and shows who else is.

use chatty_protocol::features::timeline::typing::{
    STATUS_LASTS, StartTyping, TYPING_LASTS, TYPING_REPEAT, Typing,
};
use chatty_protocol::id::AccountId;
use chatty_protocol::time::Time;
use chatty_protocol::types::strings::invisible::is_invisible;

use crate::composer::Composer;
use crate::conversations::Conversations;
use crate::conversations::composer_mode::Mode;
use crate::conversations::state::ConversationStatus;
use crate::model::ConversationId;
use crate::preferences::Preferences;
use crate::requests::RequestPurpose;
use crate::session::{Session, room_of};

/// The maximum number of indicators in all conversations.
const TYPISTS_MAX: usize = 256;

/// Who is typing.
#[derive(Clone, Debug, Default)]
pub(crate) struct Typists {
    /// In the order in which they started.
    others: Vec<Typist>,
    /// Where and when the user's own typing was last announced.
    announced: Option<(ConversationId, Time)>,
}

#[derive(Clone, Debug)]
struct Typist {
    conv: ConversationId,
    account: AccountId,
    nick: String,
    status: Option<String>,
    until: Time,
}

impl Typists {
    pub(crate) fn deadline(&self) -> Option<Time> {
        self.others.iter().map(|typist| typist.until).min()
    }

    /// Hides the indicators that have run out, and returns whether there were any.
    pub(crate) fn expire(&mut self, now: Time) -> bool {
        let before = self.others.len();
        self.others.retain(|typist| now < typist.until);
        self.others.len() < before
    }

    /// Hides the indicator of a user whose message has arrived.
    pub(crate) fn stop(&mut self, conv: ConversationId, account: AccountId) {
        self.others.retain(|typist| (typist.conv, typist.account) != (conv, account));
    }

    pub(crate) fn on_typing(
        &mut self,
        Typing { room, account, nick, status, .. }: Typing,
        conversations: &Conversations,
        session: &Session,
    ) {
        let Some(conv) = conversations.in_room(room, session).filter(|_| account != session.me())
        else {
            return;
        };
        if status.as_ref().is_some_and(String::is_empty) {
            return self.stop(conv, account);
        }

        let until = session.now() + if status.is_some() { STATUS_LASTS } else { TYPING_LASTS };
        let new = Typist { conv, account, nick, status, until };
        let has_space = self.others.len() < TYPISTS_MAX;
        match self.others.iter_mut().find(|typist| (typist.conv, typist.account) == (conv, account))
        {
            Some(typist) => *typist = new,
            None if has_space => self.others.push(new),
            None => {}
        }
    }

    /// The name and the status of each app that has one.
    pub(crate) fn statuses_in(
        &self,
        conv: Option<ConversationId>,
        preferences: &Preferences,
    ) -> Vec<(String, String)> {
        let here = self.others.iter().filter(|typist| Some(typist.conv) == conv);
        here.filter(|typist| !preferences.is_ignored(typist.account))
            .filter_map(|typist| Some((typist.nick.clone(), typist.status.clone()?)))
            .collect()
    }

    pub(crate) fn typing_in(&self, conv: ConversationId, preferences: &Preferences) -> Vec<String> {
        let here = self.others.iter().filter(|typist| typist.conv == conv);
        here.filter(|typist| !preferences.is_ignored(typist.account))
            .map(|t| t.nick.clone())
            .collect()
    }

    /// Announces typing if this new draft will be a new message.
    pub(crate) fn on_draft_typed(
        &mut self,
        draft: &str,
        composer: &Composer,
        conversations: &Conversations,
        session: &mut Session,
    ) {
        let conversation = conversations.active();
        let is_edit = conversation.is_some_and(|c| matches!(c.composer_mode, Some(Mode::Edit(_))));
        let start = draft.trim_start_matches(is_invisible);
        if !is_edit
            && draft != composer.draft(conversations)
            && !start.is_empty()
            && !start.starts_with('/')
        {
            self.announce(composer, conversations, session);
        }
    }

    pub(crate) fn announce(
        &mut self,
        composer: &Composer,
        conversations: &Conversations,
        session: &mut Session,
    ) {
        let Some(conv) = conversations.active_id() else { return };
        let is_recent =
            |(of, at): (ConversationId, Time)| of == conv && session.now() < at + TYPING_REPEAT;
        let is_open =
            conversations.get(&conv).is_some_and(|c| c.status == ConversationStatus::Open);
        if !self.announced.is_some_and(is_recent)
            && is_open
            && session.has_annotations()
            && composer.awaits().is_none()
            && conversations.read_only_reason(conv).is_none()
        {
            self.announced = Some((conv, session.now()));
            let typing = StartTyping::new(room_of(conv, session.me()));
            session.request_feature(conv, RequestPurpose::Background, &typing);
        }
    }
}
