//! `bench --logins`: users who have only a name and a password all lose their server at once.
//! Clients that store a token, as chatty's own do, are measured by `storm.rs`.
//!
//! Time is measured from the exit of the server's process.

use std::time::{Duration, Instant};

use chatty_client::Cluster;
use chatty_core::client::{ClientEvent, Roam};

use super::accounts::{Accounts, log_in};
use super::servers::Running;
use super::storm::{self, Arrival, Arrived, Begin, Moved};
use super::{Plan, death, guesses};
use crate::Trouble;
use crate::out::Out;

/// The timeout for the initial logins. The server may have to compute the slow hash of every
/// password.
const SETUP_MAX: Duration = Duration::from_secs(600);
/// The timeout for all users to log in again.
const AGAIN_MAX: Duration = Duration::from_secs(180);

pub async fn run(cluster: &Cluster, out: Out, plan: &Plan, server: &str) -> Result<(), Trouble> {
    let addr = cluster.address_of(server)?;
    let people = plan.logins.unwrap_or(0);
    let process = match people {
        0 => None,
        _ => Some(Running::find(cluster, server)?),
    };
    // The last account is the target of the guesses.
    let accounts = Accounts::prepare(cluster, out, plan, people + 1).await?;
    let _guessing = match plan.guesses {
        Some(rate) => {
            let whose = accounts.login(people);
            Some(guesses::run(cluster, out, plan.seconds, (addr.as_str(), whose), rate).await?)
        }
        None => None,
    };
    let Some(process) = process else { return Ok(()) };

    let plan = Plan { clients: people, ..plan.clone() };
    let live = move |begin, arrived| live(accounts.clone(), begin, arrived);
    let mut arrivals = storm::begin(&plan, cluster, Roam::Only(addr), live);
    let first = storm::gather(out, &plan, &mut arrivals, SETUP_MAX).await?;
    let ended = death::of(&process).await?;
    let back = death::survived(people, &mut arrivals, (first.as_str(), ended), AGAIN_MAX).await?;
    let moved = Moved::of("logged_in", &back);
    out.put(&moved, |_| moved.line("have logged in"))
}

/// Logs in at the chosen server, then at any server whenever the connection is lost.
async fn live(accounts: Accounts, begin: Begin, arrived: Arrived) {
    let Begin { client, mut config, mut seed, way, turn } = begin;
    let mut turn = Some(turn);
    loop {
        let came = log_in(&way, config.clone(), seed, accounts.login(client)).await;
        turn.take();
        let (driver, arrival) = match came {
            Ok((driver, server)) => {
                (Some(driver), Ok(Arrival { client, server, at: Instant::now(), outage: None }))
            }
            Err(why) => (None, Err(format!("client {client}: {why}"))),
        };
        if arrived.send(arrival).is_err() {
            return;
        }
        let Some(mut driver) = driver else { return };
        while !is_over(&driver.next().await) {}
        // The driver is dropped, because it would reconnect with its token.
        (config.roam, seed) = (Roam::Anywhere, seed.wrapping_add(1));
    }
}

/// Whether the event means that an attached client has lost its session.
const fn is_over(event: &ClientEvent) -> bool {
    matches!(
        event,
        ClientEvent::Lost { .. } | ClientEvent::Unreachable { .. } | ClientEvent::Ended(_)
    )
}
