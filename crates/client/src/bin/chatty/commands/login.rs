//! `login`: with a password and perhaps a second factor, or by approval on another device.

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
    /// Reads the password.
    pub fn read(&self, name: &str) -> Result<Credentials, Trouble> {
        let password = PasswordSource::new(self.password.file())?.next("password")?;
        let mut credentials = Credentials::new(name, password);
        credentials.code = self.code.as_deref().map(Secret::new);
        Ok(credentials)
    }
}

#[derive(Serialize)]
#[serde(tag = "type", rename = "approval")]
struct ApprovalObject<'a> {
    code: &'a str,
}

/// A failed login.
pub struct LoginError {
    /// Why a server refused it, if one did.
    pub reason: Option<ErrorReason>,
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
    /// Reports a wrong code if there is a user who can enter another. Any other error is returned.
    pub fn allow_retry(self) -> Result<(), Trouble> {
        match self.error {
            Trouble::Say(text)
                if self.reason == Some(ErrorReason::WrongCode) && io::stdin().is_terminal() =>
            {
                printer::print_error(&text);
                Ok(())
            }
            error => Err(error),
        }
    }
}

pub async fn run(context: &CommandContext, arguments: &Arguments) -> Result<(), Trouble> {
    let name = arguments.name.clone().unwrap_or_else(|| selected_nick(context));
    let nick = without_suffix(&name);
    let called = if arguments.approve {
        by_approval(context, nick).await?
    } else {
        with_password(context, nick, arguments.credentials.read(&name)?).await?
    };
    let object = DoneObject { kind: "login", nick: Some(&called), ..Default::default() };
    context.out.print(&object, |_| {
        sanitize::one_line(&format!("logged in as {called}; to chat: chatty --nick {nick}"))
    })?;
    remember(&context.cluster);
    Ok(())
}

/// The nick whose stored account a command uses.
pub fn selected_nick(context: &CommandContext) -> String {
    context.args.nick.clone().unwrap_or_else(|| identity::nick_in(&context.cluster))
}

/// The nick under which an account is stored. The suffix only distinguishes it from others with that name.
pub fn without_suffix(name: &str) -> &str {
    name.split('~').next().unwrap_or(name)
}

/// Like [`attempt`], but asks a user at a terminal for a code, or to set up a second factor, if either is required.
pub async fn with_password(
    context: &CommandContext,
    nick: &str,
    mut credentials: Credentials,
) -> Result<String, Trouble> {
    loop {
        let failed = match attempt(context, nick, &credentials).await {
            Ok(called) => return Ok(called),
            Err(failed) => failed,
        };

        match failed.reason {
            Some(ErrorReason::SecondFactorRequired)
                if credentials.change.is_none() && io::stdin().is_terminal() =>
            {
                printer::note("This chat requires a second factor.");
                return second_factor::enrol(context, nick, credentials, false).await;
            }
            Some(ErrorReason::CodeRequired) => {}
            _ => failed.allow_retry()?,
        }
        credentials.code =
            Some(ask_for_code("code from your authenticator app, or a recovery code")?);
    }
}

/// Asks for a code of the current second factor. It is hidden, because a recovery code may stay valid.
pub fn ask_for_code(prompt: &str) -> Result<Secret, Trouble> {
    if !io::stdin().is_terminal() {
        return Err(Trouble::Say(
            "this account has a second factor: pass its code or a recovery code with --code".into(),
        ));
    }
    PasswordSource::Prompt.next(prompt).map_err(|_| Trouble::Say("no code was entered".into()))
}

/// Tries these credentials once: see [`sign_in`].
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

async fn by_approval(context: &CommandContext, nick: &str) -> Result<String, LoginError> {
    let start = async |options| {
        let (chat, events, code) = Chat::log_in_by_approval(&context.cluster, options).await?;
        context.out.print(&ApprovalObject { code: &code }, |_| code.clone())?;
        printer::note(
            "On a device where you are logged in, enter this code in the web app's account settings, or run:",
        );
        printer::note(&format!("  chatty approve {code}"));
        printer::note("Waiting for up to ten minutes. Press Ctrl-C to cancel.");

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

/// Runs a session that `start` logs in, and stores the account on this computer under `nick`. Returns the account's
/// current name.
pub async fn sign_in(
    context: &CommandContext,
    nick: &str,
    start: impl AsyncFnOnce(Options) -> Result<(Chat, Events), Trouble>,
) -> Result<String, LoginError> {
    let options = context.args.options(Answers::Anywhere, TIMEOUT)?;
    let options = Options { nick: Some(nick.to_owned()), outbox: OutboxAt::Nowhere, ..options };
    let before = stored_account(&context.cluster, &options, nick);
    let (chat, events) = start(options).await?;
    tokio::spawn(log_events(events));
    let attached = chat.attached().await;
    let state = chat.state();
    chat.leave_cluster().await;
    attached.map_err(|error| LoginError { reason: chat.end_reason(), error: error.into() })?;

    if let Some((file, before)) = before
        && Some(before) != state.account
    {
        let file = file.before_for(before);
        printer::note(&format!(
            "the account previously stored here was moved to {}",
            file.path().display()
        ));
    }
    Ok(state.nick)
}
