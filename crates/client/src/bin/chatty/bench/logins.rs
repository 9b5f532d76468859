//! `bench --logins`: measures a failover of clients that have only a name and a password. Clients
//! that store a token, as chatty's own do, are measured by `storm.rs`.
//!
//! All clients log in at one server, which the user then stops. Each client logs in again at
//! another server, and reports an [`Arrival`] after every login. The result is the time from the
//! exit of the server's process to those logins.
//!
//! `--guesses` starts here too, because it uses the same accounts and can run at the same time.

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

    // With `--guesses` alone, there are no clients and no server is stopped.
    let process = match clients {
        0 => None,
        _ => Some(ServerProcess::find(cluster, server)?),
    };

    // The clients use the accounts `0..clients`. One more account is the target of the guesses.
    let accounts = Accounts::prepare(cluster, out, plan, clients + 1).await?;

    // The guesser keeps running until it is dropped at the end of this function.
    let _guesser = match plan.guesses {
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
    let start_client =
        move |setup, arrival_sender| run_client(accounts.clone(), setup, arrival_sender);
    let mut arrivals = storm::spawn_clients(&plan, cluster, Roam::Only(addr), start_client);
    let first_server =
        storm::wait_and_ask_to_stop(out, &plan, &mut arrivals, SETUP_TIMEOUT).await?;

    let exited_at = failover::wait_for_exit(&process).await?;
    let recoveries = failover::wait_for_recovery(
        clients,
        &mut arrivals,
        first_server.as_str(),
        exited_at,
        RECOVERY_TIMEOUT,
    )
    .await?;
    let report = FailoverReport::new("logged_in", &recoveries);
    out.print(&report, |_| report.summary("have logged in"))
}

/// Runs one client. It logs in at the server of `--server`, and then at any server whenever it
/// loses its connection.
async fn run_client(accounts: Accounts, setup: ClientSetup, arrival_sender: ArrivalSender) {
    let ClientSetup { client, mut config, mut seed, connector, attach_permit } = setup;
    let mut attach_permit = Some(attach_permit);
    loop {
        let logged_in = log_in(&connector, config.clone(), seed, accounts.login(client)).await;
        // Only the first login holds a permit. After the failover, all clients log in at once.
        drop(attach_permit.take());

        let (mut driver, server) = match logged_in {
            Ok(session) => session,
            Err(error) => {
                // If the receiver is gone, the benchmark is over anyway.
                let _ = arrival_sender.send(Err(format!("client {client}: {error}")));
                return;
            }
        };
        let arrival = Arrival { client, server, at: Instant::now(), outage: None };
        if arrival_sender.send(Ok(arrival)).is_err() {
            return;
        }

        // Ignore all events until the connection is lost.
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
