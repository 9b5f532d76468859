//! Runs one server with the embedded web app.

use std::path::Path;

use chatty_services::enrolment::discovery::Peers;
use chatty_services::gateway::web::WebFiles;
pub use chatty_services::run::RunError;

/// `build.rs` generates the list. It is in this crate so that a new web app recompiles no other.
static WEB_FILES: WebFiles = include!(concat!(env!("OUT_DIR"), "/web_files.rs"));

/// Runs the server of a configuration file until SIGTERM or SIGINT.
///
/// # Errors
/// See [`RunError`].
pub fn from_file(file: &Path) -> Result<(), RunError> {
    with_peers(file, None)
}

/// Like [`from_file`], with the peers of `serve`.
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
            let mut unpacked = Vec::new();
            GzDecoder::new(files[&*format!("{name}.gz")]).read_to_end(&mut unpacked).unwrap();
            assert!(unpacked == files[name], "{name}");
        }
    }
}
