//! A single-server cluster in a folder, and the programs that work on it.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use chatty_tests::system::{output, succeed, with_path};
use chatty_tests::{Server, programs, random_file, roster};
use serde_json::Value;

use super::trace::strace;

/// How long to wait for a server to start on a busy machine.
const START_MAX: Duration = Duration::from_secs(60);

/// One server and its users' files, in one folder.
#[derive(Clone, Debug)]
pub struct SingleServerFixture {
    /// The folder.
    pub root: PathBuf,
    port: u16,
}

impl SingleServerFixture {
    /// A stopped server in an empty folder, as `new` makes it, or as `init` does.
    pub fn make(root: &Path, port: u16, has_fixed_list: bool) -> Result<Self, String> {
        fs::create_dir_all(root).map_err(with_path(root))?;
        let fixture = Self { root: root.to_owned(), port };
        if has_fixed_list {
            let server = format!("--server=s1={}", fixture.address());
            succeed(fixture.server_command(&["init", &server, "--dir"]).arg(fixture.cluster()))?;
        } else {
            let created =
                roster::create(&fixture.cluster(), &[fixture.server()], &[fixture.address()]);
            fixture.server().stop_background();
            created?;
        }
        Ok(fixture)
    }

    /// Sets the server up again from nothing but a backup, and leaves it stopped.
    pub fn recover_from(&self, backup: &Path) -> Result<(), String> {
        let server = self.server();
        let address = self.address();
        fs::remove_dir_all(server.home()).map_err(with_path(server.home()))?;
        let mut recover = server.command(&["recover", "--new-keys", "--address", &address]);
        let recovered = succeed(recover.arg("--from").arg(backup));
        server.stop_background();
        recovered?;
        roster::write_client_file(&self.cluster(), &[server], &[address])
    }

    /// The fixture in a copied or rebuilt folder, with its server on another port.
    pub fn moved(&self, root: &Path, port: u16) -> Result<Self, String> {
        let fixture = Self { root: root.to_owned(), port };
        for file in [fixture.server().config(), fixture.cluster().join("client.toml")] {
            let text = fs::read_to_string(&file).map_err(with_path(&file))?;
            fs::write(&file, text.replace(&self.address(), &fixture.address()))
                .map_err(with_path(&file))?;
        }
        Ok(fixture)
    }

    fn address(&self) -> String {
        format!("127.0.0.1:{}", self.port)
    }

    /// The cluster's folder.
    pub fn cluster(&self) -> PathBuf {
        self.root.join("cluster")
    }

    /// The server. Its log is next to the folder, so that it is not on the disk under test.
    pub fn server(&self) -> Server {
        Server::of(&self.cluster(), "s1").logging_to(self.root.with_extension("log"))
    }

    /// `chatty-server` with these arguments.
    pub fn server_command(&self, arguments: &[&str]) -> Command {
        let mut command = Command::new(programs().join("chatty-server"));
        command.args(arguments);
        command
    }

    /// `chatty` for a user whose accounts are in `state`.
    pub fn client_command(&self, nick: &str, state: &Path) -> Command {
        let mut command = Command::new(programs().join("chatty"));
        command.arg("--cluster").arg(self.cluster()).args(["--nick", nick]);
        command.env("XDG_STATE_HOME", state).env_remove("CHATTY_CLUSTER");
        command
    }

    /// Starts the server. If `log` is given, its file operations are recorded there.
    pub fn start(&self, log: Option<&Path>) -> Result<Server, String> {
        let server = self.server();
        let mut server = match log {
            Some(log) => server.inside(strace(log)),
            None => server,
        };
        server.start(&[])?;
        server.wait_until_listening(START_MAX)?;
        Ok(server)
    }

    /// The lobby's messages, as a new user reads them. A message with a file appears as the file's
    /// name, and only if the file can be downloaded.
    pub fn lobby(&self) -> Result<Vec<String>, String> {
        let state = self.root.with_extension("state");
        let _ = fs::remove_dir_all(&state);
        let mut history = self.client_command("reader", &state);
        let printed = output(history.args(["history", "lobby", "--last", "1000000", "--json"]))?;
        let mut found = Vec::new();
        for line in printed.lines() {
            let message: Value = serde_json::from_str(line).map_err(|error| error.to_string())?;
            let text = message["text"].as_str().ok_or_else(|| format!("no message: {line}"))?;
            match message["file"]["name"].as_str() {
                None => found.push(text.to_owned()),
                Some(name) if self.has_file(&state, &message, name)? => found.push(name.to_owned()),
                Some(_) => {}
            }
        }
        Ok(found)
    }

    /// Whether a message's [`random_file`] can be downloaded. Wrong bytes are an error.
    fn has_file(&self, state: &Path, message: &Value, name: &str) -> Result<bool, String> {
        let details = message["mid"].as_str().zip(message["file"]["size"].as_u64());
        let (mid, size) = details.ok_or_else(|| format!("no ID or size: {message}"))?;
        let mut download = self.client_command("reader", state);
        let done = download.args(["download", "lobby", mid, "-o", "-"]).output();
        let done = done.map_err(|error| error.to_string())?;
        let original = random_file(state, name, size);
        let original = fs::read(&original).map_err(with_path(&original))?;
        if !original.starts_with(&done.stdout) {
            return Err(format!("{name} has the wrong bytes"));
        }
        Ok(done.status.success() && done.stdout.len() == original.len())
    }
}
