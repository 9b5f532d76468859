//! `webhook`: creates, lists and revokes a room's webhooks.
//!
//! A webhook is a secret URL through which another program posts in a room. A *paging* webhook
//! posts alerts, and notifies ("pages") a user group until someone acknowledges them.

use chatty_client::sanitize::{self, rfc3339};
use chatty_protocol::features::room::webhooks::{DEFAULT_NAME, WebhookInfo};
use chatty_protocol::types::secret::Secret;
use serde::Serialize;

use crate::Trouble;
use crate::args::Answers;
use crate::commands::paging;
use crate::commands::run::{CommandContext, require_room};
use crate::output::clock::format_time;
use crate::output::printer;

/// The subcommands of `webhook`.
#[derive(Debug, clap::Subcommand)]
pub enum Action {
    /// Create a webhook and print its URL.
    ///
    /// Anyone who has the URL can post in the room. It can't be shown again.
    Create {
        /// The room that it posts in.
        room: String,
        /// The name on its messages.
        #[arg(long, default_value = DEFAULT_NAME)]
        name: String,
        /// Make it accept Alertmanager's alerts, and page this user group until someone acknowledges them.
        #[arg(long, value_name = "GROUP")]
        page: Option<String>,
    },
    /// List a room's webhooks.
    List {
        /// The room.
        room: String,
    },
    /// Revoke a webhook permanently. Its messages stay.
    Revoke {
        /// The room.
        room: String,
        /// The webhook's ID, from `chatty webhook list`.
        id: String,
    },
}

/// The JSON of `webhook create`, and of each entry of `webhook list`.
#[derive(Serialize)]
#[serde(tag = "type", rename = "webhook")]
struct WebhookObject<'a> {
    id: &'a str,
    room: &'a str,
    name: &'a str,
    creator: &'a str,
    created: String,
    /// Whether the webhook can't post, because its creator has lost the right to.
    paused: bool,
    /// The user group that the webhook pages, if any.
    #[serde(skip_serializing_if = "Option::is_none")]
    pages: Option<&'a str>,
    /// The secret URLs, which only `webhook create` has.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    urls: Vec<&'a str>,
    /// Present on creation if each URL depends on one server of several.
    #[serde(skip_serializing_if = "Option::is_none")]
    warning: Option<&'a str>,
}

impl<'a> WebhookObject<'a> {
    fn new(room: &'a str, info: &'a WebhookInfo) -> Self {
        Self {
            id: &info.id,
            room,
            name: &info.name,
            creator: &info.creator,
            created: rfc3339(info.created_ms),
            paused: info.is_paused,
            pages: None,
            urls: Vec::new(),
            warning: None,
        }
    }
}

/// The JSON of `webhook revoke`.
#[derive(Serialize)]
#[serde(tag = "type", rename = "webhook-revoked")]
struct RevokedObject<'a> {
    id: &'a str,
    room: &'a str,
}

pub async fn run(context: &CommandContext, action: &Action) -> Result<(), Trouble> {
    match action {
        Action::Create { room, name, page } => {
            let paged_group = page.as_deref().map(|group| group.trim_start_matches('@'));
            create(context, room, name, paged_group).await
        }
        Action::List { room } => list(context, room).await,
        Action::Revoke { room, id } => revoke(context, room, id).await,
    }
}

/// Creates a webhook, and prints its URLs. With `paged_group`, it is a paging webhook.
async fn create(
    context: &CommandContext,
    room: &str,
    name: &str,
    paged_group: Option<&str>,
) -> Result<(), Trouble> {
    let chat = context.connect(Answers::Anywhere).await?;
    let room = require_room(chat, room).await?;
    let created = match paged_group {
        Some(group) => chat.create_paging_webhook(&room, name, group).await?,
        None => chat.create_webhook(&room, name).await?,
    };

    let object = WebhookObject {
        pages: paged_group,
        urls: created.urls.iter().map(Secret::reveal).collect(),
        warning: created.warning.as_deref(),
        ..WebhookObject::new(&room, &created.info)
    };
    context.out.print(&object, |_| {
        object.urls.iter().map(|url| sanitize::one_line(url)).collect::<Vec<_>>().join("\n")
    })?;
    if let Some(warning) = object.warning {
        printer::note(&format!("Warning: {}", sanitize::one_line(warning)));
    }

    let room = sanitize::one_line(&room);
    let id = sanitize::one_line(object.id);
    printer::note(&format!("Anyone who has the URL can post in {room}. It can't be shown again."));
    printer::note(&format!("To revoke it: chatty webhook revoke {room} {id}"));

    // Warn if the webhook would not reach all members of its group.
    if let Some(group) = paged_group {
        paging::warn_about_group(chat, group).await;
    }
    Ok(())
}

async fn list(context: &CommandContext, room: &str) -> Result<(), Trouble> {
    let chat = context.connect(Answers::ThatServer).await?;
    let room = require_room(chat, room).await?;
    let webhooks = chat.webhooks(&room).await?;
    if webhooks.is_empty() {
        printer::note(&format!("{} has no webhooks.", sanitize::one_line(&room)));
    }

    // The room's list doesn't say which group a webhook pages, so that takes another request.
    let paging_webhooks = paging::webhooks(chat).await;
    for info in &webhooks {
        let paging_webhook = paging_webhooks.iter().find(|webhook| webhook.id == info.id);
        let paged_group = paging_webhook.map(|webhook| webhook.group.as_str());
        let object = WebhookObject { pages: paged_group, ..WebhookObject::new(&room, info) };
        context.out.print(&object, |_| describe(info, paged_group))?;
    }
    Ok(())
}

/// The text for one entry of `webhook list`.
fn describe(info: &WebhookInfo, paged_group: Option<&str>) -> String {
    let WebhookInfo { id, name, creator, .. } = info;
    let created = format_time(info.created_ms);
    let paused = if info.is_paused {
        " (paused: its creator is removed, read-only, suspended or an external member)"
    } else {
        ""
    };
    let pages = paged_group.map(|group| format!(", pages @{group}")).unwrap_or_default();
    sanitize::one_line(&format!("{id}  {name}, by {creator}, created {created}{pages}{paused}"))
}

async fn revoke(context: &CommandContext, room: &str, id: &str) -> Result<(), Trouble> {
    let chat = context.connect(Answers::Anywhere).await?;
    let room = require_room(chat, room).await?;
    chat.revoke_webhook(&room, id).await?;
    paging::warn_of_open_alerts(chat, id).await;

    let object = RevokedObject { id, room: &room };
    context.out.print(&object, |_| "Webhook revoked. Its messages stay.".into())
}
