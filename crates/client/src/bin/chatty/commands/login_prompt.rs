//! Offers to log in when a user is about to get a new account under a name that is taken. The name
//! may be their own, from another computer.
//!
//! `main` calls this before interactive chat, `accept` and `own`, and only at a terminal. A script
//! is never asked. Like a user who declines, it gets a new account whose name has a suffix.

use chatty_client::chat::accounts::{Secret, taken_name};
use chatty_client::chat::logins::Credentials;

use crate::Trouble;
use crate::args::Answers;
use crate::commands::login::with_password;
use crate::commands::password_input::PasswordSource;
use crate::commands::run::{CommandContext, TIMEOUT};
use crate::output::printer;

/// Asks for the password until the user has logged in or has chosen a new account. Does nothing if
/// their account is already stored on this computer, or if the name is free.
///
/// `link_secret` is the secret of the link that the user is redeeming, if any. Where guests are not
/// allowed, servers require it before they say whether a name is taken.
pub async fn offer_login(
    context: &CommandContext,
    link_secret: Option<&Secret>,
) -> Result<(), Trouble> {
    let options = context.args.options(Answers::Anywhere, TIMEOUT)?;
    let Some(name) = taken_name(&context.cluster, &options, link_secret).await else {
        return Ok(());
    };

    printer::note(&format!(
        "The name {name} is taken. If it is yours, enter your password to log in."
    ));
    printer::note(
        "If you forgot it, ask the owner for a reset link. For a new account, press Enter.",
    );
    printer::note("With single sign-on, press Ctrl-C and run `chatty login --approve`.");

    loop {
        let password = match PasswordSource::Prompt.next("password") {
            Ok(password) => password,
            // The user cancelled the prompt, for example with Ctrl-C.
            Err(Trouble::Silent) => return Err(Trouble::Silent),
            // The user entered no password, which chooses a new account.
            Err(_) => return Ok(()),
        };
        let credentials = Credentials::new(&name, password);
        match with_password(context, &name, credentials).await {
            Ok(_current_name) => return Ok(()),
            // Show the reason, such as a wrong password, and ask again.
            Err(Trouble::Say(reason)) => printer::print_error(&reason),
            Err(error) => return Err(error),
        }
    }
}
