//! The `paging` command, and the warnings that other commands print if they would keep an alert
//! from reaching someone.
//!
//! A *paging webhook* posts alerts in a room, and notifies ("pages") a user group until someone
//! acknowledges them. Until then, an alert is *open*. After a delay the webhook can also page a
//! *fallback* group. The members of both groups are *on call*, and a member's *reach* says how a
//! page would get to them, or why it wouldn't. Pages can reach a phone through ntfy, a push
//! notification service, where a user subscribes to a URL called a *topic*.
//!
//! The `warn_…` functions print to standard error and never fail. They know only of the webhooks
//! that the user can see.

use std::path::PathBuf;

use chatty_client::Chat;
use chatty_client::sanitize::one_line;
use chatty_protocol::features::account::ntfy::{Ntfy, NtfyFailure, NtfyStatus};
use chatty_protocol::features::room::paging::{
    OnCall, PagingProblem, PagingStatus, PagingWebhook, Reach,
};
use chatty_protocol::types::secret::Secret;
use clap::Subcommand;
use serde_json::json;

use crate::Trouble;
use crate::args::Answers;
use crate::commands::password_input::PasswordSource;
use crate::commands::run::{CommandContext, require_room};
use crate::output::printer;

/// Why no page reaches any phone, and who can change that.
const PUSH_IS_OFF: &str = "push notifications are turned off in this chat. The operator can turn \
                           them on with `chatty-server config set push.enabled yes`.";

#[derive(Debug, Subcommand)]
pub enum PagingCommand {
    /// Show who each paging webhook would reach now, and its open alerts.
    Status,
    /// Acknowledge all open alerts of a room.
    Acknowledge {
        /// The room.
        room: String,
    },
    /// Send your pages and urgent messages to an ntfy topic, until this device is revoked.
    Ntfy {
        /// The topic, such as https://ntfy.example.org/a-long-random-name.
        #[allow(rustdoc::bare_urls, reason = "this is the text of --help")]
        #[arg(required_unless_present = "off")]
        url: Option<String>,
        /// A file with an ntfy access token.
        #[arg(long, value_name = "FILE", conflicts_with = "off")]
        token_file: Option<PathBuf>,
        /// Let ntfy have the text too. Otherwise it gets only a link.
        #[arg(long, conflicts_with = "off")]
        with_text: bool,
        /// Stop sending to ntfy.
        #[arg(long, conflicts_with = "url")]
        off: bool,
    },
    /// Send a test page to your ntfy topic.
    Test,
    /// Revoke a paging webhook of any room, as an administrator.
    Revoke {
        /// Its ID, from `chatty paging status`.
        id: String,
    },
}

/// Runs a subcommand of `paging`.
pub async fn run(context: &CommandContext, command: &PagingCommand) -> Result<(), Trouble> {
    let print_done =
        |kind: &str, text: &str| context.out.print(&json!({ "type": kind }), |_| text.into());
    match command {
        PagingCommand::Status => status(context).await,
        PagingCommand::Acknowledge { room } => {
            let chat = context.connect(Answers::Anywhere).await?;
            let room = require_room(chat, room).await?;
            let count = chat.acknowledge_and_count_alerts(&room).await?;
            warn_if_cut_off(chat);
            print_done("acknowledged", &describe_acknowledged(count))
        }
        // Clap allows a missing URL only with `--off`.
        PagingCommand::Ntfy { url: None, .. } => {
            let chat = context.connect(Answers::Anywhere).await?;
            chat.set_ntfy(None).await?;
            warn_if_unreachable(chat).await;
            print_done("ntfy-off", "Nothing is sent to ntfy any more.")
        }
        PagingCommand::Ntfy { url: Some(url), token_file, with_text, .. } => {
            let token = match token_file {
                Some(file) => PasswordSource::new(Some(file))?.next("the access token")?,
                None => Secret::default(),
            };
            let language = "en".to_owned();
            let ntfy = Ntfy::pasted(url, token.reveal(), *with_text, language);
            context.connect(Answers::Anywhere).await?.set_ntfy(Some(ntfy)).await?;
            print_done("ntfy-on", "Your pages go to that topic. Try it: chatty paging test")
        }
        PagingCommand::Test => {
            context.connect(Answers::ThatServer).await?.test_page().await?;
            print_done("test-page", "ntfy has accepted a test page. Check that your phone rings.")
        }
        PagingCommand::Revoke { id } => {
            let chat = context.connect(Answers::Anywhere).await?;
            chat.revoke_paging_webhook(id).await?;
            warn_of_open_alerts(chat, id).await;
            print_done("webhook-revoked", "Webhook revoked. Its messages stay.")
        }
    }
}

