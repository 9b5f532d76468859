//! Tries mutants, many per build and several in parallel.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use clap::ValueEnum;

use crate::checks::{Simulator, Tests};
use crate::explained;
use crate::list::Mutant;
use crate::results::{Outcome, Results, Verdict};
use crate::weave;
use crate::workspace::{CompileError, Program, WovenWorkspace};

/// The checks that a surviving mutant has passed.
pub const BY_TESTS: &str = "tests";
const BY_ALL: &str = "tests and simulator";

/// Checks that can be run alone.
#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Stage {
    /// The core's own tests.
    Tests,
    /// Simulator runs, for mutants that the tests miss.
    Simulator,
}

/// One run of mutation testing.
pub struct Session<'a> {
    /// The repository.
    pub root: &'a Path,
    /// The crate, without `chatty-`.
    pub name: &'a str,
    /// All mutants of the crate.
    pub mutants: &'a [Mutant],
    /// The source texts that the mutants were listed from.
    pub sources: &'a BTreeMap<String, String>,
    /// Their stored results.
    pub results: &'a mut Results,
    /// For how many minutes to start new ones.
    pub minutes: Option<u64>,
    /// Set when the first program is built.
    pub until: Option<Instant>,
    /// How many to try at once.
    pub jobs: usize,
}

/// The woven copy, the programs built of it, and what the compiler refuses.
type Built = (WovenWorkspace, Vec<PathBuf>, BTreeMap<u32, CompileError>);

