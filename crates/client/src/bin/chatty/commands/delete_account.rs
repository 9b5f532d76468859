//! `delete-account`: deletes an account after a confirmation.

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

#[derive(Serialize)]
struct DeletedObject<'a> {
    #[serde(rename = "type")]
    kind: &'static str,
    nick: &'a str,
    messages: bool,
}

pub async fn run(context: &CommandContext, arguments: &Arguments) -> Result<(), Trouble> {
    let Arguments { user, messages, yes } = arguments;
    if !yes && !io::stdin().is_terminal() {
        let reason = "deleting an account can't be undone; pass --yes to confirm";
        return Err(Trouble::Usage(reason.into()));
    }

    // Without a stored account, connecting would create a new one. Deleting that one would look
    // like success.
    let options = context.args.options(Answers::Anywhere, TIMEOUT)?;
    let stored_as = options.nick.clone().unwrap_or_else(|| nick_in(&context.cluster));
    if stored_account(&context.cluster, &options, &stored_as).is_none() {
        let reason = "no account is stored here; choose one with --nick or --identity, or run `chatty login` first";
        return Err(Trouble::Say(reason.into()));
    }

    let chat = context.connect(Answers::Anywhere).await?;
    let user = user.as_deref().map(|user| user.trim_start_matches('@'));
    let nick = user.map_or_else(|| chat.state().nick, str::to_owned);
    let name = sanitize::one_line(&nick);
    let deletion = Deletion::new(Some(name), *messages);
    let warning = format!("{}. You can't undo it.", deletion.effect());
    super::paging::warn_before_removing(chat, &nick, None).await;
    if !yes && !confirm(warning, "Delete it?").await? {
        return Err(Trouble::Say("nothing was deleted".into()));
    }

    chat.delete_account(user, *messages).await?;
    let object = DeletedObject { kind: "account-deleted", nick: &nick, messages: *messages };
    context.out.print(&object, |_| deletion.result())
}

/// Shows a warning and asks a yes-or-no question on the terminal. It waits for the answer in
/// another thread, so that the session stays alive.
pub async fn confirm(warning: String, question: &'static str) -> Result<bool, Trouble> {
    let confirm = move || -> io::Result<bool> {
        write!(io::stderr(), "{warning}\n{question} [y/N] ")?;
        let mut answer = String::new();
        io::stdin().read_line(&mut answer)?;
        Ok(["y", "yes"].contains(&answer.trim().to_lowercase().as_str()))
    };
    Ok(tokio::task::spawn_blocking(confirm).await??)
}
