//! NickServ and ChanServ. On other IRC networks, these *services* are bots that manage accounts and
//! channels. IRC users address them by habit, so the gateway imitates their common commands.
//!
//! A user sends a service a private message, such as `/msg NickServ INFO ann`, or uses the IRC
//! commands `NICKSERV` and `CHANSERV`. The gateway answers such a message itself, and never stores
//! it. Each service's handler returns the text of its answer, which reaches the user as notices
//! from the service. So does the text of an error. An unknown command is answered with the
//! service's help.

use chatty_protocol::features::account::certificate::{AddCertificate, DEVICE_PREFIX, Fingerprint};
use chatty_protocol::features::account::devices::{DeviceList, ListDevices, RevokeDevice};
use chatty_protocol::features::account::password::ChangePassword;
use chatty_protocol::features::members::lookup::FindUsers;
use chatty_protocol::features::room::modes::{RoomMode, SetRoomMode};
use chatty_protocol::types::secret::Secret;

use super::accounts::LoginMethod;
use crate::client::timestamp;
use crate::connection::Connection;
use crate::error::{Error, Outcome};
use crate::host::Host;
use crate::line::{Line, Message};
use crate::names::{self, CHANSERV, NICKSERV};

const NICKSERV_HELP: &str = "\
REGISTER <password>: creates an account with your current nick
IDENTIFY [account] <password>: logs in; with a second factor or single sign-on, use an app password
SET PASSWORD <old> <new>: changes your password, and logs out your other devices
CERT ADD|DEL [fingerprint], CERT LIST: manages the certificates that log you in with SASL EXTERNAL
INFO [nick]: shows whether a nick is registered
GHOST <nick>: explains how to get your nick back";

const CHANSERV_HELP: &str = "\
OP <channel> <nick>: makes a member a moderator
DEOP <channel> <nick>: takes that role away
INFO <channel>: describes a channel
Channels need no registration. Their modes and moderators are kept.";

impl<H: Host> Connection<H> {
    pub(super) async fn nickserv(&mut self, line: &Line) -> Outcome {
        self.service_message(NICKSERV, &line.params.join(" ")).await.map(drop)
    }

    pub(super) async fn chanserv(&mut self, line: &Line) -> Outcome {
        self.service_message(CHANSERV, &line.params.join(" ")).await.map(drop)
    }

    /// Answers a message if `target` is a service. Returns `false`, and does nothing, if it is not.
    pub(crate) async fn service_message(&mut self, target: &str, text: &str) -> Outcome<bool> {
        let Some(service) = names::service(target) else { return Ok(false) };

        // Like an IRC command, a service's command waits until earlier ones have taken effect, and
        // is answered only once its own effects are delivered.
        self.synchronize().await?;

        let (command, rest) = text.trim().split_once(' ').unwrap_or((text.trim(), ""));
        let command = command.to_ascii_uppercase();
        let args: Vec<_> = rest.split_whitespace().collect();
        let outcome = match service {
            NICKSERV => Box::pin(self.handle_nickserv(&command, &args)).await,
            _ => Box::pin(self.handle_chanserv(&command, &args)).await,
        };

        let answer = match outcome {
            Ok(text) | Err(Error::Fail(_, text) | Error::Numeric(_, _, text)) => text,
            Err(Error::Rejected(rejection)) => rejection.reason,
            Err(closing) => return Err(closing),
        };
        self.synchronize().await?;

        let source = format!("{service}!{service}@{}", self.client.settings.server_name);
        for answer_line in answer.lines() {
            let notice =
                Message::new(&source, "NOTICE").param(self.client.nick()).text(answer_line);
            self.client.out.reply(&notice);
        }
        Ok(true)
    }

