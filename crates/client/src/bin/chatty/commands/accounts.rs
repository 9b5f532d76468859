//! The subcommands for registered accounts: `register`, `password`, `devices`, `approve`,
//! `app-password` and `unlink`.
//!
//! A guest's account exists only as an identity file on one computer. Registering gives the account
//! a password, with which the user can log in on other computers. Each such login is a *device*,
//! which the user can revoke separately.
//!
//! Types whose names end in `Object` are the output of `--json`.

use std::io::IsTerminal as _;
use std::path::Path;

use chatty_client::chat::accounts::{Device, PasswordReset, Whose};
use chatty_client::identity::IdentityFile;
use chatty_client::{Cluster, IdentityAt, Options, sanitize};
use chatty_protocol::id::{AccountId, DeviceId};
use serde::Serialize;

use crate::Trouble;
use crate::args::Answers;
use crate::commands::delete_account::confirm;
use crate::commands::password_input::PasswordSource;
use crate::commands::run::CommandContext;
use crate::output::clock::format_time;
use crate::output::json::DoneObject;
use crate::output::printer;

/// A device, as `devices` shows it.
#[derive(Serialize)]
struct DeviceObject<'a> {
    id: String,
    name: &'a str,
    /// When the device was added, in RFC 3339 format.
    since: String,
    /// Whether this is the device that runs the command.
    this: bool,
    /// The resets of the account's password. They are listed only for the device that runs the
    /// command.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    resets: Vec<ResetObject<'a>>,
}

/// A reset of the account's password.
#[derive(Serialize)]
struct ResetObject<'a> {
    /// Who created the reset link, or `None` if a server's operator did.
    by: Option<&'a str>,
    /// When the link was used, in RFC 3339 format.
    at: String,
}

/// The JSON of `approve` and `app-password`.
#[derive(Serialize)]
#[serde(tag = "type", rename_all = "kebab-case")]
enum NewDeviceObject<'a> {
    Approved { device: &'a str },
    AppPassword { name: &'a str, password: &'a str },
}

/// Gives the current account a password, under `name` or else its current nickname. The password is
/// read from `password_file` if one is given.
pub async fn register(
    context: &CommandContext,
    name: Option<&str>,
    password_file: Option<&Path>,
) -> Result<(), Trouble> {
    let password = PasswordSource::new(password_file)?.next_new("new password")?;
    let chat = context.connect(Answers::Anywhere).await?;
    let nick = chat.state().nick;
    let name = name.unwrap_or(&nick);
    chat.register(name, password).await?;

    // Warn a user who is on call if no page would reach their phone now.
    super::paging::warn_if_unreachable(chat).await;

    let object = DoneObject { kind: "registered", nick: Some(name), ..Default::default() };
    context.out.print(&object, |_| {
        let name = sanitize::one_line(name);
        format!("registered {name}; to log in on another computer: chatty login {name}")
    })
}

/// Returns the identity file that the options and the nickname select, and the ID of the account in
/// it. Returns `None` if the options select no file, or the file is missing or unreadable.
pub fn stored_account(
    cluster: &Cluster,
    options: &Options,
    nick: &str,
) -> Option<(IdentityFile, AccountId)> {
    let file = match &options.identity {
        IdentityAt::File(path) => IdentityFile::new(path.clone()),
        IdentityAt::StateFolder => IdentityFile::of(cluster, nick).ok()?,
        IdentityAt::Nowhere => return None,
    };
    let Ok(Some(stored)) = file.load() else { return None };
    Some((file, stored.account))
}

/// Changes the account's password. The current and the new password are read from `password_file`
/// if one is given.
pub async fn password(
    context: &CommandContext,
    password_file: Option<&Path>,
) -> Result<(), Trouble> {
    let mut passwords = PasswordSource::new(password_file)?;
    let old = passwords.next("current password")?;
    let new = passwords.next_new("new password")?;
    let chat = context.connect(Answers::Anywhere).await?;
    chat.change_password(old, new).await?;

    // Warn if scheduled messages will not be sent, or if no page would reach an on-call user.
    super::scheduled::warn_if_any_wait(chat).await;
    super::paging::warn_if_unreachable(chat).await;

    let nick = chat.state().nick;
    let object = DoneObject { kind: "password", nick: Some(&nick), ..Default::default() };
    context
        .out
        .print(&object, |_| "password changed; your other devices must log in again".to_owned())
}

