//! Test users, who run the `chatty` program as a process.

mod process;

use std::fs;
use std::io::Write;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus, Output, Stdio};

use serde_json::Value;

use crate::cluster::programs;
use crate::wait::{LONG, SHORT, eventually};
pub use process::{StreamSender, Tail};

/// The text of a message.
pub fn text(message: &Value) -> &str {
    message["text"].as_str().unwrap_or_default()
}

/// The texts of messages, in order.
pub fn texts(messages: &[Value]) -> Vec<&str> {
    messages.iter().map(text).collect()
}

/// The key of a message: sorts bytewise in timeline order.
pub fn key(message: &Value) -> &str {
    message["key"].as_str().unwrap_or_default()
}

/// Parses `--json` output, one object per line.
///
/// # Panics
/// On anything else, since standard output must contain only objects.
#[track_caller]
pub(crate) fn parse_lines(out: &[u8]) -> Vec<Value> {
    let out = std::str::from_utf8(out).expect("standard output is UTF-8");
    out.lines().map(parse_line).collect()
}

#[track_caller]
fn parse_line(line: &str) -> Value {
    let value: Value = serde_json::from_str(line)
        .unwrap_or_else(|reason| panic!("standard output has {line:?}, no JSON: {reason}"));
    assert!(value.is_object(), "standard output has {line:?}, no object");
    value
}

/// The result of running a command.
#[derive(Debug)]
pub struct CommandResult {
    /// Its exit status.
    pub status: ExitStatus,
    /// The objects it printed.
    pub objects: Vec<Value>,
    /// Its standard error.
    pub errors: String,
}

/// A test user: a nick, a cluster and optionally a preferred server.
#[derive(Debug, Clone)]
pub struct TestUser {
    programs: PathBuf,
    folder: PathBuf,
    cluster: String,
    nick: String,
    server: Option<String>,
}

impl TestUser {
    /// A user of the cluster with this folder or URL, whose files are in `folder`.
    pub fn new(folder: &Path, cluster: &str, nick: &str) -> Self {
        Self {
            programs: programs().into(),
            folder: folder.into(),
            cluster: cluster.into(),
            nick: nick.into(),
            server: None,
        }
    }

    /// The same user, starting with this server.
    #[must_use]
    pub fn on(&self, server: &str) -> Self {
        Self { server: Some(server.into()), ..self.clone() }
    }

    /// The same user, in the cluster with this URL.
    #[must_use]
    pub fn at(&self, url: &str) -> Self {
        Self { cluster: url.into(), ..self.clone() }
    }

    /// The same user, running the client in this folder.
    #[must_use]
    pub fn with_programs(&self, programs: &Path) -> Self {
        Self { programs: programs.into(), ..self.clone() }
    }

    /// The same user on another computer with this host name and its own home folder.
    ///
    /// # Panics
    /// If that computer already exists.
    #[must_use]
    #[track_caller]
    pub fn on_computer(&self, computer: &str) -> Self {
        let home = self.folder.join(computer);
        let program = self.programs.join("chatty");
        fs::create_dir(&home).expect("a new folder");
        let script = format!(
            "#!/bin/sh\nexport XDG_STATE_HOME='{}/state'\n\
             exec unshare --user --map-root-user --uts \
             sh -c 'hostname {computer} && exec \"$@\"' sh '{}' \"$@\"\n",
            home.display(),
            program.display()
        );
        let chatty = home.join("chatty");
        fs::write(&chatty, script).expect("the folder is ours");
        fs::set_permissions(&chatty, fs::Permissions::from_mode(0o755)).expect("the file is ours");
        self.with_programs(&home)
    }

    /// The requested nick.
    pub fn nick(&self) -> &str {
        &self.nick
    }

    /// The command, not yet run.
    pub fn command(&self, arguments: &[&str]) -> Command {
        let mut command = Command::new(self.programs.join("chatty"));
        command
            .args(["--cluster", &self.cluster, "--nick", &self.nick])
            .args(self.server.iter().flat_map(|server| ["--server", server]))
            .args(arguments)
            .env("XDG_STATE_HOME", self.folder.join("state"))
            .env_remove("CHATTY_CLUSTER")
            .stdin(Stdio::null());
        command
    }

    /// Runs a command with `input` on its standard input, whether or not it succeeds.
    #[track_caller]
    pub fn run_with_input(&self, arguments: &[&str], input: &[u8]) -> Output {
        let mut command = self.command(arguments);
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = command.spawn().expect("chatty runs");
        // It may end before it has read everything.
        let _ = child.stdin.take().expect("a pipe").write_all(input);
        child.wait_with_output().expect("our child")
    }

