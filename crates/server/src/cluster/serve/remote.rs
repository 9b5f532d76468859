//! `chatty-server create` and `scale-down`, which direct servers that run `chatty-server serve`.
//!
//! `create` lets servers that are *empty* (have no data) create a cluster. `scale-down` removes
//! members before their containers are deleted. Both work from any machine, because they
//! authenticate with the secret that the servers share.
//!
//! Both commands repeat an [`Attempt`]: ask all servers for their state, stop if the goal is
//! reached, and otherwise take one step towards it. So a step only counts as successful once the
//! next attempt sees its result.

use std::time::{Duration, Instant, UNIX_EPOCH};

use chatty_core::types::setting_table::Setting;
use chatty_services::control::SettingChange;
use chatty_services::enrolment::discovery::{Answers, Caller, PeerState, Peers, newest_member};
use chatty_services::system::console::{print_err, print_out};
use clap::Args;

use super::super::{Address, Outcome};
use super::RETRY_INTERVAL;
use super::arguments::{PeerOptions, parse_seconds};

// The options that both commands take.
#[derive(Debug, Args)]
pub(crate) struct Remote {
    #[command(flatten)]
    peers: PeerOptions,
    /// How long to keep trying.
    #[arg(long, value_name = "SECONDS", default_value_t = 120, value_parser = parse_seconds)]
    limit: u64,
}

// The options of `create`.
#[derive(Debug, Args)]
pub(crate) struct Create {
    #[command(flatten)]
    remote: Remote,
    /// Create nothing after this time, in seconds since 1970, so that running the same command again later is harmless.
    #[arg(long, value_name = "TIME")]
    until: Option<u64>,
    /// A cluster setting for the new chat, as in calls=no. An existing chat keeps its own.
    #[arg(long = "set", value_name = "KEY=VALUE", value_parser = parse_setting)]
    settings: Vec<SettingChange>,
}

fn parse_setting(text: &str) -> Result<SettingChange, String> {
    let (key, value) = text.split_once('=').ok_or("use KEY=VALUE, as in calls=no")?;
    let setting = Setting::named(key.trim())?;
    Ok(SettingChange { key: setting.key.into(), value: Some(setting.parse(value)?) })
}

/// The result of one attempt at a command, with the text to show.
enum Attempt {
    /// The command has reached its goal.
    Done(&'static str),
    /// The command has failed, and trying again would not help.
    Failed(&'static str),
    /// Another attempt is needed. The text says what the command waits for.
    Waiting(String),
}

impl Remote {
    /// Calls `attempt` until it succeeds, fails, or the time limit has passed.
    fn repeat(&self, attempt: impl AsyncFn(&Peers) -> Attempt) -> Outcome {
        let peers = self.peers.for_command()?;
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let began = Instant::now();
        let mut last_reason = String::new();
        loop {
            match runtime.block_on(attempt(&peers)) {
                Attempt::Done(summary) => return Ok(print_out(summary)?),
                Attempt::Failed(reason) => return Err(reason.into()),
                Attempt::Waiting(reason) if began.elapsed() > Duration::from_secs(self.limit) => {
                    return Err(format!("not done after {} s: {reason}", self.limit).into());
                }
                Attempt::Waiting(reason) if reason != last_reason => {
                    print_err(format!("Waiting: {reason}"));
                    last_reason = reason;
                }
                Attempt::Waiting(_) => {}
            }
            std::thread::sleep(RETRY_INTERVAL);
        }
    }
}

/// Runs `create`: asks empty servers to create a cluster, and waits until one of them is a member.
pub(crate) fn create(options: &Create) -> Outcome {
    options.remote.repeat(async |peers| {
        let answers = peers.ask_all(Caller::default()).await;
        if newest_member(&answers).is_some() {
            return Attempt::Done("The cluster exists.");
        }

        // The servers remember a request after this command has ended. So it is only sent when it
        // can be fulfilled at once.
        if answers.values().any(Result::is_err) {
            return Attempt::Waiting(describe_with_answers(
                "all servers must answer that they are empty",
                &answers,
            ));
        }

        let unix_seconds = UNIX_EPOCH.elapsed().unwrap_or_default().as_secs();
        if options.until.is_some_and(|until| unix_seconds > until) {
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

/// Runs `scale-down`: removes the members at `addresses`, one per attempt and the last one first.
pub(crate) fn scale_down(remote: &Remote, addresses: &[Address]) -> Outcome {
    remote.repeat(async |peers| {
        let mut answers = peers.ask_all(Caller::default()).await;

        // The removal is executed by the server with the newest roster among those that stay.
        answers.retain(|peer, _| addresses.iter().all(|leaving| leaving.to_string() != *peer));
        let Some(executor) = newest_member(&answers) else {
            // If no address resolves, no such container exists, and the command succeeds. Otherwise
            // a cluster that is down would hold up the very upgrade that repairs it.
            if addresses.iter().any(|address| address.resolve().is_ok()) {
                let problem = "no server that stays answers as a member";
                return Attempt::Waiting(describe_with_answers(problem, &answers));
            }
            return Attempt::Done("None of these addresses is in use.");
        };

        let member_at = |address: &Address| {
            let members = &executor.view.roster.members;
            members.iter().find(|member| executor.view.address(member) == address.to_string())
        };
        let Some(leaver) = addresses.iter().rev().find_map(member_at) else {
            return Attempt::Done("No member is left at these addresses.");
        };

        let result = peers.remove(&executor.address, leaver.disk).await;
        Attempt::Waiting(match result {
            Ok(()) => format!("{} has been removed; checking the others", leaver.name),
            Err(error) => format!("cannot remove {}: {error}", leaver.name),
        })
    })
}

/// Returns `problem`, followed by one indented line for each server's answer.
fn describe_with_answers(problem: &str, answers: &Answers) -> String {
    let lines = answers.iter().map(|(address, answer)| match answer {
        Ok(PeerState::Empty(_)) => format!("\n  {address}: it is empty"),
        Ok(PeerState::Member(_)) => format!("\n  {address}: it is a member"),
        Err(reason) => format!("\n  {address}: {reason}"),
    });
    format!("{problem}{}", lines.collect::<String>())
}
