//! `page`: renders one run as an HTML report.

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::Args;

use super::{describe_failure, read, render_report, write};
use crate::world::World;

/// Write a run's report as a self-contained HTML page.
#[derive(Args)]
pub struct Command {
    /// A seed or a schedule file.
    what: String,
    /// Where to write the HTML report.
    #[arg(short, long, default_value = "run.html")]
    out: PathBuf,
}

impl Command {
    /// Runs the subcommand.
    pub fn run(&self) -> ExitCode {
        std::panic::set_hook(Box::new(|_| {})); // panics are reported below as violations
        let (title, mut world) = match self.what.parse() {
            Ok(seed) => (format!("Seed {seed}"), World::new(seed)),
            Err(_) => match read(Path::new(&self.what)) {
                Ok(written) => (self.what.clone(), World::of(&written.schedule)),
                Err(error) => {
                    eprintln!("{error}");
                    return ExitCode::from(2);
                }
            },
        };

        let (page, failure) = render_report(&title, &mut world);
        if let Err(error) = write(&self.out, &page) {
            eprintln!("{error}");
            return ExitCode::from(2);
        }

        match failure {
            Some(failure) => println!("{title} fails {}", describe_failure(&failure)),
            None => println!("{title} keeps all rules"),
        }
        println!("{}", self.out.display());
        ExitCode::SUCCESS
    }
}
