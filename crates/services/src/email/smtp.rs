//! Delivers email over SMTP, with the lettre library.
//!
//! [`Smtp`] is read from the `email.*` cluster settings, and talks to the SMTP server that they
//! name. It connects, sets up encryption, logs in, and then sends the sender, the recipient and the
//! message. Afterwards, the connection can wait in [`IdleConnections`] for the next email.
//!
//! [`SmtpError`] tells the operator what to fix, and tells the core whether to try again. That
//! depends on what a refusal blames: the sending account, the setup, or only this email. SMTP's
//! reply codes don't tell these apart, so the replies are also searched for known phrases.

use std::io;
use std::net::SocketAddr;
use std::os::fd::AsFd as _;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use chatty_core::chat::email::EmailOutcome;
use chatty_core::node::setting_table::{
    EMAIL_CA, EMAIL_FROM, EMAIL_HOST, EMAIL_PASSWORD, EMAIL_SECURITY, EMAIL_USER, SettingValues,
};
use chatty_core::token::TokenKey;
use chatty_core::types::push::Authority;
use lettre::transport::smtp::Error;
use lettre::transport::smtp::authentication::{Credentials, DEFAULT_MECHANISMS};
use lettre::transport::smtp::client::{AsyncSmtpConnection, AsyncTokioStream};
use lettre::transport::smtp::commands::{Data, Mail, Rcpt, Rset, Starttls};
use lettre::transport::smtp::extension::ClientId;
use lettre::{Address, Message};
use tokio::net::TcpStream;
use tokio::time::timeout;

use super::encrypted::Encrypted;
use crate::push::addresses::is_public;
use crate::system::http_client::{self, Tls};

/// The time limit for each step before the message itself is sent: connecting and logging in,
/// naming the sender, and naming the recipients.
const STEP_LIMIT: Duration = Duration::from_secs(30);
/// How long a server has to confirm an email (RFC 5321, section 4.5.3.2.6).
const CONFIRMATION_LIMIT: Duration = Duration::from_mins(10);
/// How long an idle connection is kept.
const IDLE_LIMIT: Duration = Duration::from_secs(60);
/// How long a connection has to show that it still works, or to close.
const CHECK_LIMIT: Duration = Duration::from_secs(5);
/// The enhanced status codes that blame the sending account, at whichever step they occur: Gmail's
/// and Microsoft's daily limits, and Microsoft's refusals of a sender. The final space keeps a code
/// from matching the start of a longer one.
const ACCOUNT_CODES: [&str; 6] = ["5.4.5 ", "5.1.90 ", "5.1.8 ", "5.2.252 ", "5.7.57 ", "5.7.60 "];
/// Phrases in a refusal that blames the setup, such as a sender that may not relay. Such a refusal
/// may concern only some recipients, so it does not stop the other emails.
const SETUP_PHRASES: [&str; 6] = [
    "sender address",
    "relay access",
    "relaying",
    "unable to relay",
    "client host",
    "not verified",
];
/// Phrases in the error of a login that failed because the provider accepts no passwords.
const PASSWORDS_DISABLED_PHRASES: [&str; 3] = [
    "basic authentication is",
    "smtpclientauthentication is disabled",
    "no compatible authentication",
];
/// The reply code for a command that succeeded.
const COMMAND_OK: u16 = 250;
/// The reply code for "authentication required" (RFC 4954).
const AUTHENTICATION_REQUIRED: u16 = 530;

// The default port for each value of `email.security`.
const TLS_PORT: u16 = 465;
const STARTTLS_PORT: u16 = 587;
const UNENCRYPTED_PORT: u16 = 25;

/// Why an email was not sent, or a check of the settings failed. The flags in the texts are those
/// of `chatty-server email setup`. An inner [`Error`] is lettre's, and has the server's reply if
/// there was one.
#[derive(Debug, thiserror::Error)]
pub(crate) enum SmtpError {
    #[error("{0}; run `chatty-server email setup`")]
    Settings(&'static str),
    #[error("the email can't be written: {0}")]
    Unwritable(String),
    #[error("the SMTP server's name doesn't resolve; check --host")]
    Unresolved,
    #[error(
        "the SMTP server has a public address, so the connection must be encrypted; change --security"
    )]
    PublicWithoutTls,
    #[error("can't talk to the SMTP server; check --host and --security ({0})")]
    Connection(io::Error),
    #[error("the SMTP server didn't answer in time; check --host, --security and the firewall")]
    TimedOut,
    #[error(
        "the SMTP server doesn't offer STARTTLS, and nothing was sent unencrypted; check --host and --security"
    )]
    NoStartTls,
    #[error(
        "the SMTP server's certificate is not trusted; check --host, or give its root certificate with --ca-file ({0})"
    )]
    Certificate(io::Error),
    #[error("the SMTP server refused the login; {advice} ({0})", advice = if .0.is_transient() { "try again later" } else { "check --user and the password" })]
    Login(Error),
    #[error(
        "the provider has turned off password logins for SMTP; send through a relay, as docs/operate/email.md describes ({0})"
    )]
    PasswordsDisabled(Error),
    #[error("the SMTP server didn't confirm the email within ten minutes; it is not sent again")]
    Unconfirmed,
    #[error("the SMTP server refused the sender; check --from and --user ({0})")]
    Sender(Error),
    #[error("the SMTP server refused {what} ({0})", what = if blames_setup(.0) { "to relay for this sender; check --from and --user" } else { "the recipient" })]
    Recipient(Error),
    #[error("the SMTP server refused the email ({0})")]
    Content(Error),
}

