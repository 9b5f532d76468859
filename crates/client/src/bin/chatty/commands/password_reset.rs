//! `reset-password`, and `accept` with the link that it prints.

use std::path::Path;

use chatty_client::{Chat, sanitize};
use chatty_protocol::features::account::reset::{ResetTarget, link_to};
use chatty_protocol::session::ErrorReason;
use chatty_protocol::types::secret::Secret;
use serde::Serialize;

use crate::Trouble;
use crate::args::Answers;
use crate::commands::links::remember;
use crate::commands::login::{sign_in, without_suffix};
use crate::commands::password_input::PasswordSource;
use crate::commands::run::CommandContext;
use crate::output::json::DoneObject;
use crate::output::printer;

#[derive(Serialize)]
struct ResetLinkObject<'a> {
    #[serde(rename = "type")]
    kind: &'static str,
    nick: &'a str,
    expires: String,
    links: Vec<&'a str>,
}

/// The command's arguments.
#[derive(Debug, clap::Args)]
pub struct Arguments {
    /// The user's nickname.
    #[arg(value_name = "NICK", required_unless_present = "list")]
    user: Option<String>,
    /// List the links that still work.
    #[arg(long, conflicts_with_all = ["user", "revoke"])]
    list: bool,
    /// Revoke the user's link.
    #[arg(long)]
    revoke: bool,
}

pub async fn run(context: &CommandContext, arguments: &Arguments) -> Result<(), Trouble> {
    let Some(nick) = &arguments.user else { return list(context).await };
    if !arguments.revoke {
        return make_link(context, nick).await;
    }

    context.connect(Answers::Anywhere).await?.revoke_reset_link(nick).await?;
    let object = DoneObject { kind: "reset-link-revoked", nick: Some(nick), ..Default::default() };
    context
        .out
        .print(&object, |_| format!("revoked the reset link of {}", sanitize::one_line(nick)))
}

async fn list(context: &CommandContext) -> Result<(), Trouble> {
    let links = context.connect(Answers::Anywhere).await?.reset_links().await?;
    if links.is_empty() {
        printer::note("no reset link works at present");
    }

    for link in links {
        let expires = sanitize::rfc3339(link.expires_ms);
        let object =
            ResetLinkObject { kind: "reset-link", nick: &link.nick, expires, links: Vec::new() };
        let by = link.by.as_deref().unwrap_or("a server operator");
        context.out.print(&object, |_| {
            sanitize::one_line(&format!("{}: made by {by}, expires {}", link.nick, object.expires))
        })?;
    }
    Ok(())
}

/// Prints the links with which a user sets a new password.
async fn make_link(context: &CommandContext, nick: &str) -> Result<(), Trouble> {
    let chat = context.connect(Answers::Anywhere).await?;
    let mut created = chat.reset_link(nick).await?;
    if created.links.is_empty() {
        created.links.push(link_to(&context.cluster.url(), &created.secret));
    }

    let object = ResetLinkObject {
        kind: "reset-link",
        nick: &created.name,
        expires: sanitize::rfc3339(created.expires_ms),
        links: created.links.iter().map(Secret::reveal).collect(),
    };
    context.out.print(&object, |_| object.links.join("\n"))?;
    printer::note(&format!(
        "Send a link to {} privately. It works once, for a day, in a browser or with `chatty accept`.",
        sanitize::one_line(&created.name)
    ));
    Ok(())
}

/// Whose password a secret resets.
pub fn target(secret: &Secret) -> Result<ResetTarget, Trouble> {
    let incomplete = "This password reset link is incomplete. Copy all of it.";
    ResetTarget::of(secret).ok_or_else(|| Trouble::Say(incomplete.into()))
}

/// Sets a new password with a link, and logs in on this computer.
pub async fn accept(
    context: &CommandContext,
    secret: Secret,
    file: Option<&Path>,
) -> Result<(), Trouble> {
    let name = target(&secret)?.name;
    let prompt = format!("new password for {}", sanitize::one_line(&name));
    let password = PasswordSource::new(file)?.next_new(&prompt)?;
    let start = async |options| {
        Ok(Chat::reset_password(&context.cluster, options, secret, password).await?)
    };
    let key = without_suffix(&name);

    // The password is already changed when the server asks for a second factor.
    let (nick, next) = match sign_in(context, key, start).await {
        Err(failed) if failed.reason == Some(ErrorReason::SecondFactorRequired) => (
            name.clone(),
            format!("This chat requires a second factor. To set it up: chatty login {key}"),
        ),
        result => (result?, format!("To chat: chatty --nick {key}")),
    };

    let object = DoneObject { kind: "password-reset", nick: Some(&nick), ..Default::default() };
    context.out.print(&object, |_| {
        sanitize::one_line(&format!(
            "The password of {nick} is reset, and all other devices are logged out. {next}"
        ))
    })?;
    remember(&context.cluster);
    Ok(())
}
