//! `chatty-server backup`, `verify-backup` and `restore`. The work is done in
//! `chatty_services::backup`; this file prints the results and warnings.

use std::path::Path;

use chatty_core::types::strings::calendar::utc_minute;
use chatty_services::backup::{self, Destination};
use chatty_services::config;
use chatty_services::system::console::{print_err, print_out};

use crate::cluster::Outcome;

pub(super) fn backup(config: &Path, out: &Path, with_keys: bool) -> Outcome {
    let config = config::load(config)?;
    let out = Destination::open(out)?;
    let summary = backup::backup(&config, &out, with_keys)?;
    if with_keys {
        print_err(
            "warning: this backup has the keys, so it is worth the whole cluster. Keep it secret, or encrypt it.",
        );
    }

    if summary.missing_files > 0 {
        print_err(format!(
            "warning: files that are incomplete or damaged on this server are not in the backup ({} of {}). They \
             may be unfinished uploads. Run `chatty verify`, which has the server fetch what others have.",
            summary.missing_files,
            summary.files + summary.missing_files
        ));
    }

    let summary =
        format!("{}: {}, {} bytes", out.name().display(), summary.contents(), summary.bytes);
    if out.is_standard_output() {
        // Standard output carries the backup itself.
        print_err(summary);
        return Ok(());
    }
    Ok(print_out(summary)?)
}

pub(super) fn restore(config: &Path, from: &Path, dir: Option<&Path>) -> Outcome {
    let config = config::load(config)?;
    let summary = backup::restore(&config, from, dir)?;
    Ok(print_out(format!(
        "{}: restored {} from a backup of {}; start it, and it will fetch the rest \
         from the other servers",
        config.name,
        summary.contents(),
        summary.source.slot
    ))?)
}

pub(super) fn verify(file: &Path) -> Outcome {
    let summary = if file == Path::new("-") {
        backup::verify_from(Path::new("standard input"), std::io::stdin().lock())?
    } else {
        backup::verify(file)?
    };
    if summary.missing_files > 0 {
        print_err(format!(
            "warning: it lacks files that were incomplete on the server ({})",
            summary.missing_files
        ));
    }

    let keys = if summary.has_keys() { "with" } else { "without" };
    Ok(print_out(format!(
        "The backup is intact: {} from {}, taken on {}, {keys} the keys.",
        summary.contents(),
        summary.source.slot,
        utc_minute(summary.taken_ms)
    ))?)
}
