//! Delivers email over SMTP.
//!
//! [`Smtp`] is read from the `email.*` cluster settings, and talks to the server that they name.
//! [`SmtpError`] tells the operator what to fix, and tells the core whether to try again.

use std::io;
use std::net::SocketAddr;
use std::os::fd::AsFd as _;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use std::time::Instant;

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

/// The time limit for everything before the email itself is sent.
const ATTEMPT_LIMIT: Duration = Duration::from_secs(30);
/// How long a server has to confirm an email (RFC 5321, section 4.5.3.2.6).
const CONFIRMATION_LIMIT: Duration = Duration::from_mins(10);
/// How long an idle connection is kept.
const IDLE_LIMIT: Duration = Duration::from_secs(60);
/// How long a connection has to show that it still works, or to close.
const CHECK_LIMIT: Duration = Duration::from_secs(5);
/// The enhanced status codes that concern the account at any step: Gmail's and Microsoft's daily
/// limits, and Microsoft's refusals of a sender.
const ACCOUNT_CODES: [&str; 6] = ["5.4.5 ", "5.1.90 ", "5.1.8 ", "5.2.252 ", "5.7.57 ", "5.7.60 "];
/// Words in a refusal that blames the setup. Such a refusal may still concern only some recipients,
/// so the other emails go on.
const SETUP_SIGNS: [&str; 6] = [
    "sender address",
    "relay access",
    "relaying",
    "unable to relay",
    "client host",
    "not verified",
];
/// The reply code for "authentication required" (RFC 4954).
const AUTHENTICATION_REQUIRED: u16 = 530;

// The default port for each value of `email.security`.
const TLS_PORT: u16 = 465;
const STARTTLS_PORT: u16 = 587;
const UNENCRYPTED_PORT: u16 = 25;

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

fn blames_setup(error: &Error) -> bool {
    let reply = error.to_string().to_lowercase();
    SETUP_SIGNS.iter().any(|sign| reply.contains(sign))
}

impl SmtpError {
    fn of_connection(error: Error) -> Self {
        Self::Connection(io::Error::other(error))
    }

    fn of_handshake(error: io::Error) -> Self {
        match error.get_ref().and_then(|inner| inner.downcast_ref()) {
            Some(rustls::Error::InvalidCertificate(_)) => Self::Certificate(error),
            _ => Self::Connection(error),
        }
    }

    fn of_login(error: Error) -> Self {
        let reply = error.to_string().to_lowercase();
        let signs = [
            "basic authentication is",
            "smtpclientauthentication is disabled",
            "no compatible authentication",
        ];
        if signs.iter().any(|sign| reply.contains(sign)) {
            Self::PasswordsDisabled(error)
        } else {
            Self::Login(error)
        }
    }

