//! Saves the artifacts of a round that violated a guarantee.

use std::fmt::Write as _;
use std::fs;
use std::path::Path;

use chatty_tests::Server;
use chatty_tests::system::with_path;

use crate::rounds::round::RoundResult;

/// How many violations of one round are printed. The folder has all of them.
const PRINTED_MAX: usize = 10;

/// Prints a round's violations and saves its notes, its history and the servers' logs.
///
/// # Errors
/// An I/O error occurred.
pub(crate) fn save_artifacts(
    folder: &Path,
    result: &RoundResult,
    servers: &[Server],
) -> Result<(), String> {
    fs::create_dir_all(folder).map_err(with_path(folder))?;
    let judged = &result.judged;
    let mut found = String::new();
    for trouble in &judged.errors {
        let _ = writeln!(found, "{trouble}");
    }
    for violation in &judged.violations {
        let _ = writeln!(found, "{violation}");
    }
    for line in found.lines().take(PRINTED_MAX) {
        eprintln!("  {line}");
    }

    let count = judged.errors.len() + judged.violations.len();
    if count > PRINTED_MAX {
        eprintln!("  and {} more", count - PRINTED_MAX);
    }

    let write = |name: &str, text: String| {
        let file = folder.join(name);
        fs::write(&file, text).map_err(with_path(&file))
    };
    write("violations.txt", found)?;
    write("round.txt", result.notes.join("\n") + "\n")?;
    write("history.txt", judged.history.to_string())?;
    servers.iter().try_for_each(|server| write(&format!("{}.log", server.name()), server.log()))
}
