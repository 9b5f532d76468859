//! The entry point of `chatty-server`: parses the command line, runs the command, and chooses the
//! exit code.
//!
//! `Command` declares the subcommands, and its doc comments are their help texts. Most subcommands
//! include `OneServer` or `AnyServer`, the options that find a server on this machine. `execute`
//! passes each subcommand to its implementation.
//!
//! The short implementations are at the end of this file. They call one of three modules, and print
//! the result:
//!
//! - `control` sends a request to a running server, over the Unix socket in its data folder.
//! - `init` manages the folder of a cluster whose certificate authority is kept offline.
//! - `check` inspects a server's configuration.

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use chatty_core::id::ServerName;
use chatty_core::io::GuestPolicy;
use chatty_net::pki::SERVER_VALIDITY;
use chatty_runtime::system::wall_clock::unix_ms;
use chatty_services::check;
use chatty_services::config;
use chatty_services::control::{self, OnTimeout};
use chatty_services::identity::certificate::NEVER_EXPIRES_DAYS;
use chatty_services::init::{self, ClusterSpec};
use chatty_services::logging;
use chatty_services::runtime::{restart, stored_settings};
use chatty_services::system::console::{print_err, print_out};
use chatty_services::system::systemd;
use clap::{Args, CommandFactory as _, Parser, Subcommand};

use crate::cluster::serve::{self, arguments, remote};
use crate::cluster::{
    self, Address, Outcome, adopt, home::NO_SERVER, members, recover, server_name,
};
use crate::commands::backups;
use crate::commands::locate::{AnyServer, OneServer};
use crate::commands::reset_clock;
use crate::commands::{email, help, settings, sso_setup};
use crate::run::{self, RunError};
use crate::up;

/// The exit code of a server whose cluster was recovered without it. Restarting it is pointless.
const EXIT_EXCLUDED: u8 = 4;
/// The exit code for a usage error, which clap uses too.
const EXIT_USAGE: i32 = 2;
/// The commands whose options can also be given as environment variables.
const COMMANDS_WITH_VARIABLES: [&str; 3] = ["serve", "create", "scale-down"];
const SECONDS_PER_DAY: u64 = 86_400;

