//! Views, which are modals and App Homes: the methods that show them, and the JSON in which an app gets them back.
//!
//! No server stores a view. It is sent to the user's tab together with its *source*, which is the app's JSON in encrypted
//! form. Modals can be on top of each other, and a *stack* is a list of their IDs, from the bottom.

use std::sync::atomic::{AtomicU64, Ordering};

use chatty_archive::slack::{Surface, assign_ids, draw, pack, plain_label};
use chatty_core::chat::features::apps::{
    MODALS_MAX, Modal, ShowView, VIEW_BYTES_MAX, ViewContent, ViewPlace,
};
use chatty_core::id::{Mid, RoomId};
use chatty_core::types::layout::{Block, Layout};
use chatty_core::types::to_bytes;
use serde_json::{Value, json};

use super::super::call::{Call, inspect};
use super::tickets::{Target, Ticket};
use super::{Arguments, Outcome, SlackError, actions, content, ids, users};

/// The most bytes of a view's JSON.
const JSON_BYTES_MAX: usize = 32 << 10;
/// Slack's limits for a view's texts, each as a JSON pointer and a number of characters.
const LIMITS: [(&str, usize); 5] = [
    ("/title/text", 24),
    ("/submit/text", 24),
    ("/close/text", 24),
    ("/private_metadata", 3000),
    ("/callback_id", 255),
];

/// An error in Slack's format for the part of a view at this JSON pointer.
fn invalid(reason: &str, path: &str) -> SlackError {
    SlackError::invalid(format!("[ERROR] {reason} [json-pointer:/view{path}]"))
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
    if source["external_id"].as_str().is_some_and(|id| !id.is_empty()) {
        return Err(invalid("chatty has no external IDs; use the view's `id`", "/external_id"));
    }

    for (path, max) in LIMITS {
        let text = source.pointer(path).and_then(Value::as_str).unwrap_or_default();
        if text.chars().count() > max {
            return Err(invalid(&format!("must be less than {} characters", max + 1), path));
        }
    }
    Ok(())
}

/// A view that an app has sent, and that can be shown.
pub(super) struct View {
    source: Value,
    layout: Layout,
    is_modal: bool,
}

impl View {
    /// Validates a view's JSON, and lays out its blocks.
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
        let directory = content::directory(call, &json).await?;
        let parts = draw(&source, surface, &directory).map_err(|error| {
            // The error's pointer starts at the view, but the app expects one that starts at the call's arguments.
            SlackError::invalid(error.to_string().replace("[json-pointer:", "[json-pointer:/view"))
        })?;

        let packed = pack(&source);
        let sealed = inspect(&call.gateway, move |replica| replica.seal_app_view(&packed)).await?;
        let layout = Layout { parts, source: sealed.into() };

        let has_input = layout.blocks().any(|block| matches!(block, Block::Input { .. }));
        if is_modal && has_input && plain_label(&source["submit"]).is_empty() {
            return Err(invalid("must define `submit` to use an `input` block", ""));
        }
        Ok(Self { source, layout, is_modal })
    }

    /// Sends the view to the ticket's user, and returns it as the app sees it. For a modal, `stack` ends with its own ID.
    pub(super) async fn show(
        self,
        call: &mut Call,
        ticket: &Ticket,
        stack: &[Mid],
        step: Step,
    ) -> Outcome {
        let Self { source, layout, is_modal } = self;
        let mut modal = Modal::default();
        modal.id = stack.last().copied().unwrap_or_default();
        modal.title = plain_label(&source["title"]);
        modal.submit = plain_label(&source["submit"]);
        modal.close = plain_label(&source["close"]);
        modal.reports_closing = source["notify_on_close"] == true;
        modal.closes_all = source["clear_on_close"] == true;

        let mut replaces = None;
        match step {
            Step::Open(trigger) => modal.trigger = Some(trigger),
            Step::Push(trigger) => {
                modal.trigger = Some(trigger);
                modal.is_pushed = true;
            }
            Step::Update(version) => replaces = version,
        }

        let version = next_version(call.now_ms());
        let initial: Vec<_> = layout.controls().map(|control| control.initial.clone()).collect();
        let state = actions::state(&source, &layout, &initial);
        let place = if is_modal { ViewPlace::Modal(modal) } else { ViewPlace::Home };
        let content = ViewContent::new(ticket.room, place, version, replaces, layout);
        if to_bytes(&content).len() > VIEW_BYTES_MAX {
            return Err(too_large());
        }

        call.feature(ShowView::new(ticket.user, content)).await?;
        Ok(json!({ "view": object(call, ticket, source, stack, version, state).await? }))
    }
}

/// How a view gets onto the screen.
#[derive(Clone, Copy)]
pub(super) enum Step {
    /// It is the first modal, and answers the trigger with this number.
    Open(u64),
    /// It goes on top of the open modals, and answers the trigger with this number.
    Push(u64),
    /// It replaces a view: only this version, or without one any version. Apps know a version as the view's `hash`.
    Update(Option<u64>),
}

