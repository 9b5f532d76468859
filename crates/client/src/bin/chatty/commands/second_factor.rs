//! `second-factor`: shows, sets up or removes the account's authenticator app.

use std::io::{self, BufRead as _, IsTerminal as _, Read as _, Write as _};

use chatty_client::ErrorReason;
use chatty_client::chat::accounts::Secret;
use chatty_client::chat::logins::{
    Credentials, FactorSetup, LoginChange, LoginStatus, new_second_factor,
};
use serde::Serialize;

use crate::Trouble;
use crate::args::Answers;
use crate::commands::login::{self, CredentialsFrom};
use crate::commands::run::{CommandContext, TIMEOUT, log_events};
use crate::commands::waiting;
use crate::output::json::DoneObject;
use crate::output::{printer, qr_code};

/// The longest line that is read as a code.
const CODE_BYTES_MAX: u64 = 256;

#[derive(Debug, clap::Subcommand)]
pub enum SecondFactorCommand {
    /// Show whether you have a second factor, and how many recovery codes are left. This is the default.
    Status,
    /// Set up an authenticator app and get ten recovery codes, replacing any earlier ones.
    ///
    /// This logs out your other devices, and messages that you have scheduled are not sent.
    /// It prints a key with a QR code, and then reads the app's first code from
    /// standard input.
    Enable(CredentialsFrom),
    /// Remove your second factor, and log out your other devices.
    Disable(CredentialsFrom),
}

#[derive(Serialize)]
#[serde(tag = "type")]
enum FactorObject<'a> {
    #[serde(rename = "second-factor")]
    Status { enabled: bool, required: bool, recovery_codes_left: u32 },
    #[serde(rename = "second-factor-key")]
    Key { key: &'a str, uri: &'a str },
    #[serde(rename = "second-factor-enabled")]
    Enabled { recovery_codes: &'a [String] },
}

pub async fn run(
    context: &CommandContext,
    command: Option<&SecondFactorCommand>,
) -> Result<(), Trouble> {
    match command {
        None | Some(SecondFactorCommand::Status) => show_status(context).await,
        Some(SecondFactorCommand::Enable(from)) => enable(context, from).await,
        Some(SecondFactorCommand::Disable(from)) => disable(context, from).await,
    }
}

async fn show_status(context: &CommandContext) -> Result<(), Trouble> {
    let status = context.connect(Answers::Anywhere).await?.login_status().await?;
    let left = status.recovery_codes_left;
    let object = FactorObject::Status {
        enabled: status.has_second_factor,
        required: status.requires_second_factor,
        recovery_codes_left: left,
    };
    context.out.print(&object, |_| match unavailable(&status) {
        Some(reason) => reason.to_owned(),
        None if status.has_second_factor => {
            format!("your second factor is on; recovery codes left: {left}")
        }
        None => "you have no second factor; to set one up: chatty second-factor enable".to_owned(),
    })
}

/// Why the account can't have a second factor, if so.
const fn unavailable(status: &LoginStatus) -> Option<&'static str> {
    match (status.has_password, status.is_linked) {
        (true, _) => None,
        (false, true) => {
            Some("you log in with single sign-on, so your provider manages your second factor")
        }
        (false, false) => Some("a second factor needs a password; set one with `chatty register`"),
    }
}

/// The status of the stored account, or `None` if it is locked out until it has a second factor. The session is closed
/// again, because the change that follows would end it.
async fn load_status(context: &CommandContext) -> Result<Option<LoginStatus>, Trouble> {
    let options = context.args.options(Answers::Anywhere, TIMEOUT)?;
    let (chat, events) = waiting::start(&context.cluster, options).await?;
    tokio::spawn(log_events(events));
    match chat.attached().await {
        Err(_) if chat.end_reason() == Some(ErrorReason::SecondFactorRequired) => return Ok(None),
        attached => attached?,
    }

    let status = chat.login_status().await?;
    chat.leave_cluster().await;
    unavailable(&status).map_or(Ok(Some(status)), |reason| Err(Trouble::Say(reason.into())))
}

