//! Registers accounts with passwords for `bench --logins` and `bench --guesses`, and has the
//! functions with which those benchmarks log in and detach.
//!
//! The names and passwords are two random prefixes followed by the account's number, so
//! [`Accounts`] describes any number of accounts in a few fields. Each registration costs the
//! server a slow password hash. With `--prepare FILE`, the description is therefore saved, and a
//! later run reuses the accounts.

use std::fs::OpenOptions;
use std::io::Write as _;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::Path;
use std::time::{Duration, Instant};

use chatty_client::driver::Driver;
use chatty_client::{Cluster, Ticket};
use chatty_protocol::client::{Client, ClientEvent, Command, Config, Roam};
use chatty_protocol::features::account::login::Login;
use chatty_protocol::features::account::register::RegisterAccount;
use chatty_protocol::types::secret::Secret;
use serde::{Deserialize, Serialize};
use tokio::time::timeout;

use super::Plan;
use super::storm::{self, Arrival, ArrivalSender, ClientSetup};
use super::transport::Connector;
use crate::Trouble;
use crate::output::printer::{self, Printer};

/// The device name of all accounts. Logins with the same name count as the same device.
const DEVICE: &str = "bench";
/// How long to wait for the next registration to finish.
const REGISTER_TIMEOUT: Duration = Duration::from_secs(60);

/// A set of registered accounts, numbered from 0. This is also the content of the `--prepare` file.
#[derive(Clone, Serialize, Deserialize)]
pub struct Accounts {
    /// The fingerprint of the cluster's certificate authority, which identifies the cluster.
    authority: String,
    count: usize,
    /// The prefix of every name.
    name: String,
    /// The prefix of every password.
    password: String,
}

/// The report that all accounts are registered.
#[derive(Serialize)]
struct RegisteredReport {
    #[serde(rename = "type")]
    kind: &'static str,
    accounts: usize,
    /// How long all registrations took.
    seconds: f64,
}

impl Accounts {
    /// Returns at least `count` accounts. They come from the `--prepare` file if it has enough for
    /// this cluster. Otherwise new accounts are registered, and saved in that file if one is given.
    pub async fn prepare(
        cluster: &Cluster,
        out: Printer,
        plan: &Plan,
        count: usize,
    ) -> Result<Self, Trouble> {
        let authority = cluster.authority.to_string();
        if let Some(file) = &plan.prepare
            && let Some(stored) = read(file)?
            && stored.authority == authority
            && stored.count >= count
        {
            return Ok(stored);
        }

        // `seed` returns 64 random bits.
        let name = format!("login-{:08x}", chatty_client::chat::seed()? >> 32);
        let password = format!("{:016x}", chatty_client::chat::seed()?);
        let accounts = Self { authority, count, name, password };
        accounts.register_all(cluster, out, plan).await?;
        if let Some(file) = &plan.prepare {
            accounts.write(file)?;
        }
        Ok(accounts)
    }

    /// The credentials of the account with this number.
    pub fn login(&self, number: usize) -> Login {
        let Self { name, password, .. } = self;
        let name = format!("{name}-{number}");
        let password = format!("{password}-{number}");
        Login { name, password: Secret::new(password), device: DEVICE.to_owned() }
    }

    /// Registers every account, each with a client of its own, and prints how long that took.
    async fn register_all(
        &self,
        cluster: &Cluster,
        out: Printer,
        plan: &Plan,
    ) -> Result<(), Trouble> {
        let began = Instant::now();
        let accounts = self.clone();
        let run_client =
            move |setup, arrival_sender| register(accounts.clone(), setup, arrival_sender);
        printer::note(&format!("registering {} accounts: a slow hash for each", self.count));

        let plan = Plan { clients: self.count, ..plan.clone() };
        let mut arrivals = storm::spawn_clients(&plan, cluster, Roam::Anywhere, run_client);

        // Each client reports one `Arrival`, when its account is registered.
        for done in 0..self.count {
            let Ok(Some(arrival)) = timeout(REGISTER_TIMEOUT, arrivals.recv()).await else {
                let error = format!("only {done} of {} accounts are registered", self.count);
                return Err(Trouble::Say(error));
            };
            arrival.map_err(Trouble::Say)?;
        }

        let accounts = self.count;
        let seconds = began.elapsed().as_secs_f64();
        let report = RegisteredReport { kind: "registered", accounts, seconds };
        out.print(&report, |_| format!("{accounts} accounts are registered after {seconds:.0} s"))
    }

