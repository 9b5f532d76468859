//! Logging in and creating accounts. SASL, `PASS`, `REGISTER` and NickServ share these steps.
//!
//! A login has two steps. First a password or a certificate is checked, which yields
//! [`Credentials`]. Then [`Connection::complete_login`] makes the client that account's user.
//!
//! A client can log in before its *welcome*, the reply that ends IRC's opening exchange. Otherwise
//! it becomes a *visitor*, a user without an account, and can log in or create an account later.
//!
//! A client logs in as `NAME` or `NAME@DEVICE`, such as `ann@laptop`. The server remembers for each
//! device which messages it has received, and replays the others when it reconnects.

use chatty_protocol::features::account::gateway::Quit;
use chatty_protocol::features::account::login::Login;
use chatty_protocol::features::account::register::RegisterAccount;
use chatty_protocol::id::AccountId;
use chatty_protocol::session::ErrorReason;
use chatty_protocol::types::mask;
use chatty_protocol::types::secret::Secret;

use crate::capabilities::Cap;
use crate::connection::Connection;
use crate::error::{Error, Outcome};
use crate::host::{Host, Rejection};
use crate::line::Line;
use crate::names;
use crate::numeric::{RPL_LOGGEDIN, RPL_SASLSUCCESS};

/// The device name of a client that gives none. It is also the prefix of the names that clients
/// give, as in `IRC laptop`.
const DEVICE: &str = "IRC";

/// The result of a successful login.
#[derive(Debug)]
pub(super) struct Credentials {
    account: AccountId,
    /// The name with which the user logged in, without the device.
    name: String,
    /// The full name of the device, including the prefix [`DEVICE`].
    pub(super) device: String,
    /// The token with which a session attaches as this account.
    pub(super) token: Vec<u8>,
}

/// How a client has logged in, as far as that affects the replies.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum LoginMethod {
    /// With `AUTHENTICATE`, which needs an additional reply.
    Sasl,
    /// With `PASS`, or NickServ's `IDENTIFY`.
    Other,
}

impl<H: Host> Connection<H> {
    /// Checks a password for `account`, which is `NAME` or `NAME@DEVICE`. The connection's user
    /// does not change yet.
    pub(super) async fn log_in(
        &mut self,
        account: &str,
        password: &str,
    ) -> Result<Credentials, Rejection> {
        let (name, device) = name_and_device(account);
        let login =
            Login { name: name.clone(), password: Secret::new(password), device: device.clone() };
        let logged_in = self.host.log_in(login).await.map_err(suggest_app_password)?;
        Ok(Credentials { account: logged_in.account, name, device, token: logged_in.token })
    }

    /// Like [`Self::log_in`], with the client's TLS certificate instead of a password. Returns
    /// `None` if the client has no certificate that logs in to this account.
    pub(super) async fn log_in_with_certificate(&mut self, account: &str) -> Option<Credentials> {
        let (name, device) = name_and_device(account);
        let logged_in = self.host.log_in_with_certificate(name.clone()).await?;
        Some(Credentials { account: logged_in.account, name, device, token: logged_in.token })
    }

    /// Makes the client the user of an account. A client that is still connecting becomes that user
    /// at its welcome. A client that is connected as a visitor switches now.
    pub(super) async fn complete_login(
        &mut self,
        credentials: Credentials,
        method: LoginMethod,
    ) -> Outcome {
        self.client.login = Some(credentials.name.clone());
        self.reply_logged_in(credentials.account);
        if method == LoginMethod::Sasl {
            self.client.reply(RPL_SASLSUCCESS, &[], "SASL authentication successful");
        }

        if !self.client.is_welcomed() {
            self.registration.credentials = Some(Box::new(credentials));
            return Ok(());
        }

        // The switch ends the visitor's session, so the connection can't go on after a rejection.
        match self.replace_visitor(&credentials).await {
            Err(Error::Rejected(rejection)) => Err(Error::Closing(rejection.reason)),
            outcome => outcome,
        }
    }