/// Whether a refusal concerns the account that sends, rather than this one email.
fn blames_account(error: &Error) -> bool {
    error.status().is_some_and(|code| u16::from(code) == AUTHENTICATION_REQUIRED)
        || ACCOUNT_CODES.iter().any(|code| error.to_string().contains(code))
}

/// Whether a refusal has one of the [`SETUP_PHRASES`].
fn blames_setup(error: &Error) -> bool {
    let reply = error.to_string().to_lowercase();
    SETUP_PHRASES.iter().any(|phrase| reply.contains(phrase))
}

impl SmtpError {
    fn of_connection(error: Error) -> Self {
        Self::Connection(io::Error::other(error))
    }

    /// Wraps the error of a TLS handshake, and recognizes an untrusted certificate.
    fn of_handshake(error: io::Error) -> Self {
        match error.get_ref().and_then(|inner| inner.downcast_ref()) {
            Some(rustls::Error::InvalidCertificate(_)) => Self::Certificate(error),
            _ => Self::Connection(error),
        }
    }

    /// Wraps the error of a login, and recognizes a provider that accepts no passwords.
    fn of_login(error: Error) -> Self {
        let reply = error.to_string().to_lowercase();
        if PASSWORDS_DISABLED_PHRASES.iter().any(|phrase| reply.contains(phrase)) {
            Self::PasswordsDisabled(error)
        } else {
            Self::Login(error)
        }
    }

    /// Classifies the error for the core, which decides whether to try again:
    ///
    /// - `AccountRefused`: other emails would fail too.
    /// - `Rejected`: this email will never be accepted.
    /// - `Failed`: another attempt may succeed.
    pub(super) fn outcome(&self) -> EmailOutcome {
        match self {
            Self::Settings(_) | Self::PasswordsDisabled(_) => EmailOutcome::AccountRefused,
            // An error has a status only if the server replied. Otherwise the connection failed.
            Self::Login(error) if error.status().is_some() => EmailOutcome::AccountRefused,
            Self::Sender(error) if error.is_permanent() => EmailOutcome::AccountRefused,
            Self::Recipient(error) | Self::Content(error) if blames_account(error) => {
                EmailOutcome::AccountRefused
            }
            Self::Recipient(error) | Self::Content(error) if error.is_permanent() => {
                if blames_setup(error) { EmailOutcome::Failed } else { EmailOutcome::Rejected }
            }
            Self::Unwritable(_) => EmailOutcome::Rejected,
            _ => EmailOutcome::Failed,
        }
    }
}

/// How the connection is encrypted, as set by `email.security`.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Security {
    /// The connection starts unencrypted, and switches to TLS before the login.
    StartTls,
    /// The connection uses TLS from the start.
    Tls,
    /// The connection is not encrypted. This is allowed only if the server's address is not public.
    None,
}

/// The open connections that wait for another email, oldest first. Clones share the list. The
/// core's limit on emails in flight also bounds their number.
#[derive(Clone, Default)]
pub(crate) struct IdleConnections(Arc<Mutex<Vec<IdleConnection>>>);

/// An open connection that is logged in and not in use.
struct IdleConnection {
    /// The settings with which the connection was opened.
    settings: Smtp,
    connection: AsyncSmtpConnection,
    /// When the connection was last used.
    since: Instant,
}

impl IdleConnections {
    fn lock(&self) -> MutexGuard<'_, Vec<IdleConnection>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Removes the newest idle connection, and returns it if it was opened with these settings and
    /// still works. Otherwise that connection is dropped, and no older one is tried.
    async fn take(&self, settings: &Smtp) -> Option<AsyncSmtpConnection> {
        let mut connection =
            self.lock().pop().filter(|idle| idle.settings == *settings)?.connection;

        // RSET discards any unfinished email, and its reply shows that the server is still there.
        let reply = timeout(CHECK_LIMIT, connection.command(Rset)).await;
        let still_works = matches!(reply, Ok(Ok(reply)) if reply.has_code(COMMAND_OK));
        still_works.then_some(connection)
    }

