//! Opening an address that was clicked: as the desktop does, where there is one.

use std::process::{Command, Stdio};

/// What to do where this program can open nothing: it runs on another computer, or beside no desktop.
const BY_TERMINAL: &str =
    "open this link with your terminal: hold Shift and Ctrl (on a Mac: ⌘) and click";
/// Set where one came by ssh.
const AFAR: [&str; 2] = ["SSH_CONNECTION", "SSH_TTY"];
/// One of them is set where there is a desktop. A Mac has none of them, and always one.
const DESKTOPS: [&str; 2] = ["WAYLAND_DISPLAY", "DISPLAY"];

/// Opens an address; if that can't be done here, what the person can do.
pub fn open(link: &str) -> Result<(), &'static str> {
    let is_set = |name: &&str| std::env::var_os(name).is_some_and(|value| !value.is_empty());
    if !has_desktop(is_set) {
        return Err(BY_TERMINAL);
    }
    let program = if cfg!(target_os = "macos") { "open" } else { "xdg-open" };
    // The link is one argument, and begins with http.
    let mut opening = Command::new(program);
    opening.arg(link).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
    let mut child = opening.spawn().map_err(|_| BY_TERMINAL)?;
    // Somebody has to wait for its end, or it stays in the system's list of processes.
    std::thread::spawn(move || child.wait());
    Ok(())
}

fn has_desktop(is_set: impl Fn(&&str) -> bool) -> bool {
    let is_afar = AFAR.iter().any(&is_set);
    !is_afar && (cfg!(target_os = "macos") || DESKTOPS.iter().any(&is_set))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn over_ssh_and_without_a_desktop_the_terminal_has_to_open_it() {
        let has = |set: &[&str]| has_desktop(|name| set.contains(name));
        assert!(has(&["DISPLAY"]) && has(&["WAYLAND_DISPLAY"]));
        assert!(!has(&["DISPLAY", "SSH_CONNECTION"]));
        assert_eq!(has(&[]), cfg!(target_os = "macos"));
    }
}