/// Set up, run and manage chatty servers.
///
/// Exit codes: 0 success; 1 failure, with the reason on standard error; 2 usage error; 3 terminated by the watchdog
/// because the server hung; 4 the cluster was recovered without this server.
#[derive(Debug, Parser)]
#[command(name = "chatty-server", version, help_template = help::template())]
#[command(long_version = chatty_net::build_profile::LONG_VERSION)]
struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Create a cluster with this machine as its first server, start it, and print the owner's link and a join link.
    ///
    /// As root with systemd, it sets up the user, folder and service `chatty`. Otherwise it starts the server in the
    /// background. Running it again starts the same server and prints new links.
    New(cluster::new::New),
    /// Make this machine a server of an existing cluster, or repair its server, with a link from `new` or `invite`.
    ///
    /// It sets the server up as `new` does, and waits until it has copied the cluster's data. If it is interrupted, run
    /// it again. A server that is already here can be running or stopped, outdated, removed or restored. It keeps its
    /// name, site, address, configuration and messages.
    Join(cluster::join::Join),
    /// Create, join or resume a cluster, and run its server in the foreground, as in a container.
    ///
    /// Every option can be an environment variable instead: --web-port is CHATTY_WEB_PORT, and --acme is CHATTY_ACME=yes.
    Serve(arguments::Serve),
    /// Let the servers that `serve` runs with CHATTY_CREATE=on-request create an empty chat.
    ///
    /// It does nothing if one of them is a member. Run it on any machine, with their CHATTY_PEERS and secret.
    Create(remote::Create),
    /// Remove the servers at these addresses, if there are any, before their containers are deleted.
    ///
    /// Run it on any machine, with the CHATTY_PEERS and the secret of `serve`. If no server answers, it succeeds only
    /// if none of the addresses resolves.
    ScaleDown {
        /// The servers' CHATTY_ADDRESS.
        #[arg(value_name = "HOST[:PORT]")]
        addresses: Vec<Address>,
        #[command(flatten)]
        remote: remote::Remote,
    },
    /// Show whether this machine's server is running, and the cluster's URL. The exit code is 1 if it is not.
    Status {
        /// Also fail unless it accepts clients, as a health check for a container.
        #[arg(long)]
        ready: bool,
        #[command(flatten)]
        server: OneServer,
    },
    /// Start the server that `new` or `join` set up, and wait until it answers.
    Start {
        #[command(flatten)]
        server: OneServer,
    },
    /// Drain and start this machine's server, and wait until it is safe to restart the next one.
    ///
    /// Use it after an upgrade or a change of server.toml. It waits for every voter and for the servers at its own site,
    /// but not for a site that is away.
    Restart {
        #[command(flatten)]
        server: OneServer,
        /// Maximum time to wait for the drain, and again for the other servers, in seconds.
        #[arg(long, default_value_t = 60, value_name = "SECONDS")]
        limit: u32,
        /// Restart even if another server is down, or the drain times out.
        #[arg(long)]
        force: bool,
    },
    /// Stop this machine's server. Its clients move to the others. For an upgrade, use `restart` instead.
    Stop {
        #[command(flatten)]
        server: OneServer,
    },
    /// Show or change the settings of the whole cluster. A change reaches all servers without a restart.
    #[command(subcommand)]
    Config(settings::ConfigCommand),
    /// Set up or check single sign-on with an OpenID Connect provider.
    #[command(subcommand)]
    Sso(sso_setup::SsoCommand),
    /// Set up or test email for missed messages, invitations and forgotten passwords.
    #[command(subcommand)]
    Email(email::EmailCommand),
    /// Print a join link for one more server. It is valid for an hour.
    Invite {
        /// Make all join links invalid instead.
        #[arg(long)]
        revoke: bool,
        #[command(flatten)]
        server: AnyServer,
    },
    /// Remove a server from the cluster, whether it is running or dead.
    ///
    /// Run it on any server. It needs a majority of the servers, and of those that remain. The removed server moves its
    /// clients away, deletes its keys, keeps its data and exits.
    Remove {
        /// The server's name, such as s2.
        #[arg(value_parser = server_name)]
        name: ServerName,
        #[command(flatten)]
        server: AnyServer,
    },
    /// Tell the cluster a server's new address.
    ///
    /// It needs no majority. If all addresses have changed, run it on one server for each of them.
    SetAddress {
        /// The server's name, such as s2.
        #[arg(value_parser = server_name)]
        name: ServerName,
        /// Its name or IP address, with an optional UDP port [default port: 7400].
        #[arg(value_name = "HOST[:PORT]")]
        address: Address,
        /// Set only the address that clients use. The server's own address undoes that.
        #[arg(long)]
        clients: bool,
        #[command(flatten)]
        server: AnyServer,
    },
    /// Say at which site a server is.
    ///
    /// A server outside the main site gives up its vote, keeps its users, and uses its link sparingly.
    SetSite {
        /// The server's name, such as s4.
        #[arg(value_parser = server_name)]
        name: ServerName,
        /// The site's name, such as ship, or main.
        #[arg(value_parser = cluster::options::site_name)]
        site: ServerName,
        /// Let it vote although it is at another site.
        #[arg(long)]
        voter: bool,
        #[command(flatten)]
        server: AnyServer,
    },
    /// Convert a cluster made by `init` or by an earlier release, so that its servers can change.
    ///
    /// Run it once, with --dir, on the machine that has the cluster's folder, after upgrading all servers. They get the
    /// authority's key and certificates that don't expire. Users can keep chatting, and the URL stays the same. If it
    /// is interrupted, run it again.
    Adopt {
        #[command(flatten)]
        options: adopt::Adopt,
        #[command(flatten)]
        server: AnyServer,
    },
    /// Go on after a majority of the servers is permanently lost, with --from if all are, or with --new-keys after a theft.
    ///
    /// Start all surviving servers, and run it on one of them. Without --new-keys, it is refused while a majority is running and healthy;
    /// use `remove` then.
    Recover {
        #[command(flatten)]
        options: recover::Recover,
        #[command(flatten)]
        server: AnyServer,
    },
    /// Run a cluster on this machine: create it on first use, start any stopped servers, and wait until all are
    /// linked.
    ///
    /// The servers keep running after the terminal is closed. Stop them with `down`, and check them with `chatty
    /// status`.
    Up {
        /// The cluster's folder [default: .chatty if it contains a cluster, otherwise ~/.local/share/chatty].
        #[arg(long)]
        dir: Option<PathBuf>,
        /// Number of servers on first use [default: 3].
        #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..))]
        servers: Option<u16>,
        /// Port of the first server; the others use the following ports. Fixed on first use [default: 7400].
        #[arg(long, value_name = "BASE", value_parser = clap::value_parser!(u16).range(1..))]
        port: Option<u16>,
        /// Whether people can join without an invitation, in native clients and the web app; applies on first use
        /// [default: yes].
        #[arg(long, value_name = "yes|no", value_parser = parse_guest_policy)]
        guests: Option<GuestPolicy>,
        /// Serve IRC on the TCP ports from BASE+10 on; applies on first use.
        #[arg(long, conflicts_with_all = ["add", "remove", "names"])]
        irc: bool,
        /// Add a server to the running cluster instead.
        #[arg(long, conflicts_with_all = ["servers", "port", "guests", "names", "remove"])]
        add: bool,
        /// Remove this server from the running cluster instead.
        #[arg(long, value_name = "NAME", value_parser = server_name)]
        #[arg(conflicts_with_all = ["servers", "port", "guests", "names"])]
        remove: Option<ServerName>,
        /// Start only these servers of an existing cluster, such as s1, and wait only until they respond.
        #[arg(conflicts_with_all = ["servers", "port", "guests"])]
        names: Vec<String>,
    },
    /// Stop the servers that `up` started. Their data is kept.
    Down {
        /// The cluster's folder [default: as for `up`].
        #[arg(long)]
        dir: Option<PathBuf>,
    },
    /// Create a cluster: its certificate authority, keys, certificates and each server's configuration.
    ///
    /// Running it again recreates missing files, renews certificates that expire within 30 days, and changes
    /// nothing else. It replaces a missing private key only if that server's data is here, and reports it.
    Init(Init),
    /// Give a server that lost its data a new identity. The others then permanently reject the old one.
    ///
    /// Copy the new server.pem and server.key to the server, and start it with an empty data folder. The previous
    /// pair is kept in DIR/servers/NAME as server.N.pem and server.N.key, where N is 0 for the first. Only that
    /// pair opens the old data: to undo a reissue, copy it over the new pair, both in DIR and on the server.
    Reissue {
        /// The cluster's folder.
        #[arg(long)]
        dir: PathBuf,
        /// The server's name, such as s1.
        name: String,
    },
    /// Renew the servers' certificates, keeping their identities and keys.
    ///
    /// Copy each new DIR/servers/NAME/server.pem to its server, which loads it automatically.
    Renew {
        /// The cluster's folder.
        #[arg(long)]
        dir: PathBuf,
        /// How long they are valid.
        #[command(flatten)]
        validity: Validity,
        /// The servers' names, such as s1 [default: all].
        names: Vec<String>,
    },
    /// Reload the certificates and log level of a running server. SIGHUP does the same.
    Reload {
        #[command(flatten)]
        server: OneServer,
    },
    /// Stop a server gracefully: move its clients to other servers and wait until those have stored all its data.
    ///
    /// It waits for a majority of the voters (the first seven servers) and for every linked server. If it times out
    /// or you interrupt it, the server keeps running.
    Drain {
        #[command(flatten)]
        server: OneServer,
        /// Maximum time to wait, in seconds.
        #[arg(long, default_value_t = 60, value_name = "SECONDS")]
        limit: u32,
        /// Stop the server even if the drain times out.
        #[arg(long)]
        force: bool,
    },
    /// Back up a running or stopped server to a file or to standard output.
    Backup {
        #[command(flatten)]
        server: OneServer,
        /// The file to write, or - for standard output. An existing file is replaced only by a complete backup.
        /// Symbolic links are followed.
        #[arg(long)]
        out: PathBuf,
        /// Add the cluster's keys, so that `recover --from` keeps everyone logged in. The file is then worth the whole cluster.
        #[arg(long)]
        with_keys: bool,
    },
    /// Read a whole backup, check it for damage, and say what it holds. This needs no server.
    VerifyBackup {
        /// The backup, or - for standard input.
        file: PathBuf,
    },
    /// Save all messages and files of the cluster to a folder, including private ones.
    ///
    /// The messages are in export.jsonl, one JSON object per line. `import chatty` reads the folder. Unlike a backup,
    /// it has no accounts or settings. A server must be running on this machine.
    Export {
        /// A new or empty folder.
        folder: PathBuf,
        #[command(flatten)]
        server: AnyServer,
    },
    /// Remove the text of deleted and expired messages from the files of all running servers now.
    ///
    /// Servers also do this by themselves within a day. Run it on any server: all servers that it can reach rewrite
    /// their database, one after another, while users keep chatting. Each needs free space for a copy of its database.
    /// It names the servers that it cannot reach, and fails if deleted text may remain on one that it did reach.
    Purge {
        #[command(flatten)]
        server: AnyServer,
    },
    /// Add the history of a Slack workspace, or of another chatty cluster, to a running cluster.
    ///
    /// Messages keep their times and authors, and notify nobody. Users can keep chatting. Running it again adds only
    /// what is missing, so an interrupted import can be resumed.
    Import {
        #[command(flatten)]
        options: crate::import::ImportArgs,
        #[command(flatten)]
        server: AnyServer,
    },
    /// Restore a backup into the empty data folder of a new server.
    Restore {
        /// The file that `backup` wrote.
        #[arg(long)]
        from: PathBuf,
        /// The new server's configuration file.
        #[arg(long)]
        config: PathBuf,
        /// The cluster's folder, if it is on this machine. The server then gets a new identity first, as with
        /// `reissue`.
        #[arg(long)]
        dir: Option<PathBuf>,
    },
    /// Make a stopped server forget the cluster time, after the clocks of most servers were ahead.
    ///
    /// Cluster time never goes back by itself. Set the clocks, stop ALL servers, run this for each one, and start them
    /// again: a server that is left out passes the wrong time back to the others. Messages keep their timestamps, so
    /// new ones appear above those that are dated in the future.
    ResetClock {
        #[command(flatten)]
        server: OneServer,
    },
    /// Confirm that this machine's date is right, after it has jumped ahead by more than 30 days.
    ///
    /// Until then, a cluster of one server deletes no expired messages, and a server that reaches no majority rejects
    /// messages. Check the output of `date` first: messages that have expired by that date are permanently deleted.
    ConfirmDate {
        #[command(flatten)]
        server: AnyServer,
    },
    /// Check that a server would start with this configuration, and that browsers would trust its web app.
    ///
    /// This changes nothing, and works while the server is running.
    Check {
        #[command(flatten)]
        server: OneServer,
    },
    /// Run a server until SIGTERM or SIGINT; a second signal exits immediately.
    ///
    /// If this machine does not have the `listen` address yet, the server waits for it. SIGHUP reloads the
    /// certificates and the log level.
    Run {
        #[command(flatten)]
        server: OneServer,
    },
    /// Print a link to the live dashboard of servers, links and clients. It is valid for an hour.
    Live {
        #[command(flatten)]
        server: OneServer,
    },
    /// Print a link that makes whoever opens it first the owner of the cluster. It works once, for a day.
    ///
    /// A server must be running on this machine.
    Owner {
        #[command(flatten)]
        server: AnyServer,
    },
    /// Print a link with which a user sets a new password, such as an owner who forgot theirs.
    ///
    /// It works once, for a day. A server has to run on this machine.
    ResetPassword {
        /// The user's nick.
        nick: String,
        #[command(flatten)]
        server: AnyServer,
    },
    /// Print the cluster's URL, which clients on other machines use to connect.
    Url {
        #[command(flatten)]
        server: AnyServer,
    },
}

