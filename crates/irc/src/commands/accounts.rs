//! Logging in and creating accounts. SASL, `PASS`, `REGISTER` and NickServ share these steps.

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

/// The name of the device of a client that gives none, and the prefix of all others.
const DEVICE: &str = "IRC";

/// The result of a login.
#[derive(Debug)]
pub(super) struct Credentials {
    account: AccountId,
    name: String,
    pub(super) device: String,
    pub(super) token: Vec<u8>,
}

impl<H: Host> Connection<H> {
    /// Checks a password for `NAME` or `NAME@DEVICE`.
    pub(super) async fn log_in(
        &mut self,
        account: &str,
        password: &str,
    ) -> Result<Credentials, Rejection> {
        let (name, device) = name_and_device(account);
        let login =
            Login { name: name.clone(), password: Secret::new(password), device: device.clone() };
        let logged_in = self.host.log_in(login).await.map_err(with_advice)?;
        Ok(Credentials { account: logged_in.account, name, device, token: logged_in.token })
    }

    /// Logs in as `NAME` or `NAME@DEVICE` with the client's certificate.
    pub(super) async fn log_in_with_certificate(&mut self, account: &str) -> Option<Credentials> {
        let (name, device) = name_and_device(account);
        let logged_in = self.host.log_in_with_certificate(name.clone()).await?;
        Some(Credentials { account: logged_in.account, name, device, token: logged_in.token })
    }

    /// Makes the client the user of an account. A client that is still connecting becomes that user
    /// at its welcome. One that is connected as a visitor, without an account, switches now.
    pub(super) async fn adopt(&mut self, credentials: Credentials, is_sasl: bool) -> Outcome {
        self.client.login = Some(credentials.name.clone());
        self.confirm_login(credentials.account);
        if is_sasl {
            self.client.reply(RPL_SASLSUCCESS, &[], "SASL authentication successful");
        }

        if !self.client.is_welcomed() {
            self.registration.credentials = Some(Box::new(credentials));
            return Ok(());
        }

        // The visitor is gone, so the connection can't go on if the rest fails.
        match self.replace_visitor(&credentials).await {
            Err(Error::Rejected(rejection)) => Err(Error::Closing(rejection.reason)),
            outcome => outcome,
        }
    }

    /// Moves the client to a session of the account, which joins the visitor's channels.
    async fn replace_visitor(&mut self, credentials: &Credentials) -> Outcome {
        self.synchronize().await?;
        let channels = self.client.rooms.clone();
        for room in channels.keys() {
            self.client.show_own_part(*room, "Logging in");
        }

        self.request(&Quit("Logged in".into())).await?;
        let welcome = self.attach(Some(credentials)).await?;
        self.client.rename(&welcome.nick);

        if self.client.has(Cap::ChangeHost) {
            let host = mask::host(welcome.account);
            let line = self.client.own_line("CHGHOST").param(mask::USER).param(host);
            self.client.out.reply(&line);
        }
        self.client.account = welcome.account;
        self.release_deliveries()?;

        // The response to this request comes after the updates about the account's rooms.
        self.watch_monitored().await?;
        for channel in channels.values() {
            let outcome = self.join_channel(channel, "").await;
            self.client.report("JOIN", outcome)?;
        }
        Ok(())
    }

    fn confirm_login(&mut self, account: AccountId) {
        let client = &mut self.client;
        let login = names::nick(client.login.as_deref().unwrap_or_default());
        let name = if client.is_welcomed() { &client.name } else { &login };
        let source = names::source(name, account);
        client.reply(RPL_LOGGEDIN, &[&source, &login], format!("You are now logged in as {login}"));
    }

    /// Turns the visitor into an account.
    ///
    /// # Errors
    /// An [`Error::Fail`] with the code that `REGISTER` specifies.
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
                ErrorReason::Invalid if is_name_valid => "WEAK_PASSWORD",
                ErrorReason::Invalid => "BAD_ACCOUNT_NAME",
                _ => "TEMPORARILY_UNAVAILABLE",
            };
            return Err(fail(code, &reason));
        }

        self.client.login = Some(name);
        self.confirm_login(self.client.account);
        self.start_cursor(DEVICE).await
    }

    pub(super) async fn register(&mut self, line: &Line) -> Outcome {
        let account = match line.param(0) {
            "*" => names::nick(&self.client.name),
            account => account.to_owned(),
        };
        self.create_account(&account, line.param(2)).await?;
        let success = self.client.server_line("REGISTER").param("SUCCESS").param(account);
        self.client.out.reply(&success.text("Your account was created"));
        Ok(())
    }
}

/// Whether a password was correct, but is not enough.
pub(super) const fn needs_second_factor(rejection: &Rejection) -> bool {
    matches!(rejection.why, ErrorReason::CodeRequired | ErrorReason::SecondFactorRequired)
}

/// Suggests an app password if a second factor is needed, because IRC can't ask for a code.
fn with_advice(mut rejection: Rejection) -> Rejection {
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
