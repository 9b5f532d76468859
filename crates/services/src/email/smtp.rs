//! The `email.*` cluster settings, and delivery to their SMTP server.

use std::net::SocketAddr;
use std::time::Duration;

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
use lettre::transport::smtp::client::{AsyncSmtpConnection, Certificate, TlsParameters};
use lettre::transport::smtp::commands::{Data, Mail, Rcpt};
use lettre::transport::smtp::extension::ClientId;
use lettre::{Address, Message};
use tokio::time::timeout;

use crate::push::addresses::is_public;

/// The time limit of one attempt. It ends before the next server's turn.
const ATTEMPT_LIMIT: Duration = Duration::from_secs(30);
/// How long one address has to accept the connection before the next is tried.
const CONNECT_LIMIT: Duration = Duration::from_secs(5);
const TLS_PORT: u16 = 465;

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
    Connection(Error),
    #[error("the SMTP server didn't answer in time; check --host, --security and the firewall")]
    TimedOut,
    #[error(
        "the SMTP server doesn't offer STARTTLS, and nothing was sent unencrypted; check --host and --security"
    )]
    NoStartTls,
    #[error(
        "the SMTP server's certificate is not trusted; check --host, or give its root certificate with --ca-file ({0})"
    )]
    Certificate(Error),
    #[error("the SMTP server refused the login; check --user and the password ({0})")]
    Login(Error),
    #[error("the SMTP server refused the sender; check --from and --user ({0})")]
    Sender(Error),
    #[error("the SMTP server refused the recipient ({0})")]
    Recipient(Error),
    #[error("the SMTP server refused the email ({0})")]
    Content(Error),
}

impl SmtpError {
    fn of_connection(error: Error) -> Self {
        // lettre has no type for a failed handshake.
        if error.to_string().contains("invalid peer certificate") {
            Self::Certificate(error)
        } else {
            Self::Connection(error)
        }
    }

    pub(super) fn outcome(&self) -> EmailOutcome {
        match self {
            Self::Login(error)
            | Self::Sender(error)
            | Self::Recipient(error)
            | Self::Content(error)
                if error.is_permanent() =>
            {
                EmailOutcome::Rejected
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

/// Settings that are complete.
pub(crate) struct Smtp {
    server: Authority,
    security: Security,
    login: Option<Credentials>,
    extra_roots: Vec<Vec<u8>>,
    pub(crate) from: Address,
}

impl Smtp {
    pub(crate) fn read(values: &SettingValues, key: &TokenKey) -> Result<Self, SmtpError> {
        use SmtpError::Settings;
        let host = values.get(EMAIL_HOST).ok_or(Settings("email is not set up"))?;
        let mut server =
            Authority::parse(host).ok_or(Settings("the host is not HOST or HOST:PORT"))?;
        let (security, port) = match values.get(EMAIL_SECURITY) {
            None if server.port == TLS_PORT => (Security::Tls, TLS_PORT),
            None | Some("starttls") => (Security::StartTls, 587),
            Some("tls") => (Security::Tls, TLS_PORT),
            Some("none") => (Security::None, 25),
            Some(_) => return Err(Settings("email.security is not starttls, tls or none")),
        };
        if !host.contains(':') {
            server.port = port;
        }
        let login = match (values.get(EMAIL_USER), values.get(EMAIL_PASSWORD)) {
            (None, _) => None,
            _ if security == Security::None => return Err(Settings("a login needs encryption")),
            (Some(user), stored) => {
                let password = stored.and_then(|it| EMAIL_PASSWORD.decrypt(key, it));
                let password = password.ok_or(Settings(
                    "the password is missing, or is from before the cluster's new keys",
                ))?;
                Some(Credentials::new(user.into(), password.reveal().into()))
            }
        };
        let from = values.get(EMAIL_FROM).and_then(|it| it.parse().ok());
        let roots = values.get(EMAIL_CA).into_iter().flat_map(|all| all.split(','));
        Ok(Self {
            server,
            security,
            login,
            extra_roots: roots.filter_map(|it| STANDARD.decode(it).ok()).collect(),
            from: from.ok_or(Settings("the sender is not an email address"))?,
        })
    }

    /// Delivers a message. Without one, it only checks the connection, the login and the sender.
    pub(crate) async fn send(&self, message: Option<&Message>) -> Result<(), SmtpError> {
        let attempt = async {
            let mut connection = self.connect().await?;
            self.transact(&mut connection, message).await.map(|()| connection)
        };
        let mut connection =
            timeout(ATTEMPT_LIMIT, attempt).await.or(Err(SmtpError::TimedOut))??;
        tokio::spawn(timeout(CONNECT_LIMIT, async move { connection.abort().await }));
        Ok(())
    }

    async fn transact(
        &self,
        connection: &mut AsyncSmtpConnection,
        message: Option<&Message>,
    ) -> Result<(), SmtpError> {
        if let Some(login) = &self.login {
            connection.auth(DEFAULT_MECHANISMS, login).await.map_err(SmtpError::Login)?;
        }
        let sender = Mail::new(Some(self.from.clone()), Vec::new());
        connection.command(sender).await.map_err(SmtpError::Sender)?;
        let Some(message) = message else { return Ok(()) };
        for to in message.envelope().to() {
            connection
                .command(Rcpt::new(to.clone(), Vec::new()))
                .await
                .map_err(SmtpError::Recipient)?;
        }
        connection.command(Data).await.map_err(SmtpError::Content)?;
        connection.message(&message.formatted()).await.map(drop).map_err(SmtpError::Content)
    }

    async fn connect(&self) -> Result<AsyncSmtpConnection, SmtpError> {
        let resolved = tokio::net::lookup_host((&*self.server.host, self.server.port)).await;
        let addresses: Vec<SocketAddr> = resolved.or(Err(SmtpError::Unresolved))?.collect();
        let tls = match self.security {
            Security::None if addresses.iter().any(|it| is_public(it.ip())) => {
                return Err(SmtpError::PublicWithoutTls);
            }
            Security::None => None,
            Security::StartTls | Security::Tls => Some(self.tls().await?),
        };
        let (at_once, later) =
            if self.security == Security::Tls { (tls, None) } else { (None, tls) };
        let name = ClientId::Domain(self.from.domain().to_owned());
        let connection = AsyncSmtpConnection::connect_tokio1(
            &addresses[..],
            Some(CONNECT_LIMIT),
            &name,
            at_once,
            None,
        );
        let mut connection = connection.await.map_err(SmtpError::of_connection)?;
        if let Some(tls) = later {
            if !connection.can_starttls() {
                return Err(SmtpError::NoStartTls);
            }
            connection.starttls(tls, &name).await.map_err(SmtpError::of_connection)?;
        }
        Ok(connection)
    }

    /// It reads the system's root certificates from the disk.
    async fn tls(&self) -> Result<TlsParameters, SmtpError> {
        let roots = self.extra_roots.iter().filter_map(|it| Certificate::from_der(it.clone()).ok());
        let builder = TlsParameters::builder(self.server.host.clone());
        let builder = roots.fold(builder, |builder, root| builder.add_root_certificate(root));
        let built = tokio::task::spawn_blocking(|| builder.build_rustls()).await;
        built.or(Err(SmtpError::TimedOut))?.map_err(SmtpError::Certificate)
    }
}
