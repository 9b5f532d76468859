//! `bench --logins`: users who have only a name and a password all lose their server at once.
//! Clients that store a token, as chatty's own do, are measured by `storm.rs`.
//!
//! Time is measured from the exit of the server's process.

use std::time::{Duration, Instant};

use chatty_client::Cluster;
use chatty_protocol::client::{ClientEvent, Roam};

use super::accounts::{Accounts, log_in};
use super::processes::ServerProcess;
use super::storm::{self, Arrival, ArrivalSender, ClientSetup, FailoverReport};
use super::{Plan, failover, password_guessing};
use crate::Trouble;
use crate::output::printer::Printer;

/// The timeout for the initial logins. The server may have to compute the slow hash of every
/// password.
const SETUP_TIMEOUT: Duration = Duration::from_secs(600);
/// The timeout for all users to log in again.
const RECOVERY_TIMEOUT: Duration = Duration::from_secs(180);

/// Runs `--guesses`, `--logins`, or both. With both, the guessing goes on during the logins.
pub async fn run(
    cluster: &Cluster,
    out: Printer,
    plan: &Plan,
    server: &str,
) -> Result<(), Trouble> {
    let addr = cluster.address_of(server)?;
    let clients = plan.logins.unwrap_or(0);
    let process = match clients {
        0 => None,
        _ => Some(ServerProcess::find(cluster, server)?),
    };

    // One more account than there are clients is needed, as the target of the guesses.
    let accounts = Accounts::prepare(cluster, out, plan, clients + 1).await?;
    let _guessing = match plan.guesses {
        Some(rate) => {
            let target = accounts.login(clients);
            let guesser =
                password_guessing::run(cluster, out, plan.seconds, addr.as_str(), target, rate)
                    .await?;
            Some(guesser)
        }
        None => None,
    };
    let Some(process) = process else { return Ok(()) };

    let plan = Plan { clients, ..plan.clone() };
    let start_client = move |setup, arrived| run_client(accounts.clone(), setup, arrived);
    let mut arrivals = storm::spawn_clients(&plan, cluster, Roam::Only(addr), start_client);
    let first_server = storm::gather(out, &plan, &mut arrivals, SETUP_TIMEOUT).await?;

    let exited_at = failover::wait_for_exit(&process).await?;
    let recoveries = failover::wait_for_recovery(
        clients,
        &mut arrivals,
        first_server.as_str(),
        exited_at,
        RECOVERY_TIMEOUT,
    )
    .await?;
    let moved = FailoverReport::of("logged_in", &recoveries);
    out.print(&moved, |_| moved.summary("have logged in"))
}

/// Logs in at the chosen server, then at any server whenever the connection is lost.
async fn run_client(accounts: Accounts, setup: ClientSetup, arrived: ArrivalSender) {
    let ClientSetup { client, mut config, mut seed, way, attach_permit } = setup;
    let mut attach_permit = Some(attach_permit);
    loop {
        let logged_in = log_in(&way, config.clone(), seed, accounts.login(client)).await;
        attach_permit.take();
        let (driver, arrival) = match logged_in {
            Ok((driver, server)) => {
                (Some(driver), Ok(Arrival { client, server, at: Instant::now(), outage: None }))
            }
            Err(error) => (None, Err(format!("client {client}: {error}"))),
        };
        if arrived.send(arrival).is_err() {
            return;
        }

        let Some(mut driver) = driver else { return };
        while !is_disconnect(&driver.next().await) {}

        // The next login uses a new driver, because this one would reconnect with its token.
        config.roam = Roam::Anywhere;
        seed = seed.wrapping_add(1);
    }
}

/// Whether the event means that an attached client has lost its session.
const fn is_disconnect(event: &ClientEvent) -> bool {
    matches!(
        event,
        ClientEvent::Lost { .. } | ClientEvent::Unreachable { .. } | ClientEvent::Ended(_)
    )
}