    /// Saves the accounts in a file that only this user can read, because it has their passwords.
    fn write(&self, path: &Path) -> Result<(), Trouble> {
        let mut options = OpenOptions::new();
        let mut file = options.write(true).create(true).truncate(true).mode(0o600).open(path)?;
        file.write_all(&serde_json::to_vec(self)?)?;
        Ok(())
    }
}

/// Reads the accounts that an earlier run saved. Returns `None` if there is no such file.
fn read(file: &Path) -> Result<Option<Accounts>, Trouble> {
    if !file.exists() {
        return Ok(None);
    }

    let json = std::fs::read(file)?;
    match serde_json::from_slice(&json) {
        Ok(stored) => Ok(Some(stored)),
        Err(error) => Err(Trouble::Say(format!("{} holds no accounts: {error}", file.display()))),
    }
}

/// Runs one client, which attaches as a new guest and then registers with the name and password for
/// the client's number. It reports the outcome and stops.
async fn register(accounts: Accounts, setup: ClientSetup, arrival_sender: ArrivalSender) {
    // The permit is held to the end, which limits the number of concurrent registrations.
    let ClientSetup { client, config, seed, connector, attach_permit: _permit } = setup;
    let mut driver = connector.drive(Client::new(config, seed));
    let Login { name, password, device } = accounts.login(client);
    driver.ask(Ticket(1), &RegisterAccount { name, password, device });

    let mut server = String::new();
    let arrival = loop {
        match driver.next().await {
            ClientEvent::Attached(attached) => server = attached.server.to_string(),
            // The registration is the only request.
            ClientEvent::Answered { .. } => {
                break Ok(Arrival { client, server, at: Instant::now(), outage: None });
            }
            ClientEvent::Failed { failure, .. } => break Err(failure.to_string()),
            ClientEvent::Ended(reason) => break Err(describe_end(reason)),
            _ => {}
        }
    };
    leave(driver).await;

    // The receiver is gone if another client failed.
    let _ = arrival_sender.send(arrival);
}

/// Starts a client that logs in with only a name and a password, and waits until it is attached.
/// Returns the client's driver and its server's name.
pub async fn log_in(
    connector: &Connector,
    config: Config,
    seed: u64,
    login: Login,
) -> Result<(Driver, String), String> {
    let mut driver = connector.drive(Client::new(config, seed));
    driver.log_in(login).map_err(|failure| failure.to_string())?;
    loop {
        match driver.next().await {
            ClientEvent::Attached(attached) => return Ok((driver, attached.server.to_string())),
            ClientEvent::Ended(reason) => return Err(describe_end(reason)),
            // If a server is unreachable, the driver tries again by itself.
            _ => {}
        }
    }
}

/// Detaches and waits for the session to end.
pub async fn leave(mut driver: Driver) {
    if driver.client().is_ended() {
        return;
    }
    driver.command(Command::Detach);
    while !matches!(driver.next().await, ClientEvent::Ended(_)) {}
}

/// Describes why a session ended unexpectedly, given the content of [`ClientEvent::Ended`].
pub fn describe_end(error: Option<chatty_client::Failure>) -> String {
    error.map_or_else(|| "the session ended".to_owned(), |error| error.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn saved_accounts_round_trip_and_file_is_private() {
        use std::os::unix::fs::PermissionsExt as _;

        let file = std::env::temp_dir().join(format!("chatty-logins-{}", std::process::id()));
        assert!(read(&file).unwrap().is_none());
        let text = |text: &str| text.to_owned();
        let accounts =
            Accounts { authority: text("a"), count: 2, name: text("n"), password: text("p") };
        accounts.write(&file).unwrap();
        let stored = read(&file).unwrap();
        let mode = file.metadata().unwrap().permissions().mode();
        std::fs::remove_file(&file).unwrap();
        assert!(stored.unwrap().login(1) == accounts.login(1) && mode & 0o777 == 0o600);
    }
}
