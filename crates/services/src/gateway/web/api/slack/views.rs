//! Slack's methods that show views, and the JSON in which an app gets a view back.
//!
//! A view is either a modal, which is a dialog, or an App Home, which is an app's page for one
//! user. The app describes a view in JSON, called the view's *source*. [`View::check`] validates
//! the source and converts its blocks to a [`Layout`], which [`View::show`] sends to the user.
//!
//! No server stores a view. The layout carries the source in encrypted form, so the user's client
//! holds it. The IDs that apps use are encrypted [`Ticket`]s, which name the user. Such an ID
//! stands for a view or for a *trigger*: the permission to open a modal just after a user's action.
//!
//! Modals can be on top of each other. A *stack* is a list of their IDs, the bottom one first.
//! Each time a view is shown, it gets a new *version*, which apps know as the view's `hash`.

use std::sync::atomic::{AtomicU64, Ordering};

use chatty_archive::slack::{Surface, assign_ids, draw, pack, plain_label};
use chatty_core::chat::features::apps::{
    MODALS_MAX, Modal, ShowView, VIEW_BYTES_MAX, ViewContent, ViewPlace,
};
use chatty_core::id::{Mid, RoomId};
use chatty_core::types::layout::{Block, Layout};
use chatty_core::types::to_bytes;
use serde_json::{Value, json};

use super::super::call::Call;
use super::super::lookup::inspect;
use super::tickets::{Target, Ticket};
use super::{Arguments, Outcome, SlackError, actions, content, ids, users};

/// The maximum size of a view's source.
const JSON_BYTES_MAX: usize = 32 << 10;
/// Slack's limits for a view's texts: each text's JSON pointer, and its maximum in characters.
const TEXT_LIMITS: [(&str, usize); 5] = [
    ("/title/text", 24),
    ("/submit/text", 24),
    ("/close/text", 24),
    ("/private_metadata", 3000),
    ("/callback_id", 255),
];

/// Builds an error in Slack's format for the part of a view at this JSON pointer. An empty pointer
/// means the whole view.
fn invalid(reason: &str, pointer: &str) -> SlackError {
    SlackError::invalid(format!("[ERROR] {reason} [json-pointer:/view{pointer}]"))
}

fn too_large() -> SlackError {
    SlackError::new("view_too_large", format!("a view can have {JSON_BYTES_MAX} bytes"))
}

/// Checks the fields of a view other than the contents of its blocks.
fn check_fields(source: &Value, is_modal: bool) -> Result<(), SlackError> {
    let kind = if is_modal { "modal" } else { "home" };
    if source["type"] != kind {
        return Err(invalid(&format!("must be {kind}"), "/type"));
    }
    if !source["blocks"].is_array() {
        return Err(invalid("missing required field: blocks", ""));
    }
    if is_modal && plain_label(&source["title"]).is_empty() {
        return Err(invalid("missing required field: title", ""));
    }

    for (pointer, chars_max) in TEXT_LIMITS {
        let text = source.pointer(pointer).and_then(Value::as_str).unwrap_or_default();
        if text.chars().count() > chars_max {
            let reason = format!("must be less than {} characters", chars_max + 1);
            return Err(invalid(&reason, pointer));
        }
    }
    Ok(())
}

/// A view from an app that has been validated and is ready to be shown.
pub(super) struct View {
    /// The app's JSON, in which every block and control has been given an ID.
    source: Value,
    layout: Layout,
    /// `true` for a modal, and `false` for an App Home.
    is_modal: bool,
}

impl View {
    /// Validates a view's source, and converts its blocks to a layout. `is_modal` says whether the
    /// view must be a modal or an App Home.
    pub(super) async fn check(
        call: &mut Call,
        mut source: Value,
        is_modal: bool,
    ) -> Result<Self, SlackError> {
        let json = source.to_string();
        if json.len() > JSON_BYTES_MAX {
            return Err(too_large());
        }
        check_fields(&source, is_modal)?;

        assign_ids(&mut source);
        let surface = if is_modal { Surface::Modal } else { Surface::Home };

        // The directory has the users, groups and rooms that the view refers to by ID.
        let directory = content::directory(call, &json).await?;
        let parts = draw(&source, surface, &directory).map_err(|error| {
            // The error's pointer starts at the view, but the app expects a pointer that starts at
            // the call's arguments.
            SlackError::invalid(error.to_string().replace("[json-pointer:", "[json-pointer:/view"))
        })?;

        // The user's client holds the source but must not read it, so it is encrypted.
        let compressed = pack(&source);
        chatty_archive::slack::add_defaults(&mut source);
        let sealed =
            inspect(&call.gateway, move |replica| replica.seal_app_view(&compressed)).await?;
        let layout = Layout { parts, source: sealed.into() };

        let has_input = layout.blocks().any(|block| matches!(block, Block::Input { .. }));
        if is_modal && has_input && plain_label(&source["submit"]).is_empty() {
            return Err(invalid("must define `submit` to use an `input` block", ""));
        }
        Ok(Self { source, layout, is_modal })
    }

