//! The subcommands of `chatty-simulations`: run many seeds, replay a schedule, or render a run as
//! HTML.

mod page;
mod replay;
mod run;

pub use page::Command as PageCommand;
pub use replay::Command as ReplayCommand;
pub use run::Command as RunCommand;

use std::path::Path;

use crate::schedule::text::ScheduleFile;
use crate::world::{Failure, World};

/// Runs a world with tracing and renders its HTML report.
fn render_report(title: &str, world: &mut World) -> (String, Option<Failure>) {
    world.trace();
    let failure = crate::run_world(world).err();
    (crate::html_report::render(title, world, failure.as_ref()), failure)
}

fn read(path: &Path) -> Result<ScheduleFile, String> {
    let text = std::fs::read_to_string(path).map_err(|e| format!("{}: {e}", path.display()))?;
    ScheduleFile::parse(&text).map_err(|error| format!("{}: {error}", path.display()))
}

fn write(path: &Path, text: &str) -> Result<(), String> {
    if let Some(folder) = path.parent() {
        std::fs::create_dir_all(folder).map_err(|e| format!("{}: {e}", folder.display()))?;
    }
    std::fs::write(path, text).map_err(|e| format!("{}: {e}", path.display()))
}

/// Describes a failure and its time.
fn describe_failure(failure: &Failure) -> String {
    format!("after {:.6} s of its world: {}", failure.at.as_micros() as f64 / 1e6, failure.what)
}