/// Returns a sentence about how many alerts were acknowledged. An older server gives no `count`.
fn describe_acknowledged(count: Option<u64>) -> String {
    match count {
        None => "Any open alerts of that room are now acknowledged.".into(),
        Some(0) => "That room had no open alerts.".into(),
        Some(count) => format!("Acknowledged {}.", printer::count(count, "alert", "alerts")),
    }
}

/// Warns if what the server has just said about open alerts may not hold for the other servers.
fn warn_if_cut_off(chat: &Chat) {
    if chat.is_server_cut_off() {
        warn(
            "this server has lost contact with the others, or can't store messages. Alerts may be \
             open there and go on paging. Try another server.",
        );
    }
}

/// Prints each paging webhook that the user can see, and then whether the user's own pages arrive.
async fn status(context: &CommandContext) -> Result<(), Trouble> {
    let chat = context.connect(Answers::ThatServer).await?;
    let status = chat.paging().await?;
    warn_if_cut_off(chat);
    if status.webhooks.is_empty() {
        printer::note("No paging webhook concerns you.");
    }

    for webhook in &status.webhooks {
        let mut object = json!(webhook);
        object["type"] = "paging".into();
        context.out.print(&object, |_| describe_webhook(webhook))?;
    }

    let own_nick = chat.state().nick;
    let silenced = status.webhooks.iter().filter(|webhook| {
        find_member(webhook, &own_nick).is_some_and(|member| member.reach == Reach::Silenced)
    });
    let silenced: Vec<_> = silenced.collect();
    print_ntfy(context, chat, &status, !silenced.is_empty()).await?;

    for PagingWebhook { name, room, .. } in silenced {
        let room = room.as_deref().unwrap_or("its room");
        warn(&format!(
            "you have silenced the pages of {name} in {room}, so they don't reach you. To undo \
             that, run `chatty` and type `/alerts urgent on`. If you have blocked the webhook, \
             `/ignore` lists it and `/unignore` unblocks it."
        ));
    }
    Ok(())
}

/// Prints the user's ntfy subscription, if any. `is_silenced` says that some pages never get there.
async fn print_ntfy(
    context: &CommandContext,
    chat: &Chat,
    status: &PagingStatus,
    is_silenced: bool,
) -> Result<(), Trouble> {
    // Without a host, the user has no subscription.
    let NtfyStatus { host: Some(host), shows_text, has_ended, .. } = &status.ntfy else {
        warn_if_push_is_off(chat, &status.webhooks).await;
        return Ok(());
    };

    let failure = chat.ntfy_failure().await?;
    let object = json!({
        "type": "ntfy", "host": host, "text": shows_text, "ended": has_ended, "failure": failure,
    });
    context.out.print(&object, |_| {
        let text = if failure == Some(NtfyFailure::TurnedOff) {
            format!("Your pages don't go to {host}: {PUSH_IS_OFF}")
        } else if *has_ended {
            format!(
                "Your pages no longer go to {host}: the login that set that up has ended, or the \
                 operator has removed it from push.extra_hosts. Run `chatty paging ntfy` again."
            )
        } else if failure == Some(NtfyFailure::Refused) {
            format!(
                "{host} refuses your pages. Run `chatty paging ntfy` with a valid topic and access \
                 token, and then `chatty paging test`."
            )
        } else if failure.is_some() {
            format!(
                "Your pages don't get through to {host}. Run `chatty paging test`, and tell the \
                 operator if that fails."
            )
        } else if is_silenced {
            format!("Only the pages that you haven't silenced go to {host}.")
        } else {
            format!("Your pages go to {host}.")
        };
        one_line(&text)
    })
}

/// Says what is wrong with a webhook. "It" in these texts is the webhook.
const fn describe_problem(problem: PagingProblem) -> &'static str {
    match problem {
        PagingProblem::NobodyReachable => "nobody can be reached",
        PagingProblem::Paused => {
            "it is paused, because its creator is removed, read-only, suspended or an external member"
        }
        PagingProblem::RoomGone => "its room was deleted or archived",
        PagingProblem::GroupGone => "its group was removed",
        PagingProblem::OldKeys => "it is from before the keys were replaced",
        PagingProblem::Revoked => {
            "it was revoked, but its open alerts page until `chatty paging acknowledge` ends them"
        }
        _ => "it pages nobody",
    }
}

