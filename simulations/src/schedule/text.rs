//! Schedules as TOML files, with one line per entry. Times are in seconds since all clients were in
//! their rooms.

use std::fmt::Write as _;
use std::num::NonZeroU8;
use std::time::Duration;

use chatty_core::config::{Feeds, InitialPush, Limits, Mesh};
use chatty_core::event::Retention;
use chatty_core::session::Level;
use serde::Deserialize;

use super::{
    Act, EMOJI, Entry, Injection, MessageAction, Planned, PlantedFault, Redraws, Schedule,
    UserAction,
};
use crate::faults::{Fault, Founding, RANDOM_LIMITS, Swarm};
use crate::files::UploadPlan;
use crate::scenarios::{ScenarioRun, Scene};

/// The format version. Others are rejected.
const FORMAT: u32 = 1;

/// A schedule and its expected outcome.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ScheduleFile {
    /// The schedule.
    pub schedule: Schedule,
    /// A description of what is or was wrong.
    pub reason: String,
    /// The kind of failure that it must end in, or `None` if it must pass.
    pub fails: Option<String>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    format: u32,
    why: String,
    fails: Option<String>,
    luck: u64,
    plant: Option<String>,
    world: World,
    #[serde(default)]
    bounds: std::collections::BTreeMap<String, usize>,
    #[serde(default)]
    plays: Vec<String>,
    #[serde(default)]
    happens: Vec<Line>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct World {
    servers: usize,
    founders: Option<usize>,
    #[serde(default)]
    roster: bool,
    #[serde(default)]
    site: bool,
    #[serde(default)]
    old_logs: usize,
    clients: usize,
    #[serde(default)]
    programs: usize,
    rooms: usize,
    turmoil: f64,
    delay: [u64; 2],
    unlike: u8,
    clocks_ms: u64,
    fsync: [u64; 2],
    #[serde(default)]
    read: u64,
    feeds: u8,
    start: String,
    keep_ms: u64,
    keep_messages: u64,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Line {
    at: f64,
    fault: Option<String>,
    server: Option<usize>,
    other: Option<usize>,
    client: Option<usize>,
    long: Option<f64>,
    hard: Option<u8>,
    luck: Option<u64>,
    does: Option<String>,
    room: Option<usize>,
    to: Option<usize>,
    number: Option<u64>,
    level: Option<String>,
    emoji: Option<usize>,
}

impl ScheduleFile {
    /// Serializes the file.
    pub fn write(&self) -> String {
        let Schedule { swarm, seed, entries, planted_fault, scenarios, .. } = &self.schedule;
        let mut out = String::new();

        // Writing to a string does not fail.
        let _ = self.write_head(&mut out, swarm, *seed, *planted_fault);
        let _ = write_plays(&mut out, scenarios);
        let _ = writeln!(out, "\nhappens = [");
        for entry in entries {
            let _ = write_entry(&mut out, entry);
        }
        out.push_str("]\n");
        out
    }

    fn write_head(
        &self,
        out: &mut String,
        swarm: &Swarm,
        seed: u64,
        plant: Option<PlantedFault>,
    ) -> std::fmt::Result {
        writeln!(out, "# A run of the simulator. Replay it: chatty-simulations replay FILE")?;
        writeln!(out, "# Times are seconds since all clients were in their rooms.")?;
        writeln!(out, "format = {FORMAT}")?;
        writeln!(out, "why = {}", toml::Value::from(self.reason.as_str()))?;
        if let Some(fails) = &self.fails {
            writeln!(out, "fails = {}", toml::Value::from(fails.as_str()))?;
        }
        writeln!(out, "luck = {seed}")?;
        match plant {
            Some(PlantedFault::LyingDisk) => writeln!(out, "plant = \"lying-disk\"")?,
            None => {}
        }

        writeln!(out)?;
        let feeds = match swarm.feeds {
            Feeds::All => 0,
            Feeds::Some(n) => n.get(),
        };
        let start = match swarm.mesh.start {
            InitialPush::Flooded => "flooded",
            InitialPush::Pruned => "pruned",
        };
        writeln!(out, "world.servers = {}", swarm.servers)?;
        if let Some(Founding { founders, has_roster, has_site }) = swarm.founding {
            writeln!(out, "world.founders = {founders} # the other servers can join")?;
            writeln!(out, "world.roster = {has_roster} # false: a fixed list until it is adopted")?;
            writeln!(out, "world.site = {has_site} # true: the last founder is at another site")?;
        }
        if swarm.old_logs > 0 {
            writeln!(out, "world.old_logs = {} # from earlier runs", swarm.old_logs)?;
        }
        writeln!(out, "world.clients = {}", swarm.clients)?;
        writeln!(out, "world.programs = {} # the first clients have no front end", swarm.programs)?;
        writeln!(out, "world.rooms = {}", swarm.rooms)?;
        writeln!(out, "world.turmoil = {:.6}", swarm.fault_period.as_secs_f64())?;
        let (least, jitter) = swarm.delay_micros;
        writeln!(out, "world.delay = [{least}, {jitter}] # microseconds: at least, and jitter")?;
        writeln!(
            out,
            "world.unlike = {} # ways take up to so many times longer",
            swarm.delay_spread
        )?;
        writeln!(out, "world.clocks_ms = {}", swarm.clocks_ms)?;
        writeln!(out, "world.fsync = [{}, {}]", swarm.fsync_micros.0, swarm.fsync_micros.1)?;
        writeln!(out, "world.read = {} # microseconds: at most", swarm.read_micros)?;
        writeln!(out, "world.feeds = {feeds} # 0: all")?;
        writeln!(out, "world.start = \"{start}\"")?;
        writeln!(out, "world.keep_ms = {}", swarm.retention.age_ms)?;
        writeln!(out, "world.keep_messages = {}", swarm.retention.messages)?;
        let mut drawn = swarm.limits.clone();
        let mut usual = Limits::default();
        for (name, of) in RANDOM_LIMITS {
            if of(&mut drawn) != of(&mut usual) {
                writeln!(out, "bounds.{name} = {}", of(&mut drawn))?;
            }
        }
        Ok(())
    }

    /// Parses a file.
    ///
    /// # Errors
    /// A description of what is wrong with it.
    pub fn parse(text: &str) -> Result<Self, String> {
        let file: File = toml::from_str(text).map_err(|error| error.to_string())?;
        if file.format != FORMAT {
            return Err(format!("format {} is not known here; {FORMAT} is", file.format));
        }

        let planted_fault = match file.plant.as_deref() {
            None => None,
            Some("lying-disk") => Some(PlantedFault::LyingDisk),
            Some(other) => return Err(format!("there is no plant {other:?}")),
        };
        let mut swarm = file.world.swarm()?;
        for (name, bound) in &file.bounds {
            let Some((_, of)) = RANDOM_LIMITS.iter().find(|(known, _)| known == name) else {
                return Err(format!("there is no bound {name:?}"));
            };
            *of(&mut swarm.limits) = *bound;
        }

        let entries: Vec<Entry> =
            file.happens.iter().map(|line| line.entry(&swarm)).collect::<Result<_, _>>()?;
        let acts = |entry: &&Entry| matches!(entry.what, Planned::Act(_));
        swarm.messages = entries.iter().filter(acts).count();
        swarm.injections = entries.len() - swarm.messages;

        for entry in &entries {
            if let Planned::Injection(injection) = &entry.what
                && !swarm.faults.iter().any(|(fault, _)| *fault == injection.fault)
            {
                swarm.faults.push((injection.fault, injection.strength));
            }
        }

        let scenarios = file.plays.iter().map(|play| read_play(play)).collect::<Result<_, _>>()?;
        let seed = file.luck;
        let redraws = Redraws::Never;
        let schedule = Schedule { swarm, seed, entries, redraws, planted_fault, scenarios };
        Ok(Self { schedule, reason: file.why, fails: file.fails })
    }
}

impl World {
    fn swarm(&self) -> Result<Swarm, String> {
        let servers = self.servers;
        let clients = self.clients;
        if !(2..=7).contains(&servers) || !(1..=16).contains(&clients) || self.rooms == 0 {
            return Err("2 to 7 servers, 1 to 16 clients and a room at least".into());
        }
        if !self.founders.map_or(!self.roster, |founders| (1..=servers).contains(&founders)) {
            return Err(format!("a cluster with a roster needs 1 to {servers} founders"));
        }

        let start = match self.start.as_str() {
            "flooded" => InitialPush::Flooded,
            "pruned" => InitialPush::Pruned,
            other => return Err(format!("there is no start {other:?}")),
        };

        Ok(Swarm {
            founding: self.founders.map(|founders| Founding {
                founders,
                has_roster: self.roster,
                has_site: self.site,
            }),
            old_logs: self.old_logs,
            programs: self.programs,
            rooms: self.rooms,
            read_micros: self.read,
            fault_period: seconds(self.turmoil)?,
            delay_micros: (self.delay[0], self.delay[1]),
            delay_spread: self.unlike.max(1),
            clocks_ms: self.clocks_ms,
            fsync_micros: (self.fsync[0], self.fsync[1]),
            feeds: NonZeroU8::new(self.feeds).map_or(Feeds::All, Feeds::Some),
            mesh: Mesh { start, ..Mesh::default() },
            retention: Retention { age_ms: self.keep_ms, messages: self.keep_messages },
            ..Swarm::calm(servers, clients)
        })
    }
}

fn seconds(value: f64) -> Result<Duration, String> {
    // Round to the microsecond, so that values round-trip.
    let whole = Duration::try_from_secs_f64(value).map_err(|error| format!("{value}: {error}"))?;
    let micros = (whole.as_nanos() + 500) / 1000;
    Ok(Duration::from_micros(u64::try_from(micros).unwrap_or(u64::MAX)))
}

/// Writes the scenarios with their seeds.
fn write_plays(out: &mut String, scenarios: &[ScenarioRun]) -> std::fmt::Result {
    if scenarios.is_empty() {
        return Ok(());
    }
    let scenarios =
        scenarios.iter().map(|play| format!("\"{} {}\"", play.scenario.name(), play.seed));
    writeln!(out, "plays = [{}]", scenarios.collect::<Vec<_>>().join(", "))
}

fn read_play(text: &str) -> Result<ScenarioRun, String> {
    let play = text.split_once(' ').and_then(|(scenario, seed)| {
        Some(ScenarioRun { scenario: Scene::by_name(scenario)?, seed: seed.parse().ok()? })
    });
    play.ok_or_else(|| format!("there is no play {text:?}"))
}

const fn level(level: Level) -> &'static str {
    match level {
        Level::Stored => "stored",
        Level::Replicated => "replicated",
    }
}