// The options of `init`.
#[derive(Debug, Args)]
struct Init {
    /// The cluster's folder; it may exist and hold other files.
    #[arg(long)]
    dir: PathBuf,
    /// Number of servers, all on this machine [default: 3].
    #[arg(long, value_name = "N", conflicts_with = "server")]
    servers: Option<u16>,
    /// UDP port of the first server, on 127.0.0.1; the others use the following ports [default: 7400].
    #[arg(long, value_name = "PORT", conflicts_with = "server")]
    base_port: Option<u16>,
    /// A server's name and the address at which clients and other servers reach it. Repeat for each server.
    #[arg(long, value_name = "NAME=HOST:PORT", value_parser = parse_named_address)]
    server: Vec<(String, String)>,
}

/// For how long a certificate is issued.
#[derive(Debug, Args)]
struct Validity {
    /// Validity of the certificates in days [default: 3650].
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=3650))]
    valid_days: Option<u32>,
    /// Validity in seconds, for testing what happens when a certificate expires.
    #[arg(long, value_name = "N", conflicts_with = "valid_days")]
    valid_seconds: Option<u32>,
}

impl Validity {
    fn duration(&self) -> Duration {
        match (self.valid_days, self.valid_seconds) {
            (_, Some(seconds)) => Duration::from_secs(seconds.into()),
            (Some(days), None) => Duration::from_hours(24 * u64::from(days)),
            (None, None) => SERVER_VALIDITY,
        }
    }
}

