//! The progress bar of a transfer. It is drawn on standard error, and only if that is a terminal.

use std::time::Duration;

use chatty_client::sanitize::one_line;
use chatty_client::transfer::Progress;
use indicatif::{ProgressBar, ProgressFinish, ProgressStyle};

const BAR: &str = "{prefix} {wide_bar} {decimal_bytes}/{decimal_total_bytes} {msg}";
const RATE: &str = "{decimal_bytes_per_sec}, {eta} left";
/// A longer file name is shortened, to leave space for the bar.
const NAME_CHARS_MAX: usize = 24;
/// The bar is also redrawn this often, so that the rate falls while nothing arrives.
const REDRAW_INTERVAL: Duration = Duration::from_millis(250);

/// Dropping it erases the bar.
pub struct TransferBar(ProgressBar);

impl TransferBar {
    pub fn new(name: &str, size: u64) -> Self {
        let mut name = one_line(name);
        if let Some((at, _)) = name.char_indices().nth(NAME_CHARS_MAX) {
            name.replace_range(at.., "…");
        }

        let bar = ProgressBar::new(size).with_prefix(name).with_finish(ProgressFinish::AndClear);
        let bar = Self(bar);
        bar.set_status(RATE);
        if !bar.0.is_hidden() {
            bar.0.enable_steady_tick(REDRAW_INTERVAL);
        }
        bar
    }

    pub fn update(&self, progress: Progress) {
        self.0.set_position(progress.bytes);
    }

    /// Like [`Self::update`]. A full bar says what the upload is waiting for.
    pub fn update_upload(&self, progress: Progress) {
        self.set_status(if progress.bytes == progress.total { "replicating" } else { RATE });
        self.update(progress);
    }

    fn set_status(&self, status: &str) {
        if let Ok(style) = ProgressStyle::with_template(&BAR.replace("{msg}", status)) {
            self.0.set_style(style);
        }
    }
}
