//! `chatty admin add`, `admin remove` and `admin list`, which manage the cluster's administrators.
//!
//! A user is an administrator either through `admin add`, or through a group at the *provider*, the
//! identity provider for single sign-on. `admin remove` cannot undo the second, so it warns if the
//! user is still an administrator afterwards.
//!
//! The `people` and `appoint` subcommands also use this file to find out who is an administrator.

use chatty_client::sanitize::one_line;
use chatty_client::{AccountInfo, Chat, ChatRole};
use clap::Subcommand;
use serde::Serialize;

use crate::Trouble;
use crate::args::Answers;
use crate::commands::run::CommandContext;
use crate::output::json::DoneObject;
use crate::output::printer;

#[derive(Debug, Subcommand)]
pub enum AdminCommand {
    /// Make a user an administrator.
    ///
    /// Administrators can invite and suspend people, moderate public rooms, change most settings and read the audit log.
    Add {
        /// The user's nickname.
        #[arg(value_name = "NICK")]
        user: String,
    },
    /// Remove an administrator.
    Remove {
        /// The user's nickname.
        #[arg(value_name = "NICK")]
        user: String,
    },
    /// List the owner and the administrators.
    List,
}

/// The JSON of one entry of `admin list`.
#[derive(Serialize)]
struct AdministratorObject<'a> {
    nick: &'a str,
    /// The account's ID.
    account: String,
    /// `owner` or `administrator`.
    role: &'static str,
    /// Whether a group at the provider makes the user an administrator.
    from_provider: bool,
}

/// Runs a subcommand of `chatty admin`.
pub async fn run(context: &CommandContext, command: &AdminCommand) -> Result<(), Trouble> {
    let chat = context.connect(Answers::Anywhere).await?;
    match command {
        AdminCommand::Add { user } => {
            chat.set_administrator(user, true).await?;
            print_done(context, "administrator-added", user, "is now an administrator")
        }
        AdminCommand::Remove { user } => {
            chat.set_administrator(user, false).await?;
            warn_if_administrator(chat, user).await?;
            print_done(context, "administrator-removed", user, "is no longer an administrator")
        }
        AdminCommand::List => {
            for info in &chat.administrators().await? {
                print_entry(context, info)?;
            }
            Ok(())
        }
    }
}

/// Prints the result of a change. `kind` is the `type` of the JSON, and `outcome` follows the
/// nickname in the text.
fn print_done(
    context: &CommandContext,
    kind: &'static str,
    nick: &str,
    outcome: &str,
) -> Result<(), Trouble> {
    let object = DoneObject { kind, nick: Some(nick), ..Default::default() };
    context.out.print(&object, |_| format!("{} {outcome}", one_line(nick)))
}

/// Prints a warning if a user who was just demoted is still an administrator.
pub async fn warn_if_administrator(chat: &Chat, nick: &str) -> Result<(), Trouble> {
    let account = chat.account_of(nick).await?;
    let administrators = list_or_none(chat).await;
    let Some(info) = administrators.iter().find(|info| info.account == account) else {
        return Ok(());
    };

    let remedy = if info.is_provider_admin {
        "remove them from the group at the provider"
    } else {
        "see `chatty admin remove`"
    };
    printer::note(&format!("{} still has an administrator's powers; {remedy}.", one_line(nick)));
    Ok(())
}

/// Lists the administrators, without the owner. The list is empty if the request fails, because
/// older servers have no administrators and refuse it.
pub async fn list_or_none(chat: &Chat) -> Vec<AccountInfo> {
    let with_owner = chat.administrators().await.unwrap_or_default();
    with_owner.into_iter().filter(|info| info.role == ChatRole::Administrator).collect()
}

/// Prints one entry of `admin list`.
fn print_entry(context: &CommandContext, info: &AccountInfo) -> Result<(), Trouble> {
    let role = if info.role == ChatRole::Owner { "owner" } else { "administrator" };
    let object = AdministratorObject {
        nick: &info.nick,
        account: info.account.to_string(),
        role,
        from_provider: info.is_provider_admin,
    };
    let source = if info.is_provider_admin { ", through single sign-on" } else { "" };
    context.out.print(&object, |_| format!("{:<20} {role}{source}", one_line(&info.nick)))
}
