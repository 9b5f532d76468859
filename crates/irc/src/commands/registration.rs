//! IRC's registration: a client introduces itself with `NICK`, `USER` and `PASS`, and then gets a
//! session on the server and its welcome. Later changes of nick, and `QUIT`, are also here.

use chatty_protocol::features::Nick;
use chatty_protocol::features::account::gateway::StartGateway;
use chatty_protocol::features::members::profile::{REAL_NAME_BYTES_MAX, USER_NAME_BYTES_MAX};
use chatty_protocol::id::RequestId;
use chatty_protocol::session::{
    Attach, CLIENT_MINOR, Direct, ErrorReason, Item, Request, Welcome, check_nick,
};
use chatty_protocol::vector::Vector;

use super::accounts::{Credentials, needs_second_factor};
use super::need_more_params;
use super::sasl::SaslExchange;
use crate::capabilities::Cap;
use crate::connection::Connection;
use crate::error::{Error, Outcome};
use crate::host::Host;
use crate::line::Line;
use crate::names;
use crate::numeric::*;

/// What a client has sent while connecting.
#[derive(Debug, Default)]
pub(crate) struct Registration {
    /// Whether capability negotiation holds back the welcome.
    pub(super) is_negotiating: bool,
    /// Whether lists of capabilities can span lines.
    pub(super) takes_long_lists: bool,
    pub(super) sasl: Option<SaslExchange>,
    pub(super) credentials: Option<Box<Credentials>>,
    /// The first nick that was taken, which a later `IDENTIFY` probably means.
    pub(super) taken_nick: Option<String>,
    user: Option<String>,
    password: Option<String>,
}

impl<H: Host> Connection<H> {
    pub(super) async fn pass(&mut self, line: &Line) -> Outcome {
        self.registration.password = Some(line.param(0).to_owned());
        Ok(())
    }

    pub(super) async fn user(&mut self, line: &Line) -> Outcome {
        if line.param(3).is_empty() {
            return Err(need_more_params(line));
        }
        self.registration.user = Some(line.param(0).to_owned());

        // Formatting codes or a long name must not keep anyone from connecting.
        let mut real_name = line.param(3).replace(char::is_control, "");
        real_name.truncate(real_name.floor_char_boundary(REAL_NAME_BYTES_MAX));
        self.client.profile.real_name = real_name;

        let letters =
            line.param(0).chars().take_while(|c| *c != '@').filter(char::is_ascii_alphanumeric);
        self.client.profile.user_name = letters.take(USER_NAME_BYTES_MAX).collect();
        self.complete_registration().await
    }

    pub(super) async fn nick(&mut self, line: &Line) -> Outcome {
        let nick = line.param(0);
        if nick.is_empty() {
            return Err(Error::numeric(ERR_NONICKNAMEGIVEN, &[], "No nickname given"));
        }

        let erroneous = |reason: String| Error::numeric(ERR_ERRONEUSNICKNAME, &[nick], reason);
        let reason = "That nick is reserved, or contains one of , ! @ * ? . or starts with one of : $ & + % =";
        let name = names::parse_nick(nick).ok_or_else(|| erroneous(reason.into()))?;
        if !self.client.is_welcomed() {
            // A user who has logged in gets the account's name, which may have a suffix.
            if self.registration.credentials.is_none() {
                check_nick(&name).map_err(erroneous)?;
            }
            self.client.name = name;
            return self.complete_registration().await;
        }
        if name == self.client.name {
            return Ok(());
        }

        check_nick(&name).map_err(erroneous)?;
        let response = self.call_change(|request| Nick { request, nick: name }).await;
        for item in response.map_err(|error| in_use(error, nick))?.items() {
            if let Item::Named(named) = item {
                self.client.rename(&named.nick);
            }
        }
        Ok(())
    }

