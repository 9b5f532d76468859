//! Checks that every unit test can fail. A test that no verdict names is run alone against the
//! mutants that it reaches until it fails. The results are stored in one file per crate, with a
//! line for each test and its mutant.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use crate::checks::{names, outcome_of, reach, sandboxed};
use crate::explained::name_of;
use crate::list::{Mutant, fingerprint};
use crate::results::{Outcome, Verdict, line, read};
use crate::session::{Session, run_parallel};
use crate::workspace::{Program, write};

/// The maximum number of mutants tried per test.
const TRIES: usize = 30;
/// The time limit for a test without a mutant.
const LIMIT: Duration = Duration::from_secs(60);

/// A unit test.
struct Test {
    program: PathBuf,
    name: String,
    /// The fingerprint of the text that its result is valid for.
    fingerprint: String,
}

/// Tries the tests of a crate that `wants` selects by name and stored result, and prints those that
/// were never seen to fail.
///
/// # Errors
/// Building, running or saving failed.
pub fn check_tests(
    session: &mut Session<'_>,
    wants: impl Fn(&str, Option<&Outcome>) -> bool,
) -> Result<(), String> {
    let (scratch, folder) = (session.scratch(), session.scratch().join("tmp"));
    std::fs::create_dir_all(&folder).map_err(|error| error.to_string())?;
    let can = sandboxed(Path::new("true"), "", &folder, LIMIT).status();
    if !can.is_ok_and(|status| status.success()) {
        return Err("no network of its own for a test: needs root, unshare, ip and timeout".into());
    }
    let (copy, programs, _) = session.weave(Program::Tests)?;
    let mut tests = Vec::new();
    for program in programs {
        for name in names(&program)? {
            // These run only before a release: see .config/nextest.toml.
            if !name.split("::").any(|part| part == "long") {
                let fingerprint = fingerprint(&text_of(&name, copy.sources.values()));
                tests.push(Test { program: program.clone(), name, fingerprint });
            }
        }
    }
    println!("running {} tests without a mutant", tests.len());
    let mut plain: BTreeMap<&str, (BTreeSet<u32>, Duration)> = BTreeMap::new();
    let run = |test: &Test| {
        let (list, began) = (scratch.join(fingerprint(&test.name)), Instant::now());
        let reached = reach(sandboxed(&test.program, &test.name, &folder, LIMIT), &list);
        Ok((reached, began.elapsed()))
    };
    run_parallel(session.jobs, None, &tests, run, |test, (reached, took)| {
        match reached {
            Ok(reached) => drop(plain.insert(&test.name, (reached, took))),
            Err(_) => println!("left out, since it fails without a mutant: {}", test.name),
        }
        Ok(())
    })?;
    let mut tests_of: BTreeMap<u32, usize> = BTreeMap::new();
    for id in plain.values().flat_map(|(reached, _)| reached) {
        *tests_of.entry(*id).or_default() += 1;
    }

    let verdicts = session.mutants.iter().filter_map(|mutant| session.results.of(mutant));
    let named: BTreeSet<&str> =
        verdicts.filter(|said| said.is_of_tests()).map(|said| said.by.as_str()).collect();
    let rest: Vec<&Test> = tests.iter().filter(|test| !named.contains(&*test.name)).collect();
    let file = session.root.join(format!("target/mutant-results/tests/{}.txt", session.name));
    let mut kept = read(&file);
    kept.retain(|name, (print, _)| {
        rest.iter().any(|test| test.name == *name && test.fingerprint == *print)
    });
    let is_wanted = |test: &&&Test| {
        let kept = kept.get(&test.name).map(|(_, outcome)| outcome);
        plain.contains_key(&*test.name) && wants(&test.name, kept)
    };
    let wanted: Vec<&Test> = rest.iter().filter(is_wanted).copied().collect();
    println!("{} tests to try; verdicts name {}", wanted.len(), tests.len() - rest.len());
    session.begin();
    let check = |test: &&Test| {
        let (reached, took) = &plain[&*test.name];
        let mutants = session.mutants.iter().filter(|mutant| reached.contains(&mutant.id));
        let nearest = nearest(&test.name, mutants, &tests_of);
        fail(test, &nearest, &folder, *took * 5 + Duration::from_secs(5))
    };
    run_parallel(session.jobs, session.until, &wanted, check, |test, outcome| {
        println!("{:<8} {} ({})", outcome.verdict, test.name, outcome.by);
        kept.insert(test.name.clone(), (test.fingerprint.clone(), outcome));
        let lines = kept.iter().map(|(name, (print, outcome))| line(name, print, outcome));
        write(&file, lines.collect::<String>().as_bytes())
    })?;

    let count =
        |verdict: Verdict| kept.values().filter(|(_, said)| said.verdict == verdict).count();
    println!(
        "{} unit tests of {}: {} seen to fail, {} only to hang, {} never, {} not tried",
        tests.len(),
        session.name,
        tests.len() - rest.len() + count(Verdict::Caught),
        count(Verdict::Timeout),
        count(Verdict::Missed),
        rest.len() - kept.len(),
    );
    for (name, (_, outcome)) in &kept {
        if outcome.verdict == Verdict::Missed {
            println!("never seen to fail: {name} ({})", outcome.by);
        }
    }
    Ok(())
}

