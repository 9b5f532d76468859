//! Ends the servers that a test or a tool leaves behind when it is interrupted or killed.

use std::io;
use std::os::unix::process::CommandExt as _;
use std::path::Path;
use std::process::{Child, Command, Stdio};

/// Its input ends when this process does. It looks several times, because a `join` that it kills
/// may have just started a server.
const SCRIPT: &str = r#"
trap '' HUP INT TERM
read -r
for _ in {1..5}; do
  for file in $(grep -lsF -e "$FOLDER/" /proc/[0-9]*/cmdline); do
    [[ $(cat "${file%cmdline}comm") != chatty-server ]] || kill -KILL "${file//[^0-9]/}"
  done
  sleep 0.2
done
"#;

/// Kills the servers below a folder if this process ends before this value is dropped. `new`, `join`
/// and `up` detach their servers, which would otherwise run for ever.
#[derive(Debug)]
pub struct Reaper(Child);

impl Reaper {
    /// Starts watching a folder, whose path must be canonical.
    ///
    /// # Errors
    /// Bash cannot be started.
    pub fn of(folder: &Path) -> io::Result<Self> {
        Command::new("bash")
            .args(["-c", SCRIPT])
            .env("FOLDER", folder)
            // A signal to this process's group must not reach it.
            .process_group(0)
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
            .map(Self)
    }
}

impl Drop for Reaper {
    fn drop(&mut self) {
        // Errors mean that it has ended already.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}
