//! Checks the state that requests leave, and what bots do for the people behind them.

use chatty_core::event::Rank;
use chatty_core::id::{AccountId, EventId};

use super::draw::USER_GROUP;
use super::model::{Inactivity, Knowledge};
use super::{Explorer, Rule};

impl Knowledge<'_> {
    /// The user who knows the secret of an app or a webhook.
    pub(super) fn person_behind(self, bot: AccountId) -> Option<AccountId> {
        let id = format!("{:012x}", bot.bits() >> 80);
        let webhook = self.model.webhooks.iter().find(|(_, webhook)| webhook.id == id);
        let app = self.model.apps.iter().find(|(_, (app, _))| *app == bot);
        webhook.map(|(_, webhook)| webhook.creator).or(app.map(|(_, (_, user))| *user))
    }

    /// Whether an app must read nothing, because the person behind it can't.
    pub(super) fn must_not_read(self, app: AccountId) -> bool {
        self.person_behind(app)
            .and_then(|person| self.inactivity(person))
            .is_some_and(|state| state != Inactivity::LacksFactor)
    }
}

impl Explorer {
    pub(super) fn check_state(&mut self, server: usize) {
        let known = self.knowledge(server);
        let rooms = known.rooms();
        let has_role = |user| rooms.rooms().any(|(room, _)| rooms.rank(room, user) > Rank::Member);
        let mut users = self.model.users.iter().map(|(_, (user, _))| *user);
        let has_ineligible_holder =
            users.any(|user| (user.is_app() || known.is_external(user)) && has_role(user));
        let is_ambiguous =
            rooms.user_group(USER_GROUP).is_some() && rooms.account(USER_GROUP).is_some();
        if has_ineligible_holder {
            self.report(Rule::State, "an app or an external member has a role");
        }
        if is_ambiguous {
            self.report(Rule::State, "a name means both a user and a group");
        }
    }

    /// Judges the messages that a server has accepted since an event.
    pub(super) fn check_urgent_messages(&mut self, server: usize, start: EventId) {
        let known = self.knowledge(server);
        let is_unheard = self
            .cluster
            .written_since(server, start)
            .flat_map(|event| event.details().attention.urgent_for)
            .any(|(user, _)| known.inactivity(user).is_some());
        if is_unheard {
            self.report(Rule::Promises, "an urgent message waits for someone who can't receive it");
        }
    }
}