    /// Sends the view to the ticket's user, and returns the response for the app. `stack` ends with
    /// a modal's own ID, and is empty for an App Home.
    pub(super) async fn show(
        self,
        call: &mut Call,
        ticket: &Ticket,
        stack: &[Mid],
        step: Step,
    ) -> Outcome {
        let Self { source, layout, is_modal } = self;
        // `modal` stays unused if the view is an App Home.
        let mut modal = Modal::default();
        modal.id = stack.last().copied().unwrap_or_default();
        modal.title = plain_label(&source["title"]);
        modal.submit = plain_label(&source["submit"]);
        modal.close = plain_label(&source["close"]);
        modal.reports_closing = source["notify_on_close"] == true;
        modal.closes_all = source["clear_on_close"] == true;

        let mut replaced_version = None;
        match step {
            Step::Open(trigger) => modal.trigger = Some(trigger),
            Step::Push(trigger) => {
                modal.trigger = Some(trigger);
                modal.is_pushed = true;
            }
            Step::Update(version) => replaced_version = version,
        }

        let version = next_version(call.now_ms());

        // A view's `state` holds the values of its controls, which the user has not changed yet.
        let initial_values: Vec<_> =
            layout.controls().map(|control| control.initial.clone()).collect();
        let state = actions::state(&source, &layout, &initial_values);

        let place = if is_modal { ViewPlace::Modal(modal) } else { ViewPlace::Home };
        let content = ViewContent::new(ticket.room, place, version, replaced_version, layout);
        if to_bytes(&content).len() > VIEW_BYTES_MAX {
            return Err(too_large());
        }

        call.feature(ShowView::new(ticket.user, content)).await?;
        let view = object(call, ticket, source, stack, version, state).await?;
        Ok(json!({ "view": view }))
    }
}

/// How a view gets onto the screen.
#[derive(Clone, Copy)]
pub(super) enum Step {
    /// The view is the first modal, and answers the trigger with this number.
    Open(u64),
    /// The view goes on top of the open modals, and answers the trigger with this number.
    Push(u64),
    /// The view replaces an earlier one, provided that the earlier one has this version. With
    /// `None`, it may have any version.
    Update(Option<u64>),
}

/// Returns a version for a view that is shown now: the cluster's time in microseconds. On one
/// server, each version is higher than the last, even within a millisecond.
fn next_version(now_ms: u64) -> u64 {
    static NEXT: AtomicU64 = AtomicU64::new(0);
    NEXT.fetch_max(now_ms * 1000, Ordering::Relaxed);
    NEXT.fetch_add(1, Ordering::Relaxed)
}

/// Builds Slack's object for a view, by adding IDs, defaults and `state` to the source in `view`.
/// `stack` ends with a modal's own ID, and is empty for an App Home. `state` holds the values of
/// the view's controls.
pub(super) async fn object(
    call: &Call,
    ticket: &Ticket,
    mut view: Value,
    stack: &[Mid],
    version: u64,
    state: Value,
) -> Outcome {
    // The IDs under which the app knows the stack's modals, or else the App Home.
    let mut view_ids = Vec::new();
    for modal in Target::modals(stack) {
        view_ids.push(ticket.seal_for(call, modal).await?);
    }
    if view_ids.is_empty() {
        view_ids.push(ticket.seal_for(call, Target::Home).await?);
    }

    let defaults = json!({
        "private_metadata": "",
        "callback_id": "",
        "external_id": "",
        "title": null,
        "submit": null,
        "close": null,
        "clear_on_close": false,
        "notify_on_close": false,
    });
    for (key, value) in defaults.as_object().into_iter().flatten() {
        if view[key].is_null() {
            view[key] = value.clone();
        }
    }

    let app = call.account().bits();
    view["id"] = json!(view_ids.last());
    view["root_view_id"] = json!(view_ids.first());
    // The previous view is the modal directly below this one, if there is one.
    view["previous_view_id"] = json!(view_ids.iter().nth_back(1));
    view["hash"] = version.to_string().into();
    view["state"] = state;
    view["team_id"] = ids::team_id(call).into();
    view["app_installed_team_id"] = ids::team_id(call).into();
    view["app_id"] = ids::encode('A', app).into();
    view["bot_id"] = ids::encode('B', app).into();
    Ok(view)
}

