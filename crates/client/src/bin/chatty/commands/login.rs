//! The `login` command, and the login steps that other commands share. A user logs in with a
//! password and perhaps the code of a second factor, or by approving the login on another device.
//!
//! Every method ends in [`sign_in`]. It runs one short session, which stores the account in a file
//! on this computer. Later commands select that file with `--nick`.
//!
//! Here, `nick` is the nickname under which the account is stored. It can differ from the account's
//! *current name* in the chat. For example, an account whose name was already taken has a suffix
//! after a `~`, which the stored nickname lacks.

use std::io::{self, IsTerminal as _};

use chatty_client::chat::accounts::Secret;
use chatty_client::chat::logins::Credentials;
use chatty_client::{
    Chat, ConnectError, ErrorReason, Events, Options, OutboxAt, identity, sanitize,
};
use serde::Serialize;

use crate::Trouble;
use crate::args::{Answers, PasswordFrom};
use crate::commands::accounts::stored_account;
use crate::commands::links::remember;
use crate::commands::password_input::PasswordSource;
use crate::commands::run::{CommandContext, TIMEOUT, log_events};
use crate::commands::second_factor;
use crate::output::json::DoneObject;
use crate::output::printer;

/// The command's arguments.
#[derive(Debug, clap::Args)]
pub struct Arguments {
    /// The name that you registered.
    #[arg(value_name = "NAME", required_unless_present = "approve")]
    pub name: Option<String>,
    #[command(flatten)]
    pub credentials: CredentialsFrom,
    /// Show a code to approve on a device where you are logged in. Needs no password, and works with single
    /// sign-on. Waits up to ten minutes, and stores the account under NAME, or else under --nick.
    #[arg(long, conflicts_with_all = ["code", "password_file"])]
    approve: bool,
}

/// Where the password and the code come from.
#[derive(Debug, clap::Args)]
pub struct CredentialsFrom {
    #[command(flatten)]
    pub password: PasswordFrom,
    /// A code of your current second factor, or a recovery code [default: ask if one is needed].
    #[arg(long, value_name = "CODE")]
    code: Option<String>,
}

impl CredentialsFrom {
    /// Reads the password, and returns it with `name` and any code from `--code`.
    pub fn read(&self, name: &str) -> Result<Credentials, Trouble> {
        let password = PasswordSource::new(self.password.file())?.next("password")?;
        let mut credentials = Credentials::new(name, password);
        credentials.code = self.code.as_deref().map(Secret::new);
        Ok(credentials)
    }
}

/// The code to approve on another device, as `--json` prints it.
#[derive(Serialize)]
#[serde(tag = "type", rename = "approval")]
struct ApprovalObject<'a> {
    code: &'a str,
}

/// A failed login.
pub struct LoginError {
    /// Why a server refused the login, or `None` if it failed for another reason.
    pub reason: Option<ErrorReason>,
    /// The error to show to the user.
    error: Trouble,
}

impl From<Trouble> for LoginError {
    fn from(error: Trouble) -> Self {
        Self { reason: None, error }
    }
}

impl From<LoginError> for Trouble {
    fn from(failed: LoginError) -> Self {
        failed.error
    }
}

impl LoginError {
    /// Returns `Ok` if the caller should ask for another code: the second factor's code was wrong,
    /// and the user is at a terminal. The error is then printed. Any other error is returned.
    pub fn allow_retry(self) -> Result<(), Trouble> {
        let can_retry = self.reason == Some(ErrorReason::WrongCode) && io::stdin().is_terminal();
        match self.error {
            Trouble::Say(text) if can_retry => {
                printer::print_error(&text);
                Ok(())
            }
            error => Err(error),
        }
    }
}

/// Logs in, and saves the cluster as the default one.
pub async fn run(context: &CommandContext, arguments: &Arguments) -> Result<(), Trouble> {
    let name = arguments.name.clone().unwrap_or_else(|| selected_nick(context));
    let nick = without_suffix(&name);
    let current_name = if arguments.approve {
        by_approval(context, nick).await?
    } else {
        with_password(context, nick, arguments.credentials.read(&name)?).await?
    };

    let object = DoneObject { kind: "login", nick: Some(&current_name), ..Default::default() };
    context.out.print(&object, |_| {
        sanitize::one_line(&format!("logged in as {current_name}; to chat: chatty --nick {nick}"))
    })?;
    remember(&context.cluster);
    Ok(())
}

/// The nickname whose stored account a command uses: that of `--nick`, or else the default.
pub fn selected_nick(context: &CommandContext) -> String {
    context.args.nick.clone().unwrap_or_else(|| identity::nick_in(&context.cluster))
}