fn write_entry(out: &mut String, entry: &Entry) -> std::fmt::Result {
    write!(out, "  {{ at = {:.6}, ", entry.at.as_secs_f64())?;
    match &entry.what {
        Planned::Injection(injection) => {
            let Injection { fault, server, other, client, duration, strength, seed } = injection;
            write!(
                out,
                "fault = \"{}\", server = {server}, other = {other}, client = {client}, \
                 long = {:.6}, hard = {strength}, luck = {seed}",
                fault.name(),
                duration.as_secs_f64()
            )?;
        }
        Planned::Act(Act { client, action: user_action }) => {
            write!(out, "client = {client}, ")?;
            match user_action {
                UserAction::Send { room, level: at, length } => write!(
                    out,
                    "does = \"says\", room = {room}, number = {length}, level = \"{}\"",
                    level(*at)
                ),
                UserAction::SendDirect { client, level: at, length } => write!(
                    out,
                    "does = \"tells\", to = {client}, number = {length}, level = \"{}\"",
                    level(*at)
                ),
                UserAction::Read { room, lines } => {
                    write!(out, "does = \"reads\", room = {room}, number = {lines}")
                }
                UserAction::Rename(name) => write!(out, "does = \"renames\", number = {name}"),
                UserAction::Topic(topic) => write!(out, "does = \"topic\", number = {topic}"),
                UserAction::Kick(client) => write!(out, "does = \"kicks\", to = {client}"),
                UserAction::JoinBusy => write!(out, "does = \"enters\""),
                UserAction::SendBusy { level: at, length } => {
                    write!(out, "does = \"calls\", number = {length}, level = \"{}\"", level(*at))
                }
                UserAction::ReadBusy(lines) => write!(out, "does = \"looks\", number = {lines}"),
                UserAction::Annotate { nth, action } => write_message_action(out, *nth, *action),
                UserAction::JoinPrivate => write!(out, "does = \"joins-private\""),
                UserAction::MakePrivate => write!(out, "does = \"makes-private\""),
                UserAction::SendPrivate(length) => {
                    write!(out, "does = \"sends-private\", number = {length}")
                }
                UserAction::Ban(client) => write!(out, "does = \"bans\", to = {client}"),
                UserAction::DeleteAccount => write!(out, "does = \"deletes-account\""),
                UserAction::Upload(UploadPlan::Finish, pieces) => {
                    write!(out, "does = \"uploads\", number = {pieces}")
                }
                UserAction::Upload(UploadPlan::Abandon, pieces) => {
                    write!(out, "does = \"abandons-upload\", number = {pieces}")
                }
                UserAction::DeleteFile => write!(out, "does = \"deletes-file\""),
            }?;
        }
    }
    writeln!(out, " }},")
}