    /// Classifies the error for the core, which decides whether to try again.
    pub(super) fn outcome(&self) -> EmailOutcome {
        match self {
            Self::Settings(_) | Self::PasswordsDisabled(_) => EmailOutcome::AccountRefused,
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

#[derive(Clone, Copy, PartialEq, Eq)]
enum Security {
    StartTls,
    Tls,
    None,
}

/// The connections that wait for another email. The core's limit on emails in flight also bounds
/// their number.
#[derive(Clone, Default)]
pub(crate) struct IdleConnections(Arc<Mutex<Vec<Idle>>>);

struct Idle {
    settings: Smtp,
    connection: AsyncSmtpConnection,
    since: Instant,
}

impl IdleConnections {
    fn lock(&self) -> MutexGuard<'_, Vec<Idle>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Takes the newest idle connection, provided that it has these settings and still works.
    async fn take(&self, settings: &Smtp) -> Option<AsyncSmtpConnection> {
        let mut connection =
            self.lock().pop().filter(|idle| idle.settings == *settings)?.connection;
        let reply = timeout(CHECK_LIMIT, connection.command(Rset)).await;
        matches!(reply, Ok(Ok(reply)) if reply.has_code(250)).then_some(connection)
    }

    /// Keeps a connection for reuse, and closes it if it is still idle after [`IDLE_LIMIT`].
    fn put(&self, settings: Smtp, connection: AsyncSmtpConnection) {
        self.lock().push(Idle { settings, connection, since: Instant::now() });
        let all = self.clone();
        tokio::spawn(async move {
            tokio::time::sleep(IDLE_LIMIT).await;
            let expired: Vec<_> =
                all.lock().extract_if(.., |idle| idle.since.elapsed() >= IDLE_LIMIT).collect();
            for mut idle in expired {
                _ = timeout(CHECK_LIMIT, idle.connection.abort()).await;
            }
        });
    }
}

/// A complete and valid set of SMTP settings.
#[derive(Clone, PartialEq)]
pub(crate) struct Smtp {
    server: Authority,
    security: Security,
    login: Option<Credentials>,
    extra_roots: Vec<Vec<u8>>,
    pub(crate) from: Address,
}

impl Smtp {
    /// Validates the stored settings. `key` decrypts the password.
    pub(crate) fn read(values: &SettingValues, key: &TokenKey) -> Result<Self, SmtpError> {
        use SmtpError::Settings;
        let host = values.get(EMAIL_HOST).ok_or(Settings("email is not set up"))?;
        let mut server =
            Authority::parse(host).ok_or(Settings("the host is not HOST or HOST:PORT"))?;
        let (security, port) = match values.get(EMAIL_SECURITY).map(str::to_lowercase).as_deref() {
            None if server.port == TLS_PORT => (Security::Tls, TLS_PORT),
            None | Some("starttls") => (Security::StartTls, STARTTLS_PORT),
            Some("tls") => (Security::Tls, TLS_PORT),
            Some("none") => (Security::None, UNENCRYPTED_PORT),
            Some(_) => return Err(Settings("email.security is not starttls, tls or none")),
        };
        if !host.contains(':') {
            server.port = port;
        }

        let login = read_login(values, key, security)?;
        let from = values.get(EMAIL_FROM).and_then(|address| address.parse().ok());
        let roots = values.get(EMAIL_CA).into_iter().flat_map(|all| all.split(','));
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
        let mut connection = within_limit(self.log_in()).await?;
        let outcome = self.transact(&mut connection, message).await;
        tokio::spawn(timeout(CHECK_LIMIT, async move { connection.abort().await }));
        outcome
    }

    /// Delivers a message on an idle connection if there is one, because providers throttle logins.
    pub(super) async fn send_reusing(
        self,
        idle: &IdleConnections,
        message: &Message,
    ) -> Result<(), SmtpError> {
        let mut connection = match idle.take(&self).await {
            Some(connection) => connection,
            None => within_limit(self.log_in()).await?,
        };
        let outcome = self.transact(&mut connection, Some(message)).await;
        if matches!(outcome, Ok(()) | Err(SmtpError::Recipient(_))) {
            idle.put(self, connection);
        }
        outcome
    }

    /// Sends the sender, the recipients and the message. Without a message, it stops after the
    /// sender.
    async fn transact(
        &self,
        connection: &mut AsyncSmtpConnection,
        message: Option<&Message>,
    ) -> Result<(), SmtpError> {
        let sender = Mail::new(Some(self.from.clone()), Vec::new());
        within_limit(async { connection.command(sender).await.map_err(SmtpError::Sender) }).await?;
        let Some(message) = message else { return Ok(()) };

        within_limit(async {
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
            Err(_) => Err(SmtpError::Unconfirmed),
        }
    }

    async fn log_in(&self) -> Result<AsyncSmtpConnection, SmtpError> {
        let mut connection = self.connect().await?;
        if let Some(login) = &self.login {
            connection.auth(DEFAULT_MECHANISMS, login).await.map_err(SmtpError::of_login)?;
        }
        Ok(connection)
    }

    async fn greet(
        &self,
        stream: impl AsyncTokioStream + 'static,
    ) -> Result<AsyncSmtpConnection, SmtpError> {
        let name = ClientId::Domain(self.from.domain().to_owned());
        AsyncSmtpConnection::connect_with_transport(Box::new(stream), &name)
            .await
            .map_err(SmtpError::of_connection)
    }

    async fn connect(&self) -> Result<AsyncSmtpConnection, SmtpError> {
        let resolved = tokio::net::lookup_host((&*self.server.host, self.server.port)).await;
        let addresses: Vec<SocketAddr> = resolved.or(Err(SmtpError::Unresolved))?.collect();
        if self.security == Security::None
            && addresses.iter().any(|address| is_public(address.ip()))
        {
            return Err(SmtpError::PublicWithoutTls);
        }

        let stream = http_client::connect(addresses).await.map_err(SmtpError::Connection)?;
        let greeting: &[u8] = match self.security {
            Security::None => return self.greet(stream).await,
            Security::Tls => b"",
            Security::StartTls => {
                // The unencrypted exchange uses a second handle to the socket. Whatever it has
                // buffered is dropped with it, so no plain text is read as if it were encrypted.
                let handle = stream
                    .as_fd()
                    .try_clone_to_owned()
                    .and_then(|copy| TcpStream::from_std(copy.into()));
                let mut plain = self.greet(handle.map_err(SmtpError::Connection)?).await?;
                if !plain.can_starttls() {
                    return Err(SmtpError::NoStartTls);
                }

                plain.command(Starttls).await.map_err(SmtpError::of_connection)?;
                // lettre expects a greeting, which a server doesn't repeat after STARTTLS.
                b"220 ready\r\n"
            }
        };

        let tls = Tls::with_extra_roots(self.extra_roots.iter().cloned().map(Into::into).collect());
        let stream =
            tls.handshake(&self.server.host, stream).await.map_err(SmtpError::of_handshake)?;
        self.greet(Encrypted { stream, greeting }).await
    }
}

/// Reads the user and the password, if a user is set.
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

/// Fails a step that takes longer than [`ATTEMPT_LIMIT`].
async fn within_limit<T>(step: impl Future<Output = Result<T, SmtpError>>) -> Result<T, SmtpError> {
    timeout(ATTEMPT_LIMIT, step).await.or(Err(SmtpError::TimedOut))?
}
