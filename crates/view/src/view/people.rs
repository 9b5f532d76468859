//! What front ends read about people.

use crate::model::PeopleState;
use crate::view::View;

impl View {
    /// Adds profiles to `/whois` and to [direct conversations](crate::ActiveConversation::peer). Any
    /// [`PeopleAction`](crate::PeopleAction) does that too.
    #[must_use]
    pub const fn with_profiles(mut self) -> Self {
        self.people.enable();
        self
    }

    /// The results of [`PeopleAction`](crate::PeopleAction)s. Read them after each one, and after
    /// [`Output::Changed`](crate::output::Output::Changed).
    pub fn people(&self) -> PeopleState {
        let can_administer = self.account.state().chat.can_administer;
        self.people.render(can_administer, &self.preferences, &self.conversations, &self.session)
    }

    /// [`Self::people`] stays the same until this changes.
    pub const fn people_version(&self) -> u64 {
        self.people.version()
    }
}