impl Session<'_> {
    fn record(&mut self, mutant: &Mutant, verdict: Verdict, by: &str) -> Result<(), String> {
        let by = by.split_whitespace().collect::<Vec<_>>().join(" ");
        self.results.set(mutant, Outcome { verdict, by });
        self.results.save(&mutant.file, self.mutants)
    }

    /// Starts the time limit, just before the first mutant is tried.
    pub fn begin(&mut self) {
        let span = self.minutes.map(|minutes| Duration::from_secs(minutes * 60));
        self.until = self.until.or_else(|| span.map(|span| Instant::now() + span));
    }

    fn is_over(&self) -> bool {
        self.until.is_some_and(|until| Instant::now() >= until)
    }

    /// Tries these mutants and stores the results.
    ///
    /// # Errors
    /// Building, running or saving failed.
    pub fn run(&mut self, wanted: &[&Mutant], stage: Option<Stage>) -> Result<(), String> {
        let left = match stage {
            Some(Stage::Simulator) => wanted.to_vec(),
            Some(Stage::Tests) | None => self.test(wanted)?,
        };
        if stage != Some(Stage::Tests) && !left.is_empty() && !self.is_over() {
            self.simulate(&left)?;
        }
        Ok(())
    }

    /// Tries mutants with the core's tests and returns the woven ones that survive.
    fn test<'m>(&mut self, wanted: &[&'m Mutant]) -> Result<Vec<&'m Mutant>, String> {
        let (copy, programs, refused) = self.weave(Program::Tests)?;
        for (id, why) in &refused {
            let Some(mutant) = self.mutants.iter().find(|mutant| mutant.id == *id) else {
                continue;
            };
            if is_final(mutant, why) {
                self.record(mutant, Verdict::Unviable, &format!("{} {}", why.code, why.message))?;
            }
        }
        let tests = Tests::new(one(programs)?, &self.scratch())?;
        println!("{} tests, {} mutants to try", tests.len(), wanted.len());
        let woven = copy.woven();
        let viable = |m: &&&Mutant| {
            self.results.of(m).is_none_or(|outcome| outcome.verdict != Verdict::Unviable)
        };
        let wanted: Vec<&Mutant> = wanted.iter().filter(viable).copied().collect();
        let (inside, alone): (Vec<&Mutant>, Vec<&Mutant>) =
            wanted.into_iter().partition(|mutant| woven.contains(&mutant.id));
        self.begin();
        let left = self.try_all(&inside, BY_TESTS, |id| tests.check(id))?;
        self.try_separately(&copy, &tests, &alone)?;
        Ok(left)
    }

    /// Tries mutants with seeds of the simulator.
    fn simulate(&mut self, wanted: &[&Mutant]) -> Result<(), String> {
        let (simulator, inside) = self.simulator(wanted)?;
        self.try_all(&inside, BY_ALL, |id| simulator.check(id))?;
        Ok(())
    }

    /// Runs only the simulator on mutants that the tests catch, for comparison.
    ///
    /// # Errors
    /// It could not be built or run.
    pub fn compare(&mut self, wanted: &[&Mutant]) -> Result<(), String> {
        let (simulator, inside) = self.simulator(wanted)?;
        let (mut tried, mut met, mut caught) = (0, 0, 0);
        let check = |mutant: &&Mutant| simulator.check(mutant.id);
        run_parallel(self.jobs, self.until, &inside, check, |mutant, said| {
            tried += 1;
            met += u32::from(simulator.reaches(mutant.id));
            caught += u32::from(said.is_some());
            print_outcome(
                mutant,
                &said.unwrap_or(Outcome { verdict: Verdict::Missed, by: "simulator".into() }),
            );
            Ok(())
        })?;
        println!("of {tried} that the tests catch the simulator meets {met} and catches {caught}");
        Ok(())
    }

    /// Builds the simulator with all mutants, and returns it with the wanted mutants that it
    /// contains.
    fn simulator<'m>(
        &mut self,
        wanted: &[&'m Mutant],
    ) -> Result<(Simulator, Vec<&'m Mutant>), String> {
        let (copy, programs, _) = self.weave(Program::Simulator)?;
        let simulator = Simulator::new(one(programs)?, &self.scratch())?;
        let woven = copy.woven();
        let inside: Vec<&Mutant> =
            wanted.iter().filter(|mutant| woven.contains(&mutant.id)).copied().collect();
        println!(
            "{} mutants to try, and {} that are in no build of the simulator",
            inside.len(),
            wanted.len() - inside.len()
        );
        self.begin();
        Ok((simulator, inside))
    }

    /// The folder for temporary files.
    pub fn scratch(&self) -> PathBuf {
        self.root.join("target/mutants")
    }

    /// Runs a check on each mutant and returns the survivors.
    fn try_all<'m>(
        &mut self,
        mutants: &[&'m Mutant],
        by: &str,
        check: impl Fn(u32) -> Result<Option<Outcome>, String> + Sync,
    ) -> Result<Vec<&'m Mutant>, String> {
        let mut left = Vec::new();
        let check = |mutant: &&Mutant| check(mutant.id);
        run_parallel(self.jobs, self.until, mutants, check, |mutant, said| {
            if !self.judge(mutant, said, by)? {
                left.push(*mutant);
            }
            Ok(())
        })?;
        Ok(left)
    }

    /// Stores and prints a check's result. Returns whether the mutant needs no further checks.
    fn judge(&mut self, m: &Mutant, said: Option<Outcome>, by: &str) -> Result<bool, String> {
        let is_done = said.is_some();
        let outcome = said.unwrap_or(Outcome { verdict: Verdict::Missed, by: by.into() });
        print_outcome(m, &outcome);
        self.record(m, outcome.verdict, &outcome.by)?;
        Ok(is_done)
    }

    /// Weaves in all mutants that compile, and builds.
    ///
    /// # Errors
    /// The sources changed meanwhile, or something other than a mutant does not compile.
    pub fn weave(&self, program: Program) -> Result<Built, String> {
        for (file, text) in self.sources {
            let now = std::fs::read_to_string(self.root.join(file)).map_err(|e| e.to_string())?;
            if now != *text {
                return Err(format!("{file} changed meanwhile; run it again for the rest"));
            }
        }
        let mut refused: BTreeMap<u32, CompileError> = BTreeMap::new();
        let kept = self.root.join("target/mutants/refused.txt");
        let known: BTreeSet<String> = std::fs::read_to_string(&kept)
            .unwrap_or_default()
            .lines()
            .map(str::to_string)
            .collect();
        let key = |m: &Mutant| format!("{} {} {}", m.file, m.fingerprint, m.name);
        let mut left_out: BTreeSet<u32> = self
            .mutants
            .iter()
            .filter(|mutant| {
                known.contains(&key(mutant))
                    || self.results.of(mutant).is_some_and(|o| o.verdict == Verdict::Unviable)
            })
            .map(|mutant| mutant.id)
            .collect();
        loop {
            let woven: Vec<&Mutant> =
                self.mutants.iter().filter(|mutant| !left_out.contains(&mutant.id)).collect();
            let copy = WovenWorkspace::new(self.root, self.name, &woven)?;
            println!("building {program:?} with {} mutants", copy.woven().len());
            match copy.build(program)? {
                Ok(programs) => {
                    let mut lines = known;
                    let more = self.mutants.iter().filter(|m| refused.contains_key(&m.id));
                    lines.extend(more.map(key));
                    let text: Vec<String> = lines.into_iter().collect();
                    std::fs::write(&kept, text.join("\n")).map_err(|e| e.to_string())?;
                    return Ok((copy, programs, refused));
                }
                Err(more) => {
                    println!("the compiler refuses {}", more.len());
                    left_out.extend(more.keys());
                    refused.extend(more);
                }
            }
        }
    }

    /// Tries the mutants that cannot be woven, with one build each.
    fn try_separately(
        &mut self,
        copy: &WovenWorkspace,
        tests: &Tests,
        mutants: &[&Mutant],
    ) -> Result<(), String> {
        println!("{} mutants need a build of their own", mutants.len());
        for mutant in mutants {
            if self.is_over() {
                break;
            }
            copy.single(mutant)?;
            match copy.build(Program::Tests) {
                Ok(Ok(programs)) => {
                    let said = tests.check_single(&one(programs)?)?;
                    self.judge(mutant, said, BY_TESTS)?;
                }
                Ok(Err(_)) | Err(_) => {
                    let said = Outcome { verdict: Verdict::Unviable, by: "compiler".into() };
                    self.judge(mutant, Some(said), "")?;
                }
            }
            copy.restore(&mutant.file)?;
        }
        Ok(())
    }
}

