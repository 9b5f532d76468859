//! The stage of `chatty-server serve` for a folder that holds no member of a cluster.
//!
//! [`run`] keeps asking the *peers*, the other servers in `CHATTY_PEERS`, whether they are members
//! or still *empty* (without data). From their answers, `decision.rs` decides whether this server
//! creates the cluster, joins it, or waits. Creating and joining only write the server's files. The
//! next stage then runs the server. A server that was removed from its cluster only waits.
//!
//! All waiting ends when another command, such as `recover`, requests a *pause* in order to work on
//! the folder.

use std::fs::File;
use std::path::PathBuf;

use chatty_core::id::{ClusterId, ServerName};
use chatty_core::types::problem::Problem;
use chatty_runtime::system::file_owner::as_owner_of;
use chatty_runtime::system::files::{self, Readable};
use chatty_runtime::system::random;
use chatty_services::backup::folder::backups_in;
use chatty_services::config;
use chatty_services::control::SettingChange;
use chatty_services::enrolment::discovery::{Answers, Caller, MemberState, Peers, members};
use chatty_services::enrolment::join_link::JoinLink;
use chatty_services::lineage::HOW_TO_REPLACE_SECRET;
use chatty_services::local_state::set_problem;
use chatty_services::runtime::signals::Signals;
use chatty_services::system::console::print_err;

use super::super::home::Home;
use super::super::join::Join;
use super::super::{Outcome, enrol, new, pause, service};
use super::arguments::{Creation, Serve};
use super::decision::{Candidate, Decision};
use super::empty::EmptyListener;
use super::{FolderState, HOSTING_FILE, RETRY_INTERVAL, is_first_server, record_instance};

/// The reason for waiting that is logged until `chatty-server create` is run.
const NOT_REQUESTED: &str = "no peer answers as a member. If all servers have lost their data, run \
    `chatty-server recover --from BACKUP` on one of them. For a new, empty chat, run `chatty-server create`";

/// Creates or joins a cluster. Returns once the folder holds a member, or a pause is requested.
pub(super) fn run(serve: &Serve, home: &Home, peers: &Peers, state: FolderState) -> Outcome {
    let runtime =
        tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build()?;

    // Install signal handlers, because the first process of a container ignores signals that it
    // does not handle.
    runtime.block_on(async { Signals::install() })?;

    if state == FolderState::Removed {
        return stay_out(serve, home);
    }

    service::prepare(home).map_err(|error| format!("CHATTY_DIR: {error}"))?;

    // The lock lasts until this function returns. A command that requests a pause waits for it.
    let lock = File::open(&home.dir)?;
    lock.try_lock()
        .map_err(|_| "CHATTY_DIR: another server is using this folder; give each its own")?;

    let is_first = is_first_server(peers);
    let folder_with_backups =
        serve.backups.as_ref().filter(|folder| !backups_in(folder).is_empty());

    // Whether this server agrees to a new cluster, whichever server creates it. It doesn't if it
    // knows of an earlier cluster, from its own folder, from a backup or from a peer.
    let mut allows_new_cluster = state == FolderState::Empty
        && serve.create != Creation::Never
        && folder_with_backups.is_none();
    // Whether the operator has asked for a new cluster, by an option or by `chatty-server create`.
    let mut is_creation_requested = serve.create == Creation::AtOnce;

    let mut initial_settings = Vec::new();
    let mut listener = None;
    let mut last_reason = String::new();
    while !pause::is_requested(home) {
        if let Some(settings) = listener.as_ref().and_then(EmptyListener::requested_creation) {
            is_creation_requested = true;
            initial_settings = settings;
        }

        // Sending an ID as `founder` asks the peers to agree that this server creates the cluster.
        let may_create = allows_new_cluster && is_first && is_creation_requested;
        let founder = if may_create { Some(read_or_create_folder_id(home)?) } else { None };
        let answers = runtime.block_on(peers.ask_all(Caller { founder, ..Caller::default() }));
        if !members(&answers).is_empty() {
            allows_new_cluster = false;
        }

        // Answer as an empty server only while waiting for another one to create the cluster, or
        // for `chatty-server create`. Dropping the listener frees the server's port.
        let should_listen = allows_new_cluster && !may_create;
        if !should_listen {
            listener = None;
        } else if listener.is_none() {
            listener = Some(start_listener(serve, peers)?);
        }

        let candidate = Candidate {
            address: &peers.address,
            may_create,
            pending_disk: enrol::pending_disk(home)?,
            replace_after_seconds: serve.replace_after,
        };

        // Return if creating or joining succeeds. Otherwise keep the reason, and try again.
        let reason = match candidate.decide(&answers) {
            // A new container's name can take a while to appear in DNS.
            Decision::Create => match serve.address.resolve() {
                Ok(_) => return create_cluster(serve, home, &initial_settings),
                Err(error) => format!("CHATTY_ADDRESS: {error}"),
            },
            Decision::Wait(reason) => {
                let awaits_request = allows_new_cluster && !is_creation_requested;
                explain_wait(reason, &answers, folder_with_backups, awaits_request)
            }
            Decision::Join { through, replacing } => {
                match join_cluster(serve, home, through, replacing) {
                    Ok(()) => return Ok(()),
                    Err(error) => error.to_string(),
                }
            }
        };

        if reason != last_reason {
            report_waiting(serve, home, &reason)?;
            last_reason = reason;
        }
        std::thread::sleep(RETRY_INTERVAL);
    }
    Ok(())
}