    /// Runs a NickServ command, whose name is in upper case, and returns the answer.
    async fn handle_nickserv(&mut self, command: &str, args: &[&str]) -> Outcome<String> {
        let own_nick = self.client.nick();
        Ok(match (command, args) {
            // Other networks take an email address after the password. It is accepted and ignored.
            // Any other second argument gets the help.
            ("REGISTER", [password] | [password, _])
                if args.get(1).is_none_or(|email| email.contains('@')) =>
            {
                self.create_account(&own_nick, password).await?;
                format!(
                    "{own_nick} is now registered. Set up SASL in your client to log in from now on."
                )
            }
            ("IDENTIFY", [_, ..]) if self.client.login.is_some() => {
                "You are already logged in.".into()
            }
            ("IDENTIFY", [password]) => {
                // If the nick that the client first asked for was taken, that is probably the
                // user's account, and their current nick is only a fallback.
                let account = self.registration.taken_nick.clone().unwrap_or(own_nick);
                self.identify(&account, password).await?
            }
            ("IDENTIFY", [account, password_words @ ..]) => {
                self.identify(account, &password_words.join(" ")).await?
            }
            ("SET", [setting, old, new]) if setting.eq_ignore_ascii_case("PASSWORD") => {
                self.change(&ChangePassword { old: Secret::new(*old), new: Secret::new(*new) })
                    .await?;
                "Your password was changed. Update it in your client's settings.".into()
            }
            ("CERT", [action, rest @ ..]) => {
                self.manage_certificates(action, rest.first().copied()).await?
            }
            ("INFO", [] | [_]) => {
                let nick = args.first().copied().unwrap_or(&own_nick);
                match self.find_nick(nick).await?.and_then(|found| found.user.login) {
                    Some(login) => {
                        format!("{nick} belongs to the account {}.", names::nick(&login))
                    }
                    None => format!("{nick} is not registered."),
                }
            }
            // On other networks, these disconnect a *ghost*: a dead connection that holds the nick.
            ("GHOST" | "REGAIN" | "RECOVER", [_, ..]) => {
                "A registered nick has no ghosts, because all of its connections share it. \
                 To get yours, use IDENTIFY <account> <password>."
                    .into()
            }
            _ => NICKSERV_HELP.into(),
        })
    }

    /// Logs in with a password for NickServ's `IDENTIFY`, and returns the answer.
    async fn identify(&mut self, account: &str, password: &str) -> Outcome<String> {
        match self.log_in(account, password).await {
            Ok(credentials) => {
                self.complete_login(credentials, LoginMethod::Other).await?;
                Ok("You are now logged in.".into())
            }
            Err(rejection) => {
                Ok(format!("{}. Use IDENTIFY <account> <password>.", rejection.reason))
            }
        }
    }

    /// Runs NickServ's `CERT`, and returns the answer. Any action but `ADD` and `DEL` lists the
    /// account's certificates. Without a fingerprint, the connection's own certificate is meant.
    ///
    /// The server stores each certificate as one of the account's devices.
    async fn manage_certificates(
        &mut self,
        action: &str,
        fingerprint: Option<&str>,
    ) -> Outcome<String> {
        let certificate = match fingerprint {
            Some(text) => Fingerprint::parse(text),
            None => self.host.certificate(),
        };

        Ok(match (action.to_ascii_uppercase().as_str(), certificate) {
            ("ADD", Some(certificate)) => {
                self.change(&AddCertificate(certificate)).await?;
                "The certificate was added. It works until you change your password.".into()
            }
            ("DEL", Some(certificate)) => {
                self.change(&RevokeDevice { device: certificate.device() }).await?;
                "The certificate was revoked.".into()
            }
            ("ADD" | "DEL", None) => {
                "Give a SHA-256 fingerprint, or connect with the certificate.".into()
            }
            _ => {
                let DeviceList { devices } = self.query(&ListDevices {}).await?;
                // A certificate's device is named by a prefix and its fingerprint.
                let fingerprints: Vec<_> = devices
                    .iter()
                    .filter_map(|device| device.name.strip_prefix(DEVICE_PREFIX))
                    .collect();
                format!("Certificates: {}\n{}", fingerprints.len(), fingerprints.join("\n"))
            }
        })
    }

    /// Runs a ChanServ command, whose name is in upper case, and returns the answer.
    async fn handle_chanserv(&mut self, command: &str, args: &[&str]) -> Outcome<String> {
        Ok(match (command, args) {
            ("OP" | "DEOP", [channel] | [channel, _]) => {
                // Without a nick, the command applies to the client's own user.
                let name = match args.get(1) {
                    Some(nick) => names::unescape(nick),
                    None => self.client.name.clone(),
                };
                let is_moderator = command == "OP";
                let mode = RoomMode::Moderator(name, is_moderator);
                self.change(&SetRoomMode { room: self.client.room_reference(channel)?, mode })
                    .await?;
                "Done.".into()
            }
            ("INFO", [channel]) => {
                let modes = self.room_modes(channel).await?;
                let members = self.find_users(FindUsers::InRoom(modes.name.clone())).await?;
                // Each member is listed with only this room, and their privileges in it.
                let moderators = members.iter().filter(|member| {
                    member.rooms.iter().any(|(_, privileges)| privileges.moderator)
                });
                let nicks: Vec<_> =
                    moderators.map(|moderator| names::nick(&moderator.user.nick)).collect();
                let channel = names::channel(&modes.name);
                let created = timestamp(modes.created_ms);
                format!("{channel} was created at {created}.\nModerators: {}", nicks.join(" "))
            }
            _ => CHANSERV_HELP.into(),
        })
    }
}
