//! The open modals and App Home, which Slack calls views. A modal is an app's dialog, also called a
//! form here, and an App Home is an app's own page.
//!
//! Open views exist only in this state. The front end holds what the user has entered in them.

use chatty_protocol::features::app_views::{AppView, FormOutcome, MODALS_MAX, Modal, ViewPlace};
use chatty_protocol::id::{AccountId, Mid, RoomId};
use chatty_protocol::types::text::MentionMatcher;

use super::blocks;
use crate::model::{AppForm, AppHome, AppSurface, Author};
use crate::tr;

#[derive(Clone, Debug, Default)]
pub(super) struct Views {
    /// The stack of open modals. The last is on top.
    pub(super) forms: Vec<Form>,
    pub(super) home: Option<Home>,
}

/// An open modal.
#[derive(Clone, Debug)]
pub(super) struct Form {
    pub(super) view: AppView,
    pub(super) modal: Modal,
    /// The room that was open when the modal appeared.
    here: Option<RoomId>,
    /// The trigger ID of the last submission, until the app answers it.
    pub(super) submission: Option<u64>,
    pub(super) is_submitting: bool,
    /// The app's error messages for single fields, as pairs of block ID and text.
    pub(super) errors: Vec<(String, String)>,
    /// An error message for the whole form.
    pub(super) error: Option<String>,
}

#[derive(Clone, Debug)]
pub(super) struct Home {
    pub(super) app: AccountId,
    pub(super) nick: String,
    /// `None` until the app has sent the page.
    pub(super) view: Option<AppView>,
    pub(super) error: Option<String>,
}

/// Whether `new` is a later version from the same app. If it names the version that it replaces,
/// that must be the version of `old`.
fn can_replace(new: &AppView, old: &AppView) -> bool {
    new.app == old.app
        && new.content.version > old.content.version
        && new.content.replaces.is_none_or(|version| version == old.content.version)
}

impl Form {
    fn render(&self) -> AppForm {
        let Self { view, modal, here, is_submitting, errors, error, .. } = self;
        let here = here.map(|room| room.to_string());
        let names = MentionMatcher::default();
        AppForm {
            id: modal.id.to_string(),
            surface: AppSurface::Form(view.content.version),
            app: Author::new(view.app, &view.nick, false),
            title: modal.title.clone(),
            submit: modal.submit.clone(),
            close: modal.close.clone(),
            parts: blocks::parts(&view.content.layout, &names, errors, here.as_deref()),
            is_submitting: *is_submitting,
            error: error.clone(),
        }
    }
}

impl Views {
    pub(super) fn form_mut(&mut self, id: Mid) -> Option<&mut Form> {
        self.forms.iter_mut().find(|form| form.modal.id == id)
    }

    /// Opens a modal that the user has asked for. It replaces the open ones, unless the same app
    /// pushes it on top of them.
    pub(super) fn open(&mut self, view: AppView, modal: Modal, here: Option<RoomId>) {
        let is_of_same_app = self.forms.last().is_some_and(|top| top.view.app == view.app);
        let kept = if modal.is_pushed && is_of_same_app { MODALS_MAX - 1 } else { 0 };
        self.forms.truncate(kept);

        self.forms.push(Form {
            view,
            modal,
            here,
            submission: None,
            is_submitting: false,
            errors: Vec::new(),
            error: None,
        });
    }

    /// Replaces an open view, unless this version is stale.
    pub(super) fn update(&mut self, mut view: AppView) {
        match view.content.place.clone() {
            ViewPlace::Modal(modal) => {
                if let Some(form) = self.form_mut(modal.id)
                    && can_replace(&view, &form.view)
                {
                    std::mem::swap(&mut form.view, &mut view);
                    form.modal = modal;
                }
            }
            ViewPlace::Home => {
                if let Some(home) = &mut self.home
                    && home.app == view.app
                    && home.view.as_ref().is_none_or(|old| can_replace(&view, old))
                {
                    home.view = Some(view);
                    home.error = None;
                }
            }
            _ => {}
        }
    }

