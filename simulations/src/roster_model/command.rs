//! `chatty-simulations roster-model`.

use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use super::{SCOPES, Scope, check};

/// Explore changes of the roster in small clusters.
#[derive(clap::Args)]
pub struct Command {
    /// Run only this scope.
    #[arg(long)]
    scope: Option<String>,
    /// Include the large scopes.
    #[arg(long)]
    large: bool,
    /// Read the scopes from this file instead of simulations/src/roster_model/scopes.toml.
    #[arg(long)]
    file: Option<PathBuf>,
    /// Stop a scope after this many seconds, which counts as a failure.
    #[arg(long, default_value_t = 600)]
    seconds: u64,
}

impl Command {
    /// Explores the scopes and prints a table.
    pub fn run(&self) -> ExitCode {
        let scopes = match self.scopes() {
            Ok(scopes) => scopes,
            Err(error) => {
                eprintln!("{error}");
                return ExitCode::from(2);
            }
        };
        std::panic::set_hook(Box::new(|_| {})); // panics are reported below as violations
        let mut code = ExitCode::SUCCESS;
        println!("| scope | states | server states | longest path | seconds | |");
        println!("|---|---|---|---|---|---|");

        for scope in scopes {
            let (report, server_states) = check(&scope, Duration::from_secs(self.seconds));
            let verdict = match (&report.broken, report.is_exhaustive) {
                (Some(_), _) => "BROKEN",
                (None, true) => "all states",
                (None, false) => "out of time or memory",
            };

            let name = &scope.name;
            let seconds = report.took.as_secs_f64();
            let states = report.states;
            let depth = report.depth;
            println!(
                "| {name} | {states} | {server_states} | {depth} | {seconds:.1} | {verdict} |"
            );
            if let Some(broken) = report.broken {
                eprintln!("{name}: {broken}");
            }
            if !report.is_exhaustive {
                code = ExitCode::FAILURE;
            }
        }
        code
    }

    fn scopes(&self) -> Result<Vec<Scope>, String> {
        let text = match &self.file {
            Some(path) => std::fs::read_to_string(path)
                .map_err(|error| format!("cannot read {}: {error}", path.display()))?,
            None => SCOPES.to_owned(),
        };
        let mut scopes = Scope::parse_all(&text)?;
        let names: Vec<String> = scopes.iter().map(|scope| scope.name.clone()).collect();
        scopes.retain(|scope| match &self.scope {
            Some(name) => scope.name == *name,
            None => self.large || !scope.large,
        });

        match scopes.is_empty() {
            true => Err(format!("no scope matches; there are: {}", names.join(", "))),
            false => Ok(scopes),
        }
    }
}
