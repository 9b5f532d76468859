//! The `chatty` program: interactive chat in a terminal, and commands for scripts. See `docs/user-guide.md`.

mod commands;
mod args;
mod bench;
mod files;
mod output;
mod piped;
mod plain;
mod terminal;
mod transfers;

use std::io::IsTerminal as _;
use std::process::ExitCode;

use chatty_core::event::Rank;
use chatty_core::types::secret::Secret;
use clap::Parser as _;

use args::{Args, Command, InRoom};
use commands::run::CommandContext;

/// With the system allocator, a busy server spent a fifth of its time allocating. See `docs/performance.md`.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// An error that ends the program.
#[derive(Debug)]
enum Trouble {
    /// A message for standard error: exit code 1.
    Say(String),
    /// Invalid arguments: exit code 2.
    Usage(String),
    /// Exit code 1 without a message: it was already reported, or the output is closed.
    Silent,
}

impl<E: std::error::Error> From<E> for Trouble {
    fn from(error: E) -> Self {
        Self::Say(error.to_string())
    }
}

fn main() -> ExitCode {
    let args = Args::parse();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let result = match runtime {
        Ok(runtime) => {
            let result = runtime.block_on(run(args));
            // A thread may still be blocked on standard input, so don't wait for it.
            runtime.shutdown_background();
            result
        }
        Err(error) => Err(Trouble::Say(error.to_string())),
    };
    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err(Trouble::Silent) => ExitCode::FAILURE,
        Err(Trouble::Say(text)) => {
            output::printer::print_error(&text);
            ExitCode::FAILURE
        }
        Err(Trouble::Usage(text)) => {
            output::printer::print_error(&text);
            ExitCode::from(2)
        }
    }
}

/// Whether standard input and output are both terminals.
fn has_person() -> bool {
    std::io::stdin().is_terminal() && std::io::stdout().is_terminal()
}

async fn run(args: Args) -> Result<(), Trouble> {
    args.outbox()?;
    // A link includes its cluster's address.
    let (cluster, secret) = match commands::links::from_args(&args)? {
        Some((cluster, secret)) => (cluster, secret),
        None => (args.cluster()?, Secret::default()),
    };
    let run = CommandContext::new(args, cluster);
    match &run.args.command {
        Some(Command::Accept { from, .. }) if commands::password_reset::target(&secret).is_ok() => {
            return commands::password_reset::accept(&run, secret, from.file()).await;
        }
        Some(Command::Accept { .. } | Command::Own { .. }) if has_person() => {
            commands::login_prompt::offer_login(&run, Some(&secret)).await?;
        }
        None if has_person() => commands::login_prompt::offer_login(&run, None).await?,
        _ => {}
    }
    carry_out(&run, secret).await?;
    run.end().await;
    Ok(())
}

