//! `chatty-server create` and `scale-down`, which direct servers that run `chatty-server serve`.
//!
//! Both work from any machine, because they authenticate with the secret that those servers share.

use std::time::UNIX_EPOCH;
use std::time::{Duration, Instant};

use chatty_core::types::setting_table::Setting;
use chatty_services::control::SettingChange;
use chatty_services::enrolment::discovery::{Answers, Caller, PeerState, Peers, newest_member};
use chatty_services::system::console::{print_err, print_out};
use clap::Args;

use super::super::{Address, Outcome};
use super::RETRY_INTERVAL;
use super::arguments::{PeerOptions, seconds};

#[derive(Debug, Args)]
pub(crate) struct Remote {
    #[command(flatten)]
    peers: PeerOptions,
    /// How long to keep trying.
    #[arg(long, value_name = "SECONDS", default_value_t = 120, value_parser = seconds)]
    limit: u64,
}

#[derive(Debug, Args)]
pub(crate) struct Create {
    #[command(flatten)]
    remote: Remote,
    /// Create nothing after this time, in seconds since 1970, so that running the same command again later is harmless.
    #[arg(long, value_name = "TIME")]
    until: Option<u64>,
    /// A cluster setting for the new chat, as in calls=no. An existing chat keeps its own.
    #[arg(long = "set", value_name = "KEY=VALUE", value_parser = setting)]
    settings: Vec<SettingChange>,
}

fn setting(text: &str) -> Result<SettingChange, String> {
    let (key, value) = text.split_once('=').ok_or("use KEY=VALUE, as in calls=no")?;
    let setting = Setting::named(key.trim())?;
    Ok(SettingChange { key: setting.key.into(), value: Some(setting.parse(value)?) })
}

/// The result of one attempt at a command, with the text to show.
enum Attempt {
    Done(&'static str),
    Failed(&'static str),
    /// Try again, and report this.
    Waiting(String),
}

impl Remote {
    /// Calls `attempt` until it succeeds, fails, or the time limit has passed.
    fn repeat(&self, attempt: impl AsyncFn(&Peers) -> Attempt) -> Outcome {
        let peers = self.peers.for_command()?;
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let began = Instant::now();
        let mut logged = String::new();
        loop {
            match runtime.block_on(attempt(&peers)) {
                Attempt::Done(what) => return Ok(print_out(what)?),
                Attempt::Failed(reason) => return Err(reason.into()),
                Attempt::Waiting(reason) if began.elapsed() > Duration::from_secs(self.limit) => {
                    return Err(format!("not done after {} s: {reason}", self.limit).into());
                }
                Attempt::Waiting(reason) if reason != logged => {
                    print_err(format!("Waiting: {reason}"));
                    logged = reason;
                }
                Attempt::Waiting(_) => {}
            }
            std::thread::sleep(RETRY_INTERVAL);
        }
    }
}

pub(crate) fn create(options: &Create) -> Outcome {
    options.remote.repeat(async |peers| {
        let answers = peers.ask_all(Caller::default()).await;
        if newest_member(&answers).is_some() {
            return Attempt::Done("The cluster exists.");
        }

        // A request outlives this command, so it is only made when it can be fulfilled.
        if answers.values().any(Result::is_err) {
            return Attempt::Waiting(describe(
                "all servers must answer that they are empty",
                &answers,
            ));
        }

        let now = UNIX_EPOCH.elapsed().unwrap_or_default().as_secs();
        if options.until.is_some_and(|until| now > until) {
            return Attempt::Failed(
                "the time for creating a chat has passed; restore a backup, or run `chatty-server \
                 create` for an empty chat",
            );
        }

        let settings = options.settings.clone();
        peers.ask_all(Caller { requests_creation: true, settings, ..Caller::default() }).await;
        Attempt::Waiting("the first server is creating the cluster".into())
    })
}

/// Removes the members at these addresses, the last one first.
pub(crate) fn scale_down(remote: &Remote, addresses: &[Address]) -> Outcome {
    remote.repeat(async |peers| {
        let mut answers = peers.ask_all(Caller::default()).await;
        answers.retain(|at, _| addresses.iter().all(|address| address.to_string() != *at));
        let Some(through) = newest_member(&answers) else {
            // An upgrade that repairs a cluster must not be held up because the cluster is down.
            if addresses.iter().any(|address| address.resolve().is_ok()) {
                let problem = "no server that stays answers as a member";
                return Attempt::Waiting(describe(problem, &answers));
            }
            return Attempt::Done("None of these addresses is in use.");
        };

        let member_at = |address: &Address| {
            let members = &through.view.roster.members;
            members.iter().find(|member| through.view.address(member) == address.to_string())
        };
        let Some(leaver) = addresses.iter().rev().find_map(member_at) else {
            return Attempt::Done("No member is left at these addresses.");
        };

        Attempt::Waiting(match peers.remove(&through.address, leaver.disk).await {
            Ok(()) => format!("{} has been removed; checking the others", leaver.name),
            Err(error) => format!("cannot remove {}: {error}", leaver.name),
        })
    })
}

fn describe(problem: &str, answers: &Answers) -> String {
    let lines = answers.iter().map(|(address, answer)| match answer {
        Ok(PeerState::Empty(_)) => format!("\n  {address}: it is empty"),
        Ok(PeerState::Member(_)) => format!("\n  {address}: it is a member"),
        Err(reason) => format!("\n  {address}: {reason}"),
    });
    format!("{problem}{}", lines.collect::<String>())
}