/// Returns the nickname under which the account `name` is stored: the part before any `~`. The
/// suffix only distinguishes the account from others with that name.
pub fn without_suffix(name: &str) -> &str {
    name.split('~').next().unwrap_or(name)
}

/// Logs in with a password, and returns the account's current name. If a server requires it, a user
/// at a terminal is asked for their second factor's code, or led through setting one up.
pub async fn with_password(
    context: &CommandContext,
    nick: &str,
    mut credentials: Credentials,
) -> Result<String, Trouble> {
    loop {
        let failed = match attempt(context, nick, &credentials).await {
            Ok(current_name) => return Ok(current_name),
            Err(failed) => failed,
        };

        match failed.reason {
            // The account has no second factor, but needs one. Offer to set one up, unless this
            // login already carries a change to the account's login settings.
            Some(ErrorReason::SecondFactorRequired)
                if credentials.change.is_none() && io::stdin().is_terminal() =>
            {
                printer::note("This chat requires a second factor.");
                let is_replacing = false;
                return second_factor::enrol(context, nick, credentials, is_replacing).await;
            }
            // The account has a second factor, whose code is requested below.
            Some(ErrorReason::CodeRequired) => {}
            // A wrong code is requested again. Any other error ends the login.
            _ => failed.allow_retry()?,
        }

        credentials.code =
            Some(ask_for_code("code from your authenticator app, or a recovery code")?);
    }
}

/// Asks for a code of the account's second factor. The terminal doesn't show what the user types,
/// because it may be a recovery code that stays valid.
pub fn ask_for_code(prompt: &str) -> Result<Secret, Trouble> {
    if !io::stdin().is_terminal() {
        return Err(Trouble::Say(
            "this account has a second factor: pass its code or a recovery code with --code".into(),
        ));
    }
    PasswordSource::Prompt.next(prompt).map_err(|_| Trouble::Say("no code was entered".into()))
}

/// Makes one attempt to log in with these credentials, and returns the account's current name.
pub async fn attempt(
    context: &CommandContext,
    nick: &str,
    credentials: &Credentials,
) -> Result<String, LoginError> {
    let start = async |options| {
        Ok(Chat::log_in_with(&context.cluster, options, credentials.clone()).await?)
    };
    sign_in(context, nick, start).await
}

/// Prints a code, and waits until the user approves it on a device where they are logged in.
/// Returns the account's current name.
async fn by_approval(context: &CommandContext, nick: &str) -> Result<String, LoginError> {
    let start = async |options| {
        let (chat, events, code) = Chat::log_in_by_approval(&context.cluster, options).await?;
        context.out.print(&ApprovalObject { code: &code }, |_| code.clone())?;
        printer::note(
            "On a device where you are logged in, enter this code in the web app's account settings, or run:",
        );
        printer::note(&format!("  chatty approve {code}"));
        printer::note("Waiting for up to ten minutes. Press Ctrl-C to cancel.");

        // `attached` times out long before the approval does. Use that moment to report connection
        // errors. `errors` is empty if there are none, and otherwise starts with a colon.
        if let Err(ConnectError::NoServer(errors)) = chat.attached().await
            && !errors.is_empty()
        {
            printer::note(&format!("still waiting, but these servers did not answer{errors}"));
        }
        chat.approved().await?;
        Ok((chat, events))
    };
    sign_in(context, nick, start).await
}

/// Logs in with one short session, which stores the account on this computer under `nick`. Returns
/// the account's current name. `start` starts that session with the given options, and so decides
/// how the user proves who they are.
pub async fn sign_in(
    context: &CommandContext,
    nick: &str,
    start: impl AsyncFnOnce(Options) -> Result<(Chat, Events), Trouble>,
) -> Result<String, LoginError> {
    let options = context.args.options(Answers::Anywhere, TIMEOUT)?;
    let options = Options { nick: Some(nick.to_owned()), outbox: OutboxAt::Nowhere, ..options };
    let previously_stored = stored_account(&context.cluster, &options, nick);

    let (chat, events) = start(options).await?;
    tokio::spawn(log_events(events));
    let attached = chat.attached().await;
    let state = chat.state();
    // Close the session, whether or not the login has succeeded.
    chat.leave_cluster().await;
    attached.map_err(|error| LoginError { reason: chat.end_reason(), error: error.into() })?;

    // If the file held another account, the session has moved that account to a backup file.
    if let Some((file, previous_account)) = previously_stored
        && Some(previous_account) != state.account
    {
        let backup = file.before_for(previous_account);
        printer::note(&format!(
            "the account previously stored here was moved to {}",
            backup.path().display()
        ));
    }
    Ok(state.nick)
}