    /// Applies the app's answer to a submitted form, even if the user has already been told that
    /// none came in time.
    pub(super) fn on_answer(&mut self, app: AccountId, trigger: u64, outcome: FormOutcome) {
        let is_submitted = |form: &Form| form.submission == Some(trigger) && form.view.app == app;
        let Some(at) = self.forms.iter().position(is_submitted) else { return };
        let form = &mut self.forms[at];
        form.submission = None;
        form.is_submitting = false;
        form.error = None;

        match outcome {
            FormOutcome::Close => drop(self.forms.remove(at)),
            FormOutcome::CloseAll => drop(self.forms.drain(..=at)),
            FormOutcome::Stay(errors) => {
                // An error that belongs to no field is shown for the whole form.
                let has_field = |block: &String| {
                    form.view.content.layout.controls().any(|control| control.block_id == *block)
                };
                form.error = errors
                    .iter()
                    .find(|(block, _)| !has_field(block))
                    .map(|(_, text)| text.clone());
                form.errors = errors;
            }
            _ => {
                form.error = Some(tr!(
                    "view-form-unreadable",
                    "{name} has received the form, but its answer can't be shown.",
                    name = form.view.nick
                ));
            }
        }
    }

    pub(super) fn render_forms(&self) -> Vec<AppForm> {
        self.forms.iter().map(Form::render).collect()
    }

    pub(super) fn render_home(&self) -> Option<AppHome> {
        let Home { app, nick, view, error } = self.home.as_ref()?;
        Some(AppHome {
            app: Author::new(*app, nick, false),
            surface: AppSurface::Home(view.as_ref().map_or(0, |view| view.content.version)),
            parts: view.as_ref().map(|view| {
                blocks::parts(&view.content.layout, &MentionMatcher::default(), &[], None)
            }),
            error: error.clone(),
        })
    }
}

#[cfg(test)]
mod tests {
    use chatty_protocol::features::app_views::ViewContent;

    use super::*;

    const APP: AccountId = AccountId::new(1);

    fn modal(id: u128, version: u64, replaces: Option<u64>) -> (AppView, Modal) {
        let mut modal = Modal::default();
        modal.id = Mid::new(id);
        modal.is_pushed = true;
        let content = ViewContent::new(
            RoomId::new(1),
            ViewPlace::Modal(modal.clone()),
            version,
            replaces,
            Default::default(),
        );
        (AppView::new(APP, "deploy".into(), content, 0), modal)
    }

    fn versions(views: &Views) -> Vec<u64> {
        views.forms.iter().map(|form| form.view.content.version).collect()
    }

    #[test]
    fn update_is_dropped_if_it_is_stale_foreign_or_for_a_closed_modal() {
        let mut views = Views::default();
        let (view, first) = modal(1, 10, None);
        views.open(view, first, None);
        let mut foreign = modal(1, 20, None).0;
        foreign.app = AccountId::new(2);
        for dropped in [modal(1, 9, None).0, modal(1, 20, Some(9)).0, modal(2, 20, None).0, foreign]
        {
            views.update(dropped);
            assert_eq!(versions(&views), [10]);
        }
        views.update(modal(1, 11, Some(10)).0);
        assert_eq!(versions(&views), [11]);
    }

    #[test]
    fn answer_closes_only_the_submitted_modal_even_if_the_next_has_arrived_first() {
        let mut views = Views::default();
        for id in [1, 2] {
            let (view, modal) = modal(id, id as u64, None);
            views.open(view, modal, None);
        }
        views.forms[0].submission = Some(7);
        views.on_answer(AccountId::new(2), 7, FormOutcome::Close);
        assert_eq!(versions(&views), [1, 2]);
        views.on_answer(APP, 7, FormOutcome::Close);
        assert_eq!(versions(&views), [2]);
    }
}