/// Lists the account's devices, after revoking one if `revoke` is given. Also reports password
/// resets, and logins that had the right password but a wrong code for the second factor.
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
    let notices: String = resets.iter().map(reset_notice).collect();
    for (index, device) in devices.iter().enumerate() {
        // In plain text, the notices of password resets follow the last device.
        let is_last = index + 1 == devices.len();
        let footer = if is_last { notices.as_str() } else { "" };
        context.out.print(&device_object(device, &resets), |paint| {
            let name = sanitize::one_line(&device.name);
            let marker = if device.whose == Whose::This { " (this device)" } else { "" };
            let since = paint.dim(&format!("since {}", format_time(device.since_ms)));
            format!("{} {name}{marker} {since}{footer}", device.id)
        })?;
    }

    if let Some(warning) = chat.wrong_codes().await? {
        printer::note(&format!(
            "At {}, someone gave your password with a wrong code. If that wasn't you, run `chatty password`.",
            format_time(warning.at_ms)
        ));
    }
    Ok(())
}

/// Describes a password reset, on a new line.
fn reset_notice(reset: &PasswordReset) -> String {
    let at = format_time(reset.at_ms);
    let maker = sanitize::one_line(reset.maker());
    format!("\nYour password was reset at {at} with a link from {maker}.")
}

/// Logs another device in to the account. That device is waiting for approval, and shows `code`.
/// The user is asked to confirm, unless they have passed `--yes` (`is_confirmed`).
pub async fn approve(
    context: &CommandContext,
    code: &str,
    is_confirmed: bool,
) -> Result<(), Trouble> {
    if !is_confirmed && !std::io::stdin().is_terminal() {
        return Err(Trouble::Usage(
            "this gives a device full access to your account; pass --yes to confirm".into(),
        ));
    }

    let chat = context.connect(Answers::Anywhere).await?;
    let device_name = chat.waiting_device(code).await?;
    let name = sanitize::one_line(&device_name);
    let nick = sanitize::one_line(&chat.state().nick);
    let warning = format!(
        "This gives \"{name}\" full access to the account {nick}.\nNever approve a code that someone sent you."
    );
    if !is_confirmed {
        let is_own_device = confirm(warning, "Is it your device?").await?;
        if !is_own_device {
            return Err(Trouble::Say("the device was not approved".into()));
        }
    }

    chat.approve_device(code).await?;
    let object = NewDeviceObject::Approved { device: &device_name };
    context.out.print(&object, |_| format!("approved {name}"))
}

/// Creates and prints a password that can be used in place of the account's own. `devices` lists it
/// under `name`.
pub async fn app_password(context: &CommandContext, name: &str) -> Result<(), Trouble> {
    let chat = context.connect(Answers::Anywhere).await?;
    let created = chat.create_app_password(name).await?;
    let name = created.name.as_str();
    let password = created.password.reveal();
    context.out.print(&NewDeviceObject::AppPassword { name, password }, |_| {
        sanitize::one_line(password)
    })?;
    printer::note(
        "Use it in place of your password. It is not shown again. To revoke it, see `chatty devices`.",
    );
    Ok(())
}

/// Disconnects a user's account from single sign-on.
pub async fn unlink(context: &CommandContext, nick: &str) -> Result<(), Trouble> {
    let chat = context.connect(Answers::Anywhere).await?;
    chat.unlink_provider(nick).await?;

    let object = DoneObject { kind: "unlinked", nick: Some(nick), ..Default::default() };
    context.out.print(&object, |_| {
        let nick = sanitize::one_line(nick);
        format!("{nick} no longer uses single sign-on; to let them set a password: chatty reset-password {nick}")
    })
}

/// Builds the JSON of a device. `resets` are the account's password resets.
fn device_object<'a>(device: &'a Device, resets: &'a [PasswordReset]) -> DeviceObject<'a> {
    let is_this_device = device.whose == Whose::This;
    let listed_resets: &[PasswordReset] = if is_this_device { resets } else { &[] };
    let reset_object = |reset: &'a PasswordReset| ResetObject {
        by: reset.by.as_deref(),
        at: sanitize::rfc3339(reset.at_ms),
    };
    DeviceObject {
        id: device.id.to_string(),
        name: &device.name,
        since: sanitize::rfc3339(device.since_ms),
        this: is_this_device,
        resets: listed_resets.iter().map(reset_object).collect(),
    }
}