    /// Welcomes the client, if it has sent everything that is needed.
    pub(super) async fn complete_registration(&mut self) -> Outcome {
        if self.registration.is_negotiating || self.client.name.is_empty() {
            return Ok(());
        }
        let Some(user) = self.registration.user.clone() else { return Ok(()) };

        self.abort_sasl();
        if let Some(password) = self.registration.password.take()
            && self.registration.credentials.is_none()
        {
            self.log_in_with_pass(&user, &password).await?;
        }

        let credentials = self.registration.credentials.take();
        if credentials.is_none() && !self.client.settings.allows_guests {
            let reason = "This chat has no guests. Log in with SASL, or with ACCOUNT:PASSWORD as the server password.";
            self.client.report("*", Err(Error::fail(&["ACCOUNT_REQUIRED"], reason)))?;
            return Err(Error::Closing(reason.into()));
        }

        let welcome = match self.attach(credentials.as_deref()).await {
            Err(error) if error.reason() == Some(ErrorReason::NameTaken) => {
                self.close_session();
                let nick = names::nick(&std::mem::take(&mut self.client.name));
                self.registration.taken_nick.get_or_insert_with(|| nick.clone());
                return Err(in_use(error, &nick));
            }
            Err(Error::Rejected(rejection)) => return Err(Error::Closing(rejection.reason)),
            outcome => outcome?,
        };

        self.client.account = welcome.account;
        self.client.name = welcome.nick;
        self.registration.user = None;
        self.greet().await?;
        self.release_deliveries()
    }

    /// Logs in with a server password, which is `ACCOUNT:PASSWORD` or the password of the nick.
    async fn log_in_with_pass(&mut self, user: &str, pass: &str) -> Outcome {
        let device =
            user.split_once('@').map(|(_, device)| format!("@{device}")).unwrap_or_default();
        let own = names::nick(&self.client.name) + &device;
        let mut reason = String::new();

        // A password may itself contain a colon, so both readings are tried.
        let attempts = pass.split_once(':').into_iter().chain([(own.as_str(), pass)]);
        for (account, password) in attempts {
            match self.log_in(account, password).await {
                Ok(credentials) => return self.adopt(credentials, false).await,
                // Some clients give up after a wrong password, instead of trying another server.
                Err(rejection) if rejection.why == ErrorReason::NotReady => {
                    return Err(Error::Closing(rejection.reason));
                }
                Err(rejection) if needs_second_factor(&rejection) => {
                    reason = rejection.reason;
                    break;
                }
                Err(rejection) => reason = rejection.reason,
            }
        }
        self.client.reply(ERR_PASSWDMISMATCH, &[], &reason);
        Err(Error::Closing(reason))
    }

    /// Attaches a new session, as a visitor unless there are credentials. The items that follow the
    /// welcome are held until [`Self::release_deliveries`].
    pub(super) async fn attach(&mut self, credentials: Option<&Credentials>) -> Outcome<Welcome> {
        self.open_session().await?;
        let device = credentials.map(|credentials| credentials.device.clone()).unwrap_or_default();
        let profile = self.client.profile.clone();
        let fetches_history = self.client.fetches_history();

        let needs_replay = credentials.is_some() && !fetches_history;
        self.messages.replay.device = needs_replay.then(|| device.clone());
        self.request(&StartGateway { profile, device, fetches_history }).await?;

        self.session.held = Some(std::collections::VecDeque::new());
        let attach = Attach {
            minor: CLIENT_MINOR,
            token: credentials.map(|credentials| credentials.token.clone()).unwrap_or_default(),
            nick: credentials.is_none().then(|| self.client.name.clone()),
            cursor: Vector::new(),
            rooms: Vec::new(),
            direct: Direct::Take,
        };
        let response = self.exchange(RequestId(0), Request::Attach(attach)).await?;
        let Some(Item::Welcome(welcome)) = response.items().last() else {
            return Err(Error::Closing("The server sent no welcome".into()));
        };

        self.set_clock(welcome.clock_ms);
        self.messages.replay.connected_ms = welcome.clock_ms;
        if self.client.has(Cap::ReadMarker) {
            self.load_read_markers().await?;
        }
        Ok(welcome.clone())
    }

    pub(super) async fn quit(&mut self, line: &Line) -> Outcome {
        // The prefix keeps a reason from passing for one that the server gave.
        let reason = match line.param(0) {
            "" => "Quit".to_owned(),
            reason => format!("Quit: {}", reason.replace(char::is_control, "")),
        };
        self.finish_cursor().await?;
        self.close(&reason).await
    }
}

/// Turns a rejection for a taken name into IRC's numeric, and leaves other errors as they are.
fn in_use(error: Error, nick: &str) -> Error {
    match error.reason() {
        Some(ErrorReason::NameTaken) => Error::numeric(
            ERR_NICKNAMEINUSE,
            &[nick],
            "Nickname is already in use. If it is yours, log in.",
        ),
        _ => error,
    }
}
