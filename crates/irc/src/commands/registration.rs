//! IRC's *registration*, the exchange that opens a connection. It has nothing to do with creating
//! an account. Later changes of nick, and `QUIT`, are also here.
//!
//! A client introduces itself with `NICK` and `USER`, in either order. It may also negotiate
//! capabilities with `CAP`, and log in with `PASS` or SASL. Once it has sent everything,
//! [`Connection::welcome_if_ready`] attaches a session on the server and sends the *welcome*, the
//! replies that end the registration. A client that has not logged in becomes a *visitor*, a user
//! without an account, if the listener allows guests.

use chatty_protocol::features::Nick;
use chatty_protocol::features::account::gateway::StartGateway;
use chatty_protocol::features::members::profile::{REAL_NAME_BYTES_MAX, USER_NAME_BYTES_MAX};
use chatty_protocol::id::RequestId;
use chatty_protocol::session::{
    Attach, CLIENT_MINOR, Direct, ErrorReason, Item, Request, Welcome, check_nick,
};
use chatty_protocol::vector::Vector;

use super::accounts::{Credentials, LoginMethod, needs_second_factor};
use super::need_more_params;
use super::sasl::SaslExchange;
use crate::capabilities::Cap;
use crate::connection::Connection;
use crate::error::{Error, Outcome};
use crate::host::Host;
use crate::line::Line;
use crate::names;
use crate::numeric::*;

/// What a client has sent while connecting. The fields for `CAP`, SASL and `IDENTIFY` are also used
/// after the welcome.
#[derive(Debug, Default)]
pub(crate) struct Registration {
    /// Whether the client has begun to negotiate capabilities, and has not sent `CAP END` yet. The
    /// welcome waits for that.
    pub(super) is_negotiating: bool,
    /// Whether the client understands a list of capabilities that spans several lines.
    pub(super) accepts_multiline_cap_lists: bool,
    /// The SASL exchange that is in progress, if any.
    pub(super) sasl: Option<SaslExchange>,
    /// The result of a login before the welcome. The session will attach with it.
    pub(super) credentials: Option<Box<Credentials>>,
    /// The first nick that the client asked for but that was taken. If the user later sends
    /// NickServ's `IDENTIFY` without an account, they probably mean this one.
    pub(super) taken_nick: Option<String>,
    /// The first parameter of `USER`, which may end in `@DEVICE`. It is `None` before that command,
    /// and again after the welcome.
    user: Option<String>,
    /// The parameter of `PASS`, until it is used.
    password: Option<String>,
}

impl<H: Host> Connection<H> {
    /// Handles `PASS <password>`. The password is checked later, when the nick is known too.
    pub(super) async fn pass(&mut self, line: &Line) -> Outcome {
        self.registration.password = Some(line.param(0).to_owned());
        Ok(())
    }

    /// Handles `USER <user name> 0 * <real name>`. The two middle parameters are ignored.
    pub(super) async fn user(&mut self, line: &Line) -> Outcome {
        let given_user_name = line.param(0);
        let given_real_name = line.param(3);
        if given_real_name.is_empty() {
            return Err(need_more_params(line));
        }
        self.registration.user = Some(given_user_name.to_owned());

        // Formatting codes or a long name must not keep anyone from connecting.
        let mut real_name = given_real_name.replace(char::is_control, "");
        real_name.truncate(real_name.floor_char_boundary(REAL_NAME_BYTES_MAX));
        self.client.profile.real_name = real_name;

        // The profile gets only the letters and digits before any `@DEVICE`.
        let allowed_chars =
            given_user_name.chars().take_while(|c| *c != '@').filter(char::is_ascii_alphanumeric);
        self.client.profile.user_name = allowed_chars.take(USER_NAME_BYTES_MAX).collect();

        self.welcome_if_ready().await
    }

    /// Handles `NICK <nick>`. Before the welcome, this only records the name that the client wants.
    /// Afterwards, it renames the user.
    pub(super) async fn nick(&mut self, line: &Line) -> Outcome {
        let nick = line.param(0);
        if nick.is_empty() {
            return Err(Error::numeric(ERR_NONICKNAMEGIVEN, &[], "No nickname given"));
        }

        let erroneous = |reason: String| Error::numeric(ERR_ERRONEUSNICKNAME, &[nick], reason);
        let reason = "That nick is reserved, or contains one of , ! @ * ? . or starts with one of : $ & + % =";
        let name = names::parse_nick(nick).ok_or_else(|| erroneous(reason.into()))?;

        if !self.client.is_welcomed() {
            // A user who has logged in gets their account's name anyway. Their client may ask for
            // it with a suffix, as in `ann~4k2x9c`, which the check would reject.
            if self.registration.credentials.is_none() {
                check_nick(&name).map_err(erroneous)?;
            }
            self.client.name = name;
            return self.welcome_if_ready().await;
        }
        if name == self.client.name {
            return Ok(());
        }

        check_nick(&name).map_err(erroneous)?;
        let response = self.call_change(|request| Nick { request, nick: name }).await;
        let response = response.map_err(|error| explain_taken_nick(error, nick))?;
        for item in response.items() {
            if let Item::Named(named) = item {
                self.client.rename(&named.nick);
            }
        }
        Ok(())
    }