fn one(programs: Vec<PathBuf>) -> Result<PathBuf, String> {
    programs.into_iter().next().ok_or_else(|| "cargo built no program".into())
}

/// Checks items in parallel until time runs out, and passes results to `take` as they arrive.
///
/// # Errors
/// The first error from `check` or `take`.
pub fn run_parallel<'i, T: Sync, S: Send>(
    jobs: usize,
    until: Option<Instant>,
    items: &'i [T],
    check: impl Fn(&'i T) -> Result<S, String> + Sync,
    mut take: impl FnMut(&'i T, S) -> Result<(), String>,
) -> Result<(), String> {
    let next = AtomicUsize::new(0);
    let (send, verdicts) = std::sync::mpsc::channel();
    std::thread::scope(|scope| {
        for _ in 0..jobs {
            let (send, next, check) = (send.clone(), &next, &check);
            scope.spawn(move || {
                while let Some(item) = items.get(next.fetch_add(1, Ordering::Relaxed)) {
                    let is_over = until.is_some_and(|until| Instant::now() >= until);
                    if is_over || send.send((item, check(item))).is_err() {
                        return;
                    }
                }
            });
        }
        drop(send);
        verdicts.into_iter().try_for_each(|(item, said)| take(item, said?))
    })
}

fn print_outcome(mutant: &Mutant, outcome: &Outcome) {
    println!("{:<8} {} ({})", outcome.verdict, explained::name_of(mutant), outcome.by);
}

/// Whether a compiler error in the woven text also applies to the mutant alone, as when a type
/// lacks a value or an operator. Errors about moves and some `impl Trait` types may not.
fn is_final(mutant: &Mutant, why: &CompileError) -> bool {
    let is_same = !mutant.returns.contains("impl") || weave::is_iterator(&mutant.returns);
    let codes = ["E0271", "E0277", "E0308", "E0369", "E0368", "E0599", "E0600"];
    is_same && codes.contains(&why.code.as_str())
}
