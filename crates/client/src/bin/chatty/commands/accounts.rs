//! `register`, `login`, `password` and `devices`: registered accounts, which keep their name and
//! work on several computers.

use std::path::Path;

use chatty_client::chat::accounts::{Device, PasswordReset, Whose};
use chatty_client::identity::IdentityFile;
use chatty_client::{Chat, Cluster, ConnectError, Events, IdentityAt, Options, OutboxAt, sanitize};
use chatty_core::id::{AccountId, DeviceId};
use serde::Serialize;

use crate::Trouble;
use crate::args::Answers;
use crate::commands::links::remember;
use crate::commands::password_input::PasswordSource;
use crate::commands::run::{CommandContext, TIMEOUT, log_events};
use crate::output::clock::format_time;
use crate::output::json::DoneObject;
use crate::output::printer;

/// A device, as `devices` shows it.
#[derive(Serialize)]
struct DeviceObject<'a> {
    id: String,
    name: &'a str,
    since: String,
    this: bool,
    /// The resets of the account's password, on this device's object only.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    resets: Vec<ResetObject<'a>>,
}

#[derive(Serialize)]
struct ResetObject<'a> {
    /// `null` if the link was made on a server.
    by: Option<&'a str>,
    at: String,
}

pub async fn register(
    context: &CommandContext,
    name: Option<&str>,
    file: Option<&Path>,
) -> Result<(), Trouble> {
    let password = PasswordSource::new(file)?.next_new("new password")?;
    let chat = context.connect(Answers::Anywhere).await?;
    let nick = chat.state().nick;
    let name = name.unwrap_or(&nick);
    chat.register(name, password).await?;
    let object = DoneObject { kind: "registered", nick: Some(name), ..Default::default() };
    context.out.print(&object, |_| {
        let name = sanitize::one_line(name);
        format!("registered {name}; to log in on another computer: chatty login {name}")
    })
}

pub async fn login(
    context: &CommandContext,
    name: &str,
    file: Option<&Path>,
) -> Result<(), Trouble> {
    let password = PasswordSource::new(file)?.next("password")?;
    let start = async |options| Chat::log_in(&context.cluster, options, name, password).await;
    let (called, nick) = sign_in(context, name, start).await?;
    let object = DoneObject { kind: "login", nick: Some(&called), ..Default::default() };
    context.out.print(&object, |_| {
        let called = sanitize::one_line(&called);
        format!("logged in as {called}; to chat: chatty --nick {}", sanitize::one_line(nick))
    })?;
    remember(&context.cluster);
    Ok(())
}

/// Runs a session that `start` logs in, and stores the account on this computer. Returns the account's current name,
/// and the `--nick` under which it is stored.
pub async fn sign_in<'a>(
    context: &CommandContext,
    name: &'a str,
    start: impl AsyncFnOnce(Options) -> Result<(Chat, Events), ConnectError>,
) -> Result<(String, &'a str), Trouble> {
    // The account is stored under its name. The suffix only distinguishes it from others with that
    // name.
    let nick = name.split('~').next().unwrap_or(name);
    let options = context.args.options(Answers::Anywhere, TIMEOUT)?;
    let options = Options { nick: Some(nick.to_owned()), outbox: OutboxAt::Nowhere, ..options };
    let before = stored_account(&context.cluster, &options, nick);
    let (chat, events) = start(options).await?;
    tokio::spawn(log_events(events));
    let attached = chat.attached().await;
    let state = chat.state();
    chat.leave_cluster().await;
    attached?;
    if let Some((file, before)) = before
        && Some(before) != state.account
    {
        let file = file.before_for(before);
        printer::note(&format!(
            "the account previously stored here was moved to {}",
            file.path().display()
        ));
    }
    Ok((state.nick, nick))
}

/// Returns the account that is stored where these options and this nick point.
pub fn stored_account(
    cluster: &Cluster,
    options: &Options,
    nick: &str,
) -> Option<(IdentityFile, AccountId)> {
    let file = match &options.identity {
        IdentityAt::File(file) => IdentityFile::new(file.clone()),
        IdentityAt::StateFolder => IdentityFile::of(cluster, nick).ok()?,
        IdentityAt::Nowhere => return None,
    };
    let account = file.load().ok()??.account;
    Some((file, account))
}

pub async fn password(context: &CommandContext, file: Option<&Path>) -> Result<(), Trouble> {
    let mut passwords = PasswordSource::new(file)?;
    let old = passwords.next("current password")?;
    let new = passwords.next_new("new password")?;
    let chat = context.connect(Answers::Anywhere).await?;
    chat.change_password(old, new).await?;
    let nick = chat.state().nick;
    let object = DoneObject { kind: "password", nick: Some(&nick), ..Default::default() };
    context
        .out
        .print(&object, |_| "password changed; your other devices must log in again".to_owned())
}

pub async fn devices(context: &CommandContext, revoke: Option<DeviceId>) -> Result<(), Trouble> {
    let chat = context.connect(Answers::Anywhere).await?;
    if let Some(device) = revoke {
        chat.take_back(device).await?;
    }
    let devices = chat.devices().await?;
    if devices.is_empty() {
        printer::note("your account has no password yet; set one with `chatty register`");
    }
    let resets = chat.password_resets().await?;
    let notice = |reset: &PasswordReset| {
        let (at, maker) = (format_time(reset.at_ms), sanitize::one_line(reset.maker()));
        format!("\nYour password was reset at {at} with a link from {maker}.")
    };
    let notices: String = resets.iter().map(notice).collect();
    for (nth, device) in devices.iter().enumerate() {
        let below = if nth + 1 == devices.len() { notices.as_str() } else { "" };
        context.out.print(&object_of(device, &resets), |paint| {
            let name = sanitize::one_line(&device.name);
            let this = if device.whose == Whose::This { " (this device)" } else { "" };
            let since = paint.dim(&format!("since {}", format_time(device.since_ms)));
            format!("{} {name}{this} {since}{below}", device.id)
        })?;
    }
    Ok(())
}

fn object_of<'a>(device: &'a Device, resets: &'a [PasswordReset]) -> DeviceObject<'a> {
    let this = device.whose == Whose::This;
    let object = |reset: &'a PasswordReset| ResetObject {
        by: reset.by.as_deref(),
        at: sanitize::rfc3339(reset.at_ms),
    };
    DeviceObject {
        id: device.id.to_string(),
        name: &device.name,
        since: sanitize::rfc3339(device.since_ms),
        this,
        resets: resets.iter().filter(|_| this).map(object).collect(),
    }
}