    /// Attaches a session and welcomes the client, if it has sent everything that is needed. Does
    /// nothing if the client has been welcomed already.
    pub(super) async fn welcome_if_ready(&mut self) -> Outcome {
        if self.registration.is_negotiating || self.client.name.is_empty() {
            return Ok(());
        }
        let Some(user) = self.registration.user.clone() else { return Ok(()) };

        // An unfinished SASL exchange ends here. A successful one takes precedence over `PASS`.
        self.abort_sasl();
        let password = self.registration.password.take();
        if let Some(password) = password
            && self.registration.credentials.is_none()
        {
            self.log_in_with_pass(&user, &password).await?;
        }

        let credentials = self.registration.credentials.take();
        if credentials.is_none() && !self.client.settings.allows_guests {
            let reason = "This chat has no guests. Log in with SASL, or with ACCOUNT:PASSWORD as the server password.";
            // The `*` says that the error concerns no particular command.
            self.client.report("*", Err(Error::fail(&["ACCOUNT_REQUIRED"], reason)))?;
            return Err(Error::Closing(reason.into()));
        }

        let welcome = match self.attach(credentials.as_deref()).await {
            Err(error) if error.reason() == Some(ErrorReason::NameTaken) => {
                // Forget the name, so that the registration resumes at the client's next `NICK`.
                self.close_session();
                let nick = names::nick(&std::mem::take(&mut self.client.name));
                self.registration.taken_nick.get_or_insert_with(|| nick.clone());
                return Err(explain_taken_nick(error, &nick));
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

    /// Logs in with `pass`, the parameter of `PASS`. That is either `ACCOUNT:PASSWORD`, or just the
    /// password of the account named like the client's nick. In the second case, any `@DEVICE` in
    /// `user`, the first parameter of `USER`, names the device. A failure closes the connection.
    async fn log_in_with_pass(&mut self, user: &str, pass: &str) -> Outcome {
        let device_suffix =
            user.split_once('@').map(|(_, device)| format!("@{device}")).unwrap_or_default();
        let account_from_nick = names::nick(&self.client.name) + &device_suffix;
        let mut reason = String::new();

        // A password may itself contain a colon, so both readings are tried.
        let attempts = pass.split_once(':').into_iter().chain([(account_from_nick.as_str(), pass)]);
        for (account, password) in attempts {
            match self.log_in(account, password).await {
                Ok(credentials) => {
                    return self.complete_login(credentials, LoginMethod::Other).await;
                }
                // This server can't check passwords now. Don't report a wrong password, because
                // some clients then give up instead of trying another server.
                Err(rejection) if rejection.why == ErrorReason::NotReady => {
                    return Err(Error::Closing(rejection.reason));
                }
                // The password was correct, so the other reading would only hide this reason.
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

    /// Opens a session and attaches it, as a visitor unless there are credentials. Returns the
    /// server's response, a [`Welcome`], from which the caller learns the user's ID and name.
    ///
    /// The session's other items, such as the user's rooms, are held back until the caller calls
    /// [`Self::release_deliveries`]. That lets it greet the client first.
    pub(super) async fn attach(&mut self, credentials: Option<&Credentials>) -> Outcome<Welcome> {
        self.open_session().await?;
        let device = credentials.map(|credentials| credentials.device.clone()).unwrap_or_default();
        let profile = self.client.profile.clone();
        let fetches_history = self.client.fetches_history();

        // The server replays the messages that an account's device has missed, unless the client
        // fetches them itself.
        let needs_replay = credentials.is_some() && !fetches_history;
        self.messages.replay.device = needs_replay.then(|| device.clone());
        self.request(&StartGateway { profile, device, fetches_history }).await?;

        // Start holding back items.
        self.session.held = Some(std::collections::VecDeque::new());
        let attach = Attach {
            minor: CLIENT_MINOR,
            token: credentials.map(|credentials| credentials.token.clone()).unwrap_or_default(),
            nick: credentials.is_none().then(|| self.client.name.clone()),
            // An IRC client has no state to resume. The server knows its rooms and its cursor.
            cursor: Vector::new(),
            rooms: Vec::new(),
            // The session receives direct messages.
            direct: Direct::Take,
        };

        // An attach always has the request ID 0.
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

    /// Handles `QUIT [reason]`. On success, the result is the [`Error::Closing`] that ends the
    /// connection.
    pub(super) async fn quit(&mut self, line: &Line) -> Outcome {
        // The prefix keeps the user's reason from being mistaken for one that the server gave.
        let reason = match line.param(0) {
            "" => "Quit".to_owned(),
            reason => format!("Quit: {}", reason.replace(char::is_control, "")),
        };

        // Record that the device has received everything so far, so that nothing is replayed.
        self.finish_cursor().await?;
        self.close(&reason).await
    }
}

/// Turns a rejection for a taken name into IRC's numeric, and leaves other errors as they are.
fn explain_taken_nick(error: Error, nick: &str) -> Error {
    match error.reason() {
        Some(ErrorReason::NameTaken) => Error::numeric(
            ERR_NICKNAMEINUSE,
            &[nick],
            "Nickname is already in use. If it is yours, log in.",
        ),
        _ => error,
    }
}