fn parse_guest_policy(text: &str) -> Result<GuestPolicy, &'static str> {
    Ok(if cluster::options::switch(text)? { GuestPolicy::Allowed } else { GuestPolicy::Refused })
}

/// Splits `NAME=HOST:PORT` into the name and the address.
fn parse_named_address(text: &str) -> Result<(String, String), String> {
    let (name, addr) = text.split_once('=').ok_or("use NAME=HOST:PORT, as in s1=10.0.0.1:7400")?;
    Ok((name.to_owned(), addr.to_owned()))
}

/// Parses the command line. For the [`COMMANDS_WITH_VARIABLES`], it also reads the environment
/// variables, unless help is requested. Exits after a usage error.
fn parse() -> Cli {
    let wants_help = std::env::args_os().any(|argument| argument == "--help" || argument == "-h");
    match command_with_variables() {
        Some(command) if !wants_help => parse_with_variables(&command),
        _ => Cli::parse(),
    }
}

/// Clap's definition of the subcommand on the command line, if that is one of the
/// [`COMMANDS_WITH_VARIABLES`].
fn command_with_variables() -> Option<clap::Command> {
    let name = std::env::args_os().nth(1)?;
    if !COMMANDS_WITH_VARIABLES.iter().any(|known| name == *known) {
        return None;
    }
    Cli::command().find_subcommand(name).cloned()
}