async fn enable(context: &CommandContext, from: &CredentialsFrom) -> Result<(), Trouble> {
    let nick = login::selected_nick(context);
    let name = load_status(context).await?.map_or_else(|| nick.clone(), |status| status.name);
    let credentials = from.read(&name)?;

    // Check the password before the user adds a key to their app.
    let password_only = Credentials::new(&name, credentials.password.clone());
    let is_replacing = match login::attempt(context, &nick, &password_only).await {
        Err(failed) if failed.reason == Some(ErrorReason::CodeRequired) => true,
        Err(failed) if failed.reason != Some(ErrorReason::SecondFactorRequired) => {
            return Err(failed.into());
        }
        _ => false,
    };
    enrol(context, &nick, credentials, is_replacing).await.map(drop)
}

/// Leads the user through setting up a second factor, and logs in with it. Returns the account's current name.
pub async fn enrol(
    context: &CommandContext,
    nick: &str,
    mut credentials: Credentials,
    is_replacing: bool,
) -> Result<String, Trouble> {
    let setup = new_second_factor()?;
    if is_replacing {
        printer::note(
            "This replaces your second factor. Keep the old entry in your app until it is done.",
        );
    }

    show_key(context, &setup, &credentials.name)?;
    let called = loop {
        if is_replacing && credentials.code.is_none() {
            credentials.code =
                Some(login::ask_for_code("code of your old second factor, or a recovery code")?);
        }

        credentials.change =
            Some(LoginChange::Enrol { setup: setup.clone(), code: read_first_code()? });
        match login::attempt(context, nick, &credentials).await {
            Ok(called) => break called,
            Err(failed) => failed.allow_retry()?,
        }
        credentials.code = None;
    };

    printer::note("Your second factor is on, and your other devices are logged out.");
    printer::note(
        "If you had scheduled messages, schedule them again; `chatty scheduled` lists them.",
    );
    printer::note(
        "Save these recovery codes now. Each works once, in place of a code from the app:",
    );

    let codes = setup.recovery_codes();
    context.out.print(&FactorObject::Enabled { recovery_codes: &codes }, |_| codes.join("\n"))?;
    Ok(called)
}

fn show_key(context: &CommandContext, setup: &FactorSetup, name: &str) -> Result<(), Trouble> {
    let key = &setup.key();
    let uri = &setup.uri("chatty", name);
    match qr_code::render(uri).filter(|_| io::stderr().is_terminal()) {
        Some(image) => writeln!(
            io::stderr(),
            "{image}Scan this with your authenticator app, or enter this key:"
        )?,
        None => printer::note("Enter this key in your authenticator app:"),
    }
    context.out.print(&FactorObject::Key { key, uri }, |_| key.to_owned())
}

fn read_first_code() -> Result<Secret, Trouble> {
    let advice = if io::stdin().is_terminal() {
        write!(io::stderr(), "code that the app shows for this key: ")?;
        ""
    } else {
        "; use --password-file, and write the key's code to standard input"
    };
    let mut line = String::new();
    io::stdin().lock().take(CODE_BYTES_MAX).read_line(&mut line)?;

    match line.trim() {
        "" => Err(Trouble::Say(format!("no code was entered, so nothing was changed{advice}"))),
        code => Ok(Secret::new(code)),
    }
}

async fn disable(context: &CommandContext, from: &CredentialsFrom) -> Result<(), Trouble> {
    let status = load_status(context).await?.filter(|status| status.has_second_factor);
    let status = status.ok_or_else(|| Trouble::Say("you have no second factor".into()))?;
    if status.requires_second_factor {
        return Err(Trouble::Say(
            "this chat requires a second factor; to replace yours: chatty second-factor enable"
                .into(),
        ));
    }

    let mut credentials = from.read(&status.name)?;
    credentials.change = Some(LoginChange::RemoveFactor);
    login::with_password(context, &login::selected_nick(context), credentials).await?;
    printer::note(
        "If you had scheduled messages, schedule them again; `chatty scheduled` lists them.",
    );
    let object = DoneObject { kind: "second-factor-disabled", ..Default::default() };
    context.out.print(&object, |_| {
        "your second factor is off; your other devices must log in again".to_owned()
    })
}