/// Lists the members of a group, each with how a page would reach them.
fn describe_members(members: &[OnCall]) -> String {
    if members.is_empty() {
        // The group may still have members. For example, an external member sees only themselves.
        return "no members that you can see".into();
    }

    let texts: Vec<_> = members.iter().map(describe_member).collect();
    texts.join(", ")
}

/// Returns a member's nickname, followed by their reach in parentheses.
fn describe_member(member: &OnCall) -> String {
    let reach = match member.reach {
        Reach::Ntfy => "by ntfy",
        Reach::Push => "by a browser's notification",
        Reach::Session => "only while connected",
        Reach::Failing => "unreachable: sending to their phone fails, until a test gets through",
        Reach::Silenced => "unreachable: has silenced it",
        Reach::NotInRoom => {
            "unreachable: not in the room, not active, not a person, or lacks a required second factor"
        }
        Reach::NtfyEnded => {
            "unreachable: their ntfy topic has ended with its login or is no longer allowed, or push notifications are turned off"
        }
        _ => "unreachable: no ntfy topic, notifications, web app or terminal",
    };
    format!("{} ({reach})", member.nick)
}

/// Describes a webhook in several lines: its open alerts, whom it pages, and any problem.
fn describe_webhook(webhook: &PagingWebhook) -> String {
    let PagingWebhook { id, name, group, open_alerts, .. } = webhook;
    let open = printer::count((*open_alerts).into(), "open alert", "open alerts");
    let mut lines = Vec::new();
    match &webhook.room {
        None => lines.push(format!("{id}  in a room that you can't read: pages @{group}, {open}")),
        Some(room) => {
            lines.push(format!("{id}  {name} in {room}: {open}"));
            lines.push(format!("pages @{group}: {}", describe_members(&webhook.members)));
            if let Some(fallback) = &webhook.fallback {
                let members = describe_members(&webhook.fallback_members);
                let minutes = &fallback.after_minutes;
                lines.push(format!("after {minutes} min @{}: {members}", fallback.group));
            }
        }
    }
    if let Some(problem) = webhook.problem {
        lines.push(format!("Problem: {}.", describe_problem(problem)));
    }

    lines.iter().map(|line| one_line(line)).collect::<Vec<_>>().join("\n    ")
}

/// Fetches the paging webhooks that the user can see. Returns none if the request fails, as it does
/// on an older server.
pub async fn webhooks(chat: &Chat) -> Vec<PagingWebhook> {
    chat.paging().await.map(|status| status.webhooks).unwrap_or_default()
}

/// Warns of each webhook that pages this group, directly or as its fallback, but would not reach
/// all of the group's members.
pub async fn warn_about_group(chat: &Chat, group: &str) {
    let is_that_group = |name: &str| name.to_lowercase() == group.to_lowercase();
    for webhook in webhooks(chat).await {
        let is_fallback =
            webhook.fallback.as_ref().is_some_and(|fallback| is_that_group(&fallback.group));
        let members = if is_fallback {
            &webhook.fallback_members
        } else if is_that_group(&webhook.group) {
            &webhook.members
        } else {
            continue;
        };

        // The server names the room and lists the members only if the user can read the room.
        let are_members_known = webhook.room.is_some();
        let reaches_all =
            !members.is_empty() && members.iter().all(|member| member.reach.is_reachable());
        // A revoked webhook is not broken: it still pages for its open alerts.
        let is_broken = webhook.problem.is_some_and(|problem| problem != PagingProblem::Revoked);
        if is_broken || (are_members_known && !reaches_all) {
            printer::note("Warning: not everyone in that group would be paged.");
            describe_webhook(&webhook).lines().for_each(printer::note);
        }
    }
}

/// Whether `typed` names the user `nick`, ignoring case and a leading `@`.
fn is_named(nick: &str, typed: &str) -> bool {
    nick.to_lowercase() == typed.trim_start_matches('@').to_lowercase()
}