/// Parses the command line as if the command's environment variables were further flags. Exits
/// after a usage error, whose message names the variables instead of their flags.
fn parse_with_variables(command: &clap::Command) -> Cli {
    let parsed = arguments::from_environment(command).and_then(|flags| {
        Cli::try_parse_from(std::env::args_os().chain(flags))
            .map_err(|error| arguments::name_variables(error.into()))
    });

    parsed.unwrap_or_else(|error| {
        // Keep only the error itself, without clap's prefix and the usage text after it.
        let message = error.trim_start_matches("error: ");
        let first_paragraph = message.split("\n\n").next().unwrap_or_default();
        print_err(format!("chatty-server: {first_paragraph}"));
        std::process::exit(EXIT_USAGE)
    })
}

/// Parses the arguments, runs the command and prints the result.
pub fn main() -> ExitCode {
    let Err(error) = execute(parse().command) else { return ExitCode::SUCCESS };

    // If a server that logs in JSON has failed, its last message must be JSON too.
    let json_line = logging::json_line("ERROR", &error.to_string());
    print_err(json_line.unwrap_or_else(|| format!("chatty-server: {error}")));

    match error.downcast_ref() {
        Some(RunError::Excluded) => ExitCode::from(EXIT_EXCLUDED),
        // Under systemd, which provides the notify socket, this code prevents restarts of a server
        // whose configuration is wrong.
        Some(RunError::Check(check::CheckError::Config(_)))
            if systemd::notify_socket().is_some() =>
        {
            ExitCode::from(systemd::EXIT_CONFIG)
        }
        _ => ExitCode::FAILURE,
    }
}

