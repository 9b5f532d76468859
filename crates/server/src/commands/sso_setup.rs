//! `chatty-server sso`: sets up and tests single sign-on with an OpenID Connect provider.
//!
//! This file only turns the arguments into changes of cluster settings. A running server on this
//! machine tests them against the provider, and saves them for the whole cluster.
//!
//! The `email` and `config` commands also use this file's functions that read secrets and
//! certificates.

use std::fs::File;
use std::io::{self, BufRead as _, BufReader, IsTerminal as _, Read};
use std::path::{Path, PathBuf};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use chatty_core::node::setting_table::{
    SSO_ADMIN_GROUP, SSO_CA, SSO_CLIENT_ID, SSO_DOMAINS, SSO_EVERYONE, SSO_GROUPS,
    SSO_GROUPS_CLAIM, SSO_ISSUER, SSO_NAME,
};
use chatty_core::types::secret::Secret;
use chatty_core::types::setting_kind::public_name;
use chatty_services::control::{self, SettingChange, SsoSetup};
use chatty_services::system::console::{print_err, print_out};
use clap::{Args, Subcommand};
use rustls::RootCertStore;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;

use super::locate::AnyServer;
use crate::cluster::Outcome;

const SECRET_BYTES_MAX: usize = 1024;

#[derive(Debug, Subcommand)]
pub(super) enum SsoCommand {
    /// Check a provider's settings, and save them for all servers.
    ///
    /// The first time, give --issuer, --client-id and --secret-file, and say who is admitted with --group, --domain or
    /// --everyone. Later, give only what changes. Any of the last three replaces all of them.
    Setup {
        #[command(flatten)]
        options: SetupOptions,
        #[command(flatten)]
        server: AnyServer,
    },
    /// Print the redirect addresses, and test the settings from this server. The exit code is 1 if something is wrong.
    Check {
        #[command(flatten)]
        server: AnyServer,
    },
}

#[derive(Debug, Args)]
pub(super) struct SetupOptions {
    /// The provider's issuer, such as `https://id.example.org/realms/main`.
    #[arg(long, value_name = "URL")]
    issuer: Option<String>,
    /// The ID of this chat at the provider.
    #[arg(long, value_name = "ID")]
    client_id: Option<String>,
    /// A file with the client secret, or - for standard input.
    #[arg(long, value_name = "FILE")]
    secret_file: Option<PathBuf>,
    /// Admit the members of this group. Can be repeated.
    #[arg(long)]
    group: Vec<String>,
    /// Admit users with a verified email address at this domain. Can be repeated.
    #[arg(long, value_parser = public_name)]
    domain: Vec<String>,
    /// Admit everyone whom the provider lets through.
    #[arg(long, conflicts_with_all = ["group", "domain"])]
    everyone: bool,
    /// Make the admitted members of this group administrators.
    #[arg(long, value_name = "GROUP")]
    admin_group: Option<String>,
    /// The claim that lists a user's groups [default: groups].
    #[arg(long, value_name = "CLAIM")]
    groups_claim: Option<String>,
    /// The provider's name on the login button [default: SSO].
    #[arg(long)]
    name: Option<String>,
    /// A PEM file with the root certificate of the provider's private certificate authority, or its self-signed one.
    #[arg(long, value_name = "FILE")]
    ca_file: Option<PathBuf>,
    /// Save the settings even if the check fails or the issuer changes.
    #[arg(long)]
    force: bool,
}

pub(super) fn run(command: SsoCommand) -> Outcome {
    let (config, setup) = match command {
        SsoCommand::Setup { options, server } => {
            (server.first_running()?, Some(options.into_request()?))
        }
        SsoCommand::Check { server } => (server.first_running()?, None),
    };

    // Without a setup, the server only tests its current settings.
    let response = control::sso(&config, setup, |progress| {
        // The command continues if progress cannot be printed.
        let _ = print_out(progress);
    })?;
    Ok(print_out(response)?)
}