/// Starts telling callers on the server's port that this server is empty.
fn start_listener(serve: &Serve, peers: &Peers) -> Outcome<EmptyListener> {
    let started =
        EmptyListener::start(serve.address.listen(), serve.preferred_name()?, peers.clone());
    Ok(started.map_err(|error| format!("CHATTY_ADDRESS: {error}"))?)
}

/// Reports that the server was removed, in the log and for `chatty health`. It then waits until a
/// pause is requested.
fn stay_out(serve: &Serve, home: &Home) -> Outcome {
    let summary = "This server is no longer in the cluster, and stays out. Its messages are kept.";
    let action =
        "To add it again, run `chatty-server join` on it, or start it once with CHATTY_REJOIN=yes.";
    print_err(format!("{summary} {action}"));

    let name = match config::name_in(&home.config_file()) {
        Some(name) => name,
        None => serve.preferred_name()?,
    };
    set_problem(&home.data(), Some(&Problem::new("left_out", name.as_str(), summary, action)))?;

    // If the process exited, it would only be restarted.
    while !pause::is_requested(home) {
        std::thread::sleep(RETRY_INTERVAL);
    }
    Ok(())
}

/// Returns the most helpful explanation of why the server waits, or else the decision's own
/// `reason`.
///
/// `backups` is the backup folder, if it has any backups. `awaits_request` means that the server
/// would create a cluster, or agree to one, after `chatty-server create`.
fn explain_wait(
    reason: String,
    answers: &Answers,
    backups: Option<&PathBuf>,
    awaits_request: bool,
) -> String {
    // A wrong secret comes first. The peers' errors are only texts, so it is recognised by their
    // wording: the secret was retired after a theft, or it differs from this server's.
    for (address, answer) in answers {
        let Err(refusal) = answer else { continue };
        let is_about_secret = refusal.ends_with(HOW_TO_REPLACE_SECRET)
            || (backups.is_some() && refusal.contains("another CHATTY_SECRET"));
        if is_about_secret {
            return format!("{address}: {}", refusal.trim_end_matches('.'));
        }
    }

    if let Some(backups) = backups
        && members(answers).is_empty()
    {
        return format!(
            "no peer answers as a member, and there are backups in {0}. If all servers have lost \
             their data, run `chatty-server recover --from {0}` on one of them. For an empty chat, \
             move the backups away",
            backups.display()
        );
    }
    if awaits_request { NOT_REQUESTED.to_owned() } else { reason }
}

/// Logs why the server waits, and records the reason in its data folder for `chatty health`.
fn report_waiting(serve: &Serve, home: &Home, reason: &str) -> Outcome {
    print_err(format!("Waiting: {reason}"));
    let name = serve.preferred_name()?;
    let summary = format!("{name} is not a member yet, and waits.");
    let problem = Problem::new("waiting", name.as_str(), &summary, &format!("Reason: {reason}."));
    set_problem(&home.data(), Some(&problem))?;
    Ok(())
}

/// Returns a random ID that distinguishes this folder from another one with the same address. It is
/// stored, so that it survives a restart.
fn read_or_create_folder_id(home: &Home) -> Outcome<String> {
    let file = home.data().join("founder-id");
    let new_id = random::hex_key()?;
    if !files::exists(&file)? {
        as_owner_of(&home.dir, || files::write(&file, &new_id, Readable::ByOwner))?;
    }
    Ok(files::read(&file)?)
}

/// Makes the folder the first server of a new cluster. `settings` are saved in a file, from which
/// the next stage stores them in the running cluster.
fn create_cluster(serve: &Serve, home: &Home, settings: &[SettingChange]) -> Outcome {
    let Serve { address, options, .. } = serve;
    address.check_free().map_err(|error| format!("CHATTY_ADDRESS: {error}"))?;
    let settings = serde_json::to_string(settings)?;
    as_owner_of(&home.dir, || {
        files::write(&home.data().join(super::SETTINGS_FILE), &settings, Readable::ByOwner)
    })?;

    new::found(
        home,
        ClusterId::new(random::uuid_v4()?),
        &serve.preferred_name()?,
        address,
        options.public.clone(),
        options.settings(address)?,
    )?;
    print_err("Created a new cluster.");
    Ok(())
}

/// Has the member `through` admit this server, and writes the server's files. `replacing` names an
/// old member at this address, which is removed first and whose name this server takes.
fn join_cluster(
    serve: &Serve,
    home: &Home,
    through: &MemberState,
    replacing: Option<ServerName>,
) -> Outcome {
    let link = JoinLink {
        addresses: vec![through.address.clone()],
        authority: through.authority.parse()?,
        ticket: through.ticket.clone(),
    };

    // A default name that is already taken is left out, so that the cluster chooses one.
    let preferred_name = serve.preferred_name()?;
    let is_free = through.view.roster.named(&preferred_name).is_none();
    let own_name = (serve.name.is_some() || is_free).then_some(preferred_name);

    let replaces = replacing.is_some();
    let name = replacing.or(own_name);
    let mut join = Join::at(serve.address.clone(), name, replaces, &serve.options);
    join.site = serve.site.clone();

    // Joining may write a new configuration. Without this file, the next stage applies the options
    // for the web app again.
    files::remove(&home.data().join(HOSTING_FILE))?;
    enrol::enrol(&join, home, &link, &through.view)?;
    if let Some(instance) = &serve.instance {
        record_instance(&home.data(), instance)?;
    }
    print_err(format!("Joined the cluster through {}.", through.address));
    Ok(())
}
