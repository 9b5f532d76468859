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
    // The last account is the target of the guesses.
    let accounts = Accounts::prepare(cluster, out, plan, clients + 1).await?;
    let _guessing = match plan.guesses {
        Some(rate) => {
            let whose = accounts.login(clients);
            Some(
                password_guessing::run(cluster, out, plan.seconds, addr.as_str(), whose, rate)
                    .await?,
            )
        }
        None => None,
    };
    let Some(process) = process else { return Ok(()) };

    let plan = Plan { clients, ..plan.clone() };
    let live = move |begin, arrived| run_client(accounts.clone(), begin, arrived);
    let mut arrivals = storm::spawn_clients(&plan, cluster, Roam::Only(addr), live);
    let first = storm::gather(out, &plan, &mut arrivals, SETUP_TIMEOUT).await?;
    let ended = failover::wait_for_exit(&process).await?;
    let back = failover::wait_for_recovery(
        clients,
        &mut arrivals,
        first.as_str(),
        ended,
        RECOVERY_TIMEOUT,
    )
    .await?;
    let moved = FailoverReport::of("logged_in", &back);
    out.print(&moved, |_| moved.summary("have logged in"))
}

/// Logs in at the chosen server, then at any server whenever the connection is lost.
async fn run_client(accounts: Accounts, setup: ClientSetup, arrived: ArrivalSender) {
    let ClientSetup { client, mut config, mut seed, way, attach_permit } = setup;
    let mut attach_permit = Some(attach_permit);
    loop {
        let came = log_in(&way, config.clone(), seed, accounts.login(client)).await;
        attach_permit.take();
        let (driver, arrival) = match came {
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

        // The driver is dropped, because it would reconnect with its token.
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
