//! `replay`: reruns schedules from files.

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::Args;

use super::{describe_failure, read};
use crate::world::World;

/// Replay schedules.
///
/// A file that declares a failure must fail in that way. Any other file must pass.
#[derive(Args)]
pub struct Command {
    /// Schedule files.
    #[arg(required = true)]
    files: Vec<PathBuf>,
    /// Print every step.
    #[arg(long)]
    narrate: bool,
    /// Print what clients sent and received.
    #[arg(long)]
    history: bool,
}

impl Command {
    /// Runs the subcommand.
    pub fn run(&self) -> ExitCode {
        std::panic::set_hook(Box::new(|_| {})); // panics are reported below as violations
        let mut code = ExitCode::SUCCESS;
        for file in &self.files {
            match self.replay(file) {
                Ok(what) => println!("{}: {what}", file.display()),
                Err(what) => {
                    println!("{}: {what}", file.display());
                    code = ExitCode::FAILURE;
                }
            }
        }
        code
    }

    /// Replays a file and describes the outcome.
    ///
    /// # Errors
    /// The file cannot be read, or the outcome differs from the one that it declares.
    fn replay(&self, file: &Path) -> Result<String, String> {
        let written = read(file)?;
        let mut world = World::of(&written.schedule);
        if self.narrate {
            world.narrate();
        }

        let result = crate::run_world(&mut world);
        if self.history {
            print!("{}", world.history());
        }

        match (result, written.fails) {
            (Ok(_), None) => Ok(format!("keeps all rules ({})", written.reason)),
            (Ok(_), Some(kind)) => Err(format!("keeps all rules, and was to fail: {kind}")),
            (Err(failure), Some(kind)) if failure.kind() == kind => {
                Ok(format!("fails as it says, {}", describe_failure(&failure)))
            }
            (Err(failure), Some(kind)) => {
                Err(format!("was to fail: {kind}; it fails {}", describe_failure(&failure)))
            }
            (Err(failure), None) => Err(format!("FAILS {}", describe_failure(&failure))),
        }
    }
}
