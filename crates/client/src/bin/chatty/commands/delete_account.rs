//! The `delete-account` command permanently deletes the user's own account, or, for the owner,
//! someone else's. It asks for confirmation unless `--yes` is given.
//!
//! Other commands use [`confirm`] for their own yes-or-no questions.

use std::io::{self, IsTerminal as _, Write as _};

use chatty_client::identity::nick_in;
use chatty_client::sanitize;
use chatty_view::account::deletion::Deletion;
use serde::Serialize;

use crate::Trouble;
use crate::args::Answers;
use crate::commands::accounts::stored_account;
use crate::commands::run::{CommandContext, TIMEOUT};

/// The command's arguments.
#[derive(Debug, clap::Args)]
pub struct Arguments {
    /// The user whose account to delete. Only the owner can name someone else.
    #[arg(value_name = "NICK")]
    user: Option<String>,
    /// Also delete all of the account's messages and reactions.
    #[arg(long)]
    messages: bool,
    /// Don't ask for confirmation. Required without a terminal.
    #[arg(long, short)]
    yes: bool,
}

/// The result, as `--json` prints it.
#[derive(Serialize)]
struct DeletedObject<'a> {
    #[serde(rename = "type")]
    kind: &'static str,
    nick: &'a str,
    /// Whether the account's messages and reactions were deleted too.
    messages: bool,
}

/// Deletes the account, once the user has confirmed.
pub async fn run(context: &CommandContext, arguments: &Arguments) -> Result<(), Trouble> {
    let Arguments { user, messages: deletes_messages, yes: skips_confirmation } = arguments;
    if !skips_confirmation && !io::stdin().is_terminal() {
        let reason = "deleting an account can't be undone; pass --yes to confirm";
        return Err(Trouble::Usage(reason.into()));
    }

    // Require an account that is stored on this computer. Otherwise connecting would create a new
    // account, and deleting that would look like success.
    let options = context.args.options(Answers::Anywhere, TIMEOUT)?;
    let default_nick = || nick_in(&context.cluster);
    let own_nick = options.nick.clone().unwrap_or_else(default_nick);
    if stored_account(&context.cluster, &options, &own_nick).is_none() {
        let reason = "no account is stored here; choose one with --nick or --identity, or run `chatty login` first";
        return Err(Trouble::Say(reason.into()));
    }

    let chat = context.connect(Answers::Anywhere).await?;
    let named_user = user.as_deref().map(|user| user.trim_start_matches('@'));
    // Without a named user, the user's own account is deleted.
    let nick = named_user.map_or_else(|| chat.state().nick, str::to_owned);

    // `Deletion` only provides the wording of the warning and of the result.
    let deletion = Deletion::new(Some(sanitize::one_line(&nick)), *deletes_messages);
    let warning = format!("{}. You can't undo it.", deletion.effect());

    // Warn if alerts depend on this user, for example because they are on call in some room.
    let any_room = None;
    super::paging::warn_before_removing(chat, &nick, any_room).await;
    if *deletes_messages {
        super::paging::warn_before_erasing(chat, &nick).await;
    }

    let is_confirmed = *skips_confirmation || confirm(warning, "Delete it?").await?;
    if !is_confirmed {
        return Err(Trouble::Say("nothing was deleted".into()));
    }

    chat.delete_account(named_user, *deletes_messages).await?;
    let object =
        DeletedObject { kind: "account-deleted", nick: &nick, messages: *deletes_messages };
    context.out.print(&object, |_| deletion.result())
}

/// Shows a warning and asks a yes-or-no question on the terminal. Returns `true` for yes. Another
/// thread waits for the answer, so that the session stays alive.
pub async fn confirm(warning: String, question: &'static str) -> Result<bool, Trouble> {
    let ask = move || -> io::Result<bool> {
        write!(io::stderr(), "{warning}\n{question} [y/N] ")?;
        let mut answer = String::new();
        io::stdin().read_line(&mut answer)?;
        Ok(["y", "yes"].contains(&answer.trim().to_lowercase().as_str()))
    };
    let outcome = tokio::task::spawn_blocking(ask).await?;
    Ok(outcome?)
}
