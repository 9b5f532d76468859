//! The server's side of `chatty-server email`, which sets up, tests or turns off the cluster's
//! connection to an SMTP server.
//!
//! The connection is described by a few cluster settings, which are replicated to all servers.
//! `setup` replaces all of them, after trying the new values. `off` removes all of them. `test`
//! changes none, and sends an email with the stored values.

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
const SMTP_SETTINGS: [Setting; 6] =
    [EMAIL_SECURITY, EMAIL_FROM, EMAIL_USER, EMAIL_PASSWORD, EMAIL_CA, EMAIL_HOST];

/// Executes a command, and returns its final reply.
pub(super) async fn execute(
    command: EmailCommand,
    context: &OperatorContext,
) -> Result<String, String> {
    let request = context.inbox.request(|replica, _| {
        (replica.settings().stored.clone(), replica.web_address().map(str::to_owned))
    });
    let (old, web_address) = request.await.ok_or(STOPPING)?;

    // `new` starts empty, so every SMTP setting that the command doesn't set is removed.
    let mut new = SettingValues::default();
    // The lines of the final reply.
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

            // The password is stored encrypted, with the key that signs the cluster's tokens.
            let token_key = &context.mailer.token_key;
            let encrypted = password.map(|password| EMAIL_PASSWORD.encrypt(token_key, &password));
            new.set(EMAIL_PASSWORD, encrypted);

            // Try the new settings. Without a message, `send` only checks the connection, the login
            // and the sender. If the operator forces the setup, a failure is only a warning.
            let refusal = |error: SmtpError| format!("{error}\nNothing was changed.");
            let smtp = Smtp::read(&new, token_key).map_err(refusal)?;
            match smtp.send(None).await {
                Ok(()) => {}
                Err(error) if is_forced => notes.push(format!("warning: {error}")),
                Err(error) => return Err(refusal(error)),
            }

            notes.push(format!(
                "Saved for all servers. Links in emails lead to {web_address}.\n\
                 Try it with `chatty-server email test ADDRESS`."
            ));
        }
    }

    let differences = SMTP_SETTINGS
        .into_iter()
        .filter(|setting| new.get(*setting) != old.get(*setting))
        .map(|setting| (setting, new.get(setting).map(str::to_owned)))
        .collect();
    let replication_warning = store(differences, context).await?;
    notes.extend(replication_warning);
    Ok(notes.join("\n"))
}

/// Sends a test email with the stored settings. If that works, the monitor stops reporting the last
/// failure. Sending also resumes at once, if it was paused because the SMTP server had refused the
/// account.
async fn send_test(
    to: String,
    settings: &SettingValues,
    context: &OperatorContext,
) -> Result<String, String> {
    if !to.contains('@') {
        return Err(format!("{to:?} is not an email address"));
    }

    let message_id = random::bits128().map_err(|error| error.to_string())?;
    let attempt = async {
        let smtp = Smtp::read(settings, &context.mailer.token_key)?;
        let message = test_message(&smtp.from, &to, message_id)?;
        smtp.send(Some(&message)).await
    };
    attempt.await.map_err(|error| error.to_string())?;

    context.mailer.last_failure.clear();
    context.inbox.request(|replica, _| replica.resume_email()).await;
    Ok(format!("The SMTP server accepted an email to {to}."))
}
