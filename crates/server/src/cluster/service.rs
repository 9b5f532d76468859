//! Starts and stops this machine's server on behalf of commands such as `new`, `join` and
//! `restart`.
//!
//! The server runs in one of three ways, and its [`Home`] says which:
//!
//! - As a systemd service (`is_service`). This file creates the service's user and unit file when
//!   they are first needed.
//! - Under `chatty-server serve` (`is_served`), as in a container. `serve` starts the server by
//!   itself, unless a command holds a [`Pause`].
//! - Otherwise as a background process, whose output goes to the file `log` in its folder.

use std::fs::{self, File};
use std::os::unix::fs::chown;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use chatty_runtime::system::file_owner::as_owner_of;
use chatty_runtime::system::files::{self, FileError, Readable};
use chatty_services::config::{self, Config};
use chatty_services::control::{self, ControlError, OnTimeout};
use chatty_services::data_dir::{self, DataDirError};
use chatty_services::runtime::crash_loop::{self, WaitingProcess};
use chatty_services::system::console::{print_err, warn_of_quick_build};
use nix::unistd::User;

use super::Outcome;
use super::home::{Home, SERVICE_HOME};
use super::lifecycle::DRAIN_LIMIT;
use super::pause::{self, Pause};

/// The name of the system user and of the systemd unit.
const NAME: &str = "chatty";
/// The text of the unit file.
const UNIT_TEXT: &str = include_str!("chatty.service");
const UNIT_FILE: &str = "/etc/systemd/system/chatty.service";
/// Where packages install this program. [`UNIT_TEXT`] has this path.
const PACKAGED_PROGRAM: &str = "/usr/bin/chatty-server";
/// Where this program is copied if it runs from any other place, which the service's user may be
/// unable to read.
const COPIED_PROGRAM: &str = "/usr/local/bin/chatty-server";
/// How long a server has to open its database.
const START_LIMIT: Duration = Duration::from_secs(120);
/// How long a removed server has to exit.
pub(super) const EXIT_LIMIT: Duration = Duration::from_secs(15);
/// How often a server is checked while waiting for it to start or exit.
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// How many lines of a server's log are shown if it does not start.
const LOG_LINES: usize = 5;

/// Creates the server's folder and, for a service, the user that owns it. The server must not be
/// running.
pub(super) fn prepare(home: &Home) -> Outcome {
    files::create_folder(&home.dir, Readable::ByOwner)?;
    if home.is_service {
        if Path::new(UNIT_FILE).exists() {
            // systemd restarts a failing server every second. That server would see half of the
            // files that the caller is about to write.
            stop()?;
        }

        if User::from_name(NAME)?.is_none() {
            run(
                "useradd",
                &[
                    "--system",
                    "--user-group",
                    "--shell",
                    "/usr/sbin/nologin",
                    "--home-dir",
                    SERVICE_HOME,
                    NAME,
                ],
            )?;
        }

        let user = User::from_name(NAME)?.ok_or("the user chatty could not be created")?;
        chown(&home.dir, Some(user.uid.as_raw()), Some(user.gid.as_raw()))
            .map_err(FileError::new(&home.dir, "changing the owner"))?;
    }
    Ok(as_owner_of(&home.dir, || files::create_folder(&home.data(), Readable::ByOwner))?)
}

/// The configuration of the server in this folder, or `None` if the server is not running.
pub(super) fn running(home: &Home) -> Option<Config> {
    config::load(&home.config_file()).ok().filter(is_running)
}

/// Whether a server process has the control socket of this configuration open.
fn is_running(config: &Config) -> bool {
    control::listen_address(config).is_ok()
}

/// What a server's control socket shows about its process.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Presence {
    /// The server has answered, or cannot answer because it is paused.
    Running,
    /// The socket is open, but nothing answers. A killed process keeps it open until it has exited.
    Silent,
    /// Nothing listens on the socket.
    Absent,
}

impl Presence {
    /// Asks the server whose configuration `config` was loaded from `file`.
    pub(super) fn of(file: &Path, config: &Config) -> Self {
        match control::ping(config) {
            Ok(()) => Self::Running,
            Err(ControlError::NotRunning { .. }) => Self::Absent,
            Err(_) if crate::process::is_server_paused(file, &config.data) => Self::Running,
            Err(_) => Self::Silent,
        }
    }

