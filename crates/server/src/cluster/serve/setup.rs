//! The stage of `chatty-server serve` for a folder that holds no member.
//!
//! It polls the peers until `decision.rs` says that the server can create or join the cluster, and
//! then writes the server's files. A server that was removed only waits.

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
use super::{Folder, HOSTING_FILE, RETRY_INTERVAL, record_instance};

const NOT_REQUESTED: &str = "no peer answers as a member. If all servers have lost their data, run \
    `chatty-server recover --from BACKUP` on one of them. For a new, empty chat, run `chatty-server create`";

/// Returns once the folder holds a member, or a command wants to work on it.
pub(super) fn run(serve: &Serve, home: &Home, peers: &Peers, folder: Folder) -> Outcome {
    let runtime =
        tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build()?;

    // The first process of a container ignores signals that it does not handle.
    runtime.block_on(async { Signals::install() })?;
    if folder == Folder::Removed {
        return stay_out(serve, home);
    }

    service::prepare(home).map_err(|error| format!("CHATTY_DIR: {error}"))?;
    let lock = File::open(&home.dir)?;
    lock.try_lock()
        .map_err(|_| "CHATTY_DIR: another server is using this folder; give each its own")?;

    let is_first = peers.list.first().is_none_or(|first| *first == peers.address);
    let backups = serve.backups.as_ref().filter(|folder| !backups_in(folder).is_empty());
    let mut is_new =
        folder == Folder::Empty && serve.create != Creation::Never && backups.is_none();

    let mut is_wanted = serve.create == Creation::AtOnce;
    let mut settings = Vec::new();
    let mut listener = None;
    let mut logged = String::new();
    while !pause::is_requested(home) {
        if let Some(requested) = listener.as_ref().and_then(EmptyListener::requested_creation) {
            is_wanted = true;
            settings = requested;
        }
        let may_create = is_new && is_first && is_wanted;
        let founder = may_create.then(|| folder_id(home)).transpose()?;
        let answers = runtime.block_on(peers.ask_all(Caller { founder, ..Caller::default() }));

        // Once a cluster was seen, this server helps to create no other.
        is_new &= members(&answers).is_empty();

        // Answer as an empty server only while waiting for another one to create the cluster, or
        // for `chatty-server create`.
        if !is_new || may_create {
            listener = None;
        } else if listener.is_none() {
            let start = EmptyListener::start(
                serve.address.listen(),
                serve.preferred_name()?,
                peers.clone(),
            );
            listener = Some(start.map_err(|error| format!("CHATTY_ADDRESS: {error}"))?);
        }

        let candidate = Candidate {
            address: &peers.address,
            may_create,
            pending: enrol::pending_disk(home)?,
            replace_after: serve.replace_after,
        };

        let reason = match candidate.decide(&answers) {
            // A new container's name can take a while to appear in DNS.
            Decision::Create => match serve.address.resolve() {
                Ok(_) => return create(serve, home, &settings),
                Err(error) => format!("CHATTY_ADDRESS: {error}"),
            },
            Decision::Wait(reason) => {
                let awaits_request = is_new && !is_wanted;
                explain_wait(reason, &answers, backups, awaits_request)
            }
            Decision::Join { through, replacing } => match enrol(serve, home, through, replacing) {
                Ok(()) => return Ok(()),
                Err(error) => error.to_string(),
            },
        };

        if reason != logged {
            report_waiting(serve, home, &reason)?;
            logged = reason;
        }
        std::thread::sleep(RETRY_INTERVAL);
    }
    Ok(())
}

/// Reports that the server was removed, and waits until a command wants to work on its folder.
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

/// Returns the most helpful explanation of why the server waits, which may be the decision's own
/// `reason`. `backups` is the backup folder, if it has any backups.
fn explain_wait(
    reason: String,
    answers: &Answers,
    backups: Option<&PathBuf>,
    awaits_request: bool,
) -> String {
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

/// Logs why the server waits, and records that as a problem in its data folder.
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
fn folder_id(home: &Home) -> Outcome<String> {
    let file = home.data().join("founder-id");
    let new = random::hex_key()?;
    if !files::exists(&file)? {
        as_owner_of(&home.dir, || files::write(&file, &new, Readable::ByOwner))?;
    }
    Ok(files::read(&file)?)
}

fn create(serve: &Serve, home: &Home, settings: &[SettingChange]) -> Outcome {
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

fn enrol(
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
    let name = Some(serve.preferred_name()?)
        .filter(|name| serve.name.is_some() || through.view.roster.named(name).is_none());
    let mut join = Join::at(
        serve.address.clone(),
        replacing.clone().or(name),
        replacing.is_some(),
        &serve.options,
    );
    join.site = serve.site.clone();

    // Joining may write a new configuration, so the web options have to be applied again.
    files::remove(&home.data().join(HOSTING_FILE))?;
    enrol::enrol(&join, home, &link, &through.view)?;
    if let Some(id) = &serve.instance {
        record_instance(&home.data(), id)?;
    }
    print_err(format!("Joined the cluster through {}.", through.address));
    Ok(())
}
