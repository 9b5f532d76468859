//! The methods with which a front end turns on users' profiles, and reads what the view has loaded
//! about people.
//!
//! A front end asks for that data with a [`PeopleAction`](crate::PeopleAction). The results are not
//! part of the snapshot, and come from [`View::people`] instead.

use crate::model::PeopleState;
use crate::view::View;

impl View {
    /// Turns on profiles, so that `/whois` and
    /// [direct conversations](crate::ActiveConversation::peer) show the other user's profile. The
    /// first [`PeopleAction`](crate::PeopleAction) also turns them on.
    #[must_use]
    pub const fn with_profiles(mut self) -> Self {
        self.people.enable();
        self
    }

    /// The data that [`PeopleAction`](crate::PeopleAction)s have asked for. Read it after each such
    /// action, and after each [`Output::Changed`](crate::output::Output::Changed).
    pub fn people(&self) -> PeopleState {
        let can_administer = self.account.state().chat.can_administer;
        self.people.render(can_administer, &self.preferences, &self.conversations, &self.session)
    }

    /// The version number of the result of [`Self::people`]. While the number stays the same, so
    /// does that result, and a front end needn't read it again.
    pub const fn people_version(&self) -> u64 {
        self.people.version()
    }
}
