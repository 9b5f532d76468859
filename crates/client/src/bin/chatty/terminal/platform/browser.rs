//! Opens a link that the user has clicked, with the desktop's default program for it.
//!
//! That needs a desktop on the user's own machine. Over SSH, or without a desktop, the user is
//! advised to let their terminal open the link instead.

use std::process::{Command, Stdio};

/// The advice when links can't be opened, because the program runs remotely or without a desktop.
const NO_DESKTOP_HINT: &str =
    "open this link with your terminal: hold Shift and Ctrl (on a Mac: ⌘) and click";
/// The environment variables that indicate an SSH session.
const SSH_VARIABLES: [&str; 2] = ["SSH_CONNECTION", "SSH_TTY"];
/// The environment variables that indicate a desktop. macOS sets neither, but always has a desktop.
const DESKTOP_VARIABLES: [&str; 2] = ["WAYLAND_DISPLAY", "DISPLAY"];

/// Opens a URL. On failure, returns advice for the user.
pub fn open(link: &str) -> Result<(), &'static str> {
    let is_set = |name: &&str| std::env::var_os(name).is_some_and(|value| !value.is_empty());
    if !has_desktop(is_set) {
        return Err(NO_DESKTOP_HINT);
    }
    let program = if cfg!(target_os = "macos") { "open" } else { "xdg-open" };

    // No shell sees the link. It never starts with `-`, so it can't pass for an option either.
    let mut command = Command::new(program);
    command.arg(link).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
    let mut child = command.spawn().map_err(|_| NO_DESKTOP_HINT)?;
    // Reap the child, so that it doesn't remain as a zombie.
    std::thread::spawn(move || child.wait());
    Ok(())
}

/// Whether this program runs on the user's own desktop. `is_set` tests an environment variable.
fn has_desktop(is_set: impl Fn(&&str) -> bool) -> bool {
    let is_remote = SSH_VARIABLES.iter().any(&is_set);
    !is_remote && (cfg!(target_os = "macos") || DESKTOP_VARIABLES.iter().any(&is_set))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_desktop_over_ssh_or_without_display() {
        let has_desktop_with = |variables: &[&str]| has_desktop(|name| variables.contains(name));
        assert!(has_desktop_with(&["DISPLAY"]) && has_desktop_with(&["WAYLAND_DISPLAY"]));
        assert!(!has_desktop_with(&["DISPLAY", "SSH_CONNECTION"]));
        assert_eq!(has_desktop_with(&[]), cfg!(target_os = "macos"));
    }
}
