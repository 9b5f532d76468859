//! Waits until a server can create or join the cluster, and then writes its files.

use std::fs::File;

use chatty_core::id::{ClusterId, Slot};
use chatty_runtime::system::file_owner::as_owner_of;
use chatty_runtime::system::files::{self, Readable};
use chatty_runtime::system::random;
use chatty_services::enrolment::discovery::{MemberState, Peers};
use chatty_services::enrolment::join_link::JoinLink;
use chatty_services::runtime::signals::Signals;
use chatty_services::system::console::print_err;

use super::super::home::Home;
use super::super::join::{self, Join};
use super::super::{Outcome, new, service};
use super::arguments::Serve;
use super::decision::{Candidate, Decision, members};
use super::empty::EmptyListener;
use super::{Folder, HOSTING_FILE, RETRY_INTERVAL};

/// Returns once the folder holds a member.
pub(super) fn run(serve: &Serve, home: &Home, peers: &Peers, folder: Folder) -> Outcome {
    let runtime =
        tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build()?;
    // The first process of a container ignores signals that it does not handle.
    runtime.block_on(async { Signals::install() })?;
    if folder == Folder::Removed {
        print_err(
            "This server is no longer in the cluster, and stays out. Its messages \
             are kept. To add it again, start it once with CHATTY_REJOIN=yes.",
        );
        // After an exit, it would only be restarted.
        return runtime.block_on(std::future::pending());
    }
    service::prepare(home).map_err(|error| format!("CHATTY_DIR: {error}"))?;
    let lock = File::open(&home.dir)?;
    lock.try_lock()
        .map_err(|_| "CHATTY_DIR: another server is using this folder; give each its own")?;
    let is_first = peers.list.first().is_none_or(|first| *first == peers.address);
    let mut is_new = folder == Folder::Empty && serve.create;
    let (mut listener, mut logged) = (None, String::new());
    loop {
        let may_create = is_new && is_first;
        let answers =
            runtime.block_on(peers.ask_all(&[], may_create.then(|| folder_id(home)).transpose()?));
        // Once a cluster was seen, this server helps to create no other.
        is_new &= members(&answers).is_empty();
        if !is_new {
            // Its port takes a moment to become free.
            if listener.take().is_some() {
                std::thread::sleep(RETRY_INTERVAL);
            }
        } else if !is_first && listener.is_none() {
            let start = async {
                EmptyListener::start(serve.address.listen(), serve.preferred_name()?, peers.clone())
            };
            listener =
                Some(runtime.block_on(start).map_err(|error| format!("CHATTY_ADDRESS: {error}"))?);
        }
        let candidate = Candidate {
            address: &peers.address,
            may_create,
            pending: join::pending_disk(home)?,
            replace_after: serve.replace_after,
        };
        let reason = match candidate.decide(&answers) {
            Decision::Create => break create(serve, home),
            Decision::Wait(reason) => reason,
            Decision::Join { through, replacing } => match enrol(serve, home, through, replacing) {
                Ok(()) => break Ok(()),
                Err(error) => error.to_string(),
            },
        };
        if reason != logged {
            print_err(format!("Waiting: {reason}"));
            logged = reason;
        }
        std::thread::sleep(RETRY_INTERVAL);
    }
}

/// Tells this folder from another one with the same address, also after a restart.
fn folder_id(home: &Home) -> Outcome<String> {
    let (file, new) = (home.data().join("founder-id"), random::hex_key()?);
    if !files::exists(&file)? {
        as_owner_of(&home.dir, || files::write(&file, &new, Readable::ByOwner))?;
    }
    Ok(files::read(&file)?)
}

fn create(serve: &Serve, home: &Home) -> Outcome {
    let Serve { address, options, .. } = serve;
    address.check_free().map_err(|error| format!("CHATTY_ADDRESS: {error}"))?;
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

fn enrol(serve: &Serve, home: &Home, through: &MemberState, replacing: Option<Slot>) -> Outcome {
    let link = JoinLink {
        addresses: vec![through.address.clone()],
        authority: through.authority.parse()?,
        ticket: through.ticket.clone(),
    };
    let free = Some(serve.preferred_name()?)
        .filter(|it| serve.name.is_some() || through.view.roster.named(it).is_none());
    let mut join = Join::at(
        serve.address.clone(),
        replacing.clone().or(free),
        replacing.is_some(),
        &serve.options,
    );
    join.site = serve.site.clone();
    // Joining writes a new configuration.
    files::remove(&home.data().join(HOSTING_FILE))?;
    join::enrol(&join, home, &link)?;
    print_err(format!("Joined the cluster through {}.", through.address));
    Ok(())
}
