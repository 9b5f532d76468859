//! `chatty-server email`: sets up, tests or switches off the sending of email through an SMTP
//! server.
//!
//! This file only turns the arguments into a request, a `control::EmailCommand`. A running server
//! on this machine executes the request, and saves the settings for the whole cluster.

use std::path::PathBuf;

use chatty_core::node::setting_table::{
    EMAIL_CA, EMAIL_FROM, EMAIL_HOST, EMAIL_SECURITY, EMAIL_USER,
};
use chatty_services::control::{self, SettingChange};
use chatty_services::system::console::print_out;
use clap::{Args, Subcommand};

use super::locate::AnyServer;
use super::sso_setup::{read_certificates, read_if_given, read_secret};
use crate::cluster::Outcome;

#[derive(Debug, Subcommand)]
pub(super) enum EmailCommand {
    /// Check an SMTP server's settings, and save them for all servers. They replace the earlier ones.
    Setup {
        #[command(flatten)]
        options: SetupOptions,
        #[command(flatten)]
        server: AnyServer,
    },
    /// Send an email from this server. The exit code is 1 if that fails.
    Test {
        /// The recipient.
        address: String,
        #[command(flatten)]
        server: AnyServer,
    },
    /// Stop sending email, and remove the SMTP server's settings.
    Off {
        #[command(flatten)]
        server: AnyServer,
    },
}

#[derive(Debug, Args)]
pub(super) struct SetupOptions {
    /// The SMTP server. The default port is 587, 465 with tls, or 25 with none.
    #[arg(long, value_name = "HOST[:PORT]")]
    host: String,
    /// The sender's address.
    #[arg(long, value_name = "ADDRESS")]
    from: String,
    /// The user name, if the SMTP server needs a login.
    #[arg(long, requires = "password_file")]
    user: Option<String>,
    /// A file with the password, or - for standard input.
    #[arg(long, value_name = "FILE", requires = "user")]
    password_file: Option<PathBuf>,
    /// The encryption. none is for a relay on a private network [default: starttls, or tls on port 465].
    #[arg(long, value_parser = ["starttls", "tls", "none"])]
    security: Option<String>,
    /// A PEM file with the root certificate of the SMTP server's private certificate authority.
    #[arg(long, value_name = "FILE")]
    ca_file: Option<PathBuf>,
    /// Save the settings even if the check fails.
    #[arg(long)]
    force: bool,
}

pub(super) fn run(command: EmailCommand) -> Outcome {
    let (server, request) = match command {
        EmailCommand::Setup { options, server } => (server, options.into_request()?),
        EmailCommand::Test { address, server } => {
            (server, control::EmailCommand::Test { to: address })
        }
        EmailCommand::Off { server } => (server, control::EmailCommand::Off),
    };
    Ok(print_out(control::email(&server.first_running()?, request)?)?)
}

impl SetupOptions {
    /// Builds the request, and reads the files that the options name. An option that was left out
    /// unsets its setting.
    fn into_request(self) -> Outcome<control::EmailCommand> {
        let values = [
            (EMAIL_HOST, Some(self.host)),
            (EMAIL_FROM, Some(self.from)),
            (EMAIL_USER, self.user),
            (EMAIL_SECURITY, self.security),
            (EMAIL_CA, read_if_given(self.ca_file, read_certificates)?),
        ];

        let changes =
            values.map(|(setting, value)| SettingChange { key: setting.key.into(), value });
        let password = read_if_given(self.password_file, |file| read_secret(file, "password"))?;
        Ok(control::EmailCommand::Setup {
            changes: changes.into(),
            password,
            is_forced: self.force,
        })
    }
}
