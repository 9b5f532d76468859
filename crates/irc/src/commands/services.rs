//! NickServ and ChanServ, which IRC users address by habit. Messages to them are never stored.

use chatty_protocol::features::account::certificate::{AddCertificate, DEVICE_PREFIX, Fingerprint};
use chatty_protocol::features::account::devices::{DeviceList, ListDevices, RevokeDevice};
use chatty_protocol::features::account::password::ChangePassword;
use chatty_protocol::features::members::lookup::FindUsers;
use chatty_protocol::features::room::modes::{RoomMode, SetRoomMode};
use chatty_protocol::types::secret::Secret;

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

    /// Answers a message if it is addressed to a service, and returns whether it was.
    pub(crate) async fn service_message(&mut self, target: &str, text: &str) -> Outcome<bool> {
        let Some(service) = names::service(target) else { return Ok(false) };
        self.synchronize().await?;
        let (command, rest) = text.trim().split_once(' ').unwrap_or((text.trim(), ""));
        let command = command.to_ascii_uppercase();
        let words: Vec<_> = rest.split_whitespace().collect();
        let answer = match service {
            NICKSERV => Box::pin(self.handle_nickserv(&command, &words)).await,
            _ => Box::pin(self.handle_chanserv(&command, &words)).await,
        };

        let answer = match answer {
            Ok(text) | Err(Error::Fail(_, text) | Error::Numeric(_, _, text)) => text,
            Err(Error::Rejected(rejection)) => rejection.reason,
            Err(closing) => return Err(closing),
        };
        self.synchronize().await?;

        let source = format!("{service}!{service}@{}", self.client.settings.server_name);
        for text in answer.lines() {
            let notice = Message::new(&source, "NOTICE").param(self.client.nick()).text(text);
            self.client.out.reply(&notice);
        }
        Ok(true)
    }

    async fn handle_nickserv(&mut self, command: &str, words: &[&str]) -> Outcome<String> {
        let nick = self.client.nick();
        Ok(match (command, words) {
            // Other networks take an email address after the password.
            ("REGISTER", [password] | [password, _])
                if words[1..].iter().all(|word| word.contains('@')) =>
            {
                self.create_account(&nick, password).await?;
                format!(
                    "{nick} is now registered. Set up SASL in your client to log in from now on."
                )
            }
            ("IDENTIFY", [_, ..]) if self.client.login.is_some() => {
                "You are already logged in.".into()
            }
            ("IDENTIFY", [password]) => {
                let account = self.registration.taken_nick.clone().unwrap_or(nick);
                self.identify(&account, password).await?
            }
            ("IDENTIFY", [account, password @ ..]) => {
                self.identify(account, &password.join(" ")).await?
            }
            ("SET", [what, old, new]) if what.eq_ignore_ascii_case("PASSWORD") => {
                self.change(&ChangePassword { old: Secret::new(*old), new: Secret::new(*new) })
                    .await?;
                "Your password was changed. Update it in your client's settings.".into()
            }
            ("CERT", [action, rest @ ..]) => {
                self.manage_certificates(action, rest.first().copied()).await?
            }
            ("INFO", [] | [_]) => {
                let nick = words.first().copied().unwrap_or(&nick);
                match self.find_nick(nick).await?.and_then(|found| found.user.login) {
                    Some(login) => {
                        format!("{nick} belongs to the account {}.", names::nick(&login))
                    }
                    None => format!("{nick} is not registered."),
                }
            }
            ("GHOST" | "REGAIN" | "RECOVER", [_, ..]) => {
                "A registered nick has no ghosts, because all of its connections share it. \
                 To get yours, use IDENTIFY <account> <password>."
                    .into()
            }
            _ => NICKSERV_HELP.into(),
        })
    }

    async fn identify(&mut self, account: &str, password: &str) -> Outcome<String> {
        match self.log_in(account, password).await {
            Ok(credentials) => {
                self.adopt(credentials, false).await.map(|()| "You are now logged in.".into())
            }
            Err(rejection) => {
                Ok(format!("{}. Use IDENTIFY <account> <password>.", rejection.reason))
            }
        }
    }

    async fn manage_certificates(&mut self, action: &str, given: Option<&str>) -> Outcome<String> {
        let certificate = given.map_or_else(|| self.host.certificate(), Fingerprint::parse);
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
                let listed: Vec<_> = devices
                    .iter()
                    .filter_map(|device| device.name.strip_prefix(DEVICE_PREFIX))
                    .collect();
                format!("Certificates: {}\n{}", listed.len(), listed.join("\n"))
            }
        })
    }

    async fn handle_chanserv(&mut self, command: &str, words: &[&str]) -> Outcome<String> {
        Ok(match (command, words) {
            ("OP" | "DEOP", [channel] | [channel, _]) => {
                let nick = words
                    .get(1)
                    .map_or_else(|| self.client.name.clone(), |word| names::unescape(word));
                let mode = RoomMode::Moderator(nick, command == "OP");
                self.change(&SetRoomMode { room: self.client.room_reference(channel)?, mode })
                    .await?;
                "Done.".into()
            }
            ("INFO", [channel]) => {
                let modes = self.room_modes(channel).await?;
                let members = self.find_users(FindUsers::InRoom(modes.name.clone())).await?;
                let moderators = members
                    .iter()
                    .filter(|member| member.rooms.iter().any(|room| room.1.moderator));
                let moderators: Vec<_> =
                    moderators.map(|moderator| names::nick(&moderator.user.nick)).collect();
                let channel = names::channel(&modes.name);
                let created = timestamp(modes.created_ms);
                format!("{channel} was created at {created}.\nModerators: {}", moderators.join(" "))
            }
            _ => CHANSERV_HELP.into(),
        })
    }
}