/// Finds a user in the group that a webhook pages, or in its fallback group.
fn find_member<'a>(webhook: &'a PagingWebhook, nick: &str) -> Option<&'a OnCall> {
    let mut everyone = webhook.members.iter().chain(&webhook.fallback_members);
    everyone.find(|member| is_named(&member.nick, nick))
}

/// The paging webhooks that the user can see in a room, or in all rooms if `room` is `None`.
async fn webhooks_in(chat: &Chat, room: Option<&str>) -> Vec<PagingWebhook> {
    let mut visible = webhooks(chat).await;
    if room.is_some() {
        visible.retain(|webhook| webhook.room.as_deref() == room);
    }
    visible
}

fn warn(text: &str) {
    printer::note(&one_line(&format!("Warning: {text}")));
}

/// Warns if someone on call can't be reached, and push notifications are turned off.
async fn warn_if_push_is_off(chat: &Chat, webhooks: &[PagingWebhook]) {
    let mut on_call =
        webhooks.iter().flat_map(|webhook| webhook.members.iter().chain(&webhook.fallback_members));
    let lacks_phone =
        on_call.any(|member| matches!(member.reach, Reach::NtfyEnded | Reach::Nothing));
    if lacks_phone && matches!(chat.ntfy_failure().await, Ok(Some(NtfyFailure::TurnedOff))) {
        warn(&format!("no page reaches a phone, because {PUSH_IS_OFF}"));
    }
}

/// Warns of each paging webhook that `nick` has created. Call this before they lose the right to
/// post in `room`, because that pauses their webhooks. A `room` of `None` means the whole chat.
pub async fn warn_before_pausing(chat: &Chat, nick: &str, room: Option<&str>) {
    for PagingWebhook { id, group, creator, .. } in webhooks_in(chat, room).await {
        if is_named(&creator, nick) {
            warn(&format!(
                "this pauses the webhook {id}, which {nick} created and which pages @{group}. Create a new one."
            ));
        }
    }
}

/// Warns if a user who is about to leave a room is on call there. A `room` of `None` means the
/// whole chat.
pub async fn warn_before_leaving(chat: &Chat, nick: &str, room: Option<&str>) {
    for webhook in webhooks_in(chat, room).await {
        if find_member(&webhook, nick).is_some() {
            warn(&format!(
                "the webhook {} pages {nick}, and will no longer reach them. Check `chatty paging status`.",
                webhook.id
            ));
        }
    }
}

/// Warns if paging depends on a user who is about to be removed from a room. A `room` of `None`
/// means the whole chat.
pub async fn warn_before_removing(chat: &Chat, nick: &str, room: Option<&str>) {
    warn_before_pausing(chat, nick, room).await;
    warn_before_leaving(chat, nick, room).await;
}

/// Warns that deleting a user's reactions reopens alerts. Anyone who can post in a room can have
/// acknowledged its alerts, so this doesn't depend on whether they are on call.
pub async fn warn_before_erasing(chat: &Chat, nick: &str) {
    if !webhooks(chat).await.is_empty() {
        warn(&format!(
            "unresolved alerts that only {nick} has acknowledged will reopen, and can page again."
        ));
    }
}

/// Warns if this session's user is on call, and no page would reach their phone.
pub async fn warn_if_unreachable(chat: &Chat) {
    let own_nick = chat.state().nick;
    let visible = webhooks(chat).await;
    let mut own_entries = visible.iter().filter_map(|webhook| find_member(webhook, &own_nick));
    let misses_phone = own_entries.any(|entry| !matches!(entry.reach, Reach::Ntfy | Reach::Push));
    if misses_phone {
        warn("you are on call, and no page reaches your phone. Run `chatty paging ntfy URL`.");
    }
}

/// Warns if a webhook that was just revoked has open alerts.
pub async fn warn_of_open_alerts(chat: &Chat, id: &str) {
    let visible = webhooks(chat).await;
    if visible.iter().any(|webhook| webhook.id.eq_ignore_ascii_case(id) && webhook.open_alerts > 0)
    {
        warn("its open alerts go on paging. `chatty paging acknowledge ROOM` ends them.");
    }
}

/// Warns if a room has a paging webhook. Call this before setting a short retention limit there,
/// because an alert stops paging when its message expires.
pub async fn warn_about_retention(chat: &Chat, room: &str) {
    if !webhooks_in(chat, Some(room)).await.is_empty() {
        warn("that room has a paging webhook, and an alert that has expired no longer pages.");
    }
}