async fn carry_out(run: &CommandContext, secret: Secret) -> Result<(), Trouble> {
    let (args, cluster, out) = (&run.args, &run.cluster, run.out);
    match &args.command {
        None if !has_person() => piped::run(args, cluster).await,
        None if args.plain => plain::run(args, cluster).await,
        None => terminal::run(args, cluster).await,
        Some(Command::Join { room, last, key }) => {
            commands::run::join(run, room, key.as_deref(), *last).await
        }
        Some(Command::Leave { room }) => commands::run::leave(run, room).await,
        Some(Command::New { room }) => commands::rooms::create(run, room).await,
        Some(Command::Rename { room, new }) => commands::rooms::rename(run, room, new).await,
        Some(Command::Delete { room }) => commands::rooms::delete(run, room).await,
        Some(Command::Nick { new }) => commands::run::nick(run, new).await,
        Some(Command::Register { name, from }) => {
            commands::accounts::register(run, name.as_deref(), from.file()).await
        }
        Some(Command::Login { name, from }) => {
            commands::accounts::login(run, name, from.file()).await
        }
        Some(Command::Password { from }) => commands::accounts::password(run, from.file()).await,
        Some(Command::Devices { take_back }) => commands::accounts::devices(run, *take_back).await,
        Some(Command::Identity(command)) => commands::identities::run(run, command).await,
        Some(Command::Token(command)) => commands::tokens::run(run, command).await,
        Some(Command::DeleteAccount(arguments)) => {
            commands::delete_account::run(run, arguments).await
        }
        Some(Command::Send { room, text, stdin: true, level, reply }) => {
            debug_assert!(text.is_none());
            commands::send::stdin(run, room, (*level).into(), reply).await
        }
        Some(Command::Send { room, text, stdin: false, level, reply }) => {
            let text = text.as_deref().unwrap_or_default();
            commands::send::one(run, room, text, (*level).into(), reply).await
        }
        Some(Command::Dm { whom, text, reply }) => commands::send::dm(run, whom, text, reply).await,
        Some(Command::Message(command)) => commands::messages::run(run, command).await,
        Some(Command::Upload(arguments)) => commands::upload::run(run, arguments).await,
        Some(Command::Download(arguments)) => commands::download::run(run, arguments).await,
        Some(Command::Export(arguments)) => commands::export::run(run, arguments).await,
        Some(Command::Search(options)) => commands::search::run(run, options).await,
        Some(Command::Tail { rooms, last, until_idle }) => {
            commands::tail::run(run, rooms, *last, *until_idle).await
        }
        Some(Command::History { room, last, thread: None, .. }) => {
            commands::run::history(run, room, *last).await
        }
        Some(Command::History { room, last, thread: Some(mid), author }) => {
            commands::run::thread(run, room, *last, *mid, author).await
        }
        Some(Command::Rooms) => commands::run::rooms(run).await,
        Some(Command::Who { room }) => commands::run::who(run, room).await,
        Some(Command::Kick { room, whom, reason }) => {
            commands::run::kick(run, room, whom, reason.as_deref()).await
        }
        Some(Command::Op(InRoom { room, whom })) => {
            commands::run::role(run, room, whom, Rank::Op).await
        }
        Some(Command::Deop(InRoom { room, whom })) => {
            commands::run::role(run, room, whom, Rank::Member).await
        }
        Some(Command::Order(order)) => commands::moderation::run(run, order).await,
        Some(Command::Topic { room, text }) => {
            commands::run::topic(run, room, text.as_deref()).await
        }
        Some(Command::Pin { room, message, author }) => {
            commands::pins::pin(run, room, *message, author).await
        }
        Some(Command::Unpin { room, message }) => commands::pins::unpin(run, room, *message).await,
        Some(Command::Pins { room }) => commands::pins::list(run, room).await,
        Some(Command::Keep { room, days, messages, .. }) => {
            commands::run::keep(run, room, *days, *messages).await
        }
        Some(Command::Own { .. }) => commands::links::own(run, secret).await,
        Some(Command::Accept { .. }) => commands::links::accept(run, secret).await,
        Some(Command::Invite { room, days, people }) => {
            commands::invitations::invite(run, room.as_deref(), *days, *people).await
        }
        Some(Command::Webhook(action)) => commands::webhooks::run(run, action).await,
        Some(Command::Invitations(options)) => commands::invitations::run(run, options).await,
        Some(Command::ChatName { name }) => {
            commands::invitations::chat_name(run, name.as_deref()).await
        }
        Some(Command::People { rooms: true }) => commands::admin::rooms(run).await,
        Some(Command::People { rooms: false }) => commands::admin::people(run).await,
        Some(Command::Suspend { whom, end: true, .. }) => commands::admin::readmit(run, whom).await,
        Some(Command::Suspend { whom, reason, days, end: false }) => {
            commands::admin::suspend(run, whom, *days, reason.as_deref()).await
        }
        Some(Command::ResetPassword { whom }) => {
            commands::password_reset::make_link(run, whom).await
        }
        Some(Command::Free { whom }) => commands::admin::free(run, whom).await,
        Some(Command::Appoint { first, whom, office }) => {
            commands::admin::appoint(run, first, whom.as_deref(), *office).await
        }
        Some(Command::Status { strict }) => {
            let needed = if *strict {
                commands::status::HealthRequirement::All
            } else {
                commands::status::HealthRequirement::One
            };
            commands::status::run(cluster, out, needed).await
        }
        Some(Command::Health) => commands::health::run(cluster, out).await,
        Some(Command::Verify) => commands::verify::run(cluster, out).await,
        Some(Command::Bench(plan)) => bench::run(cluster, out, plan, args.server.as_deref()).await,
    }
}
