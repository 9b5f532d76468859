//! Saved results, one line each, written as they arrive. A killed command can then resume, and the
//! report can be regenerated without measuring.
//!
//! The simulation is deterministic, so a result stays valid while the core and the simulated
//! network are unchanged. Small [`Fingerprints`] are measured at each start to detect changes.
//! Results with other fingerprints are discarded.

use std::fs;
use std::io::{self, Write as _};
use std::num::NonZeroU8;
use std::path::{Path, PathBuf};
use std::time::Duration;

use chatty_core::config::{Feeds, InitialPush, Limits};
use serde::{Deserialize, Serialize};

use super::memory::{Growth, MemoryCluster};
use super::{Cost, Setting, measure};

/// The results file, next to the report.
pub const FILE: &str = "scale.jsonl";

/// One line of the file.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Line {
    /// The fingerprints of the code that measured the following lines.
    Fingerprints(Fingerprints),
    Cost(Cost),
    Growth(Growth),
}

/// Hashes of short runs: a mesh and a sparse graph with some crashes, and complete servers with
/// some messages. Different code gives different hashes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Fingerprints {
    /// For [`Cost`]s.
    network: String,
    /// For [`Growth`]s.
    servers: String,
}

/// All results so far.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SavedResults {
    fingerprints: Fingerprints,
    costs: Vec<Cost>,
    growths: Vec<Growth>,
}

impl SavedResults {
    /// Drops the results that came from code with other fingerprints.
    #[must_use]
    pub fn matching(mut self, fingerprints: Fingerprints) -> Self {
        if self.fingerprints.network != fingerprints.network {
            self.costs.clear();
        }
        if self.fingerprints.servers != fingerprints.servers {
            self.growths.clear();
        }
        Self { fingerprints, ..self }
    }

    /// Reads the results in this folder.
    ///
    /// # Errors
    /// The file cannot be read.
    pub fn read(folder: &Path) -> io::Result<Self> {
        let mut saved = Self::default();
        for line in fs::read_to_string(folder.join(FILE))?.lines() {
            match serde_json::from_str(line)? {
                Line::Fingerprints(fingerprints) => saved.fingerprints = fingerprints,
                Line::Cost(cost) => saved.costs.push(cost),
                Line::Growth(growth) => saved.growths.push(growth),
            }
        }
        Ok(saved)
    }

    /// Writes the results to this folder atomically.
    ///
    /// # Errors
    /// An I/O error.
    pub fn write(&self, folder: &Path) -> io::Result<()> {
        fs::create_dir_all(folder)?;
        let costs = self.costs.iter().cloned().map(Line::Cost);
        let growths = self.growths.iter().cloned().map(Line::Growth);
        let mut text = Vec::new();
        let first = Line::Fingerprints(self.fingerprints.clone());
        for line in [first].into_iter().chain(costs).chain(growths) {
            serde_json::to_writer(&mut text, &line)?;
            text.push(b'\n');
        }

        let half: PathBuf = folder.join(format!("{FILE}.half"));
        let mut file = fs::File::create(&half)?;
        file.write_all(&text)?;
        file.sync_all()?;
        fs::rename(half, folder.join(FILE))
    }

    /// The result for that setting.
    pub fn cost(&self, setting: &Setting) -> Option<&Cost> {
        self.costs.iter().find(|cost| cost.setting == *setting)
    }

    /// How memory grew with this many servers and events.
    pub fn growth(&self, servers: usize, events: u64) -> Option<&Growth> {
        self.growths.iter().find(|growth| (growth.servers, growth.events) == (servers, events))
    }

    /// Adds a result, keeping the report's order.
    pub fn add_cost(&mut self, cost: Cost) {
        self.costs.retain(|other| other.setting != cost.setting);
        self.costs.push(cost);
        self.costs.sort_by_key(|cost| order(&cost.setting));
    }

    /// Adds a result.
    pub fn add_growth(&mut self, growth: Growth) {
        self.growths.retain(|other| other.servers != growth.servers);
        self.growths.push(growth);
        self.growths.sort_by_key(|growth| growth.servers);
    }

    /// All costs, in the report's order.
    pub fn costs(&self) -> &[Cost] {
        &self.costs
    }

    /// All memory measurements.
    pub fn growths(&self) -> &[Growth] {
        &self.growths
    }
}

fn order(setting: &Setting) -> impl Ord + use<> {
    let feeds = std::cmp::Reverse(setting.feeds.max());
    let start = setting.start == InitialPush::Pruned;
    (setting.servers, feeds, start, setting.churn, std::cmp::Reverse(setting.gap), setting.seed)
}

impl Fingerprints {
    /// Measures the fingerprints of the current code.
    ///
    /// # Errors
    /// One of the short runs fails.
    pub fn measure() -> Result<Self, String> {
        let one = Feeds::Some(NonZeroU8::MIN);
        let seconds = Duration::from_secs;
        let gap = Duration::from_secs(10);
        let mesh = Setting::calm(5, Feeds::DEFAULT, InitialPush::Pruned, 1);
        let mesh = Setting { churn: 800, length: seconds(8), ..mesh };
        let graph = Setting::calm(66, one, InitialPush::Flooded, 1);
        let graph = Setting { churn: 60, length: seconds(8), gap, ..graph };
        let mut memory = MemoryCluster::new(3, Feeds::DEFAULT, Limits::default()).with_users();
        memory.send_until(500);
        Ok(Self {
            network: hash(&format!("{:?} {:?}", measure(&mesh)?, measure(&graph)?)),
            servers: hash(&format!("{:?}", memory.sizes())),
        })
    }
}

