//! The server's side of `chatty-server sso`, which checks or sets up single sign-on.
//!
//! Users log in at an OpenID Connect *provider*, which the setting for the *issuer* identifies. The
//! cluster is registered there as a client, with a *client secret* and with the addresses to which
//! a login redirects. All settings are replicated to every server.

use chatty_core::node::setting_table::{ALL, SSO_CLIENT_SECRET, SSO_ISSUER, Setting};
use tokio::io::AsyncWrite;

use super::OperatorContext;
use super::settings::{ISSUER_WARNING, store};
use crate::control::{Reply, SettingChange, SsoSetup};

/// Checks the stored settings if `setup` is `None`, and otherwise changes them. In both cases it
/// first sends the redirect addresses to `caller`. Returns the final reply.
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
        // The last real login may also have shown that the provider rejects the settings.
        sso.check_last_login().await.map_err(|error| error.message)?;
        return Ok(report);
    };

    // Work out the new settings.
    let mut new = old.clone();
    for SettingChange { key, value } in setup.changes {
        let setting = Setting::named(&key)?;
        let parsed = value.map(|value| setting.parse(&value)).transpose()?;
        new.set(setting, parsed);
    }
    if new.get(SSO_ISSUER) != old.get(SSO_ISSUER) {
        if old.get(SSO_ISSUER).is_some() && !setup.is_forced {
            return Err(format!("{ISSUER_WARNING} Add --force to go on; nothing was changed"));
        }
        // The old provider's secret must not be sent to the new provider.
        new.set(SSO_CLIENT_SECRET, None);
    }
    if let Some(secret) = &setup.secret {
        new.set(SSO_CLIENT_SECRET, Some(sso.encrypt_secret(secret)));
    }

    // Try them against the provider. If the operator forces the setup, a failure is only a warning.
    let report = match sso.check(&new).await {
        Ok(report) => report,
        Err(error) if setup.is_forced => format!("warning: {error}"),
        Err(error) => return Err(format!("{error}\nNothing was changed.")),
    };

    // Store those that differ. `ALL` lists every cluster setting.
    let differences = ALL
        .iter()
        .filter(|setting| new.get(**setting) != old.get(**setting))
        .map(|setting| (*setting, new.get(*setting).map(str::to_owned)))
        .collect();
    let replication_warning = store(differences, context).await?;

    let mut notes = vec![report];
    notes.extend(replication_warning);
    notes.push("Saved for all servers. Log in to the web app to test it.".into());
    Ok(notes.join("\n"))
}
