//! Builder methods with which a front end turns on the optional parts of its view.
//!
//! [`View::new`] starts with all of them off, so that a front end never gets a feature that it
//! can't show. Most parts are a [`Capability`], and [`View::with_all_except`] turns those on
//! together. [`View::with_prompts`], [`View::with_forms`], [`View::with_paging_banner`] and
//! [`View::completing_markup`] are not capabilities: a front end that wants one of them has to call
//! it.

use super::View;

/// An optional part of a view.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Capability {
    /// The panel of the user's mentions, threads and saved messages. See [`View::with_activity`].
    Activity,
    /// Users' profiles. See [`View::with_profiles`].
    Profiles,
    /// Calls between users. See [`View::with_calls`].
    Calls,
    /// The slash commands of apps. See [`View::with_apps`].
    Apps,
    /// Reminders and scheduled messages. See [`View::with_plans`].
    Plans,
    /// Users' reports of messages. See [`View::with_reports`].
    Reports,
    /// A forwarded message shows its [original](crate::TimelineEntry::quotation) instead of a link.
    Quotations,
    /// In outgoing text, a shortcode such as `:tada:` becomes its emoji.
    Shortcodes,
    /// Pages for a user who is on call, as urgent notifications. Servers count the session as a way
    /// to reach the user, so the front end must show them. `Activity` includes this.
    Pages,
}

impl View {
    /// Turns on every capability that is not in `excluded`, including those that later versions
    /// add. An excluded capability that is already on stays on.
    #[must_use]
    pub fn with_all_except(mut self, excluded: &[Capability]) -> Self {
        let is_included = |capability| !excluded.contains(&capability);
        if is_included(Capability::Activity) {
            self = self.with_activity();
        }
        if is_included(Capability::Profiles) {
            self = self.with_profiles();
        }

        self.calls.is_wanted |= is_included(Capability::Calls);
        self.apps.is_wanted |= is_included(Capability::Apps);
        self.plans.is_wanted |= is_included(Capability::Plans);
        self.reports.is_wanted |= is_included(Capability::Reports);
        self.quotations.is_wanted |= is_included(Capability::Quotations);
        self.converts_shortcodes |= is_included(Capability::Shortcodes);
        self.wants_pages |= is_included(Capability::Pages);
        self
    }

    /// Adds the [reports](crate::Snapshot::reports) of messages to snapshots. Reports need
    /// [Activity](Self::with_activity) to be on too.
    #[must_use]
    pub const fn with_reports(mut self) -> Self {
        self.reports.is_wanted = true;
        self
    }

    /// Puts failures and questions in [prompts](crate::Snapshot::prompts), which the front end
    /// shows outside the timeline.
    ///
    /// If the view also has [offline data](Self::with_offline_data), an action that can't be
    /// queued then fails at once while there is no server.
    #[must_use]
    pub const fn with_prompts(mut self) -> Self {
        self.prompts.is_wanted = true;
        self
    }

    /// Leaves it to the front end to show that [pages fail](crate::PagingState::ntfy_failure).
    /// Otherwise the view says so in a note.
    #[must_use]
    pub const fn with_paging_banner(mut self) -> Self {
        self.paging.has_banner = true;
        self
    }

    /// Completes the markup of outgoing text: closes an open code block, and turns `~text~` into
    /// `~~text~~`.
    #[must_use]
    pub const fn completing_markup(mut self) -> Self {
        self.completes_markup = true;
        self
    }

    /// Adds the user interfaces of apps, for a front end that can draw them. These are layout
    /// blocks in messages, [modal forms](crate::AppsState::forms), and each app's home page.
    #[must_use]
    pub const fn with_forms(mut self) -> Self {
        self.apps.has_forms = true;
        self
    }

    /// Adds the slash commands of [apps](crate::Snapshot::apps).
    #[must_use]
    pub const fn with_apps(mut self) -> Self {
        self.apps.is_wanted = true;
        self
    }

    /// Adds [plans](crate::Snapshot::plans), which are reminders and scheduled messages, to
    /// snapshots. Plans need [Activity](Self::with_activity) to be on too.
    ///
    /// This also turns on [`Capability::Quotations`].
    #[must_use]
    pub const fn with_plans(mut self) -> Self {
        self.plans.is_wanted = true;
        self.quotations.is_wanted = true;
        self
    }

    /// Adds the [calls](crate::Snapshot::calls) to snapshots.
    #[must_use]
    pub const fn with_calls(mut self) -> Self {
        self.calls.is_wanted = true;
        self
    }
}
