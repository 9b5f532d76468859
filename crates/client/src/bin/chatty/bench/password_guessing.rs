//! `bench --guesses`: an attacker guesses a password while the account's owner keeps sending
//! messages with an existing token and logging in from elsewhere.
//!
//! Everything runs on one machine, so the guesser and the owner's logins use the web listener,
//! which any local address can reach. The guesser always uses the same source address, and the
//! owner a new one for each login.

use std::net::Ipv4Addr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use chatty_client::driver::Sockets;
use chatty_client::{Cluster, Level, LostWhy, Target, Ticket};
use chatty_net::Trust;
use chatty_protocol::client::{Client, ClientEvent, Command, Config, Roam};
use chatty_protocol::features::account::login::Login;
use chatty_protocol::types::secret::Secret;
use serde::Serialize;
use tokio::sync::oneshot;
use tokio::task::JoinSet;
use tokio::time::{interval, sleep, timeout};

use super::accounts::{describe_end, leave, log_in};
use super::histogram::Histogram;
use super::report::Latency;
use super::transport::Connector;
use super::websocket;
use crate::Trouble;
use crate::output::printer::Printer;

/// The source address of the guesses.
const GUESSER: Ipv4Addr = Ipv4Addr::new(127, 1, 0, 1);
/// The owner logs in from the addresses after this one.
const OWNER_BASE_ADDRESS: Ipv4Addr = Ipv4Addr::new(127, 2, 0, 0);
/// The interval between the owner's messages.
const SEND_INTERVAL: Duration = Duration::from_millis(20);
/// The interval between the owner's logins.
const LOGIN_INTERVAL: Duration = Duration::from_millis(100);
/// The maximum number of unanswered guesses. At this limit the guesser waits.
const UNANSWERED_MAX: usize = 1000;
/// How long to wait for the answer to a guess.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(5);

/// Guesses passwords in the background until dropped.
pub struct Guesser {
    answers: Arc<GuessCounts>,
    _stop_on_drop: oneshot::Sender<()>,
}

/// Counts the answers to the guesses.
#[derive(Debug, Default)]
struct GuessCounts {
    /// Rejected as wrong.
    wrong: AtomicU64,
    /// Throttled.
    slowed: AtomicU64,
}

/// The latencies that the owner experiences.
#[derive(Serialize)]
struct OwnerLatencies {
    #[serde(rename = "type")]
    kind: &'static str,
    guesses_per_s: u32,
    wrong: u64,
    slowed: u64,
    /// The time until a message is replicated.
    messages: Latency,
    logins: Latency,
}

/// Measures the owner's latencies for `span`, then again while the password is being guessed.
pub async fn run(
    cluster: &Cluster,
    out: Printer,
    span: Duration,
    addr: &str,
    login: Login,
    rate: u32,
) -> Result<Guesser, Trouble> {
    let config = Config {
        servers: cluster.servers.clone(),
        seeds: cluster.seeds.clone(),
        roam: Roam::First(addr.to_owned()),
        ..Config::default()
    };
    let connector = Connector {
        sockets: Sockets::Own,
        trust: Trust::pinned(cluster.authority)?,
        custom_transport: None,
    };
    let client = LoginClient { connector, config, login };
    client.measure(out, span, None).await?;

    let guessing = Guesser::start(&client, rate);
    client.measure(out, span, Some((&guessing, rate))).await?;
    Ok(guessing)
}

/// How the account's owner, or the guesser, connects and logs in.
#[derive(Clone)]
struct LoginClient {
    connector: Connector,
    config: Config,
    login: Login,
}

impl LoginClient {
    /// Returns a copy that connects from this local address.
    fn at(&self, address: Ipv4Addr) -> Self {
        let connector = Connector {
            custom_transport: Some(websocket::custom_transport(Some(address))),
            ..self.connector.clone()
        };
        Self { connector, ..self.clone() }
    }

    /// Measures the owner's latencies for `span`, and prints them. `guessing` has the guesser, if
    /// one is running, and its guesses per second.
    async fn measure(
        &self,
        out: Printer,
        span: Duration,
        guessing: Option<(&Guesser, u32)>,
    ) -> Result<(), Trouble> {
        let until = Instant::now() + span;
        let measured = tokio::try_join!(self.measure_messages(until), self.measure_logins(until));
        let (messages, logins) = measured.map_err(Trouble::Say)?;

        let mut owner = OwnerLatencies {
            kind: "owner",
            guesses_per_s: 0,
            wrong: 0,
            slowed: 0,
            messages: Latency::of(&messages),
            logins: Latency::of(&logins),
        };
        if let Some((guesser, rate)) = guessing {
            owner.guesses_per_s = rate;
            owner.wrong = guesser.answers.wrong.load(Ordering::Relaxed);
            owner.slowed = guesser.answers.slowed.load(Ordering::Relaxed);
        }

        out.print(&owner, |_| {
            let OwnerLatencies { guesses_per_s, wrong, slowed, messages, logins, .. } = &owner;
            format!(
                "{guesses_per_s} password guesses a second ({wrong} checked, {slowed} \
                 throttled)\n  a message of the owner: {}\n  the owner's login elsewhere: {}",
                messages.summary(),
                logins.summary()
            )
        })
    }

