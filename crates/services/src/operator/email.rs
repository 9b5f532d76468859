//! The server's side of `chatty-server email`, which sets up, tests or turns off the cluster's
//! connection to an SMTP server.

use chatty_core::node::setting_table::{
    EMAIL_CA, EMAIL_FROM, EMAIL_HOST, EMAIL_PASSWORD, EMAIL_SECURITY, EMAIL_USER, Setting,
    SettingValues,
};
use chatty_runtime::system::random;

use super::OperatorContext;
use super::settings::store;
use crate::control::{EmailCommand, SettingChange};
use crate::email::smtp::{Smtp, SmtpError};
use crate::email::test_message;
use crate::enrolment::changes::STOPPING;

/// The settings that `setup` and `off` replace, in the order in which they are stored. The host is
/// last, because it turns email on.
const CONNECTION: [Setting; 6] =
    [EMAIL_SECURITY, EMAIL_FROM, EMAIL_USER, EMAIL_PASSWORD, EMAIL_CA, EMAIL_HOST];

/// Executes a command, and returns its final reply.
pub(super) async fn execute(
    command: EmailCommand,
    context: &OperatorContext,
) -> Result<String, String> {
    let read = context.inbox.request(|replica, _| {
        (replica.settings().stored.clone(), replica.web_address().map(str::to_owned))
    });
    let (old, web_address) = read.await.ok_or(STOPPING)?;

    // Whatever the command doesn't set in `new` is removed.
    let mut new = SettingValues::default();
    let mut notes = Vec::new();
    match command {
        EmailCommand::Test { to } => return send_test(to, &old, context).await,
        EmailCommand::Off => notes.push("Email is off for all servers.".to_owned()),
        EmailCommand::Setup { changes, password, is_forced } => {
            let web_address =
                web_address.ok_or("emails link to the web app, which no server has")?;
            for SettingChange { key, value } in changes {
                let setting = Setting::named(&key)?;
                let parsed = value.map(|value| setting.parse(&value)).transpose()?;
                new.set(setting, parsed);
            }

            let token_key = &context.mailer.token_key;
            let encrypted = password.map(|password| EMAIL_PASSWORD.encrypt(token_key, &password));
            new.set(EMAIL_PASSWORD, encrypted);

            // Try the new settings without sending an email.
            let unchanged = |error: SmtpError| format!("{error}\nNothing was changed.");
            let smtp = Smtp::read(&new, token_key).map_err(unchanged)?;
            match smtp.send(None).await {
                Ok(()) => {}
                Err(error) if is_forced => notes.push(format!("warning: {error}")),
                Err(error) => return Err(unchanged(error)),
            }

            notes.push(format!(
                "Saved for all servers. Links in emails lead to {web_address}.\nTry it with `chatty-server email test ADDRESS`."
            ));
        }
    }

    let changed = CONNECTION.into_iter().filter(|setting| new.get(*setting) != old.get(*setting));
    let values = changed.map(|setting| (setting, new.get(setting).map(str::to_owned))).collect();
    let warning = store(values, context).await?;
    notes.extend(warning);
    Ok(notes.join("\n"))
}

/// Sends a test email with the stored settings. If that works, the last failure is forgotten and
/// sending resumes.
async fn send_test(
    to: String,
    settings: &SettingValues,
    context: &OperatorContext,
) -> Result<String, String> {
    if !to.contains('@') {
        return Err(format!("{to:?} is not an email address"));
    }

    let id = random::bits128().map_err(|error| error.to_string())?;
    let attempt = async {
        let smtp = Smtp::read(settings, &context.mailer.token_key)?;
        let message = test_message(&smtp.from, &to, id)?;
        smtp.send(Some(&message)).await
    };
    attempt.await.map_err(|error| error.to_string())?;

    context.mailer.last_failure.clear();
    context.inbox.request(|replica, _| replica.resume_email()).await;
    Ok(format!("The SMTP server accepted an email to {to}."))
}