/// Runs a parsed subcommand.
fn execute(command: Command) -> Outcome {
    match command {
        Command::New(args) => cluster::new::run(&args),
        Command::Join(args) => cluster::join::run(&args),
        Command::Serve(args) => serve::run(args),
        Command::Create(options) => remote::create(&options),
        Command::ScaleDown { addresses, remote } => remote::scale_down(&remote, &addresses),
        Command::Status { ready, server } => {
            cluster::lifecycle::status(&server.config_file()?, ready)
        }
        Command::Start { server } => cluster::lifecycle::start(&server.config_file()?),
        Command::Restart { server, limit, force } => cluster::lifecycle::restart(
            &server.config_file()?,
            Duration::from_secs(limit.into()),
            force,
        ),
        Command::Stop { server } => cluster::lifecycle::stop(&server.config_file()?),
        Command::Invite { revoke, server } => members::invite(&server.first_running()?, revoke),
        Command::Remove { name, server } => members::remove(&server.running()?, &name),
        Command::SetSite { name, site, voter, server } => {
            members::set_site(&server.first_running()?, name, site, voter)
        }
        Command::SetAddress { name, address, clients: true, server } => {
            let summary =
                members::set_client_address(&server.first_running()?, name, address.to_string())?;
            Ok(print_out(summary)?)
        }
        Command::SetAddress { name, address, clients: false, server } => {
            members::set_address(&server.running()?, &name, &address)
        }
        // `--confirm` is for a server whose certificate has expired. It takes the code that `adopt`
        // printed on the machine with the cluster's folder.
        Command::Adopt { options, server } => match (options.confirm, server.cluster_folder()) {
            (Some(code), _) => adopt::confirm(&server.running()?, code),
            (None, Some(dir)) => adopt::run(dir, &options),
            (None, None) => Err("name the folder that `init` made with --dir".into()),
        },
        Command::Recover { options, server } => match &options.from {
            Some(backup) if options.drill => cluster::drill::run(backup, server.folder(), &options),
            Some(backup) => cluster::restore::run(backup, server.folder(), &options),
            None if options.new_keys => recover::from_folder(&server.config_files(), &options),
            None => recover::without_lost(&server.first_running()?, &options),
        },
        Command::Config(command) => settings::run(command),
        Command::Sso(command) => sso_setup::run(command),
        Command::Email(command) => email::run(command),
        Command::Init(args) => init_cluster(args),
        Command::Reissue { dir, name } => reissue(&dir, &name),
        Command::Renew { dir, validity, names } => renew(&dir, &names, validity.duration()),
        Command::Reload { server } => reload(&server.config_file()?),
        Command::Drain { server, limit, force } => {
            let on_timeout = if force { OnTimeout::Stop } else { OnTimeout::Resume };
            drain(&server.config_file()?, Duration::from_secs(limit.into()), on_timeout)
        }
        Command::Backup { server, out, with_keys } => {
            backups::backup(&server.config_file()?, &out, with_keys)
        }
        Command::VerifyBackup { file } => backups::verify(&file),
        Command::Import { options, server } => {
            crate::import::run(&options, &server.first_running()?)
        }
        Command::Export { folder, server } => {
            let summary = chatty_services::export::export(&server.first_running()?, &folder)?;
            Ok(print_out(format!("exported to {}: {summary}", folder.display()))?)
        }
        Command::Purge { server } => purge(&server),
        Command::Restore { from, config, dir } => backups::restore(&config, &from, dir.as_deref()),
        Command::ResetClock { server } => reset_clock(&server.config_file()?),
        Command::Check { server } => check_config(&server.config_file()?),
        Command::Run { server } => run_server(&server.config_file()?),
        Command::Live { server } => print_live_link(&server.config_file()?),
        Command::Owner { server } => print_owner_link(&server),
        Command::ResetPassword { nick, server } => print_reset_link(&nick, &server),
        Command::Url { server } => print_url(&server),
        Command::ConfirmDate { server } => confirm_date(&server),
        Command::Up { dir, add: true, .. } => up::members::add(dir.as_deref()),
        Command::Up { dir, remove: Some(name), .. } => up::members::remove(dir.as_deref(), &name),
        Command::Up { dir, servers, port, guests, irc, names, .. } if names.is_empty() => {
            up::up(dir.as_deref(), servers, port, guests, irc).map_err(Into::into)
        }
        Command::Up { dir, names, .. } => up::up_only(&names, dir.as_deref()).map_err(Into::into),
        Command::Down { dir } => up::down(dir.as_deref()).map_err(Into::into),
    }
}

