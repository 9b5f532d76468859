//! `chatty-server backup`, `verify-backup` and `restore`. The work is done in
//! `chatty_services::backup`; this file prints the results and warnings.

use std::path::Path;

use chatty_core::types::strings::calendar::utc_minute;
use chatty_services::backup::{self, Destination, Summary};
use chatty_services::config;
use chatty_services::system::console::{print_err, print_out};

use crate::cluster::Outcome;

/// Backs up the server to the file `out`, or to standard output if that is `-`. With `with_keys`,
/// the backup includes the cluster's keys.
pub(super) fn backup(config_file: &Path, out: &Path, with_keys: bool) -> Outcome {
    let config = config::load(config_file)?;
    let destination = Destination::open(out)?;
    let summary = backup::backup(&config, &destination, with_keys)?;

    if with_keys {
        print_err(
            "warning: this backup has the keys, so it is worth the whole cluster. Keep it secret, or encrypt it.",
        );
    }

    if summary.missing_files > 0 {
        print_err(format!(
            "warning: files that are incomplete or damaged on this server are not in the backup ({} of {}). {} \
             Run `chatty verify`, which has the server fetch what others have.",
            summary.missing_files,
            summary.files + summary.missing_files,
            summary.explain_missing_files()
        ));
    }

    let report = format!(
        "{}: {}, {} bytes",
        destination.name().display(),
        summary.contents(),
        summary.bytes
    );
    if destination.is_standard_output() {
        // Standard output carries the backup itself.
        print_err(report);
        return Ok(());
    }
    Ok(print_out(report)?)
}

/// Restores the backup `from` into the empty data folder of a new server. If `cluster_folder` is
/// given, the server first gets a new identity from the authority in that folder.
pub(super) fn restore(config_file: &Path, from: &Path, cluster_folder: Option<&Path>) -> Outcome {
    let config = config::load(config_file)?;
    let summary = backup::restore(&config, from, cluster_folder)?;
    warn_of_missing_files(&summary);

    let source_server = &summary.source.slot;
    Ok(print_out(format!(
        "{}: restored {} from a backup of {source_server}; start it, and it will fetch the rest \
         from the other servers",
        config.name,
        summary.contents()
    ))?)
}

/// Checks the backup in `file`, or on standard input if that is `-`, and prints what it holds.
pub(super) fn verify(file: &Path) -> Outcome {
    let summary = if file == Path::new("-") {
        // The path only names the input in errors.
        backup::verify_from(Path::new("standard input"), std::io::stdin().lock())?
    } else {
        backup::verify(file)?
    };
    warn_of_missing_files(&summary);

    let source_server = &summary.source.slot;
    let with_or_without = if summary.has_keys() { "with" } else { "without" };
    Ok(print_out(format!(
        "The backup is intact: {} from {source_server}, taken on {}, {with_or_without} the keys.",
        summary.contents(),
        utc_minute(summary.taken_ms)
    ))?)
}

fn warn_of_missing_files(summary: &Summary) {
    if summary.missing_files > 0 {
        print_err(format!(
            "warning: the backup lacks files that were incomplete on the server ({}). {}",
            summary.missing_files,
            summary.explain_missing_files()
        ));
    }
}