/// FNV-1a, which is enough because nobody would forge it.
fn hash(text: &str) -> String {
    let hash = text.bytes().fold(0xcbf2_9ce4_8422_2325, |hash: u64, byte| {
        (hash ^ u64::from(byte)).wrapping_mul(0x0000_0100_0000_01b3)
    });
    format!("{hash:016x}")
}

/// Serializes feeds as a number. 0 means all.
pub(super) mod feeds {
    use super::{Feeds, NonZeroU8};
    use serde::{Deserialize, Deserializer, Serializer};

    #[expect(clippy::trivially_copy_pass_by_ref, reason = "serde asks for it so")]
    pub fn serialize<S: Serializer>(feeds: &Feeds, to: S) -> Result<S::Ok, S::Error> {
        to.serialize_u8(match feeds {
            Feeds::All => 0,
            Feeds::Some(n) => n.get(),
        })
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<Feeds, D::Error> {
        Ok(NonZeroU8::new(u8::deserialize(from)?).map_or(Feeds::All, Feeds::Some))
    }
}

/// Serializes the initial mesh state as a word.
pub(super) mod start {
    use super::InitialPush;
    use serde::{Deserialize, Deserializer, Serializer, de::Error};

    #[expect(clippy::trivially_copy_pass_by_ref, reason = "serde asks for it so")]
    pub fn serialize<S: Serializer>(start: &InitialPush, to: S) -> Result<S::Ok, S::Error> {
        to.serialize_str(match start {
            InitialPush::Flooded => "flooded",
            InitialPush::Pruned => "pruned",
        })
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<InitialPush, D::Error> {
        match String::deserialize(from)?.as_str() {
            "flooded" => Ok(InitialPush::Flooded),
            "pruned" => Ok(InitialPush::Pruned),
            other => Err(D::Error::custom(format!("nothing begins {other}"))),
        }
    }
}

/// Serializes a duration as microseconds.
pub(super) mod micros {
    use super::Duration;
    use serde::{Deserialize, Deserializer, Serializer};

    pub fn serialize<S: Serializer>(time: &Duration, to: S) -> Result<S::Ok, S::Error> {
        to.serialize_u64(super::super::micros(*time))
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<Duration, D::Error> {
        u64::deserialize(from).map(Duration::from_micros)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cost(servers: usize, feeds: Feeds, churn: u32) -> Cost {
        let calm = Setting::calm(servers, feeds, InitialPush::Flooded, 1);
        let length = Duration::from_secs(1);
        measure(&Setting { churn, length, ..calm }).unwrap()
    }

    fn prints(network: &str, servers: &str) -> Fingerprints {
        Fingerprints { network: network.into(), servers: servers.into() }
    }

    fn folder(name: &str) -> PathBuf {
        let folder =
            std::env::temp_dir().join(format!("chatty-kept-{name}-{}", std::process::id()));
        fs::create_dir_all(&folder).unwrap();
        folder
    }

    #[test]
    fn saved_results_round_trip() {
        let folder = folder("again");
        let mut saved = SavedResults::default().matching(prints("abc", "def"));
        saved.add_cost(cost(3, Feeds::DEFAULT, 0));
        saved.add_cost(cost(3, Feeds::All, 3000));
        saved.add_growth(Growth { servers: 3, events: 10, points: vec![(0, 1), (10, 2)] });
        saved.write(&folder).unwrap();
        let read = SavedResults::read(&folder).unwrap();
        assert_eq!(read, saved);
        assert_eq!(read.cost(&saved.costs()[1].setting), Some(&saved.costs()[1]));
        assert!(read.growth(3, 10).is_some() && read.growth(3, 11).is_none());
        fs::remove_dir_all(folder).unwrap();
        // Results from other code are dropped.
        let other = |network, servers| {
            let saved = saved.clone().matching(prints(network, servers));
            (saved.costs().len(), saved.growths().len())
        };
        assert_eq!(other("abc", "def"), (2, 1));
        assert_eq!(other("abx", "def"), (0, 1));
        assert_eq!(other("abc", "dex"), (2, 0));
    }

    #[test]
    fn results_are_sorted_and_newest_replaces_older() {
        let mut saved = SavedResults::default();
        let one = Feeds::Some(NonZeroU8::MIN);
        for (servers, feeds) in [(4, one), (3, one), (4, Feeds::All), (3, Feeds::All), (4, one)] {
            saved.add_cost(cost(servers, feeds, 0));
        }
        let stand: Vec<_> =
            saved.costs().iter().map(|c| (c.setting.servers, c.setting.feeds)).collect();
        assert_eq!(stand, [(3, Feeds::All), (3, one), (4, Feeds::All), (4, one)]);
    }

    mod long {
        use super::*;

        #[test]
        #[ignore = "long"]
        fn fingerprints_are_the_same_each_time() {
            let prints = Fingerprints::measure().unwrap();
            assert_eq!(prints, Fingerprints::measure().unwrap());
            assert_ne!(prints.network, prints.servers);
        }
    }
}
