//! A copy of a crate and its dependencies with all mutants woven in, built once.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::process::Command;

use serde::Deserialize;

use crate::list::{Genre, Mutant};
use crate::weave::{self, Constants, Woven};

/// The code that selects the active mutant. It is appended to the crate roots.
const SWITCH: &str = include_str!("switch.rs.in");
/// The prefix of the crate roots.
const HEAD: &str = "#![allow(warnings)]\n";

/// What can be built from the copy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Program {
    /// The crate's own tests.
    Tests,
    /// The simulator.
    Simulator,
}

/// A copy of the workspace with mutants woven in.
pub struct WovenWorkspace {
    root: PathBuf,
    /// The crate's name, without `chatty-`.
    name: String,
    folder: PathBuf,
    constants: BTreeSet<String>,
    woven_files: BTreeMap<String, Woven>,
    /// The mutants that remove a match arm, grouped by function.
    arms: Vec<Vec<u32>>,
    /// The sources at the time of copying. The originals may change while it is in use.
    pub sources: BTreeMap<String, String>,
}

/// The compiler's error for a mutant that does not compile.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CompileError {
    /// The error code.
    pub code: String,
    /// Its first line.
    pub message: String,
}

#[derive(Deserialize)]
struct Message {
    reason: String,
    message: Option<Diagnostic>,
    executable: Option<PathBuf>,
    target: Option<Target>,
}
#[derive(Deserialize)]
struct Target {
    name: String,
}
#[derive(Deserialize)]
struct Code {
    code: String,
}
#[derive(Deserialize)]
struct DiagnosticSpan {
    file_name: String,
    byte_start: usize,
    is_primary: bool,
}
#[derive(Deserialize)]
struct Diagnostic {
    level: String,
    message: String,
    code: Option<Code>,
    spans: Vec<DiagnosticSpan>,
    rendered: Option<String>,
}

/// The folders copied for the core, including the crates that test it.
const CORE: &[&str] = &["crates/core", "crates/page/unicode", "crates/view", "simulations"];
/// The folders copied for any other crate. The server's tests include a file of `tests/src`.
const OTHERS: &[&str] = &["crates", "tests/src"];

fn files(folder: &Path, found: &mut Vec<PathBuf>) -> Result<(), String> {
    let entries = std::fs::read_dir(folder).map_err(|e| format!("{}: {e}", folder.display()))?;
    for entry in entries {
        let path = entry.map_err(|error| error.to_string())?.path();
        if path.is_dir() {
            if !path.ends_with("node_modules") {
                files(&path, found)?;
            }
        } else {
            found.push(path);
        }
    }
    Ok(())
}

fn read(path: &Path) -> Result<String, String> {
    std::fs::read_to_string(path).map_err(|error| format!("{}: {error}", path.display()))
}

/// Writes a file only if it changed, so that it is not recompiled.
///
/// # Errors
/// The I/O error, with the path.
pub fn write(path: &Path, text: &[u8]) -> Result<(), String> {
    if std::fs::read(path).is_ok_and(|old| old == text) {
        return Ok(());
    }
    let folder = path.parent().unwrap_or(path);
    std::fs::create_dir_all(folder)
        .and_then(|()| std::fs::write(path, text))
        .map_err(|error| format!("{}: {error}", path.display()))
}

/// Groups arm-removing mutants by function. A non-exhaustive match error points at no arm, but its
/// text contains one.
fn arms(mutants: &[&Mutant]) -> Vec<Vec<u32>> {
    let mut arms: BTreeMap<(&str, &str), Vec<u32>> = BTreeMap::new();
    for mutant in mutants.iter().filter(|mutant| mutant.genre == Genre::MatchArm) {
        arms.entry((&mutant.file, &mutant.fingerprint)).or_default().push(mutant.id);
    }
    arms.into_values().collect()
}

/// Whether an error's text contains a mutant's switch.
fn names(error: &str, id: u32) -> bool {
    error.contains(&format!("woven::on({id})"))
}