    /// Like [`Self::of`], but first gives a process that holds the socket or the data folder some
    /// time to either answer or exit.
    pub(super) fn settled(file: &Path, config: &Config) -> Self {
        let began = Instant::now();
        loop {
            let presence = Self::of(file, config);
            let is_settled = match presence {
                Self::Running => true,
                Self::Silent => false,
                Self::Absent => !is_in_use(&config.data),
            };
            if is_settled || began.elapsed() > EXIT_LIMIT {
                return presence;
            }
            std::thread::sleep(POLL_INTERVAL);
        }
    }
}

/// The error for a server that is [`Presence::Silent`].
pub(super) fn describe_silence(config: &Config) -> String {
    format!("{} has a process that does not answer; see its log, and try again", config.name)
}

/// Whether a process holds the lock on this data folder.
fn is_in_use(data: &Path) -> bool {
    matches!(data_dir::check_free(data), Err(DataDirError::InUse { .. }))
}

/// Gives a server that was just removed some time to release its data folder.
pub(super) fn await_exit(data: &Path) {
    let began = Instant::now();
    while is_in_use(data) && began.elapsed() < EXIT_LIMIT {
        std::thread::sleep(POLL_INTERVAL);
    }
}

/// Starts the server unless it is running, and waits until it answers. Returns its configuration.
pub(super) fn start(home: &Home) -> Outcome<Config> {
    let file = home.config_file();
    let config = config::load(&file)?;

    // A supervisor replaces a dying process by itself, so only the wait for an answer is needed.
    let is_supervised = home.is_served || home.is_service;
    let presence = if is_supervised {
        Presence::of(&file, &config)
    } else {
        Presence::settled(&file, &config)
    };
    match presence {
        Presence::Running => return Ok(config),
        Presence::Silent if !is_supervised => return Err(describe_silence(&config).into()),
        Presence::Silent | Presence::Absent => {}
    }

    let log = home.dir.join("log");

    // This wakes a process that waits after crashes. A second one would compete with it.
    let waiting = WaitingProcess::find(&config.data);
    crash_loop::forget(&config.data);

    // Only a background process is a child of this command.
    let (mut child, log_location) = if home.is_served {
        // `serve` starts the server by itself.
        (None, "the log of `chatty-server serve`".to_owned())
    } else if home.is_service {
        start_service()?;
        (None, format!("journalctl -u {NAME}"))
    } else if waiting.is_some() {
        (None, "the log of the process that was waiting".to_owned())
    } else {
        (Some(spawn(home, &log)?), log.display().to_string())
    };

    let name = &config.name;
    let began = Instant::now();
    while control::ping(&config).is_err() {
        // `Ok(None)` means that the child is still running.
        let has_exited = child.as_mut().is_some_and(|child| !matches!(child.try_wait(), Ok(None)));
        // A command that runs at the same time may have won the lock with its own process.
        if has_exited && !is_in_use(&config.data) {
            return Err(format!("{name} did not start:\n  {}", last_lines(&log)).into());
        }

        let has_serve_exited = home.is_served && !pause::is_served(&home.dir);
        let has_woken_exited = waiting.as_ref().is_some_and(WaitingProcess::has_exited);
        if began.elapsed() > START_LIMIT || has_serve_exited || has_woken_exited {
            return Err(format!("{name} did not start; see {log_location}").into());
        }
        std::thread::sleep(POLL_INTERVAL);
    }

    warn_of_quick_build();
    if waiting.is_some() {
        print_err(format!("{name} was waiting after repeated crashes, and has started now."));
    } else if home.is_service {
        print_err(format!("Started {name} as the service {NAME}. Its log: {log_location}"));
    } else if home.is_served {
        print_err(format!("Started {name}."));
    } else {
        print_err(format!(
            "Started {name} in the background; it will not start by itself after a reboot. Its \
             log: {log_location}"
        ));
    }
    Ok(config)
}

/// Ends the process that waits to start this server after repeated crashes, if there is one. If its
/// wait has just ended, this returns once the server runs, so that the caller can stop it as usual.
pub(super) fn cancel_wait(config: &Config) -> Outcome {
    let Some(process) = WaitingProcess::find(&config.data) else { return Ok(()) };
    let limit = if process.cancel()? { EXIT_LIMIT } else { START_LIMIT };

    let began = Instant::now();
    while !process.has_exited() && !is_running(config) {
        if began.elapsed() > limit {
            return Err(format!("{} is waiting to start, and did not stop", config.name).into());
        }
        std::thread::sleep(POLL_INTERVAL);
    }
    Ok(())
}