    /// Replaces the visitor's session with a session of the account, which then joins the visitor's
    /// channels. The client sees itself leave those channels, change its nick and join again.
    async fn replace_visitor(&mut self, credentials: &Credentials) -> Outcome {
        // Let the visitor's earlier commands take effect first.
        self.synchronize().await?;
        let channels = self.client.rooms.clone();
        for room in channels.keys() {
            self.client.show_own_part(*room, "Logging in");
        }

        self.request(&Quit("Logged in".into())).await?;
        let welcome = self.attach(Some(credentials)).await?;
        self.client.rename(&welcome.nick);

        // A host name is derived from the user's ID, so it changes too. The line must still come
        // from the old one.
        if self.client.has(Cap::ChangeHost) {
            let host = mask::host(welcome.account);
            let line = self.client.own_line("CHGHOST").param(mask::USER).param(host);
            self.client.out.reply(&line);
        }
        self.client.account = welcome.account;

        // `attach` has held back the new session's items until now.
        self.release_deliveries()?;

        // The new session must learn which nicks the client monitors. The response comes after the
        // updates about the account's rooms, so the joins below can skip those rooms.
        self.watch_monitored().await?;
        for channel in channels.values() {
            let no_key = "";
            let outcome = self.join_channel(channel, no_key).await;
            self.client.report("JOIN", outcome)?;
        }
        Ok(())
    }

    /// Tells the client that it is logged in, under the name in `client.login`.
    fn reply_logged_in(&mut self, account: AccountId) {
        let client = &mut self.client;
        let login = names::nick(client.login.as_deref().unwrap_or_default());
        let name = if client.is_welcomed() { &client.name } else { &login };
        let source = names::source(name, account);
        client.reply(RPL_LOGGEDIN, &[&source, &login], format!("You are now logged in as {login}"));
    }

    /// Gives the connected visitor an account named `account`, and logs them in. They keep their
    /// session and their channels.
    ///
    /// # Errors
    /// An [`Error::Fail`] with one of the codes that IRCv3 specifies for `REGISTER`, or
    /// [`Error::Closing`].
    pub(super) async fn create_account(&mut self, account: &str, password: &str) -> Outcome {
        let fail = |code, text: &str| Error::fail(&[code, account], text);
        if self.client.login.is_some() {
            return Err(fail("ALREADY_AUTHENTICATED", "You are already logged in"));
        }
        if !self.client.is_welcomed() {
            return Err(fail("COMPLETE_CONNECTION_REQUIRED", "Connect first, and then register"));
        }

        let name = names::parse_nick(account)
            .ok_or_else(|| fail("BAD_ACCOUNT_NAME", "That is not a valid nick"))?;
        let is_name_valid = chatty_protocol::session::check_nick(&name).is_ok();
        let request = RegisterAccount {
            name: name.clone(),
            password: Secret::new(password),
            device: DEVICE.into(),
        };

        if let Err(error) = self.change(&request).await {
            let Error::Rejected(Rejection { why: cause, reason, .. }) = error else {
                return Err(error);
            };

            let code = match cause {
                ErrorReason::NameTaken => "ACCOUNT_EXISTS",
                // The server gives the same reason for a bad name and a bad password.
                ErrorReason::Invalid if is_name_valid => "WEAK_PASSWORD",
                ErrorReason::Invalid => "BAD_ACCOUNT_NAME",
                _ => "TEMPORARILY_UNAVAILABLE",
            };
            return Err(fail(code, &reason));
        }

        self.client.login = Some(name);
        self.reply_logged_in(self.client.account);

        // From now on, the server remembers which messages this device has received.
        self.start_cursor(DEVICE).await
    }

    /// Handles `REGISTER <account> <email> <password>`. An account of `*` stands for the current
    /// nick. The email address is ignored.
    pub(super) async fn register(&mut self, line: &Line) -> Outcome {
        let account = match line.param(0) {
            "*" => names::nick(&self.client.name),
            account => account.to_owned(),
        };
        let password = line.param(2);
        self.create_account(&account, password).await?;

        let success = self.client.server_line("REGISTER").param("SUCCESS").param(account);
        self.client.out.reply(&success.text("Your account was created"));
        Ok(())
    }
}

/// Whether a login was rejected although its password was correct, because it needs a second
/// factor.
pub(super) const fn needs_second_factor(rejection: &Rejection) -> bool {
    matches!(rejection.why, ErrorReason::CodeRequired | ErrorReason::SecondFactorRequired)
}

/// Suggests an app password if a second factor is needed, because IRC can't ask for a code.
fn suggest_app_password(mut rejection: Rejection) -> Rejection {
    if needs_second_factor(&rejection) {
        rejection.reason +=
            ". For IRC, create an app password in the web app or with `chatty app-password irc`";
    }
    rejection
}

/// Splits `NAME` or `NAME@DEVICE` into the account's name and the full name of the device.
fn name_and_device(account: &str) -> (String, String) {
    match account.split_once('@') {
        Some((name, device)) => (names::unescape(name), format!("{DEVICE} {device}")),
        None => (names::unescape(account), DEVICE.to_owned()),
    }
}