impl WovenWorkspace {
    /// Copies what is built and weaves the mutants in.
    ///
    /// # Errors
    /// A file cannot be read, written or understood.
    pub fn new(root: &Path, name: &str, mutants: &[&Mutant]) -> Result<Self, String> {
        let folder = root.join("target/mutants/woven").join(name);
        let (is_core, source) = (name == "core", format!("crates/{name}/src/"));
        let (copied, members): (&[&str], &[&str]) =
            if is_core { (CORE, CORE) } else { (OTHERS, &["crates/*"]) };
        let (mut found, mut constants) = (Vec::new(), Constants::default());
        for folder in copied {
            files(&root.join(folder), &mut found)?;
        }
        let mut texts = BTreeMap::new();
        for file in found {
            let path = file.strip_prefix(root).map_err(|error| error.to_string())?;
            let path = path.to_string_lossy().into_owned();
            // A `const fn` of the simulator cannot call a function that is no longer `const`. For
            // other crates, no dependents are built.
            if path.ends_with(".rs") && (is_core || path.starts_with(&source)) {
                let text = read(&file)?;
                constants.read(&text).map_err(|error| format!("{path}: {error}"))?;
                texts.insert(path, text);
            } else {
                let bytes = std::fs::read(&file).map_err(|error| format!("{path}: {error}"))?;
                write(&folder.join(path), &bytes)?;
            }
        }
        let mut copy = Self {
            root: root.to_path_buf(),
            name: name.to_string(),
            folder,
            constants: constants.transitive_closure(),
            woven_files: BTreeMap::new(),
            arms: arms(mutants),
            sources: BTreeMap::new(),
        };
        let mut by_file: BTreeMap<&str, Vec<&Mutant>> = BTreeMap::new();
        for mutant in mutants {
            by_file.entry(&mutant.file).or_default().push(mutant);
        }
        for (file, text) in &texts {
            let here = by_file.get(file.as_str()).map_or(&[][..], |here| here);
            let mut woven = weave::weave(text, here, &copy.constants)
                .map_err(|error| format!("{file}: {error}"))?;
            if matches!(file.strip_prefix(&source), Some("lib.rs" | "main.rs")) {
                woven.text = format!("{HEAD}{}\n{SWITCH}", woven.text);
                for (place, _) in &mut woven.ranges {
                    *place = place.start + HEAD.len()..place.end + HEAD.len();
                }
            }
            write(&copy.folder.join(file), woven.text.as_bytes())?;
            copy.woven_files.insert(file.clone(), woven);
        }
        let manifest = read(&root.join("Cargo.toml"))?;
        let here = format!("members = {members:?}");
        let lines = manifest.lines();
        let lines = lines.map(|line| if line.starts_with("members = ") { &here } else { line });
        let manifest = lines.collect::<Vec<&str>>().join("\n");
        write(&copy.folder.join("Cargo.toml"), manifest.as_bytes())?;
        if !copy.folder.join("Cargo.lock").exists() {
            write(&copy.folder.join("Cargo.lock"), read(&root.join("Cargo.lock"))?.as_bytes())?;
        }
        copy.sources = texts;
        Ok(copy)
    }

    /// The mutants that are in it.
    pub fn woven(&self) -> BTreeSet<u32> {
        self.woven_files.values().flat_map(|woven| woven.ranges.iter().map(|(_, id)| *id)).collect()
    }

    /// Replaces the file of a mutant by one that has this mutant and no other.
    ///
    /// # Errors
    /// A file cannot be read, written or understood.
    pub fn single(&self, mutant: &Mutant) -> Result<(), String> {
        let source = self.sources.get(&mutant.file).ok_or("a file that is not there")?;
        let text = weave::replace(source, mutant, &self.constants)?;
        write(&self.folder.join(&mutant.file), text.as_bytes())
    }

