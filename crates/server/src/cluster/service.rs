//! Starts and stops this machine's server on behalf of commands such as `new`, `join` and
//! `restart`.
//!
//! The server runs as a systemd service, as a background process, or under `chatty-server serve`.
//! [`Home`] says which.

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
use chatty_services::system::console::{print_err, warn_of_quick_build};
use nix::unistd::User;

use super::Outcome;
use super::home::{Home, SERVICE_HOME};
use super::lifecycle::DRAIN_LIMIT;
use super::pause::Pause;

/// The name of the user and of the unit.
const NAME: &str = "chatty";
const UNIT: &str = include_str!("chatty.service");
const UNIT_FILE: &str = "/etc/systemd/system/chatty.service";
/// The program that [`UNIT`] names.
const PACKAGED_PROGRAM: &str = "/usr/bin/chatty-server";
/// Where the program is copied if it is in a place that the service's user may not reach.
const COPIED_PROGRAM: &str = "/usr/local/bin/chatty-server";
/// How long a server has to open its database.
const START_LIMIT: Duration = Duration::from_secs(120);
/// How long a removed server has to exit.
pub(super) const EXIT_LIMIT: Duration = Duration::from_secs(15);
/// How many lines of a server's log are shown if it does not start.
const LOG_LINES: usize = 5;

/// Creates the server's folder and, for a service, the user that owns it. The server must not be
/// running.
pub(super) fn prepare(home: &Home) -> Outcome {
    files::create_folder(&home.dir, Readable::ByOwner)?;
    if home.is_service {
        if Path::new(UNIT_FILE).exists() {
            // A server that cannot start is restarted every second, and would see half of its
            // files.
            stop()?;
        }

        if User::from_name(NAME)?.is_none() {
            let options =
                ["--system", "--user-group", "--shell", "/usr/sbin/nologin", "--home-dir"];
            run("useradd", &[&options[..], &[SERVICE_HOME, NAME]].concat())?;
        }

        let user = User::from_name(NAME)?.ok_or("the user chatty could not be created")?;
        chown(&home.dir, Some(user.uid.as_raw()), Some(user.gid.as_raw()))
            .map_err(FileError::new(&home.dir, "changing the owner"))?;
    }
    Ok(as_owner_of(&home.dir, || files::create_folder(&home.data(), Readable::ByOwner))?)
}

/// The configuration of the server in this folder, if it is running.
pub(super) fn running(home: &Home) -> Option<Config> {
    config::load(&home.config_file()).ok().filter(|config| control::listen_address(config).is_ok())
}

/// Gives a server that was just removed some time to release its data folder.
pub(super) fn await_exit(data: &Path) {
    let began = Instant::now();
    let is_in_use = || matches!(data_dir::check_free(data), Err(DataDirError::InUse { .. }));
    while is_in_use() && began.elapsed() < EXIT_LIMIT {
        std::thread::sleep(Duration::from_millis(20));
    }
}

/// Starts the server unless it is running, and waits until it answers.
pub(super) fn start(home: &Home) -> Outcome<Config> {
    if let Some(config) = running(home) {
        return Ok(config);
    }

    let config = config::load(&home.config_file())?;
    let log = home.dir.join("log");
    let (mut child, where_to_look) = if home.is_served {
        // `serve` starts the server by itself.
        (None, "the log of `chatty-server serve`".to_owned())
    } else if home.is_service {
        start_service()?;
        (None, format!("journalctl -u {NAME}"))
    } else {
        (Some(spawn(home, &log)?), log.display().to_string())
    };

    let name = &config.name;
    let began = Instant::now();
    while control::listen_address(&config).is_err() {
        let has_exited = child.as_mut().is_some_and(|child| !matches!(child.try_wait(), Ok(None)));
        if has_exited {
            return Err(format!("{name} did not start:\n  {}", last_lines(&log)).into());
        }
        if began.elapsed() > START_LIMIT || (home.is_served && !super::pause::is_served(&home.dir))
        {
            return Err(format!("{name} did not start; see {where_to_look}").into());
        }
        std::thread::sleep(Duration::from_millis(20));
    }

    warn_of_quick_build();
    if home.is_service {
        print_err(format!("Started {name} as the service {NAME}. Its log: {where_to_look}"));
    } else if home.is_served {
        print_err(format!("Started {name}."));
    } else {
        print_err(format!(
            "Started {name} in the background; it will not start by itself after a reboot. Its \
             log: {where_to_look}"
        ));
    }
    Ok(config)
}

/// The end of a log file, joined for an indented error message.
fn last_lines(log: &Path) -> String {
    let bytes = fs::read(log).unwrap_or_default();
    let text = String::from_utf8_lossy(&bytes);
    let mut last: Vec<&str> = text.lines().rev().take(LOG_LINES).collect();
    last.reverse();
    last.join("\n  ")
}

/// Stops the server if it runs, and keeps it stopped until the result is dropped and [`start`] is
/// called.
pub(super) fn halt(home: &Home) -> Outcome<Pause> {
    drain(home, DRAIN_LIMIT, OnTimeout::Stop, |_| {})
}

/// Like [`halt`], but gives the server up to `limit` to hand over its clients and data first.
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

fn start_service() -> Outcome {
    let unit = Path::new(UNIT_FILE);
    if !unit.exists() {
        let program = installed_program()?;
        let text = UNIT.replace(PACKAGED_PROGRAM, &program.to_string_lossy());
        files::write(unit, &text, Readable::ByAll)?;
    }
    run("systemctl", &["daemon-reload"])?;
    run("systemctl", &["enable", "--now", NAME])
}

/// Replaces the service's copy of the program, if it runs one.
pub(super) fn update_program(home: &Home) -> Outcome {
    if home.is_service
        && files::read(Path::new(UNIT_FILE)).is_ok_and(|unit| unit.contains(COPIED_PROGRAM))
    {
        installed_program()?;
    }
    Ok(())
}

/// Returns a path from which the service can run this program, and copies it there if necessary.
fn installed_program() -> Outcome<PathBuf> {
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
    let open = || File::options().create(true).append(true).open(log);
    let out = as_owner_of(&home.dir, open).map_err(FileError::new(log, "opening"))?;
    let mut command = Command::new(std::env::current_exe()?);
    command.args(["run", "--config"]).arg(home.config_file()).current_dir(&home.dir);
    // In its own process group, Ctrl-C and closing the terminal do not reach it.
    command.stdin(Stdio::null()).stderr(out.try_clone()?).stdout(out).process_group(0);
    Ok(command.spawn()?)
}

fn run(program: &str, arguments: &[&str]) -> Outcome {
    let done = Command::new(program).args(arguments).stdin(Stdio::null()).output();
    let reason = match done {
        Ok(done) if done.status.success() => return Ok(()),
        Ok(done) => String::from_utf8_lossy(&done.stderr).trim().to_owned(),
        Err(error) => error.to_string(),
    };
    let command = arguments.join(" ");
    Err(format!("`{program} {command}` failed: {reason}\nSee `journalctl -u {NAME}`. With --dir, no service is set up.").into())
}