fn init_cluster(args: Init) -> Outcome {
    let Init { dir, servers: count, base_port, server: named } = args;
    let cluster = init::init(&dir, &ClusterSpec { count, base_port, named })?;

    let mut summary = String::new();
    for server in &cluster.servers {
        let config = cluster.layout.server(&server.name).config();
        summary += &format!("{} at {}: {}\n", server.name, server.addr, config.display());
    }
    let print_result = print_out(summary + &cluster.url());

    // This goes to standard error, because scripts expect the URL as the last line of standard
    // output.
    let program = std::env::args_os().next().unwrap_or_else(|| "chatty-server".into());
    print_err(format!("\n{}", init::next_steps(&cluster, Path::new(&program))));

    // The owner's link goes to standard error too. It is secret, and piped standard output may be
    // stored somewhere.
    cluster.print_owner_link(&mut std::io::stderr());

    // A failure to print the summary is only reported now. Returning earlier would lose the owner's
    // link, which is printed just once.
    Ok(print_result?)
}

/// Prints the cluster's URL, from the cluster's folder if `--dir` names one, and otherwise from a
/// server's files.
fn print_url(server: &AnyServer) -> Outcome {
    let url = match server.cluster_folder() {
        Some(dir) => init::open(dir)?.url(),
        None => {
            let files = server.config_files();
            let config = config::load(files.first().ok_or(NO_SERVER)?)?;
            members::url(&config)?
        }
    };
    Ok(print_out(url)?)
}

/// Gives the server `name` a new identity, and prints its new disk ID and certificate number.
fn reissue(dir: &Path, name: &str) -> Outcome {
    let identity = init::reissue(dir, name)?;
    Ok(print_out(format!(
        "{name} is {} now, certificate {}",
        identity.server, identity.generation
    ))?)
}

/// Fails if the server would not start. Otherwise it prints how long the certificate lasts, and any
/// warnings.
fn check_config(config_file: &Path) -> Outcome {
    let (config, credentials) = check::check(config_file)?;
    let remaining = credentials.validity.remaining(std::time::SystemTime::now());
    let validity = match remaining.as_secs() / SECONDS_PER_DAY {
        NEVER_EXPIRES_DAYS.. => "does not expire".to_owned(),
        days => format!("is valid for {days} more days"),
    };
    print_out(format!("{}: good; its certificate {validity}", config.name))?;

    // Warn of keys in `server.toml` that a cluster setting overrides, and of sizes without a unit.
    let file_keys = config::FileKeys::read(&config);
    let overridden = file_keys.overridden(&stored_settings::read(&config));
    let warnings = [overridden, file_keys.suspicious_sizes(), check::warnings(&config)].concat();
    for warning in warnings {
        print_out(format!("{}: {warning}", config.name))?;
    }

    for problem in check::web_problems(&config) {
        print_out(format!("{}: web app: {problem}", config.name))?;
    }
    for problem in check::irc_problems(&config) {
        print_out(format!("{}: IRC: {problem}", config.name))?;
    }
    Ok(())
}