    /// Puts the woven text of a file back.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn restore(&self, file: &str) -> Result<(), String> {
        let woven = self.woven_files.get(file);
        woven.map_or(Ok(()), |woven| write(&self.folder.join(file), woven.text.as_bytes()))
    }

    /// Builds the programs. The inner `Err` holds the mutants that do not compile.
    ///
    /// # Errors
    /// Something other than a mutant does not compile.
    pub fn build(
        &self,
        program: Program,
    ) -> Result<Result<Vec<PathBuf>, BTreeMap<u32, CompileError>>, String> {
        let mut cargo = Command::new("cargo");
        match program {
            Program::Tests => {
                cargo.args(["test", "--no-run", "--lib", "--bins", "-p"]);
                cargo.arg(format!("chatty-{}", self.name))
            }
            Program::Simulator => {
                cargo.args(["build", "--release", "-p", "chatty-simulations"]);
                cargo.args(["--bin", "chatty-simulations"])
            }
        };
        let out = cargo
            .args(["--message-format", "json", "--offline", "--target-dir"])
            .arg(self.root.join("target/mutants/target"))
            .current_dir(&self.folder)
            .output()
            .map_err(|error| format!("cargo: {error}"))?;
        let (mut refused, mut beside) = (BTreeMap::new(), Vec::new());
        let (mut programs, mut other) = (Vec::new(), Vec::new());
        for line in out.stdout.split(|byte| *byte == b'\n') {
            let Ok(message) = serde_json::from_slice::<Message>(line) else { continue };
            if message.reason == "compiler-artifact"
                && message.target.is_some_and(|target| target.name.starts_with("chatty"))
            {
                programs.extend(message.executable);
            }
            let Some(error) = message.message.filter(|message| message.level == "error") else {
                continue;
            };
            match self.blame(&error) {
                Some(id) => {
                    let code = error.code.map_or("syntax".into(), |code| code.code);
                    refused.entry(id).or_insert(CompileError { code, message: error.message });
                }
                None => {
                    beside.extend(self.mutants_near(&error));
                    let text = error.rendered.unwrap_or(error.message);
                    let arms =
                        self.arms.iter().find(|arms| arms.iter().any(|id| names(&text, *id)));
                    let code = error.code.map_or("syntax".into(), |code| code.code);
                    for id in arms.into_iter().flatten() {
                        let message = "a match without one of its arms".to_owned();
                        refused.entry(*id).or_insert(CompileError { code: code.clone(), message });
                    }
                    if arms.is_none() {
                        other.push(text);
                    }
                }
            }
        }
        if out.status.success() {
            return Ok(Ok(programs));
        }
        if refused.is_empty() {
            refused.extend(beside.into_iter().map(|id| {
                let message = "an error beside it".to_owned();
                (id, CompileError { code: "beside".into(), message })
            }));
        }
        if refused.is_empty() {
            let said = String::from_utf8_lossy(&out.stderr);
            return Err(format!("{}\n{said}", other.join("\n")));
        }
        Ok(Err(refused))
    }

    /// The mutant whose code an error points at.
    fn blame(&self, error: &Diagnostic) -> Option<u32> {
        let spans = error.spans.iter().filter(|span| span.is_primary);
        spans.chain(error.spans.iter().filter(|span| !span.is_primary)).find_map(|span| {
            let woven = self.woven_files.get(&span.file_name)?;
            let around = woven.ranges.iter().filter(|(place, _)| place.contains(&span.byte_start));
            around.min_by_key(|(place, _)| place.len()).map(|(_, id)| *id)
        })
    }

    /// All mutants of the function that an error points into, since the inserted wrappers may have
    /// caused it.
    fn mutants_near(&self, error: &Diagnostic) -> Vec<u32> {
        let mut found = Vec::new();
        for span in error.spans.iter().filter(|span| span.is_primary) {
            let Some(woven) = self.woven_files.get(&span.file_name) else { continue };
            let Some((before, after)) = woven.text.split_at_checked(span.byte_start) else {
                continue;
            };
            let start = before.rfind("fn ").unwrap_or(0);
            let end = after.find("fn ").map_or(woven.text.len(), |end| before.len() + end);
            let here = woven.ranges.iter().filter(|(place, _)| (start..end).contains(&place.start));
            found.extend(here.map(|(_, id)| *id));
        }
        found
    }
}