/// A version for a new view: the cluster's time in microseconds. At this server, it increases even within a millisecond.
fn next_version(now_ms: u64) -> u64 {
    static LAST: AtomicU64 = AtomicU64::new(0);
    LAST.fetch_max(now_ms * 1000, Ordering::Relaxed);
    LAST.fetch_add(1, Ordering::Relaxed)
}

/// Completes a view's source with what Slack adds. `stack` ends with a modal's own ID, and is empty for an App Home.
pub(super) async fn object(
    call: &Call,
    ticket: &Ticket,
    mut view: Value,
    stack: &[Mid],
    version: u64,
    state: Value,
) -> Outcome {
    let mut view_ids = Vec::new();
    for id in stack {
        view_ids.push(ticket.seal_for(call, Target::Modal(*id)).await?);
    }
    if view_ids.is_empty() {
        view_ids.push(ticket.seal_for(call, Target::Home).await?);
    }

    let defaults = json!({
        "private_metadata": "", "callback_id": "", "external_id": "", "title": null, "submit": null, "close": null,
        "clear_on_close": false, "notify_on_close": false,
    });
    for (key, value) in defaults.as_object().into_iter().flatten() {
        if view[key].is_null() {
            view[key] = value.clone();
        }
    }

    let app = call.account().bits();
    view["id"] = json!(view_ids.last());
    view["root_view_id"] = json!(view_ids.first());
    view["previous_view_id"] = json!(view_ids.iter().nth_back(1));
    view["hash"] = version.to_string().into();
    view["state"] = state;
    view["team_id"] = ids::team_id(call).into();
    view["app_installed_team_id"] = ids::team_id(call).into();
    view["app_id"] = ids::encode('A', app).into();
    view["bot_id"] = ids::encode('B', app).into();
    Ok(view)
}

/// Opens a modal, or with `is_pushed` puts one on top of those that are open.
pub(super) async fn open(call: &mut Call, arguments: &Arguments, is_pushed: bool) -> Outcome {
    let view = View::check(call, arguments.object("view")?, true).await?;
    let ticket = Ticket::open(call, &arguments.required("trigger_id")?).await?;
    let Some(ticket @ Ticket { target: Target::Trigger { id, modals, .. }, .. }) = &ticket else {
        return Err(SlackError::new(
            "invalid_trigger_id",
            "use the `trigger_id` of a command, a click or a shortcut",
        ));
    };
    if ticket.is_expired(call.now_ms()) {
        return Err(SlackError::new(
            "expired_trigger_id",
            "open a modal as soon as the user has asked for it",
        ));
    }

    let (mut stack, step) =
        if is_pushed { (modals.clone(), Step::Push(*id)) } else { (Vec::new(), Step::Open(*id)) };
    if stack.len() >= MODALS_MAX {
        return Err(SlackError::new(
            "push_limit_reached",
            format!("{MODALS_MAX} modals can be on top of each other"),
        ));
    }

    stack.push(call.new_mid()?);
    view.show(call, ticket, &stack, step).await
}

fn update_step(arguments: &Arguments) -> Result<Step, SlackError> {
    let Some(hash) = arguments.text("hash") else { return Ok(Step::Update(None)) };
    let version =
        hash.parse().map_err(|_| SlackError::new("hash_conflict", "use the view's `hash`"))?;
    Ok(Step::Update(Some(version)))
}

pub(super) async fn update(call: &mut Call, arguments: &Arguments) -> Outcome {
    if arguments.text("view_id").is_none() && arguments.text("external_id").is_some() {
        return Err(SlackError::invalid("chatty has no external IDs; send `view_id`"));
    }

    let not_found =
        || SlackError::new("not_found", "there is no such view, or it is older than a day");
    let ticket = Ticket::open(call, &arguments.required("view_id")?).await?;
    let ticket = ticket.filter(|ticket| !ticket.is_expired(call.now_ms())).ok_or_else(not_found)?;
    let stack = match ticket.target {
        Target::Modal(id) => vec![id],
        Target::Home => Vec::new(),
        Target::Trigger { .. } => return Err(not_found()),
    };

    let is_modal = !stack.is_empty();
    let view = View::check(call, arguments.object("view")?, is_modal).await?;
    view.show(call, &ticket, &stack, update_step(arguments)?).await
}

/// Shows a user's App Home.
pub(super) async fn publish(call: &mut Call, arguments: &Arguments) -> Outcome {
    let view = View::check(call, arguments.object("view")?, false).await?;
    let user = users::find(call, ids::account(&arguments.required("user_id")?)?).await?.account;
    let ticket = Ticket { user, room: RoomId::direct(call.account(), user), target: Target::Home };
    view.show(call, &ticket, &[], update_step(arguments)?).await
}