fn reset_clock(config_file: &Path) -> Outcome {
    let config = config::load(config_file)?;
    let saved_ms = reset_clock::reset(&config)?;

    let ahead_ms = saved_ms.saturating_sub(unix_ms(std::time::SystemTime::now()));
    let comparison = match ahead_ms / 1000 {
        0 => "was not ahead of".to_owned(),
        seconds => format!("was {seconds} s ahead of"),
    };
    Ok(print_out(format!(
        "{}: reset; its cluster time {comparison} this machine's clock. Reset all servers before you start any.",
        config.name
    ))?)
}

fn confirm_date(server: &AnyServer) -> Outcome {
    let summary = control::confirm_date(&server.first_running()?)?;
    Ok(print_out(summary)?)
}

fn print_live_link(config_file: &Path) -> Outcome {
    let link = control::live_link(&config::load(config_file)?)?;
    Ok(print_out(link)?)
}

fn print_owner_link(server: &AnyServer) -> Outcome {
    print_out(control::owner_link(&server.first_running()?, |line| print_err(line))?)?;
    print_err("It works once, for a day: run `chatty own` and paste it.");
    Ok(())
}

fn print_reset_link(nick: &str, server: &AnyServer) -> Outcome {
    print_out(control::reset_link(&server.first_running()?, nick)?)?;
    print_err(
        "It works once, for a day: open it in a browser, or run `chatty accept` and paste it.",
    );
    Ok(())
}

/// Runs a server in this process until it stops.
fn run_server(config_file: &Path) -> Outcome {
    run::from_file(config_file).map_err(|error| match error {
        // The process executes itself again, because starting repairs a damaged database. `restart`
        // only returns if it gives up.
        RunError::Damaged(reason) => restart::restart(reason).into(),
        error => error.into(),
    })
}

fn renew(dir: &Path, names: &[String], validity: Duration) -> Outcome {
    for identity in init::renew(dir, names, validity)? {
        let file = init::Layout::of(dir).server(&identity.slot).cert();
        print_out(format!("{}: a new certificate is in {}", identity.slot, file.display()))?;
    }
    Ok(())
}

fn reload(config_file: &Path) -> Outcome {
    let config = config::load(config_file)?;
    Ok(print_out(format!("{}: {}", config.name, control::reload(&config)?))?)
}

fn drain(config_file: &Path, limit: Duration, on_timeout: OnTimeout) -> Outcome {
    let config = config::load(config_file)?;
    let summary = control::drain(&config, limit, on_timeout, |line| {
        // The drain continues if progress cannot be printed; the final line reports the outcome.
        let _ = print_out(format!("{}: {line}", config.name));
    })?;
    Ok(print_out(format!("{}: stopped: {summary}", config.name))?)
}

fn purge(server: &AnyServer) -> Outcome {
    let config = server.first_running().map_err(|error| {
        format!(
            "{error}\nOnly a running server can purge its files. Start it, then run this again."
        )
    })?;

    let summary = control::purge(&config, |line| {
        // The purge continues if progress cannot be printed; the exit code reports the outcome.
        let _ = print_out(line);
    })?;
    Ok(print_out(summary)?)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use chatty_reference::{assert_current, command_line};
    use clap::CommandFactory as _;

    #[test]
    fn reference_lists_every_command() {
        let mut program = super::Cli::command();
        program.build();
        let about = program.get_long_about().unwrap();
        let grouped = super::help::GROUPS.iter().flat_map(|(_heading, commands)| *commands);
        let grouped_names = grouped.map(|(name, _summary)| *name);
        let declared_names =
            program.get_subcommands().map(clap::Command::get_name).filter(|name| *name != "help");
        assert_eq!(
            grouped_names.clone().collect::<BTreeSet<_>>(),
            declared_names.collect(),
            "the groups in --help must list exactly the declared commands"
        );

        let commands = command_line::commands(
            grouped_names.map(|name| program.find_subcommand(name).unwrap()),
        );
        assert_current("server-commands.md", "commands", format!("{about}\n\n{commands}"));
    }
}