    /// Sends messages repeatedly and measures how long each takes to be replicated.
    async fn measure_messages(&self, until: Instant) -> Result<Histogram, String> {
        let Self { connector, config, login } = self;
        let (mut driver, _) = log_in(connector, config.clone(), seed()?, login.clone()).await?;
        let mut took = Histogram::default();
        while Instant::now() < until {
            let ticket = Ticket(took.total() + 1);
            let to = Target::Room("bench-owner".to_owned());
            let text = "hello".to_owned();
            let level = Level::Replicated;
            driver.command(Command::Send { ticket, to, text, level });

            loop {
                match driver.next().await {
                    ClientEvent::Message(state) if state.level == Level::Replicated => {
                        took.add(micros(state.elapsed));
                        break;
                    }
                    ClientEvent::Failed { failure, .. } => return Err(failure.to_string()),
                    ClientEvent::Ended(reason) => return Err(describe_end(reason)),
                    _ => {}
                }
            }
            sleep(SEND_INTERVAL).await;
        }
        leave(driver).await;
        Ok(took)
    }

    /// Logs in repeatedly, each time from a new address, and measures how long each login takes.
    async fn measure_logins(&self, until: Instant) -> Result<Histogram, String> {
        let mut took = Histogram::default();
        let mut address = OWNER_BASE_ADDRESS.to_bits();
        while Instant::now() < until {
            address += 1;
            let Self { connector, config, login } = self.at(Ipv4Addr::from_bits(address));
            let began = Instant::now();
            let seed = seed()?;
            let (driver, _) = log_in(&connector, config, seed, login).await?;
            took.add(micros(began.elapsed()));
            leave(driver).await;
            sleep(LOGIN_INTERVAL).await;
        }
        Ok(took)
    }

    /// Tries one wrong password.
    async fn guess(self, nth: u64, answers: Arc<GuessCounts>) {
        let Self { connector, config, login } = self;
        let login = Login { password: Secret::new(format!("wrong horse {nth}")), ..login };
        let mut driver = connector.drive(Client::new(config, nth));
        if driver.log_in(login).is_err() {
            return;
        }

        let answered = async {
            let count = loop {
                match driver.next().await {
                    ClientEvent::Unreachable { why: LostWhy::Unable(..), .. } => {
                        break &answers.slowed;
                    }
                    ClientEvent::Ended(_) => break &answers.wrong,
                    _ => {}
                }
            };
            count.fetch_add(1, Ordering::Relaxed);
        };

        // An unanswered guess is not counted.
        let _ = timeout(ANSWER_TIMEOUT, answered).await;
    }
}

impl Guesser {
    /// Starts the guesser on its own thread.
    fn start(owner: &LoginClient, rate: u32) -> Self {
        let (stop_on_drop, stopped) = oneshot::channel();
        let guesser = owner.at(GUESSER);
        let answers = Arc::new(GuessCounts::default());
        let answered = answers.clone();
        std::thread::spawn(move || {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
            // Without a runtime there are no guesses, which the reported counts show.
            let Ok(runtime) = runtime else { return };
            runtime.block_on(async {
                tokio::select! {
                    _ = stopped => {}
                    () = guess_forever(&guesser, rate, &answered) => {}
                }
            });
        });
        Self { answers, _stop_on_drop: stop_on_drop }
    }
}

/// Makes `rate` guesses per second.
async fn guess_forever(guesser: &LoginClient, rate: u32, answers: &Arc<GuessCounts>) {
    let mut ticks = interval(Duration::from_secs(1) / rate);
    let mut unanswered = JoinSet::new();
    for nth in 0.. {
        ticks.tick().await;

        // Remove the finished guesses, so that only unanswered ones count towards the limit.
        while unanswered.try_join_next().is_some() {}
        if unanswered.len() < UNANSWERED_MAX {
            unanswered.spawn(guesser.clone().guess(nth, answers.clone()));
        }
    }
}

fn seed() -> Result<u64, String> {
    chatty_client::chat::seed().map_err(|error| error.to_string())
}

fn micros(span: Duration) -> u64 {
    u64::try_from(span.as_micros()).unwrap_or(u64::MAX)
}
