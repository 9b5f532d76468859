//! The server side of [`crate::control`]: accepts the operator's commands and executes them. The
//! command length, the number of connections and the time to send a command are all bounded.

mod confirm_date;
mod drain;
mod email;
mod roster;
mod settings;
mod sso;

use std::sync::Arc;
use std::time::Duration;

use chatty_core::types::audit::AuditAction;
use chatty_core::types::secret::Secret;
use chatty_runtime::files::folder::FileFolder;
use chatty_runtime::inbox::{DiskSnapshot, InboxSender};
use chatty_runtime::store::FjallReader;
use chatty_runtime::system::random::NoRandomness;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{UnixListener, UnixStream};
use tokio::sync::Semaphore;
use tokio::task::JoinSet;

pub(crate) use drain::stop_after_drain;

use crate::backup;
use crate::control::{BROWSER_LINK_NOTE, Command, Reply, Socket};
use crate::email::Mailer;
use crate::enrolment::changes::STOPPING;
use crate::export;
use crate::gateway::web;
use crate::identity::certificate::CertificateReloader;
use crate::identity::owner_link::{self, OwnerLinks};
use crate::import::ImportService;
use crate::purge::PurgeCommand;
use crate::runtime::reload::reload_all;

/// The most commands carried out at the same time.
const CONNECTIONS: usize = 8;
/// The longest command, in bytes.
const COMMAND_BYTES: u64 = 8192;
/// Time to send the command after connecting.
const COMMAND_LIMIT: Duration = Duration::from_secs(10);

/// What the commands need access to.
#[derive(Clone)]
pub(crate) struct OperatorContext {
    pub(crate) inbox: InboxSender,
    pub(crate) reloader: CertificateReloader,
    pub(crate) reader: FjallReader,
    pub(crate) source: backup::Source,
    pub(crate) web: web::WebGateway,
    pub(crate) ownership: OwnerLinks,
    pub(crate) purge: PurgeCommand,
    pub(crate) import: ImportService,
    pub(crate) mailer: Mailer,
}

impl OperatorContext {
    /// Records a command in the audit log.
    async fn audit(&self, action: AuditAction, detail: &'static str) {
        self.inbox.request(move |replica, now| replica.audit(now, action, detail)).await;
    }
}

/// Takes commands until the task is aborted.
pub(crate) async fn serve(socket: Socket, context: OperatorContext) {
    let room = Arc::new(Semaphore::new(CONNECTIONS));
    // Dropped with this task, and all commands with it.
    let mut commands = JoinSet::new();
    loop {
        let Some(stream) = accept(socket.listener()).await else { continue };
        while commands.try_join_next().is_some() {}
        let context = context.clone();
        let permit = room.clone().try_acquire_owned();
        commands.spawn(async move {
            let mut link = ControlConnection::new(stream);
            let done = match permit {
                Ok(_permit) => command(&mut link, &context).await,
                Err(_) => {
                    let reason = format!(
                        "{CONNECTIONS} commands are already running; wait for one to finish"
                    );
                    link.reply(&Reply::Error(reason)).await
                }
            };
            if let Err(error) = done {
                tracing::debug!(%error, "a control connection closed");
            }
        });
    }
}

async fn accept(listener: &UnixListener) -> Option<UnixStream> {
    match listener.accept().await {
        Ok((stream, _)) => Some(stream),
        Err(error) => {
            // For example, too many open files, which may pass.
            tracing::warn!(%error, "failed to accept a control connection");
            tokio::time::sleep(Duration::from_millis(100)).await;
            None
        }
    }
}

