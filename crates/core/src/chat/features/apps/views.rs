//! Handles the interactive parts of apps: controls, modals, shortcuts and App Homes.
//!
//! A *view* is a layout that an app shows to one user. A server seals (signs) each view for its
//! user, and trusts one that comes back with its seal. So any server can check what a user has
//! entered, and none stores anything. A modal can't appear unasked, because a client only opens one
//! for its own trigger.

use super::interact::{
    Delivery, MAY_REPLY, changed, require_app_reads, require_can_post, require_may_reply, send,
    start,
};
use super::*;
use crate::chat::access::Permission;
use crate::chat::features::account::settings::ignores;
use crate::chat::features::timeline::{annotations, typing};
use crate::chat::features::{FeatureHandler, RequestContext, TextField, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::types::layout::{ControlKind, Layout};
use crate::types::to_bytes;

fn seal(key: &TokenKey, user: AccountId, app: AccountId, content: &ViewContent) -> u128 {
    key.sign("chatty 1 views of apps", &to_bytes(&(user, app, content)))
}

fn require_size(value: &impl serde::Serialize, max: usize) -> Result<(), Refusal> {
    if to_bytes(value).len() <= max {
        return Ok(());
    }
    Err((
        ErrorReason::Invalid,
        text!("app-input-too-long", "that is too much text for an app; shorten it"),
    ))
}

impl FeatureHandler for ShowView {
    const ACCESS: Access<Self> = Access::new(
        Scopes::BOT,
        Needs::Rule(MAY_REPLY, |request, context| match request.content.place {
            // A form can stay open for longer than servers remember its trigger.
            ViewPlace::Modal(_) => Ok(()),
            _ => require_may_reply(context, request.user, request.content.room),
        }),
        Audit::None,
    );
    const COST: u64 = cost::LOOKUP;

    fn has_bounded_list(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        require_size(&self.content, VIEW_BYTES_MAX)?;
        let app = context.account();
        let is_unasked = matches!(self.content.place, ViewPlace::Reply(_));
        let is_blocked = is_unasked && ignores(context.state(), self.user, app);
        if !is_blocked {
            let seal = seal(context.token_key(), self.user, app, &self.content);
            let view = AppView::new(app, context.nick_of(app), self.content.clone(), seal);
            send(context, self.user, &Delivery::View(view));
        }
        context.done();
        Ok(())
    }
}

fn app_and_room(source: &ControlSource) -> (AccountId, RoomId) {
    match source {
        ControlSource::Message(message, _) => (message.account, message.room),
        ControlSource::View(view) => (view.app, view.content.room),
        _ => (AccountId::default(), RoomId::cluster()),
    }
}

/// Checks that the request's gesture and values are possible in this layout.
fn check_input(
    request: &UseControl,
    origin: &ControlOrigin,
    layout: &Layout,
) -> Result<(), Refusal> {
    let modal = match origin {
        ControlOrigin::View(ViewPlace::Modal(modal), _) => Some(modal),
        _ => None,
    };

    let is_possible = match request.gesture {
        Gesture::Control(index) => layout
            .controls()
            .nth(index.into())
            .is_some_and(|control| control.is_reported && control.kind != ControlKind::Unsupported),
        Gesture::Submit => {
            let mut controls = layout.controls().zip(&request.values);
            modal.is_some_and(|modal| !modal.submit.is_empty())
                && controls.all(|(control, values)| control.is_complete(values))
        }
        Gesture::Close | Gesture::CloseAll => modal.is_some_and(|modal| modal.reports_closing),
        _ => false,
    };

    if is_possible && layout.allows(&request.values) && request.below.len() < MODALS_MAX {
        return Ok(());
    }

    Err((
        ErrorReason::Invalid,
        text!("app-input-invalid", "a value is missing or not allowed; check each field"),
    ))
}

impl FeatureHandler for UseControl {
    const ACCESS: Access<Self> = Access::new(
        Scopes::ACCOUNT,
        Needs::Rule("Can post", |request, context| {
            let (app, room) = app_and_room(&request.source);
            require_can_post(context, app, room)
        }),
        Audit::None,
    );
    const COST: u64 = cost::READ;

    fn has_bounded_list(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        require_size(&self.values, INPUT_BYTES_MAX)?;
        let (app, room) = app_and_room(&self.source);
        let (origin, layout) = match &self.source {
            ControlSource::Message(message, seen_edit) => {
                let Some(details) = annotations::find(context, *message)? else { return Ok(()) };
                require_app_reads(context, app, room)?;
                let edit = details.annotations.and_then(|state| state.edit).map(|edit| edit.mid);
                let layout = details.extensions.layout().filter(|_| edit == *seen_edit);
                (ControlOrigin::Message((*message).into()), layout.ok_or_else(changed)?)
            }
            ControlSource::View(view)
                if view.seal
                    == seal(context.token_key(), context.account(), app, &view.content) =>
            {
                let ViewContent { place, version, layout, .. } = view.content.clone();
                (ControlOrigin::View(place, version), layout)
            }
            _ => return Err(changed()),
        };
        check_input(self, &origin, &layout)?;

        let input = ControlInput::new(
            origin,
            layout,
            self.gesture,
            self.values.clone(),
            self.below.clone(),
        );
        start(context, &self.trigger, app, room, InteractionInput::Control(Box::new(input)))
    }
}

/// The room of a shortcut's message, or else the user's direct conversation with the app.
fn room_of(request: &UseShortcut, user: AccountId) -> RoomId {
    match request.message {
        Some(message) => message.room,
        None => RoomId::direct(request.app, user),
    }
}

impl FeatureHandler for UseShortcut {
    const ACCESS: Access<Self> = Access::new(
        Scopes::ACCOUNT,
        Needs::Rule("Can write to the app, and post where its message is", |request, context| {
            require_can_post(context, request.app, room_of(request, context.account()))
        }),
        Audit::None,
    );
    const COST: u64 = cost::READ;

    fn texts(&self) -> Vec<TextField<'_>> {
        let id = |text| TextField { what: "name", text, max: LABEL_BYTES_MAX };
        self.callback_id.as_deref().map(id).into_iter().collect()
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let (_, setup) = require(context.state(), self.app)?;
        let surfaces = setup.surfaces.unwrap_or_default();
        let is_listed = |id: &String| {
            let is_for_message = self.message.is_some();
            let mut all = surfaces.shortcuts.iter();
            all.any(|listed| listed.callback_id == *id && listed.is_for_message == is_for_message)
        };

        let input = match &self.callback_id {
            None if surfaces.has_home && self.message.is_none() => InteractionInput::HomeOpened,
            Some(id) if is_listed(id) => {
                InteractionInput::Shortcut(id.clone(), self.message.map(Into::into))
            }
            _ => {
                return Err((
                    ErrorReason::Unknown,
                    text!("no-such-shortcut", "that app no longer offers this"),
                ));
            }
        };

        let room = room_of(self, context.account());
        if let Some(message) = self.message {
            if let Err((code, _)) = require_app_reads(context, self.app, room) {
                let reason = text!(
                    "app-cannot-read",
                    "that app can't read this conversation; add it to the room first"
                );
                return Err((code, reason));
            }
            if annotations::find(context, message)?.is_none() {
                // The request runs again after a disk read.
                return Ok(());
            }
        }
        start(context, &self.trigger, self.app, room, input)
    }
}

impl FeatureHandler for AnswerForm {
    const ACCESS: Access<Self> = Access::new(Scopes::BOT, Needs::Nothing, Audit::None);
    const COST: u64 = cost::LOOKUP;

    fn has_bounded_list(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        require_size(&self.outcome, VIEW_BYTES_MAX)?;
        let answer = FormAnswered::new(context.account(), self.id, self.outcome.clone());
        send(context, self.user, &Delivery::Form(answer));
        context.done();
        Ok(())
    }
}

impl FeatureHandler for SetAppStatus {
    const ACCESS: Access<Self> = Access::new(
        Scopes::BOT,
        Needs::InConversation(Permission::Say, |request| request.room),
        Audit::None,
    );
    const COST: u64 = cost::READ;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![TextField { what: "text", text: &self.text, max: LABEL_BYTES_MAX }]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        typing::announce(context, self.room, Some(self.text.clone()));
        Ok(())
    }
}