    /// Runs a command with `--json`, whether or not it succeeds.
    #[track_caller]
    pub fn run(&self, arguments: &[&str]) -> CommandResult {
        let done = self.command(arguments).arg("--json").output().expect("chatty runs");
        CommandResult {
            status: done.status,
            objects: parse_lines(&done.stdout),
            errors: String::from_utf8_lossy(&done.stderr).into_owned(),
        }
    }

    /// Runs a command with `--json` and returns the objects that it printed.
    ///
    /// # Panics
    /// If it fails.
    #[track_caller]
    pub fn ok(&self, arguments: &[&str]) -> Vec<Value> {
        let ran = self.run(arguments);
        assert!(ran.status.success(), "{} {arguments:?}: {ran:?}", self.nick);
        ran.objects
    }

    /// Runs a command that must be rejected, and returns the reason.
    ///
    /// # Panics
    /// If it succeeds or gives no reason.
    #[track_caller]
    pub fn refused(&self, arguments: &[&str]) -> String {
        let ran = self.run(arguments);
        assert!(!ran.status.success(), "{} {arguments:?} was not refused: {ran:?}", self.nick);
        assert!(!ran.errors.trim().is_empty(), "{arguments:?} was refused without a reason");
        ran.errors
    }

    /// Sends a message, waits until it is replicated and returns the receipt.
    #[track_caller]
    pub fn send(&self, room: &str, text: &str) -> Value {
        self.ok(&["send", room, text]).pop().expect("a receipt")
    }

    /// The last messages of a room, or of the direct conversation with `@nick`.
    #[track_caller]
    pub fn history(&self, room: &str) -> Vec<String> {
        let history = self.ok(&["history", room, "--last", "100"]);
        history.iter().map(|message| text(message).to_owned()).collect()
    }

    /// Waits until a room's history equals `wanted`. A session ends when one server has its last
    /// messages, and the others receive them a moment later.
    #[track_caller]
    pub fn wait_for_history(&self, room: &str, wanted: &[&str]) {
        eventually(&format!("{wanted:?} is said in {room}"), LONG, || {
            let sent = self.history(room);
            if sent == wanted { Ok(()) } else { Err(format!("{sent:?}")) }
        });
    }

    /// Starts `chatty tail` and returns once the room is open, so that all later messages are
    /// shown.
    #[track_caller]
    pub fn tail(&self, room: &str) -> Tail {
        let tail = Tail::start(self.command(&["tail", room, "--json"]));
        self.wait_seen_in(room);
        tail
    }

    /// Starts `chatty tail` with these arguments, without waiting.
    pub fn tail_with(&self, arguments: &[&str]) -> Tail {
        Tail::start(self.command(&[&["tail"], arguments, &["--json"]].concat()))
    }

    /// Waits until this user's server (or any) shows that they have the room open. Merely being
    /// listed is not enough, since members are listed while away.
    #[track_caller]
    pub fn wait_seen_in(&self, room: &str) {
        let is_there = |user: &Value| {
            user["nick"] == self.nick && user["servers"].as_array().is_some_and(|s| !s.is_empty())
        };
        self.wait_who(&format!("{} has {room} open", self.nick), room, is_there);
    }

    /// Waits until this user's server (or any) lists `nick` in the room.
    #[track_caller]
    pub fn wait_sees(&self, nick: &str, room: &str) {
        let is_it = |user: &Value| user["nick"] == nick;
        self.wait_who(&format!("{nick} is seen in {room}"), room, is_it);
    }

    #[track_caller]
    fn wait_who(&self, what: &str, room: &str, fits: impl Fn(&Value) -> bool) {
        let watcher = Self { nick: "watcher".into(), ..self.clone() };
        eventually(what, SHORT, || {
            let people = watcher.run(&["who", room]);
            let found = people.objects.iter().any(&fits);
            found.then_some(()).ok_or_else(|| format!("{people:?}"))
        });
    }

    /// Starts `send --stdin`, to send messages line by line.
    pub fn sender(&self, room: &str) -> StreamSender {
        self.sender_with(room, &[])
    }

    /// As [`Self::sender`], with more options.
    pub fn sender_with(&self, room: &str, options: &[&str]) -> StreamSender {
        StreamSender::start(self.command(&[&["send", room, "--stdin", "--json"], options].concat()))
    }
}
