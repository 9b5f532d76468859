//! Everything that the terminal interface needs from the terminal emulator and the desktop.
//!
//! `tty` enters and leaves full-screen mode, and delivers input and signals. `background` and
//! `focus` learn from that input which colours to use and whether the user is looking.
//! `notifications`, `clipboard` and `browser` alert the user, copy text and open links.
//!
//! Several of these modules talk to the terminal in OSC (Operating System Command) escape
//! sequences. Such a sequence starts with `ESC ]` and a number, and ends with `ESC \` or a bell.

pub(crate) mod background;
pub(crate) mod browser;
pub(crate) mod clipboard;
pub(crate) mod focus;
pub(crate) mod notifications;
pub(crate) mod tty;
