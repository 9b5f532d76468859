//! Offers to log in when a user at a terminal is about to get a new account under a name that is taken. Scripts are
//! never asked: they get an account with a suffix.

use chatty_client::chat::accounts::{Secret, taken_name};
use chatty_client::chat::logins::Credentials;

use crate::Trouble;
use crate::args::Answers;
use crate::commands::login::with_password;
use crate::commands::password_input::PasswordSource;
use crate::commands::run::{CommandContext, TIMEOUT};
use crate::output::printer;

/// Returns once the user has logged in or has chosen a new account. `link` is the invitation they came with, if any.
pub async fn offer_login(context: &CommandContext, link: Option<&Secret>) -> Result<(), Trouble> {
    let options = context.args.options(Answers::Anywhere, TIMEOUT)?;
    let Some(name) = taken_name(&context.cluster, &options, link).await else { return Ok(()) };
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
            Err(Trouble::Silent) => return Err(Trouble::Silent),
            // The line was empty.
            Err(_) => return Ok(()),
        };
        match with_password(context, &name, Credentials::new(&name, password)).await {
            Err(Trouble::Say(reason)) => printer::print_error(&reason),
            result => return result.map(drop),
        }
    }
}
