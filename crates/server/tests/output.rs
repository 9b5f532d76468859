//! Commands whose standard output or standard error cannot be written.

use std::fs::File;
use std::process::{Command, Stdio};

#[test]
fn closed_pipe_is_not_an_error_and_a_full_disk_is() {
    let dir = tempfile::TempDir::new().expect("a folder");
    let run = |command: &str, out: Stdio| {
        let mut program = Command::new(env!("CARGO_BIN_EXE_chatty-server"));
        let ended = program.arg(command).arg("--dir").arg(dir.path()).stdout(out).output();
        let ended = ended.expect("it runs");
        (ended.status.code(), String::from_utf8_lossy(&ended.stderr).into_owned())
    };
    assert_eq!(run("init", Stdio::null()).0, Some(0));
    let (reader, gone) = std::io::pipe().expect("a pipe");
    drop(reader);
    let full = File::options().write(true).open("/dev/full").expect("Linux has it");
    let reason =
        "chatty-server: standard output: writing failed: No space left on device (os error 28)\n";
    assert_eq!(run("url", gone.into()), (Some(0), String::new()));
    assert_eq!(run("url", full.into()), (Some(1), reason.to_owned()));
}

#[test]
fn command_succeeds_with_closed_standard_error() {
    let dir = tempfile::TempDir::new().expect("a folder");
    let run = |command: &str| {
        let (reader, gone) = std::io::pipe().expect("a pipe");
        drop(reader);
        let mut program = Command::new(env!("CARGO_BIN_EXE_chatty-server"));
        program.arg(command).arg("--dir").arg(dir.path()).stdout(Stdio::null()).stderr(gone);
        program.status().expect("it runs").code()
    };
    assert_eq!(["url", "init", "url"].map(run), [Some(1), Some(0), Some(0)]);
}