    /// Keeps a connection for reuse, and closes it if it is still idle after [`IDLE_LIMIT`].
    fn put(&self, settings: Smtp, connection: AsyncSmtpConnection) {
        self.lock().push(IdleConnection { settings, connection, since: Instant::now() });

        let pool = self.clone();
        tokio::spawn(async move {
            tokio::time::sleep(IDLE_LIMIT).await;
            let expired: Vec<_> =
                pool.lock().extract_if(.., |idle| idle.since.elapsed() >= IDLE_LIMIT).collect();
            for mut idle in expired {
                _ = timeout(CHECK_LIMIT, idle.connection.abort()).await;
            }
        });
    }
}

/// A complete and valid set of SMTP settings, with the methods that send email through it.
#[derive(Clone, PartialEq)]
pub(crate) struct Smtp {
    /// The SMTP server's host and port. (`Authority` is that part of a URL.)
    server: Authority,
    security: Security,
    /// The user and the password, or `None` to send without logging in.
    login: Option<Credentials>,
    /// Further root certificates to trust, in DER.
    extra_roots: Vec<Vec<u8>>,
    /// The sender's address.
    pub(crate) from: Address,
}

impl Smtp {
    /// Reads and validates the `email.*` cluster settings. `key` decrypts the password.
    pub(crate) fn read(values: &SettingValues, key: &TokenKey) -> Result<Self, SmtpError> {
        use SmtpError::Settings;
        let host = values.get(EMAIL_HOST).ok_or(Settings("email is not set up"))?;
        let mut server =
            Authority::parse(host).ok_or(Settings("the host is not HOST or HOST:PORT"))?;

        let (security, default_port) =
            match values.get(EMAIL_SECURITY).map(str::to_lowercase).as_deref() {
                None if server.port == TLS_PORT => (Security::Tls, TLS_PORT),
                None | Some("starttls") => (Security::StartTls, STARTTLS_PORT),
                Some("tls") => (Security::Tls, TLS_PORT),
                Some("none") => (Security::None, UNENCRYPTED_PORT),
                Some(_) => return Err(Settings("email.security is not starttls, tls or none")),
            };
        // If the setting has no port, `Authority::parse` has assumed that of HTTPS.
        if !host.contains(':') {
            server.port = default_port;
        }

        let login = read_login(values, key, security)?;
        let from = values.get(EMAIL_FROM).and_then(|address| address.parse().ok());
        // The setting holds certificates in Base64, separated by commas.
        let roots = values.get(EMAIL_CA).into_iter().flat_map(|list| list.split(','));
        Ok(Self {
            server,
            security,
            login,
            extra_roots: roots.filter_map(|root| STANDARD.decode(root).ok()).collect(),
            from: from.ok_or(Settings("the sender is not an email address"))?,
        })
    }

    /// Delivers a message on a new connection. Without a message, it only checks the connection,
    /// the login and the sender.
    pub(crate) async fn send(&self, message: Option<&Message>) -> Result<(), SmtpError> {
        let mut connection = within_step_limit(self.connect_and_log_in()).await?;
        let outcome = self.transact(&mut connection, message).await;
        // Close the connection in the background, so that the caller need not wait.
        tokio::spawn(timeout(CHECK_LIMIT, async move { connection.abort().await }));
        outcome
    }

    /// Delivers a message on an idle connection, or on a new one if there is none. Connections are
    /// reused because providers throttle logins.
    pub(super) async fn send_reusing(
        self,
        idle: &IdleConnections,
        message: &Message,
    ) -> Result<(), SmtpError> {
        let mut connection = match idle.take(&self).await {
            Some(connection) => connection,
            None => within_step_limit(self.connect_and_log_in()).await?,
        };
        let outcome = self.transact(&mut connection, Some(message)).await;

        // A refused recipient leaves the connection usable.
        if matches!(outcome, Ok(()) | Err(SmtpError::Recipient(_))) {
            idle.put(self, connection);
        }
        outcome
    }