async fn command(link: &mut ControlConnection, context: &OperatorContext) -> std::io::Result<()> {
    let line = match tokio::time::timeout(COMMAND_LIMIT, link.line()).await {
        Ok(Ok(line)) => line,
        Ok(Err(error)) => return Err(error),
        Err(_) => return link.reply(&Reply::Error("timed out waiting for a command".into())).await,
    };
    let command = match serde_json::from_str::<Command>(&line) {
        Ok(command) => command,
        Err(error) => {
            let reason = format!(
                "invalid command ({error}); is this chatty-server a different version from the running one?"
            );
            return link.reply(&Reply::Error(reason)).await;
        }
    };

    match command {
        Command::Drain { limit_ms, otherwise } => {
            drain::drain(link, &context.inbox, Duration::from_millis(limit_ms), otherwise).await
        }
        Command::Reload => {
            let reply = match reload_all(&context.reloader).await {
                Ok(what) => Reply::Done(what),
                Err(reason) => Reply::Error(reason),
            };
            link.reply(&reply).await
        }
        Command::Where => {
            link.reply(&Reply::Done(context.reloader.config().listen.to_string())).await
        }
        Command::ConfirmDate => {
            let outcome = confirm_date::confirm_date(&context.inbox).await;
            link.reply(&outcome.map_or_else(Reply::Error, Reply::Done)).await
        }
        Command::Backup => send_backup(link, context, false).await,
        Command::BackupWithKeys => send_backup(link, context, true).await,
        Command::Ready => {
            let refusal = context
                .web
                .accepts_clients()
                .await
                .err()
                .map(|state| format!("the server accepts no clients: {state}"));
            link.reply(&refusal.map_or(Reply::Done(String::new()), Reply::Error)).await
        }
        Command::Links => {
            let summary = context.inbox.request(roster::link_summary).await;
            let bind_failures = context.web.bind_failures();
            let summary =
                summary.map(|summary| crate::control::LinkSummary { bind_failures, ..summary });
            let text = summary.and_then(|summary| serde_json::to_string(&summary).ok());
            link.reply(&text.map_or_else(|| Reply::Error(STOPPING.into()), Reply::Done)).await
        }
        Command::Import => {
            link.reply(&Reply::Bytes).await?;
            context.import.serve(&mut link.stream).await
        }
        Command::Export { query } => {
            match export::answer(query, &context.inbox, context.reader.clone()).await {
                Ok(bytes) => {
                    link.reply(&Reply::Bytes).await?;
                    link.stream.write_all(&bytes).await
                }
                Err(reason) => link.reply(&Reply::Error(reason)).await,
            }
        }
        Command::Purge => {
            context.audit(AuditAction::PurgeStarted, "").await;
            let done = context.purge.execute(&mut link.stream).await;
            link.reply(&done.map_or_else(Reply::Error, Reply::Done)).await
        }
        Command::Live => {
            link.reply(&context.web.live_link().map_or_else(Reply::Error, Reply::Done)).await
        }
        Command::Roster { command } => {
            let done = roster::execute(command, context, &mut link.stream).await;
            link.reply(&done.map_or_else(Reply::Error, Reply::Done)).await
        }
        Command::Settings { command } => {
            let done = settings::execute(command, context, &mut link.stream).await;
            link.reply(&done.map_or_else(Reply::Error, Reply::Done)).await
        }
        Command::Sso { setup } => {
            let done = sso::execute(setup, context, &mut link.stream).await;
            link.reply(&done.map_or_else(Reply::Error, Reply::Done)).await
        }
        Command::Email { command } => {
            let done = email::execute(command, context).await;
            link.reply(&done.map_or_else(Reply::Error, Reply::Done)).await
        }
        Command::Owner => send_owner_link(link, context, OwnerLinks::for_new_owner).await,
        Command::FirstOwner => {
            send_owner_link(link, context, |links, now_ms| Ok(links.for_first_owner(now_ms))).await
        }
        Command::HasOwner => {
            let reply = match context.inbox.request(|replica, _| replica.owner()).await {
                Some(owner) => Reply::Done(owner.is_some().to_string()),
                None => Reply::Error("the server is stopping".into()),
            };
            link.reply(&reply).await
        }
        Command::Reset { nick } => send_reset_link(link, context, nick).await,
    }
}

async fn send_reset_link(
    link: &mut ControlConnection,
    context: &OperatorContext,
    nick: String,
) -> std::io::Result<()> {
    let reply =
        match context.inbox.request(move |replica, now| replica.reset_link(now, &nick)).await {
            Some(Ok(created)) => {
                tracing::info!(nick = created.name, "created a password reset link");
                Reply::Done(created.links.iter().map(Secret::reveal).collect::<Vec<_>>().join("\n"))
            }
            Some(Err(error)) => Reply::Error(error),
            None => Reply::Error("the server is stopping".into()),
        };
    link.reply(&reply).await
}

