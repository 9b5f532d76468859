//! The server's side of `chatty-server sso`.

use chatty_core::node::setting_table::{ALL, SSO_CLIENT_SECRET, SSO_ISSUER, Setting};
use tokio::io::AsyncWrite;

use super::OperatorContext;
use super::settings::{ISSUER_WARNING, store};
use crate::control::{Reply, SettingChange, SsoSetup};

/// Checks the settings with a setup's changes, if there is one, and stores those. Returns the final reply.
pub(super) async fn execute(
    setup: Option<SsoSetup>,
    context: &OperatorContext,
    caller: &mut (impl AsyncWrite + Unpin),
) -> Result<String, String> {
    let sso = context.web.single_sign_on();
    let redirects: String =
        sso.redirects().iter().map(|redirect| format!("\n  {}", redirect.as_str())).collect();
    let note =
        Reply::Progress(format!("Redirect addresses to register at the provider:{redirects}"));
    note.send(caller).await.map_err(|error| error.to_string())?;
    let old = sso.values();
    let Some(setup) = setup else {
        let report = sso.check(&old).await.map_err(|error| error.message)?;
        return sso.check_last_login().await.map(|()| report).map_err(|error| error.message);
    };

    let mut new = old.clone();
    for SettingChange { key, value } in setup.changes {
        let setting = Setting::named(&key)?;
        new.set(setting, value.map(|value| setting.parse(&value)).transpose()?);
    }
    if new.get(SSO_ISSUER) != old.get(SSO_ISSUER) {
        if old.get(SSO_ISSUER).is_some() && !setup.is_forced {
            return Err(format!("{ISSUER_WARNING} Add --force to go on; nothing was changed"));
        }
        // One provider's secret is not sent to another.
        new.set(SSO_CLIENT_SECRET, None);
    }
    if let Some(secret) = &setup.secret {
        new.set(SSO_CLIENT_SECRET, Some(sso.encrypt_secret(secret)));
    }
    let mut notes = vec![match sso.check(&new).await {
        Ok(report) => report,
        Err(error) if setup.is_forced => format!("warning: {error}"),
        Err(error) => return Err(format!("{error}\nNothing was changed.")),
    }];
    let changed = ALL.iter().filter(|setting| new.get(**setting) != old.get(**setting));
    let changes = changed.map(|setting| (*setting, new.get(*setting).map(str::to_owned))).collect();
    notes.extend(store(changes, context).await?);
    notes.push("Saved for all servers. Log in to the web app to test it.".into());
    Ok(notes.join("\n"))
}
