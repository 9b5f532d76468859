//! Tools that inject faults into real servers. They use the harness in `tests/src`.

pub mod operations;
pub mod powercut;
pub mod pty;
pub mod rounds;

use std::path::Path;
use std::process::Command;

/// Runs a program in its own network, mount and PID namespaces, which end with it. It ends with this process, however that ends.
pub fn in_namespaces(program: &Path) -> Command {
    if !nix::unistd::geteuid().is_root() {
        eprintln!("this needs root, to create network namespaces");
    }

    let mut command = Command::new("setpriv");
    command
        .args(["--pdeathsig", "KILL", "unshare"])
        .args(["--mount", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"])
        .args(["--propagation", "private"])
        .arg(program);
    command
}