/// The end of a log file, joined for an indented error message.
fn last_lines(log: &Path) -> String {
    let bytes = fs::read(log).unwrap_or_default();
    let text = String::from_utf8_lossy(&bytes);
    let mut last: Vec<&str> = text.lines().rev().take(LOG_LINES).collect();
    last.reverse();
    last.join("\n  ")
}

/// Drains and stops the server if it is running, even if the drain times out.
///
/// The server stays stopped until the caller drops the [`Pause`] and calls [`start`].
pub(super) fn halt(home: &Home) -> Outcome<Pause> {
    drain(home, DRAIN_LIMIT, OnTimeout::Stop, |_| {})
}

/// Like [`halt`], but the caller chooses how long the server has to hand over its clients and data,
/// and what happens after that time. `report` receives progress messages.
pub(super) fn drain(
    home: &Home,
    limit: Duration,
    on_timeout: OnTimeout,
    report: impl FnMut(&str),
) -> Outcome<Pause> {
    Pause::begin(home, || {
        let Some(config) = running(home) else { return Ok(()) };
        match control::drain(&config, limit, on_timeout, report) {
            Ok(_) | Err(ControlError::NotRunning { .. }) => {
                print_err(format!("Stopped {}.", config.name))
            }
            Err(error) => return Err(error.into()),
        }

        if home.is_service && Path::new(UNIT_FILE).exists() { stop() } else { Ok(()) }
    })
}

/// Stops the system service.
pub(super) fn stop() -> Outcome {
    run("systemctl", &["stop", NAME])
}

/// Enables and starts the system service. It first writes the unit file, if that is missing.
fn start_service() -> Outcome {
    let unit = Path::new(UNIT_FILE);
    if !unit.exists() {
        let program = install_program()?;
        let text = UNIT_TEXT.replace(PACKAGED_PROGRAM, &program.to_string_lossy());
        files::write(unit, &text, Readable::ByAll)?;
    }
    run("systemctl", &["daemon-reload"])?;
    run("systemctl", &["enable", "--now", NAME])
}

/// Copies this program over [`COPIED_PROGRAM`], if that is what the service runs.
pub(super) fn update_program(home: &Home) -> Outcome {
    if home.is_service
        && files::read(Path::new(UNIT_FILE)).is_ok_and(|unit| unit.contains(COPIED_PROGRAM))
    {
        install_program()?;
    }
    Ok(())
}

/// Copies this program to [`COPIED_PROGRAM`], unless it runs from there or from a package. Returns
/// the path from which the service can run it.
fn install_program() -> Outcome<PathBuf> {
    let own = std::env::current_exe()?;
    let copy = PathBuf::from(COPIED_PROGRAM);
    if own == Path::new(PACKAGED_PROGRAM) || own == copy {
        return Ok(own);
    }
    run("install", &["-D", "-m", "755", &own.to_string_lossy(), COPIED_PROGRAM])?;
    print_err(format!("Copied this program to {COPIED_PROGRAM}."));
    Ok(copy)
}

/// Starts the server as a background process that appends its output to `log`.
fn spawn(home: &Home, log: &Path) -> Outcome<Child> {
    let open_log = || File::options().create(true).append(true).open(log);
    let output = as_owner_of(&home.dir, open_log).map_err(FileError::new(log, "opening"))?;

    let mut command = Command::new(std::env::current_exe()?);
    command.args(["run", "--config"]).arg(home.config_file()).current_dir(&home.dir);
    command.stdin(Stdio::null()).stderr(output.try_clone()?).stdout(output);
    // 0 gives the server its own process group, which Ctrl-C and closing the terminal don't reach.
    command.process_group(0);
    Ok(command.spawn()?)
}

/// Runs a system tool and waits for it. If the tool fails, the error quotes its standard error.
fn run(program: &str, arguments: &[&str]) -> Outcome {
    let result = Command::new(program).args(arguments).stdin(Stdio::null()).output();
    let reason = match result {
        Ok(output) if output.status.success() => return Ok(()),
        Ok(output) => String::from_utf8_lossy(&output.stderr).trim().to_owned(),
        Err(error) => error.to_string(),
    };
    let arguments = arguments.join(" ");
    Err(format!("`{program} {arguments}` failed: {reason}\nSee `journalctl -u {NAME}`. With --dir, no service is set up.").into())
}
