//! Reloads the certificate files and the log level on SIGHUP or `chatty-server reload`. All other
//! settings take effect at the next start.

use crate::config::{self, Config};
use crate::identity::certificate::CertificateReloader;
use crate::logging;

/// Reloads both and describes the outcome. Whatever cannot be loaded stays unchanged.
pub(crate) async fn reload_all(reloader: &CertificateReloader) -> Result<String, String> {
    let certificate = reloader.reload_now().await;
    let running = reloader.config();

    // Reading the file blocks.
    let read = tokio::task::spawn_blocking(move || log_level(&running)).await;
    let level = read.unwrap_or_else(|panic| Err(format!("internal error: {panic}")));
    match (certificate, level) {
        (Ok(certificate), Ok(level)) => Ok(format!("{certificate}{level}")),
        (Err(error), Ok(_)) => Err(error),
        (Ok(_), Err(error)) => Err(format!("{error}; the log level is unchanged")),
        (Err(error), Err(other)) => Err(format!("{error}; {other}")),
    }
}

fn log_level(running: &Config) -> Result<String, String> {
    let new = config::load(&running.file).map_err(|error| error.to_string())?;
    let mut last_error = String::new();
    if logging::set_level(&new.log.level) {
        last_error = format!("; the log level is now {}", new.log.level);
    }
    if differs_beyond_the_level(running, &new) {
        last_error.push_str("; other changes to server.toml take effect after a restart");
    }
    Ok(last_error)
}

fn differs_beyond_the_level(running: &Config, new: &Config) -> bool {
    let mut new = new.clone();
    new.log.level.clone_from(&running.log.level);
    new != *running
}

#[cfg(test)]
mod tests {
    use tempfile::TempDir;

    use super::*;
    use crate::init::{self, ClusterSpec};

    #[test]
    fn changes_that_need_a_restart_are_detected() {
        let dir = TempDir::new().unwrap();
        let cluster = init::init(dir.path(), &ClusterSpec::default()).unwrap();
        let file = cluster.layout.server(&cluster.servers[0].name).config();
        let running = config::load(&file).unwrap();
        let text = std::fs::read_to_string(&file).unwrap();
        let changed = |from: &str, to: &str| {
            std::fs::write(&file, text.replace(from, to)).unwrap();
            differs_beyond_the_level(&running, &config::load(&file).unwrap())
        };
        assert!(!changed("# level = \"info\"", "level = \"debug\""));
        assert!(changed("# rooms = ", "rooms = 7 # "));
    }
}
