//! Integration with the terminal emulator and the desktop.

pub(crate) mod background;
pub(crate) mod browser;
pub(crate) mod clipboard;
pub(crate) mod focus;
pub(crate) mod notifications;
pub(crate) mod tty;
