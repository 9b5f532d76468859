//! Runs one server, for the commands `run` and `serve`.
//!
//! The server itself is in `chatty_services`. This module only adds the files of the web app, which
//! are embedded in the program.

use std::path::Path;

use chatty_services::enrolment::discovery::Peers;
use chatty_services::gateway::web::WebFiles;
pub use chatty_services::run::RunError;

/// The name and contents of each file of the web app. `build.rs` generates the list. It is in this
/// crate so that a change to the web app recompiles no other crate.
static WEB_FILES: WebFiles = include!(concat!(env!("OUT_DIR"), "/web_files.rs"));

/// Runs the server that this configuration file describes, until SIGTERM or SIGINT.
///
/// # Errors
/// See [`RunError`].
pub fn from_file(file: &Path) -> Result<(), RunError> {
    with_peers(file, None)
}

/// Like [`from_file`], but also takes the `peers` that the command `serve` is given: the addresses
/// of the cluster's servers, and the secret by which they recognize each other.
pub(crate) fn with_peers(file: &Path, peers: Option<Peers>) -> Result<(), RunError> {
    chatty_services::run::until_stopped(file, peers, WEB_FILES)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;
    use std::io::Read as _;

    use flate2::read::GzDecoder;

    use super::*;

    #[test]
    fn each_file_with_a_brotli_copy_has_a_gzip_copy() {
        let files: BTreeMap<_, _> = WEB_FILES.iter().copied().collect();
        assert!(files.contains_key("index.html.br"));
        for name in files.keys().filter_map(|name| name.strip_suffix(".br")) {
            let gzip_name = format!("{name}.gz");
            let mut unpacked = Vec::new();
            GzDecoder::new(files[gzip_name.as_str()]).read_to_end(&mut unpacked).unwrap();
            assert!(unpacked == files[name], "the gzip copy of {name} differs from the original");
        }
    }
}