fn write_message_action(out: &mut String, nth: usize, action: MessageAction) -> std::fmt::Result {
    let (user_action, emoji) = match action {
        MessageAction::Edit => ("edits", None),
        MessageAction::Delete => ("deletes", None),
        MessageAction::Moderate => ("moderates", None),
        MessageAction::React(emoji) => ("reacts", Some(emoji)),
        MessageAction::Unreact(emoji) => ("unreacts", Some(emoji)),
        MessageAction::Reply => ("replies", None),
        MessageAction::Type => ("types", None),
    };
    write!(out, "does = \"{user_action}\", number = {nth}")?;
    emoji.map_or(Ok(()), |emoji| write!(out, ", emoji = {emoji}"))
}

impl Line {
    fn entry(&self, swarm: &Swarm) -> Result<Entry, String> {
        let what = match (&self.fault, &self.does) {
            (Some(fault), None) => Planned::Injection(self.injection(fault, swarm)?),
            (None, Some(user_action)) => Planned::Act(self.act(user_action, swarm)?),
            _ => return Err(format!("at {}: either a fault, or something that is done", self.at)),
        };
        Ok(Entry { at: seconds(self.at)?, what })
    }

    fn named(&self, what: Option<usize>, name: &str, all: usize) -> Result<usize, String> {
        match what {
            Some(n) if n < all => Ok(n),
            Some(n) => Err(format!("at {}: there is no {name} {n}", self.at)),
            None => Err(format!("at {}: which {name}?", self.at)),
        }
    }

