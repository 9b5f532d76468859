//! Opens a clicked link with the desktop's default handler, if there is a desktop.

use std::process::{Command, Stdio};

/// The advice when links can't be opened, because the program runs remotely or without a desktop.
const NO_DESKTOP_HINT: &str =
    "open this link with your terminal: hold Shift and Ctrl (on a Mac: ⌘) and click";
/// Set in an SSH session.
const SSH_VARIABLES: [&str; 2] = ["SSH_CONNECTION", "SSH_TTY"];
/// One of these is set if there is a desktop. macOS sets neither and always has one.
const DESKTOP_VARIABLES: [&str; 2] = ["WAYLAND_DISPLAY", "DISPLAY"];

/// Opens a URL. On failure, returns advice for the user.
pub fn open(link: &str) -> Result<(), &'static str> {
    let is_set = |name: &&str| std::env::var_os(name).is_some_and(|value| !value.is_empty());
    if !has_desktop(is_set) {
        return Err(NO_DESKTOP_HINT);
    }
    let program = if cfg!(target_os = "macos") { "open" } else { "xdg-open" };

    // The link is a single argument and starts with http or mailto.
    let mut command = Command::new(program);
    command.arg(link).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
    let mut child = command.spawn().map_err(|_| NO_DESKTOP_HINT)?;
    // Reap the child, so that it doesn't remain as a zombie.
    std::thread::spawn(move || child.wait());
    Ok(())
}

fn has_desktop(is_set: impl Fn(&&str) -> bool) -> bool {
    let is_remote = SSH_VARIABLES.iter().any(&is_set);
    !is_remote && (cfg!(target_os = "macos") || DESKTOP_VARIABLES.iter().any(&is_set))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_desktop_over_ssh_or_without_display() {
        let has = |set: &[&str]| has_desktop(|name| set.contains(name));
        assert!(has(&["DISPLAY"]) && has(&["WAYLAND_DISPLAY"]));
        assert!(!has(&["DISPLAY", "SSH_CONNECTION"]));
        assert_eq!(has(&[]), cfg!(target_os = "macos"));
    }
}