/// Runs a test with one mutant after another until it fails. After one timeout it continues, since
/// another mutant may give a clearer result. A second timeout ends the search.
fn fail(
    test: &Test,
    mutants: &[&Mutant],
    folder: &Path,
    limit: Duration,
) -> Result<Outcome, String> {
    let mut hung = None;
    for mutant in mutants {
        let mut command = sandboxed(&test.program, &test.name, folder, limit);
        let status = command.env("CHATTY_MUTANT", mutant.id.to_string()).status();
        let status = status.map_err(|error| error.to_string())?;
        // Other exit codes come from the wrappers, not from the test.
        let is_of_test = matches!(status.code(), None | Some(101 | 128..));
        match outcome_of(status, name_of(mutant)).filter(|_| is_of_test) {
            Some(said) if said.verdict == Verdict::Timeout && hung.is_none() => hung = Some(said),
            Some(said) => return Ok(said),
            None => {}
        }
    }
    let by = format!("{} mutants", mutants.len());
    Ok(hung.unwrap_or(Outcome { verdict: Verdict::Missed, by }))
}

/// The reached mutants that a test most likely covers. It prefers those in the test's own module,
/// then one per function, then those that few tests reach.
pub fn nearest<'m>(
    test: &str,
    reached: impl Iterator<Item = &'m Mutant>,
    tests_of: &BTreeMap<u32, usize>,
) -> Vec<&'m Mutant> {
    let mut functions: BTreeMap<(&str, &str), usize> = BTreeMap::new();
    let mut found = Vec::new();
    for mutant in reached {
        let nth = functions.entry((&mutant.file, &mutant.fingerprint)).or_default();
        *nth += 1;
        let module = mutant.file.split_once("/src/").map_or("", |(_, module)| module);
        let module = module.trim_end_matches(".rs").split('/');
        let shared = module.zip(test.split("::")).take_while(|(one, other)| one == other).count();
        found.push(((Reverse(shared), *nth, tests_of.get(&mutant.id).copied()), mutant));
    }
    found.sort_by_key(|(order, _)| *order);
    found.into_iter().map(|(_, mutant)| mutant).take(TRIES).collect()
}

/// The source text of a test, found by name in its crate, up to its closing brace.
pub fn text_of<'s>(test: &str, sources: impl Iterator<Item = &'s String>) -> String {
    let head = format!("fn {}(", test.rsplit("::").next().unwrap_or(test));
    let mut text = String::new();
    for source in sources {
        for (at, _) in source.match_indices(&head) {
            let line = source[..at].rfind('\n').map_or(0, |end| end + 1);
            let indent: String = source[line..].chars().take_while(|c| *c == ' ').collect();
            let end = source[at..].find(&format!("\n{indent}}}"));
            text += &source[at..end.map_or(source.len(), |end| at + end)];
        }
    }
    text
}