    /// Runs one SMTP transaction: MAIL names the sender, RCPT names each recipient, and DATA sends
    /// the message. Without a message, it stops after MAIL.
    async fn transact(
        &self,
        connection: &mut AsyncSmtpConnection,
        message: Option<&Message>,
    ) -> Result<(), SmtpError> {
        // The empty vectors here and below are the commands' optional ESMTP parameters.
        let sender = Mail::new(Some(self.from.clone()), Vec::new());
        within_step_limit(async { connection.command(sender).await.map_err(SmtpError::Sender) })
            .await?;
        let Some(message) = message else { return Ok(()) };

        within_step_limit(async {
            for to in message.envelope().to() {
                connection
                    .command(Rcpt::new(to.clone(), Vec::new()))
                    .await
                    .map_err(SmtpError::Recipient)?;
            }
            connection.command(Data).await.map_err(SmtpError::Content)
        })
        .await?;

        let reply = timeout(CONFIRMATION_LIMIT, connection.message(&message.formatted())).await;
        match reply {
            Ok(Ok(_)) => Ok(()),
            Ok(Err(error)) if error.status().is_some() => Err(SmtpError::Content(error)),
            Ok(Err(error)) => Err(SmtpError::of_connection(error)),
            Err(_timed_out) => Err(SmtpError::Unconfirmed),
        }
    }

    async fn connect_and_log_in(&self) -> Result<AsyncSmtpConnection, SmtpError> {
        let mut connection = self.connect().await?;
        if let Some(login) = &self.login {
            connection.auth(DEFAULT_MECHANISMS, login).await.map_err(SmtpError::of_login)?;
        }
        Ok(connection)
    }

    /// Starts an SMTP session on a stream: reads the server's greeting, and sends EHLO.
    async fn greet(
        &self,
        stream: impl AsyncTokioStream + 'static,
    ) -> Result<AsyncSmtpConnection, SmtpError> {
        let name = ClientId::Domain(self.from.domain().to_owned());
        AsyncSmtpConnection::connect_with_transport(Box::new(stream), &name)
            .await
            .map_err(SmtpError::of_connection)
    }

    /// Opens a connection, encrypts it as the settings require, and starts an SMTP session.
    async fn connect(&self) -> Result<AsyncSmtpConnection, SmtpError> {
        let resolved = tokio::net::lookup_host((&*self.server.host, self.server.port)).await;
        let addresses: Vec<SocketAddr> = resolved.map_err(|_| SmtpError::Unresolved)?.collect();
        if self.security == Security::None
            && addresses.iter().any(|address| is_public(address.ip()))
        {
            return Err(SmtpError::PublicWithoutTls);
        }

        let stream = http_client::connect(addresses).await.map_err(SmtpError::Connection)?;
        let substitute_greeting: &[u8] = match self.security {
            Security::None => return self.greet(stream).await,
            // The server sends its own greeting after the handshake.
            Security::Tls => b"",
            Security::StartTls => {
                // The unencrypted exchange uses a second handle to the socket. Whatever it has
                // buffered is dropped with it, so no plain text is read as if it were encrypted.
                let handle = stream
                    .as_fd()
                    .try_clone_to_owned()
                    .and_then(|copy| TcpStream::from_std(copy.into()));
                let mut unencrypted = self.greet(handle.map_err(SmtpError::Connection)?).await?;
                if !unencrypted.can_starttls() {
                    return Err(SmtpError::NoStartTls);
                }

                unencrypted.command(Starttls).await.map_err(SmtpError::of_connection)?;
                // lettre expects a greeting, which a server doesn't repeat after STARTTLS.
                b"220 ready\r\n"
            }
        };

        let extra_roots = self.extra_roots.iter().cloned().map(Into::into).collect();
        let tls = Tls::with_extra_roots(extra_roots);
        let stream =
            tls.handshake(&self.server.host, stream).await.map_err(SmtpError::of_handshake)?;
        self.greet(Encrypted { stream, greeting: substitute_greeting }).await
    }
}

/// Reads the user and the password. Returns `None` if no user is set.
fn read_login(
    values: &SettingValues,
    key: &TokenKey,
    security: Security,
) -> Result<Option<Credentials>, SmtpError> {
    let Some(user) = values.get(EMAIL_USER) else { return Ok(None) };
    if security == Security::None {
        return Err(SmtpError::Settings(
            "a login needs encryption, so change --security or leave out --user",
        ));
    }

    let stored = values.get(EMAIL_PASSWORD);
    let password = stored.and_then(|encrypted| EMAIL_PASSWORD.decrypt(key, encrypted));
    let password = password.ok_or(SmtpError::Settings(
        "the password is missing, or is from before the cluster's new keys",
    ))?;
    Ok(Some(Credentials::new(user.into(), password.reveal().into())))
}

/// Fails a step that takes longer than [`STEP_LIMIT`].
async fn within_step_limit<T>(
    step: impl Future<Output = Result<T, SmtpError>>,
) -> Result<T, SmtpError> {
    timeout(STEP_LIMIT, step).await.map_err(|_| SmtpError::TimedOut)?
}
