//! Password accounts for `--logins` and `--guesses`. Each registration costs the server a slow
//! hash, so the accounts can be saved in a file for the next run.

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

/// Accounts that differ only in their number, counted from 0.
#[derive(Clone, Serialize, Deserialize)]
pub struct Accounts {
    /// The certificate authority of their cluster.
    authority: String,
    count: usize,
    /// The prefix of their names.
    name: String,
    /// The prefix of their passwords.
    password: String,
}

/// The report that all accounts are registered.
#[derive(Serialize)]
struct Registered {
    #[serde(rename = "type")]
    kind: &'static str,
    accounts: usize,
    seconds: f64,
}

impl Accounts {
    /// Returns `count` accounts, from the plan's file or newly registered.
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

    async fn register_all(
        &self,
        cluster: &Cluster,
        out: Printer,
        plan: &Plan,
    ) -> Result<(), Trouble> {
        let began = Instant::now();
        let accounts = self.clone();
        let run_client = move |setup, arrived| register(accounts.clone(), setup, arrived);
        printer::note(&format!("registering {} accounts: a slow hash for each", self.count));

        let plan = Plan { clients: self.count, ..plan.clone() };
        let mut arrivals = storm::spawn_clients(&plan, cluster, Roam::Anywhere, run_client);
        for done in 0..self.count {
            match timeout(REGISTER_TIMEOUT, arrivals.recv()).await {
                Ok(Some(Ok(_))) => {}
                Ok(Some(Err(error))) => return Err(Trouble::Say(error)),
                Ok(None) | Err(_) => {
                    let error = format!("only {done} of {} accounts are registered", self.count);
                    return Err(Trouble::Say(error));
                }
            }
        }

        let accounts = self.count;
        let seconds = began.elapsed().as_secs_f64();
        let registered = Registered { kind: "registered", accounts, seconds };
        out.print(&registered, |_| {
            format!("{accounts} accounts are registered after {seconds:.0} s")
        })
    }

    /// Saves the accounts in a file that only this user can read, because it has their passwords.
    fn write(&self, file: &Path) -> Result<(), Trouble> {
        let mut options = OpenOptions::new();
        let mut to = options.write(true).create(true).truncate(true).mode(0o600).open(file)?;
        to.write_all(&serde_json::to_vec(self)?)?;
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

/// Registers a guest as the account with the client's number.
async fn register(accounts: Accounts, setup: ClientSetup, arrived: ArrivalSender) {
    let ClientSetup { client, config, seed, way, attach_permit: _permit } = setup;
    let mut driver = way.drive(Client::new(config, seed));
    let Login { name, password, device } = accounts.login(client);
    driver.ask(Ticket(1), &RegisterAccount { name, password, device });

    let mut server = String::new();
    let arrival = loop {
        match driver.next().await {
            ClientEvent::Attached(attached) => server = attached.server.to_string(),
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
    let _ = arrived.send(arrival);
}

/// Logs in with only a name and a password. Returns the driver and the server's name.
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

/// Describes why a session ended unexpectedly.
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