/// Handles `views.open`, which opens a first modal. If `is_pushed` is true, handles `views.push`,
/// which puts a modal on top of those that are open.
pub(super) async fn open(call: &mut Call, arguments: &Arguments, is_pushed: bool) -> Outcome {
    let is_modal = true;
    let view = View::check(call, arguments.object("view")?, is_modal).await?;

    // No server could find the modal by this ID later. Other calls may have one, because they
    // address their view in another way.
    if view.source["external_id"].as_str().is_some_and(|id| !id.is_empty()) {
        return Err(invalid("chatty has no external IDs; use the view's `id`", "/external_id"));
    }

    let invalid_trigger = || {
        let reason = "use the `trigger_id` of a command, a click or a shortcut";
        SlackError::new("invalid_trigger_id", reason)
    };
    let ticket = Ticket::open(call, &arguments.required("trigger_id")?).await?;
    let ticket = ticket.ok_or_else(invalid_trigger)?;
    let Target::Trigger { id: trigger, modals: open_modals, .. } = &ticket.target else {
        return Err(invalid_trigger());
    };
    if ticket.is_expired(call.now_ms()) {
        return Err(SlackError::new(
            "expired_trigger_id",
            "open a modal as soon as the user has asked for it",
        ));
    }

    let (mut stack, step) = if is_pushed {
        (open_modals.clone(), Step::Push(*trigger))
    } else {
        (Vec::new(), Step::Open(*trigger))
    };
    if stack.len() >= MODALS_MAX {
        return Err(SlackError::new(
            "push_limit_reached",
            format!("{MODALS_MAX} modals can be on top of each other"),
        ));
    }

    let modal_id = call.new_mid()?;
    stack.push(modal_id);
    view.show(call, &ticket, &stack, step).await
}

/// Returns the step for a call that replaces a view. The optional argument `hash` is the version
/// that the app expects the view to have.
fn update_step(arguments: &Arguments) -> Result<Step, SlackError> {
    let Some(hash) = arguments.text("hash") else { return Ok(Step::Update(None)) };
    let version =
        hash.parse().map_err(|_| SlackError::new("hash_conflict", "use the view's `hash`"))?;
    Ok(Step::Update(Some(version)))
}

/// Handles `views.update`: replaces a modal or an App Home.
pub(super) async fn update(call: &mut Call, arguments: &Arguments) -> Outcome {
    if arguments.text("view_id").is_none() && arguments.text("external_id").is_some() {
        return Err(SlackError::invalid("chatty has no external IDs; send `view_id`"));
    }

    let not_found =
        || SlackError::new("not_found", "there is no such view, or it is older than a day");
    let ticket = Ticket::open(call, &arguments.required("view_id")?).await?;
    let ticket = ticket.filter(|ticket| !ticket.is_expired(call.now_ms())).ok_or_else(not_found)?;
    let stack = ticket.target.stack().ok_or_else(not_found)?;

    let is_modal = !stack.is_empty();
    let view = View::check(call, arguments.object("view")?, is_modal).await?;
    view.show(call, &ticket, &stack, update_step(arguments)?).await
}

/// Handles `views.publish`: shows a user's App Home.
pub(super) async fn publish(call: &mut Call, arguments: &Arguments) -> Outcome {
    let is_modal = false;
    let view = View::check(call, arguments.object("view")?, is_modal).await?;

    let account = ids::account(&arguments.required("user_id")?)?;
    // The lookup fails if there is no such user.
    let user = users::find(call, account).await?.account;
    let ticket = Ticket { user, room: RoomId::direct(call.account(), user), target: Target::Home };
    view.show(call, &ticket, &[], update_step(arguments)?).await
}
