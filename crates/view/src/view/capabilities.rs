//! Builder methods that turn on the optional parts of a view. [`View::new`] starts with all of them
//! off, as in the first release.

use super::View;

/// An optional part of a view.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Capability {
    /// See [`View::with_activity`].
    Activity,
    /// See [`View::with_profiles`].
    Profiles,
    /// See [`View::with_calls`].
    Calls,
    /// See [`View::with_apps`].
    Apps,
    /// See [`View::with_plans`].
    Plans,
    /// See [`View::with_reports`].
    Reports,
    /// A forward shows its [original](crate::TimelineEntry::quotation) instead of a link.
    Quotations,
    /// In outgoing text, `:tada:` becomes its emoji.
    Shortcodes,
}

impl View {
    /// Turns on every capability but these, including those that later versions add.
    #[must_use]
    pub fn with_all_except(mut self, excluded: &[Capability]) -> Self {
        let has = |capability| !excluded.contains(&capability);
        if has(Capability::Activity) {
            self = self.with_activity();
        }
        if has(Capability::Profiles) {
            self = self.with_profiles();
        }

        self.calls.is_wanted |= has(Capability::Calls);
        self.apps.is_wanted |= has(Capability::Apps);
        self.plans.is_wanted |= has(Capability::Plans);
        self.reports.is_wanted |= has(Capability::Reports);
        self.quotations.is_wanted |= has(Capability::Quotations);
        self.converts_shortcodes |= has(Capability::Shortcodes);
        self
    }

    /// Adds [reports](crate::Snapshot::reports). It needs [Activity](Self::with_activity).
    #[must_use]
    pub const fn with_reports(mut self) -> Self {
        self.reports.is_wanted = true;
        self
    }

    /// Puts failures and questions in [prompts](crate::Snapshot::prompts) instead of the timeline.
    /// With [offline data](Self::with_offline_data), an action that can't be queued also fails at
    /// once while there is no server.
    #[must_use]
    pub const fn with_prompts(mut self) -> Self {
        self.prompts.is_wanted = true;
        self
    }

    /// In outgoing text, closes an open code block and turns `~text~` into `~~text~~`.
    #[must_use]
    pub const fn completing_markup(mut self) -> Self {
        self.completes_markup = true;
        self
    }

    /// Adds the blocks, [modals](crate::AppsState::forms) and App Homes of apps, for a front end
    /// that can draw them.
    #[must_use]
    pub const fn with_forms(mut self) -> Self {
        self.apps.has_forms = true;
        self
    }

    /// Adds the commands of [apps](crate::Snapshot::apps).
    #[must_use]
    pub const fn with_apps(mut self) -> Self {
        self.apps.is_wanted = true;
        self
    }

    /// Adds [plans](crate::Snapshot::plans) and [quotations](crate::TimelineEntry::quotation). It
    /// needs [Activity](Self::with_activity).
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