    fn injection(&self, fault: &str, swarm: &Swarm) -> Result<Injection, String> {
        let known = Fault::by_name(fault);
        let fault = known.ok_or_else(|| format!("at {}: there is no fault {fault:?}", self.at))?;
        let server = self.named(self.server, "server", swarm.servers)?;
        let other = self.named(self.other, "server", swarm.servers)?;
        if server == other {
            return Err(format!("at {}: a server and itself", self.at));
        }

        Ok(Injection {
            fault,
            server,
            other,
            client: self.named(self.client, "client", swarm.clients)?,
            duration: seconds(self.long.unwrap_or(1.0))?,
            strength: self.hard.unwrap_or(50).clamp(1, 100),
            seed: self.luck.unwrap_or(0),
        })
    }

    fn act(&self, action_name: &str, swarm: &Swarm) -> Result<Act, String> {
        let number = self.number.unwrap_or(0);
        let length = usize::try_from(number).unwrap_or(usize::MAX).min(1000);
        let room = || self.named(self.room, "room", swarm.rooms);
        let to = || self.named(self.to, "client", swarm.clients);
        let emoji = || self.named(self.emoji, "emoji", EMOJI.len());
        let annotate = |action| UserAction::Annotate { nth: length, action };
        let level = match self.level.as_deref() {
            None | Some("replicated") => Level::Replicated,
            Some("stored") => Level::Stored,
            Some(other) => return Err(format!("at {}: there is no level {other:?}", self.at)),
        };

        let action_name = match action_name {
            "says" => UserAction::Send { room: room()?, level, length },
            "tells" => UserAction::SendDirect { client: to()?, level, length },
            "reads" => {
                UserAction::Read { room: room()?, lines: u32::try_from(number).unwrap_or(u32::MAX) }
            }
            "renames" => UserAction::Rename(number),
            "topic" => UserAction::Topic(number),
            "kicks" => UserAction::Kick(to()?),
            "enters" => UserAction::JoinBusy,
            "calls" => UserAction::SendBusy { level, length },
            "looks" => UserAction::ReadBusy(u32::try_from(number).unwrap_or(u32::MAX)),
            "edits" => annotate(MessageAction::Edit),
            "deletes" => annotate(MessageAction::Delete),
            "moderates" => annotate(MessageAction::Moderate),
            "reacts" => annotate(MessageAction::React(emoji()?)),
            "unreacts" => annotate(MessageAction::Unreact(emoji()?)),
            "replies" => annotate(MessageAction::Reply),
            "types" => annotate(MessageAction::Type),
            "joins-private" => UserAction::JoinPrivate,
            "makes-private" => UserAction::MakePrivate,
            "sends-private" => UserAction::SendPrivate(length),
            "bans" => UserAction::Ban(to()?),
            "deletes-account" => UserAction::DeleteAccount,
            "uploads" => UserAction::Upload(UploadPlan::Finish, number.clamp(1, 100) as u32),
            "abandons-upload" => {
                UserAction::Upload(UploadPlan::Abandon, number.clamp(1, 100) as u32)
            }
            "deletes-file" => UserAction::DeleteFile,
            other => return Err(format!("at {}: nobody can do {other:?}", self.at)),
        };
        Ok(Act { client: self.named(self.client, "client", swarm.clients)?, action: action_name })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn schedule_round_trips() {
        for seed in 1..200 {
            let mut schedule = Schedule::draw(seed);
            schedule.redraws = Redraws::Never;
            let reason = "a \"quoted\" reason,\nof two lines".to_string();
            let written = ScheduleFile { schedule, reason, fails: Some("a # kind".into()) };
            let mut read = ScheduleFile::parse(&written.write()).expect("a file of our own");
            // The file holds the injections, but not the list of enabled faults.
            let drawn = &written.schedule.swarm;
            let again = &mut read.schedule.swarm;
            assert_eq!((again.messages, again.injections), (drawn.messages, drawn.injections));
            again.faults.clone_from(&drawn.faults);
            assert_eq!(read, written, "seed {seed}");
        }
    }

    #[test]
    fn invalid_file_is_rejected_with_reason() {
        let good = ScheduleFile { schedule: Schedule::draw(1), reason: String::new(), fails: None }
            .write();
        for (from, to, expected) in [
            ("format = 1", "format = 2", "format 2"),
            ("does = \"says\"", "does = \"sings\"", "sings"),
            ("fault = \"", "fault = \"no-", "there is no fault"),
            ("world.servers = ", "world.servers = 9", "servers"),
            ("world.rooms", "world.founders = 6\nworld.rooms", "founders"),
            ("luck = ", "luk = ", "luk"),
        ] {
            assert!(good.contains(from), "{from} is in the file");
            let error = ScheduleFile::parse(&good.replacen(from, to, 1)).unwrap_err();
            assert!(error.contains(expected), "{error} names {expected}");
        }
    }
}