async fn send_owner_link(
    link: &mut ControlConnection,
    context: &OperatorContext,
    create: fn(&OwnerLinks, u64) -> Result<Secret, NoRandomness>,
) -> std::io::Result<()> {
    if let Some(Some(owner)) = context.inbox.request(|replica, _| replica.owner()).await {
        let what = format!("{owner} owns this cluster until somebody opens the link");
        link.reply(&Reply::Progress(what)).await?;
    }
    let Some(now_ms) = context.inbox.request(|replica, now| replica.time_ms(now)).await else {
        return link.reply(&Reply::Error("the server is stopping".into())).await;
    };

    let links = OwnerLinks { url: context.web.cluster_url(), ..context.ownership.clone() };
    let reply = match create(&links, now_ms) {
        Ok(created) => {
            let address =
                context.inbox.request(|replica, _| replica.web_address().map(str::to_owned));
            let address = address.await.flatten();
            if let Some(web) =
                address.and_then(|address| owner_link::for_browsers(&created, &address))
            {
                let how = format!("{BROWSER_LINK_NOTE}{}", web.reveal());
                link.reply(&Reply::Progress(how)).await?;
            }
            context.audit(AuditAction::OwnerLinkCreated, "").await;
            Reply::Done(created.reveal().to_owned())
        }
        Err(error) => Reply::Error(error.to_string()),
    };
    tracing::info!("created an owner link");
    link.reply(&reply).await
}

async fn send_backup(
    link: &mut ControlConnection,
    context: &OperatorContext,
    with_keys: bool,
) -> std::io::Result<()> {
    let mut setup = match backup::setup::Setup::of(&context.reloader.config(), with_keys) {
        Ok(setup) => setup,
        Err(error) => return link.reply(&Reply::Error(error.to_string())).await,
    };
    setup.coverage = context.inbox.request(backup::setup::Coverage::of).await;
    let Some(held) = context.inbox.request(|replica, _| DiskSnapshot::of(replica)).await else {
        return link.reply(&Reply::Error("the server is stopping".into())).await;
    };
    link.reply(&Reply::Bytes).await?;

    // Scheduled backups use this socket too. They would hide an operator's among their entries.
    if !link.is_from_own_process() {
        context.audit(AuditAction::BackupStarted, if with_keys { "--with-keys" } else { "" }).await;
    }

    tracing::info!(logs = held.vector.len(), with_keys, "backup started");
    let files = FileFolder::in_data_folder(&context.reloader.config().data);
    let mut pieces =
        backup::read(context.reader.clone(), files, context.source.clone(), setup, held);
    while let Some(piece) = pieces.recv().await {
        link.stream.write_all(&piece).await?;
    }

    link.stream.shutdown().await?;
    tracing::info!("backup finished");
    Ok(())
}

/// A command's connection.
struct ControlConnection {
    stream: BufReader<UnixStream>,
}

impl ControlConnection {
    fn new(stream: UnixStream) -> Self {
        Self { stream: BufReader::new(stream) }
    }

    fn is_from_own_process(&self) -> bool {
        let peer = self.stream.get_ref().peer_cred().ok().and_then(|peer| peer.pid());
        peer.is_some_and(|pid| u32::try_from(pid) == Ok(std::process::id()))
    }

    async fn line(&mut self) -> std::io::Result<String> {
        let mut line = String::new();
        (&mut self.stream).take(COMMAND_BYTES).read_line(&mut line).await?;
        Ok(line)
    }

    async fn reply(&mut self, reply: &Reply) -> std::io::Result<()> {
        reply.send(&mut self.stream).await
    }

    /// Waits until the operator disconnects.
    async fn closed(&mut self) {
        let mut rest = [0; 64];
        while matches!(self.stream.read(&mut rest).await, Ok(1..)) {}
    }
}

#[cfg(test)]
mod tests;