impl SetupOptions {
    /// Builds the request, and reads the files that the options name. An option that was left out
    /// keeps its current value, except for the rules on who is admitted.
    fn into_request(self) -> Outcome<SsoSetup> {
        let mut values = vec![
            (SSO_ISSUER, self.issuer),
            (SSO_CLIENT_ID, self.client_id),
            (SSO_ADMIN_GROUP, self.admin_group),
            (SSO_GROUPS_CLAIM, self.groups_claim),
            (SSO_NAME, self.name),
            (SSO_CA, read_if_given(self.ca_file, read_certificates)?),
        ];
        values.retain(|(_, value)| value.is_some());

        // If any admission rule is given, all three are sent, which unsets the others.
        let admission = [
            (SSO_GROUPS, comma_list(&self.group)),
            (SSO_DOMAINS, comma_list(&self.domain)),
            (SSO_EVERYONE, self.everyone.then(|| "yes".into())),
        ];
        if admission.iter().any(|(_, value)| value.is_some()) {
            values.extend(admission);
        }

        let changes = values
            .into_iter()
            .map(|(setting, value)| SettingChange { key: setting.key.into(), value });
        let secret = read_if_given(self.secret_file, |file| read_secret(file, "client secret"))?;
        Ok(SsoSetup { changes: changes.collect(), secret, is_forced: self.force })
    }
}

/// Joins the items with commas, and escapes their own commas. Returns `None` if there are no items.
fn comma_list(items: &[String]) -> Option<String> {
    if items.is_empty() {
        return None;
    }
    let escaped: Vec<_> = items.iter().map(|item| item.replace(',', "\\,")).collect();
    Some(escaped.join(","))
}

/// Calls `read` on the file that an option names, or returns `None` if the option was not given.
/// Errors start with the file's path.
pub(super) fn read_if_given<T>(
    file: Option<PathBuf>,
    read: fn(&Path) -> Outcome<T>,
) -> Outcome<Option<T>> {
    let Some(path) = file else { return Ok(None) };
    let contents = read(&path).map_err(|error| format!("{}: {error}", path.display()))?;
    Ok(Some(contents))
}

/// Reads the first line of a file, or of standard input if `file` is `-`. `what` names the secret
/// in the prompt and in errors.
pub(super) fn read_secret(file: &Path, what: &str) -> Outcome<Secret> {
    let is_stdin = file == Path::new("-");
    if is_stdin && io::stdin().is_terminal() {
        print_err(format!("Paste the {what}, and press Enter:"));
    }

    let input: Box<dyn Read> =
        if is_stdin { Box::new(io::stdin()) } else { Box::new(File::open(file)?) };

    // Read one byte more than the limit, so that a longer secret is refused instead of cut short.
    let mut line = String::new();
    BufReader::new(input.take(SECRET_BYTES_MAX as u64 + 1)).read_line(&mut line)?;
    let secret = line.trim();
    if secret.is_empty() || secret.len() > SECRET_BYTES_MAX {
        return Err(format!(
            "its first line must be the {what}, of at most {SECRET_BYTES_MAX} bytes"
        )
        .into());
    }
    Ok(Secret::new(secret))
}

/// Reads a PEM file's root certificates as the value of a setting: in Base64, separated by commas.
pub(super) fn read_certificates(file: &Path) -> Outcome<String> {
    let mut encoded: Vec<String> = Vec::new();
    for certificate in CertificateDer::pem_file_iter(file)? {
        let certificate = certificate?;
        encoded.push(STANDARD.encode(&certificate));
        // This only checks that the certificate is usable as a root.
        RootCertStore::empty().add(certificate)?;
    }

    // All settings for certificates have the same kind as `SSO_CA`, so this check suits every
    // caller.
    let value = SSO_CA.kind.normalize(&encoded.join(","));
    Ok(value.ok_or("it must hold one or two root certificates in PEM format")?)
}
